#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_format.h"
#include "clients/ctl/additions.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/key_access.h"
#include "clients/ctl/load/pair_file.h"
#include "clients/ctl/progress_bar.h"
#include "common/base/status.h"
#include "common/env/file_system.h"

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

nlohmann::ordered_json SumsJson(const Sums& sums) {
  return {{"records", sums.records}, {"bytes", sums.bytes}, {"seconds", sums.seconds}};
}

void PrintSums(Session& session, std::string_view verb, const Sums& sums) {
  if (session.json) return session.PrintJson(SumsJson(sums));
  session.err << TransferText(verb, sums.records, sums.bytes, sums.seconds);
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
  FileOptions options = arguments.file_options;
  options.drops_leases = arguments.without.ttl;
  absl::Status status;
  if (arguments.verify_dump != nullptr && arguments.checks_first && arguments.file != "-") {
    const absl::StatusOr<bool> is_dump = arguments.verify_dump(arguments.file, session.err);
    status = is_dump.status();
    if (is_dump.value_or(false) && options.format.empty()) options.format = "dump";
  }
  PairFile file(in, name, std::move(options), session.err);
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
    // The last line gets its end only when the next page has arrived. So if the dump fails or is
    // killed, load refuses what it has written to a pipe.
    if (sums->records > 0) out << '\n';
    if (!out.write(lines.data(), std::ssize(lines) - 1).flush())
      return ErrnoStatus("write", name, errno);
    sums->records += page.size();
    sums->bytes += lines.size();
    bar.Update(sums->records, sums->bytes);
  }
  if (sums->records > 0) out << '\n';
  if (!out.flush()) return ErrnoStatus("write", name, errno);
  return absl::OkStatus();
}

// Returns whether `path` names an open file of a process, as /proc/self/fd/1 does.
bool IsDescriptor(const std::filesystem::path& path) {
  return path.native().starts_with("/proc/") && path.parent_path().filename() == "fd";
}

// Returns the file to which `name` leads, which need not exist. Stops at an open file of a process,
// because that process would not see a new file of the same name.
absl::StatusOr<std::filesystem::path> FollowLinks(const std::string& name) {
  constexpr int kLinksMax = 40;  // as in Linux
  struct stat file = {};
  // Linux refuses to follow some links of other users, for example in /tmp.
  if (stat(name.c_str(), &file) != 0 && errno != ENOENT) return ErrnoStatus("open", name, errno);
  std::error_code error;
  std::filesystem::path path = std::filesystem::absolute(name, error);
  for (int links = 0; !error && links <= kLinksMax; ++links) {
    path = std::filesystem::canonical(path.parent_path(), error) / path.filename();
    if (error) break;
    if (IsDescriptor(path)) return path;
    const bool exists = lstat(path.c_str(), &file) == 0;
    if (!exists && errno != ENOENT) return ErrnoStatus("open", name, errno);
    if (!exists || !S_ISLNK(file.st_mode)) return path;
    path = path.parent_path() / std::filesystem::read_symlink(path, error);
  }
  return ErrnoStatus("open", name, error ? error.value() : ELOOP);
}

using DumpWriter = absl::FunctionRef<absl::Status(std::ostream&)>;

absl::Status AppendDump(const std::string& path, DumpWriter write) {
  std::ofstream file(path, std::ios::binary | std::ios::app);
  return file ? write(file) : ErrnoStatus("open", path, errno);
}

// Dumps to a draft, and renames it at the end. So after a failure or a power loss, `path` has
// either its old content or the whole new one.
absl::Status DumpToFile(const std::string& path, const Arguments& arguments, DumpWriter write,
                        const Sums& sums) {
  struct stat old = {};
  const bool exists = stat(path.c_str(), &old) == 0;
  if (!exists && errno != ENOENT) return ErrnoStatus("open", path, errno);
  // Write directly to a device or a pipe, because a rename would replace it.
  if (IsDescriptor(path) || (exists && !S_ISREG(old.st_mode))) return AppendDump(path, write);
  std::string draft = Concat(path, ".XXXXXX.tmp");
  const int file = mkostemps(draft.data(), sizeof(".tmp") - 1, O_CLOEXEC);  // has the mode 0600
  if (file < 0) return ErrnoStatus("create a file beside", path, errno);
  const absl::Cleanup tidy = [&] {
    close(file);
    unlink(draft.c_str());  // It no longer exists after a success.
  };
  TKV_RETURN_IF_ERROR(AppendDump(draft, write));
  // An empty cluster may have replaced a lost one, and the old dump may be all that is left.
  if (sums.records == 0 && old.st_size > 0) {
    return FailedPrecondition("there are no keys to dump, and ", path,
                              " is not empty; to replace it with an empty dump, delete it first");
  }
  // A file system without modes shows the same one for all files, and may refuse to change it.
  const mode_t mode = (old.st_mode & 0666) | 0600;
  struct stat written = {};
  if (fstat(file, &written) != 0 ||
      (exists && (written.st_mode & 0666) != mode && fchmod(file, mode) != 0))
    return ErrnoStatus("chmod", draft, errno);
  if (fsync(file) != 0) return ErrnoStatus("sync", draft, errno);
  const auto rename = [&]() -> absl::Status {
    TKV_RETURN_IF_ERROR(PosixFileSystem().Rename(draft, path));
    return PosixFileSystem().SyncDirectory(DirectoryOf(path));
  };
  return arguments.publish_dump != nullptr
             ? arguments.publish_dump(draft, path, sums.records, rename)
             : rename();
}

}  // namespace

std::string TransferText(std::string_view verb, uint64_t records, uint64_t bytes, double seconds) {
  const double rate = seconds > 0 ? static_cast<double>(records) / seconds : 0;
  return Concat(verb, " ", WithThousands(records), " records (",
                BytesText(static_cast<double>(bytes)), absl::StrFormat(") in %.1f s, ", seconds),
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
  if (status.ok() && sums.records == 0 && arguments.file == "-") {
    return session.Fail(
        InvalidArgument(
            "standard input has no records; the command that writes it may have failed"),
        SumsJson(sums));
  }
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
  PrintSums(session, "loaded", sums);
  return ExitCode::kOk;
}

ExitCode RunDump(Session& session, const Arguments& arguments) {
  std::unique_ptr<KeyAccess> keys;
  const auto check = session.additions.check_dump;
  std::string left_out;
  const auto scan = [&](const KeySpan& range) -> absl::StatusOr<KeyAccess::PageSource> {
    session.deadline.SkipLocalWork();  // A named pipe may have had no reader yet.
    TKV_ASSIGN_OR_RETURN(keys, OpenKeys(session, arguments));
    session.deadline.BeginJob();
    if (check != nullptr) {
      TKV_RETURN_IF_ERROR(check(session, arguments, range));
    } else {
      left_out = keys->column_family() ? "times to live, and the other column families (--cf)"
                                       : "older versions, and raw keys (--cf)";
    }
    TKV_RETURN_IF_ERROR(keys->HoldForDump());
    return keys->Scan(range.start, range.end, kDumpPagePairs);
  };
  return DumpPages(session, arguments, scan, left_out);
}

ExitCode DumpPages(Session& session, const Arguments& arguments, Scanner scan,
                   const std::string& left_out) {
  const Duration start = session.clock.Now();
  absl::StatusOr<std::filesystem::path> path = std::filesystem::path("/proc/self/fd/1");
  if (arguments.file != "-") path = FollowLinks(arguments.file);
  if (!path.ok()) return session.Fail(path.status());
  const bool to_out = IsDescriptor(*path) && path->filename() == "1";
  if (to_out && session.json) {
    return session.Fail(
        InvalidArgument("a dump to standard output is not JSON; name a FILE, or use scan"));
  }
  Sums sums;
  const auto write = [&](std::ostream& out) { return Dump(session, arguments, scan, out, &sums); };
  const absl::Status status =
      to_out ? write(session.out) : DumpToFile(*path, arguments, write, sums);
  sums.seconds = SecondsSince(start, session.clock);
  if (!status.ok()) {
    const std::string rest =
        sums.records == 0 ? "" : Concat("; the dump has failed after ", sums.records, " records");
    return session.Fail(MakeStatus(status.code(), Concat(MessageOf(status), rest)), SumsJson(sums));
  }
  PrintSums(session, "dumped", sums);
  if (!session.json && !left_out.empty()) session.err << "the dump leaves out " << left_out << '\n';
  return ExitCode::kOk;
}

}  // namespace tinykv::ctl
