// This program has the tasks of part e6: compactions are safe, they end, and they are cheap.
#include <algorithm>

#include "graders/task/trace_request.h"
#include "graders/track-engine/costs.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/version/compaction_picker.h"

namespace tinykv::lsm::track {
namespace {

using TablePointer = TableList::value_type;

constexpr int kCompactionsMax = 2000;

// The keys of these tables are numbers with three digits. Only their bounds exist.
TablePointer MakeTable(FileNumber number, uint64_t first, uint64_t last, uint64_t bytes) {
  const TableMeta meta{number, bytes, EncodeInternalKey({Concat(first), 2}),
                       EncodeInternalKey({Concat(last), 1})};
  return std::make_shared<const TableFile>(PosixFileSystem(), "", meta, nullptr);
}

uint64_t FirstOf(const TablePointer& table) {
  return std::stoull(std::string(table->smallest_user_key()));
}
uint64_t LastOf(const TablePointer& table) {
  return std::stoull(std::string(UserKeyOf(table->meta().largest)));
}
bool Meet(const TablePointer& a, const TablePointer& b) {
  return FirstOf(a) <= LastOf(b) && FirstOf(b) <= LastOf(a);
}
std::string Show(const TablePointer& table) {
  return Concat("table ", table->meta().number, " [", FirstOf(table), ", ", LastOf(table), ']');
}

// Tree is the levels of one column family. It applies compactions without reading any data.
class Tree {
 public:
  Tree(const Script& script, const Options& options, Lines& done)
      : levels_(options.levels), cursors_(options.levels), done_(done) {
    for (const uint64_t number : script.data) {
      Random random(number);
      const size_t level = random.Uniform(levels_.size());
      const uint64_t first = 100 + 10 * random.Uniform(60);
      const uint64_t last = first + 10 * random.Uniform(random.OneIn(4) ? 25 : 4);
      const TablePointer table = MakeTable(++last_number_, first, last, random.Between(50, 150));
      const auto meets = [&](const TablePointer& other) { return Meet(table, other); };
      if (level > 0 && std::ranges::any_of(levels_[level], meets)) continue;
      done_.push_back(
          Concat("level ", level, ": ", Show(table), " of ", table->meta().file_bytes, " bytes"));
      Add(table, level);
    }
  }

  const Levels& levels() const { return levels_; }
  const CompactionCursors& cursors() const { return cursors_; }
  FileNumber next_number() const { return last_number_ + 1; }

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
    const TablePointer output =
        compaction.trivial_move
            ? all.front()
            : MakeTable(++last_number_, FirstOf(std::ranges::min(all, {}, FirstOf)),
                        LastOf(std::ranges::max(all, {}, LastOf)), TotalBytes(all));
    for (const TablePointer& other : levels_[compaction.output_level]) {
      if (!Meet(output, other)) continue;
      return Wrong(
          Concat("the output, ", Show(output), ", overlaps ", Show(other), " in its level"));
    }
    done_.push_back(Concat("the output is ", Show(output)));
    Add(output, compaction.output_level);
    const Compaction::Input& from = compaction.inputs.front();
    cursors_[from.level] = from.tables.back()->meta().largest;
    return {};
  }

 private:
  void Add(const TablePointer& table, size_t level) {
    levels_[level].insert(levels_[level].begin(), table);
    if (level > 0) std::ranges::sort(levels_[level], {}, FirstOf);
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

  Levels levels_;
  CompactionCursors cursors_;
  Lines& done_;
  FileNumber last_number_ = 0;
};

Options DrawOptions(const Script& script, Lines& done) {
  Random random(script.setup);
  Options options;
  options.levels = static_cast<int>(random.Between(2, 5));
  options.l0_compact_tables = static_cast<int>(random.Between(1, 4));
  options.l0_slowdown_tables = options.l0_compact_tables + 1;
  options.l0_stop_tables = options.l0_compact_tables + 2;
  options.memtable_bytes = options.table_bytes = 100;
  options.level_bytes_base = 200;
  options.level_multiplier = static_cast<int>(random.Between(1, 4));
  done.push_back(Concat(options.levels, " levels; writers stop at ", options.l0_stop_tables,
                        " tables in level 0"));
  return options;
}

Result CheckPicker(const Script& script, Lines& done) {
  const Options options = DrawOptions(script, done);
  Tree tree(script, options, done);
  for (int i = 0; i < kCompactionsMax; ++i) {
    const auto compaction = PickCompaction(options, tree.levels(), tree.cursors());
    const double score = CompactionScore(options, tree.levels());
    if (compaction.has_value() != (score >= 1)) {
      return Wrong(Concat("the score is ", score >= 1 ? "at least" : "below", " 1, but ",
                          "PickCompaction() returns ", compaction ? "a compaction" : "nothing"));
    }
    if (compaction) {
      TKV_RETURN_IF_FOUND(tree.Apply(*compaction));
    } else if (std::ssize(tree.levels().front()) >= options.l0_stop_tables) {
      return Stuck("writers wait for a compaction of level 0, but none is due");
    } else {
      if (PendingCompactionBytes(options, tree.levels()) == 0) return {};
      return Wrong("no compaction is due, so PendingCompactionBytes() must be 0");
    }
  }
  done.resize(script.data.size() + 20);
  return Stuck(Concat("a compaction is still due after ", kCompactionsMax, " of them"));
}

Result CheckRangePicker(const Script& script, Lines& done) {
  Tree tree(script, DrawOptions(script, done), done);
  Random random(script.setup + 1);
  const std::string lower = Concat(100 + 10 * random.Uniform(40));
  const std::string upper = Concat(500 + 10 * random.Uniform(40));
  RangeCompaction rest{.first_new_table = tree.next_number()};
  if (random.OneIn(2)) rest.range.lower = lower;
  if (random.OneIn(2)) rest.range.upper = upper;
  const RangeCompaction request = rest;
  done.push_back(Concat("compact [", rest.range.lower.value_or("the start"), ", ",
                        rest.range.upper.value_or("the end"), ')'));
  for (int i = 0; const auto compaction = PickCompaction(tree.levels(), &rest); ++i) {
    if (i == kCompactionsMax) {
      done.resize(script.data.size() + 20);
      return Stuck(Concat("the request has not ended after ", i, " compactions"));
    }
    TKV_RETURN_IF_FOUND(tree.Apply(*compaction));
  }
  int levels = 0;
  for (const TableList& tables : tree.levels()) {
    bool is_in_range = false;
    for (const TablePointer& table : tables) {
      if (!Overlaps(*table, request.range)) continue;
      is_in_range = true;
      if (table->meta().number >= request.first_new_table) continue;
      return Wrong(Concat(Show(table), " is in the range, but has not been rewritten"));
    }
    levels += is_in_range;
  }
  if (levels <= 1) return {};
  return Wrong(Concat("the keys of the range are still in ", levels, " levels"));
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
