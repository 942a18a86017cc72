#include "tests/simulation/continuous_backup.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "clients/ctl/text_format.h"
#include "database/backup/replay.h"
#include "database/backup/segment_file.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/faults.h"

namespace tinykv::simulation {
namespace {

constexpr char kFollowed[] = "/dev/null/followed";

// Files may vanish meanwhile. A finished file in a subfolder must never change.
void CopyNewFiles(Cluster& cluster, FileSystem& source, const std::string& from,
                  const std::string& to) {
  FileSystem& own = PosixFileSystem();
  const auto names = source.List(from);
  if (!names.ok()) return;
  TKV_CHECK(own.CreateDirectories(to).ok());
  for (const std::string& name : *names) {
    if (name.ends_with(ctl::backup::kUnfinishedSuffix)) continue;
    const std::string path = JoinPath(to, name);
    const auto content = ReadFile(source, JoinPath(from, name));
    if (!content.ok()) {
      CopyNewFiles(cluster, source, JoinPath(from, name), path);
    } else if (!own.Exists(path)) {
      TKV_CHECK(WriteFileAtomically(own, path, *content).ok());
      Rest(cluster, std::chrono::milliseconds(20));
    } else if (*content != ReadFile(own, path).value()) {
      if (from != kFollowed) Found("the finished file ", path, " has changed");
      TKV_CHECK(WriteFileAtomically(own, path, *content).ok());
    }
  }
  const std::vector<std::string> copied = own.List(to).value();
  for (const std::string& name : copied) {
    const bool is_gone = source.Exists(from) && !source.Exists(JoinPath(from, name));
    if (is_gone) TKV_CHECK(RemoveTree(own, JoinPath(to, name)).ok());
  }
}

}  // namespace

ContinuousBackup::ContinuousBackup(Cluster& cluster, Faults& faults)
    : cluster_(cluster),
      has_short_hold_(cluster.random().OneIn(3)),
      follower_(cluster.AddClient("follower", [this] { Follow(); })),
      auditor_(cluster.AddClient("auditor", [this] { Audit(); })) {
  faults.Expose(follower_);
}

absl::StatusOr<ctl::backup::Catalog> ContinuousBackup::Copy() {
  CopyNewFiles(cluster_, follower_.disk(), kFollowed, kCopy);
  return ctl::backup::ReadCatalog(PosixFileSystem(), kCopy);
}

void ContinuousBackup::End() {
  is_ending_ = true;
  Thread::Await([this] { return auditor_.has_returned(); });
  is_over_ = true;
  // The command ends when its backup is removed.
  TKV_CHECK(follower_.disk().Remove(JoinPath(kFollowed, ctl::backup::kIdentityName)).ok());
  if (!Thread::Await([this] { return follower_.has_returned(); }, std::chrono::minutes(3))) {
    Found("a backup goes on although its folder was removed");
  }
  ReleaseHolds(cluster_, "tinykv-ctl/follow-");
}

void ContinuousBackup::Follow() {
  Random& random = cluster_.random();
  follower_.disk().SetCapacity(Disk::kUsualBytes);
  Thread::Start(Process::Current(), "disturber", [this] { Disturb(); });
  while (!is_over_) {
    const std::string command =
        Concat("backup --follow --to ", kFollowed, " --keep 30s --full-every ",
               random.Between(8, 30), "s --interval ", random.Between(300, 2000), "ms --hold ",
               has_short_hold_ ? "2s" : "1h", " --without raw-changes");
    // A short deadline lets faults interrupt it. It also ends if it cannot connect at the start.
    RunCtl(cluster_, command, std::chrono::seconds(random.OneIn(2) ? 2 : 0)).IgnoreError();
    Rest(cluster_, std::chrono::seconds(1));
  }
}

void ContinuousBackup::Disturb() {
  Random& random = cluster_.random();
  Disk& disk = follower_.disk();
  while (true) {
    Rest(cluster_, std::chrono::seconds(20));
    if (is_ending_) return;
    if (is_spared_) continue;
    if (random.OneIn(2)) break;
    const auto space = disk.space();
    disk.SetCapacity(space.capacity - space.free + random.Uniform(64 << 10));
    Rest(cluster_, std::chrono::seconds(has_short_hold_ ? 25 : 5));
    disk.SetCapacity(Disk::kUsualBytes);
  }
  const auto kind = random.OneIn(2) ? sim::CrashKind::kProcess : sim::CrashKind::kPower;
  cluster_.world().After({}, [this, kind, &process = Process::Current()] {
    if (process.has_ended()) return;
    cluster_.Log("the follower restarts");
    follower_.Crash(kind);
    cluster_.Boot(follower_);
  });
}

void ContinuousBackup::Audit() {
  const std::shared_ptr<Database> database = OpenDatabase(cluster_);
  while (!is_ending_) {
    Rest(cluster_, std::chrono::seconds(6));
    NoteSnapshot(*database).IgnoreError();  // Faults may prevent it.
    CompareCopy().IgnoreError();
  }
  // The last moment may fall into a gap, or get too old, so each attempt adds another.
  uint64_t wanted = UINT64_MAX;
  Insist(
      cluster_, "back up the present",
      [&]() -> absl::Status {
        TKV_RETURN_IF_ERROR(NoteSnapshot(*database));
        wanted = std::min(wanted, snapshots_.rbegin()->first);
        const size_t waiting = std::distance(snapshots_.lower_bound(wanted), snapshots_.end());
        TKV_RETURN_IF_ERROR(CompareCopy());
        if (std::cmp_equal(std::distance(snapshots_.lower_bound(wanted), snapshots_.end()),
                           waiting)) {
          return Unavailable("the copy does not cover ", wanted);
        }
        return RunCtl(cluster_, Concat("verify-backup --without raw-changes ", kCopy));
      },
      std::chrono::seconds(3));
}

absl::Status ContinuousBackup::CompareCopy() {
  TKV_ASSIGN_OR_RETURN(const ctl::backup::Catalog catalog, Copy());
  CheckGaps(catalog);
  for (const ctl::backup::Span& span : catalog.Spans()) {
    for (auto noted = snapshots_.lower_bound(span.first);
         noted != snapshots_.end() && noted->first <= span.last; noted = snapshots_.erase(noted)) {
      Compare(catalog, noted->first, noted->second);
    }
  }
  return absl::OkStatus();
}

void ContinuousBackup::CheckGaps(const ctl::backup::Catalog& catalog) {
  if (name_.empty()) name_ = catalog.name;
  if (!catalog.name.empty() && catalog.name != name_) {
    Found(
        "the continuous backup has taken its cluster for another one, or has seen a second writer");
  }
  const std::vector<ctl::backup::Span> spans = catalog.Spans();
  const auto is_covered = [&](uint64_t moment) {
    return std::ranges::any_of(
        spans, [&](const auto& span) { return span.first <= moment && moment <= span.last; });
  };
  const bool may_have_gap = has_short_hold_ || cluster_.plan().Has(Feature::kRestore);
  std::set<uint64_t> ends;
  for (const ctl::backup::Segment& gap : catalog.segments) {
    if (!gap.is_gap || gap.after == 0 || gap.after == gap.until) continue;
    if (!may_have_gap) {
      Found("the continuous backup has a gap without a cause: ", catalog.PathOf(gap));
    }
    if (is_covered(gap.after)) ends.insert(gap.after);
  }
  for (const uint64_t end : ends) ++ends_[end];
  for (const auto& [end, copies] : ends_) {
    // One copy may have a file that the original loses in a power failure.
    if (copies > 1 && !is_covered(end)) Found("the last moment before a gap is gone: ", end);
  }
}

void ContinuousBackup::Compare(const ctl::backup::Catalog& catalog, uint64_t moment,
                               const Pairs& snapshot) {
  namespace backup = ctl::backup;
  // Shortly before a range deletion, the backup has only the other keys.
  std::vector<backup::Selection> unknown;
  for (const backup::Segment& segment : catalog.segments) {
    if (!segment.has_break || moment <= segment.after || moment >= segment.until) continue;
    const auto ranges = backup::ReadDeletedRanges(PosixFileSystem(), catalog, segment, {}).value();
    unknown.insert(unknown.end(), ranges.begin(), ranges.end());
  }
  const auto is_known = [&](const backup::Selection& keys) {
    return std::ranges::none_of(unknown, [&](const auto& one) { return one.SharesKeysWith(keys); });
  };
  backup::Selection keys = {.until = moment};
  if (!is_known(keys)) keys = {"a/bank/", "a/bank0", 0, moment};
  if (!is_known(keys)) return;
  const auto chain =
      backup::OpenMoment(PosixFileSystem(), catalog, keys, [](const std::string&) {});
  if (!chain.ok()) {
    // The backup may have deleted old files during the copy.
    const auto is_gone = [&](uint64_t full) {
      return !follower_.disk().Exists(backup::Identity{kFollowed}.PathOfFull(full));
    };
    if (std::ranges::any_of(catalog.fulls, is_gone)) return;
    Found("cannot read the moment ", moment, " of a copy: ", MessageOf(chain.status()));
  }
  Pairs pairs;
  backup::RecordSource records = backup::ReadChain(PosixFileSystem(), *chain, {.key = keys.start});
  while (std::optional<backup::Record> record = records().value()) {
    const auto& [family, key] = record->position;
    if (family == backup::kRawRecords || !keys.HasKey(key)) break;
    pairs[key] = record->value;
  }
  Pairs wanted = snapshot;
  std::erase_if(wanted, [&](const auto& pair) { return !keys.HasKey(pair.first); });
  if (const auto key = FirstDifference(pairs, wanted)) {
    Found("the continuous backup differs from the snapshot at ", moment, " at key ", Quote(*key));
  }
  std::string lines;
  for (const auto& [key, value] : snapshot) {
    if (key.starts_with("a/bank/")) lines += ctl::TsvLine({key, value});
  }
  const std::string dump =
      Concat("dump --start a/bank/ --prefix --backup ", kCopy, " --at ", moment);
  const CtlResult dumped = RunCtlForOutput(cluster_, dump, {}, /*json=*/false);
  if (!absl::StrContains(dumped.output, Concat('\n', lines, "dumped "))) {
    Found("a dump of the moment ", moment, " is not this:\n", lines);
  }
  cluster_.Note(Feature::kContinuousBackup);
}

absl::Status ContinuousBackup::NoteSnapshot(Database& database) {
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(database));
  TKV_ASSIGN_OR_RETURN(Pairs pairs, ReadRange(now, "", ""));
  snapshots_[now.timestamp()] = std::move(pairs);
  return absl::OkStatus();
}

void ReleaseHolds(Cluster& cluster, const std::string& prefix) {
  Insist(cluster, "release the holds " + prefix, [&]() -> absl::Status {
    const CtlResult shown = RunCtlForOutput(cluster, "gc show", {}, /*json=*/true);
    if (!shown.is_ok) return Unavailable(shown.output);
    const size_t name = shown.output.find('"' + prefix);
    if (name == std::string::npos) return absl::OkStatus();
    const size_t end = shown.output.find('"', name + 1);
    TKV_RETURN_IF_ERROR(
        RunCtl(cluster, "gc release " + shown.output.substr(name + 1, end - name - 1)));
    return Unavailable("there may be more");
  });
}

}  // namespace tinykv::simulation
