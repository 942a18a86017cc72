// This is tinykv-ctl, the command-line client.
#pragma once

namespace tinykv::ctl {

struct Additions;

// Runs tinykv-ctl, and returns its exit status.
int RunProgram(int argc, char** argv, const Additions& additions);

}  // namespace tinykv::ctl
