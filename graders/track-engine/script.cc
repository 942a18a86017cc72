#include "graders/track-engine/script.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "absl/strings/escaping.h"
#include "graders/task/property.h"

namespace tinykv::lsm::track {
namespace {

// BoundScript knows its scenario, because only a run tells what the numbers mean.
struct BoundScript {
  Script script;
  const Scenario* scenario = nullptr;
};

std::ostream& operator<<(std::ostream& out, const BoundScript& bound) {
  Lines done;
  tinykv::grading::Guarded([&] { return (*bound.scenario)(bound.script, done); });
  for (const std::string& line : done) out << line << '\n';
  return out;
}

}  // namespace

Task ScriptedTask(std::string id, Scenario scenario) {
  using Numbers = std::vector<uint64_t>;
  const auto run = [scenario = std::move(scenario)](uint64_t seed) {
    const rc::Gen<uint64_t> number =
        rc::gen::noShrink(tinykv::grading::InRange<uint64_t>(0, UINT64_MAX));
    const rc::Gen<Numbers> numbers = rc::gen::container<Numbers>(number);
    const rc::Gen<BoundScript> scripts = rc::gen::apply(
        [&](Numbers data, Numbers moves) {
          return BoundScript{{seed, std::move(data), std::move(moves)}, &scenario};
        },
        numbers, numbers);
    return tinykv::grading::CheckProgram<BoundScript>(seed, scripts, [](const BoundScript& bound) {
      Lines done;
      return (*bound.scenario)(bound.script, done);
    });
  };
  return {std::move(id), run};
}

Result ExpectOk(const absl::Status& status, std::string_view call) {
  if (status.ok()) return {};
  return Wrong(Concat(call, " must succeed, but returned ", status.ToString()));
}

Result ExpectError(const absl::Status& status, absl::StatusCode code, std::string_view what) {
  if (status.code() == code) return {};
  return Wrong(Concat(what, ", so the result must be ", absl::StatusCodeToString(code),
                      ", but it is ", status.ToString()));
}

Result ExpectBytes(std::string_view found, std::string_view hex, std::string_view what) {
  const std::string digits = absl::BytesToHexString(std::string(found));
  if (digits == hex) return {};
  const size_t offset = (std::ranges::mismatch(digits, hex).in1 - digits.begin()) / 2;
  return Wrong(Concat(what, " differs from the format at offset ", offset,
                      ": the next bytes are \"", digits.substr(2 * offset, 24), "\" instead of \"",
                      hex.substr(2 * offset, 24), '"'));
}

}  // namespace tinykv::lsm::track
