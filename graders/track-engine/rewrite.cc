#include "graders/track-engine/rewrite.h"

#include <algorithm>

namespace tinykv::lsm::track {

std::vector<SequenceNumber> DrawSnapshots(Random& random, const History& history, Lines& done) {
  std::vector<SequenceNumber> snapshots(Draw(random, {.high = 300, .usual = 4, .rare = 6}));
  // Many snapshots lie close together, or each event would have a layer of its own.
  const SequenceNumber crowded = history.DrawReader(random);
  for (size_t i = 0; i < snapshots.size(); ++i) {
    snapshots[i] = i < 12 ? history.DrawReader(random) : crowded + random.Uniform(3);
    if (i < 12) done.push_back(Concat("a snapshot at ", snapshots[i]));
  }
  if (snapshots.size() > 12) {
    done.push_back(Concat(snapshots.size() - 12, " snapshots at ", crowded, " to ", crowded + 2));
  }
  std::ranges::sort(snapshots);
  return snapshots;
}

void Rewrite::DrawBelow(Random& random, const Shape& shape, Lines& done) {
  if (!knows_below) {
    done.push_back("the deeper levels are unknown");
    below = before.Keys();
    return;
  }
  for (uint64_t count = random.Uniform(5); count > 0; --count) {
    const std::string& key = *below.insert(shape.DrawKey(random)).first;
    done.push_back(Concat("older data has a value of ", ShowUserKey(key)));
  }
}

bool Rewrite::NothingBelow(const History::Event& event) const {
  return knows_below && std::ranges::none_of(below, [&](auto& key) { return event.Affects(key); });
}

SequenceNumber Rewrite::FirstReader(SequenceNumber sequence) const {
  const SequenceNumber* const end = snapshots.data() + snapshots.size();
  for (const SequenceNumber* snapshot = snapshots.data(); snapshot != end; ++snapshot) {
    if (*snapshot >= sequence) return *snapshot;
  }
  return kMaxSequenceNumber;
}

bool Rewrite::IsAtBottom(const History::Event& event) const {
  return FirstReader(event.sequence) == FirstReader(0) && NothingBelow(event);
}

Result Rewrite::CheckIsSeen(const History::Event& kept) const {
  const SequenceNumber reader = FirstReader(kept.sequence);
  const bool is_range = kept.type == ValueType::kDeleteRange;
  for (const History::Event& event : before.events) {
    if (event.sequence <= kept.sequence || event.sequence > reader || !event.Affects(kept.key) ||
        (is_range && event.type != ValueType::kDeleteRange)) {
      continue;
    }
    return Wrong(Concat("no reader sees \"", kept.Text(), "\", so it is garbage"));
  }
  return {};
}

Result Rewrite::CheckHidesSomething(const History::Event& kept) const {
  if (kept.type == ValueType::kPut || !IsAtBottom(kept)) return {};
  return Wrong(Concat('"', kept.Text(), "\" hides nothing from any reader, so it is garbage"));
}

Result Rewrite::CheckReaders(const Shape& shape) const {
  std::set<SequenceNumber> readers(snapshots.begin(), snapshots.end());
  readers.insert(kMaxSequenceNumber);
  std::set<std::string> keys = before.Keys();
  keys.merge(after.Keys());
  keys.insert(shape.keys.begin(), shape.keys.end());
  const History::Event older{.value = "the value of the older data"};
  const History::Event deleted{.type = ValueType::kDelete};
  for (const std::string& key : keys) {
    for (const SequenceNumber reader : readers) {
      const auto read = [&](const History& history) {
        const History::Event* last = history.Last(key, reader);
        return last != nullptr ? last : below.contains(key) ? &older : &deleted;
      };
      if (IsSameOutcome(read(before), read(after))) continue;
      return Wrong(Concat(
          "for ", ShowUserKey(key), ", ",
          reader == kMaxSequenceNumber ? "a new reader" : Concat("snapshot ", reader), " finds ",
          Outcome(read(before)), " in the input, but ", Outcome(read(after)), " in the output"));
    }
  }
  CountWork("reads", keys.size() * readers.size());
  CountWork("dropped versions",
            before.events.size() - std::min(before.events.size(), after.events.size()));
  return {};
}

}  // namespace tinykv::lsm::track
