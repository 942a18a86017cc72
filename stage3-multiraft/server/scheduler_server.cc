#include "stage3-multiraft/server/scheduler_server.h"

#include <nlohmann/json.hpp>
#include <random>
#include <utility>

#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/raftstore/region_extensions.h"
#include "stage3-multiraft/server/pd_service.h"
#include "stage3-multiraft/server/scheduler_service.h"

namespace tinykv {
namespace {

// At this interval, the members tell each other their addresses, so that a new one can join.
constexpr Duration kGreetInterval = std::chrono::seconds(5);

// The scheduler's own Raft group has this bit in its cluster id. So its members and the stores of
// the cluster refuse messages of each other.
constexpr uint64_t kSchedulerBit = ~kClusterNumberBits;

// The scheduler never gives out a number that an administrator may have chosen for a store.
static_assert(scheduler::IdRange::kFirst >= IdSource::kStoresMax);

ServerConfig GroupConfigOf(ServerConfig config) {
  config.cluster.id |= kSchedulerBit;
  return config;
}

// Returns the extensions for one region, which never splits, but whose members may change.
raftstore::Extensions GroupExtensions(const ServerConfig& config, const ServerAdditions& additions,
                                      const std::function<uint32_t()>& format_level) {
  raftstore::Extensions extensions = raftstore::RegionExtensions();
  extensions.handlers.erase(raft_cmdpb::Split);
  // The records are small, and a cluster cannot even read without new timestamps.
  extensions.purpose_of = [](const raft_cmdpb::PutRequest&, lsm::DB&) {
    return raftstore::Purpose::kCleansUp;
  };
  additions.ExtendStore(extensions, config, format_level);
  return extensions;
}

// Returns the members that clients should know. A removed one may still be among `known`.
std::map<StoreId, std::string> ListedMembers(std::map<StoreId, std::string> members,
                                             const std::map<StoreId, std::string>& known) {
  std::erase_if(members, [](const auto& member) { return member.second.empty(); });
  return members.empty() ? known : members;  // A member without data knows only its settings.
}

}  // namespace

SchedulerServer::SchedulerServer(const ServerConfig& config, const SchedulerServerOptions& options)
    : config_(GroupConfigOf(config)),
      additions_(options.additions),
      // A standalone server reports no regions, so TiKV's clients could not find its data.
      serves_pd_(config.tikv_protocol && !options.has_transactions),
      group_(config_, {.stores_are_fixed = false,
                       .serves_raw_requests = options.serves_raw_requests,
                       .has_transactions = options.has_transactions,
                       .extensions = GroupExtensions(config, additions_,
                                                     [this] { return hooks_->format_level(); }),
                       .prepare_stop = [this] { return hooks_->PrepareStop(); },
                       .choose_start =
                           [this](const ServerConfig::Cluster& cluster, const Server& server) {
                             return hooks_->ChooseStart(cluster, server);
                           },
                       .tune_engine = std::bind_front(&ServerAdditions::TuneEngine, &additions_)}),
      actor_(MakeThreadExecutor({.threads = 1, .name = "scheduler"})),
      runner_(*actor_, config.limits.requests_in_flight),
      hooks_(additions_.MakeSchedulerHooks(config_, *actor_, SystemClock(), std::random_device()(),
                                           /*has_stores=*/!options.has_transactions)) {}

// If the start has failed, Close() is not called.
SchedulerServer::~SchedulerServer() { hooks_->Close(); }

absl::Status SchedulerServer::Begin(Server& server, Metrics& metrics) {
  TKV_RETURN_IF_ERROR(group_.Open(server, metrics));
  cluster_id_ = group_.cluster_id() & kClusterNumberBits;
  const auto addresses = [this] { return group_.Addresses(); };
  changes_.emplace(group_.store(), group_.engines(), addresses);
  server.handlers().change_region = [this](const kvrpcpb::ChangeRegionRequest& request) {
    return changes_->ChangeRegion(request);
  };
  scheduler_.emplace(
      scheduler::Scheduler::Options{
          .cluster_id = cluster_id_,
          .self = config_.cluster.store_id,
          .addresses = [this] { return ListedMembers(Members(), group_.Addresses()); },
          .uses_tls = !config_.security.certificate.empty(),
          .core = {.stores = {.down_time_max = config_.scheduler.max_store_down_time},
                   .merge_policy = hooks_->merge_policy(),
                   .leader_ban = std::chrono::minutes(1),
                   .load_policy = hooks_->load_policy()},
          .check_records = std::bind_front(&SchedulerHooks::CheckRecords, hooks_.get())},
      scheduler::Scheduler::Environment{.storage = group_.storage(),
                                        .views = group_.store().views(),
                                        .clock = hooks_->clock(),
                                        .actor = *actor_,
                                        .monitor = server.monitor()});
  InstallScheduler(server, *scheduler_, group_.storage(), runner_, hooks_->safe_point_of_leader());
  if (serves_pd_) InstallPd(server, *scheduler_, runner_, *actor_);
  hooks_->Start({.scheduler = *scheduler_,
                 .runner = runner_,
                 .server = server,
                 .metrics = metrics,
                 .store = group_.store(),
                 .transport = group_.transport(),
                 .group_id = group_.cluster_id(),
                 .members = [this] { return Members(); },
                 .serves_pd = serves_pd_});
  scheduler_->Start();
  dashboard_.emplace(config_.cluster.store_id, *scheduler_, *actor_, SystemClock());
  dashboard_->Start();
  collector_ = metrics.AddCollector([this](MetricSink& sink) {
    dashboard_->Collect(sink);
    additions_.CollectProcessMetrics(sink);
  });
  Greet(*actor_);
  return absl::OkStatus();
}

nlohmann::json SchedulerServer::Status() {
  nlohmann::json status = group_.Status();
  status["scheduler"] = {{"cluster_id", cluster_id_}, {"leads", scheduler_->IsActive()}};
  return status;
}

std::vector<StatusPage> SchedulerServer::Pages() {
  std::vector<StatusPage> pages = dashboard_->Pages();
  for (StatusPage& page : hooks_->Pages()) pages.push_back(std::move(page));
  return pages;
}

absl::Status SchedulerServer::Close() {
  collector_.reset();
  hooks_->Close();
  // The closed store answers all requests of the scheduler, whose actor then has nothing to do.
  group_.store().Close();
  actor_.reset();
  return group_.Close();
}

asio::awaitable<absl::StatusOr<uint64_t>> SchedulerServer::NewTimestamp() {
  schedulerpb::TsoRequest request;
  request.mutable_header()->set_cluster_id(cluster_id_);
  request.set_count(1);
  TKV_CO_ASSIGN_OR_RETURN(const auto response, co_await scheduler_->Tso(request));
  co_return ToNumber(response->timestamp());
}

std::map<StoreId, std::string> SchedulerServer::Members() {
  std::map<StoreId, std::string> known = group_.Addresses();
  std::map<StoreId, std::string> members;
  if (const auto view = group_.store().views().Find(0)) {
    for (const metapb::Peer& peer : view->description.peers()) {
      members[peer.store_id()] = known[peer.store_id()];
    }
  }
  return members;
}

void SchedulerServer::Greet(Executor& actor) {
  group_.transport().Greet();
  actor.PostAfter(kGreetInterval, [this, &actor] { Greet(actor); });
}

}  // namespace tinykv
