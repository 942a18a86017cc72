#pragma once

#include <functional>

#include "database/tikv/tikv_service.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"

namespace tinykv {

// Adds the calls of TiKV's raw clients, which must have their regions from the scheduler's raw
// port. A call fails with the error of `check`, if any. The references must outlive the server.
void AddRawPortCalls(TikvService& service, RawCommands& commands,
                     const std::function<absl::Status()>& check);

}  // namespace tinykv
