#include "tests/simulation/clients/raw_map.h"

#include <algorithm>

namespace tinykv::simulation {
namespace {

// The clocks of two stores differ by less.
constexpr Duration kStoreClockError = std::chrono::milliseconds(400);

}  // namespace

void RawMap::Put(ColumnFamily family, const KeyValue& pair, std::chrono::seconds ttl) {
  Entry& entry = entries_[{family, pair.key}] = {.value = pair.value};
  if (ttl.count() == 0) return;
  entry.earliest_end = began_ + ttl - kStoreClockError;
  entry.latest_end = cluster_.Now() + ttl + kStoreClockError;
}

void RawMap::Delete(const RawSpan& span) {
  entries_.erase(entries_.lower_bound({span.family, span.start}),
                 entries_.lower_bound({span.family, span.end}));
}

void RawMap::CheckPairs(Read read, const std::vector<KeyValue>& pairs) const {
  RawSpan& span = read.span;
  const std::string what = Concat(read.name, " of ", NameOf(span.family), " from ",
                                  Quote(span.start), " to ", Quote(span.end));
  if (pairs.size() > read.limit) Found(what, " returns more than ", read.limit, " pairs");
  std::map<std::string, Entry> missing = EntriesIn(span);
  // The span shrinks to the keys after the last pair.
  for (const auto& [key, value] : pairs) {
    if (!span.Contains(key)) Found(what, " returns ", Quote(key), " out of its range or order");
    read.is_reverse ? span.end = key : span.start = key + '\0';
    if (IsInDoubt({span.family, key})) continue;
    const auto entry = missing.extract(key);
    if (entry.empty()) Found(what, " returns ", Quote(key), ", which is deleted or has expired");
    const std::string expected = read.has_values ? entry.mapped().value : "";
    if (value == expected) continue;
    Found(what, " returns ", Quote(value), " for ", Quote(key), " instead of ", Quote(expected));
  }
  for (const auto& [key, entry] : missing) {
    if (pairs.size() == read.limit && span.Contains(key)) continue;
    if (cluster_.Now() < entry.earliest_end) Found(what, " misses ", Quote(key));
  }
}

void RawMap::CheckTtl(const RawSpan& key, std::optional<std::chrono::seconds> ttl) const {
  const Read read = {.name = "RawGetKeyTTL", .span = key, .has_values = false};
  CheckPairs(read, std::vector<KeyValue>(ttl ? 1 : 0, {key.start, ""}));
  if (!ttl || IsInDoubt(key)) return;
  const Entry& entry = entries_.at({key.family, key.start});
  const bool is_right = entry.latest_end == Duration::max()
                            ? ttl->count() == 0
                            : ttl->count() > 0 && cluster_.Now() + *ttl >= entry.earliest_end &&
                                  began_ + *ttl - std::chrono::seconds(1) <= entry.latest_end;
  if (!is_right) Found(Quote(key.start), " has the wrong time to live of ", ttl->count(), " s");
}

std::optional<std::vector<KeyValue>> RawMap::CertainPairs(const RawSpan& span) const {
  if (IsInDoubt(span)) return std::nullopt;
  std::vector<KeyValue> pairs;
  for (const auto& [key, entry] : EntriesIn(span)) {
    if (cluster_.Now() >= entry.earliest_end) return std::nullopt;
    pairs.push_back({key, entry.value});
  }
  return pairs;
}

bool RawMap::IsInDoubt(const RawSpan& span) const {
  return std::ranges::any_of(doubts_, [&](const RawSpan& doubt) {
    return doubt.family == span.family && doubt.start < span.end && span.start < doubt.end;
  });
}

std::map<std::string, RawMap::Entry> RawMap::EntriesIn(const RawSpan& span) const {
  std::map<std::string, Entry> found;
  for (const auto& [name, entry] : entries_) {
    const auto& [family, key] = name;
    if (family != span.family || !span.Contains(key) || entry.latest_end < began_) continue;
    if (!IsInDoubt({family, key})) found[key] = entry;
  }
  return found;
}

}  // namespace tinykv::simulation
