// StoreRoutes holds the stores that a client knows, with a channel to each, and the store that it
// asks first.
//
// It starts with the addresses in the options and adds the leaders that stores name. The client
// first asks the store that answered last or was named as the leader last. If that store fails, the
// next one takes its place.
//
// Invariants:
//   1. Routes are never removed or moved, because running calls refer to them. The route to a
//      store that has left is only closed and skipped.
//   2. There are at most kAddressesMax routes, whatever the stores say.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/client/client_options.h"
#include "common/client/server_link.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv {

struct StoreRoute {
  std::string address;                           // HOST:PORT
  std::unique_ptr<tinykvpb::TinyKv::Stub> stub;  // for programs; it connects when it is used
  size_t place = 0;                              // index in the list of routes
  std::unique_ptr<LinkWith<tinykvpb::TinyKv::Stub>> link = nullptr;  // for the library's calls
};

class StoreRoutes {
 public:
  // The options may have this many addresses.
  static constexpr size_t kRoutesMax = 64;
  // A client may meet this many addresses in its life.
  static constexpr size_t kAddressesMax = 1 << 16;

  // Creates the routes without connecting. Errors: kInvalidArgument, naming the address.
  static absl::StatusOr<std::unique_ptr<StoreRoutes>> Make(const ClientOptions& options);

  StoreRoutes(const StoreRoutes&) = delete;
  StoreRoutes& operator=(const StoreRoutes&) = delete;

  // Returns the store to ask first.
  const StoreRoute& First() const { return *first_.load(std::memory_order_acquire); }

  bool has_several() const { return count_.load(std::memory_order_relaxed) > 1; }

  // Records that `route` has answered. The client now asks it first.
  void Confirm(const StoreRoute& route);

  // Records that `asked` has named `address` as the leader. Returns the same as FindOrAdd().
  const StoreRoute* Follow(const StoreRoute& asked, const std::string& address);

  // Returns the route to `address`, and adds it if necessary. Returns null if `address` is
  // malformed or there are already kAddressesMax routes.
  const StoreRoute* FindOrAdd(const std::string& address);

  // Records that `asked` has failed, and returns the store to ask next.
  const StoreRoute& After(const StoreRoute& asked);

  // Records that all other stores have left, until FindOrAdd() names them again. The addresses in
  // the options stay, because they may be other names for current stores.
  void KeepOnly(const std::set<std::string>& addresses);
  // Records that the options name no store, and asks `first` from now on.
  void LeaveConfigured(const StoreRoute& first);

 private:
  explicit StoreRoutes(const ClientOptions& options) : options_(options) {}

  const StoreRoute& Add(const std::string& address) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the route to `address`, or null.
  const StoreRoute* Find(const std::string& address) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Makes the client ask `next` first instead of `asked`. Does nothing if another call has already
  // replaced `asked`.
  void Replace(const StoreRoute& asked, const StoreRoute& next);

  const ClientOptions options_;
  mutable Mutex mutex_;
  std::vector<std::unique_ptr<const StoreRoute>> routes_ ABSL_GUARDED_BY(mutex_);
  std::set<size_t> current_ ABSL_GUARDED_BY(mutex_);  // the places of stores that have not left
  size_t configured_ ABSL_GUARDED_BY(mutex_) = 0;     // The first routes are those of the options.
  // Every call reads these, so they are atomic and need no lock.
  std::atomic<const StoreRoute*> first_ = nullptr;
  std::atomic<size_t> count_ = 0;
};

// Checks an address. Errors: kInvalidArgument; the message says why no store can be reached at
// `address`.
absl::Status CheckStoreAddress(const std::string& address);

// Splits a list of addresses at its commas, as used in ClientOptions, and removes duplicates.
// Errors: kInvalidArgument if a part is not HOST:PORT, or if there are more than kRoutesMax parts.
absl::StatusOr<std::vector<std::string>> ParseStoreAddresses(const std::string& text);

}  // namespace tinykv
