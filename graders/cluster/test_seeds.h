#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

namespace tinykv::grading {

// Returns the number of seeds that a test tries: $TINYKV_TEST_SEEDS, or `usual` if it is not set.
inline uint64_t TestSeeds(uint64_t usual) {
  const char* text = std::getenv("TINYKV_TEST_SEEDS");
  return text == nullptr ? usual : std::stoull(text);
}

// Returns $TINYKV_FIRST_SEED, or 1. Tests that know it skip the seeds before this one.
inline uint64_t FirstSeed() {
  const char* text = std::getenv("TINYKV_FIRST_SEED");
  return text == nullptr ? 1 : std::stoull(text);
}

}  // namespace tinykv::grading
