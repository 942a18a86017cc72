#include "tests/simulation/clients/tikv_reader.h"

#include <algorithm>
#include <utility>

#include "common/client/txn/txn_status.h"
#include "graders/task/values.h"

namespace tinykv::simulation {
namespace {

// Returns the first error of a scan, or null.
const lockpb::KeyError* FirstErrorOf(const lockpb::ScanResponse& page) {
  if (page.has_failure()) return &page.failure();
  const auto locked = std::ranges::find_if(page.pairs(), &lockpb::KvPair::has_error);
  return locked == page.pairs().end() ? nullptr : &locked->error();
}

}  // namespace

template <typename Request>
Request TikvReader::NewRequest() const {
  Request request;
  request.set_version(reading_.timestamp);
  request.mutable_context()->MergeFromString(reading_.passed.SerializeAsString());
  return request;
}

absl::StatusOr<TxnClient::Value> TikvReader::Get(const std::string& key) {
  while (true) {
    auto request = NewRequest<lockpb::GetRequest>();
    request.set_key(key);
    request.set_need_commit_ts(random_.OneIn(4));
    TKV_ASSIGN_OR_RETURN(auto got, regions_.Ask<lockpb::GetResponse>(key, "KvGet", request));
    if (got.has_error()) {
      TKV_RETURN_IF_ERROR(Settle(got.error()));
      continue;
    }
    if (got.not_found()) return TxnClient::Value();
    if (request.need_commit_ts()) CheckCommit(key, got.value(), got.commit_ts());
    return got.value();
  }
}

absl::StatusOr<Pairs> TikvReader::GetMany(std::vector<std::string> keys) {
  Pairs pairs;
  while (!keys.empty()) {
    TKV_ASSIGN_OR_RETURN(const auto route, regions_.Find(keys.front()));
    auto request = NewRequest<lockpb::BatchGetRequest>();
    request.set_need_commit_ts(random_.OneIn(4));
    std::vector<std::string> others;
    for (const std::string& key : keys) {
      const bool is_inside = route.start <= key && (route.end.empty() || key < route.end);
      is_inside ? request.add_keys(key) : others.push_back(key);
    }
    TKV_ASSIGN_OR_RETURN(const auto got,
                         regions_.Send<lockpb::BatchGetResponse>(route, "KvBatchGet", request));
    auto asked = request.keys().begin();
    for (const lockpb::KvPair& pair : got.pairs()) {
      if (pair.has_error()) {
        TKV_RETURN_IF_ERROR(Settle(pair.error()));
        others.push_back(pair.key());
        continue;
      }
      asked = std::find(asked, request.keys().end(), pair.key());
      if (asked == request.keys().end() || !pairs.emplace(pair.key(), pair.value()).second) {
        Found("KvBatchGet has returned ", Quote(pair.key()), " out of the order of its request");
      }
      if (request.need_commit_ts()) CheckCommit(pair.key(), pair.value(), pair.commit_ts());
    }
    keys = std::move(others);
  }
  return pairs;
}

absl::StatusOr<std::vector<KeyValue>> TikvReader::Scan(TxnClient::Range range) {
  std::vector<KeyValue> pairs;
  while (range.start < range.end && range.limit > 0) TKV_RETURN_IF_ERROR(ReadPage(range, pairs));
  return pairs;
}

absl::Status TikvReader::Settle(const lockpb::KeyError& error) {
  if (!error.has_locked()) return Conflict("", error.ShortDebugString());
  TKV_ASSIGN_OR_RETURN(const uint64_t now, now_());
  return resolver_.Settle(error.locked(), now, &reading_);
}

// A value begins with the start timestamp of its transaction.
void TikvReader::CheckCommit(const std::string& key, const std::string& value,
                             uint64_t commit) const {
  if (commit > std::strtoull(value.c_str(), nullptr, 10) && commit <= reading_.timestamp) return;
  Found("a read of ", Quote(key), " at ", reading_.timestamp, " tells the commit timestamp ",
        commit, " for the value ", Quote(value));
}

absl::Status TikvReader::ReadPage(TxnClient::Range& rest, std::vector<KeyValue>& pairs) {
  TKV_ASSIGN_OR_RETURN(auto route, regions_.Find(rest.start));
  while (rest.is_reverse && route.Clip(rest.end) != rest.end) {
    TKV_ASSIGN_OR_RETURN(route, regions_.Find(std::string(route.end)));
  }
  auto request = NewRequest<lockpb::ScanRequest>();
  // The store must stop at the bound of its region.
  request.set_start_key(rest.is_reverse ? rest.end : rest.start);
  request.set_end_key(rest.is_reverse ? rest.start : rest.end);
  request.set_reverse(rest.is_reverse);
  const uint64_t page_pairs = grading::Draw(random_, {.low = 1, .high = UINT32_MAX, .usual = 16});
  request.set_limit(std::min(rest.limit, page_pairs));
  TKV_ASSIGN_OR_RETURN(auto page, regions_.Send<lockpb::ScanResponse>(route, "KvScan", request));
  if (const lockpb::KeyError* error = FirstErrorOf(page)) return Settle(*error);
  if (std::cmp_greater(page.pairs_size(), request.limit())) {
    Found("KvScan has returned ", page.pairs_size(), " pairs for the limit ", request.limit());
  }
  if (random_.OneIn(3)) CheckThinnerPage(route, request, page);
  for (const lockpb::KvPair& pair : page.pairs()) pairs.push_back({pair.key(), pair.value()});
  rest.limit -= page.pairs_size();
  const bool is_full = std::cmp_equal(page.pairs_size(), request.limit());
  if (rest.is_reverse) {
    rest.end = is_full ? pairs.back().key : route.start;
  } else {
    rest.start = is_full ? pairs.back().key + '\0' : route.Clip(rest.end);
  }
  return absl::OkStatus();
}

void TikvReader::CheckThinnerPage(const TikvRegions::Route& route, lockpb::ScanRequest request,
                                  const lockpb::ScanResponse& page) {
  request.set_key_only(random_.OneIn(2));
  request.set_sample_step(random_.Uniform(4));
  const uint32_t step = std::max(request.sample_step(), 1U);
  request.set_limit((uint64_t{request.limit()} + step - 1) / step);
  lockpb::ScanResponse expected;
  for (int i = 0; i < page.pairs_size(); i += static_cast<int>(step)) {
    lockpb::KvPair& pair = *expected.add_pairs() = page.pairs(i);
    if (request.key_only()) pair.clear_value();
  }
  const auto got = regions_.Send<lockpb::ScanResponse>(route, "KvScan", request);
  if (!got.ok() || FirstErrorOf(*got) != nullptr) return;
  if (got->SerializeAsString() == expected.SerializeAsString()) return;
  Found("KvScan {", request.ShortDebugString(), "} has returned {", got->ShortDebugString(),
        "} instead of {", expected.ShortDebugString(), '}');
}

}  // namespace tinykv::simulation
