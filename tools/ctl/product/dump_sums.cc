#include "tools/ctl/product/dump_sums.h"

#include <sys/stat.h>
#include <xxhash.h>

#include <cinttypes>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/base/status.h"
#include "common/env/small_file.h"

namespace tinykv::ctl {
namespace {

constexpr std::string_view kSumSuffix = ".tinykv-sum";
constexpr size_t kDumpBlockBytes = 256 << 10;

struct DumpSum {
  uint64_t records = 0;
  uint64_t bytes = 0;
  std::string checksum = {};

  std::string Line() const {
    return Concat("format 1 records ", records, " bytes ", bytes, " xxh3 ", checksum, '\n');
  }
};

// Returns the sum of a file, without the number of records.
absl::StatusOr<DumpSum> SumOfFile(const std::string& path) {
  TKV_ASSIGN_OR_RETURN(const auto file, PosixFileSystem().Open(path));
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(),
                                                                       &XXH3_freeState);
  XXH3_64bits_reset(state.get());
  DumpSum sum;
  for (std::string buffer(kDumpBlockBytes, 0);;) {
    TKV_ASSIGN_OR_RETURN(const auto block, file->Read(sum.bytes, buffer.size(), buffer.data()));
    if (block.empty()) break;
    XXH3_64bits_update(state.get(), block.data(), block.size());
    sum.bytes += block.size();
  }
  char digits[17];
  std::snprintf(digits, sizeof(digits), "%016" PRIx64, uint64_t{XXH3_64bits_digest(state.get())});
  sum.checksum = digits;
  return sum;
}

absl::StatusOr<DumpSum> ReadSum(const std::string& path) {
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(PosixFileSystem(), path));
  const std::vector<std::string> words =
      absl::StrSplit(text, absl::ByAnyChar(" \r\n"), absl::SkipEmpty());
  DumpSum sum;
  if (words.size() != 8 || words[1] != "1" || !absl::SimpleAtoi(words[3], &sum.records) ||
      !absl::SimpleAtoi(words[5], &sum.bytes)) {
    return DataLoss(path, " is damaged, or has an unknown format");
  }
  sum.checksum = words[7];
  return sum;
}

absl::Status CompareWithSum(const std::string& path, const std::string& sum_path,
                            std::ostream& notes) {
  TKV_ASSIGN_OR_RETURN(const DumpSum wanted, ReadSum(sum_path));
  TKV_ASSIGN_OR_RETURN(const DumpSum found, SumOfFile(path));
  if (found.bytes > wanted.bytes) {
    // Damage adds no bytes, but an editor does, and so do the line ends of Windows.
    notes << "tinykv-ctl: " << path << " has grown since it was dumped, so it is not verified\n";
    return absl::OkStatus();
  }
  if (found.bytes < wanted.bytes) {
    return DataLoss(path, " was cut off or changed: it has ", found.bytes,
                    " bytes, but the dump had ", Counted(wanted.records, "record"), " in ",
                    wanted.bytes, " bytes");
  }
  if (found.checksum == wanted.checksum) return absl::OkStatus();
  return DataLoss(path, " was damaged or changed: its checksum is not that of the dump");
}

// If `path` is the beginning of the longer file `dump`, returns whether it ends within a record.
absl::StatusOr<std::optional<bool>> FindCut(const std::string& path, const std::string& dump) {
  TKV_ASSIGN_OR_RETURN(const auto part, PosixFileSystem().Open(path));
  TKV_ASSIGN_OR_RETURN(const auto whole, PosixFileSystem().Open(dump));
  std::string ours(kDumpBlockBytes, 0);
  std::string theirs(kDumpBlockBytes + 1, 0);
  for (uint64_t offset = 0;; offset += ours.size()) {
    TKV_ASSIGN_OR_RETURN(const auto block, part->Read(offset, ours.size(), ours.data()));
    TKV_ASSIGN_OR_RETURN(const auto other, whole->Read(offset, block.size() + 1, theirs.data()));
    if (block.empty() || other.size() <= block.size() || !other.starts_with(block)) {
      return std::nullopt;
    }
    TKV_ASSIGN_OR_RETURN(const uint64_t size, part->Size());
    if (offset + block.size() == size) return !block.ends_with('\n') && !other.ends_with('\n');
  }
}

absl::Status CompareWithNeighbours(const std::string& path, std::ostream& notes) {
  const std::string folder = DirectoryOf(path);
  const auto names = PosixFileSystem().List(folder);
  if (!names.ok()) return absl::OkStatus();  // Loading a file needs no right to list its folder.
  const uint64_t bytes = PosixFileSystem().FileSize(path).value_or(0);
  absl::Status cut;
  for (const std::string& name : *names) {
    if (!name.ends_with(kSumSuffix)) continue;
    const std::string dump = JoinPath(folder, name.substr(0, name.size() - kSumSuffix.size()));
    std::error_code error;
    if (!std::filesystem::is_regular_file(dump, error)) continue;
    const std::optional<bool> is_within_record = FindCut(path, dump).value_or(std::nullopt);
    if (!is_within_record) continue;
    if (*is_within_record) {
      cut = DataLoss(path, " is a copy of the dump ", dump, " that was cut off within a record; ",
                     "if the last line is right, end it with a newline");
    } else if (bytes + 1 < PosixFileSystem().FileSize(dump).value_or(0)) {
      // Users take the first lines as a sample, and an older dump may begin like a newer one.
      notes << "tinykv-ctl: " << path << " has only the first records of the dump " << dump << '\n';
    }
  }
  return cut;
}

}  // namespace

absl::Status PublishDump(const std::string& written, const std::string& path, uint64_t records,
                         absl::FunctionRef<absl::Status()> rename) {
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(DumpSum sum, SumOfFile(written));
  sum.records = records;
  const std::string sum_path = Concat(path, kSumSuffix);
  const std::string new_path = Concat(sum_path, ".new");
  // A user who may read the dump must be able to read its sum.
  struct stat dump = {};
  if (stat(written.c_str(), &dump) != 0) return ErrnoStatus("stat", written, errno);
  const mode_t mask = umask(~dump.st_mode & 0777);
  const absl::Cleanup tidy = [&] {
    umask(mask);
    disk.Remove(new_path).IgnoreError();
  };
  TKV_RETURN_IF_ERROR(WriteFileAtomically(disk, new_path, sum.Line()));
  if (disk.Exists(sum_path)) {
    TKV_RETURN_IF_ERROR(disk.Remove(sum_path));
    TKV_RETURN_IF_ERROR(disk.SyncDirectory(DirectoryOf(path)));
  }
  TKV_RETURN_IF_ERROR(rename());
  TKV_RETURN_IF_ERROR(disk.Rename(new_path, sum_path));
  return disk.SyncDirectory(DirectoryOf(path));
}

absl::Status VerifyDump(const std::string& path, std::ostream& notes) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return absl::OkStatus();
  const std::string sum_path = Concat(path, kSumSuffix);
  if (!PosixFileSystem().Exists(sum_path)) return CompareWithNeighbours(path, notes);
  const absl::Status status = CompareWithSum(path, sum_path, notes);
  if (status.ok()) return absl::OkStatus();
  return WithMessage(status,
                     Concat(MessageOf(status), "; to load the file as it is, delete ", sum_path));
}

}  // namespace tinykv::ctl
