// This is the composition root of the database's store: the server of stage 4 with all additions.
#pragma once

#include "common/server/server_main.h"

namespace tinykv {

ServerProgram StoreProgram();

}  // namespace tinykv
