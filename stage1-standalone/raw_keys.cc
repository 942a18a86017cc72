// This file checks the keys of raw requests.
#include "common/base/status.h"
#include "stage1-standalone/raw_handlers.h"

namespace tinykv {

absl::StatusOr<ColumnFamily> RawHandlers::CheckKey(const std::string& key,
                                                   const std::string& cf) const {
  if (!key.empty() && key.size() <= limits_.any_key_bytes_max) return ParseColumnFamily(cf);
  return CheckKeyToCreate(key, cf);
}

absl::StatusOr<ColumnFamily> RawHandlers::CheckKeyToCreate(const std::string& key,
                                                           const std::string& cf) const {
  if (key.empty())
    return InvalidArgument("key is empty; a key has 1 to ", limits_.key_bytes_max, " bytes");
  if (key.size() > limits_.key_bytes_max) {
    return InvalidArgument("key ", Quote(key), " has ", key.size(), " bytes; the limit is ",
                           limits_.key_bytes_max);
  }
  return ParseColumnFamily(cf);
}

}  // namespace tinykv
