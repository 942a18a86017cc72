// CheckProgram() runs random programs, which are lists of test steps, and shrinks those that fail.
//
// RapidCheck generates the programs and shrinks them. The loop around it is our own, so that each
// seed stands for one program, and that the loop ends at code that is not written yet.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <functional>
#include <sstream>
#include <string>

#include "graders/task/crash_stack.h"
#include "graders/task/finding.h"
#include "graders/task/trace_request.h"

namespace tinykv::grading {

// Shrinking stops after this many runs of smaller programs. The flag --no-shrink sets it to 0.
int& ShrinkRunsMax();

// Returns the size of the program that `seed` draws, on RapidCheck's scale from 0 to 100.
int SizeOf(uint64_t seed);

// Draws a number from [low, high). All numbers have the same probability, whereas RapidCheck's own
// inRange() prefers numbers near `low` in small programs.
template <typename T>
rc::Gen<T> InRange(T low, T high) {
  return rc::gen::resize(rc::kNominalSize, rc::gen::inRange<T>(low, high));
}

template <typename Program>
std::string TextOf(const Program& program) {
  std::ostringstream text;
  text << program;
  return text.str();
}

// Draws the program of `seed` and runs it. If it fails, looks for a smaller program with the same
// verdict. Returns the finding of the smallest one, with the program as operator<< prints it, and
// with the time of the first failure.
// REQUIRES: `run` gives equal results for equal programs.
template <typename Program>
Result CheckProgram(uint64_t seed, const rc::Gen<Program>& programs,
                    const std::function<Result(const Program&)>& run) {
  const auto attempt = [&](const Program& program) {
    NoteProgram(TextOf(program));
    Result found = Guarded([&] { return run(program); });
    NoteProgram("");
    return found;
  };
  rc::Shrinkable<Program> smallest = programs(rc::Random(seed), SizeOf(seed));
  Result finding = attempt(smallest.value());
  if (!finding.has_value() || finding->verdict == Verdict::kNotStarted) return finding;

  const auto failed_at = finding->failed_at;
  int runs = 0;
  for (auto smaller = smallest.shrinks(); runs < ShrinkRunsMax(); ++runs) {
    const auto candidate = smaller.next();
    if (!candidate) break;
    Result found = attempt(candidate->value());
    if (found.has_value() && found->verdict == finding->verdict) {
      finding = std::move(found);
      smallest = *candidate;
      smaller = smallest.shrinks();
    }
  }
  // The last run may have been a smaller program that did not fail. The trace must show the
  // failure.
  if (TraceWanted()) attempt(smallest.value());
  finding->program = TextOf(smallest.value());
  finding->failed_at = failed_at;
  return finding;
}

}  // namespace tinykv::grading
