// A LockQuota limits the work for the locks in one answer of a store.
//
// A large transaction may have thousands of them, and each would cost a request that searches all
// locks of the region. But after a few, LockResolver has resolved all, or knows that it cannot. The
// caller repeats its request anyway, and so meets any lock that has remained.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>

#include "proto/kvrpcpb.pb.h"

namespace tinykv {

class LockQuota {
 public:
  // Returns whether the caller should settle `error`.
  bool Admits(const kvrpcpb::KeyError& error) {
    return !error.has_locked() || counts_[error.locked().lock_version()]++ < kQuota;
  }

 private:
  // LockResolver resolves 16 single locks of a transaction, and then all at once.
  static constexpr int kQuota = 17;

  std::map<uint64_t, int> counts_;  // by start timestamp
};

}  // namespace tinykv
