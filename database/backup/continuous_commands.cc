#include "database/backup/continuous_commands.h"

#include <algorithm>
#include <chrono>

#include <nlohmann/json.hpp>

#include "common/base/mutex.h"
#include "common/env/small_file.h"
#include "common/storage/timestamp.h"
#include "database/backup/clock_file.h"
#include "database/backup/follow.h"
#include "database/backup/replay.h"
#include "database/backup/segment_file.h"
#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

absl::StatusOr<uint64_t> ChooseMoment(const backup::Catalog& catalog, const std::string& text,
                                      const Timeline& timeline) {
  const std::vector<backup::Span> spans = catalog.Spans();
  if (spans.empty()) return FailedPrecondition(catalog.folder, " has no finished full backup");
  if (text == "latest") return spans.back().last;
  if (!text.empty()) {
    TKV_ASSIGN_OR_RETURN(const Period period, ParsePeriod(text, timeline));
    // A span may end within the second that the user has named.
    for (const backup::Span& span : spans) {
      if (span.last >= period.first && span.last < period.last) return span.last;
    }
    return period.last;
  }
  // After a gap, the newest moment may show a cluster that was emptied, or is half restored.
  if (spans.size() == 1 && spans[0].last == catalog.end() && !catalog.segments.empty())
    return spans[0].last;
  return InvalidArgument("the backup has a gap, so choose the moment with --at, or write --at ",
                         "latest; ", backup::CoverageText(catalog));
}

// Says why the backup does not go on after `span`, and what that means for its files.
void PrintGap(Session& session, const backup::Catalog& catalog, const backup::Span& span,
              uint64_t next) {
  const backup::Segment* gap = catalog.GapAfter(span.last);
  if (gap == nullptr || gap->after >= next) return;
  const auto cause = ReadSmallFile(PosixFileSystem(), catalog.PathOf(*gap));
  session.out << "then a gap: " << session.Text(cause.value_or("the cause is unknown")) << '\n';
  const std::chrono::milliseconds age(MillisecondsOf(catalog.end()) - MillisecondsOf(span.last));
  if (catalog.keep.count() == 0 || age <= catalog.keep) return;
  session.out << "the moments before it are kept until you delete "
              << catalog.PathOfFull(span.first) << '\n';
}

// Names the keys that a span does not cover at all of its moments.
absl::Status PrintBreaks(Session& session, const backup::Catalog& catalog,
                         const backup::Span& span) {
  for (const backup::Segment& segment : catalog.segments) {
    if (!segment.has_break || segment.until <= span.first || segment.until > span.last) continue;
    TKV_ASSIGN_OR_RETURN(const auto ranges,
                         backup::ReadDeletedRanges(PosixFileSystem(), catalog, segment, {}));
    for (const backup::Selection& range : ranges) {
      if (session.json) {
        session.PrintJson({{"deleted_start", session.Text(range.start)},
                           {"deleted_end", session.Text(range.end)},
                           {"after", Concat(range.after)},
                           {"before", Concat(range.until)}});
      } else {
        session.out << "     except " << backup::KeysText(range) << " between "
                    << DateText(range.after) << " and their deletion at " << DateText(range.until)
                    << '\n';
      }
    }
  }
  return absl::OkStatus();
}

absl::Status PrintSpans(Session& session, const backup::Catalog& catalog) {
  const Timeline timeline =
      backup::TimelineOf(PosixFileSystem(), catalog, session.clock.UnixMillis());
  const std::vector<backup::Span> spans = catalog.Spans();
  for (const backup::Span& span : spans) {
    if (session.json) {
      session.PrintJson({{"from", Concat(span.first)},
                         {"to", Concat(span.last)},
                         {"from_time", DateText(span.first)},
                         {"to_time", DateText(span.last)}});
    } else {
      session.out << "covers from " << MomentText(span.first, timeline) << "\n         to "
                  << MomentText(span.last, timeline) << '\n';
    }
    TKV_RETURN_IF_ERROR(PrintBreaks(session, catalog, span));
    const uint64_t next = span == spans.back() ? catalog.end() : (&span + 1)->first;
    if (!session.json) PrintGap(session, catalog, span, next);
  }
  if (!session.json && !spans.empty() && spans.back().last < catalog.end()) {
    session.out << "the later changes, up to " << DateText(catalog.end())
                << ", cannot be restored before a new full backup is finished\n";
  }
  return absl::OkStatus();
}

// Returns the catalog, and says so if it ends before the last file.
absl::StatusOr<backup::Catalog> ReadNamedCatalog(Session& session, const Arguments& arguments) {
  auto catalog = backup::ReadCatalog(PosixFileSystem(), WithoutLastSlashes(arguments.directory));
  if (catalog.ok() && catalog->segments_after_end > 0) {
    session.err << "tinykv-ctl: this copy ends at " << DateText(catalog->end())
                << ", because it has only some of the files that were added while it was made\n";
  }
  return catalog;
}

// Errors: kFailedPrecondition if the raw keys of `moment` are unknown, and no flag allows that.
absl::Status CheckRawKeys(const Arguments& arguments, const backup::Catalog& catalog,
                          uint64_t moment, const backup::Chain& chain) {
  const backup::Manifest& full = chain.back().manifest;
  if (arguments.without.raw_keys || (arguments.without.raw_changes && full.has_raw_records()) ||
      !backup::LacksRawChanges(catalog, moment, chain)) {
    return absl::OkStatus();
  }
  if (!full.has_raw_records()) {
    return FailedPrecondition("the cluster had raw keys, but the last full backup has none; add ",
                              "--without raw-keys to go on without them");
  }
  return FailedPrecondition(
      "the backup has the raw keys of ", DateText(full.encoding.timestamp),
      ", but not their later changes; add --without raw-changes to accept these old ones, which ",
      "may include deleted keys, or --without raw-keys to leave them out");
}

// Does the same for the newest moment of a verified catalog. Either flag is enough here, because
// new raw keys are in no full backup at first.
absl::Status VerifyRawKeys(const Arguments& arguments, const backup::Catalog& catalog) {
  if (catalog.fulls.empty() || arguments.without.raw_changes) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const backup::Chain chain,
                       backup::OpenFull(PosixFileSystem(), catalog, catalog.fulls.back()));
  return CheckRawKeys(arguments, catalog, catalog.Spans().back().last, chain);
}

// Returns what the problems of a verified catalog mean. `problems` counts only those of its files.
const char* ConsequenceOf(const backup::Catalog& catalog, size_t problems) {
  if (catalog.fulls.empty()) return "the backup cannot be restored";
  if (problems == 0) return "only the keys of transactions can be restored as they were";
  const bool lacks_only_identity = catalog.name.empty() && problems == 1;
  return lacks_only_identity ? "no data is lost, but backup --follow needs this file to continue"
                             : "only the moments above can be restored; copy the files back "
                               "from a copy, or let backup --follow make a new full backup";
}

}  // namespace

ExitCode RunFollow(Session& session, const Arguments& arguments) {
  backup::FollowRequest request = {.folder = WithoutLastSlashes(arguments.directory)};
  const auto set = []<typename Time>(Time& time, std::optional<Duration> chosen) {
    if (chosen) time = std::chrono::round<Time>(*chosen);
  };
  set(request.interval, arguments.interval);
  set(request.full_interval, arguments.full_interval);
  set(request.hold, arguments.hold);
  if (arguments.keep) request.keep = std::chrono::round<std::chrono::seconds>(*arguments.keep);
  request.may_shorten_keep = arguments.is_confirmed;
  request.may_lack_raw_changes = arguments.without.raw_keys || arguments.without.raw_changes;
  request.has_raw_records = !arguments.without.raw_keys;
  Mutex mutex;
  request.on_note = [&](const std::string& text) {
    MutexLock lock(mutex);
    session.json ? session.PrintJson({{"note", text}})
                 : void(session.err << Concat("tinykv-ctl: ", text, '\n'));
    session.out.flush();
  };
  ClientOptions options = session.options;
  options.clock = &session.clock;
  session.deadline.BeginEndlessJob();
  const PrivateFiles private_files;
  return session.Fail(backup::Follow(PosixFileSystem(), options, request));
}

ExitCode RunVerifyContinuous(Session& session, const Arguments& arguments) {
  auto catalog = ReadNamedCatalog(session, arguments);
  if (!catalog.ok()) return session.Fail(catalog.status());
  std::vector<absl::Status> problems = backup::VerifyCatalog(PosixFileSystem(), *catalog);
  const char* const consequence = ConsequenceOf(*catalog, problems.size());
  if (absl::Status raw = VerifyRawKeys(arguments, *catalog); !raw.ok()) problems.push_back(raw);
  if (!session.json) {
    session.out << catalog->folder << ": continuous backup with "
                << Counted(catalog->fulls.size(), "full backup") << '\n';
  }
  if (absl::Status shown = PrintSpans(session, *catalog); !shown.ok()) return session.Fail(shown);
  return ReportProblems(session, problems, consequence);
}

bool IsContinuousBackup(const Arguments& arguments) {
  return backup::IsContinuous(PosixFileSystem(), WithoutLastSlashes(arguments.directory));
}

absl::StatusOr<backup::Chain> OpenNamedMoment(Session& session, const Arguments& arguments,
                                              const KeySpan& range) {
  if (!arguments.bases.empty()) return InvalidArgument("--base: a continuous backup has no base");
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(const backup::Catalog catalog, ReadNamedCatalog(session, arguments));
  const Timeline timeline = backup::TimelineOf(disk, catalog, session.clock.UnixMillis());
  TKV_ASSIGN_OR_RETURN(const uint64_t moment, ChooseMoment(catalog, arguments.moment, timeline));
  const auto note = [&](const std::string& text) { session.err << "tinykv-ctl: " << text << '\n'; };
  const PrivateFiles private_files;
  TKV_ASSIGN_OR_RETURN(
      backup::Chain chain,
      backup::OpenMoment(disk, catalog, {range.start, range.end, 0, moment}, note));
  if (range.start.empty() && range.end.empty()) {
    TKV_RETURN_IF_ERROR(CheckRawKeys(arguments, catalog, moment, chain));
  }
  if (session.json) return chain;
  note(Concat("reading the data of ", MomentText(moment, timeline), ", timestamp ", moment));
  if (const backup::Manifest& full = chain.back().manifest;
      full.has_raw_records() && !arguments.without.raw_keys) {
    note("the raw keys in the backup are those of " + DateText(full.encoding.timestamp));
  }
  return chain;
}

std::string WithoutLastSlashes(std::string folder) {
  while (folder.size() > 1 && folder.ends_with('/')) folder.pop_back();
  return folder;
}

}  // namespace tinykv::ctl
