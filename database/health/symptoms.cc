#include "database/health/symptoms.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::control {
namespace {

// A sync that takes longer than this is slow, whatever the other disks do.
constexpr uint64_t kSyncMillisMax = 500;
// A sync that takes less than this is never slow.
constexpr uint64_t kSlowSyncMillisMin = 100;
// A scheduler follows a jump of its clock by up to a minute (scheduler/service/date.h).
constexpr int64_t kTimestampLeadMillisMax = 90'000;

bool IsFarSlowerThanOthers(const carepb::Health& health) {
  if (!health.has_usual_sync_ms() || health.sync_ms() < kSlowSyncMillisMin) return false;
  const uint64_t factor = health.sync_ms() > kSyncMillisMax ? 2 : 4;
  return health.sync_ms() / factor > health.usual_sync_ms();
}

bool HasHungDisk(const carepb::Health& health) {
  // The server lists its Raft actor only if the disk is not what it waits for.
  return std::cmp_greater(health.stall_ms(), kStallMax.count()) &&
         std::ranges::count(health.waits(), std::string(kRaftActor), &carepb::Wait::actor) == 0;
}

void AddSymptomsOfDisk(const carepb::Health& health, std::vector<Symptom>& found) {
  const bool is_full = !health.refuses_writes().empty();
  if (!health.stopped().empty()) {
    found.push_back({health.is_out_of_resources() ? Cause::kOutOfResources : Cause::kStopped,
                     "has stopped: " + health.stopped()});
  } else if (!health.disk_error().empty() && !is_full) {
    found.push_back({Cause::kDiskError, "cannot write to its disk: " + health.disk_error()});
  }
  if (is_full) {
    found.push_back({health.refuses_deletions() ? Cause::kNoSpaceLeft : Cause::kFullDisk,
                     health.checks_in()
                         ? "refuses writes: " + health.refuses_writes()
                         : Concat("has a full disk: ", health.disk().free(),
                                  " bytes are free, and the reserve is ", health.reserve_bytes())});
  }
  if (HasHungDisk(health)) {
    found.push_back(
        {Cause::kHungDisk, Concat("has waited for its disk for ", health.stall_ms() / 1000, " s")});
  } else if (HasSlowDisk(health)) {
    found.push_back({IsFarSlowerThanOthers(health) ? Cause::kFarSlowerDisk : Cause::kSlowDisk,
                     Concat("has a slow disk: each sync takes ", health.sync_ms(), " ms")});
  }
}

// Returns the server's own idea of why its work stands still, or "".
std::string LastErrorOf(const carepb::Health& health) {
  const auto found = std::ranges::find(health.findings(), false, &kvrpcpb::Finding::is_note);
  return found == health.findings().end() ? "" : "it " + found->problem();
}

void AddSymptomsOfNetwork(const carepb::Health& health, std::vector<Symptom>& found) {
  if (!health.scheduler_error().empty()) {
    found.push_back({.cause = Cause::kNoScheduler,
                     .text = "cannot check in with the scheduler: " + health.scheduler_error()});
  } else if (health.is_suspended()) {
    found.push_back(
        {Cause::kSuspended, "waits until the scheduler has checked the age of its data"});
  } else if (health.cannot_begin_to_lead()) {
    const std::string error = LastErrorOf(health);
    found.push_back({Cause::kNoScheduler,
                     Concat("lacks an answer of the scheduler, without which it cannot serve a "
                            "region that it begins to lead",
                            error.empty() ? "" : "; the last error: ", error)});
  }
  if (FailsMostStores(health)) {
    found.push_back({Cause::kFailsStores,
                     Concat("leads, but ", health.stores_unanswered(), " of ",
                            Counted(health.stores_heard(), "store"), " lack its answers")});
  }
  if (health.stores_heard() < health.stores_heard_max()) {
    // This also happens for a moment when a store starts or ends. A cut link has its own finding.
    const bool hears_most = 2 * health.stores_heard() > health.stores_heard_max();
    found.push_back({hears_most ? Cause::kFewStores : Cause::kFarFewerStores,
                     Concat("hears only ", health.stores_heard(), " of ",
                            Counted(health.stores_heard_max(), "store"))});
  }
}

Symptom SymptomOf(const carepb::Wait& wait, const carepb::Health& health) {
  const bool is_commit = wait.step() == carepb::Wait::COMMIT;
  const ServerId other = {health.server().is_scheduler(),
                          is_commit ? wait.follower() : wait.leader()};
  const std::string more = wait.regions() > 1 ? Concat(" and ", wait.regions() - 1, " more") : "";
  const std::string regions = other.is_scheduler ? "" : Concat(" of region ", wait.region(), more);
  const std::string error = wait.error().empty() ? LastErrorOf(health) : wait.error();
  const std::string end = Concat(" for ", wait.waited_ms() / 1000, " s",
                                 error.empty() ? "" : "; the last error: ", error);
  switch (wait.step()) {
    case carepb::Wait::ACTOR:
      return {Cause::kStuckActor,
              Concat("has a thread, ", Quote(wait.actor()), ", that has taken no task", end)};
    case carepb::Wait::APPLY:
      return {Cause::kNotApplying, Concat("has applied no entry", regions, end)};
    case carepb::Wait::COMMIT:
      return {Cause::kNotCommitting, Concat("has got no majority for the requests", regions, end),
              other};
    case carepb::Wait::ANSWER:
      return {Cause::kNotReceiving,
              Concat("has answered no heartbeat", regions, " from ", other.Name(), end), other};
    default:
      return {
          Cause::kNotReceiving,
          Concat("has received no ", wait.step() == carepb::Wait::RECEIVE ? "entry" : "snapshot",
                 regions, " from ", other.Name(), end),
          other};
  }
}

void AddSymptomsOfTime(const carepb::Health& health, std::vector<Symptom>& found) {
  for (const carepb::Wait& wait : health.waits()) {
    if (StandsStill(wait)) found.push_back(SymptomOf(wait, health));
  }
  if (std::string text = ClockErrorText(health.clock_lead_ms()); !text.empty()) {
    found.push_back({Cause::kSchedulerClock, std::move(text)});
  }
  if (health.timestamp_lead_ms() > kTimestampLeadMillisMax) {
    found.push_back({Cause::kTimestampsAhead,
                     Concat("gives out timestamps that are ", health.timestamp_lead_ms() / 1000,
                            " s ahead of the date, because a clock was once wrong")});
  }
}

// Returns whether less than one of so many parts is free.
bool IsScarce(const carepb::Resource& resource, uint64_t parts) {
  return resource.free() < resource.limit() / parts;
}

void AddScarceResources(const carepb::Health& health, std::vector<Symptom>& found) {
  const auto note = [&](Cause cause, const char* name, const carepb::Resource& resource) {
    found.push_back({cause, Concat("has only ", resource.free(), " of ", resource.limit(), " ",
                                   name, " left")});
  };
  if (health.descriptors().limit() > 0 && health.descriptors().free() == 0) {
    found.push_back({Cause::kNoDescriptors,
                     "refuses new connections, because it has no file descriptors for them"});
  } else if (IsScarce(health.descriptors(), 5)) {
    note(Cause::kFewDescriptors, "file descriptors", health.descriptors());
  }
  // A tenth of a large disk is still a lot, and a tenth of a small one is less than the reserve.
  const carepb::Resource& disk = health.disk();
  const uint64_t reserves = IsScarce(disk, 10) ? 20 : 2;
  if (disk.limit() > 0 && health.refuses_writes().empty() &&
      disk.free() / reserves < health.reserve_bytes()) {
    note(Cause::kLittleSpace, "bytes of disk space", disk);
  }
  if (IsScarce(health.memory(), 10)) note(Cause::kLittleMemory, "bytes of memory", health.memory());
  if (health.overload_wait_ms() > 0) {
    found.push_back(
        {health.server().is_scheduler() ? Cause::kOverloadedScheduler : Cause::kOverloadedStore,
         Concat("is overloaded: new requests wait about ", health.overload_wait_ms(), " ms")});
  }
}

}  // namespace

std::vector<Symptom> SymptomsOf(const carepb::Health& health) {
  std::vector<Symptom> found;
  if (health.is_stopping()) found.push_back({Cause::kStopping, "is stopping"});
  AddSymptomsOfDisk(health, found);
  AddSymptomsOfNetwork(health, found);
  AddSymptomsOfTime(health, found);
  AddScarceResources(health, found);
  std::ranges::stable_sort(found, {}, &Symptom::cause);
  return found;
}

Symptom WorstSymptomOf(const carepb::Health& health) {
  return std::ranges::max(SymptomsOf(health), {},
                          [](const Symptom& one) { return RuleOf(one.cause).state; });
}

Finding FindingOf(const Symptom& symptom, const Subject& subject) {
  Finding finding =
      MakeFinding(symptom.cause, subject, Concat(subject.server.Name(), " ", symptom.text),
                  symptom.other.Name());
  finding.other = symptom.other;
  return finding;
}

State StateOf(const carepb::Health& health) {
  State state = State::kServing;
  for (const Symptom& one : SymptomsOf(health)) state = std::max(state, RuleOf(one.cause).state);
  return state;
}

bool IsReady(const carepb::Health& health) {
  return std::ranges::all_of(SymptomsOf(health),
                             [](const Symptom& one) { return IsReadyIn(RuleOf(one.cause).state); });
}

bool HasSlowDisk(const carepb::Health& health) {
  return health.sync_ms() > kSyncMillisMax || IsFarSlowerThanOthers(health) || HasHungDisk(health);
}

bool StandsStill(const carepb::Wait& wait) {
  const bool is_snapshot = wait.step() == carepb::Wait::SNAPSHOT;
  // Snapshots are sent one after the other, at a limited rate. So their queue may be of any length.
  if (is_snapshot && wait.others_advance()) return false;
  const auto limit = is_snapshot || wait.others_advance() ? kTurnMax : kStallMax;
  return std::cmp_greater(wait.waited_ms(), limit.count());
}

std::string ClockErrorText(int64_t lead_ms) {
  if (lead_ms >= -kClockErrorMillisMax && lead_ms <= kClockErrorMillisMax) return "";
  return Concat("has a clock that is ", (std::abs(lead_ms / 100) + 5) / 10,
                lead_ms > 0 ? " s ahead of" : " s behind", " the others");
}

std::string SafeText(const absl::Status& status) {
  return Escape(MessageOf(status).substr(0, 300));
}

}  // namespace tinykv::control
