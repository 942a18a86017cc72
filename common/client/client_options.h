// ClientOptions says how a client reaches a store or a cluster, how long it waits, and when it
// retries.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/client/time_limit.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/security/credentials.h"

namespace tinykv {

// Returns another number in each call and in each process.
uint64_t RandomSeed();

class ClusterBinding;

struct ClientOptions {
  // The address is HOST:PORT, with brackets around an IPv6 address. For a cluster, separate the
  // addresses of its stores with commas. One address is enough while that store runs, because it
  // names the others. The default is the default address of a single store.
  // A client stays with the first cluster that answers. Other clusters count as unreachable.
  std::string address = "127.0.0.1:20160";

  // A cluster with TLS or with users needs credentials. Credentials::Load() creates them.
  std::shared_ptr<const Credentials> credentials = {};

  // The deadline limits one call with all its attempts, and is at most one day. If several stores
  // are known, each attempt gets a third of the deadline, so that time remains for another store if
  // one hangs.
  Duration deadline = std::chrono::seconds(5);

  // This limits the attempts of one call. Usually the deadline ends the call earlier, because there
  // are pauses between the attempts. If the client must ask where a region is and gets no answer,
  // this counts as an attempt, too.
  int attempts_max = 1000;

  // A call pauses between its attempts, unless the last answer says what to do next, for example
  // which store is the leader. The first pause is at most backoff_min. This limit doubles with each
  // pause, up to backoff_max. A pause is drawn at random between half the limit and the limit, so
  // that clients that failed together do not retry together.
  Duration backoff_min = std::chrono::milliseconds(10);
  Duration backoff_max = std::chrono::seconds(1);
  // The seed determines these random pauses. A simulation sets it.
  uint64_t seed = RandomSeed();

  // This limits the size of a request or response. The default is the same as in the server.
  uint64_t message_bytes_max = 16 << 20;

  // While calls wait for answers, the client pings a server that has been silent for this time. If
  // the ping gets no answer within this time and one more second, the calls try another server.
  // Servers close connections that ping more than once per second.
  Duration keepalive_interval = std::chrono::seconds(2);

  // The client calls this function at the end of each attempt, with the address of the store and
  // the result. Use it to count retries or to learn which store answered. The calls for one request
  // come one after the other, and the last one comes before the request returns. Calls for
  // different requests may come from different threads. The function must not block. It may be
  // null.
  std::function<void(const std::string& address, const absl::Status& status)> on_attempt = nullptr;

  // `clock` and `executor` must outlive the client. If they are null, the client uses the clock of
  // the machine and a thread of its own. Tasks on `executor` must not make blocking calls of the
  // client, because such calls wait for timers on `executor`.
  const Clock* clock = nullptr;
  Executor* executor = nullptr;

  // If this is true, small requests to a store share a stream, which costs much less. The store
  // starts those of a batch one after the other, and their callers continue in the same way. Switch
  // it off if most reads wait for the disk, or if coroutines block their threads.
  bool batches_requests = true;

  // If this is set, it overrides the deadlines of calls and transactions. It must outlive the
  // client.
  const TimeLimit* time_limit = nullptr;

  // If this is true, `address` may also name schedulers, which the client then asks for the stores.
  // A hand-out lacks this feature.
  bool accepts_scheduler = true;

  // The library uses this to keep the parts of one client in one cluster. Leave it null.
  std::shared_ptr<ClusterBinding> cluster = nullptr;
};

}  // namespace tinykv
