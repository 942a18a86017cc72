#pragma once

#include <cstdint>
#include <string_view>

namespace tinykv::txn {

// Returns the hash by which TiKV's clients recognize the key of a deadlock. The algorithm is
// Fingerprint64 of Google's FarmHash. Its library would be one more package for each student.
uint64_t KeyHash(std::string_view key);

}  // namespace tinykv::txn
