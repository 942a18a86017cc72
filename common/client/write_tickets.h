// WriteTickets gives each attempt of a raw write its ticket, so that the attempt cannot take effect
// late. stage2-raftkv/raftstore/extras/ticket_gate.h has the rules and their proof.
//
// It keeps one ticket for each of the addresses that StoreRoutes limits.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "common/base/mutex.h"
#include "common/client/store_routes.h"
#include "common/env/clock.h"
#include "proto/errorpb.pb.h"

namespace tinykv {

class WriteTickets {
 public:
  // Returns the ticket for an attempt that the client abandons at the time `until`. If the store
  // has issued none yet, it refuses the result, and issues one.
  errorpb::WriteTicket For(const StoreRoute& store, Duration until) {
    MutexLock lock(mutex_);
    const Issued& issued = issued_[store.place];
    errorpb::WriteTicket ticket = issued.ticket;
    ticket.set_fence(fence_);
    // The store's clock may run 1 % slower than ours.
    const int64_t lifetime_ns = (until - issued.received_at).count();
    ticket.set_lifetime_ns(lifetime_ns - (lifetime_ns / 100));
    return ticket;
  }

  // Keeps the ticket with which a store has refused an attempt.
  void Renew(const StoreRoute& store, const errorpb::WriteTicket& fresh, Duration now) {
    MutexLock lock(mutex_);
    fence_ = std::max(fence_, fresh.fence());
    Issued& kept = issued_[store.place];
    if (fresh.issuer() != kept.ticket.issuer() || fresh.issued_ns() > kept.ticket.issued_ns()) {
      kept = {.ticket = fresh, .received_at = now};
    }
  }

  // Makes all later attempts shut out the one that has sent `ticket`, and got no clear answer.
  void Abandon(const errorpb::WriteTicket& ticket) {
    MutexLock lock(mutex_);
    fence_ = std::max(fence_, ticket.fence() + 1);
  }

 private:
  struct Issued {
    errorpb::WriteTicket ticket = {};
    Duration received_at = {};
  };

  Mutex mutex_;
  std::map<size_t, Issued> issued_ ABSL_GUARDED_BY(mutex_);  // by StoreRoute::place
  uint64_t fence_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace tinykv
