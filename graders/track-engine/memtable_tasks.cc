// This program has the tasks of part e1: the skip list and the memtable.
#include "graders/track-engine/history.h"
#include "graders/track-engine/list_threads.h"
#include "lsm/memtable/memtable.h"

namespace tinykv::lsm::track {
namespace {

// Inserts copies of the entries, and overwrites these copies afterwards.
void InsertCopies(SkipList& list, Entries entries) {
  std::vector<SkipList::Entry> parsed;
  for (const ModelEntry& entry : entries) {
    parsed.push_back({{}, entry.value});
    TKV_CHECK(ParseInternalKey(entry.key, &parsed.back().key));
  }
  list.Insert(parsed);
  for (ModelEntry& entry : entries) {
    std::ranges::fill(entry.key, '?');
    std::ranges::fill(entry.value, '?');
  }
}

Result CheckList(const Script& script, Lines& done) {
  Random random(script.setup);
  const Entries entries = DrawEntries(script.data, done);
  Arena arena;
  SkipList list(arena);
  if (!list.empty()) return Wrong("a new list must be empty()");
  SkipList::Cursor early(list);
  std::string_view early_value;
  uint64_t bytes = 0;
  for (auto next = entries.begin(); next != entries.end();) {
    const auto count = std::min<ptrdiff_t>(entries.end() - next, random.Uniform(12));
    done.push_back(Concat("Insert() of the next ", count, " entries"));
    InsertCopies(list, {next, next + count});
    if (next == entries.begin() && count > 0) {
      early.Seek(next->key);
      if (!early.Valid()) return Wrong("Seek() does not find the first entry that was inserted");
      early_value = early.value();
    }
    for (const auto end = next + count; next != end; ++next) {
      bytes += next->key.size() + next->value.size();
    }
  }
  if (list.empty() != entries.empty()) return Wrong("empty() must tell whether there are entries");
  if (arena.bytes_used() < bytes) {
    return Wrong(Concat("the entries have ", bytes, " bytes, but the arena has ",
                        arena.bytes_used(),
                        "; the engine would not notice that its memtable is full"));
  }
  const Entries sorted = Sorted(entries);
  SkipList::Cursor cursor(list);
  AsIterator iterator(cursor);
  TKV_RETURN_IF_FOUND(Walk(iterator, sorted, script.moves, done));
  if (entries.empty()) return {};

  done.push_back("Next() of a cursor that has been at the first entry since its insertion");
  if (early_value != entries[0].value) return Wrong("later insertions have changed a value()");
  const auto after = std::ranges::find(sorted, entries[0].key, &ModelEntry::key) + 1;
  early.Next();
  if (after == sorted.end() ? !early.Valid() : early.Valid() && early.key() == after->key) {
    return {};
  }
  return Wrong("a cursor must see the entries that were inserted after its seek");
}

// The user key is the number in ten digits, so keys are in the order of their numbers.
std::string NumberedKey(uint64_t number) { return Concat(1'000'000'000 + number); }

std::vector<uint64_t> ShuffledNumbers(uint64_t count, uint64_t seed) {
  std::vector<uint64_t> numbers(count);
  for (uint64_t i = 0; i < count; ++i) numbers[i] = i;
  Random(seed).Shuffle(numbers);
  return numbers;
}

// If one of the operations takes linear time, this task needs hours.
Result CheckLargeList(uint64_t seed) {
  constexpr uint64_t kCount = 300'000;
  Arena arena;
  SkipList list(arena);
  const std::vector<uint64_t> numbers = ShuffledNumbers(kCount, seed);
  for (const uint64_t number : numbers) list.Insert({NumberedKey(number), 1}, "");
  SkipList::Cursor cursor(list);
  for (const uint64_t number : numbers) {
    if (number == 0) continue;
    cursor.SeekToLast();
    cursor.Seek(EncodeInternalKey({NumberedKey(number), 1}));
    if (cursor.Valid()) cursor.Prev();
    if (!cursor.Valid() || UserKeyOf(cursor.key()) != NumberedKey(number - 1)) {
      return Wrong(Concat("in a list of ", kCount, " entries, Seek() and Prev() do not find the ",
                          "entry before ", NumberedKey(number)));
    }
  }
  return {};
}

Result CheckGet(const MemTable& memtable, ColumnFamilyId id, const History& history,
                const std::string& key, SequenceNumber sequence, Lines& done) {
  const std::string call = Concat("Get() of ", id, ':', ShowUserKey(key), " at ", sequence);
  // The caller uses one result for several searches.
  LookupResult result{.kind = LookupResult::Kind::kFound, .value = "of an earlier search"};
  memtable.Get(id, LookupKey(key, sequence), &result);
  const bool is_value = result.kind == LookupResult::Kind::kFound;
  const History::Event event{.type = is_value ? ValueType::kPut : ValueType::kDelete,
                             .value = result.value};
  const std::string found = Outcome(result.kind == LookupResult::Kind::kAbsent ? nullptr : &event);
  const std::string expected = Outcome(history.Last(key, sequence));
  if (found == expected) return {};
  done.push_back(call);
  return Wrong(Concat(call, " must find ", expected, ", but finds ", found));
}

Result CheckMemTable(const Script& script, Lines& done) {
  constexpr ColumnFamilyId kFamilies = 3;
  MemTable memtable(kFamilies, /*log_number=*/1);
  History histories[kFamilies];
  const SequenceNumber first = Random(script.setup).Between(1, 50);
  SequenceNumber next = first;
  WriteBatch batch;
  const auto add = [&] {
    done.push_back(Concat("Add() of a batch with the last ", Counted(batch.count(), "record")));
    batch.set_sequence(next - batch.count());
    memtable.Add(batch);
    batch.Clear();
  };
  for (const uint64_t number : script.data) {
    Random random(number);
    const auto id = static_cast<ColumnFamilyId>(random.OneIn(2) ? 0 : random.Uniform(kFamilies));
    const History::Event event = History::DrawEvent(random, next++);
    done.push_back(Concat("column family ", id, ", ", event.Text()));
    if (event.type == ValueType::kPut) batch.Put(id, event.key, event.value);
    if (event.type == ValueType::kDelete) batch.Delete(id, event.key);
    if (event.type == ValueType::kDeleteRange) {
      batch.DeleteRange(id, event.key,
                        event.value.empty() ? std::nullopt : std::optional(event.value));
    }
    histories[id].events.push_back(event);
    if (random.OneIn(4)) add();
  }
  add();
  if (const auto last = next == first ? 0 : next - 1; memtable.largest_sequence() != last) {
    return Wrong(
        Concat("largest_sequence() must be ", last, ", not ", memtable.largest_sequence()));
  }
  for (ColumnFamilyId id = 0; id < kFamilies; ++id) {
    Random random(script.setup + id);
    std::set<std::string> keys = histories[id].Keys();
    keys.insert(DrawUserKey(random));
    for (const std::string& key : keys) {
      for (const SequenceNumber sequence : {next, random.Uniform(next), random.Uniform(next)}) {
        TKV_RETURN_IF_FOUND(CheckGet(memtable, id, histories[id], key, sequence, done));
      }
    }
    Lines moves = {Concat("NewIterator() for column family ", id)};
    const auto iterator = memtable.NewIterator(id);
    if (Result found = Walk(*iterator, histories[id].Versions(), script.moves, moves)) {
      done.insert(done.end(), moves.begin(), moves.end());
      return found;
    }
  }
  return {};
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
