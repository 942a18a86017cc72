// This function chooses the key at which a busy region is split.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tinykv::raftstore {

struct SampledRequest {
  // These are the lowest and the highest key that the request has touched.
  std::string first_key = {};
  std::string last_key = {};
  // The unit is the work of one step of a scan. This is the cost of a request that does nothing.
  uint64_t cost = 16;
  bool is_write = false;
};

struct WeightedRequest {
  const SampledRequest* request = nullptr;  // never null
  double rate = 0;                          // It stands for so many requests per second.

  double work() const { return rate * static_cast<double>(request->cost); }
};
using WeightedRequests = std::vector<WeightedRequest>;

// Returns a key that leaves each side at most three quarters of the work, both for the `earlier`
// and for the `later` requests, or nothing if there is none.
//
// A write with keys on both sides becomes a transaction across regions, which costs several times
// as much. This counts as work, and a key that few writes cross is preferred to a more even one. A
// read with keys on both sides counts for both. No key is chosen that most of the work would cross,
// because each such split only adds requests.
std::optional<std::string> DivideWork(const WeightedRequests& earlier,
                                      const WeightedRequests& later);

}  // namespace tinykv::raftstore
