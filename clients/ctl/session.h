// Session contains what the commands of tinykv-ctl use: a client, and streams for input and output.
#pragma once

#include <cstdint>
#include <istream>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "clients/ctl/command_deadline.h"
#include "clients/ctl/text_format.h"
#include "common/base/tuple_text.h"
#include "common/client/raw_client.h"
#include "common/env/clock.h"

namespace tinykv {
class Database;
}

namespace tinykv::ctl {

struct Additions;

// ExitCode is the result of a command and the exit status of the program. `tinykv-ctl cluster`
// returns kNotFound if a store does not answer or has stopped, or if a region has no leader.
enum class ExitCode { kOk = 0, kNotFound = 1, kError = 2 };

// Session is passed to every command. Thread-safety: none.
struct Session {
  const Additions& additions;
  RawClient& client;
  const ClientOptions& options;  // the options of `client`
  const Clock& clock;
  CommandDeadline& deadline;  // `options` refer to it

  // Results go to `out`. With `json`, they are JSON objects, one per line, and errors go there too.
  // Without `json`, results are text, and errors go to `err`.
  std::ostream& out;
  std::ostream& err;
  bool json = false;

  // The argument "-" reads from this stream. It is null in an interactive session, which reads its
  // commands from standard input.
  std::istream* in = nullptr;

  // This enables progress bars on `err`.
  bool show_progress = false;

  // The result of HasTransactions(), as soon as it is known.
  std::optional<bool> has_transactions = std::nullopt;

  // If this is set, results contain printable UTF-8 without escapes.
  bool prints_utf8 = false;

  // If this is set, a person reads the results on a terminal, so lists have a default limit.
  bool shortens_lists = false;

  // Returns why the cluster does not answer, or "". Fail() prints this first. It may be null.
  std::string (*explain)(const Session&) = nullptr;

  // These describe the first call of a command, which finds out what kind of server answers.
  std::vector<std::string> silent_addresses = {};
  absl::Status first_error = {};

  // Commands on data keep these for the next one, because clients learn which servers answer.
  std::shared_ptr<Session> redirected = nullptr;  // has better addresses than `options`
  std::shared_ptr<Database> database = nullptr;

  // Returns the same session with other servers.
  Session With(RawClient& other, const ClientOptions& other_options) const {
    return {additions,     other, other_options, clock,          deadline, out, err, json, in,
            show_progress, {},    prints_utf8,   shortens_lists, explain};
  }

  // Returns how many rows a list may have, given the option --limit.
  uint64_t LimitOf(std::optional<uint64_t> limit) const;
  // Tells the user that a list has ended at its limit.
  void NoteMore();

  // Returns a value as a result shows it, or a key for JSON.
  std::string Text(std::string_view bytes, TextForm form = TextForm::kEscaped) const {
    return prints_utf8 && form == TextForm::kEscaped ? ReadableText(bytes)
                                                     : TextOfBytes(bytes, form);
  }

  // Returns a key as a result in text shows it. Puts it between `quotes`, unless it is a tuple.
  std::string KeyText(std::string_view key, TextForm form = TextForm::kEscaped,
                      std::string_view quotes = "") const {
    const auto tuple = form == TextForm::kEscaped
                           ? TupleText(key, {.escape = prints_utf8 ? &ReadableText : &Escape})
                           : std::nullopt;
    return tuple ? *tuple : Concat(quotes, Text(key, form), quotes);
  }

  // Returns whether the cluster stores transactions, and not raw keys. Asks a store at the first
  // call. Errors: those of RawClient.
  absl::StatusOr<bool> HasTransactions();

  // Prints `object` in one line. Replaces invalid UTF-8, which can occur only in messages.
  void PrintJson(const nlohmann::ordered_json& object);

  // Prints the result of a command that changes something, such as the "region" with this id.
  // After a success, prints `text` unless `json` is set.
  ExitCode Report(const absl::Status& status, const char* kind, uint64_t id,
                  std::string_view text = "ok");

  // Reports `status` and returns kError. `details` are additional members of the JSON object,
  // before "error" and "code". REQUIRES: !status.ok().
  ExitCode Fail(const absl::Status& status);
  ExitCode Fail(const absl::Status& status, nlohmann::ordered_json details);
};

// Returns what to do if `error` suggests that TLS has failed, and otherwise "".
std::string AdviceOnTls(const absl::Status& error);

}  // namespace tinykv::ctl
