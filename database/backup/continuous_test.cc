// These tests need no cluster. They write the files of a continuous backup from a model.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "database/backup/backup_folder.h"
#include "database/backup/change_sorter.h"
#include "database/backup/full_backups.h"
#include "database/backup/replay.h"
#include "database/backup/scrubber.h"
#include "database/backup/segment_file.h"
#include "database/backup/witnesses.h"
#include "database/history/backup_marks.h"
#include "graders/sim/sim_file_system.h"

namespace tinykv::ctl::backup {
namespace {

using std::chrono::hours;
using Pairs = std::map<std::string, std::string>;

constexpr uint64_t kHour = uint64_t{3'600'000} << kLogicalBits;

TEST(ChangeSorter, ReturnsKeysAscendingAndTheirVersionsDescending) {
  sim::SimFileSystem disk;
  ChangeSorter sorter(disk, /*memory_bytes_max=*/1000);  // This makes three levels of runs.
  Random random(1);
  std::map<std::pair<std::string, uint64_t>, std::string> model;
  for (uint64_t commit = 1; commit <= 3000; ++commit) {
    kvextpb::Change change;
    change.set_key(std::string(random.Between(1, 10), "\0a\xff"[random.Uniform(3)]));
    change.set_commit_version(commit * 7919 % 3001);
    if (!random.OneIn(3)) change.set_value(std::string(random.Uniform(3), 'v'));
    model[{change.key(), ~change.commit_version()}] = change.SerializeAsString();
    ASSERT_EQ(sorter.Add(change), absl::OkStatus());
  }
  ChangeSorter::Source source = sorter.Read();
  for (const auto& [place, change] : model) ASSERT_EQ((*source())->SerializeAsString(), change);
  EXPECT_FALSE(source()->has_value());
}

class ContinuousBackup : public testing::Test {
 protected:
  ContinuousBackup() {
    EXPECT_TRUE(disk_.CreateDirectories(identity_.folder).ok());
    EXPECT_TRUE(WriteIdentity(disk_, identity_).ok());
    EXPECT_TRUE(WriteGap(disk_, identity_, {0, now_}, "begun").ok());
    states_[now_] = {{"first", "value"}};
  }

  // Adds a segment with three transactions.
  void PassAnHour() {
    kvextpb::ChangesResponse page;
    for (const uint64_t commit : {now_ + 1, now_ + kHour / 2, now_ + kHour}) {
      Pairs state = states_.rbegin()->second;
      for (const char* table : {"a", "b"}) {
        kvextpb::Change& change = *page.add_changes();
        change.set_key(Concat(table, random_.Uniform(4)));
        change.set_commit_version(commit);
        state.erase(change.key());
        if (!random_.OneIn(3)) change.set_value(state[change.key()] = Concat(commit));
      }
      states_[commit] = state;
    }
    const auto fill = [&](PageSink sink) { return sink(page); };
    ASSERT_EQ(WriteSegment(disk_, identity_, {now_, now_ + kHour}, fill), absl::OkStatus());
    now_ += kHour;
  }

  // Adds a segment at whose end a range is deleted. The deletion spares one key.
  void DeleteRangeInAnHour(const Selection& range) {
    Pairs state = states_.rbegin()->second;
    std::erase_if(state, [&](const auto& pair) { return range.HasKey(pair.first); });
    kvextpb::ChangesResponse page;
    page.add_changes()->set_key(Concat(range.start, random_.Uniform(4)));
    page.mutable_changes(0)->set_value(state[page.changes(0).key()] = "spared");
    const Segment segment = {.after = now_, .until = now_ + kHour, .has_break = true};
    const auto fill = [&](PageSink sink) { return sink(page); };
    ASSERT_EQ(WriteSegment(disk_, identity_, segment, fill, {range}), absl::OkStatus());
    states_[now_ += kHour] = state;
  }

  // Returns the last moment before the gap.
  uint64_t AddGap() {
    const uint64_t last = std::exchange(now_, now_ + 100 * kHour);
    EXPECT_TRUE(WriteGap(disk_, identity_, {last, now_}, "away").ok());
    return last;
  }

  // Does what the second thread of a following backup does.
  absl::Status Upkeep() {
    FullBackups fulls(disk_, identity_.folder, retention_, [](const std::string&) {});
    TKV_RETURN_IF_ERROR(fulls.DeleteOld(now_));
    fulls.Distrust(scrubber_.corrupted());
    return fulls.MakeIfDue([this](const std::string& path, uint64_t timestamp) {
      TKV_RETURN_IF_ERROR(RemoveTree(disk_, path));
      BackupFolder folder(disk_, path);
      TKV_RETURN_IF_ERROR(folder.Open().status());
      TKV_RETURN_IF_ERROR(folder.Begin({.encoding = {true, timestamp}, .cluster_id = 7}));
      Records records;
      for (const auto& [key, value] : StateAt(timestamp)) records.push_back({{.key = key}, value});
      TKV_RETURN_IF_ERROR(folder.Add(records));
      return folder.Finish().status();
    });
  }

  void Follow(int hours_count) {
    for (int hour = 0; hour < hours_count; ++hour) {
      PassAnHour();
      ASSERT_EQ(Upkeep(), absl::OkStatus());
    }
  }

  Catalog List() { return *ReadCatalog(disk_, identity_.folder); }
  const Pairs& StateAt(uint64_t moment) { return std::prev(states_.upper_bound(moment))->second; }

  absl::StatusOr<Pairs> ReadAt(uint64_t moment) {
    TKV_ASSIGN_OR_RETURN(const Chain chain,
                         OpenMoment(disk_, List(), {.until = moment}, [](const std::string&) {}));
    Pairs pairs;
    for (RecordSource records = ReadChain(disk_, chain, {});;) {
      TKV_ASSIGN_OR_RETURN(const std::optional<Record> record, records());
      if (!record) return pairs;
      pairs[record->position.key] = record->value;
    }
  }

  void ExpectMomentsSince(uint64_t oldest) {
    for (auto state = states_.lower_bound(oldest); state != states_.end(); ++state) {
      for (const uint64_t moment : {std::max(oldest, state->first - 1), state->first}) {
        const absl::StatusOr<Pairs> read = ReadAt(moment);
        ASSERT_EQ(read.status(), absl::OkStatus());
        ASSERT_EQ(*read, StateAt(moment));
      }
    }
  }

  size_t CountProblems() {
    Catalog catalog = List();
    return VerifyCatalog(disk_, catalog).size();
  }

  sim::SimFileSystem disk_;
  Random random_{1};
  Scrubber scrubber_{disk_, [](const std::string&) {}, /*step_bytes=*/200 << 10};
  const Identity identity_ = {"backup", 7, "name", hours(10)};
  const Retention retention_ = {.keep = hours(10), .full_interval = hours(4)};
  uint64_t now_ = 500'000 * kHour;
  const uint64_t begun_ = now_;
  std::map<uint64_t, Pairs> states_;  // by the timestamps of their commits
};

TEST_F(ContinuousBackup, KeepsTheWantedMomentsAndLittleMore) {
  for (int hour = 0; hour < 40; ++hour) {
    Follow(1);
    ExpectMomentsSince(std::max(begun_, now_ - 10 * kHour));
    ASSERT_EQ(CountProblems(), 0u);
    ASSERT_GE(List().fulls.front(), now_ - 14 * kHour);
    ASSERT_LE(List().segments.size(), 15u);
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(ReadAt(now_ + 1).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(ReadAt(begun_).status()));
}

TEST_F(ContinuousBackup, LosesNoKeptMomentInAPowerLossAtAnyStep) {
  for (uint64_t step = 1; step <= 60; ++step) {
    SCOPED_TRACE(Concat("step ", step));
    Follow(4);
    for (int hour = 0; hour < 4; ++hour) PassAnHour();  // Now a deletion and a backup are due.
    disk_.SetFaults({.halt_at_change = step});
    const bool is_done = Upkeep().ok();
    ASSERT_TRUE(is_done || step < 60) << "the loop must reach the last step";
    disk_.Crash(random_);
    disk_.SetFaults({});
    ExpectMomentsSince(std::max(begun_, now_ - 10 * kHour));
    ASSERT_EQ(Upkeep(), absl::OkStatus());
    ASSERT_EQ(CountProblems(), 0u);
    ASSERT_TRUE(List().unfinished.empty());
  }
}

TEST_F(ContinuousBackup, KeepsTheLastMomentsBeforeEachGapUntilTheyAreDeletedByHand) {
  std::vector<Span> kept;
  for (int gap = 0; gap < 3; ++gap) {
    Follow(gap == 1 ? 30 : 6);
    kept.push_back({List().fulls.back(), AddGap()});
  }
  for (size_t deleted = 0; !kept.empty(); deleted = kept.size() / 2) {
    for (int hour = 0; hour < 30; ++hour) {
      Follow(1);
      ASSERT_EQ(CountProblems(), 0u);
    }
    std::vector<Span> spans = List().Spans();
    EXPECT_GE(spans.back().first, now_ - 14 * kHour);
    spans.pop_back();
    ASSERT_EQ(spans, kept);
    for (const Span& span : kept) EXPECT_EQ(*ReadAt(span.last), StateAt(span.last));
    ASSERT_LE(List().segments.size(), 15 + 6 * kept.size());
    ASSERT_TRUE(RemoveTree(disk_, identity_.PathOfFull(kept[deleted].first)).ok());
    kept.erase(kept.begin() + static_cast<int>(deleted));
  }
  Follow(1);
  EXPECT_LE(List().segments.size(), 15u);
  EXPECT_EQ(CountProblems(), 0u);
}

TEST_F(ContinuousBackup, KeepsAnOlderFullBackupBeforeAGapIfTheLastOneIsDamaged) {
  Follow(6);
  const std::string table = identity_.PathOfFull(List().fulls.back()) + "/000001.write.sst";
  ASSERT_TRUE(disk_.Truncate(table, 10).ok());
  const uint64_t last = AddGap();
  Follow(30);
  EXPECT_EQ(*ReadAt(last), StateAt(last));
}

TEST_F(ContinuousBackup, LosesNothingAndOmitsNothingIfAnyReadFails) {
  Follow(6);
  const uint64_t last = AddGap();
  Follow(6);
  for (uint64_t step = 1, reads = 1; step <= reads; ++step) {
    SCOPED_TRACE(Concat("step ", step));
    for (int hour = 0; hour < 4; ++hour) PassAnHour();  // Now a deletion and a backup are due.
    sim::FaultPlan plan;
    plan.failed_read = sim::FaultPlan::Failure{.at = step};
    disk_.SetFaults(plan);
    Upkeep().IgnoreError();
    if (const auto catalog = ReadCatalog(disk_, identity_.folder); catalog.ok()) {
      ASSERT_EQ(catalog->end(), now_);
    }
    reads = std::min<uint64_t>(disk_.reads(), 300);
    disk_.SetFaults({});
    ASSERT_EQ(Upkeep(), absl::OkStatus());
    for (const uint64_t moment : {last, now_ - 9 * kHour, now_}) {
      ASSERT_EQ(ReadAt(moment).value_or(Pairs{{"lost", ""}}), StateAt(moment));
    }
  }
}

TEST_F(ContinuousBackup, HasTheOtherKeysBeforeARangeDeletionAndAllKeysAfterIt) {
  for (const Selection& range :
       std::vector<Selection>{{"a", "b"}, {"b"}, {"a", "c"}, {""}, {"a", "b"}}) {
    Follow(1);
    PassAnHour();
    DeleteRangeInAnHour(range);
    PassAnHour();
    for (const uint64_t moment : {now_ - 2 * kHour, now_ - kHour, now_}) {
      ASSERT_EQ(*ReadAt(moment), StateAt(moment));
    }
    const Selection other = {"first", "g", 0, now_ - kHour - 1};
    EXPECT_TRUE(absl::IsFailedPrecondition(ReadAt(other.until).status()));
    const bool is_known = !range.HasKey("first");
    EXPECT_EQ(OpenMoment(disk_, List(), other, [](const std::string&) {}).ok(), is_known);
    EXPECT_EQ(WithoutBreaks(disk_, List(), other)->ReachFrom(now_ - 2 * kHour) == now_, is_known);
    EXPECT_EQ(CountProblems(), 0u);
  }
}

TEST_F(ContinuousBackup, MakesANewFullBackupOnceTheScrubberFindsACorruptedPiece) {
  const auto scrub = [&] {
    for (int step = 0; step < 20; ++step) scrubber_.Step(List());
    return scrubber_.corrupted();
  };
  Follow(6);
  for (const bool is_full : {false, true}) {
    EXPECT_EQ(scrub(), 0u);
    const uint64_t moment = is_full ? List().fulls.back() : now_;
    const std::string path = is_full ? identity_.PathOfFull(moment) + "/000001.write.sst"
                                     : identity_.PathOf({now_ - kHour, now_});
    const std::string intact = *ReadFile(disk_, path);
    ASSERT_TRUE(disk_.Truncate(path, 10).ok());
    EXPECT_EQ(scrub(), moment);
    Follow(1);
    EXPECT_EQ(List().fulls.back(), now_);
    EXPECT_EQ(*ReadAt(now_), StateAt(now_));
    ASSERT_TRUE(WriteFileAtomically(disk_, path, intact).ok());
  }
}

TEST_F(ContinuousBackup, EndsAtARecentHoleOnlyIfItIsACopy) {
  Follow(2);
  const auto no_changes = [](PageSink) { return absl::OkStatus(); };
  ASSERT_TRUE(WriteSegment(disk_, identity_, {now_ + 5, now_ + 9}, no_changes).ok());
  EXPECT_EQ(List().end(), now_);
  EXPECT_EQ(CountProblems(), 0u);
  const std::string original = JoinPath(identity_.folder, kOriginalName);
  ASSERT_TRUE(WriteFileAtomically(disk_, original, "").ok());
  EXPECT_EQ(CountProblems(), 1u);
  ASSERT_TRUE(disk_.Remove(original).ok());
  ASSERT_TRUE(WriteSegment(disk_, identity_, {now_ + 9, now_ + kHour}, no_changes).ok());
  EXPECT_EQ(CountProblems(), 1u);
}

TEST_F(ContinuousBackup, ReadsAndKeepsAnOlderFullBackupIfTheNextIsDamaged) {
  Follow(13);
  const std::string table = identity_.PathOfFull(begun_ + 4 * kHour) + "/000001.write.sst";
  ASSERT_TRUE(disk_.Truncate(table, 10).ok());
  Follow(2);
  ExpectMomentsSince(now_ - 10 * kHour);
  EXPECT_EQ(CountProblems(), 1u);
}

TEST_F(ContinuousBackup, NoticesEachMissingPieceExceptTheLast) {
  Follow(9);
  const Catalog whole = List();
  std::vector<std::string> paths = {whole.PathOfFull(begun_), JoinPath("backup", kIdentityName)};
  for (const Segment& segment : whole.segments) {
    if (!segment.is_gap && segment.until != now_) paths.push_back(whole.PathOf(segment));
  }
  for (const std::string& path : paths) {
    ASSERT_TRUE(disk_.Rename(path, path + "~").ok());
    EXPECT_EQ(CountProblems(), 1u) << path;
    for (const auto& [moment, state] : states_) EXPECT_EQ(ReadAt(moment).value_or(state), state);
    EXPECT_TRUE(ReadAt(now_).ok()) << path;
    ASSERT_TRUE(disk_.Rename(path + "~", path).ok());
  }
}

TEST_F(ContinuousBackup, NoticesTheLossOfAllChanges) {
  Follow(1);
  ASSERT_EQ(CountProblems(), 0u);
  for (const Segment& segment : List().segments) {
    ASSERT_TRUE(disk_.Remove(identity_.PathOf(segment)).ok());
  }
  EXPECT_EQ(CountProblems(), 1u);
}

TEST_F(ContinuousBackup, NoticesEachChangedByteOfASegment) {
  Follow(2);
  const std::string path = identity_.PathOf({now_ - kHour, now_});
  const std::string intact = *ReadFile(disk_, path);
  std::vector<std::string> contents = {*ReadFile(disk_, identity_.PathOf({begun_, now_ - kHour}))};
  for (size_t index = 0; index < intact.size(); ++index) {
    contents.push_back(intact.substr(0, index));
    contents.emplace_back(intact)[index] ^= 1;
  }
  for (const std::string& content : contents) {
    ASSERT_TRUE(WriteFileAtomically(disk_, path, content).ok());
    ASSERT_EQ(CountProblems(), 1u);
    ASSERT_FALSE(ReadAt(now_).ok());
    ASSERT_EQ(*ReadAt(now_ - kHour), StateAt(now_ - kHour));
  }
}

TEST_F(ContinuousBackup, MakesANewFullBackupAfterAHole) {
  Follow(3);
  ASSERT_TRUE(disk_.Remove(identity_.PathOf({now_ - 2 * kHour, now_ - kHour})).ok());
  ASSERT_EQ(Upkeep(), absl::OkStatus());
  EXPECT_EQ(*ReadAt(now_), StateAt(now_));
}

TEST_F(ContinuousBackup, AcceptsSegmentsThatOverlap) {
  Follow(2);
  const auto no_changes = [](PageSink) { return absl::OkStatus(); };
  ASSERT_TRUE(
      WriteSegment(disk_, identity_, {now_ - kHour + 1, now_ - kHour + 9}, no_changes).ok());
  ExpectMomentsSince(begun_);
  EXPECT_EQ(CountProblems(), 0u);
}

// Returns the holds of a cluster in which the writers have set witnesses of these segments.
std::map<std::string, uint64_t> WitnessesOf(const std::vector<std::pair<Writer, Segment>>& all) {
  std::map<std::string, uint64_t> holds;
  for (const auto& [writer, segment] : all) {
    holds[writer.WitnessName(segment.until)] = segment.after + ranges::kMarkOffset;
  }
  return holds;
}

TEST(Witnesses, ProveOnlyAHistoryThatReachesTheEndOfTheBackup) {
  const Writer own = {"name", 5};
  const auto proves = [&](const Writer& writer, Segment segment) {
    return ReadWitnesses(WitnessesOf({{writer, segment}}), own, 20, 30).has_history;
  };
  EXPECT_TRUE(proves(own, {10, 20}));
  EXPECT_TRUE(proves({"name", 1}, {25, 28}));  // This folder is an older copy.
  EXPECT_FALSE(proves(own, {10, 19}));         // The cluster has gone back.
  EXPECT_FALSE(proves(own, {20, 30}));
  EXPECT_FALSE(proves({"other", 5}, {10, 20}));
}

TEST(Witnesses, MakeTheLaterOfTwoRunningWritersYield) {
  const Writer first = {"name", 5};
  const Writer second = {"name", 22};
  EXPECT_FALSE(ReadWitnesses(WitnessesOf({{first, {10, 20}}}), second, 20, 30).has_other_writer);
  const auto holds = WitnessesOf({{first, {20, 24}}, {second, {20, 25}}});
  EXPECT_TRUE(ReadWitnesses(holds, second, 25, 30).has_other_writer);
  EXPECT_FALSE(ReadWitnesses(holds, first, 24, 30).has_other_writer);
}

TEST(Witnesses, OfOldSegmentsAndOfFailedAttemptsAreNeedless) {
  const Writer own = {"name", 5};
  const auto holds =
      WitnessesOf({{own, {5, 10}}, {own, {10, 20}}, {own, {20, 25}}, {own, {20, 30}}});
  EXPECT_EQ(ReadWitnesses(holds, own, 20, 30).needless,
            (std::vector{own.WitnessName(10), own.WitnessName(25)}));
}

}  // namespace
}  // namespace tinykv::ctl::backup
