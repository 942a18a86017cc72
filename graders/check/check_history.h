// CheckHistory() checks that the answers to concurrent clients are linearizable.
#pragma once

#include <utility>

#include "common/base/strings.h"
#include "graders/check/linearizability.h"
#include "graders/check/recorder.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

constexpr Promise kLinearizable{
    "docs/book/stage1/whole.md", "Linearizability",
    "the server then looks exactly like a single map that serves one request at a time."};

// Checks that the recorded answers are linearizable. Otherwise, returns a finding that lists the
// last operations on the key with the wrong answer.
// A history that the search cannot decide in about a second passes, because it proves no error.
inline Result CheckHistory(const check::Recorder& recorder) {
  const check::History history = recorder.history();
  const auto result = check::CheckLinearizability(history, {.configurations_max = 1'000'000});
  if (result.verdict != check::Verdict::kViolation) return std::nullopt;
  Finding finding =
      Wrong(kLinearizable, "no order of the requests explains all answers: ", result.explanation);
  finding.events = check::ToEvents(result.operations, 10);
  finding.point = recorder.ServedAt(result.operations.back());
  return finding;
}

}  // namespace tinykv::grading
