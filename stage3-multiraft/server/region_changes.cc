#include "stage3-multiraft/server/region_changes.h"

#include <optional>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/region_commands.h"

namespace tinykv {
namespace {

using Request = kvrpcpb::ChangeRegionRequest;

constexpr char kSplitRemedy[] = "remove this cause, or run: tinykv-ctl region split REGION KEY";
constexpr Monitor::Job kSizeSplitJob = {.name = "split_large",
                                        .trouble = "cannot split a large region",
                                        .remedy = kSplitRemedy,
                                        .is_remote = true};
constexpr Monitor::Job kLoadSplitJob = {.name = "split_hot",
                                        .trouble = "cannot split a busy region",
                                        .remedy = kSplitRemedy,
                                        .is_remote = true};
// These two watch the result, whatever its cause is.
constexpr Monitor::Job kRegionSizeJob = {
    .name = "region_size",
    .trouble = "has a region that stays too large",
    .remedy = "read the log of the store, or run: tinykv-ctl region split REGION KEY",
    .tolerance = std::chrono::minutes(1)};
constexpr Monitor::Job kLargeKeyJob = {
    .name = "large_key",
    .trouble = "has a large region with at most one key, which cannot be split",
    .remedy = "if the key has old versions, run tinykv-ctl gc run, and then: tinykv-ctl compact",
    .is_note = true};

raft_cmdpb::RaftCmdRequest CommandOf(const metapb::Region& region,
                                     raft_cmdpb::AdminRequest request) {
  raft_cmdpb::RaftCmdRequest command;
  command.mutable_header()->set_region_id(region.id());
  *command.mutable_header()->mutable_region_epoch() = region.region_epoch();
  *command.mutable_admin_request() = std::move(request);
  return command;
}

}  // namespace

asio::awaitable<absl::StatusOr<kvrpcpb::ChangeRegionResponse>> RegionChanges::ChangeRegion(
    const Request& request) {
  const auto view = store_.views().Find(request.context().region_id());
  if (view == nullptr) {
    co_return raftstore::RegionNotFound(request.context().region_id(), store_.id());
  }
  TKV_CO_ASSIGN_OR_RETURN(raft_cmdpb::AdminRequest change,
                          co_await CommandFor(request, view->description));
  raft_cmdpb::RaftCmdRequest command = CommandOf(view->description, std::move(change));
  if (request.context().has_region_epoch()) {
    *command.mutable_header()->mutable_region_epoch() = request.context().region_epoch();
  }
  TKV_CO_RETURN_IF_ERROR(co_await AwaitCallback<absl::Status>(
      [&](raftstore::CommandDone done) { store_.Propose(std::move(command), std::move(done)); }));
  co_return kvrpcpb::ChangeRegionResponse();
}

RegionChanges::Command RegionChanges::CommandFor(const Request& request,
                                                 const metapb::Region& region) {
  if (request.change_case() == Request::kSplitAt) {
    co_return co_await SplitAt(request.split_at(), region);
  }
  if (request.change_case() == Request::kAddPeerOn) {
    co_return co_await AddPeerOn(request.add_peer_on());
  }
  const bool is_transfer = request.change_case() == Request::kTransferTo;
  if (!is_transfer && request.change_case() != Request::kRemovePeerFrom) {
    co_return InvalidArgument("the request names no change");
  }
  const StoreId store = is_transfer ? request.transfer_to() : request.remove_peer_from();
  const metapb::Peer* peer = raftstore::FindPeerOnStore(region, store);
  if (peer == nullptr) {
    co_return InvalidArgument("store ", store, " has no peer of ", raftstore::NameOf(region.id()));
  }
  co_return is_transfer ? raftstore::TransferLeaderCommand(*peer)
                        : raftstore::ChangePeerCommand(eraftpb::RemoveNode, *peer);
}

RegionChanges::Command RegionChanges::SplitAt(std::string key, const metapb::Region& region) {
  if (key.empty()) {
    TKV_CO_ASSIGN_OR_RETURN(key, raftstore::MiddleOf(kv_, region, split_key_));
  }
  TKV_CO_ASSIGN_OR_RETURN(key, split_key_(key));
  raft_cmdpb::AdminRequest command;
  command.set_cmd_type(raft_cmdpb::Split);
  raft_cmdpb::SplitRequest& split = *command.mutable_split();
  split.set_split_key(std::move(key));
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await NewId());
  TKV_CO_ASSIGN_OR_RETURN(const auto former,
                          kv_.Get({}, raftstore::kMetaFamily, raftstore::RegionStateKey(id)));
  if (former) {
    co_return FailedPrecondition("the split would overwrite ", raftstore::NameOf(id),
                                 "; was the scheduler started from an old copy?");
  }
  split.set_new_region_id(id);
  for (int i = 0; i < region.peers_size(); ++i) {
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t peer, co_await NewId());
    split.add_new_peer_ids(peer);
  }
  co_return command;
}

RegionChanges::Command RegionChanges::AddPeerOn(StoreId store) {
  if (!addresses_().contains(store)) {
    co_return InvalidArgument(
        "the address of store ", store,
        " is unknown; start it with --cluster.join true, and with the addresses "
        "of the other stores in --cluster.stores");
  }
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await NewId());
  metapb::Peer peer;
  peer.set_id(id);
  peer.set_store_id(store);
  co_return raftstore::ChangePeerCommand(eraftpb::AddNode, peer);
}

asio::awaitable<absl::StatusOr<uint64_t>> RegionChanges::NewId() {
  if (scheduler_ == nullptr) co_return ids_.Next();
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await scheduler_->NewId());
  // A scheduler that has lost its data knows no store, and begins with the first id again.
  TKV_CO_ASSIGN_OR_RETURN(const auto stores, co_await scheduler_->GetStores());
  if (stores.empty()) co_return Unavailable("the scheduler knows no store; is its data lost?");
  co_return id;
}

asio::awaitable<absl::Status> RegionChanges::SplitLargeRegions(const raftstore::LedRegions& regions,
                                                               uint64_t bytes_max) {
  absl::Status first_error;
  Round round;
  for (auto region = regions.After(0); region; region = regions.After(region->id())) {
    first_error.Update(co_await SplitIfLarge(*region, bytes_max, round));
  }
  co_return first_error;
}

asio::awaitable<absl::Status> RegionChanges::SplitIfLarge(const metapb::Region& region,
                                                          uint64_t bytes_max, Round& round) {
  const uint64_t id = region.id();
  const absl::StatusOr<uint64_t> bytes = raftstore::SizeOf(kv_, region);
  if (!bytes.ok() || *bytes <= bytes_max) {
    monitor_.Report(kSizeSplitJob, bytes.status(), id);
    for (const Monitor::Job* job : {&kRegionSizeJob, &kLargeKeyJob}) monitor_.Report(*job, {}, id);
    co_return bytes.status();
  }
  const absl::Status excess = absl::OutOfRangeError(Concat(
      raftstore::NameOf(id), " has ", *bytes, " bytes, and cluster.region_bytes is ", bytes_max));
  absl::StatusOr<std::string> middle = raftstore::MiddleOf(kv_, region, split_key_);
  const bool has_one_key = absl::IsFailedPrecondition(middle.status());
  monitor_.Report(has_one_key ? kLargeKeyJob : kRegionSizeJob, excess, id);
  if (has_one_key) co_return absl::OkStatus();
  if (!middle.ok()) {
    monitor_.Report(kSizeSplitJob, Annotate(middle.status(), raftstore::NameOf(id)), id);
    co_return middle.status();
  }
  std::string reason = Concat(*bytes, " bytes");
  co_return co_await BeginSplit(kSizeSplitJob, region, *std::move(middle), std::move(reason),
                                round);
}

asio::awaitable<absl::Status> RegionChanges::SplitHotRegions(const raftstore::LedRegions& regions,
                                                             raftstore::RequestSample& requests,
                                                             uint64_t rate_max) {
  absl::Status first_error;
  Round round;
  const std::string reason = Concat("over ", rate_max, " requests/s");
  for (auto region = regions.After(0); region; region = regions.After(region->id())) {
    std::optional<std::string> key = requests.FindSplitKey(*region, rate_max);
    if (!key) continue;
    first_error.Update(co_await BeginSplit(kLoadSplitJob, *region, *std::move(key), reason, round));
  }
  co_return first_error;
}

asio::awaitable<void> RegionChanges::DivideWork(raftstore::RegionId region,
                                                raftstore::RequestSample& requests) {
  const auto view = store_.views().Find(region);
  if (view == nullptr) co_return;
  std::optional<std::string> key = requests.FindSplitKey(view->description, /*rate_max=*/0);
  if (!key) co_return;
  Round round;
  (co_await BeginSplit(kLoadSplitJob, view->description, *std::move(key), "a busy store", round))
      .IgnoreError();
}

asio::awaitable<absl::Status> RegionChanges::BeginSplit(const Monitor::Job& job,
                                                        const metapb::Region& region,
                                                        std::string key, std::string reason,
                                                        Round& round) {
  const auto report = [&job, &monitor = monitor_, id = region.id(),
                       reason = std::move(reason)](const absl::Status& status) {
    monitor.Report(job, Annotate(status, raftstore::NameOf(id)), id);
    if (!status.ok()) return;
    // A region that grows as fast as it splits is no problem.
    monitor.Report(kRegionSizeJob, status, id);
    log::Info("split a region", {{"region", id}, {"reason", reason}});
  };
  if (!round.outage.ok()) {
    report(round.outage);
    co_return round.outage;
  }
  absl::StatusOr<raft_cmdpb::AdminRequest> split = co_await SplitAt(std::move(key), region);
  if (!split.ok()) {
    if (absl::IsUnavailable(split.status()) || absl::IsDeadlineExceeded(split.status())) {
      round.outage = split.status();
    }
    report(split.status());
    co_return split.status();
  }
  store_.Propose(CommandOf(region, *std::move(split)), report);
  co_return absl::OkStatus();
}

}  // namespace tinykv
