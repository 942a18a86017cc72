// Finding and Result say what a task has found in a student's code.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/base/strings.h"
#include "graders/task/run_point.h"

namespace tinykv::grading {

enum class Verdict {
  kNotStarted,  // the run reached code that the student has not written yet
  kWrong,       // safety: something happened that must never happen
  kStuck,       // liveness: something that must happen has not happened
  kCrashed,     // a check failed, or an unexpected exception was thrown
};

// Returns "not started", "wrong" …, as ./tinykv grade prints them.
const char* NameOf(Verdict verdict);

// Promise is a sentence of the book or of a contract, which a rule of a grader enforces. Define
// each one as a constant: teaching/handout/quotes.py compares these with their sources.
struct Promise {
  std::string_view file = {};
  std::string_view place = {};  // a heading, or the name that a comment describes
  std::string_view quote = {};

  bool operator==(const Promise&) const = default;
};

// Returns the quote after its place, or "" if there is no quote.
std::string Cite(const Promise& promise);

struct Finding {
  Verdict verdict = Verdict::kWrong;
  // This sentence tells the student what to look for: the request, its result, the expected result,
  // and the reason.
  std::string sentence = {};
  Promise promise = {};
  // This text lists the steps in order, shrunk as far as the failure allows.
  std::string program = {};
  // These are the last events, oldest first.
  std::vector<std::string> events = {};
  // The time of the failure is only for the report.
  std::chrono::steady_clock::time_point failed_at = std::chrono::steady_clock::now();
  // The report names the student's functions that ran last before this point.
  RunPoint point = NextRunPoint();
};

// Sets a line for the task's report, such as how much the task has checked. The report shows it
// whatever the verdict is. Each call replaces the previous line.
void NoteForReport(std::string text);
const std::string& NotedForReport();

// Counts something that the task has seen the student's code do correctly, such as "acknowledged
// writes". A task that finds no error passes only if its counts reach `least` in points.toml.
void CountWork(std::string_view what, uint64_t count = 1);
const std::map<std::string, uint64_t, std::less<>>& CountedWork();

// Result is a finding, or nothing if the task found no error.
using Result = std::optional<Finding>;

inline Finding Wrong(std::string sentence) {
  return {.verdict = Verdict::kWrong, .sentence = std::move(sentence)};
}
inline Finding Stuck(std::string sentence) {
  return {.verdict = Verdict::kStuck, .sentence = std::move(sentence)};
}

// These report that `promise` is broken. The sentence is Concat(parts...).
template <typename... Parts>
Finding Wrong(const Promise& promise, const Parts&... parts) {
  return {.verdict = Verdict::kWrong, .sentence = Concat(parts...), .promise = promise};
}
template <typename... Parts>
Finding Stuck(const Promise& promise, const Parts&... parts) {
  return {.verdict = Verdict::kStuck, .sentence = Concat(parts...), .promise = promise};
}

// Reports the error of a call that must work, because the task has caused no fault.
Finding FailedCall(std::string_view what, const absl::Status& error);

// Returns `finding`, whose mistake may have happened at any time of the run. The functions that ran
// last are then no hint, so the report names none.
inline Finding FoundLate(Finding finding) {
  finding.point.number = 0;
  return finding;
}

// Reports a broken promise that costs no points, because earlier versions of the contract did not
// state it. The report shows the first such sentence, and the result is nothing, so the run
// continues. But if RemarksAreFailures(), as with the flag --strict, the result is Wrong(sentence).
Result Remark(std::string sentence);
template <typename... Parts>
Result Remark(const Promise& promise, const Parts&... parts) {
  Result finding = Remark(Concat(parts...));
  if (finding) finding->promise = promise;
  return finding;
}
const std::string& FirstRemark();
bool& RemarksAreFailures();

// Returns Wrong(sentence). But if `status` says that the server reached a part that the student has
// not written yet ("not started: …"), returns a finding that names this part.
Finding WrongUnlessNotStarted(const absl::Status& status, std::string sentence);

// Runs `body`, and turns exceptions into findings: code that the student has not written yet, a
// failed TKV_CHECK (while a GraderChecks exists), or any other exception.
Result Guarded(absl::FunctionRef<Result()> body);

// While a GraderChecks exists, a failed TKV_CHECK throws an exception instead of ending the
// process. Guarded() can then report it, and a failing program can be shrunk.
class GraderChecks {
 public:
  GraderChecks();
  ~GraderChecks();

  GraderChecks(const GraderChecks&) = delete;
  GraderChecks& operator=(const GraderChecks&) = delete;

 private:
  void (*before_)(const char* file, int line, const char* condition);
};

}  // namespace tinykv::grading
