#include "graders/txn/client_watch.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "common/base/check.h"
#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kOwner = 1;
constexpr uint64_t kReader = 2;

template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  TKV_CHECK(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

// The transaction begins at 10, and has the primary "a".
class ClientWatchTest : public testing::Test {
 protected:
  // Sends a request to a copy of the watch, and returns whether it is allowed.
  template <typename Request>
  bool Allows(uint64_t sender, const std::string& text) const {
    ClientWatch copy = watch_;
    copy.OnRequest(sender, Parse<Request>(text));
    return !copy.finding();
  }
  bool MayCommit(uint64_t sender, char key, uint64_t commit) const {
    return Allows<kvrpcpb::CommitRequest>(
        sender, Concat("start_version: 10 keys: '", key, "' commit_version: ", commit));
  }
  bool MayRollBack(uint64_t sender, char key, const std::string& more = "") const {
    return Allows<kvrpcpb::BatchRollbackRequest>(
        sender, Concat("start_version: 10 keys: '", key, "' ", more));
  }

  template <typename Request, typename Response>
  void Exchange(uint64_t sender, const std::string& request, const std::string& response) {
    watch_.OnRequest(sender, Parse<Request>(request));
    watch_.OnResponse(Parse<Request>(request), Parse<Response>(response));
    ASSERT_FALSE(watch_.finding()) << watch_.finding()->sentence;
  }
  void Prewrite(char key, const std::string& more = "", const std::string& response = "") {
    Exchange<kvrpcpb::PrewriteRequest, kvrpcpb::PrewriteResponse>(
        kOwner, Concat("start_version: 10 primary_lock: 'a' mutations {key: '", key, "'} ", more),
        response);
  }
  void CommitPrimary(uint64_t commit, const std::string& response) {
    Exchange<kvrpcpb::CommitRequest, kvrpcpb::CommitResponse>(
        kOwner, Concat("start_version: 10 keys: 'a' commit_version: ", commit), response);
  }
  void Ask(const std::string& more, const std::string& response) {
    Exchange<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>(
        kReader, "primary_key: 'a' lock_ts: 10 " + more, response);
  }

  ClientWatch watch_;
};

TEST_F(ClientWatchTest, ThePrimaryIsCommittedAfterAllLocksAndBeforeAllOtherKeys) {
  Prewrite('a');
  Prewrite('b', "", "region_error {}");
  EXPECT_FALSE(MayCommit(kOwner, 'a', 20));
  Prewrite('b');
  EXPECT_FALSE(MayCommit(kOwner, 'a', 10));
  EXPECT_FALSE(MayCommit(kReader, 'a', 20));
  EXPECT_FALSE(MayCommit(kOwner, 'b', 20));
  CommitPrimary(20, "");
  EXPECT_TRUE(MayCommit(kOwner, 'b', 20));
  EXPECT_FALSE(MayCommit(kOwner, 'b', 21));
}

TEST_F(ClientWatchTest, AnOpenCommitForbidsRollbacksUntilAReaderHasPushedIt) {
  Prewrite('a');
  Prewrite('b');
  CommitPrimary(20, "region_error {}");
  EXPECT_FALSE(MayRollBack(kOwner, 'b'));
  CommitPrimary(20, "error {retryable: 'passed'} min_commit_ts: 25");
  EXPECT_TRUE(MayRollBack(kOwner, 'b'));
  EXPECT_FALSE(MayRollBack(kReader, 'b'));
  CommitPrimary(30, "");
  EXPECT_TRUE(MayCommit(kOwner, 'b', 30));
}

TEST_F(ClientWatchTest, OnlyAFinalStatusAllowsOthersToRollBack) {
  Prewrite('b');
  Ask("", "lock_ttl: 3000");
  Ask("met_pessimistic_lock: true", "");
  EXPECT_FALSE(MayRollBack(kReader, 'b'));
  EXPECT_FALSE(Allows<kvrpcpb::CheckTxnStatusRequest>(
      kReader, "primary_key: 'a' lock_ts: 10 current_ts: 0xffffffffffffffff"));
  Ask("", "");
  EXPECT_TRUE(MayRollBack(kReader, 'b'));
}

TEST_F(ClientWatchTest, GarbageCollectionMayRollBackOnlyThePrimary) {
  Prewrite('a');
  EXPECT_FALSE(MayRollBack(kReader, 'a'));
  Exchange<kvrpcpb::ScanLockRequest, kvrpcpb::ScanLockResponse>(kReader, "max_version: 10", "");
  EXPECT_TRUE(MayRollBack(kReader, 'a'));
  EXPECT_FALSE(MayRollBack(kReader, 'b'));
}

TEST_F(ClientWatchTest, AnAsyncCommitIsDecidedByItsLocks) {
  Prewrite('a', "use_async_commit: true secondaries: 'b'", "min_commit_ts: 15");
  EXPECT_FALSE(MayCommit(kOwner, 'a', 15));
  EXPECT_TRUE(MayRollBack(kReader, 'b', "only_if_incomplete: true"));
  Prewrite('b', "use_async_commit: true", "min_commit_ts: 17");
  EXPECT_TRUE(MayCommit(kOwner, 'b', 17));
  EXPECT_FALSE(MayCommit(kOwner, 'b', 15));
  EXPECT_FALSE(MayRollBack(kOwner, 'b', "has_failed: true"));
}

TEST_F(ClientWatchTest, PessimisticLocksMayBeReleasedWithoutAPrewrite) {
  EXPECT_TRUE(MayRollBack(kOwner, 'b'));
  EXPECT_FALSE(MayCommit(kOwner, 'b', 20));
}

}  // namespace
}  // namespace tinykv::grading
