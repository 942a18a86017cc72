// TransactionOptions says how long transactions wait, and how long their locks live.
#pragma once

#include <chrono>
#include <cstdint>

#include "common/client/client_options.h"
#include "common/env/clock.h"

namespace tinykv {

// IsolationLevel says which changes of other transactions make a commit fail.
enum class IsolationLevel {
  kSnapshot,      // changes of the keys that the transaction writes
  kSerializable,  // also those of the keys and ranges that it has read; hand-outs lack this level
};

// Returns kSerializable, or kSnapshot in a hand-out.
IsolationLevel DefaultIsolation();

inline constexpr Duration kUsualTxnDeadline = std::chrono::seconds(20);

struct TransactionOptions {
  // A read, a commit with its clean-up, and the attempts of Database::Run() give up after this
  // time, and return at most half a second later. The time begins again with each page of a scan,
  // and with each part of a commit that a store has accepted. Zero stands for
  // kUsualTxnDeadline, or for ClientOptions::deadline if that is longer.
  Duration deadline = std::chrono::seconds(0);

  // If a client dies while it commits, others may remove its locks after this time. Until then,
  // they wait at these locks.
  Duration lock_ttl = std::chrono::seconds(3);

  // Two transactions may wait for each other. So a transaction waits only for the locks of younger
  // ones, and at most this long. Then Database::Run() begins again.
  Duration lock_wait_max = std::chrono::milliseconds(20);

  // The first pause before an attempt is repeated, and the longest one.
  Duration backoff_min = std::chrono::milliseconds(2);
  Duration backoff_max = std::chrono::milliseconds(100);

  // The seed determines the lengths of the pauses. A simulation sets it.
  uint64_t seed = RandomSeed();

  // A commit may send this many bytes of keys and values to a region in one request, whatever its
  // usual limit is. Large loads set this.
  uint64_t batch_bytes = 0;

  // Transaction::GetForUpdate() waits at most this long while other transactions have the key.
  Duration for_update_wait_max = std::chrono::seconds(10);

  // A read waits about this long for a transaction that is committing. Then it passes the lock, and
  // that transaction commits with a later timestamp.
  Duration read_wait_max = std::chrono::milliseconds(50);

  // A small transaction in several regions is committed as soon as its keys are locked, and its
  // second phase runs in the background. But readers cannot pass these locks.
  bool async_commit = true;

  // Database::Run() and Database::Begin() use this level.
  IsolationLevel isolation = DefaultIsolation();

  // Deprecated, and without effect: a transaction always gets its timestamp before its body.
  bool early_start = true;
};

}  // namespace tinykv
