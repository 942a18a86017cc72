// OperatorLog counts the operators that have ended, and remembers the last ones.
//
// Thread-safety: compatible.
#pragma once

#include <cstdint>
#include <deque>

#include "common/env/clock.h"
#include "stage3-multiraft/scheduler/operator.h"

namespace tinykv::scheduler {

struct EndedOperator {
  RegionId region = 0;
  Operator plan = {};
  StoreId leader = 0;  // the store that led the region at the start
  Duration began{0};
  Duration ended{0};
  bool is_finished = false;  // All parts were executed. Otherwise, the scheduler gave it up.
};

class OperatorLog {
 public:
  void Add(const EndedOperator& ended);

  uint64_t finished() const { return finished_; }
  uint64_t given_up() const { return given_up_; }
  // Returns the last operators. The newest is the first.
  const std::deque<EndedOperator>& last() const { return last_; }

 private:
  uint64_t finished_ = 0;
  uint64_t given_up_ = 0;
  std::deque<EndedOperator> last_;
};

}  // namespace tinykv::scheduler
