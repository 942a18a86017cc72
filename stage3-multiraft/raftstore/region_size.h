// These functions measure the data of a region in the kv engine, and find keys to split it at.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "lsm/db.h"
#include "proto/metapb.pb.h"

namespace tinykv {

// Returns the key at which a region can be split, close to `key`, which is any key of the storage.
// It must keep the order of keys. Errors: kInvalidArgument if there is none.
using SplitKeyRule = absl::StatusOr<std::string> (*)(std::string_view key);

// Allows all split keys.
inline absl::StatusOr<std::string> AnySplitKey(std::string_view key) { return std::string(key); }

}  // namespace tinykv

namespace tinykv::raftstore {

// Returns the approximate number of bytes that the region's data needs on disk.
absl::StatusOr<uint64_t> SizeOf(lsm::DB& kv, const metapb::Region& region);

// Returns a key that divides the data in two halves of about the same size. `rule` allows it, and
// both halves have data. Errors: kFailedPrecondition if the region has fewer than two keys.
absl::StatusOr<std::string> MiddleOf(lsm::DB& kv, const metapb::Region& region,
                                     SplitKeyRule rule = AnySplitKey);

}  // namespace tinykv::raftstore
