#include "database/client/region_lookup.h"

#include <algorithm>
#include <utility>

#include "common/base/limit.h"
#include "common/client/cluster_status.h"
#include "common/env/wait_for.h"

namespace tinykv {
namespace {

constexpr Limit<int> kRegionsPerLookup = {"regions of a lookup", 64};
constexpr size_t kRememberedAnswersMax = 1024;
// One late answer must not keep a call from the scheduler for the rest of its deadline, because
// most stores of a large cluster do not know its region. So the pause begins short, and doubles.
constexpr Duration kPauseMin = std::chrono::milliseconds(250);
constexpr Duration kPauseMax = std::chrono::seconds(5);
constexpr Duration kStoresAgeMax = std::chrono::seconds(30);

}  // namespace

RegionLookup::RegionLookup(ClientOptions options, ClusterRoutes& routes, const Clock& clock)
    : options_(std::move(options)), routes_(routes), clock_(clock) {
  options_.deadline = kDeadline;
  options_.time_limit = nullptr;
  options_.attempts_max = 2;
  options_.clock = &clock;
  options_.executor = nullptr;
}

bool RegionLookup::Find(const Aim& aim) {
  if (routes_.Find(aim)) return true;  // Many calls share one answer.
  if (!IsAvailable()) return false;
  const absl::StatusOr<bool> is_new = Learn(aim);
  pause_ = is_new.ok() ? Duration::zero() : std::clamp(2 * pause_, kPauseMin, kPauseMax);
  if (is_new.ok()) return *is_new && routes_.Find(aim);
  const bool has_none = MeansNoScheduler(is_new.status());
  next_attempt_ = has_none ? Duration::max() : clock_.Now() + pause_;
  return false;
}

void RegionLookup::RefreshStores() {
  if (!routes_.TakeDoubt() && clock_.Now() < next_refresh_) return;
  // After an error, the old list stays in use. If it is wrong, the calls report that.
  const absl::Status status = LearnStores();
  if (!status.ok()) next_refresh_ = clock_.Now() + kPauseMax;
  if (MeansNoScheduler(status)) next_attempt_ = Duration::max();
}

absl::StatusOr<RegionRoute> RegionLookup::FindLeader(const std::string& key) {
  schedulerpb::GetRegionRequest request;
  request.set_region_key(key);
  TKV_ASSIGN_OR_RETURN(const auto found, Ask(&SchedulerConnection::Rpcs::GetRegion, request));
  kvrpcpb::StoreStatusResponse known;
  if (found.has_leader()) {
    kvrpcpb::PeerStatus& status = *known.add_peers();
    *status.mutable_region() = found.region();
    status.set_leader_store_id(found.leader().store_id());
  }
  routes_.Learn(known);
  return RegionRoute{.region = found.region(), .leader = found.leader()};
}

absl::Status RegionLookup::LeaveScheduler(const StoreRoute& asked) {
  grpc::ClientContext context;
  SetDeadline(context, kDeadline);
  const kvrpcpb::StoreStatusRequest request;
  kvrpcpb::StoreStatusResponse answer;
  const auto ask = [&](auto done) {
    const auto shared = std::make_shared<decltype(done)>(std::move(done));
    asked.link->Get()->async()->StoreStatus(
        &context, &request, &answer,
        [shared](grpc::Status status) { (*shared)(std::move(status)); });
  };
  const grpc::Status status = WaitFor(InlineExecutor(), AwaitCallback<grpc::Status>(ask));
  TKV_RETURN_IF_ERROR(
      StatusOfAttempt({.address = asked.address, .timeout = kDeadline}, status, nullptr));
  if (!IsScheduler(answer)) return FailedPrecondition(asked.address, " is a store");
  TKV_ASSIGN_OR_RETURN(const auto all, AskForStores());
  if (all.stores().empty()) return FailedPrecondition("there is no store yet");
  routes_.StartOver(all.stores());
  return absl::OkStatus();
}

bool RegionLookup::MeansNoScheduler(const absl::Status& error) const {
  // If a scheduler has answered before, another server has only got its address.
  return absl::IsUnimplemented(error) && stores_.empty();
}

template <typename Request, typename Response>
absl::StatusOr<Response> RegionLookup::Ask(SchedulerConnection::Method<Request, Response> method,
                                           Request request) {
  if (scheduler_ == nullptr) {
    TKV_ASSIGN_OR_RETURN(scheduler_, SchedulerConnection::Open(options_));
  }
  TKV_ASSIGN_OR_RETURN(Response response,
                       WaitFor(InlineExecutor(), scheduler_->Call(method, std::move(request))));
  TKV_RETURN_IF_ERROR(StatusOfHeader(response.header()));
  return response;
}

absl::StatusOr<schedulerpb::ScanRegionsResponse> RegionLookup::AskForRegions(const Aim& aim) {
  using Scheduler = SchedulerConnection::Rpcs;
  schedulerpb::ScanRegionsRequest scan;
  scan.set_start_key(std::string(aim.key));
  scan.set_limit(kRegionsPerLookup);
  schedulerpb::GetRegionResponse first;
  if (aim.kind == Aim::Kind::kRegion) {
    schedulerpb::GetRegionByIDRequest request;
    request.set_region_id(aim.region_id);
    TKV_ASSIGN_OR_RETURN(first, Ask(&Scheduler::GetRegionByID, request));
  } else if (aim.kind == Aim::Kind::kBefore) {
    // The wanted region has the key, or is the one before that. No key means the end of all keys.
    if (aim.key.empty()) scan.set_start_key(std::string(64, '\xff'));
    schedulerpb::GetRegionRequest request;
    request.set_region_key(scan.start_key());
    TKV_ASSIGN_OR_RETURN(first, Ask(&Scheduler::GetPrevRegion, request));
  }
  if (first.has_region()) scan.set_start_key(first.region().start_key());
  return Ask(&Scheduler::ScanRegions, scan);
}

absl::StatusOr<bool> RegionLookup::Learn(const Aim& aim) {
  TKV_ASSIGN_OR_RETURN(const schedulerpb::ScanRegionsResponse found, AskForRegions(aim));
  if (found.regions().empty() || found.regions_size() != found.leaders_size()) return false;
  // The client asks because its route has failed. If the answer is the same again, the scheduler
  // may be behind, or a store has another address. The scheduler and the stores then take turns.
  if (answers_.size() == kRememberedAnswersMax) answers_.clear();
  const metapb::RegionEpoch& epoch = found.regions(0).region_epoch();
  const std::string answer =
      Concat(epoch.version(), " ", epoch.conf_ver(), " ", found.leaders(0).id());
  const bool is_new = std::exchange(answers_[found.regions(0).id()], answer) != answer;
  if (!is_new) answers_.erase(found.regions(0).id());
  bool needs_stores = !is_new;
  kvrpcpb::StoreStatusResponse known;
  for (int i = 0; is_new && i < found.regions_size(); ++i) {
    kvrpcpb::PeerStatus& status = *known.add_peers();
    *status.mutable_region() = found.regions(i);
    status.set_leader_store_id(found.leaders(i).store_id());
    for (const metapb::Peer& peer : found.regions(i).peers()) {
      needs_stores = needs_stores || !stores_.contains(peer.store_id());
    }
  }
  if (needs_stores) TKV_RETURN_IF_ERROR(LearnStores());
  routes_.Learn(known);
  return is_new;
}

absl::StatusOr<schedulerpb::GetAllStoresResponse> RegionLookup::AskForStores() {
  schedulerpb::GetAllStoresRequest request;
  request.set_exclude_tombstone_stores(true);
  return Ask(&SchedulerConnection::Rpcs::GetAllStores, request);
}

absl::Status RegionLookup::LearnStores() {
  TKV_ASSIGN_OR_RETURN(const auto all, AskForStores());
  routes_.ReplaceStores(all.stores());
  stores_.clear();
  for (const metapb::Store& store : all.stores()) stores_.insert(store.id());
  next_refresh_ = clock_.Now() + kStoresAgeMax;
  return absl::OkStatus();
}

}  // namespace tinykv
