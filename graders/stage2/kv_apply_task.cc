// Tasks 2b-apply and 2c-log give random entries to an applier, whose disk and power may fail. Each
// command must take effect once and as a whole, or not at all. In 2c-log, some commands compact the
// log, which may only lose entries whose effects survive a power failure.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/base/status.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::grading {
namespace kv_apply {

constexpr auto kUnknownCommand = static_cast<raft_cmdpb::AdminCmdType>(78);
constexpr auto kKnownCommand = static_cast<raft_cmdpb::AdminCmdType>(79);
// The entries of a step stop growing at this size.
constexpr size_t kStepBytesMax = 200'000;

// Committed is an entry together with what it must do.
struct Committed {
  raft::Entry entry = {};
  raft_cmdpb::RaftCmdRequest command = {};
  raft_cmdpb::RaftCmdRequest writes = {};  // of the command, or of the handler of an admin command
  std::set<std::string> errors = {};       // every reason to refuse it, as KindOf() calls it
  bool handler_fails = false;
  KvState after = {};
};

class Session {
 public:
  Session(RandomSteps& steps, bool compacts)
      : steps_(steps), compacts_(compacts), bench_(steps.Below(1000), handlers_) {
    handlers_[kKnownCommand].apply = std::bind_front(&Session::Handle, this);
    handlers_[raft_cmdpb::CompactLog] =
        compacts ? raftstore::CompactLogHandler() : handlers_[kKnownCommand];
  }

  Result Run() {
    if (absl::Status status = Begin(); !status.ok()) return FailedCall("the start fails", status);
    while (steps_.Next()) {
      bytes_ = 0;
      uint64_t count = steps_.Draw({.low = 1, .high = 300, .usual = 4, .rare = 64});
      for (; count > 0 && bytes_ < kStepBytesMax; --count) AddEntry();
      uint64_t failure = steps_.OneIn(5) ? steps_.CountUpTo(3) : 0;
      const bool crashes = failure > 0 || steps_.OneIn(3);
      const bool has_entries = applied_ < Last().entry.index;
      if (failure > 0 && !(has_entries && steps_.Keeps())) failure = 0;
      if (has_entries) {
        steps_.Say(Concat("these entries are applied",
                          failure > 0 ? Concat("; change ", failure, " of the disk fails") : ""));
      }
      if (Result found = ApplyAll(failure)) return found;
      // After an error of the disk, the applier works again only after a restart.
      if (failure == 0 && !(crashes && steps_.Keeps(1))) continue;
      if (Result found = Crash()) return found;
    }
    return std::nullopt;
  }

 private:
  // Returns the last entry, or that with `index`. The first one stands for the initial state.
  const Committed& Last() const { return log_.back(); }
  const Committed& At(raft::Index index) const { return log_.at(index - log_[0].entry.index); }

  absl::Status Begin() {
    keys_ = steps_.Keys(7, {.high = lsm::kKeyBytesMax, .usual = 3, .rare = 64});
    const raft::EntryId first{.index = steps_.Origin() + 5, .term = steps_.Origin() + 5};
    raftstore::AppliedRegion region{.region = steps_.Region(3),
                                    .state = raftstore::ApplyStateBehind(first),
                                    .applied_term = first.term};
    if (!steps_.OneIn(4)) region.region.set_start_key(keys_[1]);
    if (!steps_.OneIn(4)) region.region.set_end_key(keys_[5]);
    steps_.Say(DescribeRegion(region.region));
    log_.push_back({.entry = {.term = first.term, .index = first.index}, .after = {region}});
    TKV_RETURN_IF_ERROR(bench_.Open());
    TKV_RETURN_IF_ERROR(WriteKvState(bench_, Last().after));
    Start(first.index);
    return absl::OkStatus();
  }

  void Start(raft::Index applied) {
    applied_ = applied;
    has_failed_ = false;
    // After such a report, a store deletes its log up to `truncated`.
    const auto on_applied = [this](const std::vector<raftstore::Applied>& reports) {
      if (reports.at(0).truncated) deleted_to_ = std::max(deleted_to_, reports[0].truncated->index);
    };
    bench_.Start(At(applied).after.region,
                 {.applied = on_applied, .failed = [this](const auto&) { has_failed_ = true; }});
  }

  // Handles an admin command of this task. It writes some pairs, and then fails or changes the
  // region.
  absl::Status Handle(const raft::EntryId& id, const raft_cmdpb::AdminRequest& request,
                      raftstore::AppliedRegion& region, raftstore::Effect& effect) {
    const bool is_known = id.index > applied_ && id.index <= Last().entry.index;
    const Committed& entry = is_known ? At(id.index) : log_[0];
    if (id.term != entry.entry.term || !handled_.insert(id.index).second ||
        request.SerializeAsString() != entry.command.admin_request().SerializeAsString()) {
      found_ = Wrong(promise::kHandler, "the handler of an admin command is called for entry ",
                     raft::ToString(id), " twice, or with another entry's id or request");
    }
    TKV_RETURN_IF_ERROR(raftstore::AddWrites(entry.writes, effect.batch));
    if (entry.handler_fails) return FailedPrecondition("the handler refuses the command");
    region.region = entry.after.region.region;
    return absl::OkStatus();
  }

  void AddEntry() {
    Committed next{.entry = {.term = Last().entry.term + (steps_.OneIn(4) ? steps_.Jump(1, 1) : 0),
                             .index = Last().entry.index + 1},
                   .after = Last().after};
    std::string text = Concat("  entry ", next.entry.index, ':');
    if (!steps_.OneIn(12)) {
      if (compacts_ && steps_.OneIn(3)) {
        text += DrawCompaction(next);
      } else {
        text += steps_.OneIn(4) ? DrawAdmin(next) : DrawWrites(next, /*is_admin=*/false);
      }
      text += DrawHeader(next);
      next.entry.data = next.command.SerializeAsString();
    }
    if (!steps_.Keeps()) return;
    steps_.Say(text + (next.entry.data.empty() ? " empty" : ""));
    if (!next.errors.empty()) next.after = Last().after;
    next.after.region.state.set_applied_index(next.entry.index);
    next.after.region.applied_term = next.entry.term;
    log_.push_back(std::move(next));
  }

  // The Draw functions fill a part of `next`, and return its description.
  std::string DrawHeader(Committed& next) {
    const metapb::Region& region = Last().after.region.region;
    next.command.mutable_header()->set_region_id(region.id());
    if (steps_.OneIn(6)) return " without an epoch";
    metapb::RegionEpoch& epoch = *next.command.mutable_header()->mutable_region_epoch();
    epoch = region.region_epoch();
    const auto other = [this](uint64_t number) {
      const uint64_t distance = steps_.Jump(1, 1);
      return distance <= number && !steps_.OneIn(3) ? number - distance : number + distance;
    };
    enum Flaw { kOtherVersion, kOtherConfVer, kNoFlaw };
    const Flaw flaw =
        steps_.DrawWeighted<Flaw>({{kOtherVersion, 1}, {kOtherConfVer, 1}, {kNoFlaw, 6}});
    if (flaw == kNoFlaw) return "";
    if (flaw == kOtherVersion) epoch.set_version(other(epoch.version()));
    if (flaw == kOtherConfVer) epoch.set_conf_ver(other(epoch.conf_ver()));
    if (!steps_.Keeps(1)) {
      epoch = region.region_epoch();
      return "";
    }
    const bool matters = next.command.has_admin_request()
                             ? next.command.admin_request().cmd_type() != raft_cmdpb::CompactLog
                             : flaw == kOtherVersion;
    if (matters) next.errors.insert("epoch not match");
    return Concat(" with version ", epoch.version(), " and conf_ver ", epoch.conf_ver());
  }

  std::string DrawWrites(Committed& next, bool is_admin) {
    const metapb::Region& region = Last().after.region.region;
    const uint64_t count = steps_.Draw({.high = 1100, .usual = 3, .rare = 32});
    // The request at this position may have any key, an unknown column family or an unknown type.
    const uint64_t odd = is_admin || steps_.OneIn(2) ? count : count - steps_.Below(count + 1);
    std::string text;
    for (uint64_t i = 0; i < count && bytes_ < kStepBytesMax; ++i) {
      const std::string& key = keys_[i == odd ? steps_.Below(7) : 1 + steps_.Below(2)];
      const uint64_t family = steps_.Below(kColumnFamilyNames.size());
      enum Flaw { kUnknownFamily, kUnknownType, kNoFlaw };
      const Flaw flaw =
          i == odd
              ? steps_.DrawWeighted<Flaw>({{kUnknownFamily, 1}, {kUnknownType, 1}, {kNoFlaw, 6}})
              : kNoFlaw;
      const std::string name(flaw == kUnknownFamily ? "other" : kColumnFamilyNames[family]);
      raft_cmdpb::Request request;
      if (steps_.OneIn(4)) {
        request.set_cmd_type(raft_cmdpb::Delete);
        request.mutable_delete_()->set_cf(name);
        request.mutable_delete_()->set_key(key);
      } else {
        request.set_cmd_type(raft_cmdpb::Put);
        request.mutable_put()->set_cf(name);
        request.mutable_put()->set_key(key);
        request.mutable_put()->set_value(steps_.Bytes({.high = 70'000, .rare = 64}));
      }
      if (flaw == kUnknownType) request.set_cmd_type(raft_cmdpb::Invalid);
      bytes_ += request.ByteSizeLong();
      if (!steps_.Keeps(1)) continue;
      *next.writes.add_requests() = request;
      next.after.content.erase(PlaceOf(family, key));
      if (request.has_put()) next.after.content[PlaceOf(family, key)] = request.put().value();
      if (flaw != kNoFlaw) next.errors.insert("INVALID_ARGUMENT");
      if (!raftstore::Contains(region, key)) next.errors.insert("key not in region");
      if (next.writes.requests_size() > 4 && i != odd) continue;
      const char* verb = flaw == kUnknownType ? "no write of"
                         : request.has_put()  ? "put"
                                              : "delete";
      text += Concat(' ', verb, ' ', name, ' ', Quote(key, 16), ';');
    }
    if (!is_admin) next.command = next.writes;
    const int kept = next.writes.requests_size();
    return text + (kept == 0 || kept > 4 ? Concat(' ', kept, " requests") : "");
  }

  std::string DrawAdmin(Committed& next) {
    raft_cmdpb::AdminRequest& request = *next.command.mutable_admin_request();
    if (steps_.OneIn(4)) {
      request.set_cmd_type(steps_.OneIn(2) ? kUnknownCommand : raft_cmdpb::Split);
      next.errors.insert("UNIMPLEMENTED");
      return " an admin command without a handler";
    }
    const bool ignores_epoch = !compacts_ && steps_.OneIn(3);
    request.set_cmd_type(ignores_epoch ? raft_cmdpb::CompactLog : kKnownCommand);
    request.mutable_compact_log()->set_compact_index(next.entry.index);
    std::string text = ignores_epoch ? " a CompactLog" : " an admin command";
    text += " whose handler writes" + DrawWrites(next, /*is_admin=*/true);
    next.handler_fails = steps_.OneIn(4);
    if (next.handler_fails) next.errors.insert("FAILED_PRECONDITION");
    if (next.handler_fails || steps_.OneIn(2))
      return text + (next.handler_fails ? " and fails" : "");
    metapb::Region& region = next.after.region.region;
    region.mutable_region_epoch()->set_version(region.region_epoch().version() + 1);
    region.set_end_key(keys_[3]);
    return Concat(text, " and makes the region end at ", Quote(keys_[3], 16));
  }

  std::string DrawCompaction(Committed& next) {
    const raft::Index own = next.entry.index;
    const raft::Index index =
        steps_.OneIn(4) ? own + steps_.Jump(0, 1) : own - std::min(own, steps_.Jump(1, 8));
    const raft::Term term = At(std::clamp(index, log_[0].entry.index, own - 1)).entry.term;
    *next.command.mutable_admin_request() = raftstore::CompactLogRequest({index, term});
    raft_serverpb::RaftTruncatedState& begin = *next.after.region.state.mutable_truncated_state();
    if (index >= own) next.errors.insert("INVALID_ARGUMENT");
    if (index > begin.index()) begin = raftstore::ApplyStateBehind({index, term}).truncated_state();
    CountWork("CompactLog commands");
    return Concat(" compact the log to entry ", index, " of term ", term);
  }

  // Applies all new entries together. The change of the disk with the number `failure` fails.
  Result ApplyAll(uint64_t failure) {
    raftstore::ApplyEntries apply{.region = Last().after.region.region.id()};
    const auto answers = std::make_shared<std::map<raft::Index, absl::Status>>();
    for (raft::Index index = applied_ + 1; index <= Last().entry.index; ++index) {
      apply.entries.push_back({At(index).entry, [answers, index](absl::Status status) {
                                 (*answers)[index] = std::move(status);
                               }});
    }
    if (apply.entries.empty()) return std::nullopt;
    handled_.clear();
    bench_.disk().SetFaults({.failed_change = sim::FaultPlan::Failure{.at = failure}});
    bench_.Apply(std::move(apply));
    bench_.Work();
    bench_.disk().SetFaults({});
    if (found_ || (has_failed_ && failure > 0)) return found_;
    for (; applied_ < Last().entry.index; ++applied_) {
      const auto answer = answers->find(applied_ + 1);
      if (answer == answers->end())
        return Stuck(promise::kAnswersOnce, "entry ", applied_ + 1, " got no answer");
      if (Result found = CheckAnswer(At(applied_ + 1), answer->second)) return found;
    }
    return CheckKvState(promise::kAppliedOnce, bench_, Last().after,
                        Concat("after entry ", applied_));
  }

  Result CheckAnswer(const Committed& entry, const absl::Status& answer) const {
    CountWork(answer.ok() ? "applied commands" : "refused commands");
    if (answer.ok() ? entry.errors.empty() : entry.errors.contains(KindOf(answer))) {
      return std::nullopt;
    }
    const std::string sentence =
        Concat("the result of entry ", entry.entry.index, " must be \"",
               entry.errors.empty() ? "OK" : *entry.errors.begin(), "\", but it is ",
               answer.ok() ? "OK" : Concat('"', KindOf(answer), "\": ", MessageOf(answer)));
    const bool compacts =
        compacts_ && entry.command.admin_request().cmd_type() == raft_cmdpb::CompactLog;
    const Promise& promise = compacts      ? promise::kCompacts
                             : answer.ok() ? promise::kRefuses
                                           : promise::kAllOrNothing;
    return answer.ok() || entry.errors.empty() || compacts
               ? Wrong(promise, sentence)
               : Remark(promise::kErrorsUnchanged, sentence);
  }

  // Cuts the power. Afterwards, the data must match the stored applied index.
  Result Crash() {
    steps_.Say("the power fails; the lost entries are applied again");
    bench_.FailPower();
    if (absl::Status status = bench_.Open(); !status.ok())
      return FailedCall("Open() fails", status);
    const auto state = bench_.ApplyState(Last().after.region.region.id());
    if (!state.ok()) return FailedCall("the apply state is unreadable", state.status());
    const raft::Index applied = state->applied_index();
    if (applied < deleted_to_) {
      return Wrong(promise::kDurable, "after a power failure, the entries up to ", applied,
                   " are applied, but those up to ", deleted_to_,
                   " were deleted from the log: the entries in between are lost");
    }
    Start(applied);
    CountWork("power failures");
    const std::string when = Concat("after a power failure, with entry ", applied, " applied");
    const Result found = CheckKvState(promise::kAppliedOnce, bench_, At(applied).after, when);
    return found ? found : ApplyAll(0);
  }

  RandomSteps& steps_;
  const bool compacts_;
  std::vector<std::string> keys_;  // The region always has keys_[1] and keys_[2].
  std::vector<Committed> log_;
  size_t bytes_ = 0;  // of the entries of this step
  raft::Index applied_ = 0;
  raft::Index deleted_to_ = 0;
  std::set<raft::Index> handled_;
  bool has_failed_ = false;
  Result found_;
  raftstore::AdminHandlers handlers_;
  ApplierBench bench_;
};

Task TaskOf(std::string id, bool compacts) {
  return {.id = std::move(id), .run = [compacts](uint64_t seed) {
            return CheckRandomSteps(seed, 10, [compacts](RandomSteps& steps) {
              return Session(steps, compacts).Run();
            });
          }};
}

}  // namespace kv_apply

Task KvApply() { return kv_apply::TaskOf("2b-apply", /*compacts=*/false); }
Task KvLog() { return kv_apply::TaskOf("2c-log", /*compacts=*/true); }

}  // namespace tinykv::grading
