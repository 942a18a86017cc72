#include "clients/ctl/cluster_time.h"

#include "common/base/status.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"

namespace tinykv::ctl {

absl::StatusOr<Timeline> ReadTimeline(const ClientOptions& options, const Clock& clock,
                                      uint64_t now) {
  Timeline timeline = {.now = now, .date_ms = clock.UnixMillis()};
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(options));
  schedulerpb::GetGCSafePointRequest request;
  request.set_wants_clock_history(true);
  TKV_ASSIGN_OR_RETURN(
      const schedulerpb::GetGCSafePointResponse response,
      WaitFor(InlineExecutor(),
              scheduler->Call(&SchedulerConnection::Rpcs::GetGCSafePoint, request)));
  TKV_RETURN_IF_ERROR(StatusOfHeader(response.header()));
  timeline.clocks = response.clock_history();
  timeline.CompareClocks(/*since_ms=*/0);
  return timeline;
}

absl::StatusOr<uint64_t> ReadMoment(const ClientOptions& options, const Clock& clock,
                                    std::string_view text, uint64_t now) {
  if (IsExactMoment(text)) return ParseMoment(text, {.now = now});
  TKV_ASSIGN_OR_RETURN(const Timeline timeline, ReadTimeline(options, clock, now));
  return ParseMoment(text, timeline);
}

}  // namespace tinykv::ctl
