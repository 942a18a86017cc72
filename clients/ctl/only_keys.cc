// This file takes the place of the commands for clusters in a hand-out of stage 1.
#include "clients/ctl/arguments.h"

namespace tinykv::ctl {

void AddCommandsOfClusters(CLI::App&, Arguments&) {}

}  // namespace tinykv::ctl
