// LineEditor reads lines from a terminal. It supports editing, a history in a file, and completion
// of the first word with the tab key. Ctrl-C clears the line, and Ctrl-D ends the input.
//
// Thread-safety: none. Only one LineEditor may exist at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace tinykv::ctl {

struct LineEditorOptions {
  std::string prompt;
  std::vector<std::string> words;  // words for completion, in the order in which they are shown
  std::string history_path;        // If this is empty, the history is not saved.
};

class LineEditor {
 public:
  explicit LineEditor(LineEditorOptions options);
  ~LineEditor();

  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Returns the next line without its newline, or nullopt at the end of the input.
  std::optional<std::string> Next();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Returns $XDG_STATE_HOME/tinykv_history, or else $HOME/.tinykv_history, or "" if neither variable
// is set.
std::string DefaultHistoryPath();

}  // namespace tinykv::ctl
