// WriteTickets gives each attempt of a raw write its ticket, so that the attempt cannot take effect
// late or twice. stage2-raftkv/raftstore/extras/ticket_gate.h has the rules and their proof.
//
// It keeps one ticket for each of the addresses that StoreRoutes limits.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "common/base/mutex.h"
#include "common/client/client_options.h"
#include "common/client/store_routes.h"
#include "common/env/clock.h"
#include "proto/errorpb.pb.h"

namespace tinykv {

class WriteTickets {
 public:
  // A Write has what the attempts of one call share.
  struct Write {
    uint64_t id = 0;                                    // 0 if the write may be applied twice
    std::optional<Duration> open_since = std::nullopt;  // An attempt of then may be applied.
  };

  uint64_t NewId() { return next_id_++; }

  // Returns the ticket for an attempt that the client abandons at the time `until`. If the store
  // has issued no suitable one yet, it refuses the result, and issues one.
  errorpb::WriteTicket For(const StoreRoute& store, const Write& write, Duration until) {
    MutexLock lock(mutex_);
    const Issued& issued = issued_[store.place];
    errorpb::WriteTicket ticket = issued.ticket;
    if (write.id != 0 && write.open_since) {
      const int64_t age_ns = (issued.received_at - *write.open_since).count();
      if (age_ns < 0) ticket.Clear();
      if (age_ns >= 0) ticket.set_retry_age_ns(1 + age_ns + (age_ns / 100));
    }
    ticket.set_write_id(write.id);
    ticket.set_fence(fence_);
    // The store's clock may run 1 % slower or faster than ours.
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
  void Abandon(const errorpb::WriteTicket& ticket, Duration sent_at, Write& write) {
    if (ticket.issuer() != 0 && !write.open_since) write.open_since = sent_at;
    MutexLock lock(mutex_);
    fence_ = std::max(fence_, ticket.fence() + 1);
  }

 private:
  struct Issued {
    errorpb::WriteTicket ticket = {};
    Duration received_at = {};
  };

  // The ids do not come from ClientOptions::seed, which two clients may share.
  std::atomic<uint64_t> next_id_ = (RandomSeed() << 32) ^ RandomSeed();
  Mutex mutex_;
  std::map<size_t, Issued> issued_ ABSL_GUARDED_BY(mutex_);  // by StoreRoute::place
  uint64_t fence_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace tinykv
