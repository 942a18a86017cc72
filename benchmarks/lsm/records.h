// The engines store records, which have numbers from 0. The number determines the key.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "common/base/random.h"

namespace tinykv::bench {

inline constexpr size_t kKeyBytes = 16;
inline constexpr size_t kValueBytes = 100;
inline constexpr size_t kRecordBytes = kKeyBytes + kValueBytes;

// Key consists of the number of a record and a last character. Only keys with the default character
// are written, so the others are missing, but lie between existing keys.
class Key {
 public:
  explicit Key(uint64_t record, char last = '0') {
    for (size_t i = kKeyBytes - 1; i > 0; --i, record /= 10) {
      bytes_[i - 1] = static_cast<char>('0' + record % 10);
    }
    bytes_[kKeyBytes - 1] = last;
  }
  std::string_view view() const { return {bytes_, kKeyBytes}; }

 private:
  char bytes_[kKeyBytes];
};

// Value consists of 50 random bytes, twice. So it can be compressed to half of its size. In a
// text, the bytes are lower-case letters, and it can be compressed to a third.
class Value {
 public:
  explicit Value(uint64_t seed, bool is_text = false) {
    constexpr size_t kHalf = kValueBytes / 2;
    Random random(seed);
    for (size_t i = 0; i < kHalf; i += sizeof(uint64_t)) {
      const uint64_t word = random.Next();
      std::memcpy(bytes_ + i, &word, sizeof(word));
    }
    for (size_t i = 0; is_text && i < kHalf; ++i) {
      bytes_[i] = static_cast<char>('a' + static_cast<uint8_t>(bytes_[i]) * 26 / 256);
    }
    std::memcpy(bytes_ + kHalf, bytes_, kHalf);
  }
  std::string_view view() const { return {bytes_, kValueBytes}; }

 private:
  char bytes_[kValueBytes];
};

// Returns the record at position `i` of a random order of `count` records. The order contains each
// record once. It is computed, because a list would use memory that the engine is charged for.
inline uint64_t ShuffledRecord(uint64_t i, uint64_t count) {
  const int bits = std::bit_width(count - 1);
  const uint64_t mask = (uint64_t{1} << bits) - 1;
  do {
    // Both steps can be undone, so different numbers below 2^bits stay different.
    for (int round = 0; round < 3; ++round) {
      i = i * 0x9e3779b97f4a7c15 & mask;
      i ^= i >> (bits / 2 + 1);
    }
  } while (i >= count);
  return i;
}

}  // namespace tinykv::bench
