// This program has the tasks of part e4: merging, what a reader sees, and what no reader sees.
#include <algorithm>
#include <map>

#include "graders/track-engine/history.h"
#include "lsm/db/db_iterator.h"
#include "lsm/db/garbage_filter.h"
#include "lsm/table/merging_iterator.h"

namespace tinykv::lsm::track {
namespace {

Source DrawSource(Random& random, Lines& done) {
  Source source;
  if (!random.OneIn(3)) return source;
  source.fails_every = random.Between(5, 60);
  done.push_back(Concat("one of ", source.fails_every, " moves of an input fails"));
  return source;
}

Result CheckEmptyIterator() {
  for (const absl::Status& status : {absl::OkStatus(), DataLoss("a damaged table")}) {
    const auto empty = NewEmptyIterator(status);
    empty->SeekToFirst();
    if (empty->Valid() || empty->status() != status) {
      return Wrong("the result of NewEmptyIterator() must stay invalid, and keep its status");
    }
  }
  return {};
}

Result CheckMerge(const Script& script, Lines& done) {
  TKV_RETURN_IF_FOUND(CheckEmptyIterator());
  Random setup(script.setup);
  Source source = DrawSource(setup, done);
  std::vector<std::vector<uint64_t>> numbers(setup.Uniform(9));
  for (const uint64_t number : script.data) {
    if (!numbers.empty()) numbers[number % numbers.size()].push_back(number);
  }
  Entries all;
  std::vector<std::unique_ptr<Iterator>> children;
  for (const std::vector<uint64_t>& of_child : numbers) {
    done.push_back(Concat("child ", children.size(), ':'));
    const Entries entries = Sorted(DrawEntries(of_child, done));
    all.insert(all.end(), entries.begin(), entries.end());
    children.push_back(std::make_unique<ListIterator>(entries, source));
  }
  const auto merged = NewMergingIterator(std::move(children));
  TKV_RETURN_IF_FOUND(Walk(*merged, Sorted(all), script.moves, done, {.source = &source}));
  source = {};
  for (merged->SeekToFirst(); merged->Valid();) merged->Next();
  if (source.moves <= 2 * (all.size() + numbers.size())) return {};
  return Wrong(Concat("a scan of ", all.size(), " entries moves the children ", source.moves,
                      " times; only a change of direction needs to move all of them"));
}

// In a real database, the oldest values often have the sequence number 0.
History DrawHistory(const Script& script, bool with_zero, Lines& done) {
  History history;
  for (const uint64_t number : script.data) {
    Random random(number);
    History::Event event = History::DrawEvent(random, history.events.size() + 1);
    const bool is_first = history.Last(event.key, kMaxSequenceNumber) == nullptr;
    if (with_zero && is_first && event.type == ValueType::kPut && random.OneIn(2))
      event.sequence = 0;
    done.push_back(event.Text());
    history.events.push_back(std::move(event));
  }
  return history;
}

Result CheckVisible(const Script& script, Lines& done) {
  Random setup(script.setup);
  const History history = DrawHistory(script, /*with_zero=*/true, done);
  Source source = DrawSource(setup, done);
  DBIteratorOptions options;
  options.sequence = history.events.size() * (setup.OneIn(3) ? 100 : setup.Uniform(101)) / 100;
  if (setup.OneIn(3)) options.lower_bound = DrawUserKey(setup);
  if (setup.OneIn(3)) options.upper_bound = DrawUserKey(setup);
  done.push_back(Concat("a reader at ", options.sequence, " of the keys in [",
                        options.lower_bound ? ShowUserKey(*options.lower_bound) : "the start", ", ",
                        options.upper_bound ? ShowUserKey(*options.upper_bound) : "the end", ')'));
  for (const RangeTombstone& tombstone : history.Tombstones()) {
    options.tombstones.push_back(std::make_shared<FragmentedTombstones>(std::vector{tombstone}));
  }
  Entries visible;
  for (const std::string& key : history.Keys()) {
    const History::Event* last = history.Last(key, options.sequence);
    if (key < options.lower_bound || (options.upper_bound && key >= options.upper_bound)) continue;
    if (last != nullptr && last->type == ValueType::kPut) visible.push_back({key, last->value});
  }
  options.pinned = std::make_shared<int>();
  const std::weak_ptr<const void> pinned = options.pinned;
  const auto iterator =
      NewDBIterator(std::make_unique<ListIterator>(history.Versions(), source), std::move(options));
  if (pinned.expired()) return Wrong("the iterator must keep `pinned`, or its data may be freed");
  return Walk(*iterator, visible, script.moves, done, {.user_keys = true, .source = &source});
}

// Each key has thousands of versions, half of them too new. Every second key is deleted.
Result CheckSkipping(uint64_t /*seed*/) {
  constexpr SequenceNumber kVersions = 4000;
  constexpr uint64_t kMovesMax = 1000;
  Entries versions;
  Entries visible;
  for (const std::string key : {"a", "b", "c", "d", "e"}) {
    const bool is_deleted = key == "b" || key == "d";
    for (SequenceNumber sequence = kVersions; sequence > 0; --sequence) {
      const bool deletes = is_deleted && sequence == kVersions / 2;
      const ValueType type = deletes ? ValueType::kDelete : ValueType::kPut;
      versions.push_back(
          {EncodeInternalKey({key, sequence, type}), deletes ? "" : Concat(sequence)});
    }
    if (!is_deleted) visible.push_back({key, Concat(kVersions / 2)});
  }
  Source source;
  Lines done;
  const auto iterator =
      NewDBIterator(std::make_unique<ListIterator>(versions, source), {.sequence = kVersions / 2});
  TKV_RETURN_IF_FOUND(Walk(*iterator, visible, {}, done, {.user_keys = true}));
  tinykv::grading::NoteForReport(Concat(source.moves, " moves of the input"));
  if (source.moves <= kMovesMax) return {};
  return Wrong(Concat("five keys have ", kVersions, " versions each. A scan in both directions ",
                      "moves the input ", source.moves, " times; at most ", kMovesMax,
                      " are allowed"));
}

// Compacted is the input and the output of a compaction.
struct Compacted {
  History before;
  History after;
  std::vector<SequenceNumber> snapshots;
  std::set<std::string> below;  // keys that have an older value in a deeper level
  bool knows_below = true;

  bool NothingBelow(const History::Event& event) const {
    return knows_below &&
           std::ranges::none_of(below, [&](auto& key) { return event.Affects(key); });
  }
  // Returns the oldest reader that sees what was written at `sequence`.
  SequenceNumber FirstReader(SequenceNumber sequence) const {
    for (const SequenceNumber snapshot : snapshots) {
      if (snapshot >= sequence) return snapshot;
    }
    return kMaxSequenceNumber;
  }
  bool IsSeenByAll(SequenceNumber sequence) const {
    return FirstReader(sequence) == FirstReader(0);
  }
  std::string Read(const History& history, const std::string& key, SequenceNumber reader) const {
    const History::Event* last = history.Last(key, reader);
    if (last == nullptr && below.contains(key)) return "the value in the deeper level";
    return Outcome(last != nullptr && last->type == ValueType::kPut ? last : nullptr);
  }
};

// Checks a version that the filter has kept.
Result CheckKept(const Compacted& all, const History::Event& kept, const GarbageFilter& filter) {
  const ParsedInternalKey key{kept.key, kept.sequence, kept.type};
  const SequenceNumber reader = all.FirstReader(kept.sequence);
  const bool hides_nothing = all.IsSeenByAll(kept.sequence) && all.NothingBelow(kept);
  const std::string what = Concat('"', kept.Text(), '"');
  if (all.before.Last(kept.key, reader)->sequence != kept.sequence) {
    return Wrong(Concat("no reader sees ", what, ", so it is garbage"));
  }
  if (hides_nothing && kept.type == ValueType::kDelete) {
    return Wrong(Concat(what, " hides nothing from any reader, so it is garbage"));
  }
  if (filter.IsInSnapshot() != (reader != kMaxSequenceNumber)) {
    return Wrong(Concat("IsInSnapshot() is wrong for ", what));
  }
  const bool has_older = std::ranges::any_of(all.after.events, [&](const History::Event& event) {
    return event.type == ValueType::kDeleteRange && event.Affects(kept.key);
  });
  const bool is_covered = std::ranges::any_of(all.before.events, [&](const History::Event& event) {
    return event.type == ValueType::kDeleteRange && event.Affects(kept.key);
  });
  const bool may_hide = !all.NothingBelow(kept) ||
                        all.Read(all.before, kept.key, all.FirstReader(0)) != Outcome(nullptr);
  if (filter.HidesNothing(key) ? !hides_nothing && may_hide : hides_nothing && !has_older) {
    return Wrong(Concat("HidesNothing() is wrong for ", what));
  }
  if (hides_nothing && !is_covered && !filter.NeedsNoSequence(key)) {
    return Wrong(Concat("every reader sees ", what, ", and it hides nothing; see rule 5"));
  }
  return {};
}

Result CheckKeptTombstone(const Compacted& all, const History::Event& kept) {
  const bool has_newer = std::ranges::any_of(all.before.events, [&](const History::Event& event) {
    return event.type == ValueType::kDeleteRange && event.Affects(kept.key) &&
           event.sequence > kept.sequence && event.sequence <= all.FirstReader(kept.sequence);
  });
  if (!has_newer && !(all.IsSeenByAll(kept.sequence) && all.NothingBelow(kept))) return {};
  return Wrong(Concat("no reader needs \"", kept.Text(), "\"; see rule 4"));
}

Result RunFilter(Compacted& all) {
  const FragmentedTombstones tombstones(all.before.Tombstones());
  GarbageFilter::NothingBelow nothing_below;
  if (all.knows_below) {
    nothing_below = [&](std::string_view key) { return !all.below.contains(std::string(key)); };
  }
  GarbageFilter filter(all.snapshots, nothing_below, tombstones.empty() ? nullptr : &tombstones);
  const auto event_of = [](const RangeTombstone& range) {
    return History::Event{range.sequence, ValueType::kDeleteRange, std::string(range.begin),
                          std::string(range.end)};
  };
  const auto needed = filter.NeededTombstones(
      [&](const RangeTombstone& range) { return all.NothingBelow(event_of(range)); });
  if (!std::ranges::is_sorted(needed, ComesBefore, SmallestOf)) {
    return Wrong("NeededTombstones() must be in key order, and newest first for equal ranges");
  }
  for (const RangeTombstone& range : needed) {
    TKV_RETURN_IF_FOUND(CheckKeptTombstone(all, all.after.events.emplace_back(event_of(range))));
  }
  std::string buffer;  // as in an iterator, the next key overwrites the last one
  for (const ModelEntry& version : all.before.Versions()) {
    buffer = version.key;
    ParsedInternalKey key;
    TKV_CHECK(ParseInternalKey(buffer, &key));
    if (filter.IsGarbage(key)) continue;
    History::Event kept{key.sequence, key.type, std::string(key.user_key), version.value};
    TKV_RETURN_IF_FOUND(CheckKept(all, kept, filter));
    if (filter.NeedsNoSequence(key)) {
      if (kept.type != ValueType::kPut || !all.NothingBelow(kept)) {
        return Wrong(Concat('"', kept.Text(), "\" needs its sequence number; see rule 5"));
      }
      kept.sequence = 0;
    }
    all.after.events.push_back(std::move(kept));
  }
  return {};
}

Result CheckGarbage(const Script& script, Lines& done) {
  Compacted all;
  all.before = DrawHistory(script, /*with_zero=*/false, done);
  Random setup(script.setup);
  for (uint64_t count = setup.Uniform(4); count > 0; --count) {
    all.snapshots.push_back(script.data.size() * setup.Uniform(101) / 100);
    done.push_back(Concat("a snapshot at ", all.snapshots.back()));
  }
  std::ranges::sort(all.snapshots);
  for (uint64_t count = setup.Uniform(4); count > 0; --count) {
    const std::string key = *all.below.insert(DrawUserKey(setup)).first;
    done.push_back(Concat("a deeper level has a value of ", ShowUserKey(key)));
  }
  all.knows_below = !setup.OneIn(6);
  if (!all.knows_below) done.push_back("the filter does not know the deeper levels");
  TKV_RETURN_IF_FOUND(RunFilter(all));
  std::set<std::string> keys = all.before.Keys();
  keys.insert(all.below.begin(), all.below.end());
  std::vector<SequenceNumber> readers = all.snapshots;
  readers.push_back(kMaxSequenceNumber);
  for (const SequenceNumber reader : readers) {
    for (const std::string& key : keys) {
      const std::string before = all.Read(all.before, key, reader);
      const std::string after = all.Read(all.after, key, reader);
      if (before == after) continue;
      return Wrong(
          Concat("for ", ShowUserKey(key), ", ",
                 reader == kMaxSequenceNumber ? "a new reader" : Concat("snapshot ", reader),
                 " finds ", before, " before the compaction, but ", after, " after it"));
    }
  }
  return {};
}

std::vector<Task> Tasks() {
  return {ScriptedTask("e4-merge", CheckMerge),
          ScriptedTask("e4-visible", CheckVisible),
          {"e4-skip", CheckSkipping},
          ScriptedTask("e4-garbage", CheckGarbage)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
