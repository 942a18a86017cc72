#include "stage3-multiraft/extras/raw/stored_value.h"

#include "common/base/coding.h"

namespace tinykv {
namespace {

// These are random bytes. So values from the time before keys could expire do not begin with them.
constexpr std::string_view kValueMark = "\xf9\x5c\x1e\xa7\x83\xd2\x4b\xe6\x90\x37\xc8\x6d";
constexpr size_t kValueHeaderBytes = kValueMark.size() + sizeof(uint64_t);

}  // namespace

bool HasValueHeader(std::string_view bytes) {
  return bytes.size() >= kValueHeaderBytes && bytes.starts_with(kValueMark);
}

std::string EncodeValue(const StoredValue& stored) {
  std::string bytes;
  if (stored.expires_ms != 0 || HasValueHeader(stored.value)) {
    bytes = kValueMark;
    PutFixed64(&bytes, static_cast<uint64_t>(stored.expires_ms));
  }
  bytes += stored.value;
  return bytes;
}

StoredValue DecodeValue(std::string_view bytes) {
  if (!HasValueHeader(bytes)) return {.value = bytes};
  return {.value = bytes.substr(kValueHeaderBytes),
          .expires_ms = static_cast<int64_t>(DecodeFixed64(bytes.data() + kValueMark.size()))};
}

}  // namespace tinykv
