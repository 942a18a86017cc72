// Courier brings one phase of a commit to all regions of some keys. It packs the keys into parcels,
// and packs them again before each retry. A parcel that falls apart is delivered in parallel.
//
// Thread-safety: safe, but it is used for one delivery only.
#pragma once

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "common/client/txn/services.h"
#include "common/client/txn/write_buffer.h"

namespace tinykv {

// Returns groups of one region and of limited size. If `values` is not null, they count, too.
std::vector<Keys> PackParcels(Cluster& cluster, Keys keys, const WriteBuffer* values);

class Courier {
 public:
  // Makes one attempt for one parcel. The schedule tells the deadline.
  using Attempt = std::function<asio::awaitable<absl::Status>(const Keys&, const RetrySchedule&)>;

  struct Options {
    const WriteBuffer* values = nullptr;
    bool is_all_or_nothing = false;  // If one parcel fails, the others are not repeated.
  };

  Courier(Services& services, Options options, Attempt attempt)
      : services_(services), options_(options), attempt_(std::move(attempt)) {}

  // Returns when all parcels are delivered, or have failed.
  asio::awaitable<absl::Status> Deliver(Keys keys) {
    return Carry(std::move(keys), services_.NewSchedule());
  }

 private:
  asio::awaitable<absl::Status> Carry(Keys keys, RetrySchedule schedule);
  asio::awaitable<absl::Status> CarryAll(std::vector<Keys> parcels, RetrySchedule schedule);

  Services& services_;
  const Options options_;
  const Attempt attempt_;
  std::atomic<bool> is_called_off_ = false;
};

}  // namespace tinykv
