// These functions let a task offer what its clients have seen, in Jepsen's format.
//
// ./tinykv grade --history writes the history that was offered last. A task offers one at the end
// of each run, also if the run has failed for another reason.
//
// Thread-safety: none. A grader's process runs one task.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace tinykv::grading {

void WantHistory();
bool HistoryWanted();

// Replaces the previous offer by the result of `make`. Does nothing if no history is wanted.
void OfferHistory(const std::function<std::string()>& make);

// Returns the last offer and forgets it. Returns nothing if there is none.
std::optional<std::string> TakeOfferedHistory();

}  // namespace tinykv::grading
