// These tasks read from an engine that the grader has filled, and compare each result with a map.
// 1-storage-get and 1-storage-iterate use one reader, and the disk may fail to read.
// 1-storage-snapshot keeps readers open during writes, flushes and compactions.
#include <array>
#include <cerrno>
#include <optional>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/sim/sim_store.h"
#include "graders/stage1/checked_iterator.h"
#include "graders/stage1/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace storage_read {

namespace gen = rc::gen;

using Keys = std::vector<std::string>;
using Move = CheckedIterator::Move;

// kWalk visits all pairs of an iterator.
enum Action { kGet, kNewIterator, kMove, kWalk, kWrite, kReopen };

struct Step {
  int action = kGet;
  int reader = 0;
  int iterator = 0;  // Each reader has two.
  ColumnFamily column_family = ColumnFamily::kDefault;
  int key = 0;
  int move = 0;
  // These are numbers for BoundOf().
  int lower_bound = 0;
  int upper_bound = 0;
  int prefix = 0;
  PlannedWrite write = {};
};

enum Fault { kNoFault, kFailedReads, kFailedRead, kMissingFile, kDamagedTables, kFailedChange };

struct Program {
  uint64_t seed = 0;
  uint64_t key_seed = 0;
  bool small_tables = true;
  int readers = 1;
  // The engine contains the result of this write at first.
  PlannedWrite content = {};
  int fault = kNoFault;
  uint64_t fault_at = 1;
  std::vector<Step> steps = {};
};

constexpr char kFirstWrite[] = "w";
constexpr int kBounds = 3 * kPlannedKeys + 2;

// Returns no bound, a key, its first byte, all but its last byte, or the empty string.
std::optional<std::string> BoundOf(const Keys& keys, int number) {
  if (number == 0) return std::nullopt;
  const std::string& key = keys[(number - 1) % kPlannedKeys];
  const std::array<size_t, 4> sizes = {key.size(), 1, key.size() - 1, 0};
  return key.substr(0, sizes.at((number - 1) / kPlannedKeys));
}

std::string NameOf(size_t step) { return Concat('w', step + 1); }

std::string Describe(const Step& step, size_t number, const Keys& keys) {
  constexpr std::array<std::string_view, 6> kMoves = {"SeekToFirst", "Next",        "Prev",
                                                      "Seek",        "SeekForPrev", "SeekToLast"};
  const auto bound = [&](int bound_number) {
    return bound_number == 0 ? "none" : ToText(BoundOf(keys, bound_number));
  };
  const std::string reader = Concat("reader ", step.reader + 1);
  const std::string iterator = Concat(reader, ", iterator ", step.iterator + 1);
  const auto move = static_cast<Move>(step.move);
  const bool has_target = move == Move::kSeek || move == Move::kSeekForPrev;
  switch (step.action) {
    case kGet:
      return Concat(reader, ": Get ", ToText(Place{step.column_family, keys[step.key]}));
    case kNewIterator:
      return Concat(iterator, ": NewIterator over cf ", tinykv::NameOf(step.column_family),
                    ", bounds ", bound(step.lower_bound), " to ", bound(step.upper_bound),
                    ", prefix ", bound(step.prefix));
    case kMove:
      return Concat(iterator, ": ", kMoves.at(step.move), '(',
                    has_target ? Quote(keys[step.key], 12) : "", ')');
    case kWalk:
      return iterator + ": SeekToFirst(), then Next() to the end";
    case kWrite:
      return Concat("Write ", NameOf(number), ": ", ToText({step.write, NameOf(number), keys}));
    default:
      return reader + ": close, and open again";
  }
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  constexpr std::array<std::string_view, 6> kFaults = {"",
                                                       "the disk fails (EIO) at and after read ",
                                                       "the disk fails (EIO) at read ",
                                                       "the disk fails (ENOENT) at read ",
                                                       "each table file is damaged at byte ",
                                                       "the disk fails (EIO) at change "};
  const Keys keys = PlannedKeys(program.key_seed, lsm::kKeyBytesMax);
  out << "the engine contains the result of: " << ToText({program.content, kFirstWrite, keys})
      << '\n'
      << "open " << Counted(program.readers, "reader") << '\n';
  if (program.fault != kNoFault) out << kFaults.at(program.fault) << program.fault_at << '\n';
  for (size_t i = 0; i < program.steps.size(); ++i) {
    out << i + 1 << ". " << Describe(program.steps[i], i, keys) << '\n';
  }
  return out;
}

class Session {
 public:
  explicit Session(const Program& program)
      : program_(program),
        keys_(PlannedKeys(program.key_seed, lsm::kKeyBytesMax)),
        store_({.seed = program.seed, .small_tables = program.small_tables}),
        readers_(program.readers) {}

  Result Run() {
    Apply({program_.content, kFirstWrite, keys_}, content_);
    absl::Status status = store_.Load(content_);
    if (status.ok()) status = store_.Start();
    if (!status.ok()) return Wrong(status.ToString());
    for (Open& open : readers_) {
      if (Result finding = Reopen(open, "before step 1")) return finding;
    }
    InjectFault();
    for (number_ = 0; number_ < program_.steps.size(); ++number_) {
      if (Result finding = Do(program_.steps[number_])) return finding;
    }
    readers_.clear();
    return CheckSnapshotsReleased();
  }

 private:
  // Open is a reader with its iterators, and the data that they must return.
  struct Open {
    std::unique_ptr<StorageReader> reader;
    std::array<std::optional<CheckedIterator>, 2> iterators;
    Content content;
    std::string opened;  // such as "in step 3"
  };

  void InjectFault() {
    const sim::FaultPlan::Failure failure = {
        .at = program_.fault_at,
        .error_number = program_.fault == kMissingFile ? ENOENT : EIO,
        .sticky = program_.fault == kFailedReads};
    if (program_.fault == kFailedChange) {
      store_.disk().SetFaults({.failed_change = failure});
    } else if (program_.fault == kDamagedTables) {
      for (const std::string& file : store_.disk().files()) {
        if (file.ends_with(".sst")) TKV_CHECK(store_.disk().FlipBit(file, failure.at, 0).ok());
      }
    } else if (program_.fault != kNoFault) {
      store_.disk().SetFaults({.failed_read = failure});
    }
  }

  Result Do(const Step& step) {
    Open& open = readers_[step.reader];
    std::optional<CheckedIterator>& iterator = open.iterators.at(step.iterator);
    switch (step.action) {
      case kGet:
        return CheckGet(open, {step.column_family, keys_[step.key]});
      case kNewIterator:
        return NewIterator(step, open, iterator);
      case kMove:
        if (iterator) iterator->Do(static_cast<Move>(step.move), keys_[step.key]);
        return CheckPosition(open, iterator);
      case kWalk:
        for (Move move = Move::kSeekToFirst; iterator; move = Move::kNext) {
          iterator->Do(move, "");
          if (Result finding = CheckPosition(open, iterator)) return finding;
          if (iterator && !iterator->has_position()) break;
        }
        return std::nullopt;
      case kWrite:
        return Write({step.write, NameOf(number_), keys_});
      default:
        // The outcome of a failed write is unknown, and so is the content for a new reader.
        return has_failed_write_ ? std::nullopt : Reopen(open, Concat("in step ", number_ + 1));
    }
  }

  Result Reopen(Open& open, const std::string& when) {
    for (auto& iterator : open.iterators) iterator.reset();
    auto reader = store_.RunToEnd(store_.storage().Reader(context_));
    if (!reader.has_value()) return Stuck("Reader() never returns");
    if (!reader->ok()) return Wrong(Concat("Reader() failed: ", MessageOf(reader->status())));
    open.reader = **std::move(reader);
    open.content = content_;
    open.opened = when;
    return std::nullopt;
  }

  Result Write(const NamedWrite& write) {
    const auto status = store_.RunToEnd(store_.storage().Write(context_, ToWriteSet(write)));
    if (!status.has_value()) return Stuck(Here() + "is never answered");
    if (status->ok()) {
      Apply(write, content_);
      CountWork("acknowledged writes");
    } else if (program_.fault == kFailedChange && store_.disk().changes() >= program_.fault_at) {
      has_failed_write_ = true;
    } else {
      return Wrong(Concat(Here(), "failed: ", MessageOf(*status)));
    }
    return std::nullopt;
  }

  Result CheckGet(const Open& open, const Place& place) {
    const auto found = open.reader->Get(place.first, place.second);
    if (!found.ok()) return CheckReadError(found.status());
    const auto at = open.content.find(place);
    const auto expected = at == open.content.end() ? std::nullopt : std::optional(at->second);
    if (*found != expected) {
      return Wrong(Concat(Here(), "returned ", ToText(*found), " and must return ",
                          ToText(expected), ReasonFor(open)));
    }
    if (expected.has_value()) CountWork("compared values");
    return std::nullopt;
  }

  Result NewIterator(const Step& step, const Open& open, std::optional<CheckedIterator>& checked) {
    const IterateOptions options = {.lower_bound = BoundOf(keys_, step.lower_bound),
                                    .upper_bound = BoundOf(keys_, step.upper_bound),
                                    .prefix = BoundOf(keys_, step.prefix)};
    auto iterator = open.reader->NewIterator(step.column_family, options);
    if (iterator == nullptr) return Wrong("NewIterator() returned null, which it must never do");
    checked.emplace(std::move(iterator), FamilyOf(open.content, step.column_family), options);
    return CheckPosition(open, checked);
  }

  // Compares an iterator, if there is one, with its model. Closes it if it has an error.
  Result CheckPosition(const Open& open, std::optional<CheckedIterator>& iterator) {
    if (!iterator) return std::nullopt;
    if (const std::string difference = iterator->Difference(); !difference.empty()) {
      return Wrong(Concat("after ", Here(), "the iterator ", difference, ReasonFor(open)));
    }
    if (const absl::Status status = iterator->status(); !status.ok()) {
      iterator.reset();
      return CheckReadError(status);
    }
    if (iterator->has_position()) CountWork("compared pairs");
    return std::nullopt;
  }

  Result CheckReadError(const absl::Status& status) {
    const bool has_failed_read = program_.fault != kNoFault && program_.fault != kFailedChange &&
                                 store_.disk().reads() >= program_.fault_at;
    if (!has_failed_read && program_.fault != kDamagedTables) {
      return Wrong(Concat(Here(), "returned an error (", MessageOf(status),
                          "), although no read of the disk has failed; a missing key is not an "
                          "error, and reads still work after a failed write"));
    }
    CountWork("reported disk errors");
    return std::nullopt;
  }

  Result CheckSnapshotsReleased() {
    const uint64_t snapshots = store_.storage().GetStatistics().live_snapshots;
    if (snapshots == 0) return std::nullopt;
    return Wrong(Concat("all readers are closed, but the engine still keeps ",
                        Counted(snapshots, "snapshot"), ": every snapshot must be released"));
  }

  std::string Here() const {
    return Concat("step ", number_ + 1, " (", Describe(program_.steps[number_], number_, keys_),
                  ") ");
  }

  std::string ReasonFor(const Open& open) const {
    if (open.content != content_) return ", because the reader was opened " + open.opened;
    return program_.fault == kNoFault ? "" : ", or report the error of the disk";
  }

  const Program& program_;
  const Keys keys_;
  const kvrpcpb::Context context_;
  SimStore store_;
  Content content_;  // the current content
  std::vector<Open> readers_;
  size_t number_ = 0;
  bool has_failed_write_ = false;
};

rc::Gen<Step> AnyStep(Action action, int readers) {
  const auto bound = gen::weightedOneOf<int>({{2, gen::just(0)}, {1, InRange(0, kBounds)}});
  const auto reader = Set(&Step::reader, InRange(0, readers));
  const auto iterator = Set(&Step::iterator, InRange(0, 2));
  const auto family = Set(&Step::column_family, AnyColumnFamily());
  const auto type = Set(&Step::action, gen::just<int>(action));
  if (action == kWrite) return Build<Step>(type, Set(&Step::write, AnyWrite(8)));
  if (action == kNewIterator) {
    return Build<Step>(type, reader, iterator, family, Set(&Step::lower_bound, bound),
                       Set(&Step::upper_bound, bound), Set(&Step::prefix, bound));
  }
  const auto move = Set(&Step::move, gen::element(0, 1, 1, 1, 2, 2, 2, 3, 4, 5));
  return Build<Step>(type, reader, iterator, action == kGet ? family : move,
                     Set(&Step::key, AnyKey()));
}

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

// Returns a task whose steps are drawn from `steps`. Few seeds have a large content.
Task TaskOf(std::string id, int readers, const rc::Gen<Step>& steps) {
  const bool writes = readers > 1;
  const auto fault =
      writes ? gen::element<int>(kNoFault, kFailedChange) : InRange<int>(kNoFault, kFailedChange);
  const auto programs = [&](bool is_large) {
    return Build<Program>(
        Set(&Program::readers, gen::just(readers)),
        Set(&Program::small_tables, gen::just(!is_large)),
        Set(&Program::steps, gen::scale(1.5, gen::container<std::vector<Step>>(steps))),
        Set(&Program::content, AnyWrite(writes ? 10 : 40, is_large)),
        Set(&Program::key_seed, InRange<uint64_t>(0, 1000)),
        Set(&Program::seed, InRange<uint64_t>(0, 1000)),
        Set(&Program::fault, gen::weightedOneOf<int>({{1, gen::just<int>(kNoFault)}, {1, fault}})),
        Set(&Program::fault_at, InRange<uint64_t>(1, writes ? 40 : 6)));
  };
  return {.id = std::move(id),
          .run = [small = programs(false), large = programs(!writes)](uint64_t seed) {
            return CheckProgram<Program>(seed, seed % 50 == 0 ? large : small, Run);
          }};
}

rc::Gen<Step> AnyIteratorStep(int readers) {
  return gen::weightedOneOf<Step>({{3, AnyStep(kNewIterator, readers)},
                                   {10, AnyStep(kMove, readers)},
                                   {2, AnyStep(kWalk, readers)}});
}

}  // namespace storage_read

Task StorageGet() {
  return storage_read::TaskOf("1-storage-get", 1, AnyStep(storage_read::kGet, 1));
}

Task StorageIterate() {
  return storage_read::TaskOf("1-storage-iterate", 1, storage_read::AnyIteratorStep(1));
}

Task StorageSnapshot() {
  namespace read = storage_read;
  constexpr int kReaders = 2;
  return read::TaskOf("1-storage-snapshot", kReaders,
                      rc::gen::weightedOneOf<read::Step>({{4, AnyStep(read::kWrite, kReaders)},
                                                          {1, AnyStep(read::kReopen, kReaders)},
                                                          {4, AnyStep(read::kGet, kReaders)},
                                                          {9, read::AnyIteratorStep(kReaders)}}));
}

}  // namespace tinykv::grading
