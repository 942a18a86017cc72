// Task 1-raw-scan checks RawScan on a ModelStorage, without the student's own storage.
#include <algorithm>
#include <numeric>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage1/raw_program.h"
#include "graders/stage1/tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace raw_scan {

using Pairs = std::vector<std::pair<std::string, std::string>>;

// Returns all pairs that the request asks for.
Pairs PairsOf(const RawRequest& plan, const Content& content) {
  const auto family = FamilyOf(content, *ParseColumnFamily(FamilyNameOf(plan)));
  Pairs pairs(family.lower_bound(KeyOf(plan)), family.end());
  if (pairs.size() > plan.limit) pairs.resize(plan.limit);
  return pairs;
}

// Returns true if a response may contain the first `count` of `pairs`. RawLimits explains the 32
// bytes that are added for each pair.
bool Fits(const Pairs& pairs, size_t count) {
  const auto add = [](uint64_t bytes, const auto& pair) {
    return bytes + pair.first.size() + pair.second.size() + 32;
  };
  const auto end = pairs.begin() + static_cast<ptrdiff_t>(count);
  return count <= 1 ||
         std::accumulate(pairs.begin(), end, uint64_t{0}, add) <= kRawLimits.scan_bytes_max;
}

std::string ToText(const Pairs& pairs) {
  std::string text;
  for (const auto& [key, value] : pairs) {
    text += Concat(text.empty() ? "" : ", ", Quote(key, 12), " = ", Quote(value, 12));
  }
  return text.empty() ? "no pairs" : text;
}

// Checks that the response contains the first requested pairs, neither too many nor too few.
Result CheckResponse(const std::string& what, const Pairs& requested,
                     const kvrpcpb::RawScanResponse& response) {
  Pairs found;
  for (const auto& pair : response.kvs()) {
    if (pair.has_error())
      return Wrong(Concat(what, " set the error of a pair, although there was no error"));
    found.emplace_back(pair.key(), pair.value());
  }
  const auto wrong = [&](const auto&... why) {
    return Wrong(Concat(what, " was answered with ", ToText(found), "; ", why...));
  };
  const size_t count = found.size();
  if (count > requested.size() || !std::equal(found.begin(), found.end(), requested.begin())) {
    return wrong("the requested pairs are ", ToText(requested));
  }
  if (!Fits(requested, count)) return wrong("these pairs exceed scan_bytes_max");
  const bool is_partial = count < requested.size();
  if (is_partial && Fits(requested, count + 1)) {
    return wrong("it must also contain ", ToText({requested[count]}),
                 ", because the first pair and all others that fit are sent");
  }
  if (response.more() == is_partial) return std::nullopt;
  return Wrong(Concat(what, is_partial ? " did not set `more`, although it left out pairs within "
                                         "the limit of the request"
                                       : " set `more`, although it left out no requested pair"));
}

// Returns the call that fails if the request has a fault. If the start key is in another region,
// Covers() says so.
ModelStorage::Call FailingCall(const RawRequest& plan) {
  return plan.fault == RawRequest::Fault::kRegionError ? ModelStorage::Call::kCovers
                                                       : ModelStorage::Call::kIterator;
}

// Returns true if the handler must notice the fault. It notices that of an iterator only if it has
// to read more pairs than the iterator returns before the fault.
bool MeetsFault(const RawRequest& plan, const Pairs& pairs) {
  if (plan.fault != RawRequest::Fault::kDiskError) return plan.fault != RawRequest::Fault::kNone;
  return pairs.size() > static_cast<size_t>(plan.good_pairs);
}

Result CheckScan(RawSession& session, const RawRequest& plan) {
  const std::string what =
      Concat("RawScan from key ", Quote(KeyOf(plan), 12), " in cf ", Quote(FamilyNameOf(plan)),
             " with limit ", plan.limit, plan.partial_ok ? " and partial_ok" : "");
  auto request = NewRequest<kvrpcpb::RawScanRequest>(plan);
  request.set_start_key(KeyOf(plan));
  request.set_limit(plan.limit);
  request.set_partial_ok(plan.partial_ok);
  const auto response = session.Serve(plan, FailingCall(plan), session.handlers().RawScan(request));
  if (!response.has_value()) return Stuck(Concat(what, " is never answered"));
  const bool known_family = ParseColumnFamily(FamilyNameOf(plan)).ok();
  const std::string error = known_family ? "" : "there is no such column family";
  if (!known_family) return session.Check(what, plan, error, response->status());

  const Pairs pairs = PairsOf(plan, session.content());
  const bool too_large = !Fits(pairs, pairs.size());
  if (too_large && !plan.partial_ok && plan.fault == RawRequest::Fault::kNone) {
    if (response->status().code() == absl::StatusCode::kResourceExhausted) return std::nullopt;
    return Wrong(Concat(what, " was answered with ", response->status().ToString(),
                        "; the pairs exceed scan_bytes_max, so the answer to a client without "
                        "partial_ok must be kResourceExhausted"));
  }
  if (!too_large && response->status().code() == absl::StatusCode::kResourceExhausted) {
    return Wrong(Concat(what, " was answered with ", response->status().ToString(),
                        "; the requested pairs fit into scan_bytes_max (",
                        kRawLimits.scan_bytes_max,
                        "), or there is only one, and the first pair is always sent"));
  }
  // If there is a fault and the response is too large, the handler may notice either of them first.
  if (plan.fault != RawRequest::Fault::kNone && (too_large || !MeetsFault(plan, pairs))) {
    return std::nullopt;
  }
  if (Result finding = session.Check(what, plan, "", response->status())) return finding;
  if (!response->ok()) return std::nullopt;
  return CheckResponse(what, pairs, **response);
}

Result Run(const RawProgram& program) {
  RawSession session(program);
  for (const RawRequest& plan : program.requests) {
    if (Result finding = CheckScan(session, plan)) return finding;
  }
  return std::nullopt;
}

// Returns a scan of two pairs. Consecutive seeds give all sizes up to beyond the limit.
RawProgram TwoPairs(uint64_t seed) {
  const int padding = static_cast<int>(seed % kRawLimits.scan_bytes_max);
  return {.method = "RawScan",
          .content = {{{.key = 0}, {.key = 1, .padding = padding}}},
          .requests = {{.limit = 2, .partial_ok = true}}};
}

Result RunSeed(uint64_t seed) {
  if (Result finding = CheckProgram<RawProgram>(seed, rc::gen::just(TwoPairs(seed)), Run)) {
    return finding;
  }
  return CheckProgram<RawProgram>(seed, AnyRawProgram("RawScan"), Run);
}

}  // namespace raw_scan

Task RawScan() { return {.id = "1-raw-scan", .run = raw_scan::RunSeed}; }

}  // namespace tinykv::grading
