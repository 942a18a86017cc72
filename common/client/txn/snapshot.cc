#include "common/client/txn/snapshot.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "common/base/coding.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/base/tuple.h"
#include "common/client/refusal.h"
#include "common/client/txn/lock_quota.h"
#include "common/client/txn/services.h"
#include "common/client/txn/timed_operation.h"
#include "common/env/run_all.h"

namespace tinykv {
namespace {

constexpr Limit<uint32_t> kPagePairsMax = {"pairs of a page", 1024, 8};

// Returns the first key after `key`.
std::string After(std::string_view key) { return std::string(key) + '\0'; }

bool IsEmpty(const std::string& start, const std::string& end) {
  return !end.empty() && end <= start;
}

absl::Status Unpack(const kvrpcpb::ScanResponse& response,
                    std::vector<std::pair<std::string_view, std::string_view>>& pairs) {
  pairs.clear();
  for (std::string_view rest = response.packed_pairs(); !rest.empty();) {
    auto& [key, value] = pairs.emplace_back();
    if (!GetLengthPrefixed(&rest, &key) || !GetLengthPrefixed(&rest, &value)) {
      return DataLoss("a store has sent a damaged page of a scan");
    }
  }
  for (const kvrpcpb::KvPair& pair : response.pairs()) pairs.emplace_back(pair.key(), pair.value());
  return absl::OkStatus();
}

// Returns `stored` as `writes` change it, and stops soon after `limit` pairs. Both are sorted by
// `is_before`.
template <typename Views>
Views Merge(const Views& stored, const auto& writes, auto is_before, size_t limit) {
  Views merged;
  auto next = stored.begin();
  for (const auto& [key, write] : writes) {
    if (merged.size() >= limit) return merged;
    if (write.op == kvrpcpb::Op::Lock) continue;
    while (next != stored.end() && is_before(next->first, key)) merged.push_back(*next++);
    if (next != stored.end() && next->first == key) ++next;
    if (write.op == kvrpcpb::Op::Put) merged.emplace_back(key, write.value);
  }
  merged.insert(merged.end(), next, stored.end());
  return merged;
}

}  // namespace

asio::awaitable<absl::StatusOr<std::optional<std::string>>> Snapshot::Get(std::string key) const {
  if (writes_ != nullptr) {
    const auto own = writes_->find(key);
    if (own != writes_->end() && own->second.op == kvrpcpb::Op::Put) co_return own->second.value;
    if (own != writes_->end() && own->second.op == kvrpcpb::Op::Del) co_return std::nullopt;
  }
  if (reads_ != nullptr) reads_->Add(key, After(key));
  TimedOperation operation(*services_, *this);
  Services& services = operation.services();
  kvrpcpb::GetRequest request;
  request.set_key(key);
  request.set_version(timestamp_);
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto response = co_await services.cluster.Call(KeySpan(key), request);
    absl::Status result = response.status();
    if (response.ok()) {
      if (response->has_error() && request.version() == kNewestTimestamp) {
        // Only a real timestamp can tell whether a lock has expired, or make its owner commit
        // later.
        TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await services.cluster.Timestamp());
        request.set_version(now);
      } else if (response->has_error()) {
        result =
            co_await services.SettleOrPass(std::move(*response->mutable_error()), request.version(),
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
  std::map<std::string, std::string> found = TakeWritten(keys);
  TKV_CO_ASSIGN_OR_RETURN(Page pairs, co_await ReadKeys(std::move(keys)));
  for (KeyValue& pair : pairs) found[std::move(pair.key)] = std::move(pair.value);
  co_return found;
}

std::map<std::string, std::string> Snapshot::TakeWritten(std::vector<std::string>& keys) const {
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
  return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ReadKeys(
    std::vector<std::string> keys) const {
  Page found;
  kvrpcpb::Context context;
  TimedOperation operation(*services_, *this);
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
    request.set_partial_ok(true);
    for (const std::string& key : keys) request.add_keys(key);
    auto response = co_await services.cluster.Call(KeySpan(keys), std::move(request));
    absl::Status result = response.status();
    if (response.ok()) {
      const auto unread = std::min<ptrdiff_t>(response->unread_keys(), std::ssize(keys));
      // Each part of a large result gets the whole time, as the pages of a scan do.
      if (unread > 0 && unread < std::ssize(keys)) schedule = services.NewSchedule();
      keys.erase(keys.begin(), keys.end() - unread);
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
      std::rotate(keys.begin(), keys.begin() + unread, keys.end());  // The locked keys come first.
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
  co_return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ReadRange(Range range) const {
  Page found;
  Cursor cursor = {.rest = std::move(range)};
  while (cursor.rest.limit > 0) {
    TKV_CO_RETURN_IF_ERROR(co_await Advance(cursor));
    if (found.empty()) found.reserve(cursor.page.size());
    for (const auto& [key, value] : cursor.page)
      found.push_back({std::string(key), std::string(value)});
  }
  co_return found;
}

asio::awaitable<absl::StatusOr<Snapshot::Page>> Snapshot::ScanPrefix(const std::string& prefix,
                                                                     size_t limit) const {
  return Scan(prefix, tuples::EndOfPrefix(prefix), limit);
}

asio::awaitable<absl::StatusOr<Keys>> Snapshot::ScanKeys(std::string start, std::string end,
                                                         size_t limit) const {
  Keys keys;
  Range range = {
      .start = std::move(start), .end = std::move(end), .limit = limit, .key_only = true};
  Visitor add = [&keys](std::string_view key, std::string_view) { keys.emplace_back(key); };
  TKV_CO_RETURN_IF_ERROR(co_await ReadEach(std::move(range), std::move(add)));
  co_return keys;
}

asio::awaitable<absl::StatusOr<uint64_t>> Snapshot::Count(std::string start,
                                                          std::string end) const {
  uint64_t count = 0;
  Range range = {.start = std::move(start), .end = std::move(end), .key_only = true};
  Visitor add = [&count](std::string_view, std::string_view) { ++count; };
  TKV_CO_RETURN_IF_ERROR(co_await ReadEach(std::move(range), std::move(add)));
  co_return count;
}

asio::awaitable<absl::Status> Snapshot::ReadEach(Range range, Visitor visitor) const {
  Cursor cursor = {.rest = std::move(range)};
  while (cursor.rest.limit > 0) {
    TKV_CO_RETURN_IF_ERROR(co_await Advance(cursor));
    for (const auto& [key, value] : cursor.page) visitor(key, value);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Snapshot::Advance(Cursor& cursor) const {
  Range& rest = cursor.rest;
  Views& page = cursor.page;
  if (cursor.pairs_max == 0)
    cursor.pairs_max = static_cast<uint32_t>(std::min<size_t>(rest.limit, kPagePairsMax));
  TKV_CO_ASSIGN_OR_RETURN(cursor.response, co_await ReadPage(rest, cursor.pairs_max));
  TKV_CO_RETURN_IF_ERROR(Unpack(cursor.response, page));
  std::string edge = cursor.response.resume_key();
  const bool is_last = edge.empty() && page.empty();
  if (edge.empty() && !is_last) {
    edge = rest.is_reverse ? std::string(page.back().first) : After(page.back().first);
  }
  Range part = rest;
  if (!is_last && rest.is_reverse) rest.end = part.start = edge;
  if (!is_last && !rest.is_reverse) rest.start = part.end = edge;
  const size_t stored = page.size();
  if (writes_ != nullptr) AddWrites(part, page);
  // A small limit must not cost a request for each key that the transaction has deleted.
  if (page.size() < stored)
    cursor.pairs_max = std::min<uint32_t>(2 * cursor.pairs_max, kPagePairsMax);
  page.resize(std::min(page.size(), rest.limit));
  RecordScan(std::move(part), page);
  rest.limit = is_last ? 0 : rest.limit - page.size();
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> Snapshot::ReadPage(
    const Range& range, uint32_t& pairs_max) const {
  if (IsEmpty(range.start, range.end)) co_return kvrpcpb::ScanResponse();
  kvrpcpb::ScanRequest request;
  request.set_start_key(range.start);
  request.set_end_key(range.end);
  request.set_reverse(range.is_reverse);
  request.set_limit(pairs_max);
  request.set_version(timestamp_);
  request.set_accepts_packed(true);
  request.set_partial_ok(true);
  request.set_key_only(range.key_only);
  TimedOperation operation(*services_, *this);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto response = co_await services.cluster.Call(
        KeySpan(range.is_reverse ? range.end : range.start), request);
    absl::Status result = response.status();
    if (response.ok()) {
      if (std::none_of(response->pairs().begin(), response->pairs().end(),
                       std::mem_fn(&kvrpcpb::KvPair::has_error)))
        co_return response;
      // Remove the locks, and then read all pairs again.
      LockQuota quota;
      for (kvrpcpb::KvPair& pair : *response->mutable_pairs()) {
        if (!pair.has_error() || !quota.Admits(pair.error())) continue;
        result.Update(co_await services.SettleOrPass(std::move(*pair.mutable_error()), timestamp_,
                                                     schedule, *request.mutable_context()));
      }
    }
    if (MayBeTooLarge(result) && pairs_max > 1) {
      pairs_max /= 2;
      request.set_limit(pairs_max);
      continue;
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(result), schedule));
  }
}

void Snapshot::RecordScan(Range range, const Views& found) const {
  if (reads_ == nullptr) return;
  if (found.size() == range.limit) {
    if (range.is_reverse) range.start = found.back().first;
    if (!range.is_reverse) range.end = After(found.back().first);
  }
  reads_->Add(std::move(range.start), std::move(range.end));
}

void Snapshot::AddWrites(const Range& range, Views& page) const {
  if (IsEmpty(range.start, range.end)) return;
  const auto begin = writes_->lower_bound(range.start);
  const auto end = range.end.empty() ? writes_->end() : writes_->lower_bound(range.end);
  if (begin == end) return;
  const std::ranges::subrange own(begin, end);
  page = range.is_reverse ? Merge(page, own | std::views::reverse, std::greater(), range.limit)
                          : Merge(page, own, std::less(), range.limit);
}

}  // namespace tinykv
