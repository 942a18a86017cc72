// Task cost-engine measures the write, space and read amplification of the whole engine.
//
// Unlike the graded cost tasks, it takes the sizes from the disk instead of the engine's counters,
// flushes at fixed moments, and writes values that cannot be compressed.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "graders/task/cost.h"
#include "graders/track-engine/costs.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/version/file_names.h"

namespace tinykv::lsm::track {
namespace engine_cost {

using tinykv::grading::Cost;
using tinykv::grading::CostSheet;

constexpr uint64_t kWritesPerKey = 4;
constexpr uint64_t kWritesPerFlush = 200;
constexpr uint64_t kKeyBytes = 8;
constexpr uint64_t kValueBytes = 200;
constexpr int kJobsAfterFlushMax = 5000;

std::string RandomValue(Random& random) {
  std::string value(kValueBytes, '\0');
  uint64_t bits = 0;
  for (size_t i = 0; i < value.size(); ++i) {
    bits = i % 8 == 0 ? random.Next() : bits >> 8;
    value[i] = static_cast<char>(bits);
  }
  return value;
}

void Add(const Cost& part, Cost& sum) {
  sum = {sum.amount + part.amount, sum.units + part.units,
         sum.bound.value_or(0) + part.bound.value_or(0)};
}

class Scene {
 public:
  explicit Scene(uint64_t seed) : random_(seed), keys_(random_.Between(8'000, 24'000)) {
    background_.SetStuckHook(
        [] { TKV_CHECK(false && "writers wait for a compaction of level 0, but none is due"); });
  }

  Result Run(CostSheet& sheet) {
    TKV_RETURN_IF_FOUND(Open());
    for (uint64_t writes = 0; writes < keys_ * kWritesPerKey; writes += kWritesPerFlush) {
      TKV_RETURN_IF_FOUND(WriteAndFlush(sheet["writes"]));
      TKV_RETURN_IF_FOUND(RunJobs(sheet["writes"]));
      Add({table_bytes_, model_.size() * (kKeyBytes + kValueBytes), model_.size() * kValueBytes},
          sheet["space"]);
      Add({SortedRuns(), 1, 1}, sheet["reads"]);
    }
    // Everything must come from the disk.
    TKV_RETURN_IF_FOUND(ExpectOk(db_->Close(), "Close()"));
    db_.reset();
    TKV_RETURN_IF_FOUND(Open());
    return CheckContent();
  }

 private:
  Result Open() {
    auto db = DB::Open(CostOptions(disk_, background_), "db");
    TKV_RETURN_IF_FOUND(ExpectOk(db.status(), "DB::Open()"));
    db_ = *std::move(db);
    return {};
  }

  // Half of all writes go to every tenth key, and one in twenty is a deletion.
  Result WriteAndFlush(Cost& writes) {
    WriteBatch batch;
    std::set<std::string> fresh;  // the keys whose values the flush must save
    uint64_t user_bytes = 0;
    while (batch.count() < kWritesPerFlush) {
      const uint64_t number = random_.Uniform(keys_);
      const std::string key = Concat(10'000'000 + number - (random_.OneIn(2) ? number % 10 : 0));
      if (random_.OneIn(20)) {
        batch.Delete(0, key);
        model_.erase(key);
        fresh.erase(key);
        user_bytes += kKeyBytes;
      } else {
        batch.Put(0, key, model_[key] = RandomValue(random_));
        fresh.insert(key);
        user_bytes += kKeyBytes + kValueBytes;
      }
    }
    Add({0, user_bytes, fresh.size() * kValueBytes}, writes);
    TKV_RETURN_IF_FOUND(ExpectOk(db_->Write({.sync = false}, batch), "Write()"));
    return ExpectOk(db_->Flush(), "Flush()");
  }

  // Runs compactions until none is due. It looks at the disk after each one, so it sees all tables.
  Result RunJobs(Cost& writes) {
    for (int jobs = 0; jobs < kJobsAfterFlushMax; ++jobs) {
      TKV_RETURN_IF_FOUND(CountTables(writes));
      if (background_.ready_count() == 0) return {};
      background_.RunOne();
    }
    return Stuck("a compaction is due again and again");
  }

  Result CountTables(Cost& writes) {
    const auto names = disk_.List("db");
    TKV_RETURN_IF_FOUND(ExpectOk(names.status(), "List()"));
    table_bytes_ = 0;
    for (const std::string& name : *names) {
      const std::optional<FileName> file = ParseFileName(name);
      if (!file || file->type != FileType::kTable) continue;
      const auto [known, is_new] = table_sizes_.try_emplace(file->number);
      if (is_new) {
        const auto size = disk_.FileSize(TablePath("db", file->number));
        TKV_RETURN_IF_FOUND(ExpectOk(size.status(), "FileSize()"));
        known->second = *size;
        writes.amount += *size;
      }
      table_bytes_ += known->second;
    }
    return {};
  }

  uint64_t SortedRuns() const {
    const std::vector<LevelStatistics> levels = db_->GetStatistics().levels.front();
    return levels.front().tables +
           std::count_if(levels.begin() + 1, levels.end(),
                         [](const LevelStatistics& level) { return level.tables > 0; });
  }

  Result CheckContent() {
    const auto it = db_->NewIterator({}, 0);
    it->SeekToFirst();
    for (const auto& [key, value] : model_) {
      TKV_RETURN_IF_FOUND(ExpectOk(it->status(), "an iterator"));
      if (!it->Valid() || it->key() != key || it->value() != value) {
        return Wrong(Concat("a scan must return the last value of key ", Quote(key), " next"));
      }
      it->Next();
    }
    if (it->Valid()) return Wrong(Concat("a scan returns the deleted key ", Quote(it->key())));
    return ExpectOk(it->status(), "an iterator");
  }

  Random random_;
  const uint64_t keys_;
  std::map<std::string, std::string> model_;
  std::map<FileNumber, uint64_t> table_sizes_;  // of all tables so far
  uint64_t table_bytes_ = 0;                    // of those that are on the disk now
  sim::SimFileSystem disk_;
  sim::SimClock clock_;
  sim::SimExecutor background_{clock_};
  std::unique_ptr<DB> db_;
};

Result RunSeed(uint64_t seed, CostSheet& sheet) {
  RequireExercises(Compactions::kOn);
  // After a failure, Close() might never return. So such an engine stays open.
  static auto& scenes = *new std::vector<std::unique_ptr<Scene>>();
  TKV_RETURN_IF_FOUND(scenes.emplace_back(std::make_unique<Scene>(seed))->Run(sheet));
  scenes.pop_back();
  return {};
}

}  // namespace engine_cost

Task EngineCost() { return tinykv::grading::CostTaskOf("engine", engine_cost::RunSeed); }

}  // namespace tinykv::lsm::track
