#include "graders/track-engine/history.h"

#include <utility>

namespace tinykv::lsm::track {

bool History::Event::Affects(std::string_view user_key) const {
  if (type != ValueType::kDeleteRange) return user_key == key;
  return user_key >= key && IsBeforeEnd(user_key, value);
}

std::string History::Event::Text() const {
  const std::string start = Concat("at ", sequence, ": ");
  if (type == ValueType::kPut) {
    return Concat(start, "put ", ShowUserKey(key), " = ", Quote(value, 16));
  }
  if (type == ValueType::kDelete) return Concat(start, "delete ", ShowUserKey(key));
  return Concat(start, "delete [", ShowUserKey(key), ", ",
                value.empty() ? "the end" : ShowUserKey(value), ')');
}

History::Event History::DrawEvent(Random& random, SequenceNumber sequence) {
  // One key has many more versions than the others.
  Event event{.sequence = sequence, .key = random.OneIn(4) ? "b" : DrawUserKey(random)};
  if (random.OneIn(12)) {
    event.type = ValueType::kDeleteRange;
    event.value = DrawUserKey(random);
    if (event.value < event.key) std::swap(event.key, event.value);
    if (event.value == event.key) event.value.clear();
  } else if (random.OneIn(4)) {
    event.type = ValueType::kDelete;
  } else {
    event.value = DrawValue(random);
  }
  return event;
}

const History::Event* History::Last(std::string_view user_key, SequenceNumber sequence) const {
  const Event* last = nullptr;
  for (const Event& event : events) {
    const bool is_later = last == nullptr || event.sequence > last->sequence;
    if (is_later && event.sequence <= sequence && event.Affects(user_key)) last = &event;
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

}  // namespace tinykv::lsm::track
