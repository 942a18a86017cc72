// Run is the measurement of one engine in one round. It has the engine, its data and the results.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/lsm/comparison.h"
#include "benchmarks/lsm/engine.h"
#include "benchmarks/lsm/records.h"
#include "common/env/clock.h"

namespace tinykv::bench {

struct RunOptions {
  Subject subject;
  std::string folder;  // for the data; the run deletes its content
  uint64_t records = 0;
  Duration duration = {};  // of each workload that has no fixed number of operations
  bool has_text = false;   // see Value
};

class Run;

struct Workload {
  const char* name;
  void (*measure)(Run&);
  int threads = 1;
};

class Run {
 public:
  explicit Run(RunOptions options) : options_(std::move(options)) {}
  ~Run();

  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  void Measure(const Workload& workload);

  const std::vector<Result>& results() const { return results_; }

  // The workloads use the following methods.

  uint64_t records() const { return options_.records; }
  Duration duration() const { return options_.duration; }
  int threads() const { return threads_; }
  const std::string& subject() const { return options_.subject.name; }
  const std::string& folder() const { return options_.folder; }
  Value ValueOf(uint64_t seed) const { return Value(seed, options_.has_text); }

  // Adds a result of the current workload. If more is better, `measure` ends in "/s".
  void Report(const std::string& measure, double value);

  // Deletes all data, and opens a new database.
  Engine& OpenEmpty(size_t column_families = 1);
  // Returns the engine with all records. Writes them first if they are not there.
  Engine& OpenWithRecords();
  // Closes the database with all records, and removes its files from the page cache.
  void CloseAndDropCaches();
  // Opens the database that CloseAndDropCaches() has closed.
  Engine& Reopen();
  // Tells the run whether the database contains exactly the records [0, records()).
  void set_has_records(bool has_records) { has_records_ = has_records; }

 private:
  const RunOptions options_;
  std::unique_ptr<Engine> engine_;
  bool has_records_ = false;
  std::string workload_;
  int threads_ = 1;
  std::vector<Result> results_;
};

}  // namespace tinykv::bench
