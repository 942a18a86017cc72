#include "common/base/key_codec.h"

#include <bit>
#include <cstring>

namespace tinykv {
namespace {

static_assert(std::endian::native == std::endian::little, "numbers are swapped");

constexpr size_t kGroupBytes = 8;
constexpr uint8_t kMarkerOfFullGroup = 0xff;

size_t EncodedSize(std::string_view bytes) {
  return (bytes.size() / kGroupBytes + 1) * (kGroupBytes + 1);
}

}  // namespace

std::string EncodeBytes(std::string_view bytes) {
  std::string out;
  out.reserve(EncodedSize(bytes) + sizeof(uint64_t));  // A timestamp often follows.
  PutEncodedBytes(&out, bytes);
  return out;
}

void PutEncodedBytes(std::string* out, std::string_view bytes) {
  const size_t begin = out->size();
  out->resize(begin + EncodedSize(bytes));
  char* group = out->data() + begin;
  for (; bytes.size() >= kGroupBytes; bytes.remove_prefix(kGroupBytes), group += kGroupBytes + 1) {
    std::memcpy(group, bytes.data(), kGroupBytes);
    group[kGroupBytes] = static_cast<char>(kMarkerOfFullGroup);
  }
  const size_t missing = kGroupBytes - bytes.copy(group, kGroupBytes);
  group[kGroupBytes] = static_cast<char>(kMarkerOfFullGroup - missing);
}

bool GetEncodedBytes(std::string_view* input, std::string* bytes) {
  bytes->clear();
  // Find the last group first, so that the result needs no more memory than its size.
  size_t last = 0;
  const auto marker = [&] { return static_cast<uint8_t>((*input)[last + kGroupBytes]); };
  while (last + kGroupBytes < input->size() && marker() == kMarkerOfFullGroup) {
    last += kGroupBytes + 1;
  }
  if (last + kGroupBytes >= input->size()) return false;
  const size_t missing = kMarkerOfFullGroup - marker();
  if (missing > kGroupBytes) return false;
  const size_t rest = kGroupBytes - missing;
  uint64_t group = 0;
  std::memcpy(&group, input->data() + last, kGroupBytes);
  if (group >> (8 * rest) != 0) return false;  // The padding must consist of zeros.
  const size_t full_groups = last / (kGroupBytes + 1);
  bytes->resize(full_groups * kGroupBytes + rest);
  for (size_t i = 0; i < full_groups; ++i) {
    std::memcpy(bytes->data() + i * kGroupBytes, input->data() + i * (kGroupBytes + 1),
                kGroupBytes);
  }
  std::memcpy(bytes->data() + full_groups * kGroupBytes, &group, rest);
  input->remove_prefix(last + kGroupBytes + 1);
  return true;
}

void PutOrdered64(std::string* out, uint64_t value) {
  const uint64_t swapped = __builtin_bswap64(value);
  out->append(reinterpret_cast<const char*>(&swapped), sizeof(swapped));
}

bool GetOrdered64(std::string_view* input, uint64_t* value) {
  *value = 0;
  if (input->size() < sizeof(*value)) return false;
  std::memcpy(value, input->data(), sizeof(*value));
  *value = __builtin_bswap64(*value);
  input->remove_prefix(sizeof(*value));
  return true;
}

}  // namespace tinykv
