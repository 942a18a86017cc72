// BankLoad runs a Bank on a cluster with transactions, while another program injects faults.
//
// Each worker is a clerk, and makes one transfer after the other. An auditor checks the bank all
// the time, as it is now and as it was in the last minutes. If a history is wanted, more workers
// run RecordedTxns. A third of the transfers and of the recorded transactions are pessimistic,
// except in a hand-out.
//
// Thread-safety: safe.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "common/env/executor.h"
#include "tools/tinykv/soak/load_generator/bank.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"
#include "tools/tinykv/soak/load_generator/recorded_txns.h"

namespace tinykv::soak {

class BankLoad final : public ClusterLoad {
 public:
  // `options.keys` is the number of accounts. Errors: kInvalidArgument if an option is invalid. The
  // message names the option.
  static absl::StatusOr<std::unique_ptr<BankLoad>> Make(const SoakLoadOptions& options,
                                                        OnViolation on_violation);
  ~BankLoad() override;  // calls Stop()

  void Start() override;
  void Stop() override;
  absl::Status ReadAll() override;

 private:
  BankLoad(const SoakLoadOptions& options, OnViolation on_violation);

  // Let a clerk, the auditor or a worker of RecordedTxns work until Stop().
  void StartClerk(uint32_t clerk, Random random, Executor& executor);
  void StartAuditor(Random random, Executor& executor);
  void StartRecorded(bool uses_lists, Random random, Executor& executor);

  const SoakLoadOptions options_;
  std::unique_ptr<Database> database_;
  std::unique_ptr<Bank> bank_;
  std::unique_ptr<RecordedTxns> recorded_;  // null if no history is wanted
  // This is destroyed first, because its tasks use the other members.
  std::unique_ptr<Executor> threads_;
};

}  // namespace tinykv::soak
