// This file has the task for Bloom filters.
#include <algorithm>
#include <array>
#include <bit>

#include "graders/track-engine/entries.h"
#include "graders/track-engine/scenarios.h"
#include "lsm/table/bloom_filter.h"

namespace tinykv::lsm::track {
namespace {

constexpr size_t kFilterLineBytes = 64;
constexpr int kVersionedFlag = 0x80;

// KnownFilter is a filter with fixed bits. Bit i of `contained` says whether the format puts all
// probes of KnownKey(i) on bits that are 1.
struct KnownFilter {
  size_t lines = 0;
  int probes = 0;
  bool versioned = false;
  uint64_t contained = 0;
};
constexpr std::array<KnownFilter, 5> kKnownFilters = {{{1, 1, false, 0x7d4131ff622c6252},
                                                       {3, 6, true, 0xc0196dd80ae9fe00},
                                                       {300, 30, false, 0x6724f65ddd56d2df},
                                                       {257, 17, true, 0xebaebee7dea237ff},
                                                       {70'001, 6, false, 0xfda30d50f3775288}}};

// The keys have from 0 to more than 65536 bytes.
std::string KnownKey(size_t index) {
  std::string key(index < 24 ? index : (index - 20) * (index - 20) * (index - 20), 'k');
  for (size_t at = 0; at < key.size(); at += 1 + at / 8) key[at] = static_cast<char>(index * at);
  return key;
}

Result CheckKnownFilter(const KnownFilter& known, BloomFilter& filter) {
  Random random(known.lines);
  std::string encoded(509, '\xff');
  for (size_t bit = 0; bit < 8 * encoded.size(); ++bit) {
    char& byte = encoded[bit / 8];
    if (random.OneIn(2 * known.probes)) byte = static_cast<char>(byte ^ 1 << bit % 8);
  }
  while (encoded.size() < known.lines * kFilterLineBytes) encoded += encoded;
  encoded.resize(known.lines * kFilterLineBytes);
  encoded += static_cast<char>(known.probes | (known.versioned ? kVersionedFlag : 0));
  const std::string what = Concat(known.versioned ? "a versioned" : "a", " filter with ",
                                  Counted(known.lines, "line"), " and ", known.probes, " probes");
  if (!filter.Decode(encoded)) return Wrong(Concat("Decode() refuses ", what));
  for (size_t index = 0; index < 64; ++index) {
    const bool contains = (known.contained >> index & 1) != 0;
    if (filter.MayContain(KnownKey(index)) == contains) continue;
    const std::string sentence =
        Concat(what, contains ? " contains " : " excludes ", ShowUserKey(KnownKey(index)),
               ", but MayContain() is ", contains ? "false" : "true",
               "; see docs/formats/table.md for the hash and the probes");
    TKV_RETURN_IF_FOUND(contains ? Wrong(sentence) : Remark(sentence));
  }
  return {};
}

Result CheckMalformedFilters(Random& random) {
  for (int i = 0; i < 20; ++i) {
    const size_t size = kFilterLineBytes * random.Uniform(4) +
                        (random.OneIn(2) ? 1 : Draw(random, {.high = kFilterLineBytes - 1}));
    const bool has_lines = size > kFilterLineBytes && size % kFilterLineBytes == 1;
    const int last = (has_lines ? 0 : 6) | (random.OneIn(2) ? kVersionedFlag : 0);
    if (!BloomFilter().Decode(std::string(size, static_cast<char>(last)))) continue;
    return Wrong(Concat("Decode() must refuse ", size, " bytes that end with ", last,
                        ": they are not whole lines and a positive number of probes"));
  }
  return {};
}

// FilterInput is what a builder gets. Each key is added with two versions, or else twice.
struct FilterInput {
  bool versioned = false;
  int bits = 0;
  std::vector<std::string> keys;  // without versions

  std::string Key(const std::string& key, char version) const {
    return versioned ? key + std::string(kVersionBytes, version) : key;
  }
};

Result CheckBuiltFilter(const FilterInput& input, const std::string& encoded, BloomFilter& filter) {
  const std::string what =
      Concat(input.versioned ? "a versioned" : "a", " filter of ",
             Counted(input.keys.size(), "key"), " with ", input.bits, " bits for each");
  if (encoded.size() > input.keys.size() * input.bits / 8 + kFilterLineBytes + 1) {
    return Wrong(Concat(what, " has ", encoded.size(), " bytes; repeated keys count once"));
  }
  std::string copy = encoded;
  if (!filter.Decode(copy)) return Wrong(Concat("Decode() refuses ", what));
  Overwrite(copy);
  if (((encoded.back() & kVersionedFlag) != 0) != input.versioned) {
    return Wrong(Concat("bit 7 of the last byte is wrong in ", what));
  }
  for (const std::string& key : input.keys) {
    // A filter that is not versioned knows nothing about prefixes.
    if (!filter.MayContain(input.Key(key, 'c')) ||
        !filter.MayContainVersionOf(input.versioned ? key : key + '?')) {
      return Wrong(Concat(what, " denies ", ShowUserKey(key), ", so a read would miss it"));
    }
  }
  CountWork("keys", input.keys.size());
  if (input.bits < 10) return {};
  constexpr int kTries = 4000;
  int positives = 0;
  for (int number = 0; number < kTries; ++number) {
    const std::string key = Concat("absent ", number);
    positives += filter.MayContain(input.Key(key, 'a')) ||
                 (input.versioned && filter.MayContainVersionOf(key));
  }
  CountWork("absent keys", kTries);
  if (positives <= kTries / 40) return {};
  return Wrong(Concat(what, " has ", positives, " false positives in ", kTries,
                      " keys; at most 2.5 % are allowed"));
}

// Further bits cause no wrong read, but more false positives.
Result CheckBitsOfOneKey(const std::string& key, int bits_per_key) {
  BloomFilterBuilder builder;
  builder.Add(key);
  const std::string encoded = builder.Finish(bits_per_key);
  if (encoded.empty()) return Wrong("Finish() returns no bytes for a filter of one key");
  const int probes = static_cast<uint8_t>(encoded.back());
  int bits = 0;
  for (size_t at = 0; at + 1 < encoded.size(); ++at) {
    bits += std::popcount(static_cast<uint8_t>(encoded[at]));
  }
  if (bits <= probes) return {};
  return Remark(Concat("one key sets ", bits, " bits, but has only ", Counted(probes, "probe")));
}

Result CheckShortKeys() {
  BloomFilterBuilder empty(/*versioned=*/true);
  empty.Add("");
  for (size_t size = 1; size <= kVersionBytes; ++size) {
    BloomFilterBuilder builder(/*versioned=*/true);
    builder.Add(std::string(size, 'k'));
    BloomFilter filter;
    if (builder.Finish(10) != empty.Finish(10) || !filter.Decode(builder.Finish(10)) ||
        !filter.MayContain(std::string(size, 'k'))) {
      return Wrong(Concat("in a versioned filter, a key of ", size, " bytes counts as empty"));
    }
  }
  return {};
}

// These filters have the same size and address. Each is first asked for the key that the one before
// was asked for last, so anything that is remembered of that one seems to fit.
Result CheckSimilarFilters(uint64_t seed) {
  BloomFilter filter;
  std::string encoded;
  for (int number = 0; number < 4; ++number) {
    const std::string key = Concat(seed, '/', number);
    const std::string next = Concat(seed, '/', number + 1);
    const bool versioned = (seed >> number & 1) != 0;
    const std::string version(versioned ? kVersionBytes : 0, 'v');
    BloomFilterBuilder builder(versioned);
    builder.Add(key + version);
    encoded.assign(builder.Finish(10), 0);
    if (!filter.Decode(encoded) || !filter.MayContain(key + version) ||
        !filter.MayContainVersionOf(key)) {
      return Wrong(Concat("Decode() number ", number + 1, " of one object loads a filter of ",
                          ShowUserKey(key), ", but refuses it or denies this key"));
    }
    static_cast<void>(filter.MayContain(next + version));
    static_cast<void>(filter.MayContainVersionOf(next));
  }
  return {};
}

}  // namespace

Result CheckFilter(uint64_t seed) {
  Random random(seed);
  BloomFilter filter;  // It decodes two filters, and the second one replaces the first.
  if (!filter.MayContain("a") || !filter.MayContainVersionOf("a")) {
    return Wrong("a filter without Decode() may contain every key");
  }
  const bool is_large = seed % 50 == 0;
  TKV_RETURN_IF_FOUND(CheckKnownFilter(kKnownFilters[is_large ? 4 : seed % 4], filter));
  TKV_RETURN_IF_FOUND(CheckMalformedFilters(random));
  TKV_RETURN_IF_FOUND(CheckShortKeys());
  TKV_RETURN_IF_FOUND(CheckSimilarFilters(seed));
  FilterInput input{.versioned = random.OneIn(2), .bits = 10, .keys = Shape(random).keys};
  if (random.OneIn(2)) input.bits = static_cast<int>(Draw(random, {1, 300, /*usual=*/60}));
  TKV_RETURN_IF_FOUND(CheckBitsOfOneKey(input.keys.front(), input.bits));
  const uint64_t more = is_large ? 70'000 : Draw(random, {.high = 3000, .usual = 1500, .rare = 2});
  for (uint64_t number = 0; number < more; ++number)
    input.keys.push_back(Concat(seed, '/', number));
  BloomFilterBuilder builder(input.versioned);
  for (const std::string& key : input.keys) {
    for (const char version : {'a', 'b'}) builder.Add(input.Key(key, version));
    // Finish() is const, so it must not change the builder.
    if (&key == input.keys.data()) builder.Finish(1);
  }
  return CheckBuiltFilter(input, builder.Finish(input.bits), filter);
}

}  // namespace tinykv::lsm::track
