// This program has the tasks of part e3: blocks, filters, compression and whole tables.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "graders/track-engine/history.h"
#include "lsm/string_file.h"
#include "lsm/table/block_builder.h"
#include "lsm/table/block_iterator.h"
#include "lsm/table/block_reader.h"
#include "lsm/table/block_writer.h"
#include "lsm/table/bloom_filter.h"
#include "lsm/table/table_builder.h"

namespace tinykv::lsm::track {
namespace {

// This block has ExampleEntries(), and a restart point at every second one.
constexpr std::string_view kExampleBlock =
    "000d036170706c650103000000000000726564"
    "020d007269636f740002000000000000"
    "000f0361707269636f7401010000000000006f6c64"
    "000000002300000002000000";

Entries ExampleEntries() {
  return {{EncodeInternalKey({"apple", 3}), "red"},
          {EncodeInternalKey({"apricot", 2, ValueType::kDelete}), ""},
          {EncodeInternalKey({"apricot", 1}), "old"}};
}

std::string BuildBlock(BlockBuilder& builder, const Entries& sorted) {
  for (const ModelEntry& entry : sorted) builder.Add(std::string(entry.key), entry.value);
  return std::string(builder.Finish());
}

Result CheckBlockBuilder(const Script& script, Lines& done) {
  BlockBuilder example(2);
  TKV_RETURN_IF_FOUND(ExpectBytes(BuildBlock(example, ExampleEntries()), kExampleBlock,
                                  "the block with apple@3, apricot@2 and apricot@1 (interval 2)"));
  const Entries sorted = Sorted(DrawEntries(script.data, done));
  if (sorted.empty()) return {};
  const int interval = static_cast<int>(Random(script.setup).Between(1, 17));
  done.push_back(Concat("a restart interval of ", interval));
  BlockBuilder builder(interval);
  const std::string block = BuildBlock(builder, sorted);
  const size_t restarts = (sorted.size() + interval - 1) / interval;
  if (block.size() < 4 || DecodeFixed32(block.data() + block.size() - 4) != restarts) {
    return Wrong(Concat("the block must end with its number of restart points, ", restarts));
  }
  builder.Reset();
  if (!builder.empty()) return Wrong("after Reset(), the builder must be empty()");
  for (const ModelEntry& entry : sorted) builder.Add(entry.key, entry.value);
  if (builder.empty() || builder.size_bytes() != block.size()) {
    return Wrong(Concat("empty() must be false, and size_bytes() must be ", block.size()));
  }
  if (builder.Finish() == block) return {};
  return Wrong("after Reset(), the same entries give another block");
}

// Table keeps such views of its range deletes after the iterator has moved on.
Result CheckViews(BlockIterator& cursor, std::string_view block, int interval, Lines& done) {
  const auto is_in_block = [block](std::string_view view) {
    return view.empty() || (std::less_equal<>()(block.data(), view.data()) &&
                            std::less<>()(view.data(), block.data() + block.size()));
  };
  done.emplace_back("SeekToFirst(), and Next() until the end");
  int number = 0;
  for (cursor.SeekToFirst(); cursor.Valid(); cursor.Next(), ++number) {
    if (!is_in_block(cursor.value())) return Wrong("value() must be a view into the block");
    if (number % interval == 0 && !is_in_block(cursor.key())) {
      return Wrong("key() must be a view into the block if the key is stored completely");
    }
  }
  return {};
}

Result CheckBlockIterator(const Script& script, Lines& done) {
  const std::string example = BytesOf(kExampleBlock);
  BlockIterator cursor(example);
  AsIterator iterator(cursor);
  done.push_back("the block with apple@3, apricot@2 (deletion) and apricot@1");
  TKV_RETURN_IF_FOUND(Walk(iterator, ExampleEntries(), script.moves, done));
  done.clear();
  cursor.SeekToLast();
  if (cursor.Valid()) cursor.Prev();

  const Entries sorted = Sorted(DrawEntries(script.data, done));
  const int interval = static_cast<int>(Random(script.setup).Between(1, 17));
  BlockBuilder builder(interval);
  const std::string block = sorted.empty() ? "" : BuildBlock(builder, sorted);
  done.push_back(sorted.empty() ? "Clear() of an iterator that had another block"
                                : Concat("Reset() to this block; the interval is ", interval));
  sorted.empty() ? cursor.Clear() : cursor.Reset(block);
  TKV_RETURN_IF_FOUND(Walk(iterator, sorted, script.moves, done));
  TKV_RETURN_IF_FOUND(CheckViews(cursor, block, interval, done));
  return cursor.damaged() ? Wrong("the block is correct, but damaged() is true") : Result();
}

// If a seek reads the block from its start, this task needs hours.
Result CheckLargeBlock(uint64_t /*seed*/) {
  constexpr uint64_t kCount = 300'000;
  const auto key = [](uint64_t number) { return EncodeInternalKey({Concat(1'000'000 + number)}); };
  BlockBuilder builder(16);
  for (uint64_t number = 0; number < kCount; ++number) builder.Add(key(number), "");
  BlockIterator cursor(builder.Finish());
  for (uint64_t number = 1; number < kCount; ++number) {
    cursor.Seek(key(number));
    if (cursor.Valid()) cursor.Prev();
    if (!cursor.Valid() || cursor.key() != key(number - 1)) {
      return Wrong(Concat("in a large block, Seek() and Prev() miss the entry before ", number));
    }
  }
  return {};
}

// FencedBytes is a copy of some bytes. A read after their end crashes the program.
class FencedBytes {
 public:
  explicit FencedBytes(std::string_view bytes) {
    const auto page = static_cast<size_t>(getpagesize());
    size_ = (bytes.size() / page + 2) * page;
    void* pages = mmap(nullptr, size_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    TKV_CHECK(pages != MAP_FAILED);
    pages_ = static_cast<char*>(pages);
    char* fence = pages_ + size_ - page;
    TKV_CHECK(mprotect(fence, page, PROT_NONE) == 0);
    view_ = {fence - bytes.size(), bytes.size()};
    std::ranges::copy(bytes, fence - bytes.size());
  }
  ~FencedBytes() { munmap(pages_, size_); }
  FencedBytes(const FencedBytes&) = delete;
  FencedBytes& operator=(const FencedBytes&) = delete;

  std::string_view view() const { return view_; }

 private:
  char* pages_;
  size_t size_;
  std::string_view view_;
};

// Reads a block in all ways. It may be malformed, and it is if `is_malformed`.
Result ReadDamagedBlock(std::string_view bytes, bool is_malformed, const std::string& what) {
  const FencedBytes block(bytes);
  BlockIterator cursor(block.view());
  for (int way = 0; way < 4; ++way) {
    const std::string target = ExampleEntries()[1].key;
    if (way == 0) cursor.SeekToFirst();
    if (way == 1) cursor.SeekToLast();
    if (way == 2) cursor.Seek(target);
    if (way == 3) cursor.SeekForPrev(target);
    for (size_t steps = 0; cursor.Valid(); way % 2 == 0 ? cursor.Next() : cursor.Prev()) {
      if (++steps > bytes.size()) return Stuck(Concat("a scan does not end in ", what));
      if (cursor.damaged()) return Wrong(Concat("Valid() and damaged() are both true in ", what));
      const std::string key(cursor.key());
      const std::string value(cursor.value());
      if (key.size() < kInternalKeyTrailerBytes || value.size() > bytes.size()) {
        return Wrong(Concat("the iterator returns the key ", Quote(key), " in ", what));
      }
    }
    if (is_malformed && !cursor.damaged()) {
      return Wrong(Concat("after a scan, damaged() must be true for ", what));
    }
  }
  const std::string example = BytesOf(kExampleBlock);
  cursor.Reset(example);
  return cursor.damaged() ? Wrong("Reset() to a correct block must clear damaged()") : Result();
}

Result CheckDamagedBlocks(const Script& script, Lines& done) {
  const std::string example = BytesOf(kExampleBlock);
  struct Change {
    size_t offset;
    char byte;
    const char* what;
  };
  for (const Change& change : {Change{64, 0, "no restart points"},
                               {64, 100, "more restart points than bytes"},
                               {0, 1, "a first key that shares a byte"},
                               {1, 7, "a key of seven bytes"},
                               {19, 14, "a key that shares more bytes than the previous one has"},
                               {37, 4, "a value that reaches into the restart points"}}) {
    std::string block = example;
    block[change.offset] = change.byte;
    TKV_RETURN_IF_FOUND(ReadDamagedBlock(block, true, Concat("a block with ", change.what)));
  }
  TKV_RETURN_IF_FOUND(ReadDamagedBlock("abc", true, "a block of three bytes"));
  std::string block = example;
  for (const uint64_t number : script.data) {
    Random random(number);
    if (random.OneIn(2)) block = example;
    const size_t offset = random.Uniform(block.size());
    const size_t count = random.OneIn(4) ? std::min<size_t>(4, block.size() - offset) : 1;
    const auto byte = static_cast<char>(random.OneIn(3) ? 0xff : random.Uniform(70));
    done.push_back(Concat(block == example ? "the example: " : "and: ", Counted(count, "byte"),
                          " at offset ", offset, " set to ", static_cast<uint8_t>(byte) + 0));
    block.replace(offset, count, count, byte);
    TKV_RETURN_IF_FOUND(ReadDamagedBlock(block, false, "a damaged block"));
  }
  return {};
}

// This filter has the keys "0" to "99", with 10 bits for each.
constexpr std::string_view kExampleFilter =
    "56c846d1acba0f186c82f22fc0325a90de9232ab377a54e568d46500c27421a1170420de1d741cf43e401c"
    "2009a1e5ec6f39089335fac01e101748b12a05dfb10b694cd8f97957cab123e7c6f0745b43248d597200cd"
    "41f7fc1a92b04a4b18c00c11638591a100f4320aa90000fd4428a336a5662136c831cd4576c73a94521106";

Result CheckExampleFilter() {
  const std::string example = BytesOf(kExampleFilter);
  BloomFilter filter;
  if (!filter.MayContain("a")) return Wrong("a filter without Decode() may contain every key");
  if (!filter.Decode(example)) return Wrong("Decode() refuses a filter of the given engine");
  for (int key = 0; key < 100; ++key) {
    if (filter.MayContain(Concat(key))) continue;
    return Wrong(Concat("a filter of the given engine contains \"", key, "\", but MayContain() ",
                        "is false; see docs/formats/table.md for the hash and the probes"));
  }
  const std::string line(64, 'x');
  for (const std::string& malformed :
       {std::string(), std::string("\6"), line, line + "x\6", line + '\0'}) {
    if (BloomFilter().Decode(malformed)) {
      return Wrong(Concat("Decode() must refuse ", malformed.size(), " bytes that are not whole ",
                          "lines and a positive number of probes"));
    }
  }
  return {};
}

Result CheckShortKey() {
  BloomFilterBuilder empty(/*versioned=*/true);
  BloomFilterBuilder with_short_key(/*versioned=*/true);
  empty.Add("");
  with_short_key.Add("abc");
  if (empty.Finish(10) == with_short_key.Finish(10)) return {};
  return Wrong("in a versioned filter, a key that is shorter than a version counts as empty");
}

Result CheckFilter(uint64_t seed) {
  TKV_RETURN_IF_FOUND(CheckExampleFilter());
  TKV_RETURN_IF_FOUND(CheckShortKey());
  Random random(seed);
  const bool versioned = random.OneIn(2);
  const uint64_t count = random.OneIn(3) ? random.Between(1, 5) : random.Between(1000, 2000);
  const int bits = random.OneIn(2) ? 10 : static_cast<int>(random.Between(1, 60));
  const std::string what = Concat(versioned ? "a versioned" : "a", " filter of ",
                                  Counted(count, "key"), " with ", bits, " bits for each");
  const auto prefix = [seed](uint64_t number) { return Concat(seed, '/', number); };
  const auto key = [&](uint64_t number, char version) {
    return prefix(number) + std::string(versioned ? kVersionBytes : 0, version);
  };
  BloomFilterBuilder builder(versioned);
  builder.Add("");
  for (uint64_t number = 1; number < count; ++number) {
    for (const char version : {'a', 'b'}) builder.Add(key(number, version));
  }
  const std::string encoded = builder.Finish(bits);
  if (encoded.size() > count * bits / 8 + 65) {
    return Wrong(Concat(what, " has ", encoded.size(), " bytes; repeated keys count once"));
  }
  BloomFilter filter;
  if (!filter.Decode(std::string(encoded))) return Wrong(Concat("Decode() refuses ", what));
  if (!filter.MayContain("")) return Wrong(Concat(what, " has lost the empty key"));
  for (uint64_t number = 1; number < count; ++number) {
    // A filter that is not versioned knows nothing about prefixes.
    const std::string known = versioned ? prefix(number) : prefix(number).substr(1);
    if (!filter.MayContain(key(number, 'c')) || !filter.MayContainVersionOf(known)) {
      return Wrong(Concat(what, " denies ", Quote(prefix(number)), ", so a read would miss it"));
    }
  }
  constexpr int kTries = 4000;
  int positives = 0;
  for (uint64_t number = count; number < count + kTries; ++number) {
    positives += filter.MayContain(key(number, 'a')) ||
                 (versioned && filter.MayContainVersionOf(prefix(number)));
  }
  if (bits < 10 || positives <= kTries / 40) return {};
  return Wrong(Concat(what, " has ", positives, " false positives in ", kTries,
                      " keys; at most 2.5 % are allowed"));
}

// WatchedFile knows whether all its bytes are synced. It refuses one append, if `failing` says so.
struct WatchedFile final : WritableFile {
  absl::Status Append(std::string_view data) override {
    if (++appends == failing) return ResourceExhausted("the disk is full");
    content.append(data);
    return absl::OkStatus();
  }
  absl::Status Sync() override {
    synced_bytes = content.size();
    return sync_result;
  }
  void MakeTemporary() override {}
  absl::Status Close() override { return absl::OkStatus(); }

  std::string content;
  size_t synced_bytes = 0;
  int appends = 0;
  int failing = 0;
  absl::Status sync_result;
};

// Some blocks are large, and some do not compress.
std::string DrawBlock(Random& random, bool* compresses) {
  std::string block(random.OneIn(150) ? 1'200'000 : random.Between(1, 2000), 'x');
  *compresses = block.size() > 2000 || random.OneIn(2);
  for (size_t at = 0; !*compresses && at < block.size(); ++at) {
    block[at] = static_cast<char>(random.Next());
  }
  *compresses &= block.size() >= 100;
  return block;
}

Result CheckBlockWriter(const Script& script, Lines& done) {
  Random setup(script.setup);
  const int level = static_cast<int>(setup.Uniform(3));
  WatchedFile file;
  if (setup.OneIn(8)) file.failing = 1;
  if (setup.OneIn(8)) file.sync_result = DataLoss("the sync has failed");
  BlockWriter writer(file, level);
  std::vector<std::pair<BlockHandle, std::string>> written;
  absl::Status status;
  for (size_t i = 0; i < std::min<size_t>(script.data.size(), 12) && status.ok(); ++i) {
    Random random(script.data[i]);
    bool compresses = false;
    std::string block = DrawBlock(random, &compresses);
    done.push_back(Concat("Write() of ", block.size(), " bytes at zstd level ", level));
    const auto handle = writer.Write(std::string(block));
    status = handle.status();
    if (!status.ok()) break;
    const uint64_t most = compresses && level > 0 ? block.size() / 2 : block.size();
    if (handle->size > most || (level == 0 && handle->size != most)) {
      return Wrong(Concat("the block takes ", handle->size, " bytes; at this level, it may take ",
                          level == 0 ? "exactly " : "at most ", most));
    }
    written.emplace_back(*handle, std::move(block));
  }
  if (status.ok())
    status =
        writer.Finish({.index = {1, 2}, .filter = {}, .properties = {3, 4}, .range_deletes = {}});
  if (file.failing > 0 || !file.sync_result.ok()) {
    return status.ok() ? Wrong("the file has failed, but no call has returned an error") : Result();
  }
  TKV_RETURN_IF_FOUND(ExpectOk(status, "Write() and Finish()"));
  const size_t size = file.content.size();
  if (file.synced_bytes != size || writer.offset() != size || size < kFooterBytes) {
    return Wrong(Concat("after Finish(), the file has ", size, " bytes, of which ",
                        file.synced_bytes, " are synced, and offset() is ", writer.offset()));
  }
  const auto footer =
      DecodeFooter(file.content.substr(size - kFooterBytes), "", size - kFooterBytes);
  TKV_RETURN_IF_FOUND(ExpectOk(footer.status(), "reading the footer"));
  const BlockReader reader({std::make_unique<StringRandomAccessFile>(file.content), size, "table"});
  for (const auto& [handle, block] : written) {
    const auto read = reader.Read(handle);
    TKV_RETURN_IF_FOUND(ExpectOk(read.status(), "reading a block with the given BlockReader"));
    if (std::string_view(*read) != block) return Wrong("a handle leads to other bytes");
  }
  return {};
}

// TableInput is what a TableBuilder gets.
struct TableInput {
  Options options;
  bool versioned = false;
  Entries versions;
  std::vector<RangeTombstone> tombstones;
};

// Every key of the input must lie within the bounds, and each bound must be one of them.
Result CheckBounds(const TableBuilder& builder, const TableInput& input) {
  std::vector<std::string> lower;
  std::vector<std::string> upper;
  for (const ModelEntry& entry : input.versions) lower.push_back(upper.emplace_back(entry.key));
  for (const RangeTombstone& tombstone : input.tombstones) {
    lower.push_back(SmallestOf(tombstone));
    upper.push_back(LargestOf(tombstone));
  }
  const std::string smallest = std::ranges::min(lower, ComesBefore);
  const std::string largest = std::ranges::max(
      upper, [](const auto& a, const auto& b) { return CompareLargest(a, b) < 0; });
  if (builder.smallest() == smallest && builder.largest() == largest) return {};
  return Wrong(Concat("smallest() and largest() must be ", ShowInternalKey(smallest), " and ",
                      ShowInternalKey(largest), ", but are ", ShowInternalKey(builder.smallest()),
                      " and ", ShowInternalKey(builder.largest())));
}

Result CheckProperties(const Table& table, const TableInput& input) {
  std::vector<SequenceNumber> sequences;
  TableProperties expected = table.properties();
  expected.entries = input.versions.size();
  expected.deletions = expected.raw_bytes = 0;
  for (const ModelEntry& entry : input.versions) {
    ParsedInternalKey key;
    TKV_CHECK(ParseInternalKey(entry.key, &key));
    sequences.push_back(key.sequence);
    expected.deletions += key.type == ValueType::kDelete;
    expected.raw_bytes += entry.key.size() + entry.value.size();
  }
  for (const RangeTombstone& tombstone : input.tombstones) sequences.push_back(tombstone.sequence);
  expected.smallest_sequence = std::ranges::min(sequences);
  expected.largest_sequence = std::ranges::max(sequences);
  expected.data_blocks = 0;
  table.ForEachBlock({}, [&](std::string_view, uint64_t) { ++expected.data_blocks; });
  const auto text = [](const TableProperties& of) {
    return Concat(of.entries, " entries, ", of.deletions, " deletions, ", of.data_blocks,
                  " blocks, ", of.raw_bytes, " bytes, sequence numbers ", of.smallest_sequence,
                  " to ", of.largest_sequence);
  };
  if (text(table.properties()) != text(expected)) {
    return Wrong(Concat("the properties must be: ", text(expected),
                        "; they are: ", text(table.properties())));
  }
  const bool is_one_each = input.options.block_bytes == 1;
  const bool is_one = input.options.block_bytes > 2 * expected.raw_bytes + 100;
  if ((is_one_each && expected.data_blocks != expected.entries) ||
      (is_one && expected.data_blocks > 1)) {
    return Wrong(Concat("the table has ", expected.data_blocks, " blocks; see block_bytes"));
  }
  return {};
}

// Seeks each key, also at a newer and at an older sequence number.
Result CheckLookups(const Table& table, const TableInput& input, const int& reads) {
  IteratorModel model(input.versions);
  for (const ModelEntry& entry : input.versions) {
    const std::string_view user_key = UserKeyOf(entry.key);
    if (!table.MayContain(user_key)) {
      return Wrong(Concat("the filter of the table denies ", ShowUserKey(user_key)));
    }
    for (const std::string& target : {entry.key, EncodeInternalKey({user_key, kMaxSequenceNumber}),
                                      EncodeInternalKey({user_key, 0})}) {
      const int reads_before = reads;
      std::string found;
      const auto note = [&](const ParsedInternalKey& key, auto) { found = EncodeInternalKey(key); };
      TKV_RETURN_IF_FOUND(ExpectOk(table.Get(target, false, note), "Table::Get()"));
      model.Seek(target);
      const bool exists = model.Valid() && UserKeyOf(model.key()) == user_key;
      if (found != (exists ? model.key() : "") || reads > reads_before + 1) {
        return Wrong(Concat("Table::Get() of ", ShowInternalKey(target), " goes to the wrong ",
                            "block; check the separators in the index"));
      }
    }
  }
  int positives = 0;
  for (int key = 0; key < 50; ++key) positives += table.MayContain(Concat(key, " is not a key"));
  const bool has_filter = input.options.bloom_bits_per_key > 0 && !input.versions.empty();
  if (has_filter ? positives < 25 : positives == 50) return {};
  return Wrong("the table must have a filter exactly if it has entries and bloom_bits_per_key > 0");
}

absl::Status Build(TableBuilder& builder, const TableInput& input, bool tombstones_first) {
  absl::Status status;
  for (const bool tombstones : {tombstones_first, !tombstones_first}) {
    if (tombstones) {
      for (const RangeTombstone& tombstone : input.tombstones) builder.AddTombstone(tombstone);
      continue;
    }
    for (const auto& [key, value] : input.versions) status.Update(builder.Add(key, value));
  }
  return builder.Finish();
}

Result CheckTable(const Script& script, Lines& done) {
  Random setup(script.setup);
  History history;
  for (const uint64_t number : script.data) {
    Random random(number);
    history.events.push_back(History::DrawEvent(random, history.events.size() + 1));
    done.push_back(history.events.back().Text());
  }
  const FragmentedTombstones fragments(history.Tombstones());
  TableInput input{{}, setup.OneIn(3), history.Versions(), fragments.ToTombstones()};
  input.options.block_bytes = std::array{1, 60, 400, 1 << 20}[setup.Uniform(4)];
  input.options.bloom_bits_per_key = setup.OneIn(4) ? 0 : 10;
  input.options.zstd_level = static_cast<int>(setup.Uniform(2));
  done.push_back(Concat("block_bytes ", input.options.block_bytes, ", bloom_bits_per_key ",
                        input.options.bloom_bits_per_key, input.versioned ? ", versioned" : ""));
  WatchedFile file;
  if (setup.OneIn(10)) file.failing = 1;
  TableBuilder builder(input.options, file, input.versioned);
  if (!builder.empty()) return Wrong("a new builder must be empty()");
  if (history.events.empty()) return {};
  const absl::Status status = Build(builder, input, setup.OneIn(2));
  if (file.failing > 0) {
    return ExpectError(status, absl::StatusCode::kResourceExhausted, "an append has failed");
  }
  TKV_RETURN_IF_FOUND(ExpectOk(status, "Finish()"));
  if (builder.empty() || builder.entries() != input.versions.size() ||
      builder.file_bytes() != file.content.size() || file.synced_bytes != file.content.size()) {
    return Wrong(
        "after Finish(), empty(), entries() or file_bytes() is wrong, or a sync is missing");
  }
  TKV_RETURN_IF_FOUND(CheckBounds(builder, input));
  int reads = 0;
  const auto table = Table::Open(std::make_unique<StringRandomAccessFile>(file.content, &reads),
                                 "table", 1, nullptr);
  TKV_RETURN_IF_FOUND(ExpectOk(table.status(), "Table::Open()"));
  TKV_RETURN_IF_FOUND(CheckProperties(**table, input));
  TKV_RETURN_IF_FOUND(CheckLookups(**table, input, reads));
  const auto& tombstones = (*table)->tombstones();
  for (const RangeTombstone& one : input.tombstones) {
    if (tombstones == nullptr || tombstones->Newest(one.begin, one.sequence) != one.sequence) {
      return Wrong(Concat("the table lacks the range delete at ", one.sequence));
    }
  }
  if (input.versions.empty()) return {};
  return Walk(*(*table)->NewIterator(false), input.versions, script.moves, done);
}

std::vector<Task> Tasks() {
  return {ScriptedTask("e3-block-write", CheckBlockBuilder),
          ScriptedTask("e3-block-read", CheckBlockIterator),
          {"e3-block-large", CheckLargeBlock},
          ScriptedTask("e3-block-damage", CheckDamagedBlocks),
          {"e3-filter", CheckFilter},
          ScriptedTask("e3-compress", CheckBlockWriter),
          ScriptedTask("e3-table", CheckTable)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
