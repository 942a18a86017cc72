#include "stage3-multiraft/server/hooks.h"

namespace tinykv {

#ifndef TINYKV_PRODUCT
std::unique_ptr<StoreHooks> MakeStoreHooks(const ServerConfig&, const Server&, const Clock&, bool) {
  return std::make_unique<StoreHooks>();
}

std::unique_ptr<SchedulerHooks> MakeSchedulerHooks(const ServerConfig&, Executor&, const Clock&,
                                                   uint64_t, bool) {
  return std::make_unique<SchedulerHooks>();
}

std::unique_ptr<LoadReporter> StartLoadReporter(const LoadReporter::Parts&) { return nullptr; }

void CollectProcessMetrics(MetricSink&) {}

void ExtendStore(raftstore::Extensions&, const ServerConfig&, std::function<uint32_t()>) {}

void ExtendTikvService(TikvService&, const TikvStoreParts&) {}
#endif

}  // namespace tinykv
