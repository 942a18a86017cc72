#include "common/client/txn/snapshot.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/lock_quota.h"
#include "common/client/txn/services.h"
#include "common/client/txn/timed_operation.h"
#include "common/env/run_all.h"

namespace tinykv {
namespace {

constexpr Limit<uint32_t> kPagePairsMax = {"pairs of a page", 1024, 8};

// Returns the first key after `key`.
std::string After(const std::string& key) { return key + '\0'; }

bool IsEmpty(const std::string& start, const std::string& end) {
  return !end.empty() && end <= start;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<std::string>>> Snapshot::Get(std::string key) const {
  if (writes_ != nullptr) {
    const auto own = writes_->find(key);
    if (own != writes_->end() && own->second.op == kvrpcpb::Op::Put) co_return own->second.value;
    if (own != writes_->end() && own->second.op == kvrpcpb::Op::Del) co_return std::nullopt;
  }
  if (reads_ != nullptr) reads_->Add(key, After(key));
  kvrpcpb::GetRequest request;
  request.set_key(key);
  request.set_version(timestamp_);
  TimedOperation operation(*services_);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto response = co_await services.cluster.Call(KeySpan(key), request);
    absl::Status result = response.status();
    if (response.ok()) {
      if (response->has_error()) {
        result = co_await services.SettleOrPass(std::move(*response->mutable_error()), timestamp_,
                                                schedule, *request.mutable_context());
      } else if (response->not_found()) {
        co_return std::nullopt;
      } else {
        co_return std::move(*response->mutable_value());
      }
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
}

asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> Snapshot::GetMany(
    std::vector<std::string> keys) const {
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::map<std::string, std::string> found;
  if (writes_ != nullptr) {
    std::erase_if(keys, [&](const std::string& key) {
      const auto own = writes_->find(key);
      if (own == writes_->end() || own->second.op == kvrpcpb::Op::Lock) return false;
      if (own->second.op == kvrpcpb::Op::Put) found[key] = own->second.value;
      return true;
    });
  }
  if (reads_ != nullptr) {
    for (const std::string& key : keys) reads_->Add(key, After(key));
  }
  TKV_CO_ASSIGN_OR_RETURN(Page pairs, co_await ReadKeys(std::move(keys)));
  for (KeyValue& pair : pairs) found[std::move(pair.key)] = std::move(pair.value);
  co_return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ReadKeys(
    std::vector<std::string> keys) const {
  Page found;
  kvrpcpb::Context context;
  TimedOperation operation(*services_);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (!keys.empty()) {
    std::vector<Keys> groups = services.cluster.GroupByRegion(keys);
    if (groups.size() > 1) {
      std::vector<asio::awaitable<absl::StatusOr<Page>>> parts;
      for (Keys& group : groups) parts.push_back(ReadKeys(std::move(group)));
      for (absl::StatusOr<Page>& part : co_await RunAll(std::move(parts))) {
        TKV_CO_RETURN_IF_ERROR(part.status());
        std::move(part->begin(), part->end(), std::back_inserter(found));
      }
      co_return found;
    }
    kvrpcpb::BatchGetRequest request;
    if (!context.passed_locks().empty()) *request.mutable_context() = context;
    request.set_version(timestamp_);
    for (const std::string& key : keys) request.add_keys(key);
    auto response = co_await services.cluster.Call(KeySpan(keys), std::move(request));
    absl::Status result = response.status();
    if (response.ok()) {
      keys.clear();
      LockQuota quota;
      for (kvrpcpb::KvPair& pair : *response->mutable_pairs()) {
        if (pair.has_error()) {
          keys.push_back(pair.error().locked().key());  // Read it again.
          if (!quota.Admits(pair.error())) continue;
          result.Update(co_await services.SettleOrPass(std::move(*pair.mutable_error()), timestamp_,
                                                       schedule, context));
        } else {
          found.push_back({std::move(*pair.mutable_key()), std::move(*pair.mutable_value())});
        }
      }
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
  co_return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ReadRange(Range range) const {
  const Range whole = range;
  std::vector<KeyValue> found;
  auto pairs_max = static_cast<uint32_t>(std::min<size_t>(range.limit, kPagePairsMax));
  while (found.size() < range.limit) {
    TKV_CO_ASSIGN_OR_RETURN(Page page, co_await ReadPage(range, pairs_max));
    const bool is_last = page.empty();
    std::string next;
    if (!is_last) next = range.is_reverse ? page.back().key : After(page.back().key);
    if (writes_ != nullptr) {
      Range part = range;
      if (!is_last) (range.is_reverse ? part.start : part.end) = next;
      AddWrites(part, page);
    }
    if (found.empty()) {
      found = std::move(page);
    } else {
      found.insert(found.end(), std::move_iterator(page.begin()), std::move_iterator(page.end()));
    }
    if (is_last) break;
    (range.is_reverse ? range.end : range.start) = std::move(next);
  }
  if (found.size() > range.limit) found.resize(range.limit);
  RecordScan(whole, found);
  co_return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ReadPage(const Range& range,
                                                                   uint32_t& pairs_max) const {
  if (IsEmpty(range.start, range.end)) co_return Page();
  kvrpcpb::ScanRequest request;
  request.set_start_key(range.start);
  request.set_end_key(range.end);
  request.set_reverse(range.is_reverse);
  request.set_limit(pairs_max);
  request.set_version(timestamp_);
  TimedOperation operation(*services_);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto response = co_await services.cluster.Call(
        KeySpan(range.is_reverse ? range.end : range.start), request);
    absl::Status result = response.status();
    if (response.ok()) {
      Page page;
      page.reserve(response->pairs_size());
      LockQuota quota;
      for (kvrpcpb::KvPair& pair : *response->mutable_pairs()) {
        if (pair.has_error()) {
          if (!quota.Admits(pair.error())) continue;
          result.Update(co_await services.SettleOrPass(std::move(*pair.mutable_error()), timestamp_,
                                                       schedule, *request.mutable_context()));
        } else {
          page.push_back({std::move(*pair.mutable_key()), std::move(*pair.mutable_value())});
        }
      }
      // If there were no locks, this is the result. Otherwise, read all pairs again.
      if (std::cmp_equal(page.size(), response->pairs_size())) co_return page;
    }
    // The page may be too large for a message or for the store. Older stores do not say this.
    if ((absl::IsResourceExhausted(result) || absl::IsUnknown(result)) && pairs_max > 1) {
      pairs_max /= 2;
      request.set_limit(pairs_max);
      continue;
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
}

void Snapshot::RecordScan(Range range, const Page& found) const {
  if (reads_ == nullptr || range.limit == 0) return;
  if (found.size() == range.limit) {
    if (range.is_reverse) range.start = found.back().key;
    if (!range.is_reverse) range.end = After(found.back().key);
  }
  reads_->Add(std::move(range.start), std::move(range.end));
}

void Snapshot::AddWrites(const Range& range, Page& page) const {
  if (IsEmpty(range.start, range.end)) return;
  const auto begin = writes_->lower_bound(range.start);
  const auto end = range.end.empty() ? writes_->end() : writes_->lower_bound(range.end);
  if (begin == end) return;
  std::map<std::string, std::string> pairs;
  for (KeyValue& pair : page) pairs.emplace(std::move(pair.key), std::move(pair.value));
  for (auto write = begin; write != end; ++write) {
    if (write->second.op == kvrpcpb::Op::Put) pairs[write->first] = write->second.value;
    if (write->second.op == kvrpcpb::Op::Del) pairs.erase(write->first);
  }
  page.clear();
  for (auto& [key, value] : pairs) page.push_back({key, std::move(value)});
  if (range.is_reverse) std::reverse(page.begin(), page.end());
}

}  // namespace tinykv
