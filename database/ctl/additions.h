#pragma once

#include "clients/ctl/additions.h"

namespace tinykv::ctl {

// These are the commands and the parts that the database adds to tinykv-ctl.
extern const Additions kDatabaseAdditions;

}  // namespace tinykv::ctl
