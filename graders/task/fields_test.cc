#include "graders/task/fields.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace tinykv::grading {
namespace {

struct Sample {
  uint64_t number = 0;
  std::string text;
  int untouched = 7;
  bool flag = false;

  bool operator==(const Sample&) const = default;
};

// Returns the value, and those of the first shrinks down to `depth`.
std::vector<Sample> TreeOf(const rc::Shrinkable<Sample>& drawn, int depth) {
  std::vector<Sample> all = {drawn.value()};
  if (depth == 0) return all;
  for (const auto& smaller : rc::seq::take(30, drawn.shrinks())) {
    for (const Sample& sample : TreeOf(smaller, depth - 1)) all.push_back(sample);
  }
  return all;
}

TEST(Fields, DrawAndShrinkLikeRapidCheck) {
  const auto number = rc::gen::inRange<int>(0, 1000);
  const auto text = rc::gen::element<std::string>("a", "b", "c");
  const auto flag = rc::gen::arbitrary<bool>();
  const auto ours = Build<Sample>(Set(&Sample::number, number), Set(&Sample::text, text),
                                  Set(&Sample::flag, flag));
  const auto theirs =
      rc::gen::build<Sample>(rc::gen::set(&Sample::number, number),
                             rc::gen::set(&Sample::text, text), rc::gen::set(&Sample::flag, flag));
  size_t compared = 0;
  for (int seed = 1; seed <= 50; ++seed) {
    const std::vector<Sample> expected = TreeOf(theirs(rc::Random(seed), 2 * seed), 2);
    EXPECT_EQ(TreeOf(ours(rc::Random(seed), 2 * seed), 2), expected) << "seed " << seed;
    compared += expected.size();
  }
  EXPECT_GT(compared, 1000U);
}

}  // namespace
}  // namespace tinykv::grading
