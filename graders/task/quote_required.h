// In a file that includes this header, a finding without a promise does not compile: the call is
// ambiguous. Pass the Promise that the rule enforces, or delete a rule that enforces none.
#pragma once

#include <string>

#include "graders/task/finding.h"

namespace tinykv::grading {

Finding Wrong(const std::string& sentence) = delete;
Finding Stuck(const std::string& sentence) = delete;
Result Remark(const std::string& sentence) = delete;

}  // namespace tinykv::grading
