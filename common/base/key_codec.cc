#include "common/base/key_codec.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace tinykv {
namespace {

static_assert(std::endian::native == std::endian::little, "numbers are swapped");

constexpr size_t kGroupBytes = 8;
constexpr uint8_t kMarkerOfFullGroup = 0xff;

}  // namespace

std::string EncodeBytes(std::string_view bytes) {
  const size_t size = (bytes.size() / kGroupBytes + 1) * (kGroupBytes + 1);
  std::string out;
  out.reserve(size + sizeof(uint64_t));  // A timestamp often follows.
  out.resize(size);
  for (char* group = out.data();; group += kGroupBytes + 1) {
    const size_t missing = kGroupBytes - bytes.copy(group, kGroupBytes);
    group[kGroupBytes] = static_cast<char>(kMarkerOfFullGroup - missing);
    if (missing > 0) return out;
    bytes.remove_prefix(kGroupBytes);
  }
}

bool GetEncodedBytes(std::string_view* input, std::string* bytes) {
  bytes->clear();
  bytes->reserve(input->size() / (kGroupBytes + 1) * kGroupBytes);
  while (input->size() > kGroupBytes) {
    const std::string_view group = input->substr(0, kGroupBytes);
    const size_t missing = kMarkerOfFullGroup - static_cast<uint8_t>((*input)[kGroupBytes]);
    if (missing > kGroupBytes) return false;
    const std::string_view zeros = group.substr(kGroupBytes - missing);
    if (std::any_of(zeros.begin(), zeros.end(), [](char c) { return c != '\0'; })) return false;
    bytes->append(group.substr(0, kGroupBytes - missing));
    input->remove_prefix(kGroupBytes + 1);
    if (missing > 0) return true;
  }
  return false;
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
