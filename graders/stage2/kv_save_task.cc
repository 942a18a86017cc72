// Task 2b-save plays a peer that stores Readies, applies and deletes entries, installs snapshots
// and loses power. After each step, the raft engine must have the right records, and after each
// restart, Load() must return exactly the state of the peer.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/peer_storage.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace kv_save {

using raftstore::kLogFamily;
using raftstore::kMetaFamily;
using raftstore::LoadedPeer;
using raftstore::LogKey;

std::string TextOf(const raft::HardState& hard) {
  return Concat("term ", hard.term, ", vote ", hard.vote, ", commit ", hard.commit);
}

std::string TextOf(const raft::Entry& entry) {
  return Concat("entry ", entry.index, " of term ", entry.term, " and type ", entry.type, " with ",
                Quote(entry.data.view(), 16));
}

// Returns the name and the value of each field, except for the content of the entries.
std::array<std::pair<const char*, std::string>, 9> FieldsOf(const LoadedPeer& peer) {
  std::string members;
  for (const raft::PeerId id : peer.raft.members) members += Concat(id, ' ');
  return {{{"region", DescribeRegion(peer.region)},
           {"apply_state", ProtoText(peer.apply_state)},
           {"applied_term", Concat(peer.applied_term)},
           {"raft.hard_state", TextOf(peer.raft.hard_state)},
           {"raft.members", members},
           {"raft.last_included", raft::ToString(peer.raft.last_included)},
           {"raft.entries.size()", Concat(peer.raft.entries.size())},
           {"raft.applied", Concat(peer.raft.applied)},
           {"rejoin", peer.rejoin ? Concat("above term ", peer.rejoin->above_term()) : "empty"}}};
}

Result CompareLoaded(const LoadedPeer& found, const LoadedPeer& wanted) {
  const auto found_fields = FieldsOf(found);
  const auto wanted_fields = FieldsOf(wanted);
  for (size_t i = 0; i < found_fields.size(); ++i) {
    if (found_fields[i].second == wanted_fields[i].second) continue;
    return Wrong(promise::kLoads, "after the restart, ", found_fields[i].first, " must be \"",
                 wanted_fields[i].second, "\", but Load() returns \"", found_fields[i].second, '"');
  }
  const auto [has, needs] = std::ranges::mismatch(found.raft.entries, wanted.raft.entries);
  if (has == found.raft.entries.end()) return std::nullopt;
  return Wrong(promise::kLoads, "the log had ", TextOf(*needs), ", but Load() returns ",
               TextOf(*has));
}

class Session {
 public:
  explicit Session(RandomSteps& steps)
      : steps_(steps), random_(steps.Below(1000)), executor_(clock_, random_.Fork()) {}

  Result Run() {
    Prepare();
    Result found = Load(StoredEnd());
    while (!found && steps_.Next()) found = Step();
    return found ? found : Restart();
  }

 private:
  Result Step() {
    enum Action { kSave, kApply, kInstall, kRestart, kDamage };
    const Action action = steps_.DrawWeighted<Action>(
        {{kSave, 10}, {kApply, 4}, {kInstall, 2}, {kRestart, 3}, {kDamage, 1}});
    if (action == kSave) return Save(DrawReady());
    if (action == kApply) return Apply();
    if (action == kInstall) return Install();
    return action == kRestart ? Restart() : CheckDamage();
  }

  uint64_t id() const { return peer_.region.id(); }
  raft::Index first() const { return log().last_included.index; }
  raft::Index last() const { return first() + log().entries.size(); }
  const raft::StoredState& log() const { return peer_.raft; }
  raft::Term TermAt(raft::Index index) const {
    return index == first() ? log().last_included.term : log().entries[index - first() - 1].term;
  }

  void Open() {
    const auto open = [&](std::vector<std::string> families, const char* folder) {
      lsm::Options options = StoreEngineOptions(disk_, executor_, true, std::move(families));
      return lsm::DB::Open(options, folder).value();
    };
    raft_ = open(raftstore::RaftColumnFamilies(), kRaftFolder);
    kv_ = open(raftstore::KvColumnFamilies(), kKvFolder);
  }

  // Writes a record durably, or deletes it.
  static void Put(lsm::DB& engine, lsm::ColumnFamilyId family, const std::string& key,
                  const std::optional<std::string>& value) {
    lsm::WriteBatch batch;
    value ? batch.Put(family, key, *value) : batch.Delete(family, key);
    TKV_CHECK(engine.Write({.sync = true}, batch).ok());
  }

  void Prepare() {
    Open();
    peer_.region = steps_.Region(steps_.Below(5) + 1);
    const raft::EntryId begin{.index = steps_.Origin() + 5, .term = steps_.Origin() + 5};
    peer_.raft = {.hard_state = {.term = begin.term, .commit = begin.index},
                  .last_included = begin,
                  .applied = begin.index};
    synced_ = log().hard_state;
    steps_.Say(Concat("the log of region ", id(), " begins after entry ", raft::ToString(begin)));
    StoreApplied();
    for (const uint64_t other : {id() - 1, id() + 1, id() + (uint64_t{1} << 32)}) {
      others_[LogKey(other, begin.index + 1)] = others_[raftstore::RaftStateKey(other)] = "other";
    }
    others_[raftstore::PeerIdKey(id())] = "1";
    lsm::WriteBatch batch;
    for (const auto& [key, value] : others_) batch.Put(kLogFamily, key, value);
    batch.Put(kLogFamily, raftstore::RaftStateKey(id()), RaftState().SerializeAsString());
    TKV_CHECK(raft_->Write({.sync = true}, batch).ok());
    MaybeRejoin();
  }

  // Sometimes stores the mark of a peer that is rejoining.
  void MaybeRejoin() {
    if (peer_.rejoin || !steps_.OneIn(3)) return;
    const raft::Term above = steps_.OneIn(4) ? 0 : TermAt(last()) + steps_.Below(4);
    if (!steps_.Keeps()) return;
    peer_.rejoin.emplace().set_above_term(above);
    steps_.Say(Concat("the peer rejoins above term ", peer_.rejoin->above_term()));
    Put(*raft_, kLogFamily, raftstore::RejoinStateKey(id()), peer_.rejoin->SerializeAsString());
  }

  raft_serverpb::RaftLocalState RaftState() const {
    raft_serverpb::RaftLocalState state;
    state.mutable_hard_state()->set_term(synced_.term);
    state.mutable_hard_state()->set_vote(synced_.vote);
    state.mutable_hard_state()->set_commit(synced_.commit);
    state.set_last_index(last());
    state.set_last_term(TermAt(last()));
    return state;
  }

  // Writes the states of the kv engine, as the applier does.
  void StoreApplied() {
    peer_.apply_state.set_applied_index(log().applied);
    peer_.apply_state.mutable_truncated_state()->set_index(first());
    peer_.apply_state.mutable_truncated_state()->set_term(TermAt(first()));
    peer_.applied_term = TermAt(log().applied);
    peer_.raft.members = raftstore::MembersOf(peer_.region);
    lsm::WriteBatch batch;
    raftstore::PutRegionState(peer_.region, raft_serverpb::Normal, batch);
    batch.Put(kMetaFamily, raftstore::ApplyStateKey(id()), peer_.apply_state.SerializeAsString());
    TKV_CHECK(kv_->Write({.sync = true}, batch).ok());
  }

  // Ends the rejoin if the log has got a new enough entry. Returns whether it has.
  bool EndsRejoin() {
    const raft::Term above = peer_.rejoin ? peer_.rejoin->above_term() : 0;
    if (above == 0 || TermAt(last()) <= above) return false;
    peer_.rejoin.reset();
    return true;
  }

  // Changes the peer as Raft might, and returns the Ready that tells this.
  raft::Ready DrawReady(raft::Ready ready = {}, raft::Term least_term = 0) {
    raft::HardState& hard = peer_.raft.hard_state;
    const raft::HardState before = hard;
    const raft::Term term =
        std::max(least_term, hard.term + (steps_.OneIn(3) ? steps_.Jump(1, 2) : 0));
    if (term > hard.term) hard = {.term = term, .commit = hard.commit};
    if (hard.vote == raft::kNone && steps_.OneIn(3)) hard.vote = steps_.Origin() + 1;
    hard.commit = std::max(hard.commit, first());
    const uint64_t count =
        steps_.OneIn(6) ? 0 : steps_.Count({.high = 1100, .usual = 3, .rare = 32});
    // Only a later leader replaces entries. But it may also send entries of earlier terms.
    const bool replaces = count > 0 && TermAt(last()) < term && !steps_.OneIn(3);
    raft::Term entry_term = TermAt(last()) + (replaces ? 1 : 0);
    if (replaces) {
      peer_.raft.entries.resize(hard.commit + steps_.Below(last() - hard.commit + 1) - first());
    }
    for (uint64_t i = 0; i < count; ++i) {
      if (!steps_.OneIn(3)) entry_term = term;
      const uint64_t bytes_max = count > 10 ? 20 : 1100'000;
      ready.entries.push_back({.type = static_cast<raft::EntryType>(steps_.OneIn(4)),
                               .term = entry_term,
                               .index = last() + 1,
                               .data = steps_.Bytes({.high = bytes_max, .rare = 64})});
      peer_.raft.entries.push_back(ready.entries.back());
    }
    if (count == 0 || steps_.OneIn(2)) hard.commit += steps_.Below(last() - hard.commit + 1);
    if (hard != before) ready.hard_state = hard;
    ready.must_sync =
        ready.snapshot || count > 0 || term != before.term || hard.vote != before.vote;
    return ready;
  }

  Result Save(const raft::Ready& ready) {
    std::string text = "SaveReady(): ";
    if (ready.snapshot) text += "that snapshot; ";
    if (ready.hard_state) text += TextOf(*ready.hard_state) + "; ";
    if (!ready.entries.empty()) {
      text += Concat("entries ", ready.entries[0].index, " of term ", ready.entries[0].term, " to ",
                     last(), " of term ", TermAt(last()), "; ");
    }
    steps_.Say(text + (ready.must_sync ? "must_sync" : "no must_sync"));
    lsm::WriteBatch batch = SharedBatch();
    storage_->SaveReady(ready, batch);
    if (!ready.must_sync && batch.count() > 1) {
      return Wrong(promise::kOnlyCommit,
                   "at most the commit index has changed, so SaveReady() must add nothing");
    }
    if (EndsRejoin()) batch.Delete(kLogFamily, raftstore::RejoinStateKey(id()));
    if (ready.must_sync) synced_ = log().hard_state;
    CountWork("stored Readies");
    return CheckWrite(batch, {.has_state = ready.must_sync,
                              .is_clean_before = ready.snapshot.has_value(),
                              .is_clean_after = ready.snapshot.has_value()});
  }

  // Applies entries, which may change the region and compact the log.
  Result Apply() {
    const raft::Index commit = log().hard_state.commit;
    peer_.raft.applied = commit - steps_.Below(commit - log().applied + 1) / 2;
    const raft::Index index =
        first() + (steps_.OneIn(2) ? steps_.Below(log().applied - first() + 1) : 0);
    const raft::EntryId begin{.index = index, .term = TermAt(index)};
    std::erase_if(peer_.raft.entries, [&](const auto& entry) { return entry.index <= index; });
    peer_.raft.last_included = begin;
    peer_.region.set_start_key(steps_.Bytes({.high = 300, .usual = 2}));
    steps_.Say(
        Concat("the applier is at entry ", log().applied, ", and the log begins after ", index));
    StoreApplied();
    if (steps_.OneIn(3) || !steps_.Keeps()) return std::nullopt;
    steps_.Say(Concat("DeleteLogTo(", index, ')'));
    lsm::WriteBatch batch = SharedBatch();
    storage_->DeleteLogTo(index, batch);
    return CheckWrite(batch, {.is_clean_before = true});
  }

  // Installs a snapshot whose last entry is not in the log. The power may fail before SaveReady().
  Result Install() {
    MaybeRejoin();
    const raft::HardState hard = log().hard_state;
    raft::EntryId end{.index = hard.commit + steps_.Jump(1, 4),
                      .term = std::max(TermAt(last()), hard.term + steps_.Below(3) - 1)};
    if (end.index <= last() && TermAt(end.index) == end.term) ++end.term;
    peer_.raft.entries.clear();
    peer_.raft.last_included = end;
    peer_.raft.applied = end.index;
    steps_.Say(Concat("the applier installs a snapshot up to entry ", raft::ToString(end)));
    StoreApplied();
    if (steps_.OneIn(2)) {
      return Save(
          DrawReady({.snapshot = raft::Snapshot{.last = end, .members = log().members}}, end.term));
    }
    EndsRejoin();
    return Restart();
  }

  // Returns a batch to which another peer has added a record.
  lsm::WriteBatch SharedBatch() {
    const std::string key = raftstore::RaftStateKey(id() + 1);
    others_[key] += '.';
    lsm::WriteBatch batch;
    batch.Put(kLogFamily, key, others_[key]);
    return batch;
  }

  struct Expected {
    bool has_state = false;        // the RaftLocalState and the entries are up to date
    bool is_clean_before = false;  // no entries remain before the log
    bool is_clean_after = false;   // no entries remain after it
  };

  // Writes `batch`, and checks all records of the raft engine.
  Result CheckWrite(const lsm::WriteBatch& batch, const Expected& expected) {
    const absl::Status status = raft_->Write({.sync = true}, batch);
    if (!status.ok()) return FailedCall("the batch cannot be written", status);
    std::map<std::string, std::string> records;
    const auto record = raft_->NewIterator({}, kLogFamily);
    for (record->SeekToFirst(); record->Valid(); record->Next()) {
      records.emplace_hint(records.end(), record->key(), record->value());
    }
    for (const raft::Entry& entry : log().entries) {
      eraftpb::Entry stored;
      stored.ParseFromString(records[LogKey(id(), entry.index)]);
      if (raft::FromWire(stored) == entry) continue;
      return Wrong(promise::kSaveReady, "the log has ", TextOf(entry), ", but the raft engine has ",
                   stored.index() == 0 ? "none" : TextOf(raft::FromWire(stored)));
    }
    raft_serverpb::RaftLocalState state;
    state.ParseFromString(records[raftstore::RaftStateKey(id())]);
    if (expected.has_state && state.SerializeAsString() != RaftState().SerializeAsString()) {
      return Wrong(promise::kSaveReady, "the stored RaftLocalState must be {",
                   ProtoText(RaftState()), "}, but it is {", ProtoText(state), '}');
    }
    const auto erase = [&](raft::Index from, const std::string& end) {
      records.erase(records.lower_bound(LogKey(id(), from)), records.lower_bound(end));
    };
    erase(expected.is_clean_before ? first() + 1 : 0,
          expected.is_clean_after ? LogKey(id(), last() + 1) : raftstore::RaftStateKey(id()));
    records.erase(raftstore::RaftStateKey(id()));
    const bool has_mark = records.erase(raftstore::RejoinStateKey(id())) > 0;
    if (records.size() > others_.size()) {
      return Wrong(expected.has_state ? promise::kSaveReady : promise::kDeleteLog,
                   "the raft engine must have only the entries after ", first(),
                   " of this log, but older or replaced ones remain");
    }
    if (records == others_ && (has_mark || !peer_.rejoin)) return std::nullopt;
    return Wrong(promise::kOneBatch,
                 "the batch has lost or changed a record that does not belong to this log");
  }

  void FailPower() {
    disk_.Halt();
    storage_.reset();
    raft_.reset();
    kv_.reset();
    executor_.Clear();
    disk_.Crash(random_);
    disk_.SetFaults({});
    Open();
  }

  Result Restart() {
    steps_.Say("the power fails, and the peer starts again");
    const raft::EntryId old_end = StoredEnd();
    FailPower();
    peer_.raft.hard_state = synced_;
    peer_.raft.hard_state.commit = std::max(synced_.commit, log().applied);
    if (steps_.OneIn(3) && steps_.Keeps()) {
      // Without the flush, Load() would not read the disk.
      TKV_CHECK(raft_->Flush().ok() && kv_->Flush().ok());
      const bool hits_read = !steps_.OneIn(4);
      const sim::FaultPlan::Failure failure{.at = 1 + steps_.Below(hits_read ? 8 : 2)};
      disk_.SetFaults(hits_read ? sim::FaultPlan{.failed_read = failure}
                                : sim::FaultPlan{.failed_change = failure});
      steps_.Say(Concat(hits_read ? "read " : "change ", failure.at,
                        " of the disk fails during Load(); then the peer starts again"));
      if (Result found = Load(old_end, /*may_fail=*/true)) return found;
      FailPower();
    }
    CountWork("restarts");
    return Load(old_end);
  }

  // Returns the last entry of the log according to the stored RaftLocalState.
  raft::EntryId StoredEnd() {
    raft_serverpb::RaftLocalState state;
    const auto stored = raft_->Get({}, kLogFamily, raftstore::RaftStateKey(id()));
    state.ParseFromString(stored.value().value_or(""));
    return {.index = state.last_index(), .term = state.last_term()};
  }

  // Checks the writes of a successful Load(). It may leave them to the next SaveReady().
  Result CheckRepair(const raft::EntryId& old_end) {
    disk_.SetFaults({});
    if (!raft_->Write({}, SharedBatch()).ok()) {
      return Remark(promise::kLoadErrors,
                    "a write to the raft engine has failed, but Load() returns OK");
    }
    const raft::EntryId stored = StoredEnd();
    const raft::EntryId end{.index = last(), .term = TermAt(last())};
    if (stored == end || stored == old_end) return std::nullopt;
    return Remark(promise::kSaveReady, "the log ends with entry ", raft::ToString(end),
                  ", but Load() stores ", raft::ToString(stored), " in the RaftLocalState");
  }

  Result Load(const raft::EntryId& old_end, bool may_fail = false) {
    const auto loaded = raftstore::PeerStorage::Load({*raft_, *kv_}, id());
    if (!loaded.ok()) {
      if (may_fail && !absl::IsDataLoss(loaded.status())) return std::nullopt;
      return Wrong(promise::kDataLoss, "no record is lost, but Load() returns ",
                   loaded.status().ToString());
    }
    raft::HardState& hard = peer_.raft.hard_state;
    const raft::Term term = log().last_included.term;
    if (hard.term < term && loaded->raft.hard_state.term < term) {
      if (Result found = Remark(promise::kSnapshotTerm, "the snapshot has term ", term,
                                ", but Load() returns term ", loaded->raft.hard_state.term)) {
        return found;
      }
    } else if (hard.term < term) {
      hard = {.term = term, .commit = hard.commit};
    }
    if (Result found = CompareLoaded(*loaded, peer_)) return found;
    synced_ = hard;
    storage_ = std::make_unique<raftstore::PeerStorage>(id(), *loaded);
    return CheckRepair(old_end);
  }

  // Damages one record, checks that Load() refuses to start, and restores the record.
  Result CheckDamage() {
    enum Damage {
      kApplyState,
      kRegionState,
      kAppliedTooHigh,
      kAppliedTooLow,
      kRaftState,
      kLastEntry,
      kAnyEntry
    };
    const bool has_entries = !log().entries.empty();
    const Damage damage = steps_.DrawWeighted<Damage>({{kApplyState, 1},
                                                       {kRegionState, 1},
                                                       {kAppliedTooHigh, 1},
                                                       {kAppliedTooLow, 1},
                                                       {kRaftState, 1},
                                                       {kLastEntry, has_entries ? 1 : 0},
                                                       {kAnyEntry, has_entries ? 2 : 0}});
    std::optional<std::string> damaged;
    if (steps_.OneIn(4)) damaged = "\xff";
    std::string key = raftstore::ApplyStateKey(id());
    std::string what = "the apply state";
    if (damage == kRegionState) {
      key = raftstore::RegionStateKey(id());
      what = "the region state";
    } else if (damage == kRaftState) {
      key = raftstore::RaftStateKey(id());
      what = "the raft state";
    } else if (damage == kLastEntry || damage == kAnyEntry) {
      const raft::Index index =
          last() - (damage == kAnyEntry ? steps_.Below(log().entries.size()) : 0);
      key = LogKey(id(), index);
      what = Concat("entry ", index);
    }
    what += damaged ? " cannot be parsed" : " is missing";
    if (damage == kAppliedTooHigh || damage == kAppliedTooLow) {
      raft_serverpb::RaftApplyState state = peer_.apply_state;
      state.set_applied_index(damage == kAppliedTooHigh ? last() + steps_.Jump(1, 2) : first() - 1);
      damaged = state.SerializeAsString();
      what = Concat("entry ", state.applied_index(), " is applied, but the log goes from ", first(),
                    " to ", last());
    }
    steps_.Say("Load() while " + what);
    const bool is_in_log = damage == kRaftState || damage == kLastEntry || damage == kAnyEntry;
    lsm::DB& engine = is_in_log ? *raft_ : *kv_;
    const lsm::ColumnFamilyId family = is_in_log ? kLogFamily : kMetaFamily;
    const auto intact = engine.Get({}, family, key).value();
    Put(engine, family, key, damaged);
    const absl::Status status = raftstore::PeerStorage::Load({*raft_, *kv_}, id()).status();
    Put(engine, family, key, intact);
    CountWork("damaged stores");
    const bool may_be_any_error =
        damage == kApplyState || damage == kRegionState || damaged == "\xff";
    if (may_be_any_error ? !status.ok() : absl::IsDataLoss(status)) return std::nullopt;
    return Wrong(promise::kDataLoss, what, ", so Load() must return kDataLoss, not ",
                 status.ToString());
  }

  RandomSteps& steps_;
  Random random_;  // for the disk
  sim::SimClock clock_;
  sim::SimFileSystem disk_;
  sim::SimExecutor executor_;
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::PeerStorage> storage_;
  LoadedPeer peer_;                            // the state of the peer in memory
  raft::HardState synced_;                     // that of the last Ready with must_sync
  std::map<std::string, std::string> others_;  // the records that PeerStorage must not touch
};

Result RunSeed(uint64_t seed) {
  return CheckRandomSteps(seed, 36, [](RandomSteps& steps) { return Session(steps).Run(); });
}

}  // namespace kv_save

Task KvSave() { return {.id = "2b-save", .run = kv_save::RunSeed}; }

}  // namespace tinykv::grading
