// TxnStores are the stores of a simulated cluster, as the links of clients see them
// (sim_txn_link.h).
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>

#include <asio/awaitable.hpp>

#include "common/base/random.h"
#include "common/client/aim.h"
#include "common/client/region_routes.h"
#include "common/client/txn/cluster.h"
#include "graders/txn/client_watch.h"

namespace tinykv::grading {

class TxnStores {
 public:
  virtual ~TxnStores() = default;

  // Lets a store handle a request. As in a real server, errors are part of the response. If there
  // is no response, the coroutine never continues.
  virtual asio::awaitable<TxnResponse> Handle(uint64_t store, TxnRequest request) = 0;

  virtual uint64_t NewTimestamp() = 0;

  // Returns the safe point. If it is below `minimum`, first raises it.
  virtual uint64_t SafePoint(uint64_t minimum) = 0;

  // Adds the region that `aim` needs to `routes`, if a store knows it.
  virtual asio::awaitable<void> FindRegion(const Aim& aim, RegionRoutes& routes) = 0;

  // Changes the region of a storage key, its peers or its leader.
  virtual void ChangeRegion(const std::string& key, Random& random) = 0;

  // The links show all requests of their clients to this watch.
  ClientWatch& watch() { return watch_; }
  const ClientWatch& watch() const { return watch_; }
  // Returns 1, 2, … as the numbers of new clients.
  uint64_t NewClientNumber() { return ++clients_; }

 private:
  ClientWatch watch_;
  uint64_t clients_ = 0;
};

}  // namespace tinykv::grading
