// This program has the tasks of part e6: compactions are safe, they end, and they are cheap.
#include <algorithm>
#include <unordered_map>

#include "graders/task/trace_request.h"
#include "graders/track-engine/costs.h"
#include "graders/track-engine/entries.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/format/range_tombstone.h"
#include "lsm/version/compaction_picker.h"

namespace tinykv::lsm::track {
namespace {

using TablePointer = TableList::value_type;

constexpr int kCompactionsMax = 2000;

// A place is a position in the key space. Place 2 * i is key i of the tree, and the odd place
// before it is the end of a range delete at this key. The last place is the end of the key space.
constexpr uint64_t kTreeKeys = 60;
constexpr uint64_t kLastPlace = 2 * kTreeKeys - 1;

// Tree is the levels of one column family. It applies compactions without reading any data, so only
// the bounds of its tables exist.
class Tree {
 public:
  Tree(const Script& script, const Options& options, Lines& done)
      : random_(script.setup + 2),
        keys_(DrawKeys(random_, kTreeKeys, {.high = 300, .usual = 4, .rare = 20})),
        table_bytes_(options.table_bytes),
        levels_(options.levels),
        cursors_(options.levels),
        done_(done),
        last_number_(DrawOrigin(random_, 100, kNumberMax / 2)) {
    for (const uint64_t number : script.data) {
      Random random(number);
      AddNew(random, random.OneIn(6) ? 0 : random.Uniform(levels_.size()));
    }
    for (std::string& cursor : cursors_) {
      if (random_.OneIn(3)) cursor = LargestAt(random_.Uniform(kLastPlace + 1), 1);
    }
  }

  const Levels& levels() const { return levels_; }
  const CompactionCursors& cursors() const { return cursors_; }
  FileNumber next_number() const { return last_number_ + 1; }
  const std::string& key(size_t index) const { return keys_[index]; }

  std::string Show(const TablePointer& table) const {
    const uint64_t last = LastOf(table);
    return Concat("table ", table->meta().number, " [", ShowUserKey(table->smallest_user_key()),
                  ", ", last == kLastPlace ? "the end" : ShowUserKey(keys_[(last + 1) / 2]),
                  last % 2 == 0 ? ']' : ')');
  }

  // Adds a random table, unless it would overlap another one of a sorted level.
  void AddNew(Random& random, size_t level) {
    const uint64_t first = 2 * random.Uniform(kTreeKeys);
    const uint64_t width = 2 * random.Uniform(random.OneIn(4) ? 25 : 4) + random.OneIn(3);
    const uint64_t bytes = table_bytes_ / 100 * (random.OneIn(8) ? 1 : random.Between(50, 150));
    const TablePointer table = MakeTable(first, std::min(first + width, kLastPlace), bytes);
    const auto meets = [&](const TablePointer& other) { return Meet(table, other); };
    if (level > 0 && std::ranges::any_of(levels_[level], meets)) return;
    done_.push_back(Concat("level ", level, " gets ", Show(table), " of ", bytes, " bytes"));
    Add(table, level);
  }

  Result Apply(const Compaction& compaction) {
    TKV_RETURN_IF_FOUND(CheckForm(compaction));
    TableList all;
    std::string text;
    for (const Compaction::Input& input : compaction.inputs) {
      for (const TablePointer& table : input.tables) {
        text += Concat(all.empty() ? "" : ", ", table->meta().number);
        all.push_back(table);
        std::erase(levels_[input.level], table);
      }
    }
    done_.push_back(
        Concat("a compaction of the tables ", text, " into level ", compaction.output_level));
    if (compaction.trivial_move && all.size() > 1) return Wrong("a trivial move has one table");
    for (const Compaction::Input& input : compaction.inputs) {
      for (const TablePointer& table : input.tables) {
        TKV_RETURN_IF_FOUND(CheckPassed(table, input.level, compaction.output_level));
      }
    }
    uint64_t first = kLastPlace;
    uint64_t last = 0;
    for (const TablePointer& table : all) {
      first = std::min(first, FirstOf(table));
      last = std::max(last, LastOf(table));
    }
    for (const TablePointer& other : levels_[compaction.output_level]) {
      if (FirstOf(other) > last || LastOf(other) < first) continue;
      return Wrong(Concat("the output overlaps ", Show(other), " in its level"));
    }
    for (const TablePointer& output : compaction.trivial_move ? all : Outputs(all, first, last)) {
      done_.push_back(Concat("the output has ", Show(output)));
      Add(output, compaction.output_level);
    }
    const Compaction::Input& from = compaction.inputs.front();
    cursors_[from.level] = from.tables.back()->meta().largest;
    CountWork("compactions");
    return {};
  }

 private:
  uint64_t FirstOf(const TablePointer& table) const { return places_.at(table.get()).first; }
  uint64_t LastOf(const TablePointer& table) const { return places_.at(table.get()).second; }
  bool Meet(const TablePointer& a, const TablePointer& b) const {
    return FirstOf(a) <= LastOf(b) && FirstOf(b) <= LastOf(a);
  }

  std::string LargestAt(uint64_t place, SequenceNumber sequence) const {
    if (place % 2 == 0) return EncodeInternalKey({keys_[place / 2], sequence});
    return LargestOf({{}, place == kLastPlace ? std::string_view() : keys_[place / 2 + 1]});
  }

  // Sequence numbers are random, so only user keys tell whether two tables overlap.
  TablePointer MakeTable(uint64_t first, uint64_t last, uint64_t bytes) {
    const SequenceNumber sequence = random_.Between(1, 9);
    const TableMeta meta{++last_number_, bytes, EncodeInternalKey({keys_[first / 2], sequence}),
                         LargestAt(last, random_.Between(1, first == last ? sequence : 9))};
    auto table = std::make_shared<const TableFile>(PosixFileSystem(), "", meta, nullptr);
    places_[table.get()] = {first, last};
    return table;
  }

  // Returns one table or two, but no more than the input has.
  TableList Outputs(const TableList& inputs, uint64_t first, uint64_t last) {
    const uint64_t bytes = TotalBytes(inputs);
    if (inputs.size() == 1 || last < first + 2 || random_.OneIn(3)) {
      return {MakeTable(first, last, bytes)};
    }
    const uint64_t cut = 2 * random_.Between(first / 2 + 1, last / 2);
    return {MakeTable(first, cut - random_.Between(1, 2), bytes / 2),
            MakeTable(cut, last, bytes - bytes / 2)};
  }

  void Add(const TablePointer& table, size_t level) {
    TableList& tables = levels_[level];
    const auto is_after = [&](const auto& other) { return FirstOf(other) > FirstOf(table); };
    tables.insert(level == 0 ? tables.begin() : std::ranges::find_if(tables, is_after), table);
  }

  Result CheckForm(const Compaction& compaction) const {
    if (compaction.inputs.empty() || compaction.output_level < 1 ||
        compaction.output_level >= std::ssize(levels_)) {
      return Wrong("a compaction needs inputs, and its output must go to a sorted level");
    }
    int above = -1;
    for (const Compaction::Input& input : compaction.inputs) {
      if (input.level <= std::exchange(above, input.level) ||
          input.level > compaction.output_level) {
        return Wrong("the inputs must have shallow levels first, and none below the output");
      }
      TableList listed = levels_[input.level];
      std::erase_if(listed,
                    [&](const auto& table) { return !std::ranges::count(input.tables, table); });
      if (input.tables.empty() || listed != input.tables) {
        return Wrong(Concat("the input from level ", input.level,
                            " must have tables of this level, ",
                            "at least one, in the order of the level"));
      }
    }
    return {};
  }

  // The tables that stay must not be older than one that moves below them.
  Result CheckPassed(const TablePointer& moved, int from, int to) const {
    for (int level = from; level < to; ++level) {
      for (const TablePointer& other : levels_[level]) {
        const bool is_newer = level == 0 && other->meta().number > moved->meta().number;
        if (is_newer || !Meet(moved, other)) continue;
        return Wrong(Concat(Show(moved), " moves below the older ", Show(other), " in level ",
                            level, ", so a reader would find old versions first"));
      }
    }
    return {};
  }

  Random random_;
  const std::vector<std::string> keys_;
  const uint64_t table_bytes_;
  std::unordered_map<const TableFile*, std::pair<uint64_t, uint64_t>> places_;  // first and last
  Levels levels_;
  CompactionCursors cursors_;
  Lines& done_;
  FileNumber last_number_;
};

// All sizes are multiples of `unit`.
Options DrawOptions(const Script& script, uint64_t unit, Lines& done) {
  Random random(script.setup);
  Options options;
  options.levels = static_cast<int>(Draw(random, {.low = 2, .high = 12, .usual = 5}));
  options.l0_compact_tables = static_cast<int>(Draw(random, {.low = 1, .high = 20, .usual = 4}));
  options.l0_slowdown_tables = options.l0_compact_tables + static_cast<int>(random.Uniform(2));
  options.l0_stop_tables = options.l0_slowdown_tables + static_cast<int>(random.Uniform(2));
  options.memtable_bytes = options.table_bytes = 100 * unit;
  options.level_bytes_base = Draw(random, {.low = 1, .high = 1000, .usual = 300}) * unit;
  options.level_multiplier = static_cast<int>(random.Between(1, options.levels < 8 ? 10 : 3));
  done.push_back(Concat(options.levels, " levels; level_bytes_base ", options.level_bytes_base,
                        ", level_multiplier ", options.level_multiplier, ", l0_compact_tables ",
                        options.l0_compact_tables, ", l0_stop_tables ", options.l0_stop_tables));
  return options;
}

uint64_t UnitOf(const Script& script) { return uint64_t{1} << script.setup % 3 * 14; }

Result CheckScores(const Options& options, const Levels& levels, bool has_compaction) {
  const double score = CompactionScore(options, levels);
  if (has_compaction != (score >= 1)) {
    return Wrong(Concat("the score is ", score, ", but PickCompaction() returns ",
                        has_compaction ? "a compaction" : "nothing"));
  }
  double highest = CompactionScore(options, levels, 0);
  for (int level = 1; level < options.levels; ++level) {
    highest = std::max(highest, CompactionScore(options, levels, level));
  }
  if (std::max(highest, 0.0) != std::max(score, 0.0)) {
    return Wrong(Concat("the score of all levels is ", score, ", but the highest is ", highest));
  }
  if (CompactionScore(options, levels, options.levels - 1) != 0) {
    TKV_RETURN_IF_FOUND(Remark("the score of the deepest level should be 0"));
  }
  if (score > 1 && PendingCompactionBytes(options, levels) == 0) {
    return Remark(Concat("the score is ", score, ", so PendingCompactionBytes() should not be 0"));
  }
  if (has_compaction) return {};
  if (std::ssize(levels.front()) >= options.l0_stop_tables) {
    return Stuck("writers wait for a compaction of level 0, but none is due");
  }
  if (PendingCompactionBytes(options, levels) == 0) return {};
  return Wrong("no compaction is due, so PendingCompactionBytes() must be 0");
}

// A number that overflows shows as a score that changes if all sizes are multiplied.
Result CheckScaledScores(const Script& script, const Options& options, const Levels& levels) {
  Lines ignored;
  const Options small = DrawOptions(script, /*unit=*/1, ignored);
  const Tree tree(script, small, ignored);
  for (int level = 0; level < options.levels; ++level) {
    if ((CompactionScore(small, tree.levels(), level) >= 1) ==
        (CompactionScore(options, levels, level) >= 1)) {
      continue;
    }
    return Remark(Concat("whether level ", level, " is due changes if the sizes of all tables and ",
                         "options are divided by ", UnitOf(script), "; a number may overflow"));
  }
  return {};
}

Result CheckPicker(const Script& script, Lines& done) {
  const Options options = DrawOptions(script, UnitOf(script), done);
  Tree tree(script, options, done);
  if (UnitOf(script) > 1) TKV_RETURN_IF_FOUND(CheckScaledScores(script, options, tree.levels()));
  Random random(script.setup + 1);
  for (int i = 0; i < kCompactionsMax; ++i) {
    if (i < 10 && random.OneIn(4)) tree.AddNew(random, /*level=*/0);
    const auto compaction = PickCompaction(options, tree.levels(), tree.cursors());
    TKV_RETURN_IF_FOUND(CheckScores(options, tree.levels(), compaction.has_value()));
    if (!compaction) return {};
    TKV_RETURN_IF_FOUND(tree.Apply(*compaction));
  }
  return Stuck(Concat("a compaction is still due after ", kCompactionsMax, " of them"));
}

// Needless work costs only time, so it gets a remark.
Result CheckIsRequested(const Compaction& compaction, const RangeCompaction& request) {
  bool is_in_range = false;
  bool changes_something = false;
  for (const Compaction::Input& input : compaction.inputs) {
    for (const TablePointer& table : input.tables) {
      is_in_range |= Overlaps(*table, request.range);
      changes_something |=
          input.level != compaction.output_level || table->meta().number < request.first_new_table;
    }
  }
  if (!is_in_range) return Remark("a compaction of a range should have a table of this range");
  if (changes_something) return {};
  return Remark("a compaction of a range should not rewrite its own output in the same level");
}

// Other compactions run between the steps of a request, and bring the same keys to level 1 again.
Result CheckEndsDuringWrites(const Script& script, Lines& done) {
  done = {"compact all keys, while a user keeps writing"};
  Tree tree(script, DrawOptions(script, UnitOf(script), done), done);
  RangeCompaction rest{.first_new_table = tree.next_number()};
  for (int i = 0; i < kCompactionsMax; ++i) {
    const auto compaction = PickCompaction(tree.levels(), &rest);
    if (!compaction) return {};
    TKV_RETURN_IF_FOUND(tree.Apply(*compaction));
    Random same_keys(script.setup + 3);
    tree.AddNew(same_keys, /*level=*/1);
  }
  done.resize(std::min<size_t>(done.size(), 30));
  return Remark("a compaction of a range should end even if level 1 keeps getting new tables");
}

Result CheckRangePicker(const Script& script, Lines& done) {
  Tree tree(script, DrawOptions(script, UnitOf(script), done), done);
  Random random(script.setup + 1);
  const uint64_t lower = random.Uniform(kTreeKeys - 1);
  const uint64_t upper = Draw(random, {lower + 1, kTreeKeys - 1, /*usual=*/lower + 4, {}, 2});
  RangeCompaction rest{.first_new_table = tree.next_number()};
  if (!random.OneIn(3)) rest.range.lower = tree.key(lower);
  if (!random.OneIn(3)) rest.range.upper = tree.key(upper);
  const RangeCompaction request = rest;
  done.push_back(Concat("compact [", rest.range.lower ? ShowUserKey(tree.key(lower)) : "the start",
                        ", ", rest.range.upper ? ShowUserKey(tree.key(upper)) : "the end", ')'));
  // The tables of flushes during the request may stay in level 0.
  const bool has_flushes = random.OneIn(3);
  for (int i = 0;; ++i) {
    if (has_flushes && i < 20 && random.OneIn(2)) tree.AddNew(random, /*level=*/0);
    const auto compaction = PickCompaction(tree.levels(), &rest);
    if (!compaction) break;
    if (i == kCompactionsMax) return Stuck(Concat("the request has not ended after ", i, " steps"));
    TKV_RETURN_IF_FOUND(tree.Apply(*compaction));
    TKV_RETURN_IF_FOUND(CheckIsRequested(*compaction, request));
  }
  int levels = 0;
  for (const TableList& tables : tree.levels()) {
    bool is_in_range = false;
    for (const TablePointer& table : tables) {
      if (!Overlaps(*table, request.range)) continue;
      is_in_range = !has_flushes || &tables != tree.levels().data();
      if (table->meta().number >= request.first_new_table) continue;
      return Wrong(Concat(tree.Show(table), " is in the range, but has not been rewritten"));
    }
    levels += is_in_range;
  }
  CountWork("requests");
  if (levels > 1) return Wrong(Concat("the keys of the range are still in ", levels, " levels"));
  return random.OneIn(4) ? CheckEndsDuringWrites(script, done) : Result();
}

Task CostTask(std::string id, Workload workload, Costs limits) {
  const auto run = [workload, limits](uint64_t seed) -> Result {
    RequireExercises(Compactions::kOn);
    const auto measurement = std::make_shared<Measurement>();
    tinykv::grading::OfferTrace(
        [measurement, limits](const std::string& task, uint64_t of, const Result&) {
          return LevelsPage(task, of, *measurement, limits);
        });
    TKV_RETURN_IF_FOUND(Measure(workload, seed, measurement.get()));
    CountWork("flushes", measurement->moments.size());
    const Costs& costs = measurement->costs;
    tinykv::grading::NoteForReport(Concat(costs.Text(), "; limits: ", limits.Text()));
    if (costs.writes <= limits.writes && costs.space <= limits.space &&
        costs.reads <= limits.reads) {
      return {};
    }
    return Wrong(Concat("the costs are: ", costs.Text(), "; the limits are: ", limits.Text()));
  };
  return {std::move(id), run};
}

// Except for those of e6-cost-fair, the limits are a little above the costs of the given policy.
std::vector<Task> Tasks() {
  constexpr auto kOn = Compactions::kOn;
  return {ScriptedTask("e6-pick", CheckPicker),
          ScriptedTask("e6-range", CheckRangePicker),
          ProgramTask("e6-map", {.restarts = true}, kOn),
          EveryWriteTask("e6-power", kOn),
          ProgramTask("e6-faults", {.restarts = true, .crashes = true, .faults = true}, kOn),
          CostTask("e6-cost-fair", Workload::kUniform, {12, 2, 8}),
          CostTask("e6-cost-good", Workload::kUniform, {8.3, 1.45, 5.5}),
          CostTask("e6-cost-skewed", Workload::kSkewed, {3.5, 1.5, 5.5}),
          CostTask("e6-cost-sorted", Workload::kSorted, {1.5, 1.1, 7}),
          EngineCost()};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
