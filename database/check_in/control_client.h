// ControlClient makes the calls of database/proto/carepb.proto. Each call blocks, and is not
// repeated.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "common/client/client_channel.h"
#include "common/client/scheduler_connection.h"
#include "common/client/store_routes.h"
#include "common/env/wait_for.h"
#include "proto/carepb.grpc.pb.h"

namespace tinykv::control {

class ControlClient {
 public:
  using Stub = carepb::Care::Stub;
  template <typename Request, typename Response>
  using Method = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Response*);

  explicit ControlClient(ClientOptions options) : options_(std::move(options)) {
    options_.attempts_max = 1;
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> Ask(const std::string& address, Method<Request, Response> method,
                               const Request& request) {
    if (stub_ == nullptr || address != address_) {
      TKV_RETURN_IF_ERROR(CheckStoreAddress(address));
      stub_ = carepb::Care::NewStub(MakeClientChannel(address, options_));
      address_ = address;
    }
    grpc::ClientContext context;
    const Duration now = SystemClock().Now();
    const Duration timeout = std::min(options_.deadline, EndOfCall(options_, now) - now);
    SetDeadline(context, timeout);
    Response response;
    const grpc::Status status = (*stub_.*method)(&context, request, &response);
    if (status.ok()) return response;
    stub_.reset();  // A channel that has failed would pause before it connects again.
    return StatusOfAttempt({.address = address, .timeout = timeout}, status, nullptr);
  }

  // Asks the leading scheduler. If `request` names no cluster, it is for that of the scheduler.
  template <typename Request, typename Response>
  absl::StatusOr<Response> Ask(SchedulerConnection& scheduler, Method<Request, Response> method,
                               Request request) {
    TKV_ASSIGN_OR_RETURN(const auto* leader, WaitFor(InlineExecutor(), scheduler.FindLeader()));
    if (!request.has_header()) request.mutable_header()->set_cluster_id(scheduler.cluster_id());
    absl::StatusOr<Response> response = Ask(leader->address, method, request);
    if (!response.ok()) scheduler.ForgetLeader(leader);
    return response;
  }

 private:
  ClientOptions options_;
  std::string address_;
  std::unique_ptr<Stub> stub_;
};

}  // namespace tinykv::control
