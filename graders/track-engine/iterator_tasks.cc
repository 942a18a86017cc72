// This program has the tasks of part e4: merging, what a reader sees, and what no reader sees.
#include <algorithm>
#include <array>

#include "graders/track-engine/rewrite.h"
#include "lsm/db/db_iterator.h"
#include "lsm/db/garbage_filter.h"
#include "lsm/table/merging_iterator.h"

namespace tinykv::lsm::track {
namespace {

// RelocatingInput is a ListIterator whose key() is in another place after each move, even if the
// key stays the same. Like a memtable, it may leave the bytes of the old key as they are.
class RelocatingInput final : public Iterator {
 public:
  RelocatingInput(Entries sorted, Source& source, bool keeps_old_key)
      : list_(std::move(sorted), source), keeps_old_key_(keeps_old_key) {}

  bool Valid() const override { return list_.Valid(); }
  void SeekToFirst() override { Move({IteratorStep::kSeekToFirst, ""}); }
  void SeekToLast() override { Move({IteratorStep::kSeekToLast, ""}); }
  void Seek(std::string_view target) override { Move({IteratorStep::kSeek, std::string(target)}); }
  void SeekForPrev(std::string_view target) override {
    Move({IteratorStep::kSeekForPrev, std::string(target)});
  }
  void Next() override { Move({IteratorStep::kNext, ""}); }
  void Prev() override { Move({IteratorStep::kPrev, ""}); }
  std::string_view key() const override {
    if (!Valid()) return list_.key();  // This reports the wrong call.
    return keys_[place_];
  }
  std::string_view value() const override { return list_.value(); }
  absl::Status status() const override { return list_.status(); }

 private:
  void Move(const IteratorStep& step) {
    Take<Iterator>(step, list_);
    if (!keeps_old_key_) Overwrite(keys_[place_]);
    place_ = 1 - place_;
    if (Valid()) keys_[place_] = list_.key();
  }

  ListIterator list_;
  const bool keeps_old_key_;
  std::array<std::string, 2> keys_;
  size_t place_ = 0;
};

// Most inputs are plain, because they are faster.
std::unique_ptr<Iterator> DrawInput(Random& random, Entries sorted, Source& source) {
  if (!random.OneIn(4)) return std::make_unique<ListIterator>(std::move(sorted), source);
  return std::make_unique<RelocatingInput>(std::move(sorted), source, random.OneIn(2));
}

Source DrawSource(Random& random, uint64_t moves, Lines& done) {
  if (random.OneIn(2)) return {};
  done.push_back("some moves of an input may fail");
  return {.faults = CallFaults(random.Next(), moves), .error = DrawError(random)};
}

Result CheckEmptyIterator(Random& random) {
  using enum IteratorStep::Kind;
  const absl::Status status = random.OneIn(2) ? absl::OkStatus() : DrawError(random);
  const auto empty = NewEmptyIterator(status);
  for (const auto kind : {kSeek, kSeekToFirst, kSeekForPrev, kSeekToLast, kSeek}) {
    if (empty->Valid() || empty->status() != status) {
      return Wrong("the result of NewEmptyIterator() must stay invalid, and keep its status");
    }
    Take({kind, EncodeInternalKey({"key", 1})}, *empty);
  }
  return {};
}

Result CheckMerge(const Script& script, Lines& done) {
  Random setup(script.setup);
  TKV_RETURN_IF_FOUND(CheckEmptyIterator(setup));
  const Shape shape(setup);
  std::vector<std::vector<uint64_t>> numbers(Draw(setup, {.high = 300, .usual = 8, .rare = 12}));
  // Each seek moves all children, so many children get few moves.
  const auto moves = AtMost(1500 / (numbers.size() + 1), script.moves);
  Source source = DrawSource(setup, (1 + moves.size()) * (1 + numbers.size()) / 2, done);
  for (const uint64_t number : script.data) {
    if (numbers.empty()) break;
    numbers[number % 8 == 0 ? numbers.size() - 1 : number / 8 % numbers.size()].push_back(number);
  }
  Entries all;
  std::vector<std::unique_ptr<Iterator>> children;
  Shape of_child = shape;
  for (const std::vector<uint64_t>& own : numbers) {
    if (!own.empty()) done.push_back(Concat("child ", children.size(), ':'));
    Entries entries = Sorted(DrawEntries(of_child, own, done));
    if (!own.empty()) of_child.burst = 1;
    all.insert(all.end(), entries.begin(), entries.end());
    children.push_back(DrawInput(setup, std::move(entries), source));
  }
  const auto merged = NewMergingIterator(std::move(children));
  TKV_RETURN_IF_FOUND(
      Walker(*merged, shape, Sorted(all), done, {.source = &source, .reports_all_errors = true})
          .Walk(moves));
  source = {};
  const bool forward = !setup.OneIn(3);
  forward ? merged->SeekToFirst() : merged->SeekToLast();
  while (merged->Valid()) forward ? merged->Next() : merged->Prev();
  if (source.moves <= 2 * (all.size() + numbers.size())) return {};
  const std::string sentence = Concat(
      forward ? "a scan of " : "a backward scan of ", all.size(), " entries moves the children ",
      source.moves, " times; only a change of direction needs to move all of them");
  return forward ? Wrong(sentence) : Remark(sentence);
}

DBIteratorOptions DrawReadOptions(Random& random, const Shape& shape, const History& history,
                                  Lines& done) {
  DBIteratorOptions options;
  options.sequence = random.OneIn(4) ? kMaxSequenceNumber : history.DrawReader(random);
  for (auto* bound : {&options.lower_bound, &options.upper_bound}) {
    if (random.OneIn(3)) *bound = random.OneIn(8) ? "" : shape.DrawKey(random);
  }
  done.push_back(Concat("a reader at ", options.sequence, " of the keys in [",
                        options.lower_bound ? ShowUserKey(*options.lower_bound) : "the start", ", ",
                        options.upper_bound ? ShowUserKey(*options.upper_bound) : "the end", ')'));
  std::vector<std::vector<RangeTombstone>> lists(random.Between(1, 5));
  for (const RangeTombstone& tombstone : history.Tombstones()) {
    lists[random.Uniform(lists.size())].push_back(tombstone);
  }
  for (const std::vector<RangeTombstone>& list : lists) {
    if (!list.empty()) options.tombstones.push_back(std::make_shared<FragmentedTombstones>(list));
  }
  return options;
}

// The visible version of one of three keys is malformed: its type is unknown, or it is too short.
// If the key has many versions, the iterator may reach that one with a seek.
Result CheckMalformedKey(Random& random, Lines& done) {
  const SequenceNumber count = random.OneIn(4) ? random.Between(2, 50) : 1;
  const SequenceNumber sequence = random.Between(1, count);
  Entries versions = {{EncodeInternalKey({"a", 1}), "A"}};
  for (SequenceNumber at = count; at > 0; --at) {
    versions.push_back({EncodeInternalKey({"b", at}), "B"});
  }
  versions.push_back({EncodeInternalKey({"c", 1}), "C"});
  const std::string visible = EncodeInternalKey({"b", sequence});
  Source source{.replaced = visible, .malformed = visible};
  source.malformed[1] = static_cast<char>(random.Between(3, 255));
  if (random.OneIn(2)) source.malformed.resize(random.Between(1, kInternalKeyTrailerBytes - 1));
  const auto iterator =
      NewDBIterator(std::make_unique<ListIterator>(versions, source), {.sequence = sequence});
  const bool forward = random.OneIn(2);
  done = {Concat("the input has a@1, ", Counted(count, "version"), " of b, and c@1"),
          Concat("it returns ", Quote(source.malformed), " instead of b@", sequence),
          Concat("a reader at ", sequence, " scans ", forward ? "forwards" : "backwards")};
  forward ? iterator->SeekToFirst() : iterator->SeekToLast();
  if (iterator->Valid()) forward ? iterator->Next() : iterator->Prev();
  if (iterator->Valid()) return Wrong("a scan must end at a malformed internal key");
  TKV_RETURN_IF_FOUND(ExpectError(iterator->status(), absl::StatusCode::kDataLoss,
                                  "the input has a malformed internal key"));
  source.replaced.clear();
  using enum IteratorStep::Kind;
  const std::array seeks = {kSeekToFirst, kSeekToLast, kSeek, kSeekForPrev};
  done.push_back("the key is repaired, and the iterator seeks again");
  Take({seeks[random.Uniform(seeks.size())], "b"}, *iterator);
  if (iterator->Valid() && iterator->status().ok()) return {};
  return Wrong("a seek must forget the errors before it");
}

// ManyVersions is a reader at `sequence` of the keys a to e, which have the versions 1 to `count`.
// The keys b and d are deleted, by deletions or by range deletes. REQUIRES: range deletes come with
// a `sequence` above `count`.
struct ManyVersions {
  ManyVersions(Random& random, SequenceNumber count, SequenceNumber sequence, bool has_ranges) {
    const SequenceNumber newest = std::min(sequence, count);
    Entries versions;
    for (const std::string key : {"a", "b", "c", "d", "e"}) {
      const bool is_deleted = key == "b" || key == "d";
      for (SequenceNumber at = count; at > 0; --at) {
        const bool deletes = is_deleted && !has_ranges && at == newest;
        const ValueType type = deletes ? ValueType::kDelete : ValueType::kPut;
        versions.push_back({EncodeInternalKey({key, at, type}), at == newest ? "seen" : ""});
      }
      if (!is_deleted && sequence > 0) visible.push_back({key, "seen"});
    }
    DBIteratorOptions options{.sequence = sequence};
    if (has_ranges) {
      options.tombstones = {std::make_shared<FragmentedTombstones>(
          std::vector<RangeTombstone>{{"b", "c", sequence}, {"d", "e", sequence}})};
    }
    iterator = NewDBIterator(DrawInput(random, std::move(versions), source), options);
  }

  Source source;
  Entries visible;
  std::unique_ptr<Iterator> iterator;
};

// The moves that skip versions are rare, so one scan is repeated with errors at different moves.
Result CheckErrorsWhileSkipping(Random& random, const Shape& shape, Lines& done) {
  const SequenceNumber count = random.Between(20, 80);
  const SequenceNumber sequence = random.Between(1, count);
  ManyVersions input(random, count, sequence, /*has_ranges=*/false);
  input.source.error = DrawError(random);
  Walker walker(*input.iterator, shape, input.visible, done,
                {.user_keys = true, .source = &input.source});
  uint64_t moves = 0;
  for (int attempt = 0; attempt < 40; ++attempt) {
    done = {Concat("the keys a to e have the versions 1 to ", count, "; b and d are deleted at ",
                   sequence, ", which is the reader's sequence number")};
    TKV_RETURN_IF_FOUND(walker.Walk({}));
    if (attempt == 0) moves = input.source.moves;
    input.source.faults = CallFaults(random.Next(), moves);
  }
  return {};
}

Result CheckVisible(const Script& script, Lines& done) {
  Random setup(script.setup);
  const Shape shape(setup, /*burst_max=*/150);
  const History history = History::Of(shape, script.data, {.has_zeros = true}, done);
  Source source = DrawSource(setup, 4 * script.moves.size() + script.data.size(), done);
  DBIteratorOptions options = DrawReadOptions(setup, shape, history, done);
  Entries visible;
  for (const std::string& key : history.Keys()) {
    if (key < options.lower_bound || (options.upper_bound && key >= options.upper_bound)) continue;
    const History::Event* last = history.Last(key, options.sequence);
    if (last != nullptr && last->type == ValueType::kPut) visible.push_back({key, last->value});
  }
  options.pinned = std::make_shared<int>();
  const std::weak_ptr<const void> pinned = options.pinned;
  bool was_unpinned_early = false;
  source.on_destruction = [&] { was_unpinned_early = pinned.expired(); };
  auto iterator = NewDBIterator(DrawInput(setup, history.Versions(), source), std::move(options));
  TKV_RETURN_IF_FOUND(
      Walker(*iterator, shape, visible, done, {.user_keys = true, .source = &source})
          .Walk(script.moves));
  if (pinned.expired()) return Wrong("the iterator must keep `pinned`, or its data may be freed");
  iterator.reset();
  if (!pinned.expired()) return Wrong("a destroyed iterator must release `pinned`");
  if (was_unpinned_early) {
    TKV_RETURN_IF_FOUND(Remark("`pinned` should outlive `versions`, whose data it keeps alive"));
  }
  if (script.setup % 12 == 0) return CheckErrorsWhileSkipping(setup, shape, done);
  return CheckMalformedKey(setup, done);
}

Result CheckSkippingAt(Random& random, SequenceNumber sequence, bool has_ranges,
                       const Shape& shape) {
  constexpr SequenceNumber kVersions = 4000;
  constexpr uint64_t kMovesMax = 1000;
  ManyVersions input(random, kVersions, sequence, has_ranges);
  const Source& source = input.source;
  Lines done;
  TKV_RETURN_IF_FOUND(
      Walker(*input.iterator, shape, input.visible, done, {.user_keys = true}).Walk({}));
  tinykv::grading::NoteForReport(Concat(source.moves, " moves of the input"));
  CountWork("scans", 2);
  if (source.moves <= kMovesMax) return {};
  return Wrong(Concat("five keys have the versions 1 to ", kVersions,
                      has_ranges ? ", and range deletes hide two" : "", ". A scan at ", sequence,
                      " in both directions moves the input ", source.moves, " times; at most ",
                      kMovesMax, " are allowed"));
}

Result CheckSkipping(uint64_t seed) {
  Random random(seed);
  const Shape shape(random);
  TKV_RETURN_IF_FOUND(CheckSkippingAt(random, 0, /*has_ranges=*/false, shape));
  TKV_RETURN_IF_FOUND(CheckSkippingAt(random, 5000, /*has_ranges=*/true, shape));
  return CheckSkippingAt(random, 2000, /*has_ranges=*/false, shape);
}

// Checks the answers of the filter for a version that it has kept.
Result CheckKept(const Rewrite& all, const History::Event& kept, const GarbageFilter& filter) {
  TKV_RETURN_IF_FOUND(all.CheckIsSeen(kept));
  TKV_RETURN_IF_FOUND(all.CheckHidesSomething(kept));
  const ParsedInternalKey key{kept.key, kept.sequence, kept.type};
  const auto what = [&] { return Concat('"', kept.Text(), '"'); };
  if (filter.IsInSnapshot() != (all.FirstReader(kept.sequence) != kMaxSequenceNumber)) {
    return Wrong(Concat("IsInSnapshot() is wrong for ", what()));
  }
  const auto has_range = [&](const History& history) {
    return std::ranges::any_of(history.events, [&](const History::Event& event) {
      return event.type == ValueType::kDeleteRange && event.Affects(kept.key);
    });
  };
  const bool is_at_bottom = all.IsAtBottom(kept);
  if (filter.HidesNothing(key) && !is_at_bottom) {
    // A deletion would hide a value if some older reader sees one.
    const bool hides_value = std::ranges::any_of(all.snapshots, [&](SequenceNumber snapshot) {
      const History::Event* last = all.before.Last(kept.key, snapshot);
      return snapshot < kept.sequence && last != nullptr && last->type == ValueType::kPut;
    });
    if (hides_value || !all.NothingBelow(kept)) {
      return Wrong(Concat("HidesNothing() must be false for ", what()));
    }
  }
  if (is_at_bottom && !filter.HidesNothing(key) && !has_range(all.after)) {
    return Wrong(Concat("HidesNothing() must be true for ", what()));
  }
  if (filter.NeedsNoSequence(key)) {
    if (kept.type == ValueType::kPut && is_at_bottom) return {};
    return Wrong(Concat(what(), " needs its sequence number; see rule 5"));
  }
  if (!is_at_bottom || has_range(all.before)) return {};
  return Wrong(Concat("every reader sees ", what(), ", and it hides nothing; see rule 5"));
}

Result CheckNeededTombstones(Rewrite& all, const GarbageFilter& filter) {
  const auto event_of = [](const RangeTombstone& range) {
    return History::Event{range.sequence, ValueType::kDeleteRange, std::string(range.begin),
                          std::string(range.end)};
  };
  const auto needed = filter.NeededTombstones(
      [&](const RangeTombstone& range) { return all.NothingBelow(event_of(range)); });
  for (size_t i = 0; i < needed.size(); ++i) {
    if (i > 0 && !ComesBefore(SmallestOf(needed[i - 1]), SmallestOf(needed[i]))) {
      return Wrong("NeededTombstones() must be in key order, and newest first for equal ranges");
    }
    const History::Event& kept = all.after.events.emplace_back(event_of(needed[i]));
    TKV_RETURN_IF_FOUND(all.CheckIsSeen(kept));
    TKV_RETURN_IF_FOUND(all.CheckHidesSomething(kept));
  }
  return {};
}

Result CheckGarbage(const Script& script, Lines& done) {
  Random setup(script.setup);
  const Shape shape(setup, /*burst_max=*/40);
  Rewrite all{.before = History::Of(shape, script.data, {.has_zeros = true}, done)};
  all.snapshots = DrawSnapshots(setup, all.before, done);
  all.knows_below = !setup.OneIn(6);
  all.DrawBelow(setup, shape, done);
  const FragmentedTombstones tombstones(all.before.Tombstones());
  GarbageFilter::NothingBelow nothing_below;
  if (all.knows_below) {
    nothing_below = [&](std::string_view key) { return !all.below.contains(std::string(key)); };
  }
  const bool has_list = !tombstones.empty() || setup.OneIn(2);
  GarbageFilter filter(all.snapshots, nothing_below, has_list ? &tombstones : nullptr);
  TKV_RETURN_IF_FOUND(CheckNeededTombstones(all, filter));
  std::string buffer;  // as in an iterator, the next key overwrites the last one
  for (const ModelEntry& version : all.before.Versions()) {
    Overwrite(buffer);
    buffer = version.key;
    ParsedInternalKey key;
    TKV_CHECK(ParseInternalKey(buffer, &key));
    if (filter.IsGarbage(key)) continue;
    History::Event kept{key.sequence, key.type, std::string(key.user_key), version.value};
    TKV_RETURN_IF_FOUND(CheckKept(all, kept, filter));
    if (filter.NeedsNoSequence(key)) kept.sequence = 0;
    all.after.events.push_back(std::move(kept));
  }
  return all.CheckReaders(shape);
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
