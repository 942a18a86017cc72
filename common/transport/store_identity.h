// StoreIdentity names a store and its cluster. The metadata of a stream between stores contains the
// identity of the sender and the id of the receiver.
//
// A receiver refuses a stream of another cluster or for another store, because the sender has used
// a wrong address. It also refuses an anonymous stream, whose metadata is incomplete: otherwise
// every client that reaches the port could act as a store. The original TinyKV sends anonymous
// streams, which allow_anonymous accepts. The metadata protects against mistakes. Against a sender
// that lies, the server first checks a secret or a certificate (common/security/guard.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <grpcpp/client_context.h>
#include <grpcpp/support/string_ref.h>

#include "absl/status/statusor.h"
#include "common/env/transport.h"

namespace tinykv {

struct StoreIdentity {
  uint64_t cluster_id = 0;
  StoreId store_id = 0;
  std::string address = {};  // HOST:PORT where the store is reached; empty if others know it
};

// These are the names in the metadata. The values are decimal numbers.
inline constexpr char kClusterIdKey[] = "tinykv-cluster-id";
inline constexpr char kStoreIdKey[] = "tinykv-store-id";       // the sender
inline constexpr char kToStoreIdKey[] = "tinykv-to-store-id";  // the receiver
inline constexpr char kAddressKey[] = "tinykv-store-address";  // the sender's, if it has one
// A server without this key is older than 1.2.0, and cannot take large messages in parts.
inline constexpr char kTakesPartsKey[] = "tinykv-takes-parts";
// If a store has a port for other stores (cluster.listen), it refuses streams on the port for
// clients. This field in the metadata of the refusal has the right address.
inline constexpr char kClusterAddressKey[] = "tinykv-cluster-address";

// Returns the error that refuses `server`, such as "store 3", and says how to upgrade it.
absl::Status OldReleaseError(std::string_view server);

void AddIdentity(const StoreIdentity& self, StoreId to, grpc::ClientContext& context);

// Returns the store that sends a stream with this metadata to `self`. Its id is 0 if the stream is
// anonymous.
// Errors: kFailedPrecondition if it is of another cluster, meant for another store, or lacks
// kTakesPartsKey; kInvalidArgument if an id is not a number.
absl::StatusOr<StoreIdentity> CheckIdentity(
    const StoreIdentity& self, const std::multimap<grpc::string_ref, grpc::string_ref>& metadata);

}  // namespace tinykv
