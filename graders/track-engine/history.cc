#include "graders/track-engine/history.h"

#include <utility>

namespace tinykv::lsm::track {

bool History::Event::Affects(std::string_view user_key) const {
  if (type != ValueType::kDeleteRange) return user_key == key;
  return user_key >= key && IsBeforeEnd(user_key, value);
}

std::string History::Event::Text() const {
  const std::string start =
      Concat(family == 0 ? "" : Concat("column family ", family, ", "), "at ", sequence, ": ");
  if (type == ValueType::kPut) {
    return Concat(start, "put ", ShowUserKey(key), " = ", Quote(value, 16));
  }
  if (type == ValueType::kDelete) return Concat(start, "delete ", ShowUserKey(key));
  return Concat(start, "delete [", ShowUserKey(key), ", ",
                value.empty() ? "the end" : ShowUserKey(value), ')');
}

History History::Of(const Shape& shape, std::span<const uint64_t> numbers, const Rules& rules,
                    Lines& done) {
  History history;
  SequenceNumber last = shape.origin;
  for (size_t index = 0; index < numbers.size(); ++index) {
    Random random(numbers[index]);
    if (rules.has_gaps) last += Draw(random, {.high = uint64_t{1} << 33, .usual = 0, .rare = 24});
    const std::vector<std::string> keys = shape.DrawWrittenKeys(random, index, numbers.size());
    Event event{.sequence = ++last, .key = keys.front()};
    event.family = shape.families[random.Uniform(shape.families.size())];
    if (keys.size() == 1 && random.OneIn(12)) {
      event.type = ValueType::kDeleteRange;
      event.value = shape.DrawKey(random);
      if (event.value < event.key) std::swap(event.key, event.value);
      if (event.value == event.key) event.value.clear();
    } else if (random.OneIn(4)) {
      event.type = ValueType::kDelete;
    } else {
      event.value = shape.DrawValue(random);
      if (rules.has_zeros && random.OneIn(2) && history.Last(event.key, last) == nullptr) {
        event.sequence = 0;
      }
    }
    done.push_back(event.Text());
    history.events.push_back(event);
    if (keys.size() > 1) done.push_back(Concat("and ", keys.size() - 1, " puts of similar keys"));
    for (size_t i = 1; i < keys.size(); ++i) {
      history.events.push_back({++last, ValueType::kPut, keys[i], Concat(i), event.family});
    }
  }
  return history;
}

History History::In(ColumnFamilyId family) const {
  History part;
  for (const Event& event : events) {
    if (event.family == family) part.events.push_back(event);
  }
  return part;
}

SequenceNumber History::DrawReader(Random& random) const {
  if (events.empty() || random.OneIn(8)) return Draw(random, {.high = kNumberMax, .rare = 2});
  const SequenceNumber sequence = events[random.Uniform(events.size())].sequence;
  return sequence > 0 && random.OneIn(2) ? sequence - 1 : sequence;
}

const History::Event* History::Last(std::string_view user_key, SequenceNumber sequence) const {
  const Event* last = nullptr;
  const Event* const first = events.data();
  for (size_t i = events.size(); i > 0; --i) {
    const Event* event = first + i - 1;
    const bool is_later = last == nullptr || event->sequence > last->sequence;
    if (is_later && event->sequence <= sequence && event->Affects(user_key)) last = event;
  }
  return last;
}

std::set<std::string> History::Keys() const {
  std::set<std::string> keys;
  for (const Event& event : events) {
    keys.insert(event.key);
    if (event.type == ValueType::kDeleteRange) keys.insert(event.value);
  }
  return keys;
}

Entries History::Versions() const {
  Entries versions;
  for (const Event& event : events) {
    if (event.type == ValueType::kDeleteRange) continue;
    versions.push_back({EncodeInternalKey({event.key, event.sequence, event.type}), event.value});
  }
  return Sorted(std::move(versions));
}

std::vector<RangeTombstone> History::Tombstones() const {
  std::vector<RangeTombstone> tombstones;
  for (const Event& event : events) {
    if (event.type == ValueType::kDeleteRange) {
      tombstones.push_back({event.key, event.value, event.sequence});
    }
  }
  return tombstones;
}

std::string Outcome(const History::Event* event) {
  if (event == nullptr) return "nothing";
  if (event->type != ValueType::kPut) return "deleted";
  return Concat(Quote(event->value, 16), " (", Counted(event->value.size(), "byte"), ')');
}

bool IsSameOutcome(const History::Event* a, const History::Event* b) {
  if (a == nullptr || b == nullptr) return a == b;
  const bool is_value = a->type == ValueType::kPut;
  return is_value == (b->type == ValueType::kPut) && (!is_value || a->value == b->value);
}

}  // namespace tinykv::lsm::track
