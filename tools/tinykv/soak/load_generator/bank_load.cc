#include "tools/tinykv/soak/load_generator/bank_load.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "common/base/status.h"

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

}  // namespace

BankLoad::BankLoad(const SoakLoadOptions& options, OnViolation on_violation)
    : ClusterLoad(std::move(on_violation)), options_(options) {}

BankLoad::~BankLoad() { Stop(); }

absl::StatusOr<std::unique_ptr<BankLoad>> BankLoad::Make(const SoakLoadOptions& options,
                                                         OnViolation on_violation) {
  if (options.keys < 2) return InvalidArgument("keys: a transfer needs two accounts");
  std::unique_ptr<BankLoad> load(new BankLoad(options, std::move(on_violation)));
  ClientOptions client = {.address = options.addresses, .seed = options.seed};
  client.on_attempt = [&counters = load->counters()](const std::string&,
                                                     const absl::Status& status) {
    if (!status.ok()) counters.FailedAttempt(status);
  };
  TransactionOptions transactions = {.deadline = options.deadline, .seed = options.seed};
  transactions.isolation =
      options.is_serializable ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
  TKV_ASSIGN_OR_RETURN(load->database_, Database::Open(client, transactions));
  load->bank_ = std::make_unique<Bank>(
      *load->database_, Bank::Options{.accounts = options.keys, .clerks = options.workers},
      [&base = *load](const std::string& what) { base.Report(what); });
  if (options.history != nullptr) {
    load->recorded_ =
        std::make_unique<RecordedTxns>(*load->database_, *options.history, options.keys);
  }
  TKV_RETURN_IF_ERROR(load->AddTimestampProbes(options.schedulers));
  return load;
}

void BankLoad::Start() {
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

void BankLoad::Stop() { threads_.reset(); }

absl::Status BankLoad::ReadAll() { return bank_->Audit(); }

void BankLoad::StartClerk(uint32_t clerk, Random random, Executor& executor) {
  const uint64_t mean = uint64_t{1'000'000'000} * kRequestsPerTransfer * options_.workers /
                        std::max(options_.calls_per_second, 1U);
  const Duration pause(random.Between(mean / 2, mean + mean / 2));
  executor.PostAfter(pause, [this, clerk, random, &executor]() mutable {
    const TxnMode mode = DrawMode(options_, random);
    counters().Call(CallName(mode, "transfer"), true, bank_->Transfer(clerk, random, mode));
    StartClerk(clerk, random, executor);
  });
}

void BankLoad::StartAuditor(Random random, Executor& executor) {
  const Duration pause(uint64_t{1'000'000'000} * kCallsPerAudit /
                       std::max(options_.calls_per_second, 1U));
  executor.PostAfter(std::max(pause, kAuditPauseMin), [this, random, &executor]() mutable {
    counters().Call("audit", false, bank_->Audit());
    counters().Call("past audit", false, bank_->AuditPast(random));
    StartAuditor(random, executor);
  });
}

void BankLoad::StartRecorded(bool uses_lists, Random random, Executor& executor) {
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

}  // namespace tinykv::soak
