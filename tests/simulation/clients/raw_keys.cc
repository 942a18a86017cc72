// Raw keys have the names of the shared keys of transactions, and must not disturb those.
#include <chrono>
#include <deque>
#include <set>
#include <utility>

#include "common/client/raw_client.h"
#include "common/client/raw_status.h"
#include "graders/check/linearizability.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

using check::Operation;

constexpr uint64_t kRawKeyCount = 5;

class RawKeys final : public Workload {
 public:
  explicit RawKeys(Shift& shift) : cluster_(shift.cluster()), prefix_(shift.prefix()) {
    for (const int number : {1, 2}) {
      shift.AddClient(Concat("raw-", number), [this, number]() -> Shift::Step {
        ClientOptions options = cluster_.OptionsOfClient();
        options.batches_requests = cluster_.random().OneIn(3);
        const std::shared_ptr<RawClient> client = RawClient::Open(options).value();
        return [this, client, number] {
          Rest(cluster_, std::chrono::milliseconds(300));
          const auto type = static_cast<Operation::Type>(random_.Uniform(3));
          // The history knows what an error means.
          Run(*client, number, type, random_.Uniform(kRawKeyCount)).IgnoreError();
          // A recovery may set the counter back.
          if (random_.OneIn(10) && cluster_.plan().mistakes.empty()) RaceForCounter(*client);
        };
      });
    }
  }

  void Check() override {
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (uint64_t key = 0; key < kRawKeyCount; ++key) {
      Insist(cluster_, "read a raw key",
             [&] { return Run(*client, 0, Operation::Type::kGet, key); });
    }
    // An excused write counts as unanswered: it may or may not have taken effect.
    for (Operation& operation : history_) {
      if (operation.called > excused_until_[operation.key]) continue;
      operation.returned = check::kNeverReturned;
      if (operation.type == Operation::Type::kGet) operation.key.clear();
    }
    std::erase_if(history_, [](const Operation& operation) { return operation.key.empty(); });
    // After very many lost answers, the search may give up.
    const auto result = check::CheckLinearizability({history_.begin(), history_.end()});
    if (result.verdict == check::Verdict::kViolation) Found("raw keys: ", result.explanation);
  }

  void ExcuseLoss(const std::string& start, const std::string& end) override {
    for (uint64_t number = 0; number < kRawKeyCount; ++number) {
      const std::string key = KeyOf(number);
      if (key >= start && (end.empty() || key < end)) excused_until_[key] = moment_;
    }
  }

 private:
  std::string KeyOf(uint64_t number) const {
    return Concat(prefix_, "shared/", cluster_.plan().shared_keys[number]);
  }

  // Two threads raise a counter at the same moment. Only one swap may reach each number.
  void RaceForCounter(RawClient& client) {
    const std::string key = prefix_ + "counter";
    const auto read = client.Get(key);
    if (!read.ok()) return;
    const uint64_t next = std::stoull(read->value_or("0")) + 1;
    const auto swap = [&] {
      const auto result = client.CompareAndSwap(key, {.expected = *read, .next = Concat(next)});
      if (!result.ok() || !result->is_swapped || counted_.insert(next).second) return;
      Found("two swaps have raised the raw key ", key, " to ", next);
    };
    const auto other = MakeThreadExecutor({.name = "swap"});
    other->Post(swap);
    swap();
  }

  absl::Status Run(RawClient& client, int number, Operation::Type type, uint64_t key) {
    Operation sent = {number, type, KeyOf(key), std::nullopt, ++moment_};
    if (type == Operation::Type::kGet) {
      TKV_ASSIGN_OR_RETURN(sent.value, client.Get(sent.key));
      history_.emplace_back(std::move(sent)).returned = ++moment_;
      return absl::OkStatus();
    }
    if (type == Operation::Type::kPut) sent.value = Concat("raw ", moment_);
    Operation& recorded = history_.emplace_back(sent);
    const absl::Status status =
        sent.value ? client.Put(sent.key, *sent.value) : client.Delete(sent.key);
    if (!status.ok() && !MayHaveBeenWritten(status)) recorded.key.clear();
    TKV_RETURN_IF_ERROR(status);
    recorded.returned = ++moment_;
    cluster_.Note(Feature::kRawKeys);
    return absl::OkStatus();
  }

  Cluster& cluster_;
  const std::string prefix_;
  Random random_ = cluster_.random().Fork();
  check::Moment moment_ = 0;
  std::deque<Operation> history_;  // A refused write has no key.
  std::set<uint64_t> counted_;
  std::map<std::string, check::Moment> excused_until_;  // by key
};

}  // namespace

std::unique_ptr<Workload> StartRawKeys(Shift& shift) { return std::make_unique<RawKeys>(shift); }

}  // namespace tinykv::simulation
