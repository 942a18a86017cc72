// This is the composition root of stage 3: a store whose regions split, move and change their
// leaders.
#pragma once

#include "common/server/server_main.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv {

// Returns the program of a store that keeps its data below config.data. New stores may join its
// cluster while it runs (config.cluster.join).
// `additions` must outlive the program.
ServerProgram Stage3Program(const ServerAdditions& additions = ServerAdditions::None());

}  // namespace tinykv
