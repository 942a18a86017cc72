#include "graders/task/finding.h"

#include <exception>
#include <stdexcept>
#include <utility>

#include "absl/status/statusor.h"
#include "common/base/check.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/your_code_here.h"
#include "graders/task/run_start.h"

namespace tinykv::grading {
namespace {

class FailedCheck : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

void ThrowFailedCheck(const char* file, int line, const char* condition) {
  throw FailedCheck(Concat(file, ':', line, ": ", condition));
}

Finding NotStartedAt(const std::string& hole) {
  return {.verdict = Verdict::kNotStarted,
          .sentence = Concat("the hole ", hole, " is not filled yet")};
}

std::string& TheNote() {
  static std::string note;
  return note;
}

std::string& TheRemark() {
  static std::string remark;
  return remark;
}

std::map<std::string, uint64_t, std::less<>>& TheWork() {
  static std::map<std::string, uint64_t, std::less<>> work;
  return work;
}

}  // namespace

void NoteForReport(std::string text) { TheNote() = std::move(text); }

const std::string& NotedForReport() { return TheNote(); }

void CountWork(std::string_view what, uint64_t count) {
  auto counted = TheWork().find(what);
  if (counted == TheWork().end()) counted = TheWork().emplace(what, 0).first;
  counted->second += count;
}

const std::map<std::string, uint64_t, std::less<>>& CountedWork() { return TheWork(); }

std::string Cite(const Promise& promise) {
  if (promise.quote.empty()) return "";
  return Concat(promise.file, ", ", promise.place, ": \"", promise.quote, '"');
}

Finding FailedCall(std::string_view what, const absl::Status& error) {
  return Wrong(Concat(what, ": ", MessageOf(error)));
}

Result Remark(std::string sentence) {
  if (RemarksAreFailures()) return Wrong(std::move(sentence));
  if (TheRemark().empty()) TheRemark() = std::move(sentence);
  return std::nullopt;
}

const std::string& FirstRemark() { return TheRemark(); }

bool& RemarksAreFailures() {
  static bool are_failures = false;
  return are_failures;
}

const char* NameOf(Verdict verdict) {
  switch (verdict) {
    case Verdict::kNotStarted:
      return "not started";
    case Verdict::kWrong:
      return "wrong";
    case Verdict::kStuck:
      return "stuck";
    case Verdict::kCrashed:
      return "crashed";
  }
  TKV_CHECK(false && "a verdict has a name");
}

Finding WrongUnlessNotStarted(const absl::Status& status, std::string sentence) {
  const std::string hole = HoleNamedIn(MessageOf(status));
  return hole.empty() ? Wrong(std::move(sentence)) : NotStartedAt(hole);
}

Result Guarded(absl::FunctionRef<Result()> body) {
  if (on_run_start != nullptr) on_run_start();
  CountRun();
  try {
    return body();
  } catch (const NotStarted& missing) {
    return NotStartedAt(missing.hole());
  } catch (const FailedCheck& failed) {
    return Finding{.verdict = Verdict::kCrashed,
                   .sentence = Concat("a check failed at ", failed.what())};
  } catch (const absl::BadStatusOrAccess& thrown) {  // Its what() has the bytes of the payloads.
    return Finding{.verdict = Verdict::kCrashed,
                   .sentence = Concat("an exception was thrown: value() was called on a StatusOr ",
                                      "that has an error: ", MessageOf(thrown.status()))};
  } catch (const std::exception& thrown) {
    return Finding{.verdict = Verdict::kCrashed,
                   .sentence = Concat("an exception was thrown: ", thrown.what())};
  }
}

GraderChecks::GraderChecks() : before_(SetCheckHandler(ThrowFailedCheck)) {}

GraderChecks::~GraderChecks() { SetCheckHandler(before_); }

}  // namespace tinykv::grading
