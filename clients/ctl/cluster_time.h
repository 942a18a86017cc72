// These functions ask a running cluster how its timestamps relate to dates.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "clients/ctl/time_text.h"
#include "common/client/client_options.h"
#include "common/env/clock.h"

namespace tinykv::ctl {

// Returns the periods that the scheduler knows. If this machine's clock disagrees with `now`, which
// must be a new timestamp, all dates are in doubt. Errors: those of SchedulerConnection.
absl::StatusOr<Timeline> ReadTimeline(const ClientOptions& options, const Clock& clock,
                                      uint64_t now);

// Does the same as ParseMoment(), and reads the timeline only if `text` needs it.
absl::StatusOr<uint64_t> ReadMoment(const ClientOptions& options, const Clock& clock,
                                    std::string_view text, uint64_t now);

}  // namespace tinykv::ctl
