// Ingester sends chunks to the leaders of their regions, and prepares these regions.
//
// Thread-safety: safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/client/cluster_routes.h"
#include "common/client/region_reader.h"
#include "database/backup/chunk.h"
#include "proto/carepb.grpc.pb.h"

namespace tinykv::ctl::backup {

class Ingester {
 public:
  // `options` must have a clock and an executor. `addresses` has those of the stores, by id.
  Ingester(ClientOptions options, std::map<uint64_t, std::string> addresses,
           std::unique_ptr<ClusterRoutes> routes)
      : options_(std::move(options)),
        addresses_(std::move(addresses)),
        routes_(std::move(routes)),
        reader_(*routes_, *options_.clock) {}

  // Splits the regions at the sorted bounds. If there are more stores than a region has peers, asks
  // the scheduler to scatter the new regions.
  absl::Status Split(const std::vector<std::string>& bounds);

  // Ingests a chunk. Cuts it if it belongs to several regions, or is too large for a request.
  // Errors: kUnimplemented if the cluster cannot ingest tables; those of RawClient.
  absl::Status Ingest(const Chunk& chunk);

 private:
  // Returns the place of the region that contains `bound`, or else why a store has not told it.
  absl::StatusOr<Place> Locate(const std::string& bound);
  absl::Status ReadRegions(const std::string& bound);
  // Waits before the next attempt. Returns `error` if there must be none.
  absl::Status Pause(RetrySchedule& schedule, const absl::Status& error, Haste haste);
  RetrySchedule NewSchedule(Duration deadline) const;

  // Returns the region that begins at `bound`, after a split if necessary.
  absl::StatusOr<metapb::Region> SplitAt(const std::string& bound);
  absl::Status Scatter(const std::vector<metapb::Region>& regions);

  // Ingests a chunk with one request. Returns false if it belongs to several regions.
  absl::StatusOr<bool> Offer(const Chunk& chunk);
  absl::Status Attempt(const Place& place, const carepb::IngestRequest& request,
                       Duration remaining);
  absl::Status IngestInParts(const Chunk& chunk);

  const ClientOptions options_;
  const std::map<uint64_t, std::string> addresses_;
  const std::unique_ptr<ClusterRoutes> routes_;
  RegionReader reader_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<carepb::Care::Stub>> stubs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::ctl::backup
