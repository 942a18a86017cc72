// These functions create the calls with which RunLoad() measures servers. For different servers,
// only the paths and the messages differ. A client must outlive the calls that use it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "benchmarks/load.h"
#include "benchmarks/unary_client.h"
#include "common/base/random.h"
#include "common/client/connection.h"
#include "common/client/region_routes.h"

namespace tinykv::bench {

struct CallOptions {
  uint32_t in_flight = 64;
  uint32_t keys = 100000;
  uint32_t value_bytes = 100;
  std::string key_prefix = "key-";
  // If true, the calls use one key after the other, for example to load each key once. If false,
  // they choose random keys, with a fixed seed and equal probabilities.
  bool in_order = false;
  // If set, raw gets and puts name the region of their key, like the requests of a client that
  // knows the regions. A cluster with several regions requires this.
  const RegionRoutes* regions = nullptr;
};

// Returns a key. `number` is less than options.keys.
std::string KeyOf(const CallOptions& options, uint64_t number);

// A KeySource returns the key of the next call.
using KeySource = std::function<std::string(Random&)>;
KeySource KeysOf(const CallOptions& options);

// Returns the length of a key.
size_t KeyBytes(const CallOptions& options);

// Returns calls with an empty request and an empty response.
StartCall EchoCalls(UnaryClient& client, const CallOptions& options);
inline constexpr char kEchoPath[] = "/tinykv.bench.Echo/Echo";

// These functions return gets or puts. A get fails unless it finds a value of value_bytes bytes.
StartCall RawGetCalls(UnaryClient& client, const CallOptions& options);
StartCall RawPutCalls(UnaryClient& client, const CallOptions& options);
StartCall EtcdGetCalls(UnaryClient& client, const CallOptions& options);
StartCall EtcdPutCalls(UnaryClient& client, const CallOptions& options);

// These calls go through the client library, which finds the leader of each region and retries.
StartCall ClientGetCalls(Connection& connection, const CallOptions& options);
StartCall ClientPutCalls(Connection& connection, const CallOptions& options);

// Returns a random mix with a fixed seed: `percent` percent of the calls are `most`, others `rest`.
StartCall MixedCalls(const CallOptions& options, uint32_t percent, StartCall most, StartCall rest);

}  // namespace tinykv::bench
