#include "database/backup/change_sorter.h"

#include <cstdlib>
#include <random>
#include <utility>

#include "common/base/status.h"
#include "common/storage/txn_records.h"
#include "database/backup/table_cursor.h"
#include "lsm/table/table_builder.h"

namespace tinykv::ctl::backup {
namespace {

// This many runs of one level become one run of the next. So a reader has few of them open.
constexpr size_t kRunsOfLevelMax = 16;
constexpr uint64_t kMapNodeBytes = 128;

absl::StatusOr<std::shared_ptr<lsm::Table>> WriteRun(FileSystem& disk, const std::string& folder,
                                                     RecordSource records) {
  std::random_device random;
  const std::string path = JoinPath(folder, Concat("tinykv-ctl-", random(), '-', random()));
  TKV_RETURN_IF_ERROR(disk.CreateDirectories(folder));
  TKV_ASSIGN_OR_RETURN(const auto file, disk.Create(path));
  auto readable = disk.Open(path);
  TKV_RETURN_IF_ERROR(disk.Remove(path));
  TKV_RETURN_IF_ERROR(readable.status());
  file->MakeTemporary();
  lsm::Options options;
  options.bloom_bits_per_key = 0;
  options.block_bytes = 256 << 10;
  lsm::TableBuilder table(options, *file);
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::optional<Record> record, records());
    if (!record) break;
    TKV_RETURN_IF_ERROR(table.Add(
        lsm::EncodeInternalKey({record->position.key, 0, lsm::ValueType::kPut}), record->value));
  }
  TKV_RETURN_IF_ERROR(table.Finish());
  TKV_RETURN_IF_ERROR(file->Close());
  return lsm::Table::Open(*std::move(readable), path, 0, /*cache=*/nullptr);
}

}  // namespace

absl::Status ChangeSorter::Add(const kvextpb::Change& change) {
  std::string key = txn::Encode(txn::VersionKey{change.key(), change.commit_version()});
  std::string value = change.SerializeAsString();
  memory_bytes_ += key.size() + value.size() + kMapNodeBytes;
  memory_.emplace(std::move(key), std::move(value));
  if (memory_bytes_ < memory_bytes_max_) return absl::OkStatus();
  // The new run also takes the last runs of each level that would become full.
  size_t first_run = runs_.size();
  int level = 0;
  constexpr size_t kOthers = kRunsOfLevelMax - 1;
  for (; first_run >= kOthers && runs_[first_run - kOthers].level == level; ++level) {
    first_run -= kOthers;
  }
  return Spill(first_run, level);
}

ChangeSorter::Source ChangeSorter::Read() const {
  return [records = Merged(0)]() mutable -> absl::StatusOr<std::optional<kvextpb::Change>> {
    TKV_ASSIGN_OR_RETURN(const std::optional<Record> record, records());
    if (!record) return std::nullopt;
    kvextpb::Change change;
    if (!change.ParseFromString(record->value)) return DataLoss("a temporary file is damaged");
    return change;
  };
}

RecordSource ChangeSorter::Merged(size_t first_run) const {
  using Next = absl::StatusOr<std::optional<Record>>;
  std::vector<RecordSource> sources;
  sources.emplace_back([at = memory_.begin(), end = memory_.end()]() mutable -> Next {
    if (at == end) return std::nullopt;
    const auto& [key, value] = *at++;
    return Record{{.key = key}, value};
  });
  for (size_t index = first_run; index < runs_.size(); ++index) {
    sources.emplace_back([cursor = TableCursor::Of(runs_[index].table)]() -> Next {
      TKV_ASSIGN_OR_RETURN(const auto key, cursor.Key());
      if (!key) return std::nullopt;
      Record record = {{.key = std::string(*key)}, std::string(cursor.entries->value())};
      cursor.entries->Next();
      return record;
    });
  }
  return Merge(std::move(sources));
}

absl::Status ChangeSorter::Spill(size_t first_run, int level) {
  const char* const chosen = std::getenv("TMPDIR");
  const std::string folder = chosen == nullptr || *chosen == 0 ? "/tmp" : chosen;
  auto table = WriteRun(disk_, folder, Merged(first_run));
  if (!table.ok()) return Annotate(table.status(), "cannot sort the changes in TMPDIR");
  runs_.resize(first_run);
  runs_.push_back({level, *std::move(table)});
  memory_.clear();
  memory_bytes_ = 0;
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::backup
