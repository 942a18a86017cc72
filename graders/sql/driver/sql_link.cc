#include "graders/sql/driver/sql_link.h"

#include <chrono>
#include <future>
#include <utility>

#include "common/base/key_codec.h"
#include "common/env/clock.h"
#include "proto/etcdserverpb.grpc.pb.h"

namespace tinykv::grading {
namespace {

std::shared_ptr<grpc::Channel> Dial(const std::string& address) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

absl::StatusOr<std::string> DecodeBound(std::string_view bound) {
  std::string key;
  if (bound.empty() || (GetEncodedBytes(&bound, &key) && bound.empty())) return key;
  return Internal("the bound of a region is not exactly one encoded key");
}

}  // namespace

absl::Status SqlLink::Connect(const std::string& scheduler) {
  const auto first = schedulerpb::Scheduler::NewStub(Dial(scheduler));
  schedulerpb::GetMembersResponse members;
  TKV_RETURN_IF_ERROR(Retry([&] {
    const bool ok = first->GetMembers(NewCall().get(), {}, &members).ok();
    return ok && members.leader().client_urls_size() > 0 ? absl::OkStatus()
                                                         : Unavailable("no scheduler leads");
  }));
  constexpr std::string_view kScheme = "http://";
  const std::string& url = members.leader().client_urls(0);
  if (!url.starts_with(kScheme) || members.members().empty()) {
    return Internal("GetMembers must list the URLs of all members: ", members.ShortDebugString());
  }
  header_.set_cluster_id(members.header().cluster_id());
  const auto channel = Dial(url.substr(kScheme.size()));
  scheduler_ = schedulerpb::Scheduler::NewStub(channel);
  TKV_RETURN_IF_ERROR(AskForTimestamps());  // TinySQL exits if this first attempt fails.
  return CheckEtcd(channel, url);
}

absl::StatusOr<uint64_t> SqlLink::Timestamp() {
  TKV_RETURN_IF_ERROR(Retry([this] { return AskForTimestamps(); }));
  return last_timestamp_;
}

absl::Status SqlLink::AskForTimestamps() {
  if (timestamps_ == nullptr) {
    stream_call_ = std::make_unique<grpc::ClientContext>();
    timestamps_ = scheduler_->Tso(stream_call_.get());
  }
  schedulerpb::TsoRequest request;
  *request.mutable_header() = header_;
  request.set_count(3);
  schedulerpb::TsoResponse response;
  if (!timestamps_->Write(request) || !timestamps_->Read(&response)) {
    timestamps_.reset();
    return Unavailable("the stream of timestamps has ended");
  }
  // The response has the highest of the requested timestamps.
  const auto highest = static_cast<uint64_t>((response.timestamp().physical() << 18) +
                                             response.timestamp().logical());
  if (response.count() != request.count() || highest < last_timestamp_ + request.count()) {
    return Internal("these timestamps are not all new: ", response.ShortDebugString());
  }
  last_timestamp_ = highest;
  return absl::OkStatus();
}

absl::StatusOr<SqlLink::Region> SqlLink::Locate(const std::string& key) {
  for (const auto& [id, region] : regions_) {
    if (region.Contains(key)) return region;
  }
  schedulerpb::GetRegionRequest request;
  *request.mutable_header() = header_;
  request.set_region_key(EncodeBytes(key));
  schedulerpb::GetRegionResponse response;
  if (!scheduler_->GetRegion(NewCall().get(), request, &response).ok() || !response.has_region()) {
    return Unavailable("the scheduler knows no region for ", Quote(key));
  }
  TKV_ASSIGN_OR_RETURN(Region region, Learn(response.region(), response.leader().store_id()));
  if (!region.Contains(key)) return Internal("GetRegion has returned a region without the key");
  return region;
}

absl::Status SqlLink::Retry(absl::FunctionRef<absl::Status()> attempt) {
  const Duration end = SystemClock().Now() + std::chrono::minutes(1);
  while (true) {
    absl::Status status = attempt();
    if (!absl::IsUnavailable(status) || SystemClock().Now() > end) return status;
    std::packaged_task<void()> backoff([] {});
    const std::future<void> over = backoff.get_future();
    timers_->PostAfter(std::chrono::milliseconds(20), std::move(backoff));
    over.wait();
  }
}

std::unique_ptr<grpc::ClientContext> SqlLink::NewCall() {
  auto call = std::make_unique<grpc::ClientContext>();
  call->set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));
  return call;
}

// Without these answers, all reads of TinySQL fail 99 seconds after its start.
absl::Status SqlLink::CheckEtcd(const std::shared_ptr<grpc::Channel>& channel,
                                const std::string& url) {
  etcdserverpb::RangeRequest request;
  request.set_key("/tidb/store/gcworker/saved_safe_point");
  etcdserverpb::RangeResponse range;
  etcdserverpb::MemberListResponse list;
  if (!etcdserverpb::KV::Stub(channel).Range(NewCall().get(), request, &range).ok() ||
      !etcdserverpb::Cluster::Stub(channel).MemberList(NewCall().get(), {}, &list).ok()) {
    return Internal("the scheduler does not answer the calls of etcd");
  }
  if (!range.kvs().empty() && std::stoull(range.kvs(0).value()) > last_timestamp_) {
    return Internal("the safe point is in the future");
  }
  for (const etcdserverpb::Member& member : list.members()) {
    if (member.client_urls_size() > 0 && member.client_urls(0) == url) return absl::OkStatus();
  }
  return Internal("MemberList does not contain ", url);
}

absl::StatusOr<SqlLink::Region> SqlLink::Learn(const metapb::Region& description,
                                               uint64_t leader_store) {
  if (description.peers().empty()) return Internal("region ", description.id(), " has no peers");
  Region region = {.description = description, .leader_store = leader_store};
  TKV_ASSIGN_OR_RETURN(region.start, DecodeBound(description.start_key()));
  TKV_ASSIGN_OR_RETURN(region.end, DecodeBound(description.end_key()));
  return regions_[description.id()] = std::move(region);
}

absl::StatusOr<SqlLink::Store*> SqlLink::Aim(const Region& region, kvrpcpb::Context& context) {
  context.set_region_id(region.description.id());
  *context.mutable_region_epoch() = region.description.region_epoch();
  *context.mutable_peer() = region.description.peers(0);
  for (const metapb::Peer& peer : region.description.peers()) {
    if (peer.store_id() == region.leader_store) *context.mutable_peer() = peer;
  }
  std::unique_ptr<Store>& store = stores_[context.peer().store_id()];
  if (store != nullptr) return store.get();
  schedulerpb::GetStoreRequest request;
  *request.mutable_header() = header_;
  request.set_store_id(context.peer().store_id());
  schedulerpb::GetStoreResponse response;
  if (!scheduler_->GetStore(NewCall().get(), request, &response).ok()) {
    return Unavailable("the scheduler does not know store ", request.store_id());
  }
  store = tinykvpb::TinyKv::NewStub(Dial(response.store().address()));
  return store.get();
}

absl::Status SqlLink::OnFailure(const Region& region, const grpc::Status& status) {
  regions_.erase(region.description.id());
  if (status.error_code() == grpc::UNAVAILABLE || status.error_code() == grpc::DEADLINE_EXCEEDED) {
    return Unavailable(status.error_message());
  }
  return Internal("TinySQL takes this gRPC error for a dead store: ", status.error_message());
}

absl::Status SqlLink::OnRegionError(const Region& region, const errorpb::Error& error) {
  regions_.erase(region.description.id());
  for (const metapb::Peer& peer : region.description.peers()) {
    if (peer.store_id() != error.not_leader().leader().store_id()) continue;
    TKV_RETURN_IF_ERROR(Learn(region.description, peer.store_id()).status());
  }
  for (const metapb::Region& current : error.epoch_not_match().current_regions()) {
    TKV_RETURN_IF_ERROR(Learn(current, region.leader_store).status());
    ++regions_from_errors_;
  }
  return Unavailable(error.ShortDebugString());
}

}  // namespace tinykv::grading
