#include "database/placement/split_region.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "common/client/key_at_bound.h"
#include "common/config/server_config.h"
#include "database/tikv/raw_port_mark.h"
#include "database/tikv/tikv_service.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/split.h"
#include "stage3-multiraft/server/region_changes.h"

namespace tinykv::ranges {
namespace {

using rangepb::SplitRegionRequest;
using rangepb::SplitRegionResponse;

// The left part of a split keeps its leader. So begin with the last key, and wait for no election.
using SplitBounds = std::set<std::string, std::greater<>>;

constexpr int kViewAttempts = 2000;
constexpr Duration kViewInterval = std::chrono::milliseconds(1);

absl::StatusOr<std::string> BoundAt(const RegionParts& parts, const std::string& sent,
                                    bool is_bound) {
  absl::StatusOr<std::string> key = sent;
  if (is_bound && parts.has_transactions) key = KeyAtBound(sent);
  if (!key.ok()) {
    return InvalidArgument("split key ", Quote(sent),
                           " is not encoded; encode it, or use the scheduler's raw port");
  }
  if (key->size() > kKeyBytesMaxOfAnyServer) {
    return InvalidArgument("a split key has ", key->size(), " bytes; the limit is ",
                           kKeyBytesMaxOfAnyServer);
  }
  return parts.has_transactions && !key->empty() ? EncodeBytes(*key) : *key;
}

absl::StatusOr<SplitBounds> BoundsIn(const RegionParts& parts, SplitRegionRequest request,
                                     const metapb::Region& region) {
  if (request.split_keys().empty() && !request.split_key().empty()) {
    request.add_split_keys(request.split_key());
  }
  TKV_RETURN_IF_ERROR(CheckSplitCount(request.split_keys_size()));
  SplitBounds bounds;
  for (const std::string& key : request.split_keys()) {
    TKV_ASSIGN_OR_RETURN(std::string bound, BoundAt(parts, key, request.has_bounds()));
    TKV_RETURN_IF_ERROR(raftstore::CheckKey(bound, region));
    bounds.insert(std::move(bound));
  }
  bounds.erase(region.start_key());
  return bounds;
}

// Shortens `region` to end at `bound`, and returns the new region.
asio::awaitable<absl::StatusOr<metapb::Region>> SplitOnce(const RegionParts& parts,
                                                          const std::string& bound,
                                                          metapb::Region& region) {
  TKV_CO_ASSIGN_OR_RETURN(const auto admin, co_await parts.changes.SplitAt(bound, region));
  raft_cmdpb::RaftCmdRequest command;
  command.mutable_header()->set_region_id(region.id());
  *command.mutable_header()->mutable_region_epoch() = region.region_epoch();
  *command.mutable_admin_request() = admin;
  TKV_CO_RETURN_IF_ERROR(co_await AwaitCallback<absl::Status>([&](raftstore::CommandDone done) {
    parts.store.Propose(std::move(command), std::move(done));
  }));
  metapb::Region right = raftstore::ApplySplit(admin.split(), region);
  // The peer learns its new epoch a moment after the answer, and would refuse the next split.
  for (int i = 0; i < kViewAttempts; ++i) {
    const auto view = parts.store.views().Find(region.id());
    if (view == nullptr || !Contains(view->description, bound)) break;
    co_await SleepFor(parts.timers, kViewInterval);
  }
  co_return right;
}

asio::awaitable<absl::Status> SplitAtAll(const RegionParts& parts,
                                         const SplitRegionRequest& request,
                                         SplitRegionResponse& response) {
  // The reader proves that this store leads the region that the client knows.
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await parts.storage.Reader(request.context()));
  const uint64_t id = reader->context().region_id();
  reader.reset();
  const auto view = parts.store.views().Find(id);
  if (view == nullptr) co_return raftstore::RegionNotFound(id, parts.store.id());
  metapb::Region left = view->description;
  TKV_CO_ASSIGN_OR_RETURN(const SplitBounds bounds, BoundsIn(parts, request, left));
  for (const std::string& bound : bounds) {
    TKV_CO_ASSIGN_OR_RETURN(metapb::Region right, co_await SplitOnce(parts, bound, left));
    *response.add_regions() = std::move(right);
  }
  *response.add_regions() = std::move(left);
  std::reverse(response.mutable_regions()->begin(), response.mutable_regions()->end());
  co_return absl::OkStatus();
}

absl::Status AsRegionError(const absl::Status& status, bool hides_bounds) {
  if (auto error = RegionErrorOf(status)) {
    if (hides_bounds && error->has_epoch_not_match()) error->mutable_epoch_not_match()->Clear();
    return RegionErrorStatus(*error);
  }
  const std::string text(MessageOf(status));
  const bool may_pass = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  return may_pass ? ServerIsBusy(text) : FinalRegionError(text);
}

}  // namespace

absl::Status CheckSplitCount(int count) {
  if (count > 0 && count <= kSplitKeysMax) return absl::OkStatus();
  return InvalidArgument("the request has ", count, " split keys; it needs 1 to ", kSplitKeysMax);
}

asio::awaitable<absl::StatusOr<SplitRegionResponse>> SplitRegion(
    RegionParts parts, const SplitRegionRequest& request) {
  const bool decodes = IsFromRawPort(request.context());
  SplitRegionResponse response;
  const absl::Status status = co_await SplitAtAll(parts, request, response);
  if (!status.ok()) co_return AsRegionError(status, decodes);
  if (decodes) {
    for (metapb::Region& region : *response.mutable_regions()) ConvertForRawPort(region);
  }
  if (response.regions_size() == 2) {
    *response.mutable_left() = response.regions(0);
    *response.mutable_right() = response.regions(1);
  }
  co_return response;
}

}  // namespace tinykv::ranges
