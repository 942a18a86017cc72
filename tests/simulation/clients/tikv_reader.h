// TikvReader reads a snapshot with TiKV's protocol, and draws the options of each request.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/simulation/clients/tikv_resolver.h"
#include "tests/simulation/clients/txn_client.h"

namespace tinykv::simulation {

class TikvReader {
 public:
  // `now` returns a new timestamp. The other arguments must outlive the reader.
  TikvReader(Cluster& cluster, TikvRegions& regions, TikvResolver& resolver,
             std::function<absl::StatusOr<uint64_t>()> now)
      : random_(cluster.random()), regions_(regions), resolver_(resolver), now_(std::move(now)) {}

  void BeginAt(uint64_t timestamp) { reading_ = {.timestamp = timestamp}; }

  // TxnClient explains these methods.
  absl::StatusOr<TxnClient::Value> Get(const std::string& key);
  absl::StatusOr<Pairs> GetMany(std::vector<std::string> keys);
  absl::StatusOr<std::vector<KeyValue>> Scan(TxnClient::Range range);

 private:
  // Returns a request at the timestamp, which names the locks that it may pass.
  template <typename Request>
  Request NewRequest() const;
  absl::Status Settle(const lockpb::KeyError& error);
  void CheckCommit(const std::string& key, const std::string& value, uint64_t commit) const;

  // Reads the next pairs of `rest`, if any, and removes their part from it.
  absl::Status ReadPage(TxnClient::Range& rest, std::vector<KeyValue>& pairs);
  // Checks the options that leave out values or pairs. `page` is the answer without them.
  void CheckThinnerPage(const TikvRegions::Route& route, lockpb::ScanRequest request,
                        const lockpb::ScanResponse& page);

  Random& random_;
  TikvRegions& regions_;
  TikvResolver& resolver_;
  const std::function<absl::StatusOr<uint64_t>()> now_;
  TikvResolver::Reading reading_;
};

}  // namespace tinykv::simulation
