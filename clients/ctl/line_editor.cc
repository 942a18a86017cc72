#include "clients/ctl/line_editor.h"

#include <histedit.h>

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::ctl {
namespace {

constexpr int kHistoryLinesMax = 1000;

// Returns the longest common prefix of `words`. REQUIRES: !words.empty().
std::string CommonPrefix(const std::vector<std::string>& words) {
  std::string prefix = words.front();
  for (const std::string& word : words) {
    const auto end = std::mismatch(prefix.begin(), prefix.end(), word.begin(), word.end()).first;
    prefix.erase(end, prefix.end());
  }
  return prefix;
}

// Returns "" if neither variable is set. The history is then not saved.
std::string DefaultHistoryPath() {
  const char* state_home = std::getenv("XDG_STATE_HOME");
  if (state_home != nullptr && *state_home != '\0') return Concat(state_home, "/tinykv_history");
  const char* home = std::getenv("HOME");
  if (home != nullptr && *home != '\0') return Concat(home, "/.tinykv_history");
  return "";
}

struct LineEditor {
  // Returns the LineEditor, which libedit stores as the client data of `editor`.
  static LineEditor& Of(EditLine* editor) {
    void* data = nullptr;
    el_get(editor, EL_CLIENTDATA, &data);
    return *static_cast<LineEditor*>(data);
  }

  static char* Prompt(EditLine* editor) { return Of(editor).prompt.data(); }

  static unsigned char Complete(EditLine* editor, int /*key*/) {
    const LineInfo* line = el_line(editor);
    const std::string_view typed(line->buffer, line->cursor - line->buffer);
    std::vector<std::string> matches;
    for (const std::string& word : Of(editor).words) {
      if (word.starts_with(typed)) matches.push_back(word);
    }
    if (matches.empty()) return CC_REFRESH_BEEP;
    std::string rest = CommonPrefix(matches).substr(typed.size());
    if (matches.size() == 1) rest += ' ';
    if (!rest.empty()) {
      el_insertstr(editor, rest.c_str());
      return CC_REFRESH;
    }
    std::fputc('\n', stdout);
    for (const std::string& match : matches) std::fprintf(stdout, "%s  ", match.c_str());
    std::fputc('\n', stdout);
    return CC_REDISPLAY;
  }

  std::optional<std::string> Next() {
    int length = 0;
    const char* text = el_gets(terminal.get(), &length);
    if (text == nullptr || length <= 0) {
      std::fputc('\n', stdout);  // The prompt of the shell then starts on a new line.
      return std::nullopt;
    }
    std::string line(text, length);
    while (line.ends_with('\n') || line.ends_with('\r')) line.pop_back();
    if (!line.empty()) {
      HistEvent event;
      ::history(history.get(), &event, H_ENTER, line.c_str());
      // Save after every line, because a signal may end the session.
      ::history(history.get(), &event, H_SAVE, history_path.c_str());
    }
    return line;
  }

  std::string prompt;
  std::vector<std::string> words;
  std::string history_path = DefaultHistoryPath();
  std::unique_ptr<History, void (*)(History*)> history = {history_init(), history_end};
  std::unique_ptr<EditLine, void (*)(EditLine*)> terminal = {
      el_init("tinykv-ctl", stdin, stdout, stderr), el_end};
};

}  // namespace

LineSource EditedLines(std::string prompt, std::vector<std::string> words) {
  std::setlocale(LC_CTYPE, "");  // Otherwise libedit would treat each byte of UTF-8 as a character.
  const auto state = std::make_shared<LineEditor>(LineEditor{std::move(prompt), std::move(words)});
  History* history = state->history.get();
  HistEvent event;
  ::history(history, &event, H_SETSIZE, kHistoryLinesMax);
  ::history(history, &event, H_SETUNIQUE, 1);
  // Ignore errors, because the file may not exist yet.
  ::history(history, &event, H_LOAD, state->history_path.c_str());

  EditLine* editor = state->terminal.get();
  el_set(editor, EL_CLIENTDATA, state.get());
  el_set(editor, EL_PROMPT, &LineEditor::Prompt);
  el_set(editor, EL_EDITOR, "emacs");
  el_set(editor, EL_HIST, &::history, history);
  el_set(editor, EL_ADDFN, "complete-word", "Complete the first word", &LineEditor::Complete);
  el_set(editor, EL_BIND, "^I", "complete-word", nullptr);
  el_set(editor, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  // During editing (mode "-d"), Ctrl-C is an ordinary key. While a command runs, it ends the
  // program.
  el_set(editor, EL_SETTY, "-d", "-isig", nullptr);
  el_set(editor, EL_BIND, "^C", "em-kill-line", nullptr);
  el_source(editor, nullptr);  // reads ~/.editrc
  return [state] { return state->Next(); };
}

}  // namespace tinykv::ctl
