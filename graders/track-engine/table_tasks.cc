// This program has the tasks of part e3. This file has those for compression and whole tables.
#include <zstd.h>

#include <algorithm>

#include "graders/track-engine/history.h"
#include "graders/track-engine/scenarios.h"
#include "graders/track-engine/watched_file.h"
#include "lsm/string_file.h"
#include "lsm/table/block_builder.h"
#include "lsm/table/block_iterator.h"
#include "lsm/table/block_reader.h"
#include "lsm/table/block_writer.h"
#include "lsm/table/bloom_filter.h"
#include "lsm/table/table_builder.h"

namespace tinykv::lsm::track {
namespace {

// Writers may collect blocks before they append them. Some runs write more than this.
constexpr size_t kCollectedBytes = 1 << 20;

// Returns bytes that cannot be compressed. REQUIRES: `size` is at most 2 * kCollectedBytes.
std::string_view Noise(size_t size) {
  static const std::string kNoise = [] {
    std::string noise;
    for (Random random(1); noise.size() < 2 * kCollectedBytes;) PutFixed64(&noise, random.Next());
    return noise;
  }();
  return std::string_view(kNoise).substr(0, size);
}

// Compression saves nothing, nearly all, about an eighth, or more at higher levels.
std::string DrawBlock(Random& random, size_t size) {
  enum Content { kAllNoise, kNoNoise, kMostlyNoise, kWords };
  const Content content = DrawWeighted<Content>(
      random, {{kAllNoise, 1}, {kNoNoise, 1}, {kMostlyNoise, 2}, {kWords, size < 20'000 ? 1 : 0}});
  const uint64_t percent = content == kAllNoise  ? 100
                           : content == kNoNoise ? 0
                                                 : random.Between(80, 94);
  std::string block(Noise(content == kWords ? 0 : size * percent / 100));
  while (content == kWords && block.size() < size) {
    block += Concat("word ", random.Uniform(300), ", ");
  }
  block.resize(size, 'x');
  return block;
}

int DrawLevel(Random& random) {
  if (random.OneIn(10)) return -1;
  return static_cast<int>(random.OneIn(5) ? random.Between(2, 7) : random.Uniform(2));
}

// StoredFile reads the blocks of a finished file with the given BlockReader.
struct StoredFile {
  StoredFile(const std::string& bytes, int zstd_level)
      : content(bytes),
        level(zstd_level),
        reader({std::make_unique<StringRandomAccessFile>(bytes), bytes.size(), "table"}) {}

  // Sets `block`, and checks that it was compressed exactly if that saves an eighth.
  Result Read(const BlockHandle& handle, std::string* block) const {
    const auto read = reader.Read(handle);
    TKV_RETURN_IF_FOUND(ExpectOk(read.status(), "reading a block with the given BlockReader"));
    block->assign(*read);
    const size_t size = block->size();
    const size_t paying = size - size / 8;
    const std::string what =
        Concat("at zstd level ", level, ", a block of ", size, " bytes takes ", handle.size);
    const bool is_compressed = content[handle.offset + handle.size] != 0;
    CountWork(is_compressed ? "compressed blocks" : "plain blocks");
    if (is_compressed && (level == 0 || handle.size > paying)) {
      return Wrong(what + (level == 0 ? ", but level 0 disables compression"
                                      : "; compression must save an eighth, or not be used"));
    }
    if (level == 0) return {};
    std::string frame(ZSTD_compressBound(size), '\0');
    const size_t best = ZSTD_compress(frame.data(), frame.size(), block->data(), size, level);
    // Other functions of zstd give slightly different sizes.
    const size_t most = best + best / 50 + 8;
    if (most >= (is_compressed ? handle.size : paying)) return {};
    const std::string sentence = Concat(what, ", but ZSTD_compress() needs only ", best);
    return is_compressed || level != 1 ? Remark(sentence) : Wrong(sentence);
  }

  const std::string& content;
  const int level;
  const BlockReader reader;
};

Result ExpectFinished(const WatchedFile& file, uint64_t reported_size) {
  const size_t size = file.content.size();
  if (file.synced_bytes == size && reported_size == size && size >= kFooterBytes) return {};
  return Wrong(Concat("after Finish(), the file has ", size, " bytes, of which ", file.synced_bytes,
                      " are synced, and the size that the writer reports is ", reported_size));
}

Result CheckBlockWriter(const Script& script, Lines& done) {
  Random setup(script.setup);
  const bool is_large = setup.OneIn(6);
  const int level = is_large ? static_cast<int>(setup.Uniform(2)) : DrawLevel(setup);
  const Values sizes = {.low = 1,
                        .high = is_large ? kCollectedBytes + 100'000 : 70'000,
                        .usual = is_large ? 300'000U : 4000U,
                        .limits = {kCollectedBytes - kBlockTrailerBytes},
                        .rare = is_large ? 3U : 12U};
  WatchedFile file(setup, is_large ? 4 : 2);
  BlockWriter writer(file, level);
  if (writer.offset() != 0) return Wrong("offset() of a new writer must be 0");
  std::vector<std::pair<BlockHandle, std::string>> written;
  for (const uint64_t number : AtMost(8, script.data)) {
    Random random(number);
    std::string block = DrawBlock(random, Draw(random, sizes));
    done.push_back(Concat("Write() of ", block.size(), " bytes at zstd level ", level));
    std::string copy = block;
    const auto handle = writer.Write(copy);
    Overwrite(copy);
    TKV_RETURN_IF_FOUND(file.CheckStatus(handle.status(), "Write()"));
    if (!handle.ok()) return {};
    if (const uint64_t end = handle->offset + handle->size + kBlockTrailerBytes;
        writer.offset() < end) {
      return Wrong(Concat("the block ends at ", end, ", but offset() is ", writer.offset()));
    }
    written.emplace_back(*handle, std::move(block));
  }
  const auto any = [&] { return BlockHandle{Draw(setup, {.rare = 2}), Draw(setup, {.rare = 2})}; };
  const Footer footer = {any(), any(), any(), any()};
  done.push_back("Finish()");
  TKV_RETURN_IF_FOUND(file.CheckStatus(writer.Finish(footer), "Finish()"));
  if (file.has_failed) return {};
  TKV_RETURN_IF_FOUND(ExpectFinished(file, writer.offset()));
  if (!file.content.ends_with(EncodeFooter(footer, file.content.size() - kFooterBytes))) {
    return Wrong("the file must end with the footer, which is encoded for its own offset");
  }
  if (written.size() >= 4 && file.content.size() < 16'000 && file.calls > written.size()) {
    TKV_RETURN_IF_FOUND(Remark("small blocks should be collected, and be appended together"));
  }
  const StoredFile stored(file.content, level);
  for (const auto& [handle, block] : written) {
    std::string read;
    TKV_RETURN_IF_FOUND(stored.Read(handle, &read));
    if (read != block) return Wrong("a handle leads to other bytes");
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

// Bounds is the smallest and the largest of the keys so far.
struct Bounds {
  void Include(const std::string& lower, const std::string& upper) {
    if (smallest.empty() || ComesBefore(lower, smallest)) smallest = lower;
    if (largest.empty() || CompareLargest(upper, largest) > 0) largest = upper;
  }

  std::string smallest;
  std::string largest;
};

Result CheckAccessors(const TableBuilder& builder, const Bounds& bounds, uint64_t entries,
                      const WatchedFile& file) {
  if (builder.empty() != bounds.smallest.empty() || builder.entries() != entries ||
      builder.file_bytes() < file.content.size()) {
    return Wrong(Concat("the table has ", entries, " entries and ", file.content.size(),
                        " written bytes, but empty() is ", builder.empty() ? "true" : "false",
                        ", entries() ", builder.entries(), ", and file_bytes() ",
                        builder.file_bytes()));
  }
  if (builder.empty()) return {};
  if (builder.smallest() == bounds.smallest && builder.largest() == bounds.largest) return {};
  return Wrong(Concat("smallest() and largest() must be ", ShowInternalKey(bounds.smallest),
                      " and ", ShowInternalKey(bounds.largest), ", but are ",
                      ShowInternalKey(builder.smallest()), " and ",
                      ShowInternalKey(builder.largest())));
}

// Adds the entries and the tombstones in a random order, and checks the builder after each call.
Result BuildTable(Random& random, const TableInput& input, WatchedFile& file) {
  TableBuilder builder(input.options, file, input.versioned);
  Bounds bounds;
  const uint64_t tombstones_percent = random.Uniform(3) * 50;
  size_t entries = 0;
  for (size_t tombstones = 0;;) {
    if (!file.has_failed) TKV_RETURN_IF_FOUND(CheckAccessors(builder, bounds, entries, file));
    const bool has_entry = entries < input.versions.size();
    if (tombstones < input.tombstones.size() &&
        (!has_entry || random.Uniform(100) < tombstones_percent)) {
      const RangeTombstone& tombstone = input.tombstones[tombstones++];
      std::string begin(tombstone.begin);
      std::string end(tombstone.end);
      builder.AddTombstone({begin, end, tombstone.sequence});
      Overwrite(begin);
      Overwrite(end);
      bounds.Include(SmallestOf(tombstone), LargestOf(tombstone));
    } else if (has_entry) {
      ModelEntry entry = input.versions[entries++];
      bounds.Include(entry.key, entry.key);
      TKV_RETURN_IF_FOUND(file.CheckStatus(builder.Add(entry.key, entry.value), "Add()"));
      Overwrite(entry.key);
      Overwrite(entry.value);
    } else {
      break;
    }
  }
  if (builder.empty()) return {};
  TKV_RETURN_IF_FOUND(file.CheckStatus(builder.Finish(), "Finish()"));
  if (file.has_failed) return file.CheckStatus(builder.Finish(), "another Finish()");
  TKV_RETURN_IF_FOUND(ExpectFinished(file, builder.file_bytes()));
  return CheckAccessors(builder, bounds, entries, file);
}

// A writer that collects blocks first appends while Finish() writes one of the blocks of this
// table, depending on the size of the value. This append fails.
Result CheckErrorInFinish(Random& random, Lines& done) {
  const std::string_view value = Noise(kCollectedBytes - random.Uniform(200));
  done = {Concat("a table with a range delete, and with a value of ", value.size(), " bytes"),
          "the first call of the file fails"};
  WatchedFile file(random, 0);
  while (!CallFaults(file.faults).HitsNext()) file.faults = CallFaults(random.Next(), 0);
  Options options;
  options.block_bytes = 2 * kCollectedBytes;
  options.zstd_level = 0;
  TableBuilder builder(options, file);
  builder.AddTombstone({"a", "b", 1});
  TKV_RETURN_IF_FOUND(file.CheckStatus(builder.Add(EncodeInternalKey({"c", 2}), value), "Add()"));
  return file.CheckStatus(builder.Finish(), "Finish()");
}

// Reads a block of entries, and checks its restart points.
Result ReadEntries(const StoredFile& stored, const BlockHandle& handle, size_t interval,
                   std::string_view name, Entries* entries) {
  if (handle.absent()) return {};
  std::string block;
  TKV_RETURN_IF_FOUND(stored.Read(handle, &block));
  BlockIterator cursor(block);
  for (cursor.SeekToFirst(); cursor.Valid(); cursor.Next()) {
    entries->push_back({std::string(cursor.key()), std::string(cursor.value())});
  }
  const size_t restarts = (entries->size() + interval - 1) / interval;
  if (restarts > 0 && DecodeFixed32(block.data() + block.size() - 4) == restarts) return {};
  return Wrong(Concat(name, " has ", entries->size(), " entries, so it must have ",
                      Counted(restarts, "restart point"), "; see docs/formats/table.md"));
}

Result CheckDataBlocks(const StoredFile& stored, const Footer& footer, uint64_t block_bytes) {
  Entries index;
  TKV_RETURN_IF_FOUND(ReadEntries(stored, footer.index, 1, "the index", &index));
  for (size_t i = 0; i < index.size(); i += 1 + index.size() / 8) {
    BlockHandle handle;
    if (!DecodeBlockHandle(index[i].value, &handle)) return Wrong("the index must have handles");
    Entries entries;
    TKV_RETURN_IF_FOUND(ReadEntries(stored, handle, 16, "a data block", &entries));
    BlockBuilder before_last(16);
    for (const ModelEntry& entry : entries) {
      if (&entry != &entries.back()) before_last.Add(entry.key, entry.value);
    }
    if (before_last.empty() || before_last.size_bytes() < block_bytes) continue;
    return Remark(Concat("a block continues after it has reached block_bytes = ", block_bytes));
  }
  return {};
}

// Checks what the given reader does not notice: restart points, compression, and the filter's size.
Result CheckLayout(const std::string& content, const TableInput& input) {
  const size_t offset = content.size() - kFooterBytes;
  const Footer footer = DecodeFooter(content.substr(offset), "table", offset).value();
  const StoredFile stored(content, input.options.zstd_level);
  TKV_RETURN_IF_FOUND(CheckDataBlocks(stored, footer, input.options.block_bytes));
  Entries found;
  TKV_RETURN_IF_FOUND(
      ReadEntries(stored, footer.range_deletes, 1, "the block of range deletes", &found));
  const auto is_same = [](const ModelEntry& entry, const RangeTombstone& tombstone) {
    return entry.key == SmallestOf(tombstone) && entry.value == tombstone.end;
  };
  if (!std::ranges::equal(found, input.tombstones, is_same)) {
    return Wrong("the block of range deletes must have exactly the tombstones that were added");
  }
  const int bits = input.options.bloom_bits_per_key;
  if (footer.filter.absent() != (bits == 0 || input.versions.empty())) {
    return Wrong("a table must have a filter exactly if it has entries and bloom_bits_per_key > 0");
  }
  if (footer.filter.absent()) return {};
  BloomFilterBuilder builder(input.versioned);
  for (const ModelEntry& entry : input.versions) builder.Add(UserKeyOf(entry.key));
  std::string filter;
  TKV_RETURN_IF_FOUND(stored.Read(footer.filter, &filter));
  if (filter == builder.Finish(bits)) return {};
  return Wrong(Concat("the filter must be the one that your BloomFilterBuilder makes of the user ",
                      "keys with ", bits, " bits for each", input.versioned ? ", versioned" : ""));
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
  // Each search reads a whole block, so a large table gets fewer.
  const size_t step = 1 + table.properties().raw_bytes / 20'000;
  for (size_t i = 0; i < input.versions.size(); i += step) {
    const ModelEntry& entry = input.versions[i];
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
  return {};
}

Result CheckTable(const Script& script, Lines& done) {
  Random setup(script.setup);
  Shape shape(setup);
  const bool is_large = setup.OneIn(12);
  if (is_large) shape.value_sizes = {.high = 400'000, .usual = 400'000};
  const auto numbers = AtMost(is_large ? 16 : setup.OneIn(5) ? 3 : SIZE_MAX, script.data);
  const History history = History::Of(shape, numbers, {.has_zeros = true}, done);
  const FragmentedTombstones fragments(history.Tombstones());
  TableInput input{{}, setup.OneIn(3), history.Versions(), fragments.ToTombstones()};
  if (setup.OneIn(12)) {
    done.push_back("the table gets only the range deletes");
    input.versions.clear();
  }
  Options& options = input.options;
  options.block_bytes = setup.OneIn(6) ? 1 : Draw(setup, {1, 1 << 24, /*usual=*/500, {}, 2});
  options.bloom_bits_per_key = setup.OneIn(5) ? 0 : static_cast<int>(Draw(setup, {1, 60, 12}));
  options.zstd_level = is_large ? 0 : DrawLevel(setup);
  done.push_back(Concat("block_bytes ", options.block_bytes, ", bloom_bits_per_key ",
                        options.bloom_bits_per_key, ", zstd_level ", options.zstd_level,
                        input.versioned ? ", versioned" : ""));
  WatchedFile file(setup, is_large ? 1 : 3);
  TKV_RETURN_IF_FOUND(BuildTable(setup, input, file));
  if (file.has_failed) return CheckErrorInFinish(setup, done);
  if (input.versions.empty() && input.tombstones.empty()) return {};
  int reads = 0;
  const auto table = Table::Open(std::make_unique<StringRandomAccessFile>(file.content, &reads),
                                 "table", 1, nullptr);
  TKV_RETURN_IF_FOUND(ExpectOk(table.status(), "Table::Open()"));
  TKV_RETURN_IF_FOUND(CheckProperties(**table, input));
  TKV_RETURN_IF_FOUND(CheckLayout(file.content, input));
  TKV_RETURN_IF_FOUND(CheckLookups(**table, input, reads));
  CountWork("tables");
  if (input.versions.empty()) return {};
  const auto iterator = (*table)->NewIterator(false);
  return Walker(*iterator, shape, input.versions, done).Walk(AtMost(10, script.moves));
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
