// These tests compare Transaction::ReadAndLock() with the two calls that it replaces.
#include <tuple>

#include "database/client/one_store_test_util.h"

namespace tinykv::grading::one_store {
namespace {

using Pairs = std::map<std::string, std::string>;

asio::awaitable<absl::StatusOr<Pairs>> ReadAndThenLock(Transaction& txn, Keys read, Keys locked) {
  TKV_CO_ASSIGN_OR_RETURN(Pairs found, co_await txn.GetMany(std::move(read)));
  TKV_CO_ASSIGN_OR_RETURN(Pairs newest, co_await txn.GetManyForUpdate(std::move(locked)));
  found.merge(newest);
  co_return found;
}

class ReadAndLockTest : public ClientLocksTest {
 protected:
  // An Outcome has the pairs, and the codes of the call and of the commit.
  using Outcome = std::tuple<Pairs, absl::StatusCode, absl::StatusCode>;

  // Each bit of `history` says whether one event comes between the snapshot and the call.
  Outcome RunHistory(IsolationLevel level, int history, bool is_one_call) {
    for (const char* key : {"a-read", "b-read", "a-locked", "b-locked"}) Put(key, "old");
    const auto txn = Await(database_.BeginWith(level)).value();
    if ((history & 1) != 0) Put("a-read", "new");
    if ((history & 2) != 0) Put("b-locked", "new");
    if ((history & 4) != 0) txn->Put("a-read", "own");
    if ((history & 8) != 0) txn->Put("b-locked", "own");
    if ((history & 16) != 0) txn->Delete("b-read");
    if ((history & 32) != 0) Await(txn->GetForUpdate("a-read")).IgnoreError();
    const Keys read = {"b-read", "c-missing", "a-read", "b-read"};
    const Keys locked = {"b-locked", "a-missing", "a-locked"};
    const absl::StatusOr<Pairs> found =
        Await(is_one_call ? txn->ReadAndLock(read, locked) : ReadAndThenLock(*txn, read, locked));
    txn->Put("a-locked", "written");
    return {found.value_or(Pairs()), found.status().code(), Commit(*txn).code()};
  }
};

TEST_F(ReadAndLockTest, HasTheValuesAndConflictsOfTwoCallsAtBothLevels) {
  for (const IsolationLevel level : {IsolationLevel::kSnapshot, IsolationLevel::kSerializable}) {
    for (int history = 0; history < 64; ++history) {
      const Outcome expected = RunHistory(level, history, /*is_one_call=*/false);
      EXPECT_EQ(RunHistory(level, history, /*is_one_call=*/true), expected) << history;
    }
  }
}

TEST_F(ReadAndLockTest, OnlyASerializableTransactionConflictsAtAKeyThatItHasRead) {
  using enum absl::StatusCode;
  const Pairs pairs = {
      {"a-locked", "old"}, {"a-read", "old"}, {"b-locked", "new"}, {"b-read", "old"}};
  EXPECT_EQ(RunHistory(IsolationLevel::kSnapshot, 3, true), Outcome(pairs, kOk, kOk));
  EXPECT_EQ(RunHistory(IsolationLevel::kSerializable, 3, true), Outcome(pairs, kOk, kAborted));
}

TEST_F(ReadAndLockTest, TakesOneRoundTripInsteadOfTwo) {
  store_.round_trip = milliseconds(100);
  const Keys read = {"a", "b"};
  const Keys locked = {"k1", "k2"};
  for (const bool is_one_call : {false, true}) {
    const auto txn = Begin();
    const Duration began = clock_.Now();
    auto call = is_one_call ? txn->ReadAndLock(read, locked) : ReadAndThenLock(*txn, read, locked);
    EXPECT_EQ(Await(std::move(call)).status(), absl::OkStatus());
    EXPECT_EQ((clock_.Now() - began) / store_.round_trip, is_one_call ? 1 : 2);
  }
}

TEST_F(ReadAndLockTest, AKeyInBothListsIsOnlyLocked) {
  Put("k", "old");
  const auto txn = Await(database_.BeginWith(IsolationLevel::kSerializable)).value();
  const auto other = Begin();
  other->Delete("k");
  ASSERT_EQ(Commit(*other), absl::OkStatus());
  EXPECT_EQ(Await(txn->ReadAndLock({"k"}, {"z", "k", "a"})).value(), Pairs());
  EXPECT_EQ(Commit(*txn), absl::OkStatus());
}

TEST_F(ReadAndLockTest, AFailedReadKeepsTheLocksAndAFailedLockHasPriority) {
  store_.refuses_batch_gets = true;
  const auto owner = Begin();
  EXPECT_TRUE(absl::IsInternal(Await(owner->ReadAndLock({"a"}, {"k"})).status()));
  const auto waiter = Begin();
  EXPECT_TRUE(absl::IsUnavailable(Await(waiter->ReadAndLock({"a"}, {"k"})).status()));
  EXPECT_EQ(Commit(*owner), absl::OkStatus());
}

}  // namespace
}  // namespace tinykv::grading::one_store
