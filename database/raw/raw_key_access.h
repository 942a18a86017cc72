// RawKeyAccess serves raw keys beside transactions, in both protocols.
//
// Thread-safety: none.
#pragma once

#include <memory>

#include "database/tikv/tikv_service.h"
#include "stage4-txn/server/raw_access.h"

namespace tinykv {

class RawKeyAccess : public RawAccess {
 public:
  using RawAccess::RawAccess;
  static std::unique_ptr<RawKeyAccess> Make(const Parts& parts);

  virtual void AddTikvCalls(TikvService& service) = 0;
  // Stops the work in the background. The handlers remain.
  virtual void Close() = 0;
};

}  // namespace tinykv
