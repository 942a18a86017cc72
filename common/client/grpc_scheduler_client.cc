#include "common/client/grpc_scheduler_client.h"

#include "common/base/status.h"
#include "common/env/coroutine.h"

namespace tinykv {

absl::StatusOr<std::unique_ptr<GrpcSchedulerClient>> GrpcSchedulerClient::Open(
    const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto connection, SchedulerConnection::Open(options));
  return std::unique_ptr<GrpcSchedulerClient>(new GrpcSchedulerClient(std::move(connection)));
}

asio::awaitable<absl::StatusOr<uint64_t>> GrpcSchedulerClient::ClusterId() {
  if (const uint64_t known = connection_->cluster_id(); known != 0) co_return known;
  // Every call learns the id first.
  TKV_CO_RETURN_IF_ERROR(
      (co_await connection_->Call(&Rpcs::IsBootstrapped, schedulerpb::IsBootstrappedRequest()))
          .status());
  co_return connection_->cluster_id();
}

asio::awaitable<absl::StatusOr<uint64_t>> GrpcSchedulerClient::NewId() {
  TKV_CO_ASSIGN_OR_RETURN(
      const schedulerpb::AllocIDResponse response,
      co_await connection_->Call(&Rpcs::AllocID, schedulerpb::AllocIDRequest()));
  TKV_CO_RETURN_IF_ERROR(StatusOfHeader(response.header()));
  co_return response.id();
}

asio::awaitable<absl::StatusOr<bool>> GrpcSchedulerClient::Bootstrap(metapb::Store store) {
  schedulerpb::BootstrapRequest request;
  *request.mutable_store() = std::move(store);
  TKV_CO_ASSIGN_OR_RETURN(const schedulerpb::BootstrapResponse response,
                          co_await connection_->Call(&Rpcs::Bootstrap, std::move(request)));
  if (response.header().error().type() == schedulerpb::ALREADY_BOOTSTRAPPED) co_return false;
  TKV_CO_RETURN_IF_ERROR(StatusOfHeader(response.header()));
  co_return true;
}

asio::awaitable<absl::Status> GrpcSchedulerClient::PutStore(metapb::Store store) {
  schedulerpb::PutStoreRequest request;
  *request.mutable_store() = std::move(store);
  TKV_CO_ASSIGN_OR_RETURN(const schedulerpb::PutStoreResponse response,
                          co_await connection_->Call(&Rpcs::PutStore, std::move(request)));
  co_return StatusOfHeader(response.header());
}

asio::awaitable<absl::StatusOr<std::vector<metapb::Store>>> GrpcSchedulerClient::GetStores() {
  TKV_CO_ASSIGN_OR_RETURN(
      const schedulerpb::GetAllStoresResponse response,
      co_await connection_->Call(&Rpcs::GetAllStores, schedulerpb::GetAllStoresRequest()));
  TKV_CO_RETURN_IF_ERROR(StatusOfHeader(response.header()));
  co_return std::vector<metapb::Store>(response.stores().begin(), response.stores().end());
}

asio::awaitable<absl::Status> GrpcSchedulerClient::ReportStore(schedulerpb::StoreStats stats) {
  schedulerpb::StoreHeartbeatRequest request;
  *request.mutable_stats() = std::move(stats);
  TKV_CO_ASSIGN_OR_RETURN(const schedulerpb::StoreHeartbeatResponse response,
                          co_await connection_->Call(&Rpcs::StoreHeartbeat, std::move(request)));
  co_return StatusOfHeader(response.header());
}

asio::awaitable<absl::Status> GrpcSchedulerClient::ReportRegion(RegionReport report) {
  // Reports get no answers. So only the other calls notice a former leader that hangs.
  const SchedulerConnection::Member* leader = connection_->KnownLeader();
  if (leader != nullptr && leader != reported_to_) stream_ = nullptr;
  if (stream_ == nullptr) {
    TKV_CO_ASSIGN_OR_RETURN(reported_to_, co_await connection_->FindLeader());
    stream_ = std::make_unique<RegionReportStream>(*reported_to_->link->Get(), receiver_);
  }
  report.mutable_header()->set_cluster_id(connection_->cluster_id());
  absl::Status status =
      co_await AwaitCallback<absl::Status>([&](absl::AnyInvocable<void(absl::Status)> done) {
        stream_->Write(std::move(report), std::move(done));
      });
  if (!status.ok()) {
    stream_ = nullptr;
    connection_->ForgetLeader(reported_to_);
  }
  co_return status;
}

}  // namespace tinykv
