// EarlyStarts does nothing. It exists only because version 1.0.0 has installed this header.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>

#include "common/client/txn/services.h"

namespace tinykv {

class EarlyStarts : public std::enable_shared_from_this<EarlyStarts> {
 public:
  explicit EarlyStarts(Services& /*services*/) {}

  void AddSpare(SpareTimestamp /*spare*/) {}
  std::shared_ptr<EarlyStart> StartEarly() { return nullptr; }
  std::shared_ptr<EarlyStart> FindRevealed(uint64_t /*timestamp*/) { return nullptr; }
  void Stop() {}
};

}  // namespace tinykv
