#include "stage2-raftkv/raftstore/applier.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {
namespace {

constexpr Monitor::Job kRepairJob = {.name = "repair",
                                     .trouble = "cannot repair damaged data",
                                     .remedy = "check its disk, and run: tinykv-ctl check",
                                     .expiry = std::chrono::minutes(5)};

// Returns a number that grows with every change of the region.
uint64_t EpochSum(const metapb::Region& region) {
  const metapb::RegionEpoch& epoch = region.region_epoch();
  return 2 * (epoch.conf_ver() + epoch.version()) + static_cast<uint64_t>(VotersIn(region));
}

}  // namespace

struct Applier::Round {
  struct Answer {
    CommandDone done;
    absl::Status status;
  };
  lsm::WriteBatch batch = {};
  std::vector<Answer> answers = {};
  std::map<RegionId, Applied> touched = {};
  absl::Status error = {};  // set if an entry cannot be applied; then nothing is written
  decltype(Effect::write_directly) write_directly = {};  // of the last entry
};

Applier::Applier(lsm::DB& kv, const AdminHandlers& handlers, Executor& executor, Listener listener)
    : kv_(kv),
      handlers_(handlers),
      listener_(std::move(listener)),
      inbox_(std::make_shared<Inbox<Message>>(
          executor, [this](std::vector<Message> messages) { Handle(std::move(messages)); })) {}

Applier::~Applier() { Close(); }

void Applier::Add(AppliedRegion region) { inbox_->Post(std::move(region)); }
void Applier::Apply(std::vector<ApplyEntries> regions) { inbox_->Post(std::move(regions)); }
void Applier::Apply(ApplySnapshot snapshot) { inbox_->Post(std::move(snapshot)); }
void Applier::Apply(RestoreKeys restore) { inbox_->Post(std::move(restore)); }
void Applier::Apply(ClearKeys clear) { inbox_->Post(std::move(clear)); }
void Applier::Apply(DurableWrite write) { inbox_->Post(std::move(write)); }
void Applier::Capture(CaptureRegion capture) { inbox_->Post(std::move(capture)); }
void Applier::End(EndRegion end) { inbox_->Post(std::move(end)); }
void Applier::Close() { inbox_->Close(); }

void Applier::Handle(std::vector<Message> messages) {
  Round round;
  for (Message& message : messages) {
    if (auto* regions = std::get_if<std::vector<ApplyEntries>>(&message)) {
      for (ApplyEntries& entries : *regions) ApplyAll(entries, round);
      continue;
    }
    Finish(round);  // write the pending entries before handling other messages
    if (auto* region = std::get_if<AppliedRegion>(&message)) {
      regions_[region->region.id()] = std::move(*region);
    } else if (auto* snapshot = std::get_if<ApplySnapshot>(&message)) {
      Ingest(std::move(*snapshot));
    } else if (auto* capture = std::get_if<CaptureRegion>(&message)) {
      const auto found = regions_.find(capture->region);
      if (error_.ok() && found != regions_.end()) {
        capture->take(found->second, kv_.NewSnapshot());
      }
    } else if (auto* end = std::get_if<EndRegion>(&message)) {
      if (!error_.ok()) continue;
      if (const absl::Status status = Remove(*end); !status.ok()) {
        Fail(status);
      } else {
        listener_.applied({{.region = end->last.id(), .ended = true}});
      }
    } else if (auto* write = std::get_if<DurableWrite>(&message)) {
      if (error_.ok()) WriteDurably(*write);
    } else if (error_.ok()) {
      const auto* restore = std::get_if<RestoreKeys>(&message);
      const absl::Status status =
          restore != nullptr ? Restore(*restore) : Clear(std::get<ClearKeys>(message));
      // The store tries again. If the engine has stopped, the next write reports this.
      listener_.monitor->Report(kRepairJob, status, restore != nullptr ? restore->part.id() : 0);
      if (!status.ok()) log::Warning("an attempt to repair data has failed", {{"error", status}});
    }
  }
  Finish(round);
}

void Applier::ApplyAll(ApplyEntries& entries, Round& round) {
  if (!error_.ok()) {
    for (ApplyEntries::Committed& committed : entries.entries) {
      if (committed.done) committed.done(error_);
    }
    return;
  }
  if (!regions_.contains(entries.region)) {  // A merge has ended it, and its peer is about to stop.
    for (ApplyEntries::Committed& committed : entries.entries) {
      if (committed.done) committed.done(NotLeader(entries.region, nullptr));
    }
    return;
  }
  AppliedRegion& region = regions_.at(entries.region);
  const raft::Index truncated = region.state.truncated_state().index();
  const uint64_t epoch = EpochSum(region.region);
  const auto note = [&] {
    Applied& applied = round.touched[entries.region];
    applied.region = entries.region;
    applied.last = {.index = region.state.applied_index(), .term = region.applied_term};
    if (region.state.truncated_state().index() != truncated) {
      applied.truncated = {.index = region.state.truncated_state().index(),
                           .term = region.state.truncated_state().term()};
    }
    if (EpochSum(region.region) != epoch) {
      applied.description = region.region;
      PutRegionState(region.region, raft_serverpb::Normal, round.batch);
    }
  };
  for (ApplyEntries::Committed& committed : entries.entries) {
    const raft::Term earlier_term = region.applied_term;
    absl::Status status = ApplyEntry(committed.entry, region, round);
    if (const auto write = std::exchange(round.write_directly, nullptr)) {
      // End the round before this entry.
      region.state.set_applied_index(committed.entry.index - 1);
      region.applied_term = earlier_term;
      note();
      Finish(round);
      round.error = error_.ok() ? write(kv_) : error_;
      region.state.set_applied_index(committed.entry.index);
      region.applied_term = committed.entry.term;
    }
    if (committed.done) round.answers.push_back({std::move(committed.done), std::move(status)});
  }
  note();
}

absl::Status Applier::ApplyEntry(const raft::Entry& entry, AppliedRegion& region, Round& round) {
  TKV_CHECK(entry.index == region.state.applied_index() + 1 && "entries are applied in order");
  region.state.set_applied_index(entry.index);
  region.applied_term = entry.term;
  if (entry.data.empty()) return absl::OkStatus();  // the no-op of a new leader
  const raft::EntryId id{.index = entry.index, .term = entry.term};
  const auto command = ParseCommand(entry.data.view(), entry.type);
  if (!command.ok()) {
    // If this store skipped the entry, its data could differ from the data of other stores.
    round.error = DataLoss("entry ", raft::ToString(id), " of ", NameOf(region.region.id()),
                           " cannot be applied: ", MessageOf(command.status()));
    return round.error;
  }
  Effect effect;
  TKV_RETURN_IF_ERROR(ApplyCommand(id, *command, region, effect));
  round.batch.Append(effect.batch);
  round.write_directly = std::move(effect.write_directly);
  const uint64_t write_id = command->header().write_id();
  if (write_id != 0 && listener_.writes != nullptr) listener_.writes->Add(write_id);
  for (const metapb::Region& begun : effect.begun) {
    const absl::Status status = Begin(begun, round.touched[region.region.id()], round.batch);
    if (!status.ok()) round.error = status;
  }
  return absl::OkStatus();
}

void Applier::Finish(Round& round) {
  if (round.touched.empty()) return;
  // The states come last, because the engine is faster if the column family rarely changes.
  for (const auto& [region, applied] : round.touched) {
    const raft_serverpb::RaftApplyState& state = regions_.at(region).state;
    round.batch.Put(kMetaFamily, ApplyStateKey(region), state.SerializeAsString());
  }
  const absl::Status status = Write(round);
  for (Round::Answer& answer : round.answers) {
    answer.done(status.ok() ? answer.status : status);
  }
  if (status.ok()) {
    std::vector<Applied> reports;
    reports.reserve(round.touched.size());
    for (auto& [region, applied] : round.touched) reports.push_back(std::move(applied));
    listener_.applied(std::move(reports));
  } else {
    Fail(status);
  }
  round = {};
}

absl::Status Applier::Write(const Round& round) {
  TKV_RETURN_IF_ERROR(round.error);
  const auto any = [&round](auto&& matches) {
    return std::any_of(round.touched.begin(), round.touched.end(),
                       [&](const auto& entry) { return matches(entry.second); });
  };
  const bool creates_region = any([](const Applied& applied) { return !applied.begun.empty(); });
  TKV_RETURN_IF_ERROR(kv_.Write({.sync = creates_region}, round.batch));
  const bool is_truncated = any([](const Applied& applied) { return applied.truncated; });
  return is_truncated ? PrepareTruncation() : absl::OkStatus();
}

void Applier::Ingest(ApplySnapshot snapshot) {
  if (!error_.ok()) return;
  if (listener_.writes != nullptr) listener_.writes->NoteSnapshot(snapshot.region);
  const absl::Status status = Replace(snapshot, regions_[snapshot.region.id()]);
  if (!status.ok()) return Fail(status);
  listener_.applied({{.region = snapshot.region.id(),
                      .last = snapshot.last,
                      .description = snapshot.region,
                      .snapshot = true}});
}

void Applier::WriteDurably(const DurableWrite& write) {
  const absl::Status status =
      write.batch.empty() ? kv_.SyncLog() : kv_.Write({.sync = true}, write.batch);
  if (!status.ok()) return Fail(status);
  for (const RegionId region : write.ended) regions_.erase(region);
  write.done();
}

void Applier::Fail(absl::Status status) {
  error_ = status;
  listener_.failed(std::move(status));
}

}  // namespace tinykv::raftstore
