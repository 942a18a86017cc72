#include "database/backup/continuous_commands.h"

#include <algorithm>
#include <chrono>

#include <nlohmann/json.hpp>

#include "absl/time/time.h"
#include "common/base/mutex.h"
#include "common/env/small_file.h"
#include "common/storage/timestamp.h"
#include "database/backup/follow.h"
#include "database/backup/replay.h"
#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

absl::Time TimeOfTimestamp(uint64_t timestamp) {
  return absl::FromUnixMillis(static_cast<int64_t>(MillisecondsOf(timestamp)));
}

bool IsLocalTimeUtc(uint64_t timestamp) {
  return absl::LocalTimeZone().At(TimeOfTimestamp(timestamp)).offset == 0;
}

uint64_t TimestampOfDate(const Session& session) {
  return static_cast<uint64_t>(session.clock.UnixMillis() + 1) << kLogicalBits;
}

std::string AgoText(uint64_t seconds) {
  if (seconds < 120) return Concat(seconds, " s ago");
  const uint64_t minutes = seconds / 60;
  if (minutes < 120) return Concat(minutes, " min ago");
  const uint64_t hours = minutes / 60;
  return hours < 48 ? Concat(hours, " h ", minutes % 60, " min ago")
                    : Concat(hours / 24, " days ago");
}

absl::StatusOr<uint64_t> ChooseMoment(const backup::Catalog& catalog, const std::string& text,
                                      uint64_t now) {
  const std::vector<backup::Span> spans = catalog.Spans();
  if (spans.empty()) return FailedPrecondition(catalog.folder, " has no finished full backup");
  if (text == "latest") return spans.back().last;
  if (!text.empty()) {
    TKV_ASSIGN_OR_RETURN(const Period period, ParseStrictly(text, now));
    // A span may end within the second that the user has named.
    for (const backup::Span& span : spans) {
      if (span.last >= period.first && span.last < period.last) return span.last;
    }
    return period.last;
  }
  // After a gap, the newest moment may show a cluster that was emptied, or is half restored.
  if (spans.size() == 1 && spans[0].last == catalog.end()) return spans[0].last;
  return InvalidArgument(backup::CoverageText(catalog),
                         "; it has a gap, so choose the moment with --at, or write --at latest");
}

void PrintSpans(Session& session, const backup::Catalog& catalog) {
  const uint64_t now = TimestampOfDate(session);
  const std::vector<backup::Span> spans = catalog.Spans();
  for (const backup::Span& span : spans) {
    if (session.json) {
      session.PrintJson({{"from", Concat(span.first)},
                         {"to", Concat(span.last)},
                         {"from_time", DateText(span.first)},
                         {"to_time", DateText(span.last)}});
      continue;
    }
    if (const backup::Segment* gap = catalog.GapBefore(span.first); gap && span != spans[0]) {
      const auto cause = ReadSmallFile(PosixFileSystem(), catalog.PathOf(*gap));
      session.out << "then a gap: " << session.Text(cause.value_or("the cause is unknown")) << '\n';
    }
    session.out << "covers from " << MomentText(span.first, now) << "\n         to "
                << MomentText(span.last, now) << '\n';
  }
  if (!session.json && !spans.empty() && spans.back().last < catalog.end()) {
    session.out << "the later changes, up to " << DateText(catalog.end())
                << ", cannot be restored before a new full backup is finished\n";
  }
}

// Returns what the problems of a verified catalog mean.
const char* ConsequenceOf(const backup::Catalog& catalog, size_t problems) {
  if (catalog.fulls.empty()) return "the backup cannot be restored";
  const bool lacks_only_identity = catalog.name.empty() && problems == 1;
  return lacks_only_identity ? "no data is lost, but backup --follow needs this file to continue"
                             : "only the moments above can be restored";
}

}  // namespace

ExitCode RunFollow(Session& session, const Arguments& arguments) {
  backup::FollowRequest request = {.folder = WithoutLastSlashes(arguments.directory)};
  const auto set = []<typename Time>(Time& time, std::optional<Duration> chosen) {
    if (chosen) time = std::chrono::round<Time>(*chosen);
  };
  set(request.interval, arguments.interval);
  set(request.retention.keep, arguments.keep);
  set(request.retention.full_interval, arguments.full_interval);
  set(request.hold, arguments.hold);
  Mutex mutex;
  request.on_note = [&](const std::string& text) {
    MutexLock lock(mutex);
    session.json ? session.PrintJson({{"note", text}})
                 : void(session.err << Concat("tinykv-ctl: ", text, '\n'));
    session.out.flush();
  };
  ClientOptions options = session.options;
  options.clock = &session.clock;
  session.deadline.BeginJob();
  const PrivateFiles private_files;
  return session.Fail(backup::Follow(PosixFileSystem(), options, request));
}

ExitCode RunVerifyContinuous(Session& session, const Arguments& arguments) {
  auto catalog = backup::ReadCatalog(PosixFileSystem(), WithoutLastSlashes(arguments.directory));
  if (!catalog.ok()) return session.Fail(catalog.status());
  const std::vector<absl::Status> problems = backup::VerifyCatalog(PosixFileSystem(), *catalog);
  if (!session.json) {
    session.out << catalog->folder << ": continuous backup with "
                << Counted(catalog->fulls.size(), "full backup") << '\n';
  }
  PrintSpans(session, *catalog);
  return ReportProblems(session, problems, ConsequenceOf(*catalog, problems.size()));
}

bool IsContinuousBackup(const Arguments& arguments) {
  return backup::IsContinuous(PosixFileSystem(), WithoutLastSlashes(arguments.directory));
}

absl::StatusOr<backup::Chain> OpenNamedMoment(Session& session, const Arguments& arguments,
                                              const KeySpan& range) {
  if (!arguments.bases.empty()) return InvalidArgument("--base: a continuous backup has no base");
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(const backup::Catalog catalog,
                       backup::ReadCatalog(disk, WithoutLastSlashes(arguments.directory)));
  const uint64_t now = std::max(TimestampOfDate(session), catalog.end());
  TKV_ASSIGN_OR_RETURN(const uint64_t moment, ChooseMoment(catalog, arguments.moment, now));
  const auto note = [&](const std::string& text) { session.err << "tinykv-ctl: " << text << '\n'; };
  const PrivateFiles private_files;
  TKV_ASSIGN_OR_RETURN(
      backup::Chain chain,
      backup::OpenMoment(disk, catalog, {range.start, range.end, 0, moment}, note));
  if (session.json) return chain;
  note(Concat("reading the data of ", MomentText(moment, now), ", timestamp ", moment));
  if (const backup::Manifest& full = chain.back().manifest; full.has_raw_records()) {
    note("the raw keys in the backup are those of " + DateText(full.encoding.timestamp));
  }
  return chain;
}

absl::StatusOr<Period> ParseStrictly(const std::string& text, uint64_t now) {
  TKV_ASSIGN_OR_RETURN(const Period period, ParsePeriod(text, now));
  if (period.lacks_zone && !IsLocalTimeUtc(now)) {
    return InvalidArgument(Quote(text), " names no zone, and this machine does not use UTC; write ",
                           Quote(text + " local"), " or ", Quote(text + " UTC"));
  }
  constexpr uint64_t kYear2001Ms = 1'000'000'000'000;
  if (MillisecondsOf(period.last) >= kYear2001Ms) return period;
  return InvalidArgument(Quote(text), " would be ", DateText(period.last),
                         "; write 18:03, or 5m for five minutes ago, or a timestamp of TinyKV");
}

std::string MomentText(uint64_t timestamp, uint64_t now) {
  const std::string local =
      absl::FormatTime("%H:%M:%S %Z, ", TimeOfTimestamp(timestamp), absl::LocalTimeZone());
  const uint64_t age_ms = MillisecondsOf(std::max(now, timestamp)) - MillisecondsOf(timestamp);
  return Concat(DateText(timestamp), " (", IsLocalTimeUtc(timestamp) ? "" : local,
                AgoText(age_ms / 1000), ")");
}

std::string WithoutLastSlashes(std::string folder) {
  while (folder.size() > 1 && folder.ends_with('/')) folder.pop_back();
  return folder;
}

}  // namespace tinykv::ctl
