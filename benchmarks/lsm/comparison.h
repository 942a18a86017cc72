// Comparison collects the results of all engines, and compares ours with each of the others.
//
// The table and the JSON have medians over the rounds. A ratio is our result divided by that of
// another engine in the same round, also as a median. So it says little about the machine's speed,
// which may change between rounds.
//
// The format of the JSON is stable: {"subjects": [{"name", "build"}], "rows": [{"workload",
// "measure", "lower_is_better", "subject", "value", "ratio"}]}. The rows of our own engine have no
// ratio.
//
// Thread-safety: none.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/lsm/engine.h"

namespace tinykv::bench {

struct Result {
  std::string workload;
  std::string measure;  // with its unit
  double value = 0;
};

class Comparison {
 public:
  // The first subject is our engine.
  explicit Comparison(std::vector<Subject> subjects) : subjects_(std::move(subjects)) {}

  // Adds a result of the subject with this index. REQUIRES: all engines have finished the previous
  // round.
  void Add(size_t subject, const Result& result);

  std::string ToTable() const;
  std::string ToJson() const;

 private:
  // Row has all values of one measure: a list for each subject, with one value per round. If an
  // engine does not support the workload, its list is empty.
  struct Row {
    std::string workload;
    std::string measure;
    std::vector<std::vector<double>> values;

    // More is better for rates, and less for everything else.
    bool lower_is_better() const { return !measure.ends_with("/s"); }
    // Returns the ratio of the first subject to another one.
    std::optional<double> RatioTo(size_t subject) const;
  };

  const std::vector<Subject> subjects_;
  std::vector<Row> rows_;
};

}  // namespace tinykv::bench
