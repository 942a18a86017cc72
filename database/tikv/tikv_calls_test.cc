// These tests use the handlers of a hand-out, which have no pessimistic locks.
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/storage/timestamp.h"
#include "database/tikv/tikv_locks.h"
#include "database/tikv/tikv_reads.h"
#include "database/tikv/tikv_writes.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/model_storage.h"

namespace tinykv::txn {
namespace {

class TikvTxn : public testing::Test {
 protected:
  // Runs `call` with a request in protobuf's text format. Returns the response in this format, or
  // the message of the error.
  template <typename Request, typename Response>
  std::string Call(const Handler<Request, Response>& call, const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    const auto pending = sim::Spawn(executor_, call(request));
    executor_.RunUntilIdle();
    const absl::StatusOr<Response> response = pending->Take();
    return response.ok() ? ProtoText(*response) : std::string(MessageOf(response.status()));
  }

  template <typename Request, typename Response>
  std::string Call(TikvAnswer<Response> (*call)(TxnHandlers&, const Request&),
                   const std::string& text) {
    return Call<Request, Response>(std::bind_front(call, std::ref(handlers_)), text);
  }

  // `more` has further fields of the request.
  std::string Prewrite(const std::string& op, const std::string& key, uint64_t start,
                       const std::string& more = "") {
    return Call(TikvPrewrite, Concat("mutations { op: ", op, " key: '", key, "' value: 'v", start,
                                     "' } primary_lock: '", key,
                                     "' lock_ttl: 50 start_version: ", start, ' ', more));
  }
  std::string Get(const std::string& key, const std::string& more = "") {
    return Call(TikvGet, Concat("key: '", key, "' version: 1000 ", more));
  }
  std::string Resolve(const std::string& text) {
    return Call<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
        std::bind_front(TikvResolveLock, std::ref(handlers_), check_), text);
  }
  std::string Cleanup(const std::string& text) {
    return Call<tikvpb::CleanupRequest, tikvpb::CleanupResponse>(
        std::bind_front(TikvCleanup, check_), text);
  }
  std::string Status(const std::string& text) {
    return Call(TikvCheckStatus, "primary_key: 'a' lock_ts: 10 " + text);
  }

  static constexpr uint64_t kAfterTheTtl = uint64_t{60} << kLogicalBits;
  uint64_t timestamp_ = 100;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  grading::ModelStorage storage_{executor_};
  TxnHandlers handlers_{
      storage_, executor_, {}, {.new_timestamp = [this]() -> TikvAnswer<uint64_t> {
        co_return ++timestamp_;
      }}};
  const StatusHandler check_ = std::bind_front(&TxnHandlers::KvCheckTxnStatus, &handlers_);
};

TEST_F(TikvTxn, CommitsInOnePhaseOnlyIfTheClientAsks) {
  EXPECT_EQ(Prewrite("Put", "a", 10, "try_one_pc: true"), "one_pc_commit_ts: 101");
  EXPECT_EQ(Prewrite("Put", "a", 10, "try_one_pc: true"), "one_pc_commit_ts: 101");
  EXPECT_EQ(Get("a"), "value: \"v10\"");
  EXPECT_TRUE(Contains(Prewrite("Put", "a", 20), "conflict_commit_ts: 101"));
  EXPECT_EQ(Prewrite("Put", "b", 30), "");
  EXPECT_TRUE(Contains(Get("b"), "locked"));
}

TEST_F(TikvTxn, DeclinesAsyncCommitOnlyIfTheClientNoticesIt) {
  EXPECT_TRUE(Contains(Prewrite("Put", "a", 10, "use_async_commit: true"), "no async commit"));
  EXPECT_TRUE(Contains(Prewrite("Put", "a", 10, "for_update_ts: 11"), "no pessimistic"));
  EXPECT_TRUE(Contains(Prewrite("3", "a", 10), "operation 3 is not"));
  EXPECT_EQ(Get("a"), "not_found: true");
  EXPECT_EQ(Prewrite("Put", "a", 10, "use_async_commit: true min_commit_ts: 11"), "");
}

TEST_F(TikvTxn, WritesNoOptionalFieldsOfLocks) {
  ASSERT_EQ(Prewrite("Put", "a", 10, "min_commit_ts: 11 txn_size: 3"), "");
  EXPECT_TRUE(Call(TikvScanLock, "max_version: 99").ends_with("lock_ttl: 50 }"));
  EXPECT_FALSE(Contains(Status("caller_start_ts: 30"), "Pushed"));
}

TEST_F(TikvTxn, InsertsOnlyMissingKeys) {
  EXPECT_EQ(Prewrite("Insert", "a", 10), "");
  EXPECT_EQ(Prewrite("Insert", "a", 10), "");
  EXPECT_TRUE(Contains(Prewrite("CheckNotExists", "a", 20), "locked"));
  EXPECT_EQ(Resolve("start_version: 10 commit_version: 15"), "");
  EXPECT_TRUE(Contains(Prewrite("Insert", "a", 12), "conflict"));
  EXPECT_EQ(Prewrite("Insert", "a", 20), "errors { already_exist { key: \"a\" } }");
  EXPECT_EQ(Prewrite("CheckNotExists", "a", 20), "errors { already_exist { key: \"a\" } }");
  EXPECT_EQ(Prewrite("CheckNotExists", "b", 20), "");
  EXPECT_EQ(Get("b"), "not_found: true");
  EXPECT_EQ(Prewrite("Lock", "a", 30, "try_one_pc: true"), "one_pc_commit_ts: 101");
  EXPECT_EQ(Get("a"), "value: \"v10\"");
}

TEST_F(TikvTxn, ReportsAConflictIfTheExistenceOfAKeyHasChanged) {
  ASSERT_EQ(Prewrite("Put", "new", 10, "try_one_pc: true"), "one_pc_commit_ts: 101");
  const std::string other = "mutations { key: 'other' }";
  EXPECT_TRUE(Contains(Prewrite("CheckNotExists", "new", 20, other), "conflict_commit_ts: 101"));
  EXPECT_EQ(Get("other"), "not_found: true");

  // The key exists in the snapshot of the insert.
  ASSERT_EQ(Prewrite("Del", "new", 102), "");
  ASSERT_EQ(Resolve("start_version: 102 commit_version: 120"), "");
  EXPECT_TRUE(Contains(Prewrite("Insert", "new", 110), "conflict_commit_ts: 120"));
  EXPECT_EQ(Prewrite("Insert", "new", 130), "");
}

TEST_F(TikvTxn, DoesNotCheckAgainIfARepeatedPrewriteIsCommitted) {
  const std::string more = "mutations { op: CheckNotExists key: 'b' } try_one_pc: true";
  ASSERT_EQ(Prewrite("Insert", "a", 10, more), "one_pc_commit_ts: 101");
  ASSERT_EQ(Prewrite("Put", "b", 20, "try_one_pc: true"), "one_pc_commit_ts: 102");
  EXPECT_EQ(Prewrite("Insert", "a", 10, more), "one_pc_commit_ts: 101");
}

TEST_F(TikvTxn, ChecksAssertionsIfTheClientAsks) {
  const auto put = [&](const std::string& key, const std::string& assertion, uint64_t start,
                       const std::string& level) {
    return Prewrite("Put", Concat("p", start), start,
                    Concat("mutations { key: '", key, "' assertion: ", assertion,
                           " } try_one_pc: true assertion_level: ", level));
  };
  ASSERT_EQ(Prewrite("Put", "a", 10, "try_one_pc: true"), "one_pc_commit_ts: 101");
  EXPECT_TRUE(Contains(put("a", "NotExist", 20, "Strict"), "conflict"));
  EXPECT_EQ(put("a", "NotExist", 102, "Strict"),
            "errors { assertion_failed { start_ts: 102 key: \"a\" assertion: NotExist "
            "existing_start_ts: 10 existing_commit_ts: 101 } }");
  EXPECT_EQ(put("b", "Exist", 103, "Fast"),
            "errors { assertion_failed { start_ts: 103 key: \"b\" assertion: Exist } }");
  EXPECT_EQ(Get("a"), "value: \"v10\"");
  EXPECT_EQ(Get("p102"), "not_found: true");
  EXPECT_EQ(put("a", "Exist", 104, "Strict"), "");
  EXPECT_EQ(put("b", "NotExist", 105, "Strict"), "");
  EXPECT_EQ(put("c", "Exist", 106, "Off"), "");
}

TEST_F(TikvTxn, KeepsAVersionThatWasCommittedAtTheStartOfARollback) {
  ASSERT_EQ(Prewrite("Put", "a", 5), "");
  ASSERT_EQ(Resolve("start_version: 5 commit_version: 10"), "");
  EXPECT_EQ(Status(Concat("rollback_if_not_exist: true current_ts: ", kAfterTheTtl)),
            "action: LockNotExistRollback");
  const Handler<kvrpcpb::BatchRollbackRequest, kvrpcpb::BatchRollbackResponse> roll_back =
      std::bind_front(&TxnHandlers::KvBatchRollback, &handlers_);
  EXPECT_EQ(Call(roll_back, "start_version: 10 keys: 'a' keys: 'b'"), "");
  EXPECT_EQ(Get("a"), "value: \"v5\"");
  for (const char* key : {"a", "b"}) EXPECT_TRUE(Contains(Prewrite("Put", key, 10), "conflict"));
}

TEST_F(TikvTxn, DecidesATransactionOnlyAtItsPrimaryKey) {
  ASSERT_EQ(Prewrite("Put", "p", 10, "mutations { key: 'a' value: 'second' }"), "");
  ASSERT_EQ(Resolve("start_version: 10 commit_version: 15 keys: 'p'"), "");
  const std::string refusal = R"(the primary key of transaction 10 is "p", not "a")";
  EXPECT_TRUE(Contains(Status(Concat("current_ts: ", kAfterTheTtl)), "primary_mismatch"));
  EXPECT_EQ(Cleanup("key: 'a' start_version: 10"), refusal);
  ASSERT_EQ(Resolve("start_version: 10 commit_version: 15"), "");
  EXPECT_EQ(Get("a"), "value: \"second\"");
}

TEST_F(TikvTxn, RollsBackAMissingPrimaryOnlyIfTheClientAsks) {
  EXPECT_EQ(Status(Concat("current_ts: ", kAfterTheTtl)),
            "error { txn_not_found { start_ts: 10 primary_key: \"a\" } }");
  EXPECT_TRUE(storage_.seen().writes.empty());
  EXPECT_EQ(Status(Concat("rollback_if_not_exist: true current_ts: ", kAfterTheTtl)),
            "action: LockNotExistRollback");
  EXPECT_TRUE(Contains(Prewrite("Put", "a", 10), "conflict"));
}

TEST_F(TikvTxn, SparesAWriterWhosePrimaryAnotherTransactionHasUsed) {
  ASSERT_EQ(Prewrite("Put", "a", 20), "");
  EXPECT_TRUE(Contains(Status("current_ts: 30"), "txn_not_found"));
  ASSERT_EQ(Resolve("start_version: 20 commit_version: 25"), "");
  EXPECT_TRUE(Contains(Status("current_ts: 30"), "txn_not_found"));
  EXPECT_EQ(Status("current_ts: 30 rollback_if_not_exist: true"), "action: LockNotExistRollback");
}

TEST_F(TikvTxn, RollsBackAMissingPrimaryWhateverTheTimeIs) {
  EXPECT_EQ(Status("current_ts: 5 rollback_if_not_exist: true"), "action: LockNotExistRollback");
  EXPECT_EQ(Cleanup("key: 'b' start_version: 10 current_ts: 20"), "");
  EXPECT_TRUE(Contains(Prewrite("Put", "b", 10), "conflict"));
}

TEST_F(TikvTxn, TellsTheStateOfATransactionInBothWays) {
  ASSERT_EQ(Prewrite("Put", "a", 10), "");
  EXPECT_TRUE(Status("current_ts: 20").starts_with("lock_ttl: 50 lock_info {"));
  EXPECT_TRUE(Contains(Cleanup("key: 'a' start_version: 10 current_ts: 20"), "locked"));
  ASSERT_EQ(Resolve("start_version: 10 commit_version: 15 keys: 'a'"), "");
  EXPECT_EQ(Status("current_ts: 20"), "commit_version: 15");
  EXPECT_EQ(Cleanup("key: 'a' start_version: 10"), "commit_version: 15");
  ASSERT_EQ(Prewrite("Put", "a", 30), "");
  EXPECT_EQ(Cleanup("key: 'a' start_version: 30"), "");
  EXPECT_EQ(Get("a"), "value: \"v10\"");
}

TEST_F(TikvTxn, ResolvesLocksByKeyOrForSeveralTransactions) {
  const auto locks = [&](const std::string& text) {
    return Call(TikvScanLock, "max_version: 99 " + text);
  };
  for (const char* key : {"a", "b"}) ASSERT_EQ(Prewrite("Put", key, 10), "");
  ASSERT_EQ(Prewrite("Put", "c", 20), "");
  EXPECT_EQ(locks("limit: 1"), locks("end_key: 'b'"));
  EXPECT_NE(locks("limit: 2"), locks(""));
  EXPECT_EQ(Resolve("start_version: 10 keys: 'a'"), "");
  EXPECT_EQ(Get("a"), "not_found: true");
  EXPECT_TRUE(Contains(Get("b"), "locked"));
  EXPECT_EQ(Resolve("txn_infos { txn: 10 } txn_infos { txn: 20 status: 25 }"), "");
  EXPECT_EQ(locks(""), "");
  EXPECT_EQ(Get("c"), "value: \"v20\"");
}

TEST_F(TikvTxn, ScansDownwardsFromTheStartKey) {
  for (const char* key : {"a", "b", "c", "d"}) Prewrite("Put", key, 10, "try_one_pc: true");
  EXPECT_EQ(Call(TikvScan,
                 "start_key: 'd' end_key: 'b' reverse: true key_only: true limit: 9 version: 1000"),
            R"(pairs { key: "c" } pairs { key: "b" })");
}

TEST_F(TikvTxn, ReadsPastTheLocksThatTheClientNames) {
  Prewrite("Put", "a", 10, "try_one_pc: true");
  ASSERT_EQ(Prewrite("Put", "a", 200), "");
  const auto get = [&](uint64_t resolved) {
    tikvpb::ContextAdditions additions;
    additions.add_resolved_locks(resolved);
    lockpb::GetRequest request;
    EXPECT_TRUE(request.mutable_context()->ParseFromString(additions.SerializeAsString()));
    request.set_key("a");
    request.set_version(1000);
    const auto pending = sim::Spawn(executor_, TikvGet(handlers_, request));
    executor_.RunUntilIdle();
    return ProtoText(*pending->Take());
  };
  EXPECT_TRUE(Contains(get(199), "locked"));
  EXPECT_EQ(get(200), "value: \"v10\"");
}

TEST_F(TikvTxn, CommitsTheLocksThatAReaderResolves) {
  const ResolveHandler verified = std::bind_front(&TxnHandlers::CheckAndResolveLock, &handlers_);
  const Handler<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse> resolve =
      std::bind_front(TikvResolveLockForReader, verified);
  EXPECT_EQ(Prewrite("Put", "a", 10), "");
  EXPECT_TRUE(Contains(Get("a"), "lock_version: 10"));
  EXPECT_EQ(Call(resolve, "start_version: 10 commit_version: 20"), "");
  EXPECT_EQ(Get("a"), R"(value: "v10")");
}

}  // namespace
}  // namespace tinykv::txn
