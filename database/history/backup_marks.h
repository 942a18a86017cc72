// A continuous backup (docs/operate/undo.md) leaves a mark in the scheduler: the newest moment that
// it can restore. The doctor and a metric read it, also long after the backup has stopped.
//
// The mark is a named hold that never expires. Its timestamp is that moment plus several centuries,
// so it keeps no versions. Another hold does that, and expires. So schedulers need no new record.
//
// While its full backups keep failing, a backup renews a third hold, which expires soon otherwise.
// Its timestamp is that of the last full backup, with the same offset.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tinykv::ranges {

inline constexpr uint64_t kMarkOffset = uint64_t{1} << 62;
inline constexpr std::string_view kMarkSuffix = "/reached";
inline constexpr std::string_view kFailureSuffix = "/failing";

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
