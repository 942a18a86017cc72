#include "graders/fakes/toy_scheduler.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "proto/schedulerpb.grpc.pb.h"

namespace tinykv {

class ToyScheduler::Member final : public schedulerpb::Scheduler::Service {
 public:
  using Context = grpc::ServerContext;

  Member(ToyScheduler& scheduler, size_t number) : scheduler_(scheduler), number_(number) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
    TKV_CHECK(server_ != nullptr);
  }
  ~Member() override { Stop(); }

  void Stop() {
    EndStream();
    server_->Shutdown();
    server_->Wait();
  }

  std::string address() const { return Concat("127.0.0.1:", port_); }

  // Ends the stream of region reports.
  void EndStream() {
    MutexLock lock(mutex_);
    if (stream_ != nullptr) stream_->TryCancel();
  }

  grpc::Status GetMembers(Context*, const schedulerpb::GetMembersRequest*,
                          schedulerpb::GetMembersResponse* response) override {
    response->mutable_header()->set_cluster_id(kClusterId);
    MutexLock lock(scheduler_.mutex_);
    for (size_t i = 0; i < scheduler_.members_.size(); ++i) {
      schedulerpb::Member member;
      member.add_client_urls("http://" + scheduler_.members_[i]->address());
      if (i == scheduler_.leader_) *response->mutable_leader() = member;
      if (i < scheduler_.announced_) *response->add_members() = member;
    }
    return grpc::Status::OK;
  }

  grpc::Status IsBootstrapped(Context*, const schedulerpb::IsBootstrappedRequest* request,
                              schedulerpb::IsBootstrappedResponse* response) override {
    MutexLock lock(scheduler_.mutex_);
    response->set_bootstrapped(scheduler_.first_store_ != 0);
    return Check(*request);
  }
  grpc::Status AllocID(Context*, const schedulerpb::AllocIDRequest* request,
                       schedulerpb::AllocIDResponse* response) override {
    MutexLock lock(scheduler_.mutex_);
    response->set_id(++scheduler_.last_id_);
    return Check(*request);
  }
  grpc::Status Bootstrap(Context*, const schedulerpb::BootstrapRequest* request,
                         schedulerpb::BootstrapResponse* response) override {
    MutexLock lock(scheduler_.mutex_);
    uint64_t& first = scheduler_.first_store_;
    if (first == 0) first = request->store().id();
    if (first != request->store().id()) {
      response->mutable_header()->mutable_error()->set_type(schedulerpb::ALREADY_BOOTSTRAPPED);
    }
    return Check(*request);
  }
  grpc::Status PutStore(Context*, const schedulerpb::PutStoreRequest* request,
                        schedulerpb::PutStoreResponse*) override {
    MutexLock lock(scheduler_.mutex_);
    scheduler_.stores_[request->store().id()] = request->store();
    return Check(*request);
  }
  grpc::Status GetAllStores(Context*, const schedulerpb::GetAllStoresRequest* request,
                            schedulerpb::GetAllStoresResponse* response) override {
    MutexLock lock(scheduler_.mutex_);
    for (const auto& [id, store] : scheduler_.stores_) *response->add_stores() = store;
    return Check(*request);
  }
  grpc::Status StoreHeartbeat(Context*, const schedulerpb::StoreHeartbeatRequest* request,
                              schedulerpb::StoreHeartbeatResponse* response) override {
    MutexLock lock(scheduler_.mutex_);
    const uint64_t store = request->stats().store_id();
    scheduler_.stats_[store] = request->stats();
    if (!scheduler_.stores_.contains(store)) {
      response->mutable_header()->mutable_error()->set_type(schedulerpb::UNKNOWN);
      response->mutable_header()->mutable_error()->set_message("the store is not registered");
    }
    return Check(*request);
  }
  grpc::Status RegionHeartbeat(
      Context* context,
      grpc::ServerReaderWriter<schedulerpb::RegionHeartbeatResponse,
                               schedulerpb::RegionHeartbeatRequest>* stream) override {
    {
      MutexLock lock(mutex_);
      stream_ = context;
    }
    grpc::Status status;
    schedulerpb::RegionHeartbeatRequest report;
    while (status.ok() && stream->Read(&report)) {
      MutexLock lock(scheduler_.mutex_);
      status = Check(report);
      if (!status.ok()) break;
      scheduler_.regions_[report.region().id()] = report;
      const auto order = scheduler_.orders_.find(report.region().id());
      if (order != scheduler_.orders_.end()) stream->Write(order->second);
    }
    MutexLock lock(mutex_);
    stream_ = nullptr;
    return status;
  }

 private:
  // Refuses requests for other clusters, and requests to a member that does not lead.
  template <typename Request>
  grpc::Status Check(const Request& request) const {
    scheduler_.mutex_.AssertHeld();
    if (request.header().cluster_id() != kClusterId) {
      return {grpc::StatusCode::FAILED_PRECONDITION, "the request is for another cluster"};
    }
    if (scheduler_.leader_ == number_) return grpc::Status::OK;
    return {grpc::StatusCode::UNAVAILABLE, "this member does not lead"};
  }

  ToyScheduler& scheduler_;
  const size_t number_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
  Mutex mutex_;
  Context* stream_ ABSL_GUARDED_BY(mutex_) = nullptr;  // null if there is no stream
};

ToyScheduler::ToyScheduler(size_t members) {
  for (size_t i = 0; i < members; ++i) members_.push_back(std::make_unique<Member>(*this, i));
}

ToyScheduler::~ToyScheduler() = default;

std::string ToyScheduler::address(size_t member) const { return members_.at(member)->address(); }

void ToyScheduler::SetLeader(size_t member) {
  {
    MutexLock lock(mutex_);
    leader_ = member;
  }
  for (const auto& other : members_) other->EndStream();
}

void ToyScheduler::Announce(size_t members) {
  MutexLock lock(mutex_);
  announced_ = members;
}

void ToyScheduler::Stop(size_t member) { members_.at(member)->Stop(); }

void ToyScheduler::SetOrder(const schedulerpb::RegionHeartbeatResponse& order) {
  MutexLock lock(mutex_);
  orders_[order.region_id()] = order;
}

std::map<uint64_t, schedulerpb::RegionHeartbeatRequest> ToyScheduler::regions() const {
  MutexLock lock(mutex_);
  return regions_;
}

std::map<uint64_t, schedulerpb::StoreStats> ToyScheduler::stats() const {
  MutexLock lock(mutex_);
  return stats_;
}

std::vector<metapb::Store> ToyScheduler::stores() const {
  MutexLock lock(mutex_);
  std::vector<metapb::Store> all;
  for (const auto& [id, store] : stores_) all.push_back(store);
  return all;
}

}  // namespace tinykv
