#include "tests/simulation/limits.h"

#include <chrono>
#include <cstdio>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "common/base/limit.h"
#include "common/base/strings.h"
#include "graders/task/values.h"

namespace tinykv {
namespace {

uint64_t seed_of_limits = 0;
uint64_t scale_of_pages = 1;
bool has_usual_limits = false;

// The result depends on no other limit, so a new one does not change the others.
uint64_t DrawLimit(std::string_view name, uint64_t usual, uint64_t least) {
  Random random(Random(seed_of_limits).Next() ^ std::hash<std::string_view>()(name));
  if (least > 2) least *= scale_of_pages;
  if (has_usual_limits || usual <= least || random.OneIn(4)) return usual;
  const uint64_t value = grading::Draw(random, {.low = least, .high = usual, .usual = 4 * least});
  std::fputs(Concat("limit of the ", name, ": ", value, '\n').c_str(), stderr);
  return value;
}

}  // namespace

void simulation::DrawLimits(uint64_t seed, Duration round_trip) {
  seed_of_limits = seed;
  scale_of_pages = 1 + round_trip / std::chrono::milliseconds(8);
}

void simulation::KeepUsualLimits() { has_usual_limits = true; }

uint64_t LimitOf(const char* name, uint64_t usual, uint64_t least) {
  static absl::flat_hash_map<const void*, uint64_t> drawn;
  const auto [found, is_new] = drawn.try_emplace(name);
  if (is_new) found->second = DrawLimit(name, usual, least);
  return found->second;
}

}  // namespace tinykv
