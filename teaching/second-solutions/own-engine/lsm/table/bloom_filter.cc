#include "lsm/table/bloom_filter.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"
#include "lsm/format/checksum.h"
#include "lsm/format/internal_key.h"

namespace tinykv::lsm {
namespace {

constexpr size_t kBloomLineBytes = 64;
constexpr int kBloomVersionedFlag = 0x80;

// BloomProbes yields the line of a hash, and its bits there.
class BloomProbes {
 public:
  explicit BloomProbes(uint64_t hash) : high_(hash >> 32), state_(static_cast<uint32_t>(hash)) {}

  size_t Line(size_t lines) const { return (high_ * lines) >> 32; }
  uint32_t NextBit() {
    const uint32_t bit = state_ >> 23;
    state_ *= 0x9e3779b9;
    return bit;
  }

 private:
  const uint64_t high_;
  uint32_t state_;
};

}  // namespace

void BloomFilterBuilder::Add(std::string_view key) {
  if (versioned_) key.remove_suffix(std::min(key.size(), kVersionBytes));
  const uint64_t hash = Checksum(key, 0);
  if (hashes_.empty() || hashes_.back() != hash) hashes_.push_back(hash);
}

std::string BloomFilterBuilder::Finish(int bits_per_key) const {
  TKV_CHECK(bits_per_key > 0 && !hashes_.empty());
  constexpr size_t kLineBits = kBloomLineBytes * 8;
  const size_t lines = (hashes_.size() * bits_per_key + kLineBits - 1) / kLineBits;
  const int64_t probes = std::clamp<int64_t>(int64_t{bits_per_key} * 6 / 10, 1, 127);
  std::string encoded(lines * kBloomLineBytes, '\0');
  for (const uint64_t hash : hashes_) {
    BloomProbes bits(hash);
    char* line = encoded.data() + bits.Line(lines) * kBloomLineBytes;
    for (int i = 0; i < probes; ++i) {
      const uint32_t bit = bits.NextBit();
      line[bit / 8] |= static_cast<char>(1 << (bit % 8));
    }
  }
  encoded.push_back(static_cast<char>(probes | (versioned_ ? kBloomVersionedFlag : 0)));
  return encoded;
}

bool BloomFilter::Decode(std::string_view encoded) {
  if (encoded.size() <= kBloomLineBytes || encoded.size() % kBloomLineBytes != 1) return false;
  const int last = static_cast<unsigned char>(encoded.back());
  const int probes = last & ~kBloomVersionedFlag;
  if (probes == 0) return false;
  probes_ = probes;
  versioned_ = (last & kBloomVersionedFlag) != 0;
  lines_.resize(encoded.size() / kBloomLineBytes);
  std::memcpy(lines_.data(), encoded.data(), encoded.size() - 1);
  return true;
}

bool BloomFilter::MayContain(std::string_view key) const {
  if (!versioned_) return HasBitsOf(key);
  return HasBitsOf(key.substr(0, key.size() < kVersionBytes ? 0 : key.size() - kVersionBytes));
}

bool BloomFilter::HasBitsOf(std::string_view hashed) const {
  if (lines_.empty()) return true;
  BloomProbes bits(Checksum(hashed, 0));
  const Line& line = lines_[bits.Line(lines_.size())];
  for (int i = 0; i < probes_; ++i) {
    const uint32_t bit = bits.NextBit();
    if ((line.bytes[bit / 8] >> (bit % 8) & 1) == 0) return false;
  }
  return true;
}

}  // namespace tinykv::lsm
