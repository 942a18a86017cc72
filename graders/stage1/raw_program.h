// RawProgram is a list of requests to one raw handler, with the limits of the handlers, the content
// of their storage and its failures.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "graders/sim/model_storage.h"
#include "graders/task/finding.h"
#include "stage1-standalone/raw_handlers.h"

namespace tinykv::grading {

enum class RawMethod { kGet, kPut, kDelete, kScan };

// RawRequest has the fields of all four requests.
struct RawRequest {
  std::string text = {};  // such as: RawGet of key "a" in cf ""
  kvrpcpb::Context context = {};
  std::string cf = {};
  std::string key = {};
  std::string value = {};
  uint32_t limit = 0;
  bool partial_ok = false;
  // The call `failing_call` returns `failure`. An iterator first returns `good_pairs` pairs.
  absl::Status failure = {};
  ModelStorage::Call failing_call = ModelStorage::Call::kWrite;
  int good_pairs = 0;
};

struct RawProgram {
  RawLimits limits = {};
  Content content = {};
  std::optional<std::string> region_end = {};
  std::vector<RawRequest> requests = {};
};

// Returns text such as: Storage::Write() fails with INTERNAL: the storage has failed.
std::string FailureText(const RawRequest& request);
std::string StatusText(const absl::Status& status);

using RawPairs = std::vector<std::pair<std::string, std::string>>;

// Returns all pairs that a scan asks for. There are none if its column family does not exist.
RawPairs RequestedPairs(const RawRequest& scan, const Content& content);

// Returns the size of a pair, as RawLimits::scan_bytes_max counts it.
uint64_t ScanBytesOf(const RawPairs::value_type& pair);

// Works like CheckProgram(), with a random program of requests of the type `method`.
Result CheckRawProgram(uint64_t seed, RawMethod method,
                       const std::function<Result(const RawProgram&)>& run);

}  // namespace tinykv::grading
