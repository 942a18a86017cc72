// This program has the tasks of part e1: the skip list and the memtable.
#include <algorithm>
#include <array>
#include <tuple>

#include "graders/track-engine/list_threads.h"
#include "graders/track-engine/memtable_check.h"

namespace tinykv::lsm::track {
namespace {

constexpr uint64_t kLargestBurst = 1500;

// Inserts copies of the entries, and overwrites these copies afterwards.
void InsertCopies(SkipList& list, Entries entries) {
  std::vector<SkipList::Entry> parsed;
  for (const ModelEntry& entry : entries) {
    parsed.push_back({{}, entry.value});
    TKV_CHECK(ParseInternalKey(entry.key, &parsed.back().key));
  }
  list.Insert(parsed);
  for (ModelEntry& entry : entries) {
    Overwrite(entry.key);
    Overwrite(entry.value);
  }
}

// One cursor moves between the insertions, so it must see the entries that come after its seek.
Result CheckList(const Script& script, Lines& done) {
  Random random(script.setup);
  const Shape shape(random, kLargestBurst);
  Entries entries = DrawEntries(shape, script.data, done);
  if (random.OneIn(4)) {
    done.push_back("the entries are sorted");
    entries = Sorted(std::move(entries));
  }
  Arena arena;
  SkipList list(arena);
  SkipList::Cursor cursor(list);
  AsIterator iterator(cursor);
  Walker walker(iterator, shape, {}, done);
  SkipList::Cursor finder(list);
  std::vector<std::tuple<const ModelEntry*, std::string_view, std::string_view>> views;
  std::span<const uint64_t> moves = script.moves;
  Entries sorted;
  uint64_t bytes = 0;
  while (true) {
    if (list.empty() != sorted.empty()) return Wrong("empty() must tell whether there are entries");
    const size_t steps = std::min<size_t>(moves.size(), random.Uniform(6));
    TKV_RETURN_IF_FOUND(walker.Move(moves.first(steps)));
    moves = moves.subspan(steps);
    const size_t rest = entries.size() - sorted.size();
    if (rest == 0) break;
    const ModelEntry* first = &entries[sorted.size()];
    const Entries batch(first, first + Draw(random, {.high = rest, .usual = 12 + rest / 2}));
    done.push_back(Concat("Insert() of the next ", batch.size(), " entries"));
    InsertCopies(list, batch);
    for (const ModelEntry& entry : batch) bytes += entry.key.size() + entry.value.size();
    const Entries added = Sorted(batch);
    const auto middle = sorted.insert(sorted.end(), added.begin(), added.end());
    std::ranges::inplace_merge(sorted, middle, ComesBefore, &ModelEntry::key);
    walker.Replace(sorted);
    if (batch.empty()) continue;
    finder.Seek(first->key);
    if (!finder.Valid()) return Wrong("Seek() does not find the entry that was just inserted");
    views.emplace_back(first, finder.key(), finder.value());
  }
  if (arena.bytes_used() < bytes) {
    return Wrong(Concat("the entries have ", bytes, " bytes, but the arena has ",
                        arena.bytes_used(),
                        "; the engine would not notice that its memtable is full"));
  }
  TKV_RETURN_IF_FOUND(walker.Walk(moves));
  for (const auto& [entry, key, value] : views) {
    if (key == entry->key && value == entry->value) continue;
    return Wrong(Concat("the views of key() and value() for ", ShowInternalKey(entry->key),
                        " have changed, but they must be valid as long as the arena"));
  }
  CountWork("entries", entries.size());
  return {};
}

// The user key is the number in ten digits, so keys are in the order of their numbers.
std::string NumberedKey(uint64_t number) { return Concat(1'000'000'000 + number); }

// The first quarter of the numbers descends, the last one ascends, and the others are shuffled.
std::vector<uint64_t> MixedNumbers(uint64_t count, uint64_t seed) {
  std::vector<uint64_t> numbers;
  for (uint64_t i = count / 4; i < count / 4 * 3; ++i) numbers.push_back(i);
  Random(seed).Shuffle(numbers);
  for (uint64_t i = count / 4; i > 0; --i) numbers.push_back(i - 1);
  for (uint64_t i = count / 4 * 3; i < count; ++i) numbers.push_back(i);
  return numbers;
}

// Inserts an entry for each number, some alone and some in batches.
void InsertNumbers(SkipList& list, std::span<const uint64_t> numbers, Random& random) {
  std::array<std::string, 64> keys;
  std::vector<SkipList::Entry> batch;
  while (!numbers.empty()) {
    const uint64_t most = std::min(keys.size(), numbers.size());
    batch.resize(Draw(random, {.low = 1, .high = most, .usual = 1, .rare = 16}));
    for (size_t i = 0; i < batch.size(); ++i) {
      keys[i] = NumberedKey(numbers[i]);
      batch[i] = {{keys[i], 1}, ""};
    }
    list.Insert(batch);
    numbers = numbers.subspan(batch.size());
  }
}

// If one of the operations takes linear time, this task needs hours.
Result CheckLargeList(uint64_t seed) {
  constexpr uint64_t kCount = 200'000;
  Arena arena;
  SkipList list(arena);
  const std::vector<uint64_t> numbers = MixedNumbers(kCount, seed);
  Random random(seed);
  InsertNumbers(list, numbers, random);
  SkipList::Cursor cursor(list);
  uint64_t searches = 0;
  for (size_t i = 0; i < numbers.size(); i += 2) {
    if (numbers[i] == 0) continue;
    const std::string key = NumberedKey(numbers[i]);
    const std::string target = EncodeInternalKey({key, 1});
    cursor.SeekToLast();
    cursor.Seek(target);
    if (cursor.Valid()) cursor.Prev();
    const bool is_before = cursor.Valid() && UserKeyOf(cursor.key()) == NumberedKey(numbers[i] - 1);
    cursor.SeekForPrev(target);
    if (!is_before || !cursor.Valid() || cursor.key() != target) {
      return Wrong(Concat("in a list of ", kCount, " entries, Seek() with Prev(), or ",
                          "SeekForPrev(), misses its entry near ", key));
    }
    ++searches;
  }
  CountWork("searches", searches);
  const std::string value = DrawBytes(random, kHugeBytes);
  list.Insert({"", 1}, value);
  cursor.SeekToFirst();
  if (cursor.Valid() && cursor.value() == value) return {};
  return Wrong(Concat("the list does not return a value of ", value.size(), " bytes"));
}

Result CheckMemTable(const Script& script, Lines& done) {
  Random random(script.setup);
  Shape shape(random, kLargestBurst);
  const size_t families = DrawFamilies(random, shape);
  const History history = History::Of(shape, script.data, {}, done);
  MemTable memtable(families, /*log_number=*/1);
  History added;
  uint64_t bytes = 0;
  for (std::span<const History::Event> rest = history.events; !rest.empty();) {
    const uint64_t most = Draw(random, {.high = rest.size(), .usual = 4 + rest.size() / 2});
    // A burst often goes into one batch.
    const bool takes_all = rest.size() > script.data.size() && most % 2 == 1;
    const auto events = WithoutGap(takes_all ? rest : rest.first(most));
    rest = rest.subspan(events.size());
    done.push_back(Concat("Add() of a batch with the next ", Counted(events.size(), "record")));
    WriteBatch batch = BatchOf(events);
    if (events.empty()) batch.set_sequence(rest.front().sequence);
    memtable.Add(batch);
    for (const History::Event& event : events) {
      bytes += event.key.size() + event.value.size();
      added.events.push_back(event);
    }
    if (memtable.memory_bytes() < bytes) {
      return Wrong(Concat("the writes have ", bytes, " bytes, but memory_bytes() is only ",
                          memtable.memory_bytes()));
    }
    TKV_RETURN_IF_FOUND(CheckReads(memtable, shape, added, random, /*gets=*/3));
  }
  TKV_RETURN_IF_FOUND(CheckReads(memtable, shape, history, random, /*gets=*/60));
  return CheckIterators(memtable, shape, history, script.moves, done);
}

std::vector<Task> Tasks() {
  return {ScriptedTask("e1-list", CheckList),
          {"e1-large", CheckLargeList},
          {"e1-threads", CheckListWithThreads},
          ScriptedTask("e1-memtable", CheckMemTable)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
