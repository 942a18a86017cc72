#include "graders/task/property.h"

#include "common/base/random.h"

namespace tinykv::grading {

int& ShrinkRunsMax() {
  static int runs = 500;
  return runs;
}

int SizeOf(uint64_t seed) { return static_cast<int>(Random(seed).Uniform(101)); }

}  // namespace tinykv::grading
