// The calling thread adds one segment after the other. A second thread makes the full backups and
// deletes old files, so that neither delays the segments.
//
// Invariants:
//   1. A segment has all changes between its timestamps. So it never has half of a transaction.
//   2. Each segment begins where the one before it ends, unless a gap lies between them.
//   3. The hold in the cluster moves only after a segment is durable.
//   4. The mark in the cluster (backup_marks.h) moves only to moments that can be restored.
//   5. A cluster with the saved history has a witness (witnesses.h) of the last segment or gap.
#include "database/backup/follow.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "clients/ctl/time_text.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/config/config.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "database/backup/clock_file.h"
#include "database/backup/cluster_history.h"
#include "database/backup/job_hold.h"
#include "database/backup/remote_cluster.h"
#include "database/backup/scrubber.h"
#include "database/backup/segment_file.h"
#include "database/backup/task_window.h"
#include "database/backup/transfer.h"
#include "database/backup/witnesses.h"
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
// A segment begins again at once, and silently, if the history has changed while it was read.
constexpr int kSegmentAttemptsMax = 3;
constexpr char kRawKeysProblem[] =
    "the cluster has raw keys, whose changes a continuous backup cannot follow; add --without "
    "raw-changes to save them only in the full backups, or --without raw-keys";

// Returns a name that shows the folder, and that no backup with another seed has.
std::string NewBackupName(const std::string& folder, const std::string& seed) {
  constexpr size_t kShownBytesMax = 32;
  std::string shown = folder.substr(folder.rfind('/') + 1, kShownBytesMax);
  std::ranges::replace_if(
      shown, [](char letter) { return !absl::ascii_isalnum(letter); }, '-');
  return Concat(JobHold::kNamePrefix, "follow-", shown, '-', ChecksumText(seed).substr(0, 8));
}

// Returns whether the folder is missing or empty. Errors: kFailedPrecondition for other content.
absl::StatusOr<bool> IsNewFolder(FileSystem& disk, const std::string& folder) {
  if (!disk.Exists(folder)) return true;
  if (IsContinuous(disk, folder)) return false;
  TKV_ASSIGN_OR_RETURN(const auto names, disk.List(folder));
  for (const std::string& name : names) {
    if (name == kIdentityName) return false;
    if (name == "LOCK" || name == "lost+found" || name.starts_with(kIdentityName)) continue;
    return FailedPrecondition(folder, " is not empty: it has ", Quote(name),
                              "; a continuous backup needs a folder of its own");
  }
  return true;
}

// Returns how long the backup shall keep its moments.
absl::StatusOr<std::chrono::seconds> ChooseKeep(const Catalog& catalog,
                                                const FollowRequest& request) {
  const bool is_known = catalog.keep.count() != 0;
  const std::chrono::seconds keep =
      request.keep.value_or(is_known ? catalog.keep : Retention().keep);
  if (request.may_shorten_keep) return keep;
  if (keep < catalog.keep) {
    return FailedPrecondition(catalog.folder, " keeps its moments for ",
                              FormatDuration(catalog.keep), ", and --keep ", FormatDuration(keep),
                              " would delete the older ones; if you want that, add --yes");
  }
  // Format 1 does not say it. But the second full backup is hardly older than the kept moments.
  if (is_known || catalog.fulls.size() < 2) return keep;
  const std::chrono::milliseconds age(MillisecondsOf(catalog.end()) -
                                      MillisecondsOf(catalog.fulls[1]));
  if (age <= keep + keep / 2) return keep;
  return FailedPrecondition(catalog.folder, " has the moments since ", DateText(catalog.fulls[0]),
                            ", and --keep ", FormatDuration(keep),
                            " would delete the older ones; choose a longer time, or add --yes");
}

// Returns the parts of `rest` that are in none of the `ranges`, which must be sorted.
std::vector<Selection> PartsOutside(Selection rest, const std::vector<Selection>& ranges) {
  std::vector<Selection> parts;
  for (const Selection& range : ranges) {
    if (!rest.SharesKeysWith(range)) continue;
    if (rest.start < range.start)
      parts.push_back({rest.start, range.start, rest.after, rest.until});
    if (range.end.empty() || !rest.HasKey(range.end)) return parts;
    rest.start = range.end;
  }
  parts.push_back(std::move(rest));
  return parts;
}

class Follower {
 public:
  Follower(FileSystem& disk, const ClientOptions& options, const FollowRequest& request)
      : disk_(disk), options_(options), request_(request) {}

  absl::Status Open() {
    const std::string& folder = request_.folder;
    TKV_ASSIGN_OR_RETURN(bool is_new, IsNewFolder(disk_, folder));
    TKV_ASSIGN_OR_RETURN(cluster_, ClusterHistory::Open(options_));
    // An existing backup goes on, because its end would also cost the keys of transactions.
    if (is_new && !request_.may_lack_raw_changes) {
      TKV_ASSIGN_OR_RETURN(const bool has_raw_keys, cluster_->HasRawKeys());
      if (has_raw_keys) return FailedPrecondition(kRawKeysProblem);
    }
    TKV_RETURN_IF_ERROR(disk_.CreateDirectories(folder));
    auto lock = disk_.Lock(JoinPath(folder, "LOCK"));
    if (absl::IsUnavailable(lock.status())) {
      return FailedPrecondition("another backup is writing to ", folder);
    }
    TKV_ASSIGN_OR_RETURN(lock_, std::move(lock));
    TKV_ASSIGN_OR_RETURN(began_, cluster_->Now());
    TKV_ASSIGN_OR_RETURN(is_new, IsNewFolder(disk_, folder));
    if (is_new) {
      TKV_RETURN_IF_ERROR(
          WriteIdentity(disk_, {folder, cluster_->id(), NewBackupName(folder, Concat(began_)),
                                request_.keep.value_or(Retention().keep)}));
    }
    TKV_ASSIGN_OR_RETURN(const Catalog catalog, ReadCatalog(disk_, folder));
    if (catalog.name.empty()) {
      return DataLoss(JoinPath(folder, kIdentityName),
                      " is missing or damaged; copy it back, or choose a new folder");
    }
    identity_ = static_cast<const Identity&>(catalog);
    position_ = catalog.end();
    is_original_ = catalog.is_original;
    if (!catalog.segments.empty()) last_segment_ = catalog.segments.back();
    TKV_RETURN_IF_ERROR(CheckIdentity());
    TKV_ASSIGN_OR_RETURN(keep_, ChooseKeep(catalog, request_));
    fulls_.emplace(disk_, folder, Retention{keep_, request_.full_interval}, request_.on_note);
    return absl::OkStatus();
  }

  absl::Status Run() {
    bool has_worked = false;
    bool is_following = false;
    for (bool is_first = true;; is_first = false) {
      const Duration began = clock_.Now();
      const bool reconnects =
          (!is_following && !is_first) || began >= connected_ + kConnectionAgeMax;
      absl::Status status = reconnects ? Reconnect() : absl::OkStatus();
      if (status.ok()) status = Advance();
      for (int attempt = 1; absl::IsAborted(status) && attempt < kSegmentAttemptsMax; ++attempt) {
        status = Advance();
      }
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

  Writer writer() const { return {identity_.name, began_}; }

  absl::Status SetWitness(const Writer& writer, uint64_t after, uint64_t until) {
    return cluster_->SetHold(writer.WitnessName(until), after + ranges::kMarkOffset,
                             std::chrono::seconds::max());
  }

  absl::Status SetMark(uint64_t reached) {
    return cluster_->SetHold(ranges::MarkNameOf(identity_.name), reached + ranges::kMarkOffset,
                             std::chrono::seconds::max());
  }

  // Tells the doctor of each problem that the backup has now.
  absl::Status RenewProblems(const Segment& last) {
    const bool lacks_consent = last.has_raw_keys && !request_.may_lack_raw_changes;
    if (!std::exchange(lacks_consent_, lacks_consent) && lacks_consent) {
      request_.on_note(kRawKeysProblem);
    }
    const std::pair<std::string_view, uint64_t> problems[] = {
        {ranges::kFailureSuffix, full_failures_ > kQuietFailuresMax ? base_.load() : 0},
        {ranges::kCorruptionSuffix, corrupted_.load()},
        {ranges::kRawKeysSuffix, lacks_consent ? last.until : 0}};
    const auto ttl =
        std::chrono::ceil<std::chrono::seconds>(2 * request_.interval) + std::chrono::seconds(10);
    for (const auto& [suffix, moment] : problems) {
      if (moment == 0) continue;
      TKV_RETURN_IF_ERROR(
          cluster_->SetHold(Concat(identity_.name, suffix), moment + ranges::kMarkOffset, ttl));
    }
    return absl::OkStatus();
  }

  // Adds the next segment, after a gap if the cluster cannot continue the last one.
  // Errors: kAborted if the history of the cluster has changed meanwhile; others.
  absl::Status Advance() {
    TKV_RETURN_IF_ERROR(CheckIdentity());
    TKV_RETURN_IF_ERROR(CheckHistory());
    TKV_ASSIGN_OR_RETURN(ClusterHistory::Breaks breaks, cluster_->BreaksAfter(position_));
    if (breaks.horizon.timestamp > position_) {
      TKV_RETURN_IF_ERROR(AddGap(breaks.horizon.cause, /*has_witness=*/true));
      breaks = {};
    }
    if (!has_mark_) TKV_RETURN_IF_ERROR(SetMark(position_));
    absl::Status added = AddSegment(breaks);
    // The refusal of a store has the code kUnknown.
    if (!absl::IsFailedPrecondition(added) && !absl::IsUnknown(added)) return added;
    TKV_ASSIGN_OR_RETURN(const auto horizon, cluster_->HorizonOf("", ""));
    const bool is_new = horizon.timestamp > std::max(position_.load(), breaks.last_deletion);
    if (is_new) return absl::AbortedError(horizon.cause);
    if (breaks.deleted.empty()) return added;
    // A long list of deletions is shortened by joining ranges. A store may have joined others than
    // the scheduler, and then refuses more keys. Their data at the last deletion is still readable.
    breaks.deleted = {Selection()};
    return AddSegment(breaks);
  }

  // Makes sure that the cluster has the history of this folder, and that no other has its name.
  absl::Status CheckHistory() {
    TKV_ASSIGN_OR_RETURN(const auto holds, cluster_->Holds());
    const Testimony testimony = ReadWitnesses(holds, writer(), position_, position_);
    const auto mark = holds.find(ranges::MarkNameOf(identity_.name));
    has_mark_ = mark != holds.end();
    bool has_history = testimony.has_history;
    if (!has_history && has_mark_ && identity_.keep.count() == 0) {
      // Format 1 had no witnesses. Its hold and its mark moved right after each segment.
      const auto hold = holds.find(identity_.name);
      has_history = mark->second - ranges::kMarkOffset >= last_segment_.after ||
                    (hold != holds.end() && hold->second >= last_segment_.after);
      if (has_history) TKV_RETURN_IF_ERROR(SetWitness(writer(), 0, position_));
    }
    if (position_ == 0) {
      TKV_RETURN_IF_ERROR(AddGap("the backup was begun", /*has_witness=*/true));
    } else if (!has_history) {
      TKV_RETURN_IF_ERROR(AddGap(
          has_mark_ ? "the cluster has gone back to an earlier state, and may have lost writes"
                    : "the cluster did not know this backup; it is a new one, or the hold "
                      "was released",
          /*has_witness=*/false));
      // Copies of this folder must not take the new history for theirs.
      for (const auto& [name, timestamp] : holds) {
        const bool is_own = name == identity_.name || name.starts_with(identity_.name + '/');
        if (is_own) TKV_RETURN_IF_ERROR(cluster_->EndHold(name));
      }
      return TakeNewName("its history is a new one");
    } else if (testimony.has_other_writer) {
      return TakeNewName(Concat("another folder is still written as ", identity_.name));
    }
    return identity_.keep == keep_ ? absl::OkStatus() : SaveIdentity(identity_.name);
  }

  absl::Status SaveIdentity(std::string name) {
    Identity next = {identity_.folder, identity_.cluster_id, std::move(name), keep_};
    TKV_RETURN_IF_ERROR(WriteIdentity(disk_, next));
    identity_ = std::move(next);
    return absl::OkStatus();
  }

  // A repeated attempt chooses the same name, so a failed one leaves no witness behind for good.
  absl::Status TakeNewName(std::string_view cause) {
    const std::string name = NewBackupName(identity_.folder, Concat(began_, identity_.name));
    TKV_RETURN_IF_ERROR(SetWitness({name, began_}, 0, position_));
    TKV_RETURN_IF_ERROR(SaveIdentity(name));
    has_mark_ = false;
    request_.on_note(Concat("goes on as the backup ", name, ", because ", cause));
    // If it is too late for the hold, the next step finds the cause, and adds a gap.
    absl::Status held = cluster_->SetHold(name, position_, request_.hold);
    return absl::IsFailedPrecondition(held) ? absl::OkStatus() : held;
  }

  // Begins again in the present. Without a witness, the caller must choose a new name.
  absl::Status AddGap(const std::string& cause, bool has_witness) {
    TKV_RETURN_IF_ERROR(Reconnect());  // Another cluster may have taken over the addresses.
    TKV_ASSIGN_OR_RETURN(const uint64_t now, NewerTimestamp());
    if (has_witness) {
      TKV_RETURN_IF_ERROR(cluster_->SetHold(identity_.name, now, request_.hold));
      TKV_RETURN_IF_ERROR(Testify(now));
    }
    TKV_RETURN_IF_ERROR(WriteGap(disk_, identity_, {position_, now}, cause));
    request_.on_note(position_ == 0 ? Concat("begins the backup ", identity_.name)
                                    : Concat("cannot continue after ", DateText(position_),
                                             ", and begins a new full backup: ", cause));
    last_segment_ = {now, now};  // No mark of format 1 reaches beyond a gap.
    position_ = last_gap_ = now;
    return absl::OkStatus();
  }

  // Sets the witness of the next segment or gap. Then checks that the cluster which has got it also
  // has the witness of the last one.
  absl::Status Testify(uint64_t until) {
    TKV_RETURN_IF_ERROR(SetWitness(writer(), position_, until));
    TKV_ASSIGN_OR_RETURN(const auto holds, cluster_->Holds());
    const Testimony testimony = ReadWitnesses(holds, writer(), position_, until);
    if (position_ != 0 && (!testimony.has_history || testimony.has_other_writer)) {
      return absl::AbortedError("the holds of the backup have changed in the cluster");
    }
    for (const std::string& name : testimony.needless) TKV_RETURN_IF_ERROR(cluster_->EndHold(name));
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> NewerTimestamp() {
    TKV_ASSIGN_OR_RETURN(const uint64_t now, cluster_->Now());
    if (now > position_) return now;
    return Unavailable("the time of the cluster is ", DateText(now),
                       ", but the backup has already reached ", DateText(position_));
  }

  // The history of a deleted range is gone. So the segment ends at the last deletion, and has what
  // the range had then. A deletion may have failed halfway, or spared newer commits.
  absl::Status AddSegment(const ClusterHistory::Breaks& breaks) {
    TKV_ASSIGN_OR_RETURN(const uint64_t now, NewerTimestamp());
    TKV_ASSIGN_OR_RETURN(const Timeline timeline, cluster_->TimelineAt(now, position_));
    TKV_RETURN_IF_ERROR(SaveClockPeriods(disk_, request_.folder, timeline));
    Segment segment = {.after = position_, .has_break = !breaks.deleted.empty()};
    segment.until = segment.has_break ? breaks.last_deletion : now;
    TKV_ASSIGN_OR_RETURN(segment.has_raw_keys, cluster_->HasRawKeys());
    const auto fill = [&](PageSink sink) -> absl::Status {
      TKV_RETURN_IF_ERROR(
          ReadAllRegions({.after = segment.after, .until = segment.until}, breaks.deleted, sink));
      for (const Selection& range : breaks.deleted) {
        TKV_RETURN_IF_ERROR(cluster_->ReadData(range.Between(0, segment.until), sink));
      }
      return Testify(segment.until);
    };
    TKV_RETURN_IF_ERROR(WriteSegment(disk_, identity_, segment, fill, breaks.deleted));
    position_ = segment.until;
    TKV_RETURN_IF_ERROR(cluster_->SetHold(identity_.name, position_, request_.hold));
    if (IsCovered()) TKV_RETURN_IF_ERROR(SetMark(position_));
    TKV_RETURN_IF_ERROR(RenewProblems(segment));
    if (is_original_) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(WriteFileAtomically(disk_, JoinPath(identity_.folder, kOriginalName), ""));
    is_original_ = true;
    return absl::OkStatus();
  }

  // Divides the keys at some of the region bounds that the last call has met. Any bounds are right.
  absl::Status ReadAllRegions(const Selection& all, const std::vector<Selection>& left_out,
                              PageSink sink) {
    const size_t count = std::clamp<size_t>(bounds_.size() / kLaneRegionsMin, 1, kLanesMax);
    std::vector<std::vector<std::string>> met(count);
    TaskWindow window(*lanes_, kLanesMax);
    for (size_t index = 0; index < count; ++index) {
      Selection lane = all;
      if (index > 0) lane.start = bounds_[index * bounds_.size() / count];
      if (index + 1 < count) lane.end = bounds_[(index + 1) * bounds_.size() / count];
      TKV_RETURN_IF_ERROR(
          window.Start([this, parts = PartsOutside(lane, left_out), sink, &bounds = met[index]] {
            return ReadLane(parts, sink, bounds);
          }));
    }
    TKV_RETURN_IF_ERROR(window.Finish());
    bounds_.clear();
    for (const auto& bounds : met) bounds_.insert(bounds_.end(), bounds.begin(), bounds.end());
    return absl::OkStatus();
  }

  absl::Status ReadLane(const std::vector<Selection>& parts, PageSink sink,
                        std::vector<std::string>& bounds) {
    for (const Selection& part : parts) {
      const auto visit = [&](const kvextpb::ChangesResponse& page) {
        const std::string& next = page.next_key();
        const bool is_bound = !next.empty() && page.next_version() == 0;
        if (is_bound && (part.end.empty() || next <= part.end)) bounds.push_back(next);
        return sink(page);
      };
      TKV_RETURN_IF_ERROR(cluster_->ReadPages(part, visit));
    }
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
    now =
        std::min(now, is_following ? position_.load() : cluster_->Now().value_or(position_.load()));
    is_in_upkeep_ = true;
    upkeep_->Post([this, now, may_back_up, options = cluster_->options(), own = writer()] {
      DoUpkeep(now, may_back_up ? &options : nullptr, own);
      is_in_upkeep_ = false;
    });
  }

  absl::Status MakeFull(const ClientOptions& options, const Writer& writer,
                        const std::string& folder, uint64_t timestamp) {
    TKV_ASSIGN_OR_RETURN(const auto cluster, OpenCluster(options, request_.on_note));
    const Transfer transfer = {
        .cluster = *cluster, .disk = disk_, .workers = *writer_, .on_note = request_.on_note};
    const BackupRequest request = {
        .folder = folder, .moment = Concat(timestamp), .has_raw_records = request_.has_raw_records};
    TKV_RETURN_IF_ERROR(WriteBackup(transfer, request).status());
    // The reads may have outlasted an outage after which the cluster had other data.
    TKV_ASSIGN_OR_RETURN(const auto history, ClusterHistory::Open(options));
    const uint64_t position = position_;
    TKV_ASSIGN_OR_RETURN(const auto holds, history->Holds());
    if (ReadWitnesses(holds, writer, position, position).has_history) return absl::OkStatus();
    return FailedPrecondition("the history of the cluster has changed meanwhile");
  }

  // Makes a full backup only if `options` is not null.
  void DoUpkeep(uint64_t now, const ClientOptions* options, const Writer& writer) {
    next_upkeep_ = clock_.Now() +
                   std::min<Duration>({kUpkeepIntervalMax, keep_ / 4, request_.full_interval / 4});
    if (const absl::Status deleted = fulls_->DeleteOld(now); !deleted.ok()) {
      request_.on_note(Concat("cannot delete old files: ", MessageOf(deleted)));
    }
    // MakeIfDue() reports the errors of these two.
    if (const auto catalog = ReadCatalog(disk_, request_.folder); catalog.ok()) {
      scrubber_.Step(*catalog);
      corrupted_ = scrubber_.corrupted();
      fulls_->Distrust(corrupted_);
    }
    base_ = fulls_->FindBase().value_or(0);
    if (options == nullptr) return;
    const absl::Status made = fulls_->MakeIfDue([&](const std::string& folder, uint64_t timestamp) {
      return MakeFull(*options, writer, folder, timestamp);
    });
    if (!IsCovered()) base_ = fulls_->FindBase().value_or(0);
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
  std::chrono::seconds keep_ = {};
  uint64_t began_ = 0;
  std::unique_ptr<ClusterHistory> cluster_;
  Duration connected_ = clock_.Now();
  Duration next_report_ = {};
  Segment last_segment_;             // in a folder of format 1
  bool has_mark_ = false;            // at the last CheckHistory()
  bool is_original_ = false;         // whether the folder has the file kOriginalName
  bool lacks_consent_ = false;       // to leave out the raw keys that the last segment has seen
  std::vector<std::string> bounds_;  // of the regions; sorted
  uint64_t seen_gap_ = 0;            // `last_gap_` at the last upkeep

  std::atomic<uint64_t> position_ = 0;   // the end of the last segment
  std::atomic<uint64_t> last_gap_ = 0;   // the end of the last gap that this process has written
  std::atomic<uint64_t> base_ = 0;       // the last result of FullBackups::FindBase()
  std::atomic<int> full_failures_ = 0;   // in a row
  std::atomic<uint64_t> corrupted_ = 0;  // the last result of Scrubber::corrupted()
  // While this is true, only the second thread uses the next five members.
  std::atomic<bool> is_in_upkeep_ = false;
  std::optional<FullBackups> fulls_;
  Scrubber scrubber_{disk_, request_.on_note};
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
