#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <utility>

#include <nlohmann/json.hpp>

#include "clients/ctl/commands.h"
#include "clients/ctl/key_access.h"
#include "clients/ctl/time_text.h"
#include "common/base/status.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

constexpr uint64_t kPagePairsMax = 256;
constexpr uint32_t kRangePagePairs = 1000;

absl::StatusOr<std::string> ReadAll(std::istream& in, std::string_view name) {
  std::string bytes;
  std::array<char, 1 << 16> buffer;
  do {
    in.read(buffer.data(), buffer.size());
    bytes.append(buffer.data(), static_cast<size_t>(in.gcount()));
    if (bytes.size() > kValueBytesMax) {
      return InvalidArgument(
          name,
          " has more than 16 MiB, the limit of a request; by default, a value may have 8 MiB");
    }
  } while (in.good());
  if (in.bad() || std::ferror(stdin) != 0) return ErrnoStatus("read", name, errno);
  return bytes;
}

absl::StatusOr<std::string> ReadValueFile(Session& session, const std::string& path) {
  if (path == "-") {
    if (session.in == nullptr) {
      return InvalidArgument("standard input has the commands; it cannot have a value, too");
    }
    return ReadAll(*session.in, "standard input");
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) return ErrnoStatus("open", path, errno);
  return ReadAll(file, path);
}

absl::StatusOr<std::string> ValueToPut(Session& session, const Arguments& arguments) {
  if (!arguments.value_file.empty()) return ReadValueFile(session, arguments.value_file);
  if (!arguments.value) return InvalidArgument("put needs a VALUE or a --value-file");
  if (*arguments.value == "-" && !arguments.literal) return ReadValueFile(session, "-");
  return BytesOfText(*arguments.value, arguments.form());
}

absl::Status WriteValueFile(const std::string& path, std::string_view value) {
  std::ofstream file(path, std::ios::binary);
  if (!file) return ErrnoStatus("open", path, errno);
  if (!(file << value).flush()) return ErrnoStatus("write", path, errno);
  return absl::OkStatus();
}

// Returns the first members of the object that --json prints for a key.
Json ObjectOfKey(const Session& session, const KeyAccess& keys, const std::string& key) {
  Json object = {{"key", session.Text(key)}};
  if (const auto column_family = keys.column_family()) object["cf"] = NameOf(*column_family);
  return object;
}

// Prints a value. `object` describes its key.
absl::Status PrintValue(Session& session, const Arguments& arguments, Json object,
                        const std::string& value) {
  const bool to_out = arguments.value_file == "-";
  const bool to_file = !arguments.value_file.empty() && !to_out;
  if (to_out && session.json) {
    return InvalidArgument("--value-file - and --json both want standard output");
  }
  if (to_file) TKV_RETURN_IF_ERROR(WriteValueFile(arguments.value_file, value));
  if (session.json) {
    object["found"] = true;
    if (!to_file) object["value"] = session.Text(value);
    session.PrintJson(object);
  } else if (to_out) {
    session.out << value;
  } else if (!to_file) {
    session.out << session.Text(value, arguments.form()) << '\n';
  }
  return absl::OkStatus();
}

void PrintMismatch(Session& session, const Arguments& arguments, Json object,
                   const std::optional<std::string>& found) {
  if (session.json) {
    object["ok"] = false;
    if (found) object["value"] = session.Text(*found);
    session.PrintJson(object);
  } else if (found) {
    session.err << "not written: the value is " << session.Text(*found, arguments.form()) << '\n';
  } else {
    session.err << "not written: the key does not exist\n";
  }
}

// Puts `value`, or deletes the key if it is nullopt.
absl::StatusOr<ExitCode> WriteKey(Session& session, const Arguments& arguments,
                                  std::optional<std::string> value) {
  TKV_ASSIGN_OR_RETURN(const std::string key, BytesOfText(arguments.key, arguments.form()));
  KeyWrite write = {.swap = {.next = std::move(value), .ttl = arguments.ttl_seconds()},
                    .is_conditional = arguments.expected_value || arguments.expects_missing};
  if (arguments.expected_value) {
    TKV_ASSIGN_OR_RETURN(write.swap.expected,
                         BytesOfText(*arguments.expected_value, arguments.form()));
  }
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  TKV_ASSIGN_OR_RETURN(const Written written, keys->Write(key, write));
  if (!written.is_done) {
    PrintMismatch(session, arguments, ObjectOfKey(session, *keys, key), written.found);
    return ExitCode::kNotFound;
  }
  const uint64_t committed = written.committed;
  const bool is_raw = committed == 0;
  if (session.json) {
    Json object = ObjectOfKey(session, *keys, key);
    if (is_raw) {
      object["ok"] = true;
    } else {
      object["committed"] = Concat(committed);
    }
    session.PrintJson(object);
  } else {
    session.out << (is_raw ? "ok" : Concat("committed at ", TimeOfDay(committed))) << '\n';
  }
  return ExitCode::kOk;
}

// Prints one page of a scan. `left` is the number of pairs that the user still wants. Returns false
// if the page has more, and says so, or if the output has failed.
bool PrintPage(Session& session, const Arguments& arguments, const std::vector<KeyValue>& page,
               uint64_t& left) {
  for (const KeyValue& pair : page) {
    if (left-- == 0) {
      session.NoteMore();
      return false;
    }
    if (session.json) {
      Json object = {{"key", session.Text(pair.key)}};
      if (!arguments.keys_only) object["value"] = session.Text(pair.value);
      session.PrintJson(object);
      continue;
    }
    session.out << session.KeyText(pair.key, arguments.form());
    if (!arguments.keys_only) session.out << '\t' << session.Text(pair.value, arguments.form());
    session.out << '\n';
  }
  return session.out.good();
}

// Counts the keys of a range, and perhaps deletes them.
absl::Status VisitRange(Session& session, const Arguments& arguments, bool deletes,
                        uint64_t& count) {
  TKV_ASSIGN_OR_RETURN(const KeySpan range,
                       arguments.RangeFrom(deletes ? arguments.key : arguments.start));
  if (deletes && range.start.empty()) return InvalidArgument("the key is empty");
  if (deletes && !range.end.empty() && range.end < range.start)
    return InvalidArgument("--end is before the first key");
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  keys->SkipValues();
  session.deadline.BeginJob();
  TKV_ASSIGN_OR_RETURN(KeyAccess::PageSource next,
                       keys->Scan(range.start, range.end, kRangePagePairs));
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, next());
    if (page.empty()) return absl::OkStatus();
    if (deletes) TKV_RETURN_IF_ERROR(keys->DeleteAll(page));
    count += page.size();
  }
}

ExitCode RunOnRange(Session& session, const Arguments& arguments, bool deletes) {
  uint64_t count = 0;
  absl::Status status = VisitRange(session, arguments, deletes, count);
  if (deletes && count > 0)
    status = Annotate(status, Concat("stopped after deleting ", Counted(count, "key")));
  return session.Report(status, deletes ? "deleted" : "count", count,
                        deletes ? Concat("deleted ", Counted(count, "key")) : Concat(count));
}

}  // namespace

absl::StatusOr<ExitCode> RunGet(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const std::string key, BytesOfText(arguments.key, arguments.form()));
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> value, keys->Get(key));
  Json object = ObjectOfKey(session, *keys, key);
  if (value) {
    TKV_RETURN_IF_ERROR(PrintValue(session, arguments, std::move(object), *value));
    return ExitCode::kOk;
  }
  if (session.json) {
    object["found"] = false;
    session.PrintJson(object);
  } else {
    session.err << "not found\n";
  }
  return ExitCode::kNotFound;
}

absl::StatusOr<ExitCode> RunPut(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(std::string value, ValueToPut(session, arguments));
  session.deadline.SkipLocalWork();
  return WriteKey(session, arguments, std::move(value));
}

absl::StatusOr<ExitCode> RunDelete(Session& session, const Arguments& arguments) {
  if (arguments.is_prefix || !arguments.end.empty())
    return RunOnRange(session, arguments, /*deletes=*/true);
  return WriteKey(session, arguments, std::nullopt);
}

absl::StatusOr<ExitCode> RunTtl(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const std::string key, BytesOfText(arguments.key, arguments.form()));
  TKV_ASSIGN_OR_RETURN(const ColumnFamily column_family, arguments.column_family());
  TKV_ASSIGN_OR_RETURN(const auto ttl, session.client.GetTtl(key, column_family));
  if (session.json) {
    Json object = {{"key", session.Text(key)}, {"found", ttl.has_value()}};
    if (ttl) object["ttl_seconds"] = ttl->count();
    session.PrintJson(object);
  } else if (ttl) {
    session.out << (ttl->count() == 0 ? "never" : Concat(ttl->count())) << '\n';
  } else {
    session.err << "not found\n";
  }
  return ttl ? ExitCode::kOk : ExitCode::kNotFound;
}

absl::StatusOr<ExitCode> RunScan(Session& session, const Arguments& arguments) {
  if (arguments.counts) return RunOnRange(session, arguments, /*deletes=*/false);
  TKV_ASSIGN_OR_RETURN(const KeySpan range, arguments.RangeFrom(arguments.start));
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  if (arguments.keys_only) keys->SkipValues();
  uint64_t left = session.LimitOf(arguments.limit);
  // Request one more pair than the limit, to find out whether there are more.
  const auto page_pairs = static_cast<uint32_t>(std::min(left, kPagePairsMax - 1) + 1);
  TKV_ASSIGN_OR_RETURN(KeyAccess::PageSource next, keys->Scan(range.start, range.end, page_pairs));
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, next());
    if (page.empty() || !PrintPage(session, arguments, page, left)) return ExitCode::kOk;
    session.deadline.BeginJob();
  }
}

}  // namespace tinykv::ctl
