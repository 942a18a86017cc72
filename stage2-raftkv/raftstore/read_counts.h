// ReadCounts says how often requests have read the kv engine. Only /metrics shows these numbers,
// and a server has one store, so they belong to the process.
//
// Thread-safety: safe.
#pragma once

#include "common/base/metrics.h"

namespace tinykv::raftstore {

struct ReadCounts {
  Counter gets;
  Counter iterators;
};

inline ReadCounts& ReadCountsOfProcess() {
  static ReadCounts counts;
  return counts;
}

}  // namespace tinykv::raftstore
