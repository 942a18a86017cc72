// Tasks 4b-requests and 4c-requests send random requests with several keys, while the storage fails
// sometimes. Three transactions use the same keys.
#include <algorithm>
#include <array>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage4/record_text.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_session.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace txn_requests {

namespace gen = rc::gen;

constexpr int kTxns = 3;
constexpr int kKeys = 6;
// This number stands for so many keys that one command should not resolve all their locks.
constexpr int kManyKeys = kKeys;
constexpr int kManyKeysCount = 600;

struct Step {
  enum class Kind { kPrewrite, kCommit, kGet, kEarlyCommit, kRollBack, kCheck, kResolve, kScan };

  Kind kind = Kind::kPrewrite;
  int txn = 0;
  std::vector<int> keys = {};
  int time_ms = 0;  // of a read, or the distance from the end of a lock
  bool has_met_lock = false;
  TxnFault fault = {};
};

struct Program {
  bool has_all_requests = false;  // Otherwise, it has only those of part 4b.
  std::vector<Step> steps = {};
};

uint64_t StartOf(int txn) { return At(10 + 10 * static_cast<uint64_t>(txn), 7); }
// The second transaction commits first.
uint64_t CommitOf(int txn) { return At(std::array<uint64_t, kTxns>{34, 25, 39}.at(txn)); }
uint64_t TtlOf(int txn) { return 4 + static_cast<uint64_t>(txn); }

std::vector<std::string> KeysOf(const Step& step) {
  std::vector<std::string> keys;
  for (const int key : step.keys) {
    if (key != kManyKeys) keys.push_back(KeyOf(key));
    for (int i = 0; key == kManyKeys && i < kManyKeysCount; ++i) keys.push_back(Concat("m", i));
  }
  return keys;
}

// Each transaction always does the same to a key, because a client repeats its requests exactly.
kvrpcpb::Mutation MutationOf(int txn, const std::string& key) {
  kvrpcpb::Mutation mutation;
  mutation.set_key(key);
  const size_t choice = (key.size() + static_cast<unsigned char>(key.back()) + txn) % 5;
  if (choice == 3) mutation.set_op(kvrpcpb::Op::Del);
  if (choice == 4) mutation.set_op(kvrpcpb::Op::Lock);
  if (choice < 3)
    mutation.set_value(Concat("v", txn, std::string(choice == 2 ? 300 : choice, '_')));
  return mutation;
}

kvrpcpb::PrewriteRequest PrewriteOf(const Step& step) {
  kvrpcpb::PrewriteRequest request;
  request.set_start_version(StartOf(step.txn));
  request.set_primary_lock(KeyOf(step.txn));
  request.set_lock_ttl(TtlOf(step.txn));
  const std::vector<std::string> keys = KeysOf(step);
  for (size_t i = 0; i < keys.size(); ++i) {
    const bool is_last = std::find(keys.begin() + i + 1, keys.end(), keys[i]) == keys.end();
    *request.add_mutations() = MutationOf(step.txn, keys[i]);
    if (!is_last) request.mutable_mutations(i)->set_value("a later mutation replaces this");
    if (!is_last) request.mutable_mutations(i)->set_op(kvrpcpb::Op::Put);
  }
  return request;
}

template <typename Request>
Request WithKeys(const Step& step) {
  Request request;
  request.set_start_version(StartOf(step.txn));
  for (std::string& key : KeysOf(step)) request.add_keys(std::move(key));
  return request;
}

kvrpcpb::CommitRequest CommitAt(const Step& step, uint64_t timestamp) {
  auto request = WithKeys<kvrpcpb::CommitRequest>(step);
  request.set_commit_version(timestamp);
  return request;
}

kvrpcpb::CheckTxnStatusRequest CheckOf(const Step& step) {
  kvrpcpb::CheckTxnStatusRequest request;
  request.set_primary_key(KeyOf(step.txn));
  request.set_lock_ts(StartOf(step.txn));
  const uint64_t end_ms = MillisecondsOf(StartOf(step.txn)) + TtlOf(step.txn);
  request.set_current_ts(At(end_ms + step.time_ms % 3 - 1, step.time_ms));
  if (step.has_met_lock) request.set_met_lock_ttl(TtlOf(step.txn));
  return request;
}

// Returns the commit timestamp of a request that resolves locks: 0 for a rollback, and sometimes an
// invalid one.
uint64_t ResolvedAt(const Step& step) {
  if (step.time_ms % 2 == 0) return 0;
  const bool is_early = step.time_ms % 8 == 1;
  return is_early ? StartOf(step.txn) - step.time_ms / 8 % 2 : CommitOf(step.txn);
}

TxnRequest RequestOf(const Step& step) {
  switch (step.kind) {
    case Step::Kind::kPrewrite:
      return PrewriteOf(step);
    case Step::Kind::kCommit:
      return CommitAt(step, CommitOf(step.txn));
    case Step::Kind::kEarlyCommit:
      return CommitAt(step, StartOf(step.txn) - step.time_ms % 2);
    case Step::Kind::kRollBack:
      return WithKeys<kvrpcpb::BatchRollbackRequest>(step);
    case Step::Kind::kCheck:
      return CheckOf(step);
    case Step::Kind::kResolve: {
      kvrpcpb::ResolveLockRequest request;
      request.set_start_version(StartOf(step.txn));
      request.set_commit_version(ResolvedAt(step));
      return request;
    }
    case Step::Kind::kScan: {
      kvrpcpb::ScanRequest request;
      request.set_version(At(step.time_ms));
      request.set_limit(step.time_ms % 7);
      return request;
    }
    case Step::Kind::kGet:
      break;
  }
  kvrpcpb::GetRequest request;
  request.set_key(KeyOf(step.txn));
  request.set_version(step.has_met_lock ? kLatest : At(step.time_ms));
  return request;
}

class Session {
 public:
  Session(const Program& program, std::vector<std::string>& done)
      : has_all_requests_(program.has_all_requests), done_(done) {}

  Result Do(const Step& step) {
    if (!has_all_requests_ && step.kind == Step::Kind::kRollBack) return PlantRollback(step);
    const TxnRequest request = RequestOf(step);
    done_.push_back(Concat(ToText(request), ToText(step.fault)));
    return session_.Check(request, step.fault);
  }
  Result Finish() { return std::nullopt; }

 private:
  // Part 4b has no handler for rollbacks, but its handlers meet their records.
  Result PlantRollback(const Step& step) {
    const uint64_t start = StartOf(step.txn);
    TxnModel model = session_.model();
    for (const std::string& name : KeysOf(step)) {
      TxnModel::Key& key = model.keys[name];
      if (key.EndOf(start) != nullptr) continue;
      if (key.IsLockedBy(start)) key.lock.reset();
      key.Finish({.kind = txn::RecordKind::kRollback, .start = start, .timestamp = start});
      done_.push_back(Concat("transaction ", TimeText(start), " is rolled back at ", Quote(name)));
    }
    session_.Reset(std::move(model));
    return std::nullopt;
  }

  const bool has_all_requests_;
  std::vector<std::string>& done_;
  TxnSession session_{TxnModel()};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

rc::Gen<TxnFault> AnyFault() {
  using Kind = TxnFault::Kind;
  using Call = ModelStorage::Call;
  return Build<TxnFault>(Set(&TxnFault::kind, gen::weightedElement<Kind>({{10, Kind::kNone},
                                                                          {1, Kind::kRegionError},
                                                                          {1, Kind::kDiskError}})),
                         Set(&TxnFault::call, gen::element(Call::kWrite, Call::kReader, Call::kGet,
                                                           Call::kCovers, Call::kIterator)));
}

rc::Gen<Program> AnyProgram(bool has_all_requests) {
  using Kind = Step::Kind;
  std::vector<std::pair<std::size_t, Kind>> kinds = {
      {30, Kind::kPrewrite}, {20, Kind::kCommit}, {20, Kind::kGet}, {2, Kind::kEarlyCommit}};
  if (has_all_requests) {
    kinds.insert(kinds.end(),
                 {{12, Kind::kRollBack}, {8, Kind::kCheck}, {8, Kind::kResolve}, {5, Kind::kScan}});
  } else {
    kinds.emplace_back(5, Kind::kRollBack);
  }
  const auto kind = gen::map(InRange<size_t>(0, 105), [kinds](size_t place) {
    for (const auto& [weight, one] : kinds) {
      if (place < weight) return one;
      place -= weight;
    }
    return Kind::kGet;
  });
  const auto key = gen::weightedOneOf<int>(
      {{600, InRange(0, kKeys)}, {has_all_requests ? 1U : 0U, gen::just(kManyKeys)}});
  const auto step = Build<Step>(
      Set(&Step::kind, kind), Set(&Step::txn, InRange(0, kTxns)),
      Set(&Step::keys, gen::resize(4, gen::container<std::vector<int>>(key))),
      Set(&Step::time_ms, InRange(0, 45)), Set(&Step::has_met_lock, gen::element(false, true)),
      Set(&Step::fault, AnyFault()));
  return Build<Program>(Set(&Program::has_all_requests, gen::just(has_all_requests)),
                        Set(&Program::steps, gen::container<std::vector<Step>>(step)));
}

}  // namespace txn_requests

Task WriteRequests() {
  return {.id = "4b-requests", .run = [](uint64_t seed) {
            return CheckSteps<txn_requests::Session>(seed, txn_requests::AnyProgram(false));
          }};
}

Task AllRequests() {
  return {.id = "4c-requests", .run = [](uint64_t seed) {
            return CheckSteps<txn_requests::Session>(seed, txn_requests::AnyProgram(true));
          }};
}

}  // namespace tinykv::grading
