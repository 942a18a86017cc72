// EditedLines() reads lines from a terminal. It supports editing, a history in a file, and
// completion of the first word with the tab key. Ctrl-C clears the line, and Ctrl-D ends the input.
#pragma once

#include <string>
#include <vector>

#include "clients/ctl/repl.h"

namespace tinykv::ctl {

// `words` are those for completion, in the order in which they are shown. Only one result may exist
// at a time.
LineSource EditedLines(std::string prompt, std::vector<std::string> words);

}  // namespace tinykv::ctl
