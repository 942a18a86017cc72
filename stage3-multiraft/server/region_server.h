// RegionServer is a server with one store whose regions split, move and change their leaders. The
// programs of stages 3 and 4 share it.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/client/grpc_scheduler_client.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "common/server/server.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/raftstore/reporter.h"
#include "stage3-multiraft/server/hooks.h"
#include "stage3-multiraft/server/members_file.h"
#include "stage3-multiraft/server/region_changes.h"

namespace tinykv {

struct RegionServerOptions {
  const ServerAdditions& additions = ServerAdditions::None();
  // Regions can be split at the keys that this function returns.
  SplitKeyRule split_key = AnySplitKey;
  // See StoreServerOptions.
  bool has_transactions = false;
};

class RegionServer : public StoreServer {
 public:
  // Connects to the scheduler, if `config` names one. `config` must outlive the server. Errors: the
  // setting that is wrong.
  static absl::StatusOr<std::unique_ptr<GrpcSchedulerClient>> ConnectScheduler(
      const ServerConfig& config, const Server& server);

  // `scheduler` is the result of ConnectScheduler().
  RegionServer(const ServerConfig& config, std::unique_ptr<GrpcSchedulerClient> scheduler,
               const RegionServerOptions& options);
  ~RegionServer() override;

  // Opens the store, installs its handlers in `server`, and begins to look after the regions.
  absl::Status Start(Server& server, Metrics& metrics);

  absl::Status Health() override;
  bool IsReady() override { return StoreServer::IsReady() && hooks().IsReady(); }
  nlohmann::json Status() override;
  void HandOver(Duration timeout) override;
  absl::Status Close() override;

 protected:
  const raftstore::LedRegions& led_regions() const;
  const StoreHooks& hooks() const;
  StoreHooks& hooks();
  const ServerAdditions& additions() const { return additions_; }
  // REQUIRES: Start() has succeeded.
  RegionParts region_parts();
  // Tells the dashboard that a transaction has met another one at `key`. Thread-safety: safe.
  void NoteContention(std::string_view key);

 private:
  struct Observations;

  RegionServer(const ServerConfig& config, std::unique_ptr<GrpcSchedulerClient> scheduler,
               const RegionServerOptions& options, std::shared_ptr<Observations> observed);

  // Returns options with which `observed` observes the store. `scheduler` is null if there is none.
  static StoreServerOptions OptionsFor(const ServerConfig& config,
                                       const RegionServerOptions& options,
                                       SchedulerClient* scheduler,
                                       const std::shared_ptr<Observations>& observed);

  void StartReporter(const Metrics& metrics, Monitor& monitor);
  // Runs on `upkeep`. Does not use upkeep_, because Close() clears it before this has ended.
  void DoUpkeep(Executor& upkeep, Monitor& monitor);

  const ServerConfig& config_;
  const ServerAdditions& additions_;
  const SplitKeyRule split_key_;
  const bool has_transactions_;
  const std::shared_ptr<Observations> observed_;
  std::unique_ptr<GrpcSchedulerClient> scheduler_;  // null if the cluster has none
  std::shared_ptr<const Credentials> credentials_;
  std::optional<MembersFile> members_file_;
  std::optional<RegionChanges> changes_;
  std::unique_ptr<Executor> reporting_;
  std::unique_ptr<raftstore::Reporter> reporter_;
  std::unique_ptr<LoadReporter> load_reporter_;  // may be null
  std::unique_ptr<Metrics::Registration> process_metrics_;
  std::unique_ptr<Executor> upkeep_;
};

}  // namespace tinykv
