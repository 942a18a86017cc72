#include "stage3-multiraft/server/stage3_program.h"

#include <functional>
#include <memory>
#include <utility>

#include "common/base/status.h"
#include "common/server/handler_runner.h"
#include "stage3-multiraft/extras/raw/expiry_sweeper.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"
#include "stage3-multiraft/server/region_server.h"

namespace tinykv {
namespace {

// RawStore is a store of a cluster with raw keys.
class RawStore final : public RegionServer {
 public:
  RawStore(const ServerConfig& config, std::unique_ptr<GrpcSchedulerClient> scheduler,
           const ServerAdditions& additions)
      : RegionServer(config, std::move(scheduler), {.additions = additions}) {}

  absl::Status Begin(const ServerConfig& config, Server& server, Metrics& metrics) {
    TKV_RETURN_IF_ERROR(Start(server, metrics));
    const DateSource date = [this] { return hooks().Date(); };
    raw_ = std::make_unique<RawStorage>(client_storage(), date, *waiting_);
    commands_ =
        std::make_unique<RawCommands>(*raw_, RawLimitsOf(config.limits), server.runner().pool());
    InstallRawCommands(server, *commands_);
    if (config.tikv_protocol) additions().ServeTikvRaw(server, *commands_, region_parts());
    sweeper_ = std::make_unique<ExpirySweeper>(
        *raw_, engines().kv, std::bind_front(&raftstore::LedRegions::After, &led_regions()),
        /*has_transactions=*/false, server.monitor());
    sweeper_->RunOn(*sweeping_, [this] { return hooks().TrustsClock(); });
    watched_ = hooks().Watch("commands", *waiting_);
    return absl::OkStatus();
  }

  absl::Status Close() override {
    sweeping_.reset();
    return RegionServer::Close();
  }

 private:
  std::unique_ptr<RawStorage> raw_;
  std::unique_ptr<RawCommands> commands_;
  std::unique_ptr<ExpirySweeper> sweeper_;
  // The threads end before the members above, which their tasks use.
  const std::unique_ptr<Executor> waiting_ = MakeThreadExecutor({.name = "commands"});
  std::unique_ptr<Executor> sweeping_ = MakeThreadExecutor({.name = "expiry"});
  std::shared_ptr<void> watched_;
};

absl::StatusOr<std::unique_ptr<StageParts>> Open(const ServerAdditions& additions,
                                                 const ServerConfig& config, Server& server,
                                                 Metrics& metrics) {
  TKV_ASSIGN_OR_RETURN(auto scheduler, RegionServer::ConnectScheduler(config, server));
  auto store = std::make_unique<RawStore>(config, std::move(scheduler), additions);
  TKV_RETURN_IF_ERROR(store->Begin(config, server, metrics));
  return store;
}

}  // namespace

ServerProgram Stage3Program(const ServerAdditions& additions) {
  return {.name = "stage3-server",
          .stage = 3,
          .purpose =
              "Serves one store of a cluster with many regions: raw keys and values over TinyKV's "
              "protocol.",
          .open = std::bind_front(Open, std::cref(additions)),
          .has_disk_space = HasDiskReserve};
}

}  // namespace tinykv
