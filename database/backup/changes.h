// These types describe committed changes, whether they come from a cluster or from a backup.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl::backup {

// Selection has the changes of a range of keys that were committed between two timestamps.
struct Selection {
  std::string start = {};
  std::string end = {};  // empty if the range has no end
  uint64_t after = 0;    // excluded
  uint64_t until = 0;    // included

  bool HasKey(const std::string& key) const { return key >= start && (end.empty() || key < end); }
  bool SharesKeysWith(const Selection& other) const {
    return HasKey(other.start) || other.HasKey(start);
  }
  // Returns the same range with other timestamps.
  Selection Between(uint64_t other_after, uint64_t other_until) const {
    return {start, end, other_after, other_until};
  }
};

// A visitor gets changes in any order, and may take their content. Its error ends the reading.
using ChangeVisitor = absl::FunctionRef<absl::Status(kvextpb::Change&)>;

}  // namespace tinykv::ctl::backup
