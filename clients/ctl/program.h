// This is tinykv-ctl, the command-line client.
#pragma once

namespace tinykv::ctl {

// Runs tinykv-ctl, and returns its exit status.
int RunProgram(int argc, char** argv);

}  // namespace tinykv::ctl
