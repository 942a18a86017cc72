#include "database/txn/locks/key_hash.h"

#include <bit>
#include <cstddef>
#include <utility>

#include "common/base/coding.h"

namespace tinykv::txn {
namespace {

using std::rotr;
using Lanes = std::pair<uint64_t, uint64_t>;

constexpr uint64_t kPrime0 = 0xc3a5c85c97cb3127;
constexpr uint64_t kPrime1 = 0xb492b66fbe98f273;
constexpr uint64_t kPrime2 = 0x9ae16a3b2f90404f;
constexpr size_t kHashBlockBytes = 64;

uint64_t Word(const char* base, ptrdiff_t index) { return DecodeFixed64(base + 8 * index); }
uint64_t Fold(uint64_t value) { return value ^ (value >> 47); }
uint64_t Mix(uint64_t u, uint64_t v, uint64_t factor) {
  return Fold((v ^ Fold((u ^ v) * factor)) * factor) * factor;
}

// Hashes a key of at most one block.
uint64_t HashShortKey(std::string_view key) {
  const uint64_t size = key.size();
  const char* const begin = key.data();
  const char* const end = begin + size;
  const uint64_t factor = kPrime2 + 2 * size;
  if (size == 0) return kPrime2;
  if (size < 4) {
    const auto byte = [&](size_t i) -> uint64_t { return static_cast<uint8_t>(key[i]); };
    const uint64_t front = byte(0) + (byte(size / 2) << 8);
    return Fold((front * kPrime2) ^ ((size + 4 * byte(size - 1)) * kPrime0)) * kPrime2;
  }
  if (size < 8) {
    return Mix(size + 8 * uint64_t{DecodeFixed32(begin)}, DecodeFixed32(end - 4), factor);
  }
  const uint64_t last = Word(end, -1);
  if (size <= 16) {
    const uint64_t first = Word(begin, 0) + kPrime2;
    return Mix(rotr(last, 37) * factor + first, (rotr(first, 25) + last) * factor, factor);
  }
  const auto round = [&](uint64_t a, uint64_t b, uint64_t c, uint64_t d, uint64_t seed) {
    const uint64_t sum = rotr(a + b, 43) + rotr(c, 30) + d;
    return Lanes(sum, Mix(sum, a + rotr(b + seed, 18) + c, factor));
  };
  const uint64_t first = Word(begin, 0) * (size <= 32 ? kPrime1 : kPrime2);
  const Lanes outer = round(first, Word(begin, 1), last * factor, Word(end, -2) * kPrime2, kPrime2);
  if (size <= 32) return outer.second;
  const Lanes inner =
      round(Word(begin, 2) * factor, Word(begin, 3), (outer.first + Word(end, -4)) * factor,
            (outer.second + Word(end, -3)) * factor, first);
  return inner.second;
}

Lanes HashHalfBlock(const char* half, uint64_t a, uint64_t b) {
  a += Word(half, 0);
  const uint64_t sum = a + Word(half, 1) + Word(half, 2);
  return {sum + Word(half, 3), rotr(b + a + Word(half, 3), 21) + rotr(sum, 44) + a};
}

}  // namespace

uint64_t KeyHash(std::string_view key) {
  if (key.size() <= kHashBlockBytes) return HashShortKey(key);
  uint64_t x = 81 * kPrime2 + Word(key.data(), 0);
  uint64_t y = 81 * kPrime1 + 113;
  uint64_t z = Fold(y * kPrime2 + 113) * kPrime2;
  Lanes v;
  Lanes w;
  const auto absorb = [&](const char* block, uint64_t factor, uint64_t weight) {
    x = (rotr(x + y + v.first + Word(block, 1), 37) * factor) ^ (w.second * weight);
    y = rotr(y + v.second + Word(block, 6), 42) * factor + v.first * weight + Word(block, 5);
    z = rotr(z + w.first, 33) * factor;
    v = HashHalfBlock(block, v.second * factor, x + w.first);
    w = HashHalfBlock(block + kHashBlockBytes / 2, z + w.second, y + Word(block, 2));
    std::swap(x, z);
  };
  for (size_t at = 0; at + kHashBlockBytes < key.size(); at += kHashBlockBytes) {
    absorb(key.data() + at, kPrime1, 1);
  }
  const uint64_t factor = kPrime1 + 2 * (z & 0xff);
  w.first += (key.size() - 1) % kHashBlockBytes;
  v.first += w.first;
  w.first += v.first;
  absorb(key.data() + key.size() - kHashBlockBytes, factor, 9);
  return Mix(Mix(v.first, w.first, factor) + Fold(y) * kPrime0 + z,
             Mix(v.second, w.second, factor) + x, factor);
}

}  // namespace tinykv::txn
