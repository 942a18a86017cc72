// BankLoad runs a Bank on a cluster with transactions, while another program injects faults.
//
// Each worker is a clerk, and makes one transfer after the other. An auditor checks the bank all
// the time, as it is now and as it was in the last minutes. If a history is wanted, more workers
// run RecordedTxns. A third of the transfers and of the recorded transactions are pessimistic,
// except in a hand-out.
//
// Thread-safety: safe.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "tools/tinykv/soak/load_generator/bank.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"
#include "tools/tinykv/soak/load_generator/recorded_txns.h"

namespace tinykv::soak {
namespace {

// A transfer needs about this many requests. They count as calls.
constexpr uint64_t kRequestsPerTransfer = 6;
// An audit reads the whole bank, so a light load has fewer: one for this many calls.
constexpr uint64_t kCallsPerAudit = 300;
constexpr Duration kAuditPauseMin = std::chrono::milliseconds(500);

// The workers of RecordedTxns begin their transactions together, in rounds. So the transactions
// overlap, although there are few enough for the checkers. Half of the workers use lists.
constexpr int kRecordedWorkers = 8;
constexpr Duration kRoundInterval = std::chrono::milliseconds(400);
constexpr Duration kRoundSpread = std::chrono::milliseconds(20);

TxnMode DrawMode(const SoakLoadOptions& options, Random& random) {
  return options.takes_locks && random.OneIn(3) ? TxnMode::kPessimistic : TxnMode::kOptimistic;
}

std::string CallName(TxnMode mode, const char* name) {
  return Concat(mode == TxnMode::kPessimistic ? "pessimistic " : "", name);
}

class BankLoad final : public ClusterLoad {
 public:
  using ClusterLoad::ClusterLoad;

  absl::Status Open() {
    ClientOptions client = {.address = options_.addresses, .seed = options_.seed};
    client.on_attempt = [this](const std::string&, const absl::Status& status) {
      if (!status.ok()) counters().FailedAttempt(status);
    };
    TransactionOptions transactions = {.deadline = options_.deadline, .seed = options_.seed};
    transactions.isolation =
        options_.is_serializable ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
    TKV_ASSIGN_OR_RETURN(database_, Database::Open(client, transactions));
    bank_ = std::make_unique<Bank>(
        *database_, Bank::Options{.accounts = options_.keys, .clerks = options_.workers},
        [this](const std::string& what) { Report(what); });
    if (options_.history != nullptr) {
      recorded_ = std::make_unique<RecordedTxns>(*database_, *options_.history, options_.keys);
    }
    return AddTimestampProbes();
  }

  void Start() override {
    // One thread for each worker, one for the auditor, and one for the probes, which do not wait.
    const int recorded = recorded_ ? kRecordedWorkers : 0;
    threads_ = MakeThreadExecutor(
        {.threads = static_cast<int>(options_.workers) + recorded + 2, .name = "bank"});
    Random random(options_.seed);
    for (uint32_t clerk = 0; clerk < options_.workers; ++clerk)
      StartClerk(clerk, random.Fork(), *threads_);
    StartAuditor(random.Fork(), *threads_);
    for (int i = 0; i < recorded; ++i) StartRecorded(i % 2 == 0, random.Fork(), *threads_);
    StartTimestampProbes(*threads_);
  }

  void Stop() override { threads_.reset(); }

  absl::Status ReadAll() override { return bank_->Audit(); }

 private:
  // These methods let a clerk, the auditor or a worker of RecordedTxns work until Stop().
  void StartClerk(uint32_t clerk, Random random, Executor& executor) {
    const uint64_t mean = uint64_t{1'000'000'000} * kRequestsPerTransfer * options_.workers /
                          std::max(options_.calls_per_second, 1U);
    const Duration pause(random.Between(mean / 2, mean + mean / 2));
    executor.PostAfter(pause, [this, clerk, random, &executor]() mutable {
      const TxnMode mode = DrawMode(options_, random);
      counters().Call(CallName(mode, "transfer"), true, bank_->Transfer(clerk, random, mode));
      StartClerk(clerk, random, executor);
    });
  }

  void StartAuditor(Random random, Executor& executor) {
    const Duration pause(uint64_t{1'000'000'000} * kCallsPerAudit /
                         std::max(options_.calls_per_second, 1U));
    executor.PostAfter(std::max(pause, kAuditPauseMin), [this, random, &executor]() mutable {
      counters().Call("audit", false, bank_->Audit());
      counters().Call("past audit", false, bank_->AuditPast(random));
      StartAuditor(random, executor);
    });
  }

  void StartRecorded(bool uses_lists, Random random, Executor& executor) {
    const Duration until_round = kRoundInterval - SystemClock().Now() % kRoundInterval;
    const Duration pause = until_round + Duration(random.Uniform(kRoundSpread.count()));
    executor.PostAfter(pause, [this, uses_lists, random, &executor]() mutable {
      const TxnMode mode = DrawMode(options_, random);
      const absl::Status status =
          uses_lists ? recorded_->UseLists(random, mode) : recorded_->UseRegister(random, mode);
      // A conflict and a deadlock are correct answers.
      if (!absl::IsAborted(status)) {
        counters().Call(CallName(mode, uses_lists ? "lists" : "register"), false, status);
      }
      StartRecorded(uses_lists, random, executor);
    });
  }

  std::unique_ptr<Database> database_;
  std::unique_ptr<Bank> bank_;
  std::unique_ptr<RecordedTxns> recorded_;  // null if no history is wanted
  // This is destroyed first, because its tasks use the other members.
  std::unique_ptr<Executor> threads_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ClusterLoad>> MakeBankLoad(const SoakLoadOptions& options,
                                                          ClusterLoad::OnViolation on_violation) {
  if (options.keys < 2) return InvalidArgument("keys: a transfer needs two accounts");
  auto load = std::make_unique<BankLoad>(options, std::move(on_violation));
  TKV_RETURN_IF_ERROR(load->Open());
  return load;
}

}  // namespace tinykv::soak
