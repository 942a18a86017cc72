// Task 4d-clients runs random transactions with faults, and then two transactions whose write skew
// must be allowed. It also checks how long a commit waits for a lock.
#include "graders/stage4/clients/committer_checks.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/stage4/clients/txn_world.h"

namespace tinykv::grading {

Task TxnClients() {
  return {.id = "4d-clients", .run = [](uint64_t seed) {
            Result finding = Guarded([&] { return TxnWorld(seed).Run(); });
            return finding ? finding : CheckLockWait(seed);
          }};
}

}  // namespace tinykv::grading
