// Task 2b-save cuts the power, and checks that a peer still has everything that it has synced.
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/peer_storage.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace kv_save {

namespace gen = rc::gen;

// Save is what one Ready stores: some entries of one term, and sometimes a new term with a vote.
// The entries may overwrite uncommitted entries at the end of the log.
struct Save {
  int back = 0;  // how many entries at the end are overwritten
  int entries = 1;
  bool new_term = false;
  uint64_t vote = 0;
  int commit = 0;    // how much the commit index grows
  int snapshot = 0;  // If this is not 0, a snapshot first commits this many more entries.
};

struct Program {
  uint64_t seed = 0;
  std::vector<Save> saves = {};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  for (const Save& save : program.saves) {
    out << "stored: ";
    if (save.snapshot > 0) out << "a snapshot " << save.snapshot << " after the commit index; ";
    if (save.new_term) out << "a new term, with a vote for " << save.vote << "; ";
    out << Counted(save.entries, "entry") << ", " << save.back
        << " before the end of the log; commit index " << save.commit << " higher\n";
  }
  return out << "the power fails, and the peer starts again\n";
}

rc::Gen<Program> AnyProgram() {
  const auto save = Build<Save>(
      Set(&Save::back, gen::element(0, 0, 1, 2)), Set(&Save::entries, InRange(0, 4)),
      Set(&Save::new_term, gen::element(false, false, true)),
      Set(&Save::vote, InRange<uint64_t>(0, 4)), Set(&Save::commit, InRange(0, 3)),
      Set(&Save::snapshot, gen::weightedOneOf<int>({{7, gen::just(0)}, {1, InRange(1, 5)}})));
  return Build<Program>(
      Set(&Program::seed, gen::noShrink(InRange<uint64_t>(0, 1000))),
      Set(&Program::saves, gen::resize(10, gen::container<std::vector<Save>>(save))));
}

class Session {
 public:
  explicit Session(const Program& program)
      : program_(program), random_(program.seed), executor_(clock_, random_.Fork()) {}

  Result Run() {
    if (absl::Status status = Prepare(); !status.ok()) return Wrong(status.ToString());
    for (const Save& save : program_.saves) {
      if (Result finding = Store(save)) return finding;
    }
    disk_.Halt();
    Close();
    disk_.Crash(random_);
    if (absl::Status status = Open(); !status.ok()) return Wrong(status.ToString());
    const auto loaded = raftstore::PeerStorage::Load({*raft_, *kv_}, 1);
    if (!loaded.ok()) {
      return Wrong(Concat("the peer cannot start again: ", MessageOf(loaded.status())));
    }
    return Compare(loaded->raft);
  }

 private:
  absl::Status Prepare() {
    StoreSetup setup{.options = {.cluster_id = 9}, .stores = {1, 2, 3}, .small_tables = true};
    TKV_RETURN_IF_ERROR(PrepareStore(disk_, executor_, setup, 1));
    TKV_RETURN_IF_ERROR(Open());
    TKV_ASSIGN_OR_RETURN(const auto loaded, raftstore::PeerStorage::Load({*raft_, *kv_}, 1));
    model_ = loaded.raft;
    stored_ = synced_ = model_.hard_state;
    storage_ = std::make_unique<raftstore::PeerStorage>(1, loaded);
    return absl::OkStatus();
  }

  absl::Status Open() {
    const auto options = [&](std::vector<std::string> families) {
      return StoreEngineOptions(disk_, executor_, true, std::move(families));
    };
    TKV_ASSIGN_OR_RETURN(raft_,
                         lsm::DB::Open(options(raftstore::RaftColumnFamilies()), kRaftFolder));
    TKV_ASSIGN_OR_RETURN(kv_, lsm::DB::Open(options(raftstore::KvColumnFamilies()), kKvFolder));
    return absl::OkStatus();
  }

  void Close() {
    storage_.reset();
    raft_.reset();
    kv_.reset();
    executor_.Clear();
  }

  raft::Index Last() const { return model_.last_included.index + model_.entries.size(); }

  // Changes the model, and returns the Ready that tells this.
  raft::Ready Change(const Save& save) {
    raft::Ready ready{.must_sync = save.new_term || save.entries > 0 || save.snapshot > 0};
    raft::HardState& hard = model_.hard_state;
    // The log would keep its entries if it had the last one of the snapshot.
    if (save.new_term || save.snapshot > 0) {
      ++hard.term;
      hard.vote = save.vote;
    }
    if (save.snapshot > 0) {
      hard.commit += static_cast<raft::Index>(save.snapshot);
      model_.last_included = {.index = hard.commit, .term = hard.term};
      model_.entries.clear();
      ready.snapshot = raft::Snapshot{.last = model_.last_included, .members = model_.members};
    }
    if (save.entries > 0) {
      const raft::Index first =
          std::max(hard.commit, Last() - std::min<raft::Index>(save.back, Last()));
      model_.entries.resize(first - model_.last_included.index);
      for (int i = 1; i <= save.entries; ++i) {
        const raft::Index index = first + static_cast<raft::Index>(i);
        ready.entries.push_back(
            {.term = hard.term, .index = index, .data = Concat("data ", index, " of ", hard.term)});
        model_.entries.push_back(ready.entries.back());
      }
    }
    hard.commit = std::min(Last(), hard.commit + static_cast<raft::Index>(save.commit));
    if (hard != stored_) ready.hard_state = hard;
    stored_ = hard;
    if (ready.must_sync) synced_ = hard;
    return ready;
  }

  Result Store(const Save& save) {
    const std::vector<raft::Entry> old = model_.entries;
    const raft::Ready ready = Change(save);
    lsm::WriteBatch batch;
    storage_->SaveReady(ready, batch);
    if (!ready.must_sync) {
      if (batch.count() == 0) return std::nullopt;
      return Wrong("at most the commit index has changed, so SaveReady() must add nothing");
    }
    absl::Status status = ready.snapshot ? Install(ready.snapshot->last) : absl::OkStatus();
    if (status.ok()) status = raft_->Write({.sync = true}, batch);
    if (!status.ok()) return Wrong(status.ToString());
    for (const raft::Entry& entry : old) {
      const bool is_gone = entry.index <= model_.last_included.index || entry.index > Last();
      if (ready.snapshot && is_gone && Read(raftstore::LogKey(1, entry.index))) {
        return Wrong(Concat("a snapshot replaces the log, but entry ", entry.index, " remains"));
      }
    }
    return CheckEnd();
  }

  // Does what the applier does with a snapshot, before the peer saves its Ready.
  absl::Status Install(const raft::EntryId& last) {
    lsm::WriteBatch batch;
    batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(1),
              raftstore::ApplyStateBehind(last).SerializeAsString());
    return kv_->Write({.sync = true}, batch);
  }

  std::optional<std::string> Read(const std::string& key) const {
    return raft_->Get({}, raftstore::kLogFamily, key).value();
  }

  Result CheckEnd() const {
    raft_serverpb::RaftLocalState state;
    state.ParseFromString(Read(raftstore::RaftStateKey(1)).value_or(""));
    const raft::EntryId found{.index = state.last_index(), .term = state.last_term()};
    const raft::EntryId last{
        .index = Last(),
        .term = model_.entries.empty() ? model_.last_included.term : model_.entries.back().term};
    if (found == last) return std::nullopt;
    return Wrong(Concat("the log ends with ", raft::ToString(last),
                        ", but the stored RaftLocalState says ", raft::ToString(found)));
  }

  Result Compare(const raft::StoredState& found) const {
    const raft::HardState& wanted = synced_;
    if (found.hard_state != wanted) {
      return Wrong(Concat("before the power failure, the peer had term ", wanted.term, ", vote ",
                          wanted.vote, ", commit ", wanted.commit, "; afterwards, it has term ",
                          found.hard_state.term, ", vote ", found.hard_state.vote, ", commit ",
                          found.hard_state.commit));
    }
    if (found.entries.size() != model_.entries.size()) {
      return Wrong(Concat("before the power failure, the log ended with entry ", Last(),
                          "; afterwards, it ends with entry ",
                          found.last_included.index + found.entries.size()));
    }
    for (size_t i = 0; i < found.entries.size(); ++i) {
      if (found.entries[i] == model_.entries[i]) continue;
      return Wrong(Concat("entry ", model_.entries[i].index, " had term ", model_.entries[i].term,
                          " before the power failure, and has term ", found.entries[i].term,
                          " afterwards"));
    }
    return std::nullopt;
  }

  const Program& program_;
  Random random_;
  sim::SimClock clock_;
  sim::SimFileSystem disk_;
  sim::SimExecutor executor_;
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
  std::unique_ptr<raftstore::PeerStorage> storage_;
  raft::StoredState model_;
  raft::HardState stored_;  // that of the last Ready
  raft::HardState synced_;  // that of the last Ready with must_sync
};

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace kv_save

Task KvSave() { return {.id = "2b-save", .run = kv_save::RunSeed}; }

}  // namespace tinykv::grading
