#include "graders/lsm/program_generator.h"
#include "graders/task/fields.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace tinykv::lsm::grading {
namespace {

namespace gen = rc::gen;
using tinykv::grading::Build;
using tinykv::grading::Set;

// Programs are three times as long as RapidCheck's default, because it takes many writes to fill
// several levels.
constexpr double kLengthFactor = 3;

// Style determines the sizes in a program. Most programs have small memtables and tables, so that a
// few writes already cause flushes and compactions.
struct Style {
  int keys = kKeys;              // Programs with few keys have many versions of each.
  int key_filler_bytes_min = 0;  // see Setup
  int key_filler_bytes_max = 0;
  std::size_t large_values = 0;  // About this many of 1000 values do not fit into 64 KiB.
  uint64_t scale = 1;            // factor for the sizes of memtables, blocks and tables
};

rc::Gen<int> AnyKey(const Style& style) { return gen::inRange(0, style.keys); }
rc::Gen<int> AnySlot() { return gen::inRange(0, kSlots); }
rc::Gen<ColumnFamilyId> AnyColumnFamily() {
  // Prefer one column family, so that its levels fill.
  return gen::weightedElement<ColumnFamilyId>({{6, 0}, {2, 1}, {1, 2}});
}

// Returns nullopt, or `some` with a probability of `percent`.
rc::Gen<std::optional<int>> Maybe(std::size_t percent, rc::Gen<int> some) {
  return gen::weightedOneOf<std::optional<int>>(
      {{100 - percent, gen::just(std::optional<int>())},
       {percent, gen::map(std::move(some), [](int value) { return std::optional(value); })}});
}

template <typename T>
rc::Gen<std::optional<T>> Some(rc::Gen<T> some) {
  return gen::map(std::move(some), [](T value) { return std::optional(std::move(value)); });
}

template <typename T>
rc::Gen<Command> AsCommand(rc::Gen<T> action) {
  return gen::map(std::move(action), [](T value) { return Command{std::move(value)}; });
}

rc::Gen<bool> Percent(std::size_t percent) {
  return gen::weightedElement<bool>({{100 - percent, false}, {percent, true}});
}

// Generates mostly short ranges, so that deleting a range leaves other keys.
rc::Gen<KeySpan> AnyKeySpan(const Style& style) {
  return gen::weightedOneOf<KeySpan>(
      {{8, gen::apply(
               [last = style.keys - 1](int begin, int keys) {
                 return KeySpan{begin, std::min(begin + keys, last)};
               },
               AnyKey(style), gen::inRange(0, 12))},
       {2, Build<KeySpan>(Set(&KeySpan::begin, AnyKey(style)),
                          Set(&KeySpan::end, Maybe(70, AnyKey(style))))}});
}

rc::Gen<std::vector<Modification>> AnyModifications(const Style& style) {
  const auto value_bytes =
      gen::weightedOneOf<int>({{700 - style.large_values, gen::inRange(0, 150)},
                               {70, gen::inRange(0, 3000)},
                               {210, gen::just(0)},
                               {style.large_values, gen::element(70'000, 300'000)}});
  const auto modification = Build<Modification>(
      Set(&Modification::column_family, AnyColumnFamily()), Set(&Modification::key, AnyKey(style)),
      Set(&Modification::value_bytes, Maybe(75, value_bytes)));
  const auto range_delete =
      Build<Modification>(Set(&Modification::column_family, AnyColumnFamily()),
                          Set(&Modification::deleted, Some(AnyKeySpan(style))));
  // The list may be empty, because an empty batch is valid too.
  return gen::resize(12, gen::container<std::vector<Modification>>(gen::weightedOneOf<Modification>(
                             {{20, modification}, {1, range_delete}})));
}

rc::Gen<Command> AnyWrite(const Style& style) {
  return AsCommand(Build<Write>(Set(&Write::modifications, AnyModifications(style)),
                                Set(&Write::sync, Percent(30)), Set(&Write::no_wait, Percent(10))));
}

rc::Gen<Command> AnyIngest(const Style& style) {
  const auto cleared = Build<ClearedSpan>(Set(&ClearedSpan::column_family, AnyColumnFamily()),
                                          Set(&ClearedSpan::keys, AnyKeySpan(style)));
  const auto file = Build<IngestedFile>(Set(&IngestedFile::column_family, AnyColumnFamily()),
                                        Set(&IngestedFile::first_key, AnyKey(style)),
                                        Set(&IngestedFile::keys, gen::inRange(1, 30)),
                                        Set(&IngestedFile::value_bytes, gen::inRange(0, 100)));
  return AsCommand(Build<Ingest>(
      Set(&Ingest::cleared, gen::resize(3, gen::container<std::vector<ClearedSpan>>(cleared))),
      Set(&Ingest::files,
          gen::resize(kIngestedFilesMax, gen::container<std::vector<IngestedFile>>(file))),
      Set(&Ingest::modifications, AnyModifications(style)),
      Set(&Ingest::with_unordered_file, Percent(5))));
}

rc::Gen<Command> AnyGet(const Style& style) {
  return AsCommand(Build<Get>(Set(&Get::column_family, AnyColumnFamily()),
                              Set(&Get::key, AnyKey(style)),
                              Set(&Get::snapshot, Maybe(30, AnySlot()))));
}

rc::Gen<Command> AnyOpenCursor(const Style& style) {
  return AsCommand(Build<OpenCursor>(Set(&OpenCursor::slot, AnySlot()),
                                     Set(&OpenCursor::column_family, AnyColumnFamily()),
                                     Set(&OpenCursor::snapshot, Maybe(30, AnySlot())),
                                     Set(&OpenCursor::lower_bound, Maybe(30, AnyKey(style))),
                                     Set(&OpenCursor::upper_bound, Maybe(30, AnyKey(style)))));
}

rc::Gen<Command> AnyMoveCursor(const Style& style) {
  using Move = MoveCursor::Move;
  const auto move = gen::weightedElement<Move>({{8, Move::kNext},
                                                {8, Move::kPrev},
                                                {4, Move::kSeek},
                                                {4, Move::kSeekForPrev},
                                                {1, Move::kSeekToFirst},
                                                {1, Move::kSeekToLast}});
  return AsCommand(Build<MoveCursor>(
      Set(&MoveCursor::slot, AnySlot()), Set(&MoveCursor::move, move),
      Set(&MoveCursor::key, AnyKey(style)), Set(&MoveCursor::times, gen::inRange(1, 12))));
}

rc::Gen<Command> AnyMeasure(const Style& style) {
  return AsCommand(Build<Measure>(Set(&Measure::column_family, AnyColumnFamily()),
                                  Set(&Measure::lower_bound, Maybe(60, AnyKey(style))),
                                  Set(&Measure::upper_bound, Maybe(60, AnyKey(style))),
                                  Set(&Measure::key, AnyKey(style))));
}

rc::Gen<std::optional<Damage>> AnyDamage() {
  using Kind = Damage::Kind;
  const auto kind = gen::weightedElement<Kind>(
      {{6, Kind::kFlipBit}, {2, Kind::kCut}, {1, Kind::kRemove}, {1, Kind::kReplace}});
  const auto any_number = gen::resize(rc::kNominalSize, gen::inRange<uint64_t>(0, 1'000'000));
  return gen::weightedOneOf<std::optional<Damage>>(
      {{2, gen::just(std::optional<Damage>())},
       {1, Some(Build<Damage>(Set(&Damage::kind, kind), Set(&Damage::file, any_number),
                              Set(&Damage::place, any_number)))}});
}

rc::Gen<Command> AnyCrash() {
  const auto soon = [](std::size_t percent, uint64_t most) {
    return gen::weightedOneOf<uint64_t>(
        {{100 - percent, gen::just<uint64_t>(0)}, {percent, gen::inRange<uint64_t>(1, most)}});
  };
  return AsCommand(Build<Crash>(
      Set(&Crash::power_loss, Percent(70)), Set(&Crash::after_changes, soon(80, 80)),
      Set(&Crash::recovery_changes, soon(30, 25)),
      Set(&Crash::seed, gen::inRange<uint64_t>(0, 1'000'000)), Set(&Crash::damage, AnyDamage())));
}

rc::Gen<Command> AnyFault() {
  using Kind = Fault::Kind;
  const auto kind = gen::weightedElement<Kind>(
      {{2, Kind::kNone}, {5, Kind::kFailedChange}, {4, Kind::kFailedRead}, {2, Kind::kFullDisk}});
  const auto at = gen::weightedOneOf<uint64_t>(
      {{4, gen::inRange<uint64_t>(1, 80)}, {1, gen::inRange<uint64_t>(1, 10'000)}});
  return AsCommand(
      Build<Fault>(Set(&Fault::kind, kind), Set(&Fault::at, at), Set(&Fault::sticky, Percent(50))));
}

rc::Gen<Command> AnyCommand(const Style& style, const Hazards& hazards) {
  const auto if_wanted = [](bool wanted, std::size_t weight) { return wanted ? weight : 0; };
  const auto in_slot = [](auto member, auto value) {
    return AsCommand(Build<decltype(value)>(Set(member, AnySlot())));
  };
  return gen::weightedOneOf<Command>(
      {{50, AnyWrite(style)},
       {8, AnyGet(style)},
       {6, AnyOpenCursor(style)},
       {14, AnyMoveCursor(style)},
       {3, in_slot(&TakeSnapshot::slot, TakeSnapshot())},
       {2, in_slot(&DropSnapshot::slot, DropSnapshot())},
       {3, AnyIngest(style)},
       {3, gen::just(Command{Flush()})},
       {2, AsCommand(Build<Compact>(Set(&Compact::column_family, AnyColumnFamily()),
                                    Set(&Compact::lower_bound, Maybe(30, AnyKey(style))),
                                    Set(&Compact::upper_bound, Maybe(30, AnyKey(style)))))},
       {1, gen::just(Command{SyncLog()})},
       {2, gen::just(Command{MakeCheckpoint()})},
       {4, AnyMeasure(style)},
       {8, AsCommand(Build<RunBackground>(Set(&RunBackground::tasks, gen::inRange(1, 6))))},
       {if_wanted(hazards.restarts, 2), gen::just(Command{Reopen()})},
       {if_wanted(hazards.crashes, 4), AnyCrash()},
       {if_wanted(hazards.faults, 3), AnyFault()}});
}

rc::Gen<Setup> AnySetup(const Style& style) {
  const uint64_t scale = style.scale;
  const auto block_bytes = [scale](uint32_t bytes) { return static_cast<uint32_t>(bytes * scale); };
  return Build<Setup>(
      Set(&Setup::memtable_bytes,
          gen::element<uint64_t>(scale * (2 << 10), scale * 600, scale * (8 << 10))),
      Set(&Setup::immutable_memtables_max, gen::element(2, 1, 3)),
      Set(&Setup::block_bytes,
          gen::element<uint32_t>(block_bytes(256), 1, block_bytes(64), block_bytes(2048))),
      Set(&Setup::table_bytes,
          gen::element<uint64_t>(scale * (2 << 10), scale * 500, scale * (8 << 10))),
      Set(&Setup::bloom_bits_per_key, gen::element(10, 0, 2)),
      Set(&Setup::zstd_level, gen::element(1, 0)),
      Set(&Setup::block_cache_bytes, gen::element<uint64_t>(8 << 10, 0, 1 << 20)),
      Set(&Setup::l0_compact_tables, gen::element(2, 1, 4)),
      Set(&Setup::levels, gen::element(4, 2, 3, 7)),
      Set(&Setup::level_multiplier, gen::element(2, 1, 4)),
      Set(&Setup::manifest_bytes_max, gen::element<uint64_t>(1 << 10, 1, 1 << 20)),
      Set(&Setup::seed, gen::inRange<uint64_t>(0, 1000)),
      Set(&Setup::key_filler_bytes,
          gen::resize(rc::kNominalSize,
                      gen::inRange(style.key_filler_bytes_min, style.key_filler_bytes_max + 1))));
}

rc::Gen<Program> ProgramOf(const Style& style, const Hazards& hazards) {
  const auto commands =
      gen::scale(kLengthFactor, gen::container<std::vector<Command>>(AnyCommand(style, hazards)));
  return Build<Program>(Set(&Program::setup, AnySetup(style)), Set(&Program::commands, commands));
}

}  // namespace

rc::Gen<Program> AnyProgram(const Hazards& hazards) {
  return gen::weightedOneOf<Program>(
      {{14, ProgramOf({}, hazards)},
       {3, ProgramOf({.keys = 6, .scale = 8}, hazards)},
       {2,
        ProgramOf({.key_filler_bytes_min = 60, .key_filler_bytes_max = 260, .scale = 4}, hazards)},
       {1,
        ProgramOf(
            {.keys = 40, .key_filler_bytes_min = 4000, .key_filler_bytes_max = 4000, .scale = 16},
            hazards)},
       {1, ProgramOf({.large_values = 10, .scale = 2}, hazards)}});
}

}  // namespace tinykv::lsm::grading
