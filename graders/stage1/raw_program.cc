#include "graders/stage1/raw_program.h"

#include <algorithm>
#include <array>
#include <limits>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace raw_program {

namespace gen = rc::gen;

using Call = ModelStorage::Call;

// PlannedRequest describes a request with numbers, which can shrink.
struct PlannedRequest {
  int family = 0;  // an index into kFamilies
  int key = 0;     // an index into the planned keys, kEmptyKey, or an edge after it
  uint64_t value_bytes = 0;
  int value_edge = 0;
  uint64_t limit = 0;
  bool partial_ok = false;
  int failure = 0;  // a number for FailureOf()
  int failing_call = 0;
  uint64_t good_pairs = 0;
};

struct Plan {
  RawMethod method = RawMethod::kGet;
  uint64_t key_seed = 0;
  uint64_t seed = 0;  // of the limits and the contexts; 0 gives the default limits
  PlannedWrite content = {};
  std::vector<PlannedRequest> requests = {};
  int region_end = 0;  // 0 for none, or else a key, counted from 1
  // Unless the edge is 0, scan_bytes_max lies at the size of this many pairs of the first request.
  int scan_edge = 0;
  uint64_t fitting_pairs = 0;
};

constexpr std::array<std::string_view, 9> kFamilies = {
    "", "default", "lock", "write", "writes", "Lock", "def", " ", {"lock\0", 5}};
constexpr int kEmptyKey = kPlannedKeys;
constexpr int kStatusCodes = 16;
constexpr int kRegionErrors = 5;
constexpr uint32_t kScanLimitMax = std::numeric_limits<uint32_t>::max();
constexpr size_t kLongBytes = 70'000;  // This size does not fit into 16 bits.
constexpr char kLoaded[] = "w";

// The edges 1, 2 and 3 stand for a limit, the size above it and the size below it.
uint64_t SizeAt(int edge, uint64_t limit) {
  return edge == 3 ? limit - std::min<uint64_t>(limit, 1) : limit + edge - 1;
}

// Returns OK for 0, then each code of a status, then some region errors.
absl::Status FailureOf(int number) {
  if (number <= kStatusCodes) {
    return MakeStatus(static_cast<absl::StatusCode>(number), "the storage has failed");
  }
  errorpb::Error error;
  enum Type { kBusy, kStale, kNotLeader, kOldEpoch, kOutside };
  switch (DecodeWeighted<Type>(
      number - kStatusCodes - 1,
      {{kBusy, 1}, {kStale, 1}, {kNotLeader, 1}, {kOldEpoch, 1}, {kOutside, 1}})) {
    case kBusy:
      error.mutable_server_is_busy();
      error.set_message("server is busy");
      break;
    case kStale:
      error.mutable_stale_command();
      error.set_message("stale command");
      break;
    case kNotLeader:
      error.mutable_not_leader();
      error.set_message("not leader");
      break;
    case kOldEpoch:
      error.mutable_epoch_not_match();
      error.set_message("epoch not match");
      break;
    case kOutside:
      error.mutable_key_not_in_region();
      error.set_message("key not in region");
      break;
  }
  return RegionErrorStatus(error);
}

Call FailingCall(RawMethod method, int number) {
  if (method == RawMethod::kGet) {
    return DecodeWeighted<Call>(number, {{Call::kGet, 1}, {Call::kReader, 1}});
  }
  if (method != RawMethod::kScan) return Call::kWrite;
  return DecodeWeighted<Call>(number,
                              {{Call::kIterator, 2}, {Call::kCovers, 1}, {Call::kReader, 1}});
}

kvrpcpb::Context DrawContext(Random& random) {
  const Values numbers = {.low = 1, .high = uint64_t{1} << 62};
  kvrpcpb::Context context;
  context.set_region_id(Draw(random, numbers));
  context.mutable_region_epoch()->set_version(Draw(random, numbers));
  context.mutable_region_epoch()->set_conf_ver(Draw(random, numbers));
  context.mutable_peer()->set_id(Draw(random, numbers));
  context.set_term(Draw(random, numbers));
  context.add_passed_locks(Draw(random, numbers));
  return context;
}

RawLimits DrawLimits(Random& random) {
  constexpr uint64_t kHigh = uint64_t{1} << 62;
  return {.key_bytes_max = Draw(random, {.low = 1, .high = kHigh, .usual = 400}),
          .value_bytes_max = Draw(random, {.high = kHigh, .usual = 1000}),
          .scan_bytes_max = Draw(random, {.high = kHigh, .usual = 1000})};
}

std::string RequestText(RawMethod method, const RawRequest& request) {
  const std::string place = Concat("key ", Quote(request.key, 12), " in cf ", Quote(request.cf));
  if (method == RawMethod::kGet) return "RawGet of " + place;
  if (method == RawMethod::kDelete) return "RawDelete of " + place;
  if (method == RawMethod::kPut)
    return Concat("RawPut of ", place, ", value ", ToText(request.value));
  return Concat("RawScan from ", place, " with limit ", request.limit,
                request.partial_ok ? " and partial_ok" : "");
}

// Returns a request without its context. A size stays away from a limit that takes long to reach.
RawRequest RequestOf(const Plan& plan, size_t number, const std::vector<std::string>& keys,
                     const RawLimits& limits) {
  const PlannedRequest& planned = plan.requests[number];
  RawRequest request = {.cf = std::string(kFamilies.at(planned.family)),
                        .limit = static_cast<uint32_t>(planned.limit),
                        .partial_ok = planned.partial_ok,
                        .failure = FailureOf(planned.failure),
                        .failing_call = FailingCall(plan.method, planned.failing_call),
                        .good_pairs = static_cast<int>(planned.good_pairs)};
  if (planned.key < kEmptyKey) request.key = keys[planned.key];
  if (planned.key > kEmptyKey && limits.key_bytes_max <= 128 << 10) {
    request.key = PaddedValue("", SizeAt(planned.key - kEmptyKey, limits.key_bytes_max));
  }
  if (plan.method == RawMethod::kPut) {
    const bool is_at_edge = planned.value_edge > 0 && limits.value_bytes_max <= 16 << 20;
    const uint64_t bytes =
        is_at_edge ? SizeAt(planned.value_edge, limits.value_bytes_max) : planned.value_bytes;
    request.value = PaddedValue("", bytes);
  }
  request.text = RequestText(plan.method, request);
  return request;
}

RawProgram ProgramOf(const Plan& plan) {
  Random random(plan.seed);
  const std::vector<std::string> keys = PlannedKeys(plan.key_seed, kLongBytes);
  RawProgram program = {.limits = plan.seed == 0 ? RawLimits() : DrawLimits(random)};
  Apply({plan.content, kLoaded, keys}, program.content);
  for (size_t i = 0; i < plan.requests.size(); ++i) {
    program.requests.push_back(RequestOf(plan, i, keys, program.limits));
    program.requests.back().context = DrawContext(random);
  }
  if (plan.method != RawMethod::kScan || plan.requests.empty()) return program;
  if (plan.region_end > 0) {
    const std::string& end = program.region_end.emplace(keys[plan.region_end - 1]);
    std::erase_if(program.content, [&end](const auto& pair) { return pair.first.second >= end; });
  }
  if (plan.scan_edge > 0) {
    RawPairs pairs = RequestedPairs(program.requests.front(), program.content);
    pairs.resize(std::min<uint64_t>(pairs.size(), plan.fitting_pairs));
    uint64_t bytes = 0;
    for (const auto& pair : pairs) bytes += ScanBytesOf(pair);
    if (pairs.size() > 1) program.limits.scan_bytes_max = SizeAt(plan.scan_edge, bytes);
  }
  return program;
}

std::ostream& operator<<(std::ostream& out, const Plan& plan) {
  const RawProgram program = ProgramOf(plan);
  const RawLimits& limits = program.limits;
  if (plan.seed != 0) out << "key_bytes_max is " << limits.key_bytes_max << '\n';
  if (plan.seed != 0 && plan.method == RawMethod::kPut) {
    out << "value_bytes_max is " << limits.value_bytes_max << '\n';
  }
  if (plan.method == RawMethod::kScan) out << "scan_bytes_max is " << limits.scan_bytes_max << '\n';
  if (program.content.empty()) {
    out << "the storage is empty\n";
  } else {
    out << "the storage contains the result of: "
        << ToText({plan.content, kLoaded, PlannedKeys(plan.key_seed, kLongBytes)}) << '\n';
  }
  if (program.region_end) out << "the region ends before " << ToText(program.region_end) << '\n';
  for (size_t i = 0; i < program.requests.size(); ++i) {
    const RawRequest& request = program.requests[i];
    out << i + 1 << ". " << request.text;
    if (!request.failure.ok()) out << "; " << FailureText(request);
    out << '\n';
  }
  return out;
}

// Draws a number below `count` in one of `rare` cases, and otherwise 0.
rc::Gen<int> Rarely(int count, size_t rare) {
  return gen::weightedOneOf<int>({{rare - 1, gen::just(0)}, {1, InRange(0, count)}});
}

rc::Gen<Plan> AnyPlan(RawMethod method, bool is_large) {
  using Request = PlannedRequest;
  const auto family =
      gen::weightedOneOf<int>({{8, InRange(0, 4)}, {1, InRange<int>(0, kFamilies.size())}});
  const auto key = gen::weightedOneOf<int>({{5, AnyKey()}, {1, InRange(kEmptyKey, kEmptyKey + 4)}});
  const Values pairs = {.high = 300, .usual = 4};
  const auto request = Build<Request>(
      Set(&Request::failure, Rarely(kStatusCodes + kRegionErrors + 1, 4)),
      Set(&Request::family, family), Set(&Request::key, key),
      Set(&Request::value_edge, Rarely(4, 6)),
      Set(&Request::value_bytes, Any({.high = kLongBytes, .usual = 12, .rare = 8})),
      Set(&Request::limit, Any({.high = kScanLimitMax})),
      Set(&Request::partial_ok, gen::element(false, true)),
      Set(&Request::failing_call, InRange(0, 4)), Set(&Request::good_pairs, Any(pairs)));
  const auto requests = gen::container<std::vector<Request>>(request);
  return Build<Plan>(Set(&Plan::method, gen::just(method)),
                     Set(&Plan::requests, gen::resize(is_large ? 8 : 40, requests)),
                     Set(&Plan::seed, InRange<uint64_t>(0, 100'000)),
                     Set(&Plan::key_seed, InRange<uint64_t>(0, 1000)),
                     Set(&Plan::content, AnyWrite(method == RawMethod::kScan ? 60 : 30, is_large)),
                     Set(&Plan::region_end, Rarely(kPlannedKeys + 1, 6)),
                     Set(&Plan::scan_edge, InRange(0, 4)),
                     Set(&Plan::fitting_pairs, Any({.low = 2, .high = 300, .usual = 4})));
}

// Returns a scan whose response is larger than every likely buffer or counter, and just fits.
Plan LargestScan() {
  return {.method = RawMethod::kScan,
          .content = {.modifies = {{.bytes = 20 << 20}}, .numbered_puts = 70'000},
          .requests = {{.limit = kScanLimitMax}},
          .scan_edge = 1,
          .fitting_pairs = kScanLimitMax};
}

}  // namespace raw_program

std::string FailureText(const RawRequest& request) {
  // The names are in the order of ModelStorage::Call.
  constexpr std::array<std::string_view, 5> kCalls = {"Storage::Write()", "Storage::Reader()",
                                                      "StorageReader::Get()",
                                                      "StorageReader::Covers()", "the iterator"};
  const bool is_iterator = request.failing_call == ModelStorage::Call::kIterator;
  return Concat(kCalls.at(static_cast<size_t>(request.failing_call)), " fails",
                is_iterator ? " after " + Counted(request.good_pairs, "pair") : "", " with ",
                StatusText(request.failure));
}

std::string StatusText(const absl::Status& status) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  if (!error.has_value()) return status.ToString();
  return "the region error " +
         Quote(error->has_key_not_in_region() ? "key not in region" : error->message());
}

RawPairs RequestedPairs(const RawRequest& scan, const Content& content) {
  RawPairs pairs;
  const auto family = ParseColumnFamily(scan.cf);
  if (!family.ok()) return pairs;
  for (const auto& [place, value] : content) {
    if (place.first == *family && place.second >= scan.key) pairs.emplace_back(place.second, value);
  }
  if (pairs.size() > scan.limit) pairs.resize(scan.limit);
  return pairs;
}

uint64_t ScanBytesOf(const RawPairs::value_type& pair) {
  return pair.first.size() + pair.second.size() + 32;
}

Result CheckRawProgram(uint64_t seed, RawMethod method,
                       const std::function<Result(const RawProgram&)>& run) {
  using raw_program::Plan;
  const bool is_largest = method == RawMethod::kScan && seed % 1000 == 999;
  const bool is_large = method == RawMethod::kGet && seed % 100 == 0;
  return CheckProgram<Plan>(seed,
                            is_largest ? rc::gen::just(raw_program::LargestScan())
                                       : raw_program::AnyPlan(method, is_large),
                            [&run](const Plan& plan) { return run(ProgramOf(plan)); });
}

}  // namespace tinykv::grading
