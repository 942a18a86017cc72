#include "graders/track-engine/memtable_check.h"

#include <algorithm>
#include <map>

namespace tinykv::lsm::track {
namespace {

Result CheckGet(const MemTable& memtable, ColumnFamilyId family, const History& history,
                const std::string& key, SequenceNumber sequence) {
  // The caller uses one result for several searches.
  using Kind = LookupResult::Kind;
  LookupResult result{.kind = sequence % 2 == 0 ? Kind::kFound : Kind::kDeleted,
                      .value = "of an earlier search"};
  memtable.Get(family, LookupKey(key, sequence), &result);
  const History::Event event{
      .type = result.kind == Kind::kFound ? ValueType::kPut : ValueType::kDelete,
      .value = std::move(result.value)};
  const History::Event* found = result.kind == Kind::kAbsent ? nullptr : &event;
  const History::Event* expected = history.Last(key, sequence);
  if (IsSameOutcome(found, expected)) return {};
  return Wrong(Concat("Get() of ", ShowUserKey(key), " in column family ", family, " at ", sequence,
                      " must find ", Outcome(expected), ", but finds ", Outcome(found)));
}

}  // namespace

size_t DrawFamilies(Random& random, Shape& shape) {
  const uint64_t count = Draw(random, {.low = 1, .high = 300, .usual = 4, .rare = 8});
  shape.families = {static_cast<ColumnFamilyId>(count - 1)};
  for (uint64_t more = random.Uniform(3); more > 0; --more) {
    shape.families.push_back(static_cast<ColumnFamilyId>(Draw(random, {.high = count - 1})));
  }
  return count;
}

std::span<const History::Event> WithoutGap(std::span<const History::Event> events) {
  size_t count = 0;
  while (count < events.size() && events[count].sequence == events[0].sequence + count) ++count;
  return events.first(count);
}

WriteBatch BatchOf(std::span<const History::Event> events) {
  WriteBatch batch;
  for (const auto& [sequence, type, key, value, family] : events) {
    if (type == ValueType::kPut) batch.Put(family, key, value);
    if (type == ValueType::kDelete) batch.Delete(family, key);
    if (type == ValueType::kDeleteRange) {
      batch.DeleteRange(family, key, value.empty() ? std::nullopt : std::optional(value));
    }
  }
  if (!events.empty()) batch.set_sequence(events.front().sequence);
  return batch;
}

Result CheckReads(const MemTable& memtable, const Shape& shape, const History& history,
                  Random& random, int gets) {
  const SequenceNumber last = history.events.empty() ? 0 : history.events.back().sequence;
  if (memtable.largest_sequence() != last) {
    return Wrong(
        Concat("largest_sequence() must be ", last, ", not ", memtable.largest_sequence()));
  }
  std::map<ColumnFamilyId, History> parts;
  for (int i = 0; i < gets; ++i) {
    auto family = static_cast<ColumnFamilyId>(random.Uniform(memtable.column_families()));
    std::string key = shape.DrawKey(random);
    SequenceNumber sequence = random.OneIn(4) ? kMaxSequenceNumber : history.DrawReader(random);
    if (!history.events.empty() && !random.OneIn(8)) {
      const History::Event& event = history.events[random.Uniform(history.events.size())];
      family = event.family;
      if (random.OneIn(2)) sequence = event.sequence - random.Uniform(2);
      const bool takes_end = event.type == ValueType::kDeleteRange && random.OneIn(2);
      if (!random.OneIn(3)) key = takes_end ? event.value : event.key;
    }
    if (!parts.contains(family)) parts[family] = history.In(family);
    TKV_RETURN_IF_FOUND(CheckGet(memtable, family, parts[family], key, sequence));
  }
  CountWork("gets", gets);
  return {};
}

Result CheckIterators(const MemTable& memtable, const Shape& shape, const History& history,
                      std::span<const uint64_t> moves, Lines& done) {
  for (ColumnFamilyId family = 0; family < memtable.column_families(); ++family) {
    const bool is_used = std::ranges::count(shape.families, family) > 0;
    Entries versions = is_used ? history.In(family).Versions() : Entries();
    if (memtable.empty(family) != versions.empty()) {
      return Wrong(Concat("column family ", family, " must have ", versions.size(),
                          " entries, but empty() is ", versions.empty() ? "false" : "true"));
    }
    if (!is_used && family > 0) continue;
    Lines lines = {Concat("NewIterator() for column family ", family)};
    const auto iterator = memtable.NewIterator(family);
    const auto own = family == shape.families.front() ? moves : moves.first(moves.size() / 8);
    if (Result found = Walker(*iterator, shape, std::move(versions), lines).Walk(own)) {
      done.insert(done.end(), lines.begin(), lines.end());
      return found;
    }
  }
  return {};
}

}  // namespace tinykv::lsm::track
