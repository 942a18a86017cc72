// MeasureVersions() finds out how much old versions and removed locks slow down reads. It uses a
// storage engine in this process, with the settings of a store, because it compacts the data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "benchmarks/report.h"
#include "common/env/clock.h"

namespace tinykv::bench {

struct VersionsBenchOptions {
  std::string folder;  // for the data
  uint32_t transactions = 1000000;
  Duration duration = std::chrono::seconds(1);  // of each measurement
};

// Writes what `transactions` transactions write, and measures reads with the code of KvGet and
// KvScan. Adds these rows:
//   versions  reads of a key with one version, and of one with 10,000 versions
//   history   scans of 256 rows after these transactions, and again after a compaction
// Errors: those of the engine.
absl::Status MeasureVersions(const VersionsBenchOptions& options, std::vector<Row>& rows);

}  // namespace tinykv::bench
