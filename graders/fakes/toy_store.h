// ToyStore is a store for tests of clients. It serves raw requests from memory, over real gRPC on
// this machine. Tests can make its requests fail or wait.
//
// Thread-safety: safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <grpcpp/server.h>

#include "common/base/mutex.h"
#include "common/client/raw_client.h"
#include "common/storage/column_family.h"
#include "graders/fakes/toy_regions.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {

class ToyStore final : public tinykvpb::TinyKv::Service {
 public:
  enum class Failure {
    kNone,
    kUnavailable,  // a gRPC status
    kCancelled,    // a gRPC status, as from a store that stops
    kBusy,         // a region error
    kRefusal,      // an error text in the response
    kStale,        // the region error "stale command"
    kNotLeader,    // a region error that names Plan::leader, if that is set
    kOtherRegion,  // the region error "epoch not match"
  };

  // Starts to serve requests, until the destructor runs. Port 0 selects a free port.
  explicit ToyStore(uint16_t port = 0);
  ~ToyStore() override;

  uint16_t port() const { return static_cast<uint16_t>(port_); }
  std::string address() const;

  // Plan says how many requests succeed next (`healthy`), and how many fail after them (`failing`).
  struct Plan {
    uint64_t healthy = 0;
    uint64_t failing = 0;
    Failure failure = Failure::kNone;
    std::string leader = {};
  };
  void Follow(const Plan& plan);

  // Makes all requests wait inside the store until Release().
  void Hold();
  void Release();
  // Waits until `count` requests wait inside the store.
  void WaitForHeld(uint64_t count);

  // Makes this store serve the regions of a cluster, with the data of the cluster. `regions` must
  // outlive the store.
  void Join(ToyRegions& regions, uint64_t store_id);

  // Limits the number of pairs in the response to a scan.
  void LimitPages(uint32_t pairs_max);

  // Makes StoreStatus return `status`. Without this and Join(), the store does not implement
  // StoreStatus.
  void Report(const kvrpcpb::StoreStatusResponse& status);

  // Returns the number of raw requests that the store has received.
  uint64_t requests() const;
  uint64_t status_requests() const;
  // Returns the largest number of requests that were in the store at the same time.
  uint64_t requests_at_once_max() const;
  std::map<std::string, std::string> contents(ColumnFamily column_family) const;

  using Context = grpc::ServerContext;
  grpc::Status RawGet(Context* context, const kvrpcpb::RawGetRequest* request,
                      kvrpcpb::RawGetResponse* response) override;
  grpc::Status RawPut(Context* context, const kvrpcpb::RawPutRequest* request,
                      kvrpcpb::RawPutResponse* response) override;
  grpc::Status RawDelete(Context* context, const kvrpcpb::RawDeleteRequest* request,
                         kvrpcpb::RawDeleteResponse* response) override;
  grpc::Status RawScan(Context* context, const kvrpcpb::RawScanRequest* request,
                       kvrpcpb::RawScanResponse* response) override;
  grpc::Status StoreStatus(Context* context, const kvrpcpb::StoreStatusRequest* request,
                           kvrpcpb::StoreStatusResponse* response) override;
  // Changes a region of the cluster. Without Join(), the store does not implement ChangeRegion.
  grpc::Status ChangeRegion(Context* context, const kvrpcpb::ChangeRegionRequest* request,
                            kvrpcpb::ChangeRegionResponse* response) override;
  // Makes no backup, but answers that it is in "/toy/NAME".
  grpc::Status Backup(Context* context, const kvrpcpb::BackupRequest* request,
                      kvrpcpb::BackupResponse* response) override;

 private:
  using Pairs = ToyRegions::Pairs;

  // Counts a request, makes it wait if necessary, and then serves it or lets it fail.
  template <typename Request, typename Response>
  grpc::Status Handle(const Request& request, Response* response, const ToyRegions::Serve& serve);
  // Returns the region error for `failure`.
  errorpb::Error RegionErrorFor(Failure failure) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Failure NextFailure() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  CondVar changed_;
  std::array<Pairs, kColumnFamilyNames.size()> pairs_ ABSL_GUARDED_BY(mutex_);
  Plan plan_ ABSL_GUARDED_BY(mutex_);
  bool hold_ ABSL_GUARDED_BY(mutex_) = false;
  uint32_t page_pairs_max_ ABSL_GUARDED_BY(mutex_) = UINT32_MAX;
  std::optional<kvrpcpb::StoreStatusResponse> status_ ABSL_GUARDED_BY(mutex_);
  uint64_t inside_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t inside_max_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t requests_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t status_requests_ ABSL_GUARDED_BY(mutex_) = 0;
  ToyRegions* regions_ ABSL_GUARDED_BY(mutex_) = nullptr;  // null without a cluster
  uint64_t store_id_ ABSL_GUARDED_BY(mutex_) = 0;          // in the cluster

  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace tinykv
