// DelayPackets() stands in for the kernel's netem, which some kernels lack.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/env/clock.h"

namespace tinykv::bench::apps {

// Reads the packets that are routed to a TUN device, and hands each back to the kernel after
// `delay`. Prints "ok" when it is ready, and returns when standard input ends.
// Errors: those of the system calls.
absl::Status DelayPackets(const std::string& device, Duration delay);

}  // namespace tinykv::bench::apps
