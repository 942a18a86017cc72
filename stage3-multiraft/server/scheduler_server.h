// SchedulerServer is a server with one member of the scheduler's Raft group.
//
// A standalone server of stage 4 uses it, too: the group then also has the data of transactions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "common/server/server.h"
#include "common/server/server_main.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/dashboard/dashboard.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"
#include "stage3-multiraft/server/call_runner.h"
#include "stage3-multiraft/server/hooks.h"
#include "stage3-multiraft/server/region_changes.h"

namespace tinykv {

struct SchedulerServerOptions {
  const ServerAdditions& additions = ServerAdditions::None();
  // See StoreServerOptions.
  bool serves_raw_requests = false;
  bool has_transactions = false;
};

class SchedulerServer : public StageParts {
 public:
  SchedulerServer(const ServerConfig& config, const SchedulerServerOptions& options);
  ~SchedulerServer() override;

  // Opens the member, and installs its services in `server`. Errors: the reason why it can't start,
  // with what to do.
  absl::Status Begin(Server& server, Metrics& metrics);

  absl::Status Health() override { return group_.Health(); }
  bool IsReady() override { return group_.IsReady() && hooks_->IsReady(); }
  nlohmann::json Status() override;
  std::vector<StatusPage> Pages() override;
  void HandOver(Duration timeout) override { group_.HandOver(timeout); }
  void GiveUp() override { group_.GiveUp(); }
  absl::Status Close() override;

  // Returns the storage of the group, for the requests of clients.
  Storage& client_storage() { return group_.client_storage(); }
  StoreServer& group() { return group_; }
  const SchedulerHooks& hooks() const { return *hooks_; }
  SchedulerHooks& hooks() { return *hooks_; }

  // Returns a new timestamp. Errors: this member does not lead the group.
  asio::awaitable<absl::StatusOr<uint64_t>> NewTimestamp();

 private:
  // Returns the members of the group. An unknown address is empty.
  std::map<StoreId, std::string> Members();
  // `actor` is *actor_, which is already null while the actor's last tasks run.
  void Greet(Executor& actor);

  uint64_t cluster_id_ = 0;  // constant after Begin()
  const ServerConfig config_;
  const ServerAdditions& additions_;
  const bool serves_pd_;
  StoreServer group_;
  std::unique_ptr<Executor> actor_;
  CallRunner runner_;
  const std::unique_ptr<SchedulerHooks> hooks_;
  std::optional<RegionChanges> changes_;
  std::optional<scheduler::Scheduler> scheduler_;
  std::optional<Dashboard> dashboard_;
  std::unique_ptr<Metrics::Registration> collector_;
};

}  // namespace tinykv
