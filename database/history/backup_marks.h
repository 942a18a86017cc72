// A continuous backup leaves a mark in the scheduler: the newest moment that it can restore. The
// doctor and a metric read it, also long after the backup has stopped.
//
// The mark is a named hold that never expires. Its timestamp is that moment plus several centuries,
// so it keeps no versions. Another hold does that, and expires. So schedulers need no new record.
//
// While a backup has a problem, it renews a hold with one of the other suffixes, which expires soon
// otherwise. Its timestamp has the same offset. database/backup/witnesses.h has a last kind.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tinykv::ranges {

inline constexpr uint64_t kMarkOffset = uint64_t{1} << 62;
inline constexpr std::string_view kMarkSuffix = "/reached";
// Full backups keep failing. The timestamp is that of the last one.
inline constexpr std::string_view kFailureSuffix = "/failing";
// A file is corrupted, unreadable or missing. The timestamp is that of the newest such file.
inline constexpr std::string_view kCorruptionSuffix = "/corrupted";
// The cluster has raw keys, and no flag allows the backup to lack their changes.
inline constexpr std::string_view kRawKeysSuffix = "/raw-keys";

// A restore sets a hold of this name at kMarkOffset before its first write, and ends it after its
// last one. So the doctor knows that the cluster has only a part of a backup.
inline constexpr char kRestoreMark[] = "unfinished-restore";
// A cluster without transactions may have no scheduler, so it also gets this key in the column
// family "lock".
inline constexpr char kRestoreKey[] = "tinykv/unfinished-restore";

struct BackupMark {
  std::string backup;  // the name of the backup, and of its other hold
  uint64_t reached = 0;
};

inline std::string MarkNameOf(const std::string& backup) {
  return backup + std::string(kMarkSuffix);
}

// Returns nullopt for an ordinary hold, and for one with another suffix.
inline std::optional<BackupMark> AsBackupMark(std::string_view name, uint64_t timestamp,
                                              std::string_view suffix = kMarkSuffix) {
  if (timestamp < kMarkOffset || !name.ends_with(suffix)) return std::nullopt;
  name.remove_suffix(suffix.size());
  return BackupMark{std::string(name), timestamp - kMarkOffset};
}

}  // namespace tinykv::ranges
