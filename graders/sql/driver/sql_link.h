// SqlLink connects the driver with a real cluster. It sends only the calls and fields that TinySQL
// knows, and reads answers as TinySQL does. It shares no code with our client library, so a test
// notices if the cluster works only with that library.
//
// An answer that would break TinySQL is a kInternal error.
//
// Thread-safety: none.
#pragma once

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "common/env/executor.h"
#include "proto/schedulerpb.grpc.pb.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv::grading {

class SqlLink {
 public:
  using Store = tinykvpb::TinyKv::Stub;

  struct Region {
    metapb::Region description = {};
    std::string start = {};  // Both bounds are decoded.
    std::string end = {};
    uint64_t leader_store = 0;

    bool Contains(const std::string& key) const {
      return start <= key && (end.empty() || key < end);
    }
  };

  // Finds the scheduler's leader, gets a first timestamp, and reads the safe point from its etcd
  // API.
  absl::Status Connect(const std::string& scheduler);

  absl::StatusOr<uint64_t> Timestamp();

  // Returns the cached region of a key, or asks the scheduler. Errors: kUnavailable.
  absl::StatusOr<Region> Locate(const std::string& key);

  // Sends a request once. Errors: kUnavailable if the caller must locate its keys and try again.
  template <typename Request, typename Response>
  absl::StatusOr<Response> Send(const Region& region,
                                grpc::Status (Store::*rpc)(grpc::ClientContext*, const Request&,
                                                           Response*),
                                Request request) {
    TKV_ASSIGN_OR_RETURN(Store* const store, Aim(region, *request.mutable_context()));
    Response response;
    const grpc::Status status = (store->*rpc)(NewCall().get(), request, &response);
    if (!status.ok()) return OnFailure(region, status);
    if (response.has_region_error()) return OnRegionError(region, response.region_error());
    return response;
  }

  // Calls `attempt` until it returns something other than kUnavailable, at most for a minute.
  absl::Status Retry(absl::FunctionRef<absl::Status()> attempt);

  // Returns how many regions the link has learned from the errors of stores.
  int regions_from_errors() const { return regions_from_errors_; }

 private:
  static std::unique_ptr<grpc::ClientContext> NewCall();
  // Makes one attempt to raise last_timestamp_.
  absl::Status AskForTimestamps();
  absl::Status CheckEtcd(const std::shared_ptr<grpc::Channel>& channel, const std::string& url);
  absl::StatusOr<Region> Learn(const metapb::Region& description, uint64_t leader_store);
  // Returns the store of the region's leader, and fills `context`.
  absl::StatusOr<Store*> Aim(const Region& region, kvrpcpb::Context& context);
  absl::Status OnFailure(const Region& region, const grpc::Status& status);
  absl::Status OnRegionError(const Region& region, const errorpb::Error& error);

  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({});
  schedulerpb::RequestHeader header_;
  std::unique_ptr<schedulerpb::Scheduler::Stub> scheduler_;
  std::unique_ptr<grpc::ClientContext> stream_call_;
  std::unique_ptr<grpc::ClientReaderWriter<schedulerpb::TsoRequest, schedulerpb::TsoResponse>>
      timestamps_;
  uint64_t last_timestamp_ = 0;
  std::map<uint64_t, Region> regions_;                 // by id
  std::map<uint64_t, std::unique_ptr<Store>> stores_;  // by id
  int regions_from_errors_ = 0;
};

}  // namespace tinykv::grading
