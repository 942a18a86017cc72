#include "stage3-multiraft/server/scheduler_program.h"

#include <functional>
#include <memory>

#include "common/base/status.h"
#include "stage3-multiraft/server/scheduler_server.h"

namespace tinykv {
namespace {

absl::StatusOr<std::unique_ptr<StageParts>> OpenScheduler(const ServerAdditions& additions,
                                                          const ServerConfig& config,
                                                          Server& server, Metrics& metrics) {
  if (config.cluster.store_id >= IdSource::kStoresMax) {
    return InvalidArgument("cluster.store_id is ", config.cluster.store_id,
                           "; it must be smaller than ", IdSource::kStoresMax);
  }
  auto member =
      std::make_unique<SchedulerServer>(config, SchedulerServerOptions{.additions = additions});
  TKV_RETURN_IF_ERROR(member->Begin(server, metrics));
  return member;
}

ServerConfig SchedulerDefaults() {
  ServerConfig config;
  config.listen = "127.0.0.1:2379";
  config.status_listen = "127.0.0.1:2381";
  config.data = "scheduler-data";
  config.cluster.store_id = 1;
  config.cluster.stores = "1=127.0.0.1:2379";
  // An election then takes 0.5 to 1 s. So another member takes over within 3 s even if the first
  // election has no winner and a client waits a second for the failed leader.
  config.raft.tick_ms = 50;
  return config;
}

}  // namespace

ServerProgram SchedulerProgram(const ServerAdditions& additions) {
  return {
      .name = "tinyscheduler-server",
      .stage = 3,
      .purpose =
          "Serves one member of the scheduler, which gives out timestamps and decides where the "
          "regions of a cluster are.",
      .open = std::bind_front(OpenScheduler, std::cref(additions)),
      .has_disk_space = HasDiskReserve,
      .defaults = SchedulerDefaults(),
      .is_scheduler = true};
}

}  // namespace tinykv
