#include "database/undo/range_history.h"

#include <algorithm>

#include "clients/ctl/time_text.h"
#include "common/base/status.h"
#include "common/client/refusal.h"
#include "common/client/txn/blocking.h"
#include "common/storage/clock_history.h"
#include "database/backup/clock_file.h"
#include "database/backup/segment_file.h"

namespace tinykv::ctl::undo {
namespace {

absl::StatusOr<Values> ReadFromSnapshot(const blocking::Snapshot& snapshot,
                                        const std::vector<std::string>& keys) {
  absl::StatusOr<Values> values = snapshot.GetMany(keys);
  if (keys.size() <= 1 || !MayBeTooLarge(values.status())) return values;
  Values all;
  for (const std::string& key : keys) {
    TKV_ASSIGN_OR_RETURN(std::optional<std::string> value, snapshot.Get(key));
    if (value) all.emplace(key, *std::move(value));
  }
  return all;
}

ValueReader ReaderOfRecords(backup::RecordSource records) {
  return [records = std::move(records), next = std::optional(backup::Record())](
             const std::vector<std::string>& keys) mutable -> absl::StatusOr<Values> {
    Values values;
    for (const std::string& key : keys) {
      const backup::Position wanted = {.key = key};
      while (next && next->position < wanted) {
        TKV_ASSIGN_OR_RETURN(next, records());
      }
      if (next && next->position == wanted) values.emplace(key, std::move(next->value));
    }
    return values;
  };
}

}  // namespace

absl::StatusOr<std::unique_ptr<RangeHistory>> RangeHistory::Open(Sources sources,
                                                                 const backup::Selection& range) {
  std::unique_ptr<RangeHistory> history(new RangeHistory(sources));  // private constructor
  // In this order, the backup reaches the part of the cluster, and does not pass its end.
  TKV_RETURN_IF_ERROR(history->HoldOldest(range));
  if (const std::string& folder = sources.backup_folder; !folder.empty()) {
    TKV_ASSIGN_OR_RETURN(history->catalog_, backup::ReadCatalog(sources.disk, folder));
    if (history->catalog_.cluster_id != sources.cluster.id()) {
      return FailedPrecondition(folder,
                                " has the backup of another cluster; to copy keys from it, "
                                "use dump --backup and load");
    }
    TKV_ASSIGN_OR_RETURN(history->unbroken_,
                         backup::WithoutBreaks(sources.disk, history->catalog_, range));
  }
  TKV_ASSIGN_OR_RETURN(history->in_cluster_.until, sources.cluster.Now());
  TKV_ASSIGN_OR_RETURN(history->timeline_, sources.cluster.TimelineAt(history->now()));
  if (!sources.backup_folder.empty()) {
    // The backup may remember more than a scheduler that was rebuilt.
    const Timeline saved =
        backup::TimelineOf(sources.disk, history->catalog_, history->timeline_.date_ms);
    for (const ClockPeriod& period : saved.clocks.periods()) {
      AddClockPeriod(history->timeline_.clocks, period);
    }
  }
  return history;
}

uint64_t RangeHistory::oldest() const {
  return catalog_.fulls.empty() ? horizon() : std::min(horizon(), catalog_.fulls.front());
}

std::optional<uint64_t> RangeHistory::FindGap(uint64_t after) const {
  const uint64_t reach = unbroken_.ReachFrom(after);
  return reach < horizon() ? std::optional(reach) : std::nullopt;
}

absl::Status RangeHistory::CheckKnown(uint64_t after, uint64_t until) const {
  const bool is_covered = std::ranges::any_of(catalog_.Spans(), [&](const backup::Span& span) {
    return span.first <= after && span.last >= std::min(until, horizon()) && span.last >= after;
  });
  const bool is_whole = unbroken_.ReachFrom(after) >= std::min(until, horizon());
  if (after >= horizon() || (is_covered && is_whole)) return absl::OkStatus();
  return FailedPrecondition(
      "the changes since ", DateText(after + 1), " are not all known: ", horizon_cause_,
      catalog_.folder.empty() ? "; choose a later --from, or name a continuous backup with --backup"
                              : ", and " + backup::CoverageText(catalog_));
}

absl::Status RangeHistory::ReadChanges(uint64_t after, backup::ChangeVisitor visit) {
  return Read(in_cluster_.Between(after, now()), visit);
}

absl::Status RangeHistory::ReadOtherChanges(uint64_t after, uint64_t until,
                                            backup::ChangeVisitor visit) {
  if (!in_cluster_.start.empty()) {
    TKV_RETURN_IF_ERROR(Read({"", in_cluster_.start, after, until}, visit));
  }
  if (in_cluster_.end.empty()) return absl::OkStatus();
  return Read({in_cluster_.end, "", after, until}, visit);
}

absl::StatusOr<ValueReader> RangeHistory::ValuesAt(uint64_t timestamp) {
  if (timestamp >= horizon()) {
    return [snapshot = blocking::Snapshot(sources_.cluster.database().ReadAt(timestamp))](
               const std::vector<std::string>& keys) { return ReadFromSnapshot(snapshot, keys); };
  }
  backup::Chain& chain = moments_[timestamp];
  if (chain.empty()) {
    TKV_ASSIGN_OR_RETURN(
        chain, backup::OpenMoment(sources_.disk, catalog_, in_cluster_.Between(0, timestamp),
                                  sources_.on_note));
  }
  return ReaderOfRecords(backup::ReadChain(sources_.disk, chain, {.key = in_cluster_.start}));
}

absl::Status RangeHistory::Read(const backup::Selection& changes, backup::ChangeVisitor visit) {
  // Old changes cost the stores a pass over the range, so the backup is used as far as it goes.
  const uint64_t after = changes.after;
  const uint64_t handover =
      after >= horizon() ? after
                         : std::min(std::max(unbroken_.ReachFrom(after), horizon()), changes.until);
  TKV_RETURN_IF_ERROR(
      backup::ReadSegments(sources_.disk, catalog_, changes.Between(after, handover), visit));
  if (handover == changes.until) return absl::OkStatus();
  return sources_.cluster.ReadChanges(changes.Between(handover, changes.until), visit);
}

absl::Status RangeHistory::HoldOldest(const backup::Selection& range) {
  backup::ClusterHistory& cluster = sources_.cluster;
  for (int attempt = 0; attempt < JobHold::kTimestampsMax && hold_ == nullptr; ++attempt) {
    TKV_ASSIGN_OR_RETURN(const auto horizon, cluster.HorizonOf(range.start, range.end));
    in_cluster_ = range.Between(horizon.timestamp, 0);
    horizon_cause_ = horizon.cause;
    TKV_ASSIGN_OR_RETURN(hold_, JobHold::Take(cluster.database(), cluster.options(),
                                              {"undo", horizon.timestamp, sources_.on_note}));
  }
  if (hold_ == nullptr) return Unavailable("garbage collections keep running; try again");
  // This weaker hold leaves the user time for the next command. This command does not need it.
  const absl::Status kept = WaitFor(InlineExecutor(), cluster.database().Keep(horizon()));
  if (!kept.ok()) {
    sources_.on_note(Concat("cannot keep the old versions for your next command, so the cluster ",
                            "may delete them before it: ", MessageOf(kept)));
  }
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::undo
