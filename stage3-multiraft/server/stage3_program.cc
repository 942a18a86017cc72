#include "stage3-multiraft/server/stage3_program.h"

#include <memory>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/server/region_server.h"

namespace tinykv {
namespace {

absl::StatusOr<std::unique_ptr<StageParts>> Open(const ServerConfig& config, Server& server,
                                                 Metrics& metrics) {
  TKV_ASSIGN_OR_RETURN(auto scheduler, RegionServer::ConnectScheduler(config, server));
  auto store = std::make_unique<RegionServer>(config, std::move(scheduler), RegionServerOptions());
  TKV_RETURN_IF_ERROR(store->Start(server, metrics));
  return store;
}

}  // namespace

ServerProgram Stage3Program() {
  return {.name = "stage3-server",
          .stage = 3,
          .purpose =
              "Serves one store of a cluster with many regions: raw keys and values over TinyKV's "
              "protocol.",
          .open = Open,
          .has_disk_space = HasDiskReserve};
}

}  // namespace tinykv
