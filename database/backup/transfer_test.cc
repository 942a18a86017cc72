#include "database/backup/transfer.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "graders/sim/sim_file_system.h"

namespace tinykv::ctl::backup {
namespace {

using Data = std::map<Position, Record>;

// ClusterInMemory has a version of each key for each timestamp at which it was written.
class ClusterInMemory final : public ClusterAccess {
 public:
  explicit ClusterInMemory(bool has_transactions) : has_transactions_(has_transactions) {}

  uint64_t id() const override { return cluster_id; }
  bool has_transactions() const override { return has_transactions_; }
  absl::StatusOr<uint64_t> Now() override { return ++now; }
  absl::StatusOr<bool> Keep(uint64_t timestamp) override { return timestamp >= oldest; }
  absl::Status CheckHistory(uint64_t timestamp) override {
    return timestamp >= broken_at ? absl::OkStatus() : FailedPrecondition("a range was deleted");
  }
  RecordSource Read(Position start, uint64_t timestamp) override {
    return [this, data = At(timestamp), start]() mutable -> absl::StatusOr<std::optional<Record>> {
      if (reads++ == fails_at_read) return Unavailable("no leader");
      const auto next = data.lower_bound(start);
      if (next == data.end()) return std::nullopt;
      return std::move(data.extract(next).mapped());
    };
  }
  absl::StatusOr<bool> HasVersionsAfter(const std::string& start, uint64_t timestamp) override {
    return std::ranges::any_of(versions_, [&](const auto& key) {
      return key.first.key >= start && key.second.rbegin()->first > timestamp;
    });
  }
  absl::Status MarkUnfinishedRestore(bool is_unfinished) override {
    has_mark = is_unfinished;
    return absl::OkStatus();
  }
  void Split(const std::vector<std::string>& wanted) override { bounds = wanted; }
  absl::Status Write(const Chunk& chunk) override {
    TKV_ASSIGN_OR_RETURN(const Records records, RecordsOf(chunk, "a chunk"));
    MutexLock lock(mutex_);
    if (writes++ == fails_at_write) return Unavailable("no leader");
    for (const Record& record : records) Put(record, chunk.encoding.timestamp);
    return absl::OkStatus();
  }

  void Put(const Record& record) { Put(record, ++now); }

  // Makes some random writes and deletions.
  void Change(Random& random, int count) {
    const auto bytes = [&](size_t size) {
      std::string text;
      while (text.size() < size) text += std::string_view("\0a\\\n\xff", 5)[random.Uniform(5)];
      return text;
    };
    for (int i = 0; i < count; ++i) {
      Record record = {{.key = bytes(random.OneIn(9) ? 8 : random.Between(1, 3))}};
      record.is_deletion = random.OneIn(4);
      if (!record.is_deletion) record.value = bytes(random.Uniform(2) * 254 + random.Uniform(4));
      if (!has_transactions_) {
        record.position.family = static_cast<ColumnFamily>(random.Uniform(3));
        if (!record.is_deletion) record.expires_ms = random.Uniform(3) * 60'000;
      }
      Put(record);
    }
  }

  Data At(uint64_t timestamp) const {
    Data data;
    for (const auto& [position, versions] : versions_) {
      const auto after = versions.upper_bound(timestamp);
      if (after == versions.begin() || std::prev(after)->second.is_deletion) continue;
      data[position] = std::prev(after)->second;
    }
    return data;
  }
  Data Current() const { return At(now); }

  uint64_t cluster_id = 1;
  uint64_t now = 1000;
  uint64_t oldest = 0;
  uint64_t broken_at = 0;
  bool has_mark = false;
  int reads = 0;
  int writes = 0;
  int fails_at_read = -1;
  int fails_at_write = -1;
  std::vector<std::string> bounds;

 private:
  void Put(const Record& record, uint64_t timestamp) {
    versions_[record.position][has_transactions_ ? timestamp : 0] = record;
  }

  const bool has_transactions_;
  Mutex mutex_;
  std::map<Position, std::map<uint64_t, Record>> versions_;
};

testing::AssertionResult Says(const absl::Status& status, std::string_view text) {
  if (MessageOf(status).find(text) != std::string_view::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << status;
}

// The parameter says whether the clusters have transactions.
class Backups : public testing::TestWithParam<bool> {
 protected:
  Backups() { source_.Change(random_, 40); }

  Transfer With(ClusterAccess& cluster) {
    return {.cluster = cluster,
            .disk = *disk_,
            .workers = *workers_,
            .on_note = [this](const std::string& note) { notes_ += note; },
            .chunk_bytes = 1000,
            .region_bytes = 1500};
  }
  absl::StatusOr<Manifest> BackUp(const std::string& folder) {
    return WriteBackup(With(source_), {.folder = folder});
  }
  // The bases count as moved, so that they are found without paths.
  absl::StatusOr<Manifest> BackUpChanges(const std::string& folder,
                                         const std::vector<std::string>& older) {
    TKV_ASSIGN_OR_RETURN(Chain base, OpenChain(*disk_, older[0], {older.begin() + 1, older.end()}));
    return WriteBackup(With(source_), {.folder = folder, .base = base, .base_path = "gone"});
  }
  absl::Status RestoreInto(ClusterAccess& target, const std::vector<std::string>& folders,
                           bool resumes = false) {
    TKV_ASSIGN_OR_RETURN(const Chain chain,
                         OpenChain(*disk_, folders[0], {folders.begin() + 1, folders.end()}));
    return Restore(With(target), chain, resumes).status();
  }
  Data Restored(const std::vector<std::string>& folders) {
    ClusterInMemory target(GetParam());
    target.now += random_.Uniform(2) * 1'000'000;  // Its clock is behind or ahead.
    EXPECT_EQ(RestoreInto(target, folders), absl::OkStatus());
    return target.Current();
  }
  void Overwrite(const std::string& path, const std::string& content) {
    ASSERT_TRUE(WriteFileAtomically(*disk_, path, content).ok());
  }

  Random random_{1};
  std::unique_ptr<sim::SimFileSystem> disk_ = std::make_unique<sim::SimFileSystem>();
  const std::unique_ptr<Executor> workers_ = MakeThreadExecutor({.threads = kChunksInFlight});
  ClusterInMemory source_{GetParam()};
  std::string notes_;
};

INSTANTIATE_TEST_SUITE_P(RawKeysAndTransactions, Backups, testing::Bool());

TEST_P(Backups, RestoreEachStateOfARandomHistory) {
  for (int seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE(Concat("seed ", seed));
    random_ = Random(seed);
    std::vector<std::string> folders;
    for (int day = 0; day < 5; ++day) {
      source_.Change(random_, random_.Uniform(3) * 20);
      const std::string folder = Concat(seed, "-", day);
      ASSERT_EQ((day == 0 ? BackUp(folder) : BackUpChanges(folder, folders)).status(),
                absl::OkStatus());
      folders.insert(folders.begin(), folder);
      ASSERT_EQ(Restored(folders), source_.Current());
      const auto chain = OpenChain(*disk_, folder, {folders.begin() + 1, folders.end()});
      ASSERT_TRUE(FindDamage(*disk_, *chain, Depth::kRecords).empty());
    }
  }
}

TEST_P(Backups, StoreOnlyTheChangesSinceTheirBase) {
  ASSERT_TRUE(BackUp("full").ok());
  EXPECT_EQ(BackUpChanges("same", {"full"})->totals(), Totals());
  const Position first = source_.Current().begin()->first;
  source_.Put({.position = first, .is_deletion = true});
  source_.Put({{.key = "new"}, "value"});
  EXPECT_EQ(BackUpChanges("two", {"same", "full"})->totals(), (Totals{1, 1, 8 + first.key.size()}));
}

TEST_P(Backups, AreRefusedBeforeTheFirstWriteAfterAnyDamage) {
  ASSERT_TRUE(BackUp("full").ok());
  source_.Change(random_, 20);
  ASSERT_TRUE(BackUpChanges("more", {"full"}).ok());
  const auto files = disk_->contents();
  ASSERT_GT(files.size(), 8u);
  ClusterInMemory target(GetParam());
  const auto is_refused = [&] { return !RestoreInto(target, {"more", "full"}).ok(); };
  for (const auto& [path, content] : files) {
    SCOPED_TRACE(path);
    std::vector<std::string> damaged = {"", content + '\n', content + content};
    for (size_t at = 0; at < content.size(); at += random_.Between(1, 40)) {
      damaged.push_back(content);
      damaged.back()[at] ^= 1 << random_.Uniform(8);
      damaged.push_back(content.substr(0, content.rfind('\n', at) + 1));
      if (damaged.back() == content) damaged.back().pop_back();
    }
    for (const auto& [other, its_content] : files) {
      if (other != path) damaged.push_back(its_content);
    }
    for (const std::string& wrong : damaged) {
      Overwrite(path, wrong);
      ASSERT_TRUE(is_refused()) << Quote(wrong);
    }
    ASSERT_TRUE(disk_->Remove(path).ok());
    ASSERT_TRUE(is_refused());
    Overwrite(path, content);
  }
  EXPECT_EQ(target.writes, 0);
  EXPECT_TRUE(target.bounds.empty());
  EXPECT_FALSE(is_refused());
  EXPECT_FALSE(target.bounds.empty());
}

TEST_P(Backups, AreCompleteOrCanBeContinuedAfterAPowerLossAtAnyStep) {
  ASSERT_TRUE(BackUp("b").ok());
  const uint64_t changes = disk_->changes();
  for (uint64_t step = 1; step <= changes + 1; ++step) {
    SCOPED_TRACE(Concat("step ", step));
    disk_ = std::make_unique<sim::SimFileSystem>();
    disk_->SetFaults({.halt_at_change = step});
    const bool is_acknowledged = BackUp("b").ok();
    disk_->Crash(random_);
    disk_->SetFaults({});
    if (!OpenChain(*disk_, "b", {}).ok()) {
      ASSERT_FALSE(is_acknowledged);
      ASSERT_EQ(BackUp("b").status(), absl::OkStatus());
    }
    ASSERT_EQ(Restored({"b"}), source_.Current());
  }
}

TEST_P(Backups, AreCompleteOrFailIfAnyFileOperationFails) {
  ASSERT_TRUE(BackUp("full").ok());
  source_.Change(random_, 20);
  using Plan = sim::FaultPlan;
  for (const auto kind : {&Plan::failed_read, &Plan::failed_change}) {
    uint64_t step = 0;
    for (bool has_failed = true; has_failed;) {
      SCOPED_TRACE(Concat("step ", ++step));
      Plan plan;
      plan.*kind = Plan::Failure{.at = step};
      ASSERT_TRUE(RemoveTree(*disk_, "more").ok());
      disk_->SetFaults(plan);
      const bool is_made = BackUpChanges("more", {"full"}).ok();
      ClusterInMemory target(GetParam());
      const bool is_restored = is_made && RestoreInto(target, {"more", "full"}).ok();
      has_failed = step <= (kind == &Plan::failed_read ? disk_->reads() : disk_->changes());
      disk_->SetFaults({});
      if (!is_made && !OpenChain(*disk_, "more", {"full"}).ok()) {
        ASSERT_EQ(BackUpChanges("more", {"full"}).status(), absl::OkStatus());
      }
      if (!is_restored) {
        ASSERT_TRUE(has_failed);
        ASSERT_EQ(target.has_mark, !target.bounds.empty());
        ASSERT_EQ(RestoreInto(target, {"more", "full"}, /*resumes=*/true), absl::OkStatus());
      }
      ASSERT_EQ(target.Current(), source_.Current());
      ASSERT_FALSE(target.has_mark);
    }
    EXPECT_GT(step, 10u);
  }
}

TEST_P(Backups, ContinueAtTheirTimestampWithoutReadingAgain) {
  const Data before = source_.Current();
  source_.fails_at_read = static_cast<int>(before.size()) - 2;
  EXPECT_TRUE(Says(BackUp("b").status(), "the same command continues it"));
  EXPECT_TRUE(Says(OpenChain(*disk_, "b", {}).status(), "is unfinished"));
  if (GetParam()) source_.Change(random_, 40);
  source_.fails_at_read = -1;
  source_.reads = 0;
  ASSERT_TRUE(BackUp("b").ok());
  EXPECT_LT(source_.reads, std::ssize(before) / 2);
  EXPECT_EQ(Restored({"b"}), before);
}

TEST_P(Backups, ContinueWhenAFullDiskHasSpaceAgain) {
  disk_->SetFaults({.capacity_bytes = 2000});
  EXPECT_TRUE(absl::IsResourceExhausted(BackUp("b").status()));
  disk_->SetFaults({});
  ASSERT_TRUE(BackUp("b").ok());
  EXPECT_EQ(Restored({"b"}), source_.Current());
}

TEST_P(Backups, BeginAgainIfTheirTimestampIsTooOld) {
  source_.fails_at_read = 20;
  ASSERT_FALSE(BackUp("b").ok());
  for (const auto& [position, record] : source_.Current()) {
    source_.Put({.position = position, .is_deletion = true});
  }
  source_.oldest = source_.now;
  ASSERT_TRUE(BackUp("b").ok());
  EXPECT_NE(notes_.find("too old"), std::string::npos);
  EXPECT_EQ(*disk_->List("b"), std::vector<std::string>{kManifestName});
  EXPECT_EQ(Restored({"b"}), Data());
}

TEST_P(Backups, TakeAnotherTimestampIfACollectionPassesTheFirst) {
  source_.oldest = source_.now + 2;
  ASSERT_EQ(BackUp("b").status(), absl::OkStatus());
  EXPECT_EQ(Restored({"b"}), source_.Current());
}

TEST_P(Backups, BeginAgainAfterABreakInTheHistory) {
  source_.fails_at_read = 20;
  ASSERT_FALSE(BackUp("b").ok());
  source_.Change(random_, 40);
  source_.broken_at = source_.now;
  ASSERT_TRUE(BackUp("b").ok());
  EXPECT_NE(notes_.find("begins again, because a range was deleted"), std::string::npos);
  EXPECT_EQ(Restored({"b"}), source_.Current());
}

TEST_P(Backups, LeaveOtherFoldersAndBackupsAlone) {
  ASSERT_TRUE(BackUp("full").ok());
  ASSERT_TRUE(disk_->CreateDirectories("home").ok());
  Overwrite("home/000001.write.sst", "mine");
  source_.fails_at_read = source_.reads + 20;
  ASSERT_FALSE(BackUp("begun").ok());
  const auto before = disk_->contents();
  EXPECT_TRUE(Says(BackUp("full").status(), "already has a backup"));
  EXPECT_TRUE(Says(BackUp("home").status(), "is not empty"));
  EXPECT_TRUE(Says(BackUpChanges("begun", {"full"}).status(), "unfinished backup without --base"));
  source_.cluster_id = 2;
  EXPECT_TRUE(Says(BackUp("begun").status(), "unfinished backup of another cluster"));
  EXPECT_TRUE(Says(BackUpChanges("new", {"full"}).status(), "a backup of another cluster"));
  const auto lock = disk_->Lock("begun/LOCK");
  EXPECT_TRUE(Says(BackUp("begun").status(), "another backup is writing"));
  EXPECT_EQ(disk_->contents(), before);
}

TEST_P(Backups, NeedTheirOwnBase) {
  ASSERT_TRUE(BackUp("full").ok());
  ASSERT_TRUE(BackUp("other").ok());
  ASSERT_TRUE(BackUpChanges("more", {"full"}).ok());
  EXPECT_TRUE(Says(OpenChain(*disk_, "more", {}).status(), "name its folder with --base"));
  EXPECT_TRUE(Says(OpenChain(*disk_, "more", {"other"}).status(), "other has the backup"));
  EXPECT_TRUE(Says(OpenChain(*disk_, "more", {"full", "other"}).status(), "other is no base"));
}

TEST_P(Backups, FormChainsOfALimitedLength) {
  std::vector<std::string> folders = {"0"};
  ASSERT_TRUE(BackUp("0").ok());
  while (folders.size() < kChainLengthMax) {
    ASSERT_TRUE(BackUpChanges(Concat(folders.size()), folders).ok());
    folders.insert(folders.begin(), Concat(folders.size()));
  }
  EXPECT_TRUE(Says(BackUpChanges("last", folders).status(), "which is the limit"));
  EXPECT_EQ(Restored(folders), source_.Current());
}

TEST_P(Backups, AreRestoredAfterAFailureAtAnyWrite) {
  ASSERT_TRUE(BackUp("full").ok());
  const Data old = source_.Current();
  source_.Change(random_, 20);
  ASSERT_TRUE(BackUpChanges("more", {"full"}).ok());
  for (const auto& folders : {std::vector<std::string>{"full"}, {"more", "full"}}) {
    for (int write = 0;; ++write) {
      ClusterInMemory target(GetParam());
      target.now += write % 2 * 1'000'000;
      target.fails_at_write = write;
      const absl::Status status = RestoreInto(target, folders);
      if (!status.ok()) {
        ASSERT_TRUE(Says(status, "--resume continues"));
      }
      ASSERT_EQ(RestoreInto(target, folders, /*resumes=*/true), absl::OkStatus());
      ASSERT_EQ(target.Current(), folders.size() == 1 ? old : source_.Current());
      if (!status.ok()) continue;
      ASSERT_GT(write, 3);
      ASSERT_EQ(target.writes, write);  // The second restore had nothing to do.
      break;
    }
  }
}

TEST_P(Backups, AreNotMixedWithOtherData) {
  ASSERT_TRUE(BackUp("b").ok());
  ClusterInMemory other_kind(!GetParam());
  EXPECT_TRUE(Says(RestoreInto(other_kind, {"b"}), "but the cluster stores"));
  Record changed = source_.Current().rbegin()->second;
  changed.value += '!';
  for (const Record& record : {changed, Record{{.key = "other"}}}) {
    ClusterInMemory target(GetParam());
    target.Put(record);
    EXPECT_TRUE(Says(RestoreInto(target, {"b"}), "is not empty"));
    EXPECT_TRUE(Says(RestoreInto(target, {"b"}, /*resumes=*/true), "not from this backup"));
    EXPECT_EQ(target.writes, 0);
  }
}

TEST_P(Backups, AreNotHiddenByLaterDeletions) {
  ASSERT_TRUE(BackUp("b").ok());
  const Data before = source_.Current();
  for (const auto& [position, record] : before) {
    source_.Put({.position = position, .is_deletion = true});
  }
  ASSERT_EQ(RestoreInto(source_, {"b"}), absl::OkStatus());
  EXPECT_EQ(source_.Current(), before);
}

}  // namespace
}  // namespace tinykv::ctl::backup
