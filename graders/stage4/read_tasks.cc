// Tasks 4b-get and 4c-scan read keys with versions and locks, while the storage fails sometimes.
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage4/planned_versions.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_session.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace txn_reads {

namespace gen = rc::gen;

struct Read {
  bool is_scan = false;
  int key = 0;
  int end_key = 0;
  uint64_t version = 0;
  uint32_t limit = 0;
  bool is_reverse = false;
  TxnFault fault = {};
};

struct Program {
  PlannedVersions content = {};
  std::vector<Read> reads = {};
};

TxnRequest RequestOf(const Read& read) {
  if (!read.is_scan) {
    kvrpcpb::GetRequest request;
    request.set_key(KeyOf(read.key));
    request.set_version(read.version);
    return request;
  }
  kvrpcpb::ScanRequest request;
  // Some scans have no start or no end.
  if (read.key > 0) request.set_start_key(KeyOf(read.key));
  if (read.end_key > 0) request.set_end_key(KeyOf(read.end_key));
  request.set_version(read.version);
  request.set_limit(read.limit);
  request.set_reverse(read.is_reverse);
  return request;
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << program.content;
  for (const Read& read : program.reads) {
    out << ToText(RequestOf(read)) << ToText(read.fault) << '\n';
  }
  return out;
}

rc::Gen<Program> AnyProgram(bool has_scans) {
  using Kind = TxnFault::Kind;
  using Call = ModelStorage::Call;
  const auto fault =
      Build<TxnFault>(Set(&TxnFault::kind,
                          gen::weightedElement<Kind>(
                              {{10, Kind::kNone}, {1, Kind::kRegionError}, {1, Kind::kDiskError}})),
                      Set(&TxnFault::call,
                          gen::element(Call::kReader, Call::kGet, Call::kCovers, Call::kIterator)));
  const auto read = Build<Read>(
      Set(&Read::is_scan, gen::just(has_scans)), Set(&Read::key, AnyVersionedKey()),
      Set(&Read::end_key, AnyVersionedKey()), Set(&Read::version, AnyTimestamp()),
      Set(&Read::limit, gen::weightedOneOf<uint32_t>(
                            {{8, InRange<uint32_t>(1, 8)}, {1, gen::element<uint32_t>(0, ~0U)}})),
      Set(&Read::is_reverse, gen::element(false, true)), Set(&Read::fault, fault));
  return Build<Program>(Set(&Program::content, AnyVersions()),
                        Set(&Program::reads, gen::container<std::vector<Read>>(read)));
}

Result Run(const Program& program) {
  TxnSession session(ModelOf(program.content));
  for (const Read& read : program.reads) {
    if (Result finding = session.Check(RequestOf(read), read.fault)) return finding;
  }
  return std::nullopt;
}

// The first keys in its direction are enough for the scan. After them, there are many locks.
Result CheckSteps(bool is_reverse) {
  constexpr int kLocks = 2000;
  constexpr int64_t kStepsMax = 300;
  TxnModel model;
  for (const char* key : {"a", "b", "c", "x", "y", "z"}) {
    model.keys[key].Finish({txn::RecordKind::kPut, At(2), At(3), "v"});
  }
  for (int i = 0; i < kLocks; ++i) {
    model.keys[Concat("locked ", i)].lock = {txn::RecordKind::kPut, At(9), 3000, "locked 0", "v"};
  }
  TxnSession session(std::move(model));
  Read read{.is_scan = true, .version = At(5), .limit = 3, .is_reverse = is_reverse};
  if (Result finding = session.Check(RequestOf(read))) return finding;
  if (session.seen().iterator_steps <= kStepsMax) return std::nullopt;
  return Wrong(Concat(is_reverse ? "a reverse" : "a", " KvScan has moved its iterators ",
                      session.seen().iterator_steps,
                      " times to return three pairs, because there are ", kLocks,
                      " locks after them; the limit is ", kStepsMax));
}

Result RunScans(uint64_t seed) {
  constexpr uint64_t kSeedsPerStepCheck = 100;
  if (seed % kSeedsPerStepCheck == 1) {
    for (const bool is_reverse : {false, true}) {
      if (Result finding = Guarded([&] { return CheckSteps(is_reverse); })) return finding;
    }
  }
  return CheckProgram<Program>(seed, AnyProgram(true), Run);
}

}  // namespace txn_reads

Task ReadKey() {
  return {.id = "4b-get", .run = [](uint64_t seed) {
            return CheckProgram<txn_reads::Program>(seed, txn_reads::AnyProgram(false),
                                                    txn_reads::Run);
          }};
}

Task ScanKeys() { return {.id = "4c-scan", .run = txn_reads::RunScans}; }

}  // namespace tinykv::grading
