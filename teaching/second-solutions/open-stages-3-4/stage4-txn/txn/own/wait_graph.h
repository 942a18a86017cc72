// WaitGraph orders the commands of Latches. Each command waits for the last earlier command of each
// of its keys. All edges lead to earlier commands, so there is no circle.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"

namespace tinykv::txn {

class WaitGraph : public std::enable_shared_from_this<WaitGraph> {
 public:
  struct Ticket {
    uint64_t number = 0;
    bool must_wait = false;
  };

  WaitGraph(Executor& executor, size_t waiting_max)
      : executor_(executor), waiting_max_(waiting_max) {}

  // Adds a command. Returns nothing if too many wait for a key. REQUIRES: no key is repeated.
  std::optional<Ticket> Join(std::vector<std::string> keys);
  // Adds a command without keys that waits for all others.
  Ticket JoinBehindAll();
  // Runs `resume` on the executor as soon as the command waits for no other one.
  void Park(uint64_t number, Task resume);
  void Leave(uint64_t number);
  // Forgets all commands, and destroys their tasks.
  void Close();

 private:
  struct Node {
    std::vector<std::string> keys = {};
    size_t awaited = 0;
    std::vector<uint64_t> followers = {};
    Task resume = nullptr;
  };
  struct Line {
    uint64_t last = 0;
    size_t waiting = 0;
  };

  void Wake(uint64_t number);
  Task TakeTask(uint64_t number);

  Executor& executor_;
  const size_t waiting_max_;
  Mutex mutex_;
  uint64_t last_number_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, Node> nodes_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, Line> lines_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::txn
