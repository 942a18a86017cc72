// These tables have the answer to each kind of request of transaction 10, for each state of the key
// "a". The answers are those in TiKV's src/storage/txn/actions at commit 8e96471. An exclamation
// mark means that TiKV answers otherwise; docs/reference/tikv-compatibility.md has the reasons.
#include <set>
#include <utility>
#include <vector>

#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {
namespace {

// The requests have the for_update_ts 15.
enum class KeyState {
  kEmpty,
  kOldValue,     // committed before the start
  kMiddleValue,  // committed between the start and for_update_ts
  kNewValue,     // committed after for_update_ts
  kNewDeletion,
  kOtherRollback,
  kOtherLock,
  kOtherPrewrite,
  kNewValueAndOtherLock,
  kOwnLock,
  kOwnLaterLock,   // with a higher for_update_ts
  kOwnForcedLock,  // taken in spite of a new value
  kOwnPrewrite,
  kOwnCommit,
  kOwnRollback,
  kOwnSecondaryLock,
  kOwnSecondaryPrewrite,
};
using enum KeyState;

// Returns the word for a response in the tables.
std::string WordFor(const std::string& response) {
  static const std::vector<std::pair<std::string, std::string>> kWords = {
      {"PessimisticRetry", "retry"},
      {"reason: Optimistic", "conflict"},
      {"LazyUniquenessCheck", "lazy"},
      {"SelfRolledBack", "self"},
      {"already_exist", "exists"},
      {"LockedWithConflict", "forced"},
      {"(PessimisticLockNotFound)", "lost"},
      {"(PessimisticLockRolledBack)", "ended"},
      {"(LockTypeNotMatch)", "type"},
      {"(Committed)", "committed"},
      {"commit_version", "committed"},
      {"txn_not_found", "missing"},
      {"primary_mismatch", "mismatch"},
      {"LockNotExistRollback", "rollback"},
      {"LockNotExistDoNothing", "nothing"},
      {"TTLExpireRollback", "expired"},
      {"TTLExpirePessimisticRollback", "unlocked"},
      {"MinCommitTSPushed", "pushed"},
      {"lock_info", "running"}};
  for (const auto& [part, word] : kWords) {
    if (Contains(response, part)) return word;
  }
  if (Contains(response, "locked {")) return Contains(response, "lock_ttl") ? "locked" : "ttl0";
  const bool is_success = response.empty() || response.starts_with("results");
  return is_success ? "ok" : response;
}

// Column is a kind of request. The texts are fields of the request, its mutation and its context.
struct Column {
  std::string request = {};
  std::string mutation = {};
  std::string context = {};
};

// Cell is a new store for one request.
class Cell final : public LocksTest {
 public:
  explicit Cell(KeyState state) { Prepare(state); }

  std::string AskLock(const Column& column) {
    const Reply reply =
        Start(&Locks::LockKeys, Fields("a", 10, "op: PessimisticLock " + column.mutation,
                                       "for_update_ts: 15 " + column.request));
    std::string word = WordFor(*reply);
    Pass(1000);
    if (word == "waits") {
      EXPECT_EQ(WordFor(*reply), "locked");
    }
    return word;
  }

  std::string AskPrewrite(const Column& column) {
    context_ = column.context;
    return WordFor(Call(TikvPrewrite, Fields("a", 10, column.mutation, column.request)));
  }

  std::string AskStatus(const Column& column) { return WordFor(State(column.request)); }

  size_t writes() { return storage_.seen().writes.size(); }

 private:
  void TestBody() override {}

  void Prepare(KeyState state) {
    const std::string pushable = "min_commit_ts: 11 ";
    const std::string secondary = pushable + "primary_lock: 'p'";
    if (state == kOldValue) Write("a", 5);
    if (state == kMiddleValue) Write("a", 12);
    if (state == kNewValue || state == kNewValueAndOtherLock || state == kOwnForcedLock) {
      Write("a", 20);
    }
    if (state == kNewDeletion) Call(TikvPrewrite, Fields("a", 20, "op: Del", kOnePhase));
    if (state == kOtherRollback) Call(&Handlers::KvBatchRollback, "start_version: 20 keys: 'a'");
    if (state == kOtherLock || state == kNewValueAndOtherLock) Lock("a", 30);
    if (state == kOtherPrewrite) Put("a", 30);
    if (state == kOwnLock) Lock("a", 10, pushable);
    if (state == kOwnLaterLock) Lock("a", 10, "for_update_ts: 25");
    if (state == kOwnForcedLock) Lock("a", 10, kForce);
    if (state == kOwnPrewrite) Put("a", 10, pushable);
    if (state == kOwnCommit) Write("a", 10);
    if (state == kOwnRollback) Call(&Handlers::KvBatchRollback, "start_version: 10 keys: 'a'");
    if (state == kOwnSecondaryLock) Lock("a", 10, secondary);
    if (state == kOwnSecondaryPrewrite) Put("a", 10, secondary);
  }
};

using OutcomeRows = std::vector<std::pair<KeyState, std::string>>;

// Compares the answers with `rows`, and checks that only an answer that says so changes the store.
void ExpectOutcomes(std::string (Cell::*ask)(const Column&), const std::vector<Column>& columns,
                    const OutcomeRows& rows, const std::set<std::string>& changing) {
  for (auto [state, expected] : rows) {
    SCOPED_TRACE(Concat("state ", static_cast<int>(state), ": ", expected));
    std::string answers;
    for (const Column& column : columns) {
      Cell cell(state);
      const size_t writes = cell.writes();
      const std::string word = (cell.*ask)(column);
      EXPECT_TRUE(changing.contains(word) || cell.writes() == writes) << word << " has written";
      answers += Concat(answers.empty() ? "" : " ", word);
    }
    std::erase(expected, '!');
    EXPECT_EQ(answers, expected);
  }
}

TEST(LockOutcomes, OfALockRequest) {
  const std::string force = "wake_up_mode: ForceLock ";
  const std::vector<Column> columns = {
      {},
      {.request = "wait_timeout: -1"},
      {.mutation = "assertion: NotExist"},
      {.request = force},
      {.request = force, .mutation = "assertion: NotExist"},
      {.request = force + "lock_only_if_exists: true return_values: true"}};
  const OutcomeRows rows = {
      {kEmpty, "ok ok ok ok ok ok"},
      {kOldValue, "ok ok exists ok exists ok"},
      {kMiddleValue, "ok ok exists ok exists ok"},
      {kNewValue, "retry retry retry forced retry forced"},
      {kNewDeletion, "retry retry retry forced forced retry"},
      {kOtherRollback, "ok! ok! ok! ok! ok! ok!"},
      {kOtherLock, "waits locked waits waits waits waits"},
      {kOtherPrewrite, "waits locked waits waits waits waits"},
      {kNewValueAndOtherLock, "waits locked waits waits waits waits"},
      {kOwnLock, "ok ok ok ok ok ok"},
      {kOwnLaterLock, "ok ok ok forced forced forced"},
      {kOwnForcedLock, "retry! retry! retry! forced retry forced"},
      {kOwnPrewrite, "type type type type type type"},
      {kOwnCommit, "committed! committed! committed! committed! committed! committed!"},
      {kOwnRollback, "ended ended ended ended ended ended"}};
  ExpectOutcomes(&Cell::AskLock, columns, rows, {"ok", "forced"});
}

TEST(LockOutcomes, OfAPrewrite) {
  const std::string action = "for_update_ts: 15 pessimistic_actions: ";
  const std::vector<Column> columns = {
      {},
      {.mutation = "op: Insert"},
      {.request = action + "NeedLock"},
      {.request = action + "SkipCheck"},
      {.request = action + "SkipCheck", .context = "is_retry_request: true"},
      {.request = action + "SkipCheck", .mutation = "op: Insert"},
      {.request = action + "CheckConflict"}};
  const OutcomeRows rows = {
      {kEmpty, "ok ok ok ok ok ok ok"},
      {kOldValue, "ok exists ok ok ok exists! ok"},
      {kMiddleValue, "conflict conflict lost ok ok exists! lazy"},
      {kNewValue, "conflict conflict lost ok lost exists! lazy"},
      {kNewDeletion, "conflict conflict lost ok lost ok lazy"},
      {kOtherRollback, "ok! ok! ok! ok ok ok ok!"},
      {kOtherLock, "locked locked lost ttl0 ttl0 ttl0 ttl0"},
      {kOtherPrewrite, "locked locked lost ttl0 ttl0 ttl0 ttl0"},
      {kNewValueAndOtherLock, "conflict! conflict! lost ttl0 lost! ttl0 lazy!"},
      {kOwnLock, "type type ok ok ok ok ok"},
      {kOwnForcedLock, "type type ok ok lost exists! lazy"},
      {kOwnPrewrite, "ok ok ok ok ok ok ok"},
      {kOwnCommit, "ok ok ok ok ok ok ok"},
      {kOwnRollback, "self self lost self! self self! self"}};
  ExpectOutcomes(&Cell::AskPrewrite, columns, rows, {"ok"});
}

// The word "ok" means that the transaction was rolled back before.
TEST(LockOutcomes, OfAStatusCheck) {
  const std::string verify = "verify_is_primary: true ";
  const std::string rollback = "rollback_if_not_exist: true ";
  const std::string resolving = "resolving_pessimistic_lock: true ";
  const std::string late = Concat("current_ts: ", UINT64_MAX, " ");
  const std::vector<Column> columns = {{verify},
                                       {verify + rollback},
                                       {verify + late},
                                       {verify + "caller_start_ts: 40"},
                                       {verify + resolving + late},
                                       {verify + resolving + rollback},
                                       {resolving + "caller_start_ts: 40"},
                                       {resolving + late}};
  const std::string unknown = "missing rollback missing missing missing nothing missing missing";
  const OutcomeRows rows = {
      {kEmpty, unknown},
      {kOldValue, unknown},
      {kNewValue, unknown},
      {kOtherRollback, unknown},
      {kOtherLock, unknown},
      {kOtherPrewrite, unknown},
      {kNewValueAndOtherLock, unknown},
      {kOwnLock, "running running expired pushed unlocked running pushed unlocked"},
      {kOwnPrewrite, "running running expired pushed expired running pushed expired"},
      {kOwnCommit,
       "committed committed committed committed committed committed committed committed"},
      {kOwnRollback, "ok ok ok ok ok ok ok ok"},
      {kOwnSecondaryLock, "missing rollback missing missing mismatch mismatch running! unlocked"},
      {kOwnSecondaryPrewrite,
       "mismatch mismatch mismatch mismatch mismatch mismatch running! mismatch!"}};
  ExpectOutcomes(&Cell::AskStatus, columns, rows, {"rollback", "expired", "unlocked", "pushed"});
}

}  // namespace
}  // namespace tinykv::txn
