// RegionStorage is the storage of one store of a simulated cluster. It serves the regions that the
// store leads. All stores have the same data.
//
// A command may be held between its read and its write. Meanwhile, the other store leads the
// region.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>

#include "common/base/random.h"
#include "common/storage/storage.h"
#include "graders/sim/sim_executor.h"
#include "graders/txn/sim_regions.h"

namespace tinykv::grading {

class RegionStorage final : public Storage {
 public:
  // Holds this percentage of all writes. `data`, `regions` and `executor` must outlive this object.
  RegionStorage(uint64_t store, Storage& data, SimRegions& regions, sim::SimExecutor& executor,
                uint32_t held_percent, Random random)
      : store_(store),
        data_(data),
        regions_(regions),
        executor_(executor),
        held_percent_(held_percent),
        random_(random) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  // Lets the other store lead the region for some time.
  asio::awaitable<void> LoseLeadership(const std::string& key);

  const uint64_t store_;
  Storage& data_;
  SimRegions& regions_;
  sim::SimExecutor& executor_;
  const uint32_t held_percent_;
  Random random_;
};

}  // namespace tinykv::grading
