#pragma once

#include "common/server/server.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"

namespace tinykv {

// Makes `server` handle the raw requests of TiKV's clients with `commands`, which must outlive the
// server. REQUIRES: InstallRawCommands() was called.
void InstallTikvRaw(Server& server, RawCommands& commands);

}  // namespace tinykv
