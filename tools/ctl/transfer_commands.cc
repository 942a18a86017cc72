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
#include "tools/ctl/load/pair_file.h"
#include "tools/ctl/progress_bar.h"

namespace tinykv::ctl {
namespace {

constexpr uint32_t kDumpPagePairs = 1024;

// Sums holds the totals of a transfer and its duration.
struct Sums {
  uint64_t records = 0;
  uint64_t bytes = 0;
  double seconds = 0;
  bool is_untouched = false;  // A load has failed before its first write.
};

double SecondsSince(Duration start, const Clock& clock) {
  return std::chrono::duration<double>(clock.Now() - start).count();
}

std::string SumsText(std::string_view verb, const Sums& sums) {
  return TransferText(verb, sums.records, sums.bytes, sums.seconds);
}

nlohmann::ordered_json SumsJson(const Sums& sums) {
  return {{"records", sums.records}, {"bytes", sums.bytes}, {"seconds", sums.seconds}};
}

uint64_t FileBytes(const std::string& path) {
  struct stat file = {};
  return stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) ? file.st_size : 0;
}

// Largest is the record of a file with the largest key, or with the largest value.
struct Largest {
  KeyValue pair = {};
  uint64_t line = 0;
};

// Reads the whole file. Returns the records that may exceed a limit of the stores, the worst first.
absl::StatusOr<std::vector<Largest>> CheckFile(PairFile& file) {
  constexpr size_t kUsualKeyBytesMax = 4 << 10;
  constexpr size_t kHarmlessBytes = 128;
  Largest key;
  Largest value;
  TKV_RETURN_IF_ERROR(file.Read([&](const KeyValue& pair) {
    if (pair.key.size() > std::max(kHarmlessBytes, key.pair.key.size())) key = {pair, file.line()};
    if (pair.value.size() > std::max(kHarmlessBytes, value.pair.value.size()))
      value = {pair, file.line()};
    return absl::OkStatus();
  }));
  std::vector<Largest> largest = {value, key};
  if (key.pair.key.size() > kUsualKeyBytesMax) std::swap(largest[0], largest[1]);
  std::erase_if(largest, [](const Largest& one) { return one.line == 0; });
  return largest;
}

absl::Status Load(Session& session, const Arguments& arguments, std::istream& in, Sums* sums) {
  const std::string name = arguments.file == "-" ? "standard input" : arguments.file;
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  session.deadline.BeginJob();
  PairFile file(in, name, arguments.file_options, session.err);
  absl::Status status;
  if (arguments.verify_dump != nullptr && arguments.checks_first && arguments.file != "-")
    status = arguments.verify_dump(arguments.file, session.err);
  if (status.ok()) status = file.Open();
  if (status.ok() && arguments.checks_first) {
    const auto largest = CheckFile(file);
    status = largest.status();
    // Only the stores know their limits. So they get the largest records before all others.
    for (const auto& [pair, line] : largest.value_or(std::vector<Largest>())) {
      const auto written = keys->Write(pair.key, {.swap = {.next = pair.value}});
      if (!written.ok()) return Annotate(written.status(), Concat(name, ":", line));
      ++sums->records;
    }
  }
  sums->is_untouched = !status.ok();
  TKV_RETURN_IF_ERROR(status);
  ProgressBar bar("load", session.err, session.clock, session.show_progress);
  bar.SetBytesTotal(FileBytes(arguments.file));
  return keys->Load([&](KeyAccess::PairSink put) { return file.Read(put, /*is_last=*/true); },
                    [&](uint64_t acknowledged) {
                      sums->records = acknowledged;
                      sums->bytes = file.bytes();
                      bar.Update(acknowledged, sums->bytes);
                    });
}

using Scanner = absl::FunctionRef<absl::StatusOr<KeyAccess::PageSource>(const KeySpan&)>;

absl::Status Dump(Session& session, const Arguments& arguments, Scanner scan, std::ostream& out,
                  Sums* sums) {
  const std::string name = arguments.file == "-" ? "standard output" : arguments.file;
  TKV_ASSIGN_OR_RETURN(const KeySpan range, arguments.RangeFrom(arguments.start));
  TKV_ASSIGN_OR_RETURN(KeyAccess::PageSource next, scan(range));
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

// Creates an empty file that its owner may write, and that never had other rights than `mode`.
absl::Status CreateWithMode(const std::string& path, mode_t mode) {
  unlink(path.c_str());
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode | 0600);
  if (file < 0) return ErrnoStatus("open", path, errno);
  close(file);
  return absl::OkStatus();
}

// Dumps to a temporary file, and renames it at the end. So a failed dump does not destroy an
// earlier one.
absl::Status DumpToFile(Session& session, const Arguments& arguments, Scanner scan, Sums* sums) {
  const std::string& path = arguments.file;
  struct stat old = {};
  // Write directly to a device or a pipe, because a rename would replace it.
  const bool is_special = stat(path.c_str(), &old) == 0 && !S_ISREG(old.st_mode);
  const std::string written = is_special ? path : Concat(path, ".tmp");
  if (!is_special)
    TKV_RETURN_IF_ERROR(CreateWithMode(written, S_ISREG(old.st_mode) ? old.st_mode & 0666 : 0600));
  std::ofstream file(written, std::ios::binary);
  if (!file) return ErrnoStatus("open", written, errno);
  absl::Status status = Dump(session, arguments, scan, file, sums);
  if (is_special) return status;
  const auto rename = [&] { return RenameDurably(written, path); };
  if (status.ok()) {
    status = arguments.publish_dump != nullptr
                 ? arguments.publish_dump(written, path, sums->records, rename)
                 : rename();
  }
  if (!status.ok()) std::remove(written.c_str());
  return status;
}

}  // namespace

std::string TransferText(std::string_view verb, uint64_t records, uint64_t bytes, double seconds) {
  char time[32];
  std::snprintf(time, sizeof(time), "%.1f", seconds);
  const double rate = seconds > 0 ? static_cast<double>(records) / seconds : 0;
  return Concat(verb, " ", WithThousands(records), " records (",
                BytesText(static_cast<double>(bytes)), ") in ", time, " s, ",
                WithThousands(static_cast<uint64_t>(rate)), "/s\n");
}

ExitCode RunLoad(Session& session, const Arguments& arguments) {
  const Duration start = session.clock.Now();
  std::ifstream file;
  if (arguments.file != "-") {
    file.open(arguments.file, std::ios::binary);
    if (!file) return session.Fail(ErrnoStatus("open", arguments.file, errno));
  } else if (session.in == nullptr) {
    return session.Fail(InvalidArgument("standard input has the commands; load needs a FILE here"));
  }
  session.deadline.SkipLocalWork();
  Sums sums;
  const absl::Status status =
      Load(session, arguments, arguments.file == "-" ? *session.in : file, &sums);
  sums.seconds = SecondsSince(start, session.clock);
  if (!status.ok()) {
    const std::string rest =
        sums.is_untouched ? "; nothing was written"
                          : Concat("; ", sums.records,
                                   " records were acknowledged before the load stopped, and to "
                                   "load them again does no harm");
    // Such a remark is only about the last request.
    std::string_view message = MessageOf(status);
    constexpr std::string_view kRemark = "; nothing was written";
    if (message.ends_with(kRemark)) message.remove_suffix(kRemark.size());
    return session.Fail(WithMessage(status, Concat(message, rest)), SumsJson(sums));
  }
  if (session.json) {
    session.PrintJson(SumsJson(sums));
  } else {
    session.err << SumsText("loaded", sums);
  }
  return ExitCode::kOk;
}

ExitCode RunDump(Session& session, const Arguments& arguments) {
  std::unique_ptr<KeyAccess> keys;
  std::string left_out = "older versions, and raw keys (--cf)";
  const auto scan = [&](const KeySpan& range) -> absl::StatusOr<KeyAccess::PageSource> {
    session.deadline.SkipLocalWork();  // A named pipe may have had no reader yet.
    TKV_ASSIGN_OR_RETURN(keys, OpenKeys(session, arguments));
    session.deadline.BeginJob();
    if (keys->column_family()) left_out = "times to live, and the other column families (--cf)";
    TKV_RETURN_IF_ERROR(keys->HoldForDump());
    return keys->Scan(range.start, range.end, kDumpPagePairs);
  };
  const ExitCode code = DumpPages(session, arguments, scan, left_out);
  // Hand-outs have neither the sums of dumps nor this command.
  if (code == ExitCode::kOk && !session.json && arguments.publish_dump != nullptr)
    session.err << "backup --to FOLDER keeps all current data, and is restored faster\n";
  return code;
}

ExitCode DumpPages(Session& session, const Arguments& arguments, Scanner scan,
                   const std::string& left_out) {
  const Duration start = session.clock.Now();
  const bool to_out = arguments.file == "-";
  if (to_out && session.json) {
    return session.Fail(InvalidArgument(
        "a dump to standard output is not JSON; name a FILE, or use scan --limit 0"));
  }
  Sums sums;
  const absl::Status status = to_out ? Dump(session, arguments, scan, session.out, &sums)
                                     : DumpToFile(session, arguments, scan, &sums);
  sums.seconds = SecondsSince(start, session.clock);
  if (!status.ok()) {
    const std::string rest = Concat("; the dump has failed after ", sums.records, " records");
    return session.Fail(MakeStatus(status.code(), Concat(MessageOf(status), rest)), SumsJson(sums));
  }
  if (session.json) {
    session.PrintJson(SumsJson(sums));
  } else {
    session.err << SumsText("dumped", sums) << "the dump leaves out " << left_out << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace tinykv::ctl
