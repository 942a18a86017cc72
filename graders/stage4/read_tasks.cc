// Tasks 4b-get and 4c-scan read keys with versions and locks, while the storage fails sometimes.
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage4/planned_requests.h"
#include "graders/stage4/planned_run.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_session.h"

namespace tinykv::grading {
namespace txn_reads {

// Each read runs twice: on a working storage, and on one that fails with this seed.
using Read = std::pair<TxnRequest, uint64_t>;

Result RunReads(const std::vector<Read>& reads, TxnModel model, const std::vector<size_t>& steps) {
  TxnSession session(std::move(model));
  for (const size_t step : steps) {
    const auto& [request, fault_seed] = reads[step];
    if (Result finding = session.Check(request)) return finding;
    const StorageFault fault = {.seed = fault_seed, .calls = session.seen().calls - 1};
    if (Result finding = session.Check(request, fault)) return finding;
  }
  return std::nullopt;
}

PlannedRun DrawReads(bool has_scans, PlannedVersions& plan) {
  PlannedRun planned;
  std::vector<Read> reads;
  for (size_t i = plan.AnyStepCount(); i > 0; --i) {
    TxnRequest request = has_scans ? DrawScan(plan) : DrawGet(plan);
    planned.steps.push_back(ToText(request));
    reads.emplace_back(std::move(request), plan.random().Next());
  }
  planned.run = std::bind_front(RunReads, std::move(reads));
  return planned;
}

// Crowd describes the many keys that follow the first three of a scan.
enum class Crowd { kNewerLocks, kBlockingLocks, kOnlyBlockingLocks, kPairs };

Result CheckSteps(Crowd crowd) {
  constexpr int kKeys = 2000;
  constexpr uint64_t kCallsMax = 300;
  const TxnModel::End put = {txn::RecordKind::kPut, At(2), At(3), "v"};
  TxnModel model;
  for (const char* key : {"a", "b", "c", "x", "y", "z"}) {
    if (crowd != Crowd::kOnlyBlockingLocks) model.keys[key].Finish(put);
  }
  for (int i = 0; i < kKeys; ++i) {
    TxnModel::Key& key = model.keys[Concat("many ", i)];
    const uint64_t start = At(crowd == Crowd::kNewerLocks ? 9 : 4);
    if (crowd == Crowd::kPairs) {
      key.Finish(put);
    } else {
      key.lock = {txn::RecordKind::kPut, start, 3000, "many 0", "v"};
    }
  }
  TxnSession session(std::move(model));
  for (const bool is_reverse : {false, true}) {
    kvrpcpb::ScanRequest request;
    request.set_version(At(5));
    request.set_limit(3);
    request.set_reverse(is_reverse);
    if (Result finding = session.Check(request)) return finding;
    if (session.seen().calls <= kCallsMax) continue;
    std::string sentence =
        Concat(ToText(request), " has called the storage ", session.seen().calls,
               " times to return three pairs, because thousands of ",
               crowd == Crowd::kPairs ? "pairs" : "locks", " follow; the limit is ", kCallsMax);
    return crowd == Crowd::kPairs ? Remark(std::move(sentence)) : Wrong(std::move(sentence));
  }
  return std::nullopt;
}

Result RunScans(uint64_t seed) {
  constexpr uint64_t kSeedsPerStepCheck = 250;
  Result finding = CheckPlannedRun(seed, {.keys_max = 5000, .txns_max = 300},
                                   std::bind_front(DrawReads, /*has_scans=*/true));
  if (seed % kSeedsPerStepCheck != 1) return finding;
  for (const Crowd crowd :
       {Crowd::kNewerLocks, Crowd::kBlockingLocks, Crowd::kOnlyBlockingLocks, Crowd::kPairs}) {
    if (!finding) finding = CheckSteps(crowd);
  }
  return finding;
}

}  // namespace txn_reads

Task ReadKey() {
  return {.id = "4b-get", .run = [](uint64_t seed) {
            return CheckPlannedRun(seed, {.keys_max = 10, .txns_max = 300},
                                   std::bind_front(txn_reads::DrawReads, /*has_scans=*/false));
          }};
}

Task ScanKeys() { return {.id = "4c-scan", .run = txn_reads::RunScans}; }

}  // namespace tinykv::grading
