// This file has the tasks for the builder and the iterator of a block.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>

#include "graders/track-engine/entries.h"
#include "graders/track-engine/scenarios.h"
#include "lsm/table/block_builder.h"
#include "lsm/table/block_iterator.h"

namespace tinykv::lsm::track {
namespace {

// This block has ExampleEntries(), and a restart point at every second one.
constexpr std::string_view kExampleBlock =
    "000d036170706c650103000000000000726564"
    "020d007269636f740002000000000000"
    "000f0361707269636f7401010000000000006f6c64"
    "000000002300000002000000";

// These are the offsets of its entries, and of its restart array.
constexpr std::array<uint64_t, 4> kBegins = {0, 19, 35, 56};

Entries ExampleEntries() {
  return {{EncodeInternalKey({"apple", 3}), "red"},
          {EncodeInternalKey({"apricot", 2, ValueType::kDelete}), ""},
          {EncodeInternalKey({"apricot", 1}), "old"}};
}

std::string BuildBlock(BlockBuilder& builder, const Entries& sorted) {
  for (const ModelEntry& entry : sorted) builder.Add(std::string(entry.key), entry.value);
  return std::string(builder.Finish());
}

int DrawInterval(Random& random, Lines& done) {
  const uint64_t interval = Draw(random, {.low = 1, .high = INT_MAX, .usual = 17});
  done.push_back(Concat("a restart interval of ", interval));
  return static_cast<int>(interval);
}

// Some blocks get one more entry. Its key either begins with a whole internal key of the block, or
// has a size at which a varint grows.
Entries DrawBlockEntries(Random& random, const Shape& shape, std::span<const uint64_t> numbers,
                         Lines& done) {
  Entries entries = DrawEntries(shape, numbers, done);
  if (entries.empty() || random.OneIn(2)) return Sorted(std::move(entries));
  std::string key = entries[random.Uniform(entries.size())].key + DrawBytes(random, 1);
  if (random.OneIn(3)) {
    const size_t size = random.OneIn(4) ? 1 << 7 : 1 << 14;
    key = DrawBytes(random, 1);
    key.resize(size - kInternalKeyTrailerBytes - random.OneIn(4), 'k');
  }
  key = EncodeInternalKey({key, 1});
  if (std::ranges::none_of(entries, [&](const ModelEntry& entry) { return entry.key == key; })) {
    done.push_back(Concat("the entry ", ShowInternalKey(key), " with an empty value"));
    entries.push_back({key, ""});
  }
  return Sorted(std::move(entries));
}

// Builds one block. size_bytes() tells where each entry begins, and these bytes are checked.
Result CheckBuiltBlock(BlockBuilder& builder, const Entries& sorted, size_t interval) {
  std::vector<size_t> begins = {0};
  size_t restarts = 0;
  for (size_t i = 0; i < sorted.size(); ++i) {
    ModelEntry copy = sorted[i];
    builder.Add(copy.key, copy.value);
    Overwrite(copy.key);
    Overwrite(copy.value);
    if (builder.empty()) return Wrong("after Add(), the builder must not be empty()");
    restarts += i % interval == 0;
    begins.push_back(builder.size_bytes() - 4 * (restarts + 1));
  }
  const size_t size = builder.size_bytes();
  const std::string_view block = builder.Finish();
  if (block.size() != size || size < 4 * (restarts + 1) ||
      DecodeFixed32(block.data() + size - 4) != restarts) {
    return Wrong(Concat("the block must have size_bytes() = ", size, " bytes, and must end with ",
                        "its number of restart points, ", restarts, "; it has ", block.size()));
  }
  for (size_t i = 0; i < sorted.size(); ++i) {
    const auto& [key, value] = sorted[i];
    const bool is_restart = i % interval == 0;
    const auto wrong = [&](std::string_view what) {
      return Wrong(Concat("size_bytes() says that ", ShowInternalKey(sorted[i].key),
                          " begins at offset ", begins[i], ", but ", what));
    };
    if (is_restart && DecodeFixed32(block.data() + begins.back() + i / interval * 4) != begins[i]) {
      return wrong("its restart point has another offset");
    }
    std::string_view bytes = block.substr(std::min(begins[i], size), begins[i + 1] - begins[i]);
    std::array<uint64_t, 3> numbers = {};
    for (uint64_t& number : numbers) {
      if (!GetVarint64(&bytes, &number)) return wrong("there are no three numbers");
    }
    const uint64_t shared = numbers[0];
    const std::string_view before = is_restart ? std::string_view() : sorted[i - 1].key;
    if (shared > before.size() || !key.starts_with(before.substr(0, shared)) ||
        (shared < before.size() && key.starts_with(before.substr(0, shared + 1)))) {
      return wrong(Concat("this entry says wrongly that it shares ", Counted(shared, "byte")));
    }
    if (numbers[1] != key.size() - shared || numbers[2] != value.size() ||
        bytes != key.substr(shared) + value) {
      return wrong("the lengths or the bytes of this entry are wrong");
    }
  }
  CountWork("entries", sorted.size());
  return {};
}

bool IsWithin(std::string_view block, std::string_view view) {
  return view.empty() ||
         (std::less_equal<>()(block.data(), view.data()) && view.size() <= block.size() &&
          std::less_equal<>()(view.data(), &block.back() + 1 - view.size()));
}

// Table keeps views of its range deletes after the iterator has moved on. It moves only forwards.
Result CheckViews(BlockIterator& cursor, std::string_view block, int interval, Lines& done) {
  const std::string sentence = "key() must be a view into the block if it is stored completely";
  done.emplace_back("SeekToFirst(), and Next() until the end");
  int number = 0;
  for (cursor.SeekToFirst(); cursor.Valid(); cursor.Next(), ++number) {
    if (number % interval == 0 && !IsWithin(block, cursor.key())) return Wrong(sentence);
  }
  done.emplace_back("SeekToLast(), and Prev() until the end");
  for (cursor.SeekToLast(); cursor.Valid(); cursor.Prev()) {
    if (--number % interval == 0 && !IsWithin(block, cursor.key())) return Remark(sentence);
  }
  return {};
}

// An iterator may remember entries for Prev(). Jumps within a small block often return to them.
Result CheckJumps(const Shape& shape, std::span<const uint64_t> numbers, Lines& done) {
  Entries sorted;
  for (int i = 1; i <= 9; ++i) sorted.push_back({EncodeInternalKey({Concat("key", i)}), Concat(i)});
  BlockBuilder builder(3);
  const std::string block = BuildBlock(builder, sorted);
  BlockIterator cursor(block);
  AsIterator iterator(cursor);
  done = {"a block with key1@0 to key9@0, and a restart interval of 3"};
  Walker walker(iterator, shape, sorted, done);
  for (const uint64_t number : numbers) {
    TKV_RETURN_IF_FOUND(walker.Move({IteratorStep::kSeek, sorted[number % sorted.size()].key}));
    TKV_RETURN_IF_FOUND(walker.Move({IteratorStep::kPrev, ""}));
  }
  return {};
}

// One iterator gets blocks with equal offsets, and mostly continues near its last position. So
// anything that it remembers of an earlier block seems to fit. Keys and addresses may repeat, too.
Result CheckSimilarBlocks(const Shape& shape, std::span<const uint64_t> numbers, Lines& done) {
  using enum IteratorStep::Kind;
  constexpr size_t kCount = 6;
  std::array<std::string, 2> places;
  BlockIterator cursor;
  AsIterator iterator(cursor);
  done = {"blocks with a restart interval of 4"};
  size_t at = kCount - 1;
  for (const uint64_t number : numbers) {
    Random random(number);
    const char* key = random.OneIn(2) ? "a" : "b";
    const uint64_t value = 10 * random.Between(1, 9);
    Entries sorted;
    for (size_t i = 0; i < kCount; ++i) {
      sorted.push_back({EncodeInternalKey({Concat(key, i)}), Concat(value + i)});
    }
    if (random.OneIn(4)) {
      done.emplace_back("Clear()");
      cursor.Clear();
    }
    const size_t place = random.Uniform(places.size());
    BlockBuilder builder(4);
    places[place].assign(BuildBlock(builder, sorted), 0);
    done.push_back(Concat("Reset() to ", key, "0@0 = ", value, " ... ", key, kCount - 1,
                          "@0 = ", value + kCount - 1, " in buffer ", place));
    cursor.Reset(places[place]);
    Walker walker(iterator, shape, sorted, done);
    if (random.OneIn(2)) at = random.Uniform(kCount);
    IteratorStep seek{random.OneIn(2) ? kSeek : kSeekForPrev, sorted[at].key};
    if (at == 0 && random.OneIn(2)) seek = {kSeekToFirst, ""};
    if (at == kCount - 1 && random.OneIn(2)) seek = {kSeekToLast, ""};
    TKV_RETURN_IF_FOUND(walker.Move(seek));
    for (uint64_t steps = random.Uniform(3); steps > 0; --steps) {
      const bool forward = at == 0 || (at < kCount - 1 && random.OneIn(3));
      at = forward ? at + 1 : at - 1;
      TKV_RETURN_IF_FOUND(walker.Move({forward ? kNext : kPrev, ""}));
    }
  }
  return {};
}

// Fence is one page of memory. A read just before or after it crashes the program.
class Fence {
 public:
  Fence() {
    void* pages = mmap(nullptr, 3 * page_, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    TKV_CHECK(pages != MAP_FAILED);
    begin_ = static_cast<char*>(pages) + page_;
    TKV_CHECK(mprotect(begin_, page_, PROT_READ | PROT_WRITE) == 0);
  }
  ~Fence() { munmap(begin_ - page_, 3 * page_); }
  Fence(const Fence&) = delete;
  Fence& operator=(const Fence&) = delete;

  // Returns a copy of `bytes` at one end of the page.
  std::string_view Copy(std::string_view bytes, bool at_end) {
    char* place = at_end ? begin_ + page_ - bytes.size() : begin_;
    bytes.copy(place, bytes.size());
    return {place, bytes.size()};
  }

 private:
  const size_t page_ = static_cast<size_t>(getpagesize());
  char* begin_;
};

// Scans from the position of `cursor` to one end of the block.
Result ScanDamagedBlock(BlockIterator& cursor, std::string_view block, bool forward,
                        bool is_malformed) {
  static const Entries kIntact = ExampleEntries();
  for (size_t steps = 0; cursor.Valid(); forward ? cursor.Next() : cursor.Prev()) {
    if (++steps > block.size()) return Stuck("a scan of this damaged block does not end");
    if (cursor.damaged()) return Wrong("Valid() and damaged() are both true");
    const std::string key(cursor.key().substr(0, block.size() + 1));
    if (key.size() < kInternalKeyTrailerBytes || key.size() > block.size()) {
      return Wrong(Concat("the iterator returns a key of ", cursor.key().size(), " bytes"));
    }
    if (!IsWithin(block, cursor.value())) return Wrong("value() reaches outside of the block");
    const auto is_current = [&](const ModelEntry& entry) {
      return entry.key == key && entry.value == cursor.value();
    };
    if (is_malformed && std::ranges::none_of(kIntact, is_current)) {
      TKV_RETURN_IF_FOUND(Remark("the iterator returns a malformed entry instead of refusing it"));
    }
  }
  return {};
}

// Reads a block in all ways. It may be malformed, and it is if `is_malformed`.
Result ReadDamagedBlock(std::string_view block, bool is_malformed) {
  using enum IteratorStep::Kind;
  static const std::array<IteratorStep, 6> kStarts = {IteratorStep{kSeekToFirst, ""},
                                                      {kSeekToLast, ""},
                                                      {kSeek, EncodeInternalKey({"", 9})},
                                                      {kSeekForPrev, EncodeInternalKey({"zoo", 1})},
                                                      {kSeek, EncodeInternalKey({"apricot", 1})},
                                                      {kSeekForPrev, ExampleEntries()[1].key}};
  constexpr size_t kWholeScans = 4;
  static const std::string kExample = BytesOf(kExampleBlock);
  BlockIterator cursor(kExample);
  for (size_t way = 0; way < kStarts.size(); ++way) {
    cursor.Reset(block);
    Take(kStarts[way], cursor);
    TKV_RETURN_IF_FOUND(ScanDamagedBlock(cursor, block, way % 2 == 0, is_malformed));
    if (!cursor.damaged()) {
      if (!is_malformed || way >= kWholeScans) continue;
      return Wrong(Concat("this block is malformed, but damaged() is false after a scan ",
                          way % 2 == 0 ? "forwards" : "backwards"));
    }
    for (const IteratorStep& start : kStarts) {
      Take(start, cursor);
      if (!cursor.Valid() && cursor.damaged()) continue;
      return Wrong("after damage, a seek must leave the iterator invalid and damaged()");
    }
    way % 2 == 0 ? cursor.Reset(kExample) : cursor.Clear();
    cursor.SeekToLast();
    if (cursor.damaged() || cursor.Valid() != (way % 2 == 0)) {
      return Wrong("Reset() to a correct block, and Clear(), must forget the damage");
    }
  }
  CountWork(is_malformed ? "malformed blocks" : "changed blocks");
  return {};
}

// Changes the lengths of one entry of the example. Returns true if the block is surely malformed.
bool ChangeLengths(Random& random, std::string& block, Lines& done) {
  const size_t entry = random.Uniform(3);
  const uint64_t previous_key = entry == 1 ? 13 : entry == 0 ? 0 : 15;
  const uint64_t rest = kBegins.back() - kBegins[entry] - 3;
  std::array<uint64_t, 3> numbers = {};
  for (size_t i = 0; i < 3; ++i) numbers[i] = static_cast<uint8_t>(block[kBegins[entry] + i]);
  auto& [shared, own, value] = numbers;
  // With so many shared bytes, the key is long enough whatever its own length is.
  if (entry == 1 && random.OneIn(2)) shared = kInternalKeyTrailerBytes;
  const uint64_t exact = random.OneIn(2) ? rest - own : rest - value;
  uint64_t& changed = numbers[random.Uniform(3)];
  changed = Draw(random, {.high = uint64_t{1} << 40, .limits = {previous_key, exact}, .rare = 1});
  if (random.OneIn(4)) changed = random.Uniform(kInternalKeyTrailerBytes + 1);
  // Some numbers or sums look right in 32 bits.
  if (random.OneIn(8)) changed = (uint64_t{1} << 32) + random.Uniform(16);
  if (random.OneIn(8)) changed = UINT32_MAX - random.Uniform(16);
  std::string head;
  for (const uint64_t number : numbers) PutVarint64(&head, number);
  block.replace(kBegins[entry], 3, head);
  if (entry < 2) block[block.size() - 8] = static_cast<char>(kBegins[2] + head.size() - 3);
  done = {Concat("the example block, in which entry ", entry + 1, " has the lengths ", shared, ", ",
                 own, " and ", value)};
  return shared > previous_key || own + value > rest || shared + own < kInternalKeyTrailerBytes;
}

// Cuts the entries of the example short, and appends a restart array, which may be empty. Returns
// true if the block is surely malformed.
bool CutEntries(Random& random, std::string& block, Lines& done) {
  const size_t size = random.OneIn(2) ? random.Uniform(kBegins.back())
                                      : kBegins[random.Uniform(3)] + random.Uniform(4);
  const uint32_t restarts = random.OneIn(4) ? 0 : size > kBegins[2] ? 2 : 1;
  block.resize(size);
  for (size_t i = 0; i < restarts; ++i) PutFixed32(&block, static_cast<uint32_t>(kBegins[2 * i]));
  PutFixed32(&block, restarts);
  done = {Concat("the first ", size, " bytes of the example block, followed by an array of ",
                 Counted(restarts, "restart point"))};
  return restarts == 0 || !std::ranges::binary_search(kBegins, size);
}

// Changes the example at random. Returns true if the block is surely malformed.
bool DamageBlock(Random& random, std::string& block, Lines& done) {
  enum Damage { kWrongLengths, kCutBlock, kWrongTrailer, kWrongBytes, kCutEntries };
  const Damage damage = DrawWeighted<Damage>(
      random,
      {{kWrongLengths, 4}, {kCutBlock, 1}, {kWrongTrailer, 1}, {kWrongBytes, 2}, {kCutEntries, 1}});
  if (damage == kWrongLengths) return ChangeLengths(random, block, done);
  if (damage == kCutEntries) return CutEntries(random, block, done);
  if (damage == kCutBlock) {
    block.resize(random.Uniform(block.size()));
    done = {Concat("the first ", block.size(), " bytes of the example block")};
    return block.size() < 8;
  }
  if (damage == kWrongTrailer) {
    const uint64_t field = random.Uniform(3);
    const auto number = static_cast<uint32_t>(Draw(
        random, {.high = UINT32_MAX, .usual = 70, .limits = {16, 56, (1 << 30) + 2}, .rare = 2}));
    std::string bytes;
    PutFixed32(&bytes, number);
    block.replace(56 + 4 * field, 4, bytes);
    done = {Concat("the example block with the number ", number, " at offset ", 56 + 4 * field)};
    return field == 2 && (number == 0 || number > 16);
  }
  done = {"the example block"};
  for (uint64_t changes = random.Between(1, 3); changes > 0; --changes) {
    const size_t offset = random.Uniform(block.size());
    const size_t count = std::min<size_t>(random.OneIn(4) ? 6 : 1, block.size() - offset);
    const uint64_t byte = random.OneIn(3) ? 0xff : random.Uniform(70);
    done.push_back(Concat(Counted(count, "byte"), " at offset ", offset, " set to ", byte));
    block.replace(offset, count, count, static_cast<char>(byte));
  }
  return false;
}

}  // namespace

Result CheckBlockBuilder(const Script& script, Lines& done) {
  BlockBuilder example(2);
  TKV_RETURN_IF_FOUND(ExpectBytes(BuildBlock(example, ExampleEntries()), kExampleBlock,
                                  "the block with apple@3, apricot@2 and apricot@1 (interval 2)"));
  Random random(script.setup);
  const Shape shape(random);
  const int interval = DrawInterval(random, done);
  BlockBuilder builder(interval);
  const std::span<const uint64_t> numbers = script.data;
  for (const auto part : {numbers.first(numbers.size() / 4), numbers.subspan(numbers.size() / 8)}) {
    if (!builder.empty()) return Wrong("a builder must be empty() at first, and after Reset()");
    const Entries sorted = DrawBlockEntries(random, shape, part, done);
    if (sorted.empty()) continue;
    if (random.OneIn(6)) {
      done.push_back("the block is not finished");
      builder.Add(sorted[0].key, sorted[0].value);
    } else {
      TKV_RETURN_IF_FOUND(CheckBuiltBlock(builder, sorted, interval));
    }
    done.push_back("Reset()");
    builder.Reset();
  }
  return {};
}

// One iterator gets several blocks, in the same place in memory if they fit.
Result CheckBlockIterator(const Script& script, Lines& done) {
  Random random(script.setup);
  const Shape shape(random);
  const std::span<const uint64_t> moves = script.moves;
  std::string block = BytesOf(kExampleBlock);
  block.reserve(4096);
  BlockIterator cursor(block);
  AsIterator iterator(cursor);
  const WalkOptions options = {.after_move = [&]() -> Result {
    if (cursor.damaged()) return Wrong("the block is correct, but damaged() is true");
    if (!cursor.Valid() || IsWithin(block, cursor.value())) return {};
    return Wrong("value() must be a view into the block");
  }};
  done.push_back("the block with apple@3, apricot@2 (deletion) and apricot@1");
  TKV_RETURN_IF_FOUND(
      Walker(iterator, shape, ExampleEntries(), done, options).Walk(moves.first(moves.size() / 4)));
  Entries sorted = DrawBlockEntries(random, shape, script.data, done);
  const int interval = DrawInterval(random, done);
  for (const bool is_first : {true, false}) {
    done.push_back("SeekToLast() and Prev()");
    cursor.SeekToLast();
    if (cursor.Valid()) cursor.Prev();
    if (sorted.empty()) break;
    if (!is_first) {
      for (ModelEntry& entry : sorted) entry.key.insert(0, "n");
    }
    BlockBuilder builder(interval);
    block.assign(BuildBlock(builder, sorted), 0);
    done.push_back(is_first ? "Reset() to this block" : "Reset() to its keys with n before each");
    cursor.Reset(block);
    TKV_RETURN_IF_FOUND(Walker(iterator, shape, sorted, done, options)
                            .Walk(is_first ? moves : moves.first(moves.size() / 8)));
    if (is_first) TKV_RETURN_IF_FOUND(CheckViews(cursor, block, interval, done));
  }
  done.push_back("Clear()");
  cursor.Clear();
  TKV_RETURN_IF_FOUND(Walker(iterator, shape, {}, done, options).Walk(AtMost(6, script.moves)));
  done.push_back("an iterator without a block");
  BlockIterator unused;
  AsIterator without_block(unused);
  TKV_RETURN_IF_FOUND(Walker(without_block, shape, {}, done).Walk(AtMost(6, script.moves)));
  TKV_RETURN_IF_FOUND(CheckJumps(shape, AtMost(12, script.moves), done));
  return CheckSimilarBlocks(shape, AtMost(6, script.moves), done);
}

// If a seek reads the block from its start, this task needs hours. The first value is huge, and
// there are more than 65536 restart points.
Result CheckLargeBlock(uint64_t seed) {
  constexpr uint64_t kCount = 300'000;
  const auto key = [](uint64_t number) { return EncodeInternalKey({Concat(1'000'000 + number)}); };
  Random random(seed);
  const std::string huge = DrawBytes(random, kHugeBytes);
  BlockBuilder builder(4);
  std::string_view value = huge;
  for (uint64_t number = 0; number < kCount; ++number) {
    builder.Add(key(number), std::exchange(value, ""));
  }
  BlockIterator cursor(builder.Finish());
  std::string before = key(0);
  for (uint64_t number = 1; number < kCount; ++number) {
    std::string target = key(number);
    number % 3 == 0 ? cursor.SeekForPrev(target) : cursor.Seek(target);
    if (cursor.Valid()) cursor.Prev();
    if (!cursor.Valid() || cursor.key() != before || cursor.value() != (number == 1 ? huge : "")) {
      return Wrong(Concat("in a large block, a seek and Prev() miss the entry before ", number));
    }
    before = std::move(target);
  }
  CountWork("searches", kCount - 1);
  return {};
}

Result CheckDamagedBlocks(const Script& script, Lines& done) {
  Fence fence;
  const std::string example = BytesOf(kExampleBlock);
  for (const uint64_t number : AtMost(40, script.data)) {
    Random random(number);
    std::string block = example;
    const bool is_malformed = DamageBlock(random, block, done);
    TKV_RETURN_IF_FOUND(ReadDamagedBlock(fence.Copy(block, !random.OneIn(4)), is_malformed));
  }
  return {};
}

}  // namespace tinykv::lsm::track
