// GrpcTransportOptions names this store and the addresses of the others, and limits the data that
// may wait for them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "common/env/clock.h"
#include "common/env/transport.h"

namespace tinykv {

class Credentials;

// A larger Raft message is sent in parts of this size, which every store accepts.
inline constexpr uint64_t kMessagePartBytes = 2 << 20;
// No setting allows a larger Raft message.
inline constexpr uint64_t kSplitMessageBytesMax = 1 << 30;

struct GrpcTransportOptions {
  uint64_t cluster_id = 0;
  StoreId store_id = 0;
  std::map<StoreId, std::string> addresses = {};  // HOST:PORT
  // The address of this store. Stores to which it connects learn it, unless their stores are fixed.
  std::string own_address = {};
  // If true, `addresses` contains all other stores of the cluster. Streams from stores that are not
  // in it are refused.
  bool stores_are_fixed = false;
  // If true, streams that do not say which store sends them are accepted (store_identity.h).
  bool allow_anonymous = false;
  std::shared_ptr<const Credentials> credentials = {};  // null without TLS and without a secret
  uint64_t seed = 0;  // for the random part of the pause between attempts to connect

  // This limits one batch or chunk. It must not exceed the limit of the server (ServerOptions).
  uint64_t message_bytes_max = 16 << 20;

  // These limit the messages that wait for one store. Once a limit is reached, more are dropped.
  uint64_t queue_messages_max = 4096;
  uint64_t queue_bytes_max = 64 << 20;
  // Messages that have waited this long for a connection are dropped, because Raft has already
  // repeated them.
  Duration message_age_max = std::chrono::seconds(2);

  // backoff_min and backoff_max limit the pause between attempts to connect. It doubles each time,
  // and is reduced by up to half at random, so that stores do not reconnect all at once.
  Duration backoff_min = std::chrono::milliseconds(50);
  Duration backoff_max = std::chrono::seconds(2);
  Duration connect_timeout = std::chrono::seconds(2);

  // The connection is closed if the other store does not answer a ping within the timeout. Servers
  // refuse more than one ping per second, so the interval must be longer.
  Duration keepalive_interval = std::chrono::seconds(2);
  Duration keepalive_timeout = std::chrono::seconds(3);

  // These limit the transfers that are sent at the same time, and those that wait. All others fail.
  uint64_t outgoing_transfers_max = 4;
  uint64_t waiting_transfers_max = 64;
  // This limits the transfers that are received at the same time. Further ones are rejected.
  uint64_t incoming_transfers_max = 8;
  // A transfer is aborted if no chunk is sent or received for this long.
  Duration transfer_timeout = std::chrono::seconds(10);
};

}  // namespace tinykv
