// This is the interactive session of tinykv-ctl, which reads commands line by line. It starts if
// the program is called without a command.
//
// Blanks separate the words of a line. Double quotes keep blanks in a word ("a b"), and "" is an
// empty value. The escape \" does not end the quotes. It stays in the word, because
// text_format.h decodes all escapes later. The commands are the same as on the command line.
#pragma once

#include <functional>
#include <istream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "clients/ctl/session.h"

namespace tinykv::ctl {

// A LineSource returns the next line without its newline, or nullopt at the end of the input.
using LineSource = std::function<std::optional<std::string>()>;

// Returns the lines of `script`, without a byte order mark. `script` must outlive the result.
LineSource LinesOf(std::istream& script);

// Runs all lines until the input ends or a line says quit. An error does not end the session.
// Returns kError if a line failed, and kOk otherwise. A missing key is not a failure.
ExitCode RunRepl(Session& session, const LineSource& next_line);

// Runs the command in `words`. REQUIRES: !words.empty().
ExitCode RunWords(Session& session, std::vector<std::string> words);

// Splits a line into words. In escaped text, a tuple keeps its blanks and quotes.
// Errors: kInvalidArgument if a quote is not closed, or a tuple is malformed.
absl::StatusOr<std::vector<std::string>> SplitLine(std::string_view line,
                                                   TextForm form = TextForm::kEscaped);

// Returns the words with which a line can begin.
std::vector<std::string> ReplWords(const Additions& additions);

}  // namespace tinykv::ctl
