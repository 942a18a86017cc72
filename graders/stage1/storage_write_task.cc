// Task 1-storage-write makes one write after the other, and then checks the content of the engine.
// A write that is refused must have no effect, not even on a valid one at the same time.
#include <algorithm>
#include <memory>
#include <ostream>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/sim/sim_store.h"
#include "graders/stage1/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace storage_write {

namespace gen = rc::gen;

// Flaw is a reason to refuse a write.
enum Flaw { kLongPut, kLongDelete, kFullQueue, kHugeValue };

struct Program {
  uint64_t seed = 0;
  uint64_t key_seed = 0;
  bool sync_writes = true;
  bool small_tables = false;
  std::vector<PlannedWrite> writes = {};
  // During this write, counted from 1, another client makes one with a flaw. 0 means never.
  size_t flawed_at = 0;
  int flaw = kLongPut;
  ColumnFamily flawed_family = ColumnFamily::kDefault;
  uint64_t valid_after_flaw = 0;  // the most modifications that follow the flawed one
  uint64_t long_key_bytes = lsm::kKeyBytesMax + 1;
};

std::string NameOf(size_t write) { return Concat('w', write + 1); }

// Returns the flaw. A queue can be full only if the valid write has to wait in it.
int FlawOf(const Program& program) {
  const bool waits = program.sync_writes && !program.writes[program.flawed_at - 1].modifies.empty();
  return program.flaw == kFullQueue && !waits ? kLongPut : program.flaw;
}

std::string FlawText(const Program& program) {
  const int flaw = FlawOf(program);
  if (flaw == kFullQueue) return "that finds the queue full";
  if (flaw == kHugeValue) return Concat("with more than ", lsm::kBatchBytesMax, " bytes");
  return Concat("that also ", flaw == kLongPut ? "puts" : "deletes", " a key of ",
                program.long_key_bytes, " bytes in cf ", tinykv::NameOf(program.flawed_family));
}

WriteSet FlawedWrite(const Program& program, size_t valid_modifies) {
  WriteSet writes;
  const size_t count = valid_modifies + 1;
  const size_t flawed = count - std::min<uint64_t>(count, program.valid_after_flaw);
  const ColumnFamily family = program.flawed_family;
  const int flaw = FlawOf(program);
  for (size_t i = 0; i <= count; ++i) {
    if (i != flawed) {
      writes.Put(family, Concat("refused", i), "This must not be written.");
    } else if (flaw == kLongPut) {
      writes.Put(family, std::string(program.long_key_bytes, 'k'), "");
    } else if (flaw == kLongDelete) {
      writes.Delete(family, std::string(program.long_key_bytes, 'k'));
    } else if (flaw == kHugeValue) {
      writes.Put(family, "huge", std::string(lsm::kBatchBytesMax, 'v'));
    }
  }
  return writes;
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "a storage with sync_writes = " << (program.sync_writes ? "true" : "false") << '\n';
  const std::vector<std::string> keys = PlannedKeys(program.key_seed, lsm::kKeyBytesMax);
  for (size_t i = 0; i < program.writes.size(); ++i) {
    out << "Write " << NameOf(i) << ": " << ToText({program.writes[i], NameOf(i), keys}) << '\n';
    if (i + 1 == program.flawed_at) {
      out << "at the same time, a write of the keys refused0, refused1 … " << FlawText(program)
          << '\n';
    }
  }
  return out;
}

rc::Gen<Program> AnyProgram(bool is_large) {
  const auto writes = gen::container<std::vector<PlannedWrite>>(AnyWrite(12, is_large));
  const Values long_keys = {.low = lsm::kKeyBytesMax + 1, .high = 4 * lsm::kKeyBytesMax};
  return Build<Program>(Set(&Program::writes, gen::resize(is_large ? 8 : 24, writes)),
                        Set(&Program::seed, InRange<uint64_t>(0, 1000)),
                        Set(&Program::key_seed, InRange<uint64_t>(0, 1000)),
                        Set(&Program::sync_writes, gen::element(true, false)),
                        Set(&Program::small_tables, gen::element(false, true)),
                        Set(&Program::flawed_at, InRange<size_t>(0, 6)),
                        Set(&Program::flaw, InRange<int>(kLongPut, kHugeValue)),
                        Set(&Program::flawed_family, AnyColumnFamily()),
                        Set(&Program::valid_after_flaw, Any({.high = 1000, .usual = 3})),
                        Set(&Program::long_key_bytes, Any(long_keys)));
}

// Session makes the writes of one program.
class Session {
 public:
  explicit Session(const Program& program)
      : program_(program),
        keys_(PlannedKeys(program.key_seed, lsm::kKeyBytesMax)),
        store_({.seed = program.seed,
                .sync_writes = program.sync_writes,
                .small_tables = program.small_tables,
                .waiting_bytes_max =
                    program.flaw == kFullQueue ? 0 : SimStoreOptions().waiting_bytes_max}) {
    context_.set_region_id(program.seed % 3);  // The storage must ignore the context.
    context_.set_term(program.seed % 5);
  }

  Result Run() {
    if (const absl::Status status = store_.Start(); !status.ok()) return Wrong(status.ToString());
    for (size_t i = 0; i < program_.writes.size(); ++i) {
      const NamedWrite write{program_.writes[i], NameOf(i), keys_};
      if (Result finding = CheckWrite(write, i + 1 == program_.flawed_at)) return finding;
    }
    if (const absl::Status status = store_.Stop(); !status.ok()) return Wrong(status.ToString());
    return CheckWrittenContent();
  }

 private:
  using Answer = sim::Pending<absl::Status>;

  // Runs a write until it ends, or has to wait for the write actor.
  std::shared_ptr<Answer> Start(WriteSet writes) {
    auto answer = sim::Spawn(requests_, store_.storage().Write(context_, std::move(writes)));
    requests_.RunUntilIdle();
    return answer;
  }

  bool RunUntilDone(const Answer& answer) {
    while (!answer.done() && (requests_.RunOne() || store_.RunOne())) {
    }
    return answer.done();
  }

  Result CheckWrite(const NamedWrite& write, bool has_neighbour) {
    const auto what = [&] { return Concat("Write ", write.name, " (", ToText(write), ") "); };
    const WriteSet writes = ToWriteSet(write);
    const lsm::Statistics before = store_.storage().GetStatistics();
    const auto answer = Start(writes);
    // Flushes have their own executor, which has run only if the engine has waited for one.
    const bool is_early = (program_.sync_writes && !writes.empty() && answer->done()) ||
                          store_.storage().GetStatistics().flushes > before.flushes;
    const auto flawed =
        has_neighbour ? Start(FlawedWrite(program_, writes.modifies().size())) : nullptr;
    if (!RunUntilDone(*answer)) return Stuck(what() + "is never answered");
    if (const absl::Status status = answer->Take(); !status.ok()) {
      return Wrong(Concat(what(), "was answered with an error (", MessageOf(status),
                          "), although it is valid and there was no fault"));
    }
    if (is_early) {
      return Wrong(what() +
                   "was answered before the write actor could run: either it did not wait for the "
                   "disk, or it blocked the thread of the request; with co_await Commit(), the "
                   "write actor writes to the disk");
    }
    if (Result finding = flawed != nullptr ? CheckFlawedWrite(*flawed) : std::nullopt) {
      return finding;
    }
    if (store_.storage().GetStatistics().writes > before.writes + 1) {
      return Wrong(what() +
                   "reached the engine as several batches; it must be one batch, because a crash "
                   "between two batches would leave a part of it");
    }
    Apply(write, expected_);
    CountWork("acknowledged writes");
    return std::nullopt;
  }

  Result CheckFlawedWrite(Answer& answer) {
    const std::string what = "a write " + FlawText(program_);
    if (!RunUntilDone(answer)) return Stuck(what + " is never answered");
    const absl::Status status = answer.Take();
    if (FlawOf(program_) == kFullQueue) {
      if (!RegionErrorOf(status).value_or(errorpb::Error()).has_server_is_busy()) {
        return Wrong(Concat(what, " was answered with ", status.ToString(),
                            "; Commit() refuses it with the region error \"server is busy\", and "
                            "the caller must get this error"));
      }
    } else if (!absl::IsInvalidArgument(status)) {
      return Wrong(Concat(what, " was answered with ", status.ToString(),
                          "; it exceeds a limit of the engine, so the answer must be "
                          "kInvalidArgument"));
    }
    CountWork("refused writes");
    return std::nullopt;
  }

  Result CheckWrittenContent() {
    const auto found = store_.ReadEngine();
    if (!found.ok()) return Wrong(found.status().ToString());
    if (const std::string difference = Difference(expected_, *found); !difference.empty()) {
      return Wrong(Concat("after all these writes, ", difference,
                          ": every modification of a valid write set must take effect, in the "
                          "order of the set, and none of a refused one"));
    }
    CountWork("compared pairs", found->size());
    return std::nullopt;
  }

  const Program& program_;
  const std::vector<std::string> keys_;
  kvrpcpb::Context context_;
  sim::SimClock clock_;
  sim::SimExecutor requests_{clock_};  // The write actor cannot run on this executor.
  SimStore store_;
  Content expected_;
};

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

// Large writes take long, so few seeds have them.
Result RunSeed(uint64_t seed) {
  const Program huge = {.writes = {{}}, .flawed_at = 1, .flaw = kHugeValue};
  return CheckProgram<Program>(
      seed, seed % 1000 == 999 ? gen::just(huge) : AnyProgram(seed % 100 == 0), Run);
}

}  // namespace storage_write

Task StorageWrite() { return {.id = "1-storage-write", .run = storage_write::RunSeed}; }

}  // namespace tinykv::grading
