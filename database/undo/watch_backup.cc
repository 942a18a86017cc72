// This file has the command watch --backup, which needs no cluster.
#include <algorithm>
#include <utility>

#include "clients/ctl/watch_command.h"
#include "database/backup/change_sorter.h"
#include "database/backup/clock_file.h"
#include "database/backup/continuous_commands.h"
#include "database/backup/segment_file.h"
#include "database/ctl/operator_commands.h"
#include "database/undo/burst_report.h"

namespace tinykv::ctl {
namespace {

// A ChangeSorter sorts by keys, so these keys begin with the commit timestamp, in all its digits.
constexpr size_t kCommitDigits = 20;

absl::Status ListInOrder(Session& session, const Arguments& arguments,
                         const backup::Catalog& catalog, const backup::Selection& wanted) {
  backup::ChangeSorter sorter(PosixFileSystem());
  TKV_RETURN_IF_ERROR(
      backup::ReadSegments(PosixFileSystem(), catalog, wanted, [&](kvextpb::Change& change) {
        const std::string commit = Concat(change.commit_version());
        change.set_key(std::string(kCommitDigits - commit.size(), '0') + commit + change.key());
        return sorter.Add(change);
      }));
  backup::ChangeSorter::Source changes = sorter.Read();
  while (session.out) {
    TKV_ASSIGN_OR_RETURN(std::optional<kvextpb::Change> change, changes());
    if (!change) break;
    Change plain = {change->commit_version(), change->key().substr(kCommitDigits)};
    if (change->has_value()) plain.value = std::move(*change->mutable_value());
    PrintChange(session, arguments, plain);
  }
  return absl::OkStatus();
}

absl::Status Summarize(Session& session, const backup::Catalog& catalog, const Timeline& timeline,
                       const backup::Selection& wanted) {
  undo::BurstReport report(session, timeline);
  TKV_RETURN_IF_ERROR(
      backup::ReadSegments(PosixFileSystem(), catalog, wanted, [&](const kvextpb::Change& change) {
        report.Add(change);
        return absl::OkStatus();
      }));
  if (!session.json) {
    session.out << report.TotalsText() << " from " << MomentText(wanted.after, timeline) << " to "
                << MomentText(wanted.until, timeline) << '\n';
  }
  const size_t shown = report.Print(wanted.until, /*only_deletions=*/false);
  if (session.json) return absl::OkStatus();
  session.out << (shown > 0
                      ? "--at is for restore and dump --backup; --from and --to are for undo.\n"
                      : "No period stands out. Without --summary, each change is listed.\n");
  return absl::OkStatus();
}

}  // namespace

absl::Status RunWatchBackup(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const KeySpan range, arguments.RangeFrom(arguments.start));
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(const backup::Catalog catalog,
                       backup::ReadCatalog(disk, WithoutLastSlashes(arguments.directory)));
  const Timeline timeline = backup::TimelineOf(disk, catalog, session.clock.UnixMillis());
  const auto oldest = std::ranges::find(catalog.segments, false, &backup::Segment::is_gap);
  backup::Selection wanted = {range.start, range.end, catalog.end(), catalog.end()};
  if (oldest != catalog.segments.end()) wanted.after = oldest->after;
  if (!arguments.moment.empty()) {
    TKV_ASSIGN_OR_RETURN(const uint64_t after, ParseMoment(arguments.moment, timeline));
    if (after < wanted.after) {
      session.err << "tinykv-ctl: the backup has only the changes after " << wanted.after << ", "
                  << MomentText(wanted.after, timeline) << '\n';
    }
    wanted.after = std::clamp(after, wanted.after, wanted.until);
  }
  const PrivateFiles private_files;
  TKV_RETURN_IF_ERROR(arguments.summarizes ? Summarize(session, catalog, timeline, wanted)
                                           : ListInOrder(session, arguments, catalog, wanted));
  TKV_ASSIGN_OR_RETURN(const backup::Catalog whole, backup::WithoutBreaks(disk, catalog, wanted));
  const uint64_t reach = whole.ReachFrom(wanted.after);
  if (reach >= wanted.until) return absl::OkStatus();
  return FailedPrecondition("some changes are missing above, because the backup has a gap after ",
                            reach, ", ", MomentText(reach, timeline),
                            ", or a range was deleted with its history then");
}

}  // namespace tinykv::ctl
