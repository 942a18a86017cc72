#include "graders/task/values.h"

#include <algorithm>
#include <array>
#include <bit>
#include <set>
#include <utility>

namespace tinykv::grading {
namespace {

// A number with one more bit than these no longer fits into a signed or an unsigned type, into one
// or two bytes of a varint, or into a double.
constexpr std::array<int, 9> kTypeBits = {7, 8, 14, 15, 16, 31, 32, 53, 63};

constexpr std::array<char, 6> kAwkwardBytes = {'\x00', '\x01', '\x7f', '\x80', '\xff', '\xff'};

// Returns `edge` or one of its neighbours.
uint64_t Near(Random& random, uint64_t edge, const Values& values) {
  edge = std::clamp(edge, values.low, values.high);
  enum Side { kBelow, kAbove, kAtEdge };
  const Side side = DrawWeighted<Side>(random, {{kBelow, 1}, {kAbove, 1}, {kAtEdge, 1}});
  if (side == kBelow && edge > values.low) return edge - 1;
  return side == kAbove && edge < values.high ? edge + 1 : edge;
}

// Returns the edges of the types that are at most `high`.
std::vector<uint64_t> TypeEdges(uint64_t low, uint64_t high) {
  std::vector<uint64_t> edges;
  for (const int bits : kTypeBits) {
    const uint64_t edge = uint64_t{1} << bits;
    if (low <= edge && edge <= high) edges.push_back(edge);
  }
  return edges;
}

uint64_t OneOf(Random& random, const std::vector<uint64_t>& numbers) {
  return numbers[random.Uniform(numbers.size())];
}

// Draws the number of bits first, so that every magnitude has the same probability.
uint64_t OfAnyMagnitude(Random& random, uint64_t low, uint64_t high) {
  if (low == high) return low;
  const uint64_t bits = random.Between(1, std::bit_width(high - low));
  const uint64_t least = uint64_t{1} << (bits - 1);
  return low + random.Between(least, std::min(high - low, least + (least - 1)));
}

rc::Shrinkable<uint64_t> ShrinkingTowards(uint64_t value, uint64_t low) {
  return rc::shrinkable::shrinkRecur(
      value, [low](uint64_t larger) { return rc::shrink::towards(larger, low); });
}

// Returns a key that is close to `key`.
std::string NeighbourOf(Random& random, std::string key) {
  enum KeyChange { kAddByte, kDropByte, kReplaceByte };
  const KeyChange change =
      DrawWeighted<KeyChange>(random, {{kAddByte, 1}, {kDropByte, 1}, {kReplaceByte, 1}});
  if (change != kAddByte && !key.empty()) key.pop_back();
  return change == kDropByte ? key : key + DrawBytes(random, 1);
}

}  // namespace

uint64_t Draw(Random& random, const Values& values) {
  TKV_CHECK(values.low <= values.high);
  const uint64_t usual = std::clamp(values.usual, values.low, values.high);
  if (!random.OneIn(values.rare)) return random.Between(values.low, usual);
  enum RarePlace { kNearLow, kNearHigh, kNearLimit, kElsewhere };
  const RarePlace place = DrawWeighted<RarePlace>(
      random, {{kNearLow, 1}, {kNearHigh, 1}, {kNearLimit, 3}, {kElsewhere, 3}});
  if (place == kNearLow) return Near(random, values.low, values);
  if (place == kNearHigh) return Near(random, values.high, values);
  if (place == kNearLimit && !values.limits.empty()) {
    return Near(random, OneOf(random, values.limits), values);
  }
  const std::vector<uint64_t> edges = TypeEdges(values.low, values.high);
  if (!edges.empty() && random.OneIn(2)) return Near(random, OneOf(random, edges), values);
  return OfAnyMagnitude(random, values.low, values.high);
}

rc::Gen<uint64_t> Any(Values values) {
  return [values = std::move(values)](rc::Random source, int) {
    Random random(source.next());
    return ShrinkingTowards(Draw(random, values), values.low);
  };
}

uint64_t DrawOrigin(Random& random, uint64_t span, uint64_t high) {
  if (random.OneIn(2)) return 0;
  if (random.OneIn(4)) return OfAnyMagnitude(random, 0, high);
  std::vector<uint64_t> edges = TypeEdges(0, high);
  edges.push_back(high);
  const uint64_t edge = OneOf(random, edges);
  return edge - random.Between(0, std::min(span, edge));
}

rc::Gen<uint64_t> AnyOrigin(uint64_t span, uint64_t high) {
  return [span, high](rc::Random source, int) {
    Random random(source.next());
    return ShrinkingTowards(DrawOrigin(random, span, high), 0);
  };
}

std::string DrawBytes(Random& random, size_t size) {
  constexpr size_t kDrawnMax = 61;  // Longer strings repeat these bytes, which is much faster.
  std::string bytes(std::min(size, kDrawnMax), 'a');
  const bool is_text = random.OneIn(2);
  for (char& byte : bytes) {
    const bool is_awkward = !is_text && random.OneIn(2);
    byte = is_awkward ? kAwkwardBytes[random.Uniform(kAwkwardBytes.size())]
                      : static_cast<char>('a' + random.Uniform(26));
  }
  while (bytes.size() < size) bytes.append(bytes, 0, size - bytes.size());
  return bytes;
}

std::vector<std::string> DrawKeys(Random& random, size_t count, const Values& sizes) {
  std::set<std::string> seen;
  std::vector<std::string> keys;
  for (size_t tries = 0; keys.size() < count; ++tries) {
    TKV_CHECK(tries < 1000 * count && "the sizes allow that many keys");
    std::string key = !keys.empty() && random.OneIn(2)
                          ? NeighbourOf(random, keys[random.Uniform(keys.size())])
                          : DrawBytes(random, Draw(random, sizes));
    const bool fits = sizes.low <= key.size() && key.size() <= sizes.high;
    if (fits && seen.insert(key).second) keys.push_back(std::move(key));
  }
  return {seen.begin(), seen.end()};
}

CallFaults::CallFaults(uint64_t seed, uint64_t calls) : random_(seed) {
  if (seed == 0) return;
  enum Pattern { kNoCall, kOneCall, kCallsInARow, kEachByChance };
  const Pattern pattern = DrawWeighted<Pattern>(
      random_, {{kNoCall, 1}, {kOneCall, 2}, {kCallsInARow, 1}, {kEachByChance, 1}});
  if (pattern == kNoCall) return;
  first_ = random_.Between(0, calls);
  end_ = first_ + (pattern == kOneCall ? 1 : random_.Between(2, 8));
  if (pattern != kEachByChance) return;
  first_ = 0;
  end_ = std::numeric_limits<uint64_t>::max();
  percent_ = static_cast<uint32_t>(random_.Between(1, 30));
}

bool CallFaults::HitsNext() {
  const uint64_t call = calls_++;
  return first_ <= call && call < end_ && random_.Percent(percent_);
}

}  // namespace tinykv::grading
