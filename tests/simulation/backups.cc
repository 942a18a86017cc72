#include "tests/simulation/backups.h"

#include <utility>

#include "absl/strings/match.h"
#include "common/storage/raw_records.h"
#include "database/backup/job_hold.h"
#include "database/backup/replay.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/txn_client.h"

namespace tinykv::simulation {
namespace {

Pairs PartOf(const Pairs& pairs, const std::string& start, const std::string& end) {
  return {pairs.lower_bound(start), end.empty() ? pairs.end() : pairs.lower_bound(end)};
}

}  // namespace

Backups::Backups(Cluster& cluster)
    : cluster_(cluster),
      database_(OpenDatabase(cluster)),
      raw_(RawClient::Open(cluster.OptionsOfClient()).value()) {}

absl::Status Backups::MakeOne() {
  const Duration began = cluster_.Now();
  const bool continues = !unfinished_.empty();
  std::string command = std::exchange(unfinished_, "");
  if (!continues) {
    TKV_ASSIGN_OR_RETURN(command, Prepare());
  }
  // A short deadline lets a fault interrupt the command.
  const bool hurries = !continues && cluster_.random().OneIn(2);
  const absl::Status status = RunCtl(cluster_, command, std::chrono::seconds(hurries ? 1 : 0));
  if (!status.ok() && !continues) unfinished_ = command;
  TKV_RETURN_IF_ERROR(status);
  cluster_.Note(Feature::kBackup, began);
  if (!RunCtl(cluster_, "verify-backup " + folder_).ok()) Found(folder_, " is damaged");
  absl::StatusOr<Content> content = ReadFolder();
  if (!content.ok()) Found("cannot read ", folder_, ": ", MessageOf(content.status()));
  for (const auto& [name, value] : raw_keys_) {
    if (command.contains("--without raw-keys")) break;
    const auto found = content->raw.find(name);
    if (found != content->raw.end() && found->second == value) continue;
    Found(folder_, " differs from the cluster at the raw key ", Quote(name.second));
  }
  Insist(cluster_, "compare " + folder_, [&] { return CompareWithSnapshot(*content); });
  chosen_ = last_ = folder_;
  content_ = *std::move(content);
  RunCtl(cluster_, "gc release backup").IgnoreError();  // The hold also expires.
  return absl::OkStatus();
}

void Backups::CollectDuringOne() {
  using std::chrono::seconds;
  const Duration began = cluster_.Now();
  Disk& disk = Process::Current().disk();
  const Duration usual = std::exchange(disk.sync_time, seconds(6));
  const auto collector = MakeThreadExecutor({.name = "collector"});
  collector->Post([&] {
    Thread::Sleep(seconds(3));
    disk.sync_time = usual;
    RunCtl(cluster_, "gc run --before 2s", seconds(3)).IgnoreError();
  });
  const absl::Status status =
      RunCtl(cluster_, Concat("backup --to /dev/null/slow-backup-", ++attempts_), seconds(5));
  const auto says = [&](const char* text) { return absl::StrContains(status.message(), text); };
  // Faults can prevent the hold or its renewals, and the clock of a new scheduler can be ahead.
  if (says("cannot hold") || cluster_.Now() - began > ctl::JobHold::kTtl / 2) return;
  if (says("is unfinished") && says("see txn.keep_versions")) {
    Found("a collection has passed a running backup: ", MessageOf(status));
  }
}

absl::Status Backups::ChooseMoment(ContinuousBackup& continuous) {
  namespace backup = ctl::backup;
  TKV_ASSIGN_OR_RETURN(const backup::Catalog catalog, continuous.Copy());
  const std::vector<backup::Span> spans = catalog.Spans();
  continuous.Spare(spans.empty());
  if (spans.empty()) return Unavailable("the continuous backup covers no moment");
  const uint64_t moment = cluster_.random().Between(spans.back().first, spans.back().last);
  TKV_ASSIGN_OR_RETURN(
      const backup::Chain chain,
      backup::OpenMoment(PosixFileSystem(), catalog, {.until = moment}, [](const std::string&) {}));
  TKV_ASSIGN_OR_RETURN(content_, ContentOf(chain));
  const bool has_raw_keys = chain.back().manifest.has_raw_records();
  chosen_ = folder_ = Concat(catalog.folder, " --at ", moment, " --without ",
                             has_raw_keys ? "raw-changes" : "raw-keys");
  unfinished_.clear();  // Its folder is forgotten.
  return CompareWithSnapshot(content_);
}

absl::Status Backups::CheckRestored() {
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
  TKV_ASSIGN_OR_RETURN(const Pairs restored, ReadRange(now, "a/", "a0"));
  if (const auto key = FirstDifference(restored, PartOf(content_.pairs, "a/", "a0"))) {
    Found("the restore of ", chosen_, " differs from its snapshot at key ", Quote(*key));
  }
  // Without a safe point, only the restore can make the stores refuse this read.
  if (!restored.empty() &&
      blocking::Snapshot(database_->ReadAt(1)).Get(restored.begin()->first).ok() &&
      cluster_.safe_point() == 0) {
    Found("the restored cluster answers a read from before its first moment");
  }
  for (const auto& [name, expected] : content_.raw) {
    const auto& [family, key] = name;
    if (expected.expires && key.starts_with("a/expiring")) continue;
    TKV_ASSIGN_OR_RETURN(const auto value, raw_->Get(key, family));
    TKV_ASSIGN_OR_RETURN(const auto ttl, raw_->GetTtl(key, family));
    if (value && ttl && RawValue{*value, ttl->count() != 0} == expected) continue;
    Found("the restore of ", chosen_, " differs from it at the raw key ", Quote(key));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Backups::Prepare() {
  Random& random = cluster_.random();
  folder_ = Concat("/dev/null/backup-", ++attempts_);
  const std::string key = Concat("a/operator/", attempts_);
  const ColumnFamily family = kAllFamilies[random.Uniform(kAllFamilies.size())];
  const std::chrono::hours ttl(random.Uniform(2));
  if (raw_->PutWithTtl(key, folder_, ttl, family).ok()) {
    raw_keys_[{family, key}] = {folder_, ttl.count() != 0};
  }
  // This hold keeps the snapshot for the comparison.
  TKV_RETURN_IF_ERROR(RunCtl(cluster_, "gc hold backup --ttl 40s"));
  const std::string value = folder_ + std::string(random.OneIn(2) ? 300 : 0, '.');
  const TxnClient::Writes writes = {{"a/operator", value},
                                    {Concat("a/unfinished/", attempts_ % 3), value},
                                    {Concat("a/unfinished/", (attempts_ + 2) % 3), std::nullopt}};
  if (!random.OneIn(4)) AbandonCommit(cluster_, writes, Abandon::kSecondaries).IgnoreError();
  std::string command = "backup --to " + folder_;
  if (!last_.empty() && random.OneIn(2)) command += " --base " + last_;
  if (random.OneIn(2)) return command;
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
  return Concat(command, " --without raw-keys --at ", now.timestamp());
}

absl::StatusOr<Backups::Content> Backups::ReadFolder() const {
  TKV_ASSIGN_OR_RETURN(const auto chain, ctl::backup::OpenChain(PosixFileSystem(), folder_, {}));
  return ContentOf(chain);
}

absl::StatusOr<Backups::Content> Backups::ContentOf(const ctl::backup::Chain& chain) {
  namespace backup = ctl::backup;
  Content content = {.timestamp = chain.front().manifest.encoding.timestamp};
  for (backup::RecordSource records = backup::ReadChain(PosixFileSystem(), chain, {});;) {
    TKV_ASSIGN_OR_RETURN(std::optional<backup::Record> record, records());
    if (!record) return content;
    if (record->position.family != backup::kRawRecords) {
      content.pairs[record->position.key] = std::move(record->value);
      continue;
    }
    const RawKey raw = DecodeRawRecordKey(record->position.key).value();
    content.raw[{raw.column_family, raw.key}] = {std::move(record->value), record->expires_ms != 0};
  }
}

// A range deletion makes the snapshot of a table unreadable, so the other keys are read apart.
absl::Status Backups::CompareWithSnapshot(const Content& content) {
  const blocking::Snapshot snapshot(database_->ReadAt(content.timestamp));
  const std::vector<std::string> bounds = {"", "a/table/", "a/table0", "b/table/", "b/table0", ""};
  for (size_t i = 0; i + 1 < bounds.size(); ++i) {
    const absl::StatusOr<Pairs> real = ReadRange(snapshot, bounds[i], bounds[i + 1]);
    if (IsHistoryLost(real.status())) {
      cluster_.Log(Concat("cannot compare a part of ", folder_, ": ", MessageOf(real.status())));
      continue;
    }
    TKV_RETURN_IF_ERROR(real.status());
    if (const auto key = FirstDifference(*real, PartOf(content.pairs, bounds[i], bounds[i + 1]))) {
      Found(folder_, " differs from the snapshot at ", content.timestamp, " at key ", Quote(*key));
    }
  }
  return absl::OkStatus();
}

}  // namespace tinykv::simulation
