// The page of the playground calls these functions if the core is WebAssembly. Each result is valid
// until the next call.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/raft/isolated.h"
#include "graders/raft/offer_trace.h"
#include "graders/raft/play/frame.h"
#include "graders/raft/play/way_script.h"
#include "graders/task/finding.h"

namespace grading = tinykv::grading;

// The search offers its trace for a page, which this build cannot write.
void grading::OfferTraceOf(std::shared_ptr<const sim::Trace> /*trace*/) {}

// A browser has no processes. It needs none, because its cores are complete and print nothing.
std::optional<uint32_t> grading::Isolated(absl::FunctionRef<uint32_t()> work) {
  uint32_t result = 0;
  const Result thrown = Guarded([&]() -> Result {
    result = work();
    return std::nullopt;
  });
  return thrown ? std::nullopt : std::optional(result);
}

// Returns the state at the end of a script (frame.h).
extern "C" const char* Frame(const char* script) {
  static std::string frame;
  const grading::GraderChecks checks;
  frame = grading::FrameOf(grading::PlaySession(script));
  return frame.c_str();
}

// Returns a puzzle with its shortest solution, or "error: " and the reason.
extern "C" const char* Solve(const char* script) {
  static std::string answer;
  const grading::GraderChecks checks;
  const absl::StatusOr<std::string> solved = grading::SolvePuzzle(script);
  answer = solved.ok() ? *solved : tinykv::Concat("error: ", tinykv::MessageOf(solved.status()));
  return answer.c_str();
}
