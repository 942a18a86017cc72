#include "common/server/data_directory.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/env/small_file.h"

namespace tinykv {
namespace {

constexpr int kFirstFormat = 1;

constexpr char kIdentityName[] = "IDENTITY";
constexpr char kIdentityTemporaryName[] = "IDENTITY.tmp";  // left by WriteFileAtomically()
constexpr char kLockName[] = "IDENTITY.lock";

constexpr std::string_view kHead = "tinykv data directory\nformat ";
constexpr std::string_view kStage = "\nstage ";

std::string IdentityText(int stage) { return Concat(kHead, kFirstFormat, kStage, stage, '\n'); }

// Parses `prefix` and the number after it, and removes both from the beginning of `text`.
std::optional<int> TakeNumber(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return std::nullopt;
  text.remove_prefix(prefix.size());
  int number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(rest - text.data());
  return number;
}

// Checks the text of an IDENTITY file. The caller puts "data directory PATH: " before the message.
absl::Status CheckIdentity(std::string_view text, int stage) {
  std::string_view rest = text;
  const std::optional<int> format = TakeNumber(rest, kHead);
  // Check the format first, because the rest of the file may look different in other formats.
  if (format.has_value() && (*format < kFirstFormat || *format > kDataFormatMax)) {
    return FailedPrecondition("has format ", *format, ", and this server knows formats up to ",
                              kDataFormatMax,
                              "; use the server that made it, or choose another with --data");
  }
  const std::optional<int> owner = TakeNumber(rest, kStage);
  if (!format.has_value() || !owner.has_value() || rest != "\n") {
    return DataLoss(
        "damaged: its file ", kIdentityName,
        " does not name its stage; copy this file from another server of the same program");
  }
  if (*owner != stage) {
    return FailedPrecondition("belongs to stage ", *owner, ", and this is stage ", stage,
                              "; use a server of that stage, or choose another with --data");
  }
  return absl::OkStatus();
}

// Returns OK if the server may use the directory. This does not change the directory.
absl::Status CheckContent(FileSystem& file_system, const std::string& path, int stage) {
  const std::string identity = JoinPath(path, kIdentityName);
  if (file_system.Exists(identity)) {
    TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(file_system, identity));
    return CheckIdentity(text, stage);
  }
  TKV_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(path));
  for (const std::string& name : names) {
    // An interrupted call of ClaimDataDirectory() can leave these files.
    if (name == kLockName || name == kIdentityTemporaryName) continue;
    // File systems create these folders on a new disk.
    if (name == "lost+found" || name == ".snapshot" || name == ".zfs") continue;
    return FailedPrecondition("not a data directory of TinyKV: it has other files (", Quote(name),
                              ") and no file ", kIdentityName,
                              "; choose an empty or a new one with --data");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<FileLock>> Claim(FileSystem& file_system, const std::string& path,
                                                int stage) {
  if (file_system.Exists(path)) {
    TKV_RETURN_IF_ERROR(CheckContent(file_system, path, stage));
  } else {
    TKV_RETURN_IF_ERROR(file_system.CreateDirectories(path));
  }
  auto lock = file_system.Lock(JoinPath(path, kLockName));
  if (absl::IsUnavailable(lock.status())) {
    return Unavailable("in use by another server; stop it, or choose another with --data");
  }
  TKV_RETURN_IF_ERROR(lock.status());
  // Check again under the lock, because another server may have changed the directory.
  TKV_RETURN_IF_ERROR(CheckContent(file_system, path, stage));
  const std::string identity = JoinPath(path, kIdentityName);
  TKV_ASSIGN_OR_RETURN(const bool has_identity, PathExists(file_system, identity));
  if (!has_identity) {
    TKV_RETURN_IF_ERROR(WriteFileAtomically(file_system, identity, IdentityText(stage)));
  }
  return lock;
}

}  // namespace

absl::StatusOr<std::unique_ptr<FileLock>> ClaimDataDirectory(FileSystem& file_system,
                                                             const std::string& path, int stage) {
  auto lock = Claim(file_system, path, stage);
  if (!lock.ok()) return Annotate(lock.status(), Concat("data directory ", path));
  return lock;
}

absl::Status RaiseDataFormat(FileSystem& file_system, const std::string& path, int format) {
  const std::string identity = JoinPath(path, kIdentityName);
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(file_system, identity));
  std::string_view rest = text;
  const std::optional<int> current = TakeNumber(rest, kHead);
  if (!current) return DataLoss(identity, " is damaged");
  // An earlier call may have failed before the new name was durable.
  if (*current >= format) return file_system.SyncDirectory(path);
  return WriteFileAtomically(file_system, identity, Concat(kHead, format, rest));
}

}  // namespace tinykv
