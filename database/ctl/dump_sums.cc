#include "database/ctl/dump_sums.h"

#include <sys/stat.h>
#include <xxhash.h>

#include <filesystem>
#include <memory>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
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
  sum.checksum = absl::StrFormat("%016x", XXH3_64bits_digest(state.get()));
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

absl::StatusOr<bool> CompareWithSum(const std::string& path, const std::string& sum_path,
                                    std::ostream& notes) {
  TKV_ASSIGN_OR_RETURN(const DumpSum wanted, ReadSum(sum_path));
  TKV_ASSIGN_OR_RETURN(const DumpSum found, SumOfFile(path));
  if (found.bytes > wanted.bytes) {
    // Damage adds no bytes, but an editor does, and so do the line ends of Windows.
    notes << "tinykv-ctl: " << path << " has grown since it was dumped, so it is not verified\n";
    return false;
  }
  if (found.bytes < wanted.bytes) {
    return DataLoss(path, " was cut off or changed: it has ", found.bytes,
                    " bytes, but the dump had ", Counted(wanted.records, "record"), " in ",
                    wanted.bytes, " bytes");
  }
  if (found.checksum == wanted.checksum) return true;
  return DataLoss(path, " was damaged or changed: its checksum is not that of the dump");
}

// Returns the path of a regular file without its links, or "" if `name` is something else.
absl::StatusOr<std::string> RegularFile(const std::string& name) {
  std::error_code error;
  std::string path;
  if (std::filesystem::is_regular_file(name, error)) {
    const bool is_link = std::filesystem::is_symlink(name, error);
    path = is_link ? std::filesystem::canonical(name, error).string() : name;
  }
  // /dev/stdin can lead to a file that has no name any more.
  if (!error || error == std::errc::no_such_file_or_directory) return path;
  return ErrnoStatus("stat", name, error.value());
}

// Returns whether `path` is the beginning of the longer file `dump`.
absl::StatusOr<bool> IsBeginningOf(const std::string& path, const std::string& dump) {
  TKV_ASSIGN_OR_RETURN(const std::string regular, RegularFile(dump));
  if (regular.empty()) return false;
  TKV_ASSIGN_OR_RETURN(const auto part, PosixFileSystem().Open(path));
  TKV_ASSIGN_OR_RETURN(const auto whole, PosixFileSystem().Open(dump));
  std::string ours(kDumpBlockBytes, 0);
  std::string theirs(kDumpBlockBytes + 1, 0);
  for (uint64_t offset = 0;; offset += ours.size()) {
    TKV_ASSIGN_OR_RETURN(const auto block, part->Read(offset, ours.size(), ours.data()));
    TKV_ASSIGN_OR_RETURN(const auto other, whole->Read(offset, block.size() + 1, theirs.data()));
    if (block.empty() || other.size() <= block.size() || !other.starts_with(block)) return false;
    TKV_ASSIGN_OR_RETURN(const uint64_t size, part->Size());
    if (offset + block.size() == size) return true;
  }
}

absl::Status CompareWithNeighbours(const std::string& path) {
  const std::string folder = DirectoryOf(path);
  const auto names = PosixFileSystem().List(folder);
  // Loading a file needs no right to list its folder, or to read the other files there.
  if (absl::IsPermissionDenied(names.status())) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names) {
    if (!name.ends_with(kSumSuffix)) continue;
    const std::string dump = JoinPath(folder, name.substr(0, name.size() - kSumSuffix.size()));
    const absl::StatusOr<bool> is_cut = IsBeginningOf(path, dump);
    if (absl::IsPermissionDenied(is_cut.status())) continue;
    TKV_RETURN_IF_ERROR(is_cut.status());
    if (!*is_cut) continue;
    return DataLoss(path, " has only the beginning of the dump ", dump,
                    "; if it was not cut off by mistake, use --no-check");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PublishDump(const std::string& written, const std::string& path, uint64_t records,
                         absl::FunctionRef<absl::Status()> rename) {
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(DumpSum sum, SumOfFile(written));
  sum.records = records;
  const std::string sum_path = Concat(path, kSumSuffix);
  const std::string new_path = Concat(written, ".sum");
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

absl::StatusOr<bool> VerifyDump(const std::string& name, std::ostream& notes) {
  TKV_ASSIGN_OR_RETURN(const std::string path, RegularFile(name));
  if (path.empty()) return false;
  const std::string sum_path = Concat(path, kSumSuffix);
  if (!PosixFileSystem().Exists(sum_path)) {
    TKV_RETURN_IF_ERROR(CompareWithNeighbours(path));
    return false;
  }
  absl::StatusOr<bool> is_dump = CompareWithSum(path, sum_path, notes);
  if (!absl::IsDataLoss(is_dump.status())) return is_dump;
  return WithMessage(is_dump.status(), Concat(MessageOf(is_dump.status()),
                                              "; to load the file as it is, delete ", sum_path));
}

}  // namespace tinykv::ctl
