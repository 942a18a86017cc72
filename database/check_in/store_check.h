// StoreCheck is a store's part of the check-ins (database/proto/carepb.proto). It makes the
// requests, and draws the conclusions from the answers. Its owner sends them, and saves file() from
// time to time.
//
// An old copy of a directory has forgotten votes and acknowledged writes, and only the scheduler
// can tell. So a store with transactions is suspended until the scheduler has answered. Its clients
// lose nothing by this, because they need the scheduler, too.
//
// Thread-safety: the const methods and file() are safe.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <string>

#include "common/base/mutex.h"
#include "database/check_in/record_file.h"
#include "database/upgrades/format_level.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/extras/raw/date_range.h"

namespace tinykv::control {

class StoreCheck {
 public:
  // `disk` and `clock` must outlive this object.
  StoreCheck(FileSystem& disk, std::string directory, const Clock& clock, std::string address,
             bool has_transactions);

  // Reads what the directory remembers. Call this first. Errors: those of the disk.
  absl::Status Load(lsm::DB& kv, const raft_serverpb::StoreIdent& ident);

  // Puts the state of the open store, and the results of its greetings, into the next requests.
  void Describe(const raftstore::Store& store, const carepb::Health& health,
                const std::map<StoreId, carepb::Greeting>& greetings);
  const carepb::CheckInRequest& NextRequest();
  // Handles the answer to the last request. Errors: why the store must end. After kDataLoss, send
  // one more request, which tells the scheduler.
  absl::Status OnAnswer(const carepb::CheckInResponse& answer);
  // Notes that the scheduler takes no check-ins: it is a student's, or that of the original TinyKV.
  void OnSchedulerWithoutCheckIns();
  // Returns how long the owner should wait before the next request, if the last one was answered.
  Duration Pause() const;

  RecordFile& file() { return file_; }
  const RecordFile& file() const { return file_; }
  bool is_suspended() const { return is_suspended_; }
  bool is_reachable() const { return is_reachable_; }
  // These two are as in the last answer.
  bool awaits_copies() const { return awaits_copies_; }
  bool is_offline() const { return is_offline_; }
  uint32_t format_level() const { return active_level_; }
  // See StoreHooks.
  absl::Status CheckFormatLevel(uint32_t level, std::string_view feature) const;
  // Returns whether the scheduler has accepted the date, which has not jumped since.
  bool TrustsClock() const;
  // Returns the date of the machine, corrected by the last answer that had a date. If the date has
  // jumped since, the range is open to both causes: a wrong clock, or a machine that has slept.
  DateRange Date() const;

 private:
  static constexpr int64_t kNever = int64_t{1} << 60;  // a date that no clock shows

  // Returns the date at which Clock::Now() was 0. It changes only if the date jumps.
  int64_t EpochMillis() const;
  void CorrectDate(const carepb::CheckInResponse& answer);
  void Adopt(const carepb::FormatLevel& level);

  FileSystem& disk_;
  const std::string directory_;
  const Clock& clock_;
  RecordFile file_;

  carepb::CheckInRequest request_;
  bool knew_count_ = false;  // when the last request was made
  int64_t asked_epoch_ms_ = 0;
  Duration asked_at_{0};
  std::optional<Duration> contradicted_at_;  // Since then, no answer has fitted a known date.
  bool had_wrong_clock_ = false;

  std::atomic<bool> is_suspended_ = false;
  std::atomic<bool> is_reachable_ = false;
  std::atomic<bool> awaits_copies_ = false;
  std::atomic<bool> is_offline_ = false;
  std::atomic<bool> is_in_a_hurry_ = true;
  std::atomic<uint32_t> active_level_ = 1;
  std::atomic<bool> knows_level_ = false;           // The scheduler has told it to this process.
  std::atomic<int64_t> trusted_epoch_ms_ = kNever;  // when the scheduler last accepted the date

  mutable Mutex date_mutex_;
  // These are the right epoch at the last answer with a date, and the error of the own one then.
  std::optional<int64_t> right_epoch_ms_ ABSL_GUARDED_BY(date_mutex_);
  int64_t date_error_ms_ ABSL_GUARDED_BY(date_mutex_) = 0;
};

inline constexpr Duration kCheckInInterval = std::chrono::seconds(1);
// The store asks again after this time if others may be waiting for it.
inline constexpr Duration kHurriedInterval = std::chrono::milliseconds(200);

}  // namespace tinykv::control
