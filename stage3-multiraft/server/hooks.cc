#include "stage3-multiraft/server/hooks.h"

namespace tinykv {

#ifndef TINYKV_PRODUCT
std::unique_ptr<StoreCare> MakeStoreCare(const ServerConfig&, const Server&, const Clock&, bool) {
  return std::make_unique<StoreCare>();
}

std::unique_ptr<SchedulerCare> MakeSchedulerCare(const ServerConfig&, Executor&, const Clock&,
                                                 uint64_t, bool) {
  return std::make_unique<SchedulerCare>();
}

std::unique_ptr<LoadReporter> StartLoadReporter(const LoadReporter::Parts&) { return nullptr; }

void CollectProcessMetrics(MetricSink&) {}

void ExtendStore(raftstore::Extensions&, const ServerConfig&, std::function<uint32_t()>) {}

void ExtendTikvService(TikvService&, const TikvStoreParts&) {}
#endif

}  // namespace tinykv
