// This file tells the scheduler that a store stops, before the store hands over its leaderships.
// Otherwise the scheduler would see a store without leaders, and move them back.
#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "stage3-multiraft/server/region_server.h"

namespace tinykv {
namespace {

// The scheduler may be gone, for example because the whole cluster stops. So this call is brief.
constexpr Duration kLastReportTimeout = std::chrono::seconds(2);
constexpr int kLastReportAttemptsMax = 4;

absl::Status ReportStop(const ClientOptions& options, schedulerpb::StoreStats stats) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, GrpcSchedulerClient::Open(options));
  stats.set_is_stopping(true);
  return WaitFor(InlineExecutor(), scheduler->ReportStore(std::move(stats)));
}

}  // namespace

void RegionServer::HandOver(Duration timeout) {
  const Duration deadline = SystemClock().Now() + timeout;
  const auto stats = reporter_ != nullptr ? reporter_->Stop() : std::nullopt;
  if (stats && timeout > Duration(0) && !reporter_->was_removed()) {
    const absl::Status status = ReportStop({.address = config_.cluster.scheduler,
                                            .credentials = credentials_,
                                            .deadline = std::min(timeout / 2, kLastReportTimeout),
                                            .attempts_max = kLastReportAttemptsMax},
                                           *stats);
    if (!status.ok()) log::Info("cannot tell the scheduler about the stop", {{"error", status}});
  }
  StoreServer::HandOver(deadline - SystemClock().Now());
}

}  // namespace tinykv
