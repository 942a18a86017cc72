// The calling thread adds one segment after the other. A second thread makes the full backups and
// deletes old files, so that neither delays the segments.
//
// Invariants:
//   1. A segment has all changes between its timestamps. So it never has half of a transaction.
//   2. Each segment begins where the one before it ends, unless a gap lies between them.
//   3. The hold in the cluster moves only after a segment is durable.
//   4. The mark in the cluster (backup_marks.h) moves only to moments that can be restored.
#include "database/backup/follow.h"

#include <algorithm>
#include <atomic>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "clients/ctl/time_text.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "database/backup/cluster_history.h"
#include "database/backup/job_hold.h"
#include "database/backup/remote_cluster.h"
#include "database/backup/segment_file.h"
#include "database/backup/task_window.h"
#include "database/backup/transfer.h"
#include "database/history/backup_marks.h"

namespace tinykv::ctl::backup {
namespace {

// This many threads ask the regions for their changes. Each gets at least kLaneRegionsMin of them.
constexpr size_t kLanesMax = 8;
constexpr Limit<size_t> kLaneRegionsMin = {"regions of a lane of a backup", 8};
constexpr Duration kUpkeepIntervalMax = std::chrono::minutes(1);
constexpr Duration kFullPauseMax = std::chrono::minutes(10);
// If more full backups than this fail in a row, the doctor reports it.
constexpr int kQuietFailuresMax = 2;
// The stores of a cluster change over time, so their addresses are learned again.
constexpr Duration kConnectionAgeMax = std::chrono::hours(1);

// Returns a name that shows the folder, and that no other backup has.
std::string NewBackupName(const std::string& folder, uint64_t now) {
  constexpr size_t kShownBytesMax = 32;
  std::string shown = folder.substr(folder.rfind('/') + 1, kShownBytesMax);
  std::ranges::replace_if(
      shown, [](char letter) { return !absl::ascii_isalnum(letter); }, '-');
  return Concat(JobHold::kNamePrefix, "follow-", shown, '-',
                ChecksumText(Concat(now)).substr(0, 8));
}

absl::Status CheckNewFolder(FileSystem& disk, const std::string& folder) {
  if (!disk.Exists(folder) || IsContinuous(disk, folder)) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto names, disk.List(folder));
  for (const std::string& name : names) {
    if (name == "LOCK" || name == "lost+found" || name.starts_with(kIdentityName)) continue;
    return FailedPrecondition(folder, " is not empty: it has ", Quote(name),
                              "; a continuous backup needs a folder of its own");
  }
  return absl::OkStatus();
}

class Follower {
 public:
  Follower(FileSystem& disk, const ClientOptions& options, const FollowRequest& request)
      : disk_(disk), options_(options), request_(request) {}

  absl::Status Open() {
    const std::string& folder = request_.folder;
    TKV_RETURN_IF_ERROR(CheckNewFolder(disk_, folder));
    TKV_ASSIGN_OR_RETURN(cluster_, ClusterHistory::Open(options_));
    TKV_RETURN_IF_ERROR(disk_.CreateDirectories(folder));
    auto lock = disk_.Lock(JoinPath(folder, "LOCK"));
    if (absl::IsUnavailable(lock.status())) {
      return FailedPrecondition("another backup is writing to ", folder);
    }
    TKV_ASSIGN_OR_RETURN(lock_, std::move(lock));
    if (!IsContinuous(disk_, folder)) {
      TKV_ASSIGN_OR_RETURN(const uint64_t now, cluster_->Now());
      TKV_RETURN_IF_ERROR(
          WriteIdentity(disk_, {folder, cluster_->id(), NewBackupName(folder, now)}));
    }
    TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder));
    if (catalog.name.empty()) {
      return DataLoss(JoinPath(folder, kIdentityName),
                      " is missing or damaged; copy it back, or choose a new folder");
    }
    identity_ = static_cast<const Identity&>(catalog);
    position_ = catalog.end();
    return CheckIdentity();
  }

  absl::Status Run() {
    bool has_worked = false;
    bool is_following = false;
    for (bool is_first = true;; is_first = false) {
      const Duration began = clock_.Now();
      absl::Status status = is_following ? absl::OkStatus() : Resume(/*reconnects=*/!is_first);
      if (status.ok() && began >= connected_ + kConnectionAgeMax) status = Reconnect();
      if (status.ok()) status = AddSegment();
      if (!status.ok()) TKV_RETURN_IF_ERROR(CheckIdentity());
      const bool is_refused = absl::IsPermissionDenied(status) || absl::IsUnauthenticated(status) ||
                              absl::IsUnimplemented(status);
      if (is_refused && !has_worked) return status;
      Report(status, /*has_failed=*/!is_following);
      is_following = status.ok();
      has_worked = has_worked || is_following;
      StartUpkeep(is_following);
      // A backlog that does not fit on the disk must not keep the stores busy all the time.
      const Duration took = clock_.Now() - began;
      const Duration rest_min = absl::IsResourceExhausted(status) ? took : Duration::zero();
      WaitFor(InlineExecutor(), SleepFor(*lanes_, std::max(request_.interval - took, rest_min)));
    }
  }

 private:
  // A full disk gives the same error every two seconds, so errors are reported only now and then.
  void Report(const absl::Status& status, bool has_failed) {
    if (status.ok()) {
      if (has_failed)
        request_.on_note("follows the cluster, and has reached " + DateText(position_));
      next_report_ = {};
    } else if (clock_.Now() >= next_report_) {
      request_.on_note(Concat("cannot follow the cluster, and keeps trying: ", MessageOf(status)));
      next_report_ = clock_.Now() + std::chrono::minutes(1);
    }
  }

  absl::Status CheckIdentity() const {
    if (!disk_.Exists(JoinPath(request_.folder, kIdentityName))) {
      return FailedPrecondition("the backup in ", request_.folder, " has been removed");
    }
    if (cluster_->id() == identity_.cluster_id) return absl::OkStatus();
    return FailedPrecondition(request_.folder, " has the backup of cluster ", identity_.cluster_id,
                              ", but this is cluster ", cluster_->id(), "; choose a new folder");
  }

  absl::Status Reconnect() {
    TKV_ASSIGN_OR_RETURN(cluster_, ClusterHistory::Open(options_, cluster_.get()));
    connected_ = clock_.Now();
    return CheckIdentity();
  }

  // A new cluster can have the id of a lost one. It has no break in its history, but lacks the
  // mark.
  absl::StatusOr<bool> HasMark() {
    TKV_ASSIGN_OR_RETURN(const auto holds, cluster_->Holds());
    return holds.contains(ranges::MarkNameOf(identity_.name));
  }

  absl::Status SetMark(uint64_t reached) {
    return cluster_->SetHold(ranges::MarkNameOf(identity_.name), reached + ranges::kMarkOffset,
                             std::chrono::seconds::max());
  }

  absl::Status RenewFailureMark() {
    const Duration ttl = 2 * request_.interval + std::chrono::seconds(10);
    return cluster_->SetHold(Concat(identity_.name, ranges::kFailureSuffix),
                             base_ + ranges::kMarkOffset,
                             std::chrono::ceil<std::chrono::seconds>(ttl));
  }

  // Finds out whether the segments can go on at `position_`. If not, begins again in the present.
  absl::Status Resume(bool reconnects) {
    TKV_RETURN_IF_ERROR(reconnects ? Reconnect() : CheckIdentity());
    TKV_ASSIGN_OR_RETURN(const bool has_mark, HasMark());
    TKV_ASSIGN_OR_RETURN(const auto horizon, cluster_->HorizonOf("", ""));
    if (has_mark && position_ != 0 && position_ >= horizon.timestamp) return absl::OkStatus();
    std::string cause = has_mark ? horizon.cause
                                 : "the cluster did not know this backup; it is a new one, or the "
                                   "hold was released";
    if (position_ == 0) cause = "the backup was begun";
    TKV_ASSIGN_OR_RETURN(const uint64_t now, NewerTimestamp());
    TKV_RETURN_IF_ERROR(cluster_->SetHold(identity_.name, now, request_.hold));
    TKV_RETURN_IF_ERROR(WriteGap(disk_, identity_, {position_, now}, cause));
    request_.on_note(position_ == 0 ? Concat("begins the backup ", identity_.name)
                                    : Concat("cannot continue after ", DateText(position_),
                                             ", and begins a new full backup: ", cause));
    position_ = last_gap_ = now;
    // The mark comes last. If a kill prevents it, the next start adds another gap.
    return has_mark ? absl::OkStatus() : SetMark(now);
  }

  absl::StatusOr<uint64_t> NewerTimestamp() {
    TKV_ASSIGN_OR_RETURN(const uint64_t now, cluster_->Now());
    if (now > position_) return now;
    return Unavailable("the time of the cluster is ", DateText(now),
                       ", but the backup has already reached ", DateText(position_));
  }

  absl::Status AddSegment() {
    TKV_RETURN_IF_ERROR(CheckIdentity());
    TKV_ASSIGN_OR_RETURN(const uint64_t now, NewerTimestamp());
    const auto fill = [&](PageSink sink) -> absl::Status {
      TKV_RETURN_IF_ERROR(ReadAllRegions({.after = position_, .until = now}, sink));
      TKV_ASSIGN_OR_RETURN(const bool has_mark, HasMark());
      return has_mark ? absl::OkStatus() : FailedPrecondition("the hold of the backup is gone");
    };
    TKV_RETURN_IF_ERROR(WriteSegment(disk_, identity_, {position_, now}, fill));
    position_ = now;
    TKV_RETURN_IF_ERROR(cluster_->SetHold(identity_.name, now, request_.hold));
    if (!IsCovered()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(SetMark(now));
    return full_failures_ > kQuietFailuresMax ? RenewFailureMark() : absl::OkStatus();
  }

  // Divides the keys at some of the region bounds that the last call has met. Any bounds are right.
  absl::Status ReadAllRegions(const Selection& all, PageSink sink) {
    const size_t count = std::clamp<size_t>(bounds_.size() / kLaneRegionsMin, 1, kLanesMax);
    std::vector<std::vector<std::string>> met(count);
    TaskWindow window(*lanes_, kLanesMax);
    for (size_t index = 0; index < count; ++index) {
      Selection lane = all;
      if (index > 0) lane.start = bounds_[index * bounds_.size() / count];
      if (index + 1 < count) lane.end = bounds_[(index + 1) * bounds_.size() / count];
      TKV_RETURN_IF_ERROR(window.Start([this, lane, sink, &bounds = met[index]] {
        return cluster_->ReadPages(lane, [&](const kvextpb::ChangesResponse& page) {
          const std::string& next = page.next_key();
          const bool is_bound = !next.empty() && page.next_version() == 0;
          if (is_bound && (lane.end.empty() || next <= lane.end)) bounds.push_back(next);
          return sink(page);
        });
      }));
    }
    TKV_RETURN_IF_ERROR(window.Finish());
    bounds_.clear();
    for (const auto& bounds : met) bounds_.insert(bounds_.end(), bounds.begin(), bounds.end());
    return absl::OkStatus();
  }

  bool IsCovered() const { return base_ != 0 && base_ >= last_gap_; }

  // Starts the work of the second thread, unless it is running or has nothing to do yet.
  void StartUpkeep(bool is_following) {
    if (is_in_upkeep_) return;
    const bool has_new_gap = is_following && std::exchange(seen_gap_, last_gap_) != last_gap_;
    if (has_new_gap) next_upkeep_ = next_full_ = full_pause_ = {};
    const bool may_back_up = is_following && clock_.Now() >= next_full_;
    if (clock_.Now() < next_upkeep_ && (IsCovered() || !may_back_up)) return;
    // A wrong date, here or in the cluster, must not make the moments look old.
    uint64_t now = static_cast<uint64_t>(clock_.UnixMillis()) << kLogicalBits;
    now = std::min(now, is_following ? position_ : cluster_->Now().value_or(position_));
    is_in_upkeep_ = true;
    upkeep_->Post([this, now, may_back_up, options = cluster_->options()] {
      DoUpkeep(now, may_back_up ? &options : nullptr);
      is_in_upkeep_ = false;
    });
  }

  // Makes a full backup only if `options` is not null.
  void DoUpkeep(uint64_t now, const ClientOptions* options) {
    const Retention& retention = request_.retention;
    next_upkeep_ = clock_.Now() + std::min<Duration>({kUpkeepIntervalMax, retention.keep / 4,
                                                      retention.full_interval / 4});
    if (const absl::Status deleted = fulls_.DeleteOld(now); !deleted.ok()) {
      request_.on_note(Concat("cannot delete old files: ", MessageOf(deleted)));
    }
    base_ = fulls_.FindBase().value_or(0);  // MakeIfDue() reports the same errors.
    if (options == nullptr) return;
    const absl::Status made = fulls_.MakeIfDue([&](const std::string& folder, uint64_t timestamp) {
      TKV_ASSIGN_OR_RETURN(const auto cluster, OpenCluster(*options, request_.on_note));
      const Transfer transfer = {
          .cluster = *cluster, .disk = disk_, .workers = *writer_, .on_note = request_.on_note};
      return WriteBackup(transfer, {folder, Concat(timestamp)}).status();
    });
    if (!IsCovered()) base_ = fulls_.FindBase().value_or(0);
    full_pause_ =
        made.ok() ? Duration() : std::min(2 * full_pause_ + request_.interval, kFullPauseMax);
    next_full_ = clock_.Now() + full_pause_;
    full_failures_ = made.ok() ? 0 : full_failures_ + 1;
    if (made.ok()) return;
    request_.on_note(Concat("cannot make a full backup, and tries again: ", MessageOf(made)));
  }

  FileSystem& disk_;
  const ClientOptions& options_;
  const FollowRequest& request_;
  const Clock& clock_ = *options_.clock;
  std::unique_ptr<FileLock> lock_;
  Identity identity_;
  std::unique_ptr<ClusterHistory> cluster_;
  Duration connected_ = clock_.Now();
  Duration next_report_ = {};
  uint64_t position_ = 0;            // the end of the last segment
  std::vector<std::string> bounds_;  // of the regions; sorted
  uint64_t seen_gap_ = 0;            // `last_gap_` at the last upkeep

  std::atomic<uint64_t> last_gap_ = 0;  // the end of the last gap that this process has written
  std::atomic<uint64_t> base_ = 0;      // the last result of FullBackups::FindBase()
  std::atomic<int> full_failures_ = 0;  // in a row
  // While this is true, only the second thread uses the next four members.
  std::atomic<bool> is_in_upkeep_ = false;
  FullBackups fulls_{disk_, request_.folder, request_.retention, request_.on_note};
  Duration next_upkeep_ = {};
  Duration next_full_ = {};
  Duration full_pause_ = {};

  const std::unique_ptr<Executor> lanes_ =
      MakeThreadExecutor({.threads = kLanesMax, .name = "backup-changes"});
  const std::unique_ptr<Executor> writer_ = MakeThreadExecutor({.name = "backup"});
  const std::unique_ptr<Executor> upkeep_ = MakeThreadExecutor({.name = "backup-upkeep"});
};

}  // namespace

absl::Status Follow(FileSystem& disk, const ClientOptions& options, const FollowRequest& request) {
  Follower follower(disk, options, request);
  TKV_RETURN_IF_ERROR(follower.Open());
  return follower.Run();
}

}  // namespace tinykv::ctl::backup
