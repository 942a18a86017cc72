// RunPgbench() measures PostgreSQL with pgbench, which is part of it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/load.h"
#include "common/env/clock.h"

namespace tinykv::bench {

struct PgbenchOptions {
  std::string program;      // the path of pgbench
  std::string socket;       // the folder with the server's socket
  std::string folder;       // for the script and the log, which are removed
  std::string script = {};  // the transaction, in pgbench's language
  uint32_t in_flight = 1;
  Duration warm_up{};
  Duration duration{};  // If it is zero, each client runs the transaction once.
};

// Runs the transaction with `in_flight` clients. A transaction that fails because of another one is
// repeated. Errors: pgbench fails; those of the file system.
absl::StatusOr<LoadResult> RunPgbench(const PgbenchOptions& options);

// Returns the result of all transactions in pgbench's log that began after `warm_up`.
// Errors: kDataLoss if a line has another format; kUnavailable if there is no such transaction.
absl::StatusOr<LoadResult> ParsePgbenchLog(std::string_view log, Duration warm_up);

}  // namespace tinykv::bench
