// Task 4d-commit commits single transactions on a cluster where each call can fail. Task 4d-clients
// runs random transactions of several clients on the student's store, and then lets a single commit
// meet the locks of others.
#include "graders/stage4/clients/committer_checks.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/txn/txn_world.h"

namespace tinykv::grading {

Task TxnCommit() { return {.id = "4d-commit", .run = CheckCommitter}; }

Task TxnClients() {
  return {.id = "4d-clients", .run = [](uint64_t seed) {
            Result finding = Guarded([&] { return TxnWorld(seed).Run(); });
            return finding ? finding : CheckCommitterAtLocks(seed);
          }};
}

}  // namespace tinykv::grading
