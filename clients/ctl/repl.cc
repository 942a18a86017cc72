#include "clients/ctl/repl.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>

#include "absl/strings/str_format.h"
#include "clients/ctl/arguments.h"
#include "clients/ctl/tuple_reader.h"
#include "common/base/status.h"

namespace tinykv::ctl {
namespace {

// Line parses lines of input: `app` defines the commands, and `arguments` receives the result.
// Creating it takes several times as long as a command, so a session has only one.
struct Line {
  explicit Line(const Additions& additions) : app("", "") {
    app.require_subcommand(0, 1);  // A key or a value may be equal to the name of a command.
    AddAllCommands(app, arguments, additions);
    defaults = arguments;
  }

  Arguments arguments;
  Arguments defaults;
  CLI::App app;
};

// Returns the commands to list. Leaves out raw, because its subcommands are listed separately.
std::vector<const CLI::App*> Commands(const Line& line) {
  return line.app.get_subcommands(
      [](const CLI::App* command) { return command->get_name() != "raw"; });
}

void PrintHelp(Session& session, const Line& line) {
  const auto print = [&](const std::string& name, const std::string& what) {
    session.out << absl::StrFormat("  %-9s %s\n", name, what);
  };
  for (const CLI::App* command : Commands(line)) {
    print(command->get_name(), command->get_description());
  }
  print("help", "Say more about a command: help scan");
  print("quit", "End the session; so does Ctrl-D");
  session.out << "Example: put \"two words\" caf\\xc3\\xa9\n";
}

bool HasRawFlag(const std::vector<std::string>& words) {
  const auto options_end = std::ranges::find(words, "--");
  return std::find(words.begin(), options_end, "--raw") != options_end;
}

ExitCode ParseAndRun(Session& session, Line& line, std::vector<std::string> words) {
  // Forget the last line.
  line.app.clear();
  line.arguments = line.defaults;
  const std::string& command = words.front();
  if (line.app.get_subcommands([&](auto* known) { return known->check_name(command); }).empty()) {
    const std::string guess = SuggestionFor(line.app, words);
    return session.Fail(InvalidArgument("there is no command ", Quote(command),
                                        guess.empty() ? "; try help" : guess));
  }
  // CLI11 expects the words in reverse order.
  std::reverse(words.begin(), words.end());
  try {
    line.app.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    session.out << line.app.help();
    return ExitCode::kOk;
  } catch (const CLI::ParseError& error) {
    return session.Fail(InvalidArgument(error.what(), "; try help"));
  }
  if (line.arguments.run == nullptr)
    return session.Fail(InvalidArgument(MissingCommandText(line.app)));
  return RunCommand(session, line.arguments);
}

}  // namespace

ExitCode RunWords(Session& session, std::vector<std::string> words) {
  Line line(session.additions);
  return ParseAndRun(session, line, std::move(words));
}

LineSource LinesOf(std::istream& script) {
  return [&script, is_first = true]() mutable -> std::optional<std::string> {
    constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
    std::string line;
    if (script.peek() == EOF) return std::nullopt;
    for (int c = script.rdbuf()->sbumpc(); c != EOF && c != '\n'; c = script.rdbuf()->sbumpc()) {
      line += static_cast<char>(c);
      if (line.size() <= kLineBytesMax) continue;
      script.setstate(
          std::ios::failbit);  // The input ends with this line, which SplitLine() refuses.
      break;
    }
    const bool has_mark = std::exchange(is_first, false) && line.starts_with(kByteOrderMark);
    return has_mark ? line.substr(kByteOrderMark.size()) : line;
  };
}

ExitCode RunRepl(Session& session, const LineSource& next_line) {
  ExitCode result = ExitCode::kOk;
  Line parser(session.additions);
  while (const auto line = next_line()) {
    auto words = SplitLine(*line, TextForm::kLiteral);
    if (words.ok() && !HasRawFlag(*words)) words = SplitLine(*line);
    if (!words.ok()) {
      result = session.Fail(words.status());
      continue;
    }
    if (words->empty()) continue;
    const std::string& command = words->front();
    if (command == "quit" || command == "exit") break;
    if (command == "begin") {
      // The next lines would be written one by one.
      return session.Fail(
          FailedPrecondition("this session has no transactions; run tinykv-ctl txn"));
    }
    if (command == "help" && words->size() == 1) {
      PrintHelp(session, parser);
      continue;
    }
    if (command == "help") {
      words->erase(words->begin());
      words->push_back("--help");
    }
    if (ParseAndRun(session, parser, *std::move(words)) == ExitCode::kError)
      result = ExitCode::kError;
    session.out.flush();
  }
  return result;
}

absl::StatusOr<std::vector<std::string>> SplitLine(std::string_view line, TextForm form) {
  if (line.size() > kLineBytesMax)
    return InvalidArgument("a line is longer than the limit of 64 MiB");
  std::vector<std::string> words;
  bool in_word = false;
  bool in_quotes = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if ((c == ' ' || c == '\t' || c == '\r') && !in_quotes) {
      in_word = false;
      continue;
    }
    if (!in_word) words.emplace_back();
    in_word = true;
    if (c == '"') {
      in_quotes = !in_quotes;
      continue;
    }
    // A tuple may also be the argument in --end=KEY.
    if (std::string_view rest = line.substr(i);
        form == TextForm::kEscaped && rest.starts_with(kTupleStart) &&
        (words.back().empty() || words.back().ends_with('='))) {
      TKV_RETURN_IF_ERROR(ReadTuple(rest).status());
      const size_t size = line.size() - i - rest.size();
      words.back() += line.substr(i, size);
      i += size - 1;
      continue;
    }
    words.back() += c;
    if (c == '\\' && i + 1 < line.size()) words.back() += line[++i];
  }
  if (in_quotes) return InvalidArgument("a double quote is not closed: ", Quote(line));
  return words;
}

std::vector<std::string> ReplWords(const Additions& additions) {
  std::vector<std::string> words = {"exit", "help", "quit"};
  const Line line(additions);
  for (const CLI::App* command : Commands(line)) words.push_back(command->get_name());
  std::sort(words.begin(), words.end());
  return words;
}

}  // namespace tinykv::ctl
