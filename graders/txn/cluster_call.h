// A ClusterCall records one call of a client to a FaultyCluster, with its fault and its result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "common/client/txn/cluster.h"
#include "common/env/clock.h"

namespace tinykv::grading {

enum class CallFault {
  kNone,
  kSlowRequest,
  kSlowAnswer,
  kLostRequest,
  kLostAnswer,
  kLateRequest,  // The call fails, and the request arrives afterwards.
  kRepeated,     // The request arrives again after the answer.
  kSplit,        // Its region splits before the request arrives.
  kOutage,       // Its region fails all calls for some time, or forever.
  kRefused,      // The call fails with an error after which a retry is useless.
  kStoreError,   // The store answers with the error `abort`.
  kRolledBack,   // Another client rolls the primary back before the request arrives.
};
inline constexpr int kCallFaults = 11;  // without kNone

struct ClusterCall {
  // Return the request or the response, or null if the call has none of this type.
  template <typename Request>
  const Request* As() const {
    return request ? std::get_if<Request>(&*request) : nullptr;
  }
  template <typename Response>
  const Response* Got() const {
    return response ? std::get_if<Response>(&*response) : nullptr;
  }

  // Returns the keys that the request names.
  std::vector<const std::string*> NamedKeys() const;
  bool Names(const std::string& wanted) const;
  // Returns the start timestamp of the transaction that the request is about, or 0.
  uint64_t Start() const;
  // Returns the errors in the response.
  std::vector<const kvrpcpb::KeyError*> KeyErrors() const;
  // Returns whether the response says that the transaction cannot commit any more.
  bool HasConflict() const;
  // Returns whether the call has failed in such a way that the client need not repeat it.
  bool HasFailedForGood() const;

  // Describes the request, such as: commit "a" and 2 more keys of transaction 10 at 20.
  std::string RequestText() const;
  // Describes the whole call, with the times since `origin`.
  std::string Text(Duration origin) const;

  std::optional<TxnRequest> request = std::nullopt;  // absent if the call asks for a timestamp
  std::string key = {};                              // The region of this key gets the request.
  Duration sent = {};
  CallFault fault = CallFault::kNone;
  Duration answered = Duration::max();
  absl::Status status = {};
  std::optional<TxnResponse> response = std::nullopt;
  uint64_t timestamp = 0;
};

}  // namespace tinykv::grading
