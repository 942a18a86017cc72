#include "graders/task/cost.h"

#include <memory>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

std::string SheetAsJson(const CostSheet& sheet) {
  std::string text;
  for (const auto& [id, cost] : sheet) {
    text += Concat(text.empty() ? "\"" : ",\"", id, R"(":{"amount":)", cost.amount, R"(,"units":)",
                   cost.units, cost.bound ? Concat(R"(,"bound":)", *cost.bound) : "", '}');
  }
  return Concat('{', text, '}');
}

}  // namespace

Task CostTaskOf(const std::string& ladder, std::function<Result(uint64_t seed, CostSheet&)> run) {
  auto measure = [run = std::move(run), sums = std::make_shared<CostSheet>()](uint64_t seed) {
    CostSheet sheet;
    Result finding = run(seed, sheet);
    for (const auto& [id, cost] : sheet) {
      Cost& sum = (*sums)[id];
      sum.amount += cost.amount;
      sum.units += cost.units;
      if (cost.bound) sum.bound = sum.bound.value_or(0) + *cost.bound;
    }
    NoteForReport(finding ? "" : SheetAsJson(*sums));
    return finding;
  };
  return {.id = "cost-" + ladder, .run = std::move(measure)};
}

}  // namespace tinykv::grading
