// Task 1-storage-write makes one write after the other, and then checks the content of the engine.
// An invalid write must not affect a valid one at the same time.
#include <memory>
#include <ostream>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage1/sim_store.h"
#include "graders/stage1/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace storage_write {

namespace gen = rc::gen;

struct Program {
  uint64_t seed = 0;
  bool sync_writes = true;
  bool small_tables = false;
  std::vector<PlannedWrite> writes = {};
  // During this write, counted from 1, another client makes an invalid one. 0 means never.
  size_t invalid_at = 0;
};

constexpr size_t kTooLong = lsm::kKeyBytesMax + 1;

WriteSet InvalidWrite() {
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, "invalid", "This must not be written.");
  writes.Put(ColumnFamily::kDefault, std::string(kTooLong, 'k'), "");
  return writes;
}

std::string NameOf(size_t write) { return Concat('w', write + 1); }

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "a storage with sync_writes = " << (program.sync_writes ? "true" : "false") << '\n';
  for (size_t i = 0; i < program.writes.size(); ++i) {
    out << "Write " << NameOf(i) << ": " << ToText({program.writes[i], NameOf(i)}) << '\n';
    if (i + 1 == program.invalid_at) {
      out << "at the same time, a write of the keys \"invalid\" and \"kkk…\" (" << kTooLong
          << " bytes), which is too long\n";
    }
  }
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto invalid_at =
      gen::weightedOneOf<size_t>({{3, gen::just<size_t>(0)}, {1, InRange<size_t>(1, 6)}});
  return Build<Program>(
      Set(&Program::seed, InRange<uint64_t>(0, 1000)),
      Set(&Program::sync_writes, gen::element(true, false)),
      Set(&Program::small_tables, gen::element(false, true)),
      Set(&Program::writes, gen::container<std::vector<PlannedWrite>>(AnyWrite(8))),
      Set(&Program::invalid_at, invalid_at));
}

// Session makes the writes of one program.
class Session {
 public:
  explicit Session(const Program& program)
      : program_(program),
        store_({.seed = program.seed,
                .sync_writes = program.sync_writes,
                .small_tables = program.small_tables}) {}

  Result Run() {
    if (const absl::Status status = store_.Start(); !status.ok()) return Wrong(status.ToString());
    for (size_t i = 0; i < program_.writes.size(); ++i) {
      const bool has_neighbour = i + 1 == program_.invalid_at;
      const auto invalid = has_neighbour ? Start(InvalidWrite()) : nullptr;
      if (Result finding = Write({program_.writes[i], NameOf(i)})) return finding;
      if (!has_neighbour) continue;
      if (Result finding = CheckInvalid(*invalid)) return finding;
    }
    if (const absl::Status status = store_.Stop(); !status.ok()) return Wrong(status.ToString());
    return CheckContent();
  }

 private:
  std::shared_ptr<sim::Pending<absl::Status>> Start(WriteSet writes) {
    return sim::Spawn(store_.executor(), store_.storage().Write(context_, std::move(writes)));
  }

  Result Write(const NamedWrite& write) {
    const std::string what = Concat("Write ", write.name, " (", ToText(write), ")");
    const uint64_t batches = store_.storage().GetStatistics().writes;
    const uint64_t turns = store_.executor().run_count();
    const auto status = store_.RunToEnd(store_.storage().Write(context_, ToWriteSet(write)));
    if (!status.has_value()) return Stuck(Concat(what, " is never answered"));
    if (!status->ok()) {
      return Wrong(Concat(what, " was answered with an error (", MessageOf(*status),
                          "), although it is valid and there was no fault"));
    }
    if (store_.storage().GetStatistics().writes > batches + 1) {
      return Wrong(Concat(what,
                          " reached the engine as several batches; it must be one batch, because "
                          "a crash between two batches would leave a part of it"));
    }
    // A write needs three tasks of the executor: the start of the coroutine, the write actor, and
    // the end of the coroutine. An empty write set has nothing to wait for.
    const bool waits = program_.sync_writes && !write.plan.modifies.empty();
    if (waits && store_.executor().run_count() < turns + 3) {
      return Wrong(Concat(what,
                          " was answered before the write actor could run: either it did not wait "
                          "for the disk, or it blocked the thread of the request; with co_await "
                          "Commit(), the write actor writes to the disk"));
    }
    Apply(write, expected_);
    return std::nullopt;
  }

  Result CheckInvalid(sim::Pending<absl::Status>& invalid) {
    while (!invalid.done() && store_.RunOne()) {
    }
    if (!invalid.done()) return Stuck("the write with a key that is too long is never answered");
    const absl::Status status = invalid.Take();
    if (status.code() == absl::StatusCode::kInvalidArgument) return std::nullopt;
    return Wrong(Concat("a write with a key of ", kTooLong, " bytes was answered with ",
                        status.ToString(), "; the engine's limit is ", lsm::kKeyBytesMax,
                        " bytes, so the answer must be kInvalidArgument"));
  }

  Result CheckContent() {
    const auto found = store_.ReadEngine();
    if (!found.ok()) return Wrong(found.status().ToString());
    const std::string difference = Difference(expected_, *found);
    if (difference.empty()) return std::nullopt;
    return Wrong(Concat(
        "after all these writes, ", difference,
        ": every modification of a valid write set must take effect, in the order of the set"));
  }

  const Program& program_;
  const kvrpcpb::Context context_;
  SimStore store_;
  Content expected_;
};

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace storage_write

Task StorageWrite() { return {.id = "1-storage-write", .run = storage_write::RunSeed}; }

}  // namespace tinykv::grading
