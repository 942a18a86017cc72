// These functions show the results of benchmarks: as a table for people, and as JSON for tools.
//
// The format of the JSON is stable: {"rows": [{"workload", "subject", "in_flight", "operations",
// "errors", "seconds", "ops_per_second", "p50_ms", "p99_ms", "p999_ms", "ratio", …}]}. `subject`
// names the system: "tinykv", or what it is compared with. `ratio` is the ops_per_second of this
// row divided by that of its baseline. It is computed for each round, and the row has the median.
// The baseline itself has no ratio. Each benchmark may add more fields at the end.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct Row {
  std::string workload;
  std::string subject;
  uint32_t in_flight = 0;
  uint64_t operations = 0;
  uint64_t errors = 0;
  double seconds = 0;
  double ops_per_second = 0;  // the median over the rounds, like the latencies
  double p50_ms = 0;
  double p99_ms = 0;
  double p999_ms = 0;
  std::optional<double> ratio;
  // These are additional results: their names in the JSON, and their values.
  std::vector<std::pair<std::string, double>> more = {};
};

double Median(std::vector<double> values);

std::string ToTable(const std::vector<Row>& rows);

std::string ToJson(const std::vector<Row>& rows);

// Prints the table, and writes the JSON to `json_file` unless the name is empty.
absl::Status Publish(const std::vector<Row>& rows, const std::string& json_file);

}  // namespace tinykv::bench
