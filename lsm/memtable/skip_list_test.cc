#include "lsm/memtable/skip_list.h"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <thread>
#include <vector>

#include "common/base/random.h"
#include "common/base/strings.h"

namespace tinykv::lsm {
namespace {

struct InternalOrder {
  bool operator()(const std::string& a, const std::string& b) const {
    return CompareInternalKeys(a, b) < 0;
  }
};
using Model = std::map<std::string, std::string, InternalOrder>;

TEST(SkipList, IsEmptyAtFirst) {
  Arena arena;
  SkipList list(arena);
  EXPECT_TRUE(list.empty());
  SkipList::Cursor cursor(list);
  EXPECT_FALSE(cursor.Valid());
  cursor.SeekToFirst();
  EXPECT_FALSE(cursor.Valid());
  cursor.SeekToLast();
  EXPECT_FALSE(cursor.Valid());
  cursor.Seek(EncodeInternalKey({"a", 1}));
  EXPECT_FALSE(cursor.Valid());
  cursor.SeekForPrev(EncodeInternalKey({"a", 1}));
  EXPECT_FALSE(cursor.Valid());
}

// Fails unless `cursor` and `it` are at the same entry.
void ExpectAt(const SkipList::Cursor& cursor, const Model& model, Model::const_iterator it) {
  ASSERT_EQ(cursor.Valid(), it != model.end());
  if (!cursor.Valid()) return;
  EXPECT_EQ(cursor.key(), it->first);
  EXPECT_EQ(cursor.value(), it->second);
}

Model::const_iterator LastAtOrBefore(const Model& model, const std::string& key) {
  const auto after = model.upper_bound(key);
  return after == model.begin() ? model.end() : std::prev(after);
}

TEST(SkipList, AgreesWithAMap) {
  Arena arena;
  SkipList list(arena);
  Model model;
  Random random(3);
  SequenceNumber sequence = 0;
  for (int i = 0; i < 3000; ++i) {
    const std::string user_key = std::to_string(random.Uniform(500));
    const ParsedInternalKey key{user_key, ++sequence,
                                random.OneIn(4) ? ValueType::kDelete : ValueType::kPut};
    const std::string value(random.Uniform(20), 'v');
    list.Insert(key, value);
    model[EncodeInternalKey(key)] = value;

    SkipList::Cursor cursor(list);
    const std::string target = EncodeInternalKey(
        {std::to_string(random.Uniform(500)), random.Uniform(sequence + 1), ValueType::kPut});
    cursor.Seek(target);
    ExpectAt(cursor, model, model.lower_bound(target));
    cursor.SeekForPrev(target);
    ExpectAt(cursor, model, LastAtOrBefore(model, target));
    cursor.SeekForPrev(EncodeInternalKey(key));
    ExpectAt(cursor, model, model.find(EncodeInternalKey(key)));
  }
  SkipList::Cursor cursor(list);
  cursor.SeekToFirst();
  for (auto it = model.begin(); it != model.end(); ++it, cursor.Next()) ExpectAt(cursor, model, it);
  EXPECT_FALSE(cursor.Valid());
  cursor.SeekToLast();
  for (auto it = model.rbegin(); it != model.rend(); ++it, cursor.Prev()) {
    ExpectAt(cursor, model, std::prev(it.base()));
  }
  EXPECT_FALSE(cursor.Valid());
}

// The tests with concurrent readers insert entries 0 to kEntries - 1. The value of an entry is its
// key, and a function computes the key from the number.
constexpr uint64_t kEntries = 20'000;
using KeyOf = std::string (*)(uint64_t i);

// These keys are neither in ascending nor in descending order.
std::string ScatteredKey(uint64_t i) { return Concat("key", (i * 7919) % kEntries + 100'000); }
// Ten logs get four entries in turn.
std::string LogKey(uint64_t i) { return Concat(i / 4 % 10, "-", i / 40 * 4 + i % 4 + 100'000); }

// Checks what a reader may rely on during writes: it finds every entry that was published before
// its search started, and the entries that it iterates over are sorted and complete.
void ReadWhileWriting(const SkipList& list, KeyOf key_of, const std::atomic<uint64_t>& published,
                      uint64_t seed) {
  Random random(seed);
  while (true) {
    const uint64_t count = published.load(std::memory_order_acquire);
    SkipList::Cursor cursor(list);
    if (count > 0) {
      const uint64_t i = random.Uniform(count);
      cursor.Seek(EncodeInternalKey({key_of(i), i + 1}));
      ASSERT_TRUE(cursor.Valid());
      ASSERT_EQ(cursor.value(), key_of(i));
    }
    std::string last;
    for (int steps = 0; cursor.Valid() && steps < 20; ++steps, cursor.Next()) {
      ASSERT_EQ(UserKeyOf(cursor.key()), cursor.value());
      ASSERT_LT(last, cursor.value());
      last = cursor.value();
    }
    if (count == kEntries) return;
  }
}

void ExpectSameEntries(const SkipList& list, const Model& model) {
  SkipList::Cursor cursor(list);
  cursor.SeekToFirst();
  for (auto it = model.begin(); it != model.end(); ++it, cursor.Next()) ExpectAt(cursor, model, it);
  EXPECT_FALSE(cursor.Valid());
  for (auto it = model.begin(); it != model.end(); ++it) {
    cursor.Seek(it->first);
    ExpectAt(cursor, model, it);
  }
}

TEST(SkipList, GroupsAgreeWithAMap) {
  Arena arena;
  SkipList list(arena);
  Model model;
  Random random(4);
  SequenceNumber sequence = 0;
  for (int i = 0; i < 1000; ++i) {
    // Use few different user keys, so that entries of one group are often neighbors in the list.
    std::vector<std::string> user_keys(random.Uniform(40));
    std::vector<SkipList::Entry> group;
    for (std::string& user_key : user_keys) {
      user_key = std::to_string(random.Uniform(i < 500 ? 5 : 500));
      group.push_back({{user_key, ++sequence, ValueType::kPut}, user_key});
      model[EncodeInternalKey(group.back().key)] = user_key;
    }
    list.Insert(group);
  }
  ExpectSameEntries(list, model);
}

TEST(SkipList, InsertsSortedRunsBetweenOldEntries) {
  Arena arena;
  SkipList list(arena);
  Model model;
  Random random(5);
  SequenceNumber sequence = 0;
  for (int i = 0; i < 100; ++i) {
    // The keys ascend. Some of them are neighbors in the list, and others have old keys in between.
    std::vector<std::string> user_keys(random.Uniform(200));
    std::vector<SkipList::Entry> group;
    uint64_t number = 1'000'000 + random.Uniform(10'000);
    for (std::string& user_key : user_keys) {
      number += random.OneIn(5) ? random.Uniform(1000) : 1;
      user_key = std::to_string(number);
      group.push_back({{user_key, ++sequence, ValueType::kPut}, user_key});
      model[EncodeInternalKey(group.back().key)] = user_key;
    }
    list.Insert(group);
  }
  ExpectSameEntries(list, model);
}

// Appends to many logs in turn, as a store with many regions does.
void ExpectThatLogsGrow(uint64_t logs) {
  Arena arena;
  SkipList list(arena);
  Model model;
  Random random(logs);
  SequenceNumber sequence = 0;
  std::vector<uint64_t> next(logs);
  for (int i = 0; i < 500; ++i) {
    std::vector<std::string> user_keys;
    for (uint64_t appends = random.Uniform(10); appends > 0; --appends) {
      const uint64_t log = random.Uniform(logs);
      // Sometimes, the end of a log is replaced, or the log has a gap.
      if (random.OneIn(4)) next[log] = random.Uniform(next[log] + 5);
      for (uint64_t entries = random.Between(1, 6); entries > 0; --entries) {
        user_keys.push_back(Concat(log, "-", 10'000 + next[log]++));
      }
    }
    std::vector<SkipList::Entry> group;
    for (const std::string& user_key : user_keys) {
      group.push_back({{user_key, ++sequence, ValueType::kPut}, user_key});
      model[EncodeInternalKey(group.back().key)] = user_key;
    }
    list.Insert(group);
  }
  ExpectSameEntries(list, model);
}

TEST(SkipList, ContinuesTheRunsOfEarlierCalls) { ExpectThatLogsGrow(20); }
TEST(SkipList, HasMoreRunsThanItRemembers) { ExpectThatLogsGrow(3000); }

// Inserts groups of `group_size` entries while three threads read.
void WriteWhileReading(KeyOf key_of, uint64_t group_size) {
  Arena arena;
  SkipList list(arena);
  std::atomic<uint64_t> published = 0;
  std::vector<std::thread> readers;
  for (uint64_t seed = 0; seed < 3; ++seed) {
    readers.emplace_back([&, seed] { ReadWhileWriting(list, key_of, published, seed); });
  }
  for (uint64_t first = 0; first < kEntries; first += group_size) {
    std::vector<std::string> keys(group_size);
    std::vector<SkipList::Entry> group;
    for (uint64_t i = 0; i < group_size; ++i) {
      keys[i] = key_of(first + i);
      group.push_back({{keys[i], first + i + 1, ValueType::kPut}, keys[i]});
    }
    list.Insert(group);
    published.store(first + group_size, std::memory_order_release);
  }
  for (std::thread& reader : readers) reader.join();
}

TEST(SkipList, ReadersSeeAllThatWasPublishedWhileAWriterInserts) {
  WriteWhileReading(ScatteredKey, 1);
}

TEST(SkipList, ReadersSeeAllThatWasPublishedWhileAWriterContinuesRuns) {
  WriteWhileReading(LogKey, 40);
}

}  // namespace
}  // namespace tinykv::lsm
