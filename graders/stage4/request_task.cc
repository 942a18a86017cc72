// Tasks 4b-requests and 4c-requests send random requests of transactions that use the same keys.
// Sometimes the storage fails, or the region lacks a key.
#include <string>
#include <utility>
#include <vector>

#include "graders/stage4/planned_requests.h"
#include "graders/stage4/planned_run.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_session.h"

namespace tinykv::grading {
namespace txn_requests {

// These ttls overflow in a timestamp, in a signed number, and in a sum.
Result CheckHugeTtls() {
  for (const uint64_t ttl_ms : {MillisecondsOf(kLatest) + 1, kLatest / 2 + 1, kLatest}) {
    for (const bool is_locked : {true, false}) {
      TxnModel model;
      if (is_locked) model.keys["k"].lock = {txn::RecordKind::kDelete, At(10), ttl_ms, "k"};
      kvrpcpb::CheckTxnStatusRequest request;
      request.set_primary_key("k");
      request.set_lock_ts(At(10));
      request.set_current_ts(At(20));
      request.set_met_lock_ttl(ttl_ms);
      Result finding = TxnSession(std::move(model)).Check(request);
      if (!finding) continue;
      return finding->verdict == Verdict::kWrong ? Remark(finding->sentence) : finding;
    }
  }
  return std::nullopt;
}

Task TaskOf(std::string id, bool has_all_requests, const PlanSizes& sizes) {
  const auto draw = [has_all_requests](PlannedVersions& plan) {
    PlannedRun planned;
    auto drawn = DrawRequests(plan, has_all_requests);
    for (const auto& [request, fault] : drawn) {
      planned.steps.push_back(ToText(request) + ToText(fault));
    }
    planned.run = [requests = std::move(drawn)](TxnModel model, const std::vector<size_t>& steps) {
      TxnSession session(std::move(model));
      for (const size_t step : steps) {
        Result finding = session.Check(requests[step].first, requests[step].second);
        if (finding) return finding;
      }
      return Result();
    };
    return planned;
  };
  return {.id = std::move(id), .run = [draw, sizes, has_all_requests](uint64_t seed) {
            // Thousands of keys take long, so they are rare. Hundreds can be more common.
            constexpr PlanSizes kHundredsOfKeys = {.keys_max = 300, .txns_max = 10, .rare = 1};
            Result finding = CheckPlannedRun(seed, seed % 16 == 0 ? kHundredsOfKeys : sizes, draw);
            return finding || !has_all_requests || seed % 250 != 1 ? finding : CheckHugeTtls();
          }};
}

}  // namespace txn_requests

Task WriteRequests() {
  return txn_requests::TaskOf("4b-requests", false,
                              {.keys_max = 4200, .txns_max = 1100, .rare = 60});
}

Task AllRequests() {
  return txn_requests::TaskOf("4c-requests", true,
                              {.keys_max = 4200, .txns_max = 1100, .rare = 20});
}

}  // namespace tinykv::grading
