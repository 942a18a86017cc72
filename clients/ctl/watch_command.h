// The command watch prints changes in this way, whether they come from a cluster or from a backup.
#pragma once

#include "clients/ctl/arguments.h"
#include "common/client/txn/change_stream.h"

namespace tinykv::ctl {

// Prints one line, which commands.h describes at RunWatch().
void PrintChange(Session& session, const Arguments& arguments, const tinykv::Change& change);

}  // namespace tinykv::ctl
