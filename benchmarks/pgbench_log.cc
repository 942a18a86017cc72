#include <algorithm>
#include <chrono>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "benchmarks/pgbench.h"
#include "common/base/status.h"

namespace tinykv::bench {
namespace {

struct LoggedTransaction {
  int64_t end_us = 0;  // since 1970
  int64_t latency_us = 0;
  bool has_failed = false;
};

// Parses a line such as "0 199 2241 0 1175850568 995598 0": the client, the number of the
// transaction, its latency in µs, the script, the time of its end in s and µs, and the number of
// repetitions. After a failure, there is a word instead of the latency.
absl::StatusOr<LoggedTransaction> ParseLine(const std::string& line) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  int64_t seconds = 0, microseconds = 0;
  if (words.size() < 6 || !absl::SimpleAtoi(words[4], &seconds) ||
      !absl::SimpleAtoi(words[5], &microseconds)) {
    return DataLoss("pgbench's log has an unknown format: ", Quote(line));
  }
  LoggedTransaction logged{.end_us = seconds * 1'000'000 + microseconds};
  logged.has_failed = !absl::SimpleAtoi(words[2], &logged.latency_us);
  if (logged.has_failed) logged.latency_us = 0;
  return logged;
}

}  // namespace

absl::StatusOr<LoadResult> ParsePgbenchLog(std::string_view log, Duration warm_up) {
  std::vector<LoggedTransaction> all;
  int64_t first_us = std::numeric_limits<int64_t>::max();
  int64_t last_us = 0;
  while (!log.empty()) {
    const size_t end = std::min(log.find('\n'), log.size());
    TKV_ASSIGN_OR_RETURN(const auto logged, ParseLine(std::string(log.substr(0, end))));
    log.remove_prefix(std::min(end + 1, log.size()));
    first_us = std::min(first_us, logged.end_us - logged.latency_us);
    last_us = std::max(last_us, logged.end_us);
    all.push_back(logged);
  }
  first_us += std::chrono::duration_cast<std::chrono::microseconds>(warm_up).count();
  LoadResult result;
  for (const LoggedTransaction& logged : all) {
    if (logged.end_us - logged.latency_us < first_us) continue;
    result.latencies_us.push_back(static_cast<uint32_t>(logged.latency_us));
    if (!logged.has_failed) continue;
    ++result.errors;
    result.first_error = "a transaction has failed, as pgbench's log says";
  }
  if (result.latencies_us.empty()) return Unavailable("PostgreSQL has completed no transaction");
  std::sort(result.latencies_us.begin(), result.latencies_us.end());
  result.operations = result.latencies_us.size() - result.errors;
  result.seconds = static_cast<double>(last_us - first_us) / 1e6;
  return result;
}

}  // namespace tinykv::bench
