#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "common/base/status.h"
#include "common/env/file_system.h"
#include "tools/ctl/commands.h"
#include "tools/ctl/key_access.h"
#include "tools/ctl/progress_bar.h"

namespace tinykv::ctl {
namespace {

constexpr uint32_t kDumpPagePairs = 1024;

// Sums holds the totals of a transfer and its duration.
struct Sums {
  uint64_t records = 0;
  uint64_t bytes = 0;
  double seconds = 0;
};

double SecondsSince(Duration start, const Clock& clock) {
  return std::chrono::duration<double>(clock.Now() - start).count();
}

// Returns a text like "loaded 12,345 records (1.2 MB) in 3.4 s, 3,631/s".
std::string SumsText(std::string_view verb, const Sums& sums) {
  char seconds[32];
  std::snprintf(seconds, sizeof(seconds), "%.1f", sums.seconds);
  const double rate = sums.seconds > 0 ? static_cast<double>(sums.records) / sums.seconds : 0;
  return Concat(verb, " ", WithThousands(sums.records), " records (",
                BytesText(static_cast<double>(sums.bytes)), ") in ", seconds, " s, ",
                WithThousands(static_cast<uint64_t>(rate)), "/s\n");
}

nlohmann::ordered_json SumsJson(const Sums& sums) {
  return {{"records", sums.records}, {"bytes", sums.bytes}, {"seconds", sums.seconds}};
}

uint64_t FileBytes(const std::string& path) {
  struct stat file = {};
  return stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) ? file.st_size : 0;
}

absl::Status Load(Session& session, const Arguments& arguments, std::istream& in, Sums* sums) {
  const std::string name = arguments.file == "-" ? "standard input" : arguments.file;
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  ProgressBar bar("load", session.err, session.clock, session.show_progress);
  bar.SetBytesTotal(FileBytes(arguments.file));
  uint64_t number = 0;
  const auto next_pair = [&]() -> absl::StatusOr<std::optional<KeyValue>> {
    std::string line;
    if (!std::getline(in, line)) {
      if (in.bad()) return ErrnoStatus("read", name, errno);
      return std::nullopt;
    }
    ++number;
    sums->bytes += line.size() + 1;
    absl::StatusOr<KeyValue> pair = ParseTsvLine(line);
    if (!pair.ok()) return Annotate(pair.status(), Concat(name, ":", number));
    return *std::move(pair);
  };
  return keys->Load(next_pair, [&](uint64_t acknowledged) {
    sums->records = acknowledged;
    bar.Update(acknowledged, sums->bytes);
  });
}

absl::Status Dump(Session& session, const Arguments& arguments, std::ostream& out, Sums* sums) {
  const std::string name = arguments.file == "-" ? "standard output" : arguments.file;
  TKV_ASSIGN_OR_RETURN(const std::string start, BytesOfText(arguments.start, arguments.form()));
  TKV_ASSIGN_OR_RETURN(const std::string end, BytesOfText(arguments.end, arguments.form()));
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  TKV_ASSIGN_OR_RETURN(KeyAccess::PageSource next, keys->Scan(start, end, kDumpPagePairs));
  ProgressBar bar("dump", session.err, session.clock, session.show_progress);
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, next());
    if (page.empty()) break;
    std::string lines;
    for (const KeyValue& pair : page) lines += TsvLine(pair);
    if (!(out << lines)) return ErrnoStatus("write", name, errno);
    sums->records += page.size();
    sums->bytes += lines.size();
    bar.Update(sums->records, sums->bytes);
  }
  if (!out.flush()) return ErrnoStatus("write", name, errno);
  return absl::OkStatus();
}

// Renames a file. After a power loss, `to` has either its old content or the whole new one.
absl::Status RenameDurably(const std::string& from, const std::string& to) {
  const int file = open(from.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return ErrnoStatus("open", from, errno);
  const int error = fsync(file) == 0 ? 0 : errno;
  close(file);
  if (error != 0) return ErrnoStatus("sync", from, error);
  TKV_RETURN_IF_ERROR(PosixFileSystem().Rename(from, to));
  return PosixFileSystem().SyncDirectory(DirectoryOf(to));
}

// Dumps to a temporary file, and renames it at the end. So a failed dump does not destroy an
// earlier one.
absl::Status DumpToFile(Session& session, const Arguments& arguments, Sums* sums) {
  const std::string& path = arguments.file;
  struct stat old = {};
  // Write directly to a device or a pipe, because a rename would replace it.
  const bool is_special = stat(path.c_str(), &old) == 0 && !S_ISREG(old.st_mode);
  const std::string written = is_special ? path : Concat(path, ".tmp");
  std::ofstream file(written, std::ios::binary);
  if (!file) return ErrnoStatus("open", written, errno);
  absl::Status status = Dump(session, arguments, file, sums);
  if (is_special) return status;
  if (status.ok()) status = RenameDurably(written, path);
  if (!status.ok()) std::remove(written.c_str());
  return status;
}

}  // namespace

ExitCode RunLoad(Session& session, const Arguments& arguments) {
  const Duration start = session.clock.Now();
  std::ifstream file;
  if (arguments.file != "-") {
    file.open(arguments.file, std::ios::binary);
    if (!file) return session.Fail(ErrnoStatus("open", arguments.file, errno));
  } else if (session.in == nullptr) {
    return session.Fail(InvalidArgument("standard input has the commands; load needs a FILE here"));
  }
  Sums sums;
  const absl::Status status =
      Load(session, arguments, arguments.file == "-" ? *session.in : file, &sums);
  sums.seconds = SecondsSince(start, session.clock);
  if (!status.ok()) {
    const std::string rest = Concat("; ", sums.records,
                                    " records were acknowledged before the load stopped, and to "
                                    "load them again does no harm");
    return session.Fail(MakeStatus(status.code(), Concat(MessageOf(status), rest)), SumsJson(sums));
  }
  if (session.json) {
    session.PrintJson(SumsJson(sums));
  } else {
    session.err << SumsText("loaded", sums);
  }
  return ExitCode::kOk;
}

ExitCode RunDump(Session& session, const Arguments& arguments) {
  const Duration start = session.clock.Now();
  const bool to_out = arguments.file == "-";
  if (to_out && session.json) {
    return session.Fail(InvalidArgument(
        "a dump to standard output is not JSON; name a FILE, or use scan --limit 0"));
  }
  Sums sums;
  const absl::Status status =
      to_out ? Dump(session, arguments, session.out, &sums) : DumpToFile(session, arguments, &sums);
  sums.seconds = SecondsSince(start, session.clock);
  if (!status.ok()) {
    const std::string rest = Concat("; the dump has failed after ", sums.records, " records");
    return session.Fail(MakeStatus(status.code(), Concat(MessageOf(status), rest)), SumsJson(sums));
  }
  if (session.json) {
    session.PrintJson(SumsJson(sums));
  } else {
    session.err << SumsText("dumped", sums);
  }
  return ExitCode::kOk;
}

}  // namespace tinykv::ctl
