// LocksTest is a store in virtual time. Requests and responses are in protobuf's text format.
#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "common/storage/timestamp.h"
#include "database/tikv/tikv_locks.h"
#include "database/tikv/tikv_reads.h"
#include "database/tikv/tikv_writes.h"
#include "database/txn/deadlocks/wait_graph.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/model_storage.h"

#define EXPECT_HAS(text, part) EXPECT_PRED_FORMAT2(testing::IsSubstring, std::string(part), text)

namespace tinykv::txn {

class LocksTest : public testing::Test {
 protected:
  template <typename Response>
  using Answer = TikvAnswer<Response>;
  using Handlers = TxnHandlers;
  using Locks = PessimisticLocks;
  // A Reply is "waits" at first, and then the response or the message of the error.
  using Reply = std::shared_ptr<std::string>;

  static constexpr uint64_t kAfterTheTtl = uint64_t{60} << kLogicalBits;
  static constexpr char kForce[] = " wake_up_mode: ForceLock ";
  static constexpr char kOnePhase[] = " try_one_pc: true ";

  template <typename Message>
  static Message Parsed(const std::string& text) {
    Message message;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
    return message;
  }

  template <typename Request, typename Response>
  static asio::awaitable<void> Await(Handler<Request, Response> call, Request request,
                                     Reply reply) {
    const absl::StatusOr<Response> response = co_await call(request);
    const std::string kind = RegionErrorOf(response.status()) ? "region error: " : "";
    *reply = response.ok() ? ProtoText(*response) : Concat(kind, MessageOf(response.status()));
  }

  template <typename Request, typename Response>
  Reply Start(Handler<Request, Response> call, const std::string& text) {
    auto request = Parsed<Request>(text);
    if constexpr (requires { request.context(); }) {
      const auto additions = Parsed<lockpb::ContextAdditions>(context_);
      EXPECT_TRUE(request.mutable_context()->MergeFromString(additions.SerializeAsString()));
    }
    Reply reply = std::make_shared<std::string>("waits");
    StartCoroutine(AsioExecutor(executor_), Await(call, request, reply));
    executor_.RunUntilIdle();
    return reply;
  }
  template <typename Request, typename Response>
  Reply Start(Answer<Response> (Handlers::*method)(const Request&), const std::string& text) {
    return Start<Request, Response>(std::bind_front(method, store_.get()), text);
  }
  template <typename Request, typename Response>
  Reply Start(Answer<Response> (Locks::*method)(const Request&), const std::string& text) {
    return Start<Request, Response>(std::bind_front(method, &Locks::Of(*store_)), text);
  }
  template <typename Request, typename Response>
  Reply Start(Answer<Response> (*call)(Handlers&, const Request&), const std::string& text) {
    return Start<Request, Response>(std::bind_front(call, std::ref(*store_)), text);
  }
  std::string Call(auto call, const auto&... text) { return *Start(call, Concat(text...)); }
  void Pass(int milliseconds) { executor_.RunFor(std::chrono::milliseconds(milliseconds)); }

  // Each letter of `keys` is a key, and the first one is the primary. `more` has further fields.
  static std::string Fields(const std::string& keys, uint64_t start, const std::string& mutation,
                            const std::string& more) {
    std::string text = Concat(more, " lock_ttl: 50 start_version: ", start);
    if (!Contains(more, "primary_lock")) text += Concat(" primary_lock: '", keys[0], "'");
    for (const char key : keys) text += Concat(" mutations { key: '", key, "' ", mutation, " }");
    return text;
  }
  Reply Lock(const std::string& keys, uint64_t start, std::string more = "") {
    if (!Contains(more, "for_update_ts")) more += Concat(" for_update_ts: ", start);
    return Start(&Locks::LockKeys, Fields(keys, start, "op: PessimisticLock", more));
  }
  std::string Unlock(uint64_t start) {
    return Call(&Locks::UnlockKeys, "for_update_ts: 999 start_version: ", start);
  }
  std::string Put(const std::string& keys, uint64_t start, const std::string& more = "") {
    return Call(TikvPrewrite, Fields(keys, start, Concat("value: 'v", start, "'"), more));
  }
  std::string PutLocked(const std::string& keys, uint64_t start, std::string more = "") {
    for (size_t i = 0; i < keys.size(); ++i) more += " pessimistic_actions: NeedLock";
    return Put(keys, start, Concat(more, " for_update_ts: ", start));
  }
  std::string CommitAt(const std::string& key, uint64_t start, uint64_t commit) {
    return Call(TikvCommit, "keys: '", key, "' start_version: ", start,
                " commit_version: ", commit);
  }
  std::string Resolve(const std::string& text) {
    return *Start<tikvpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>(
        std::bind_front(TikvResolveLock, std::ref(*store_), AskPrimary()), text);
  }
  // Commits the value "vSTART" at `start` + 1.
  void Write(const std::string& keys, uint64_t start) {
    EXPECT_EQ(Put(keys, start), "");
    for (const char key : keys) EXPECT_EQ(CommitAt({key}, start, start + 1), "");
  }
  std::string Read(const std::string& key, const std::string& more = "version: 1000") {
    return Call(TikvGet, "key: '", key, "' ", more);
  }
  // Asks about transaction 10 at key "a".
  std::string State(const auto&... more) {
    return Call(TikvCheckStatus, "primary_key: 'a' lock_ts: 10 ", more...);
  }
  std::string AllLocks() { return Call(TikvScanLock, "max_version: 1000"); }

  Answer<uint64_t> NewTimestamp() {
    if (!has_scheduler_) co_return Unavailable("no scheduler");
    co_return ++timestamp_;
  }
  Answer<uint64_t> SafePoint() const { co_return safe_point_; }
  Answer<lockpb::DetectResponse> Detect(const lockpb::DetectRequest& request) {
    ++reports_;
    if (!has_scheduler_) co_return Unavailable("no scheduler");
    co_return graph_.Update(request, clock_.Now());
  }
  StatusHandler AskPrimary() {
    return [this](const auto& request) { return store_->KvCheckTxnStatus(request); };
  }
  std::unique_ptr<Handlers> NewStore(MemoryLocks* memory = nullptr) {
    Storage& top = memory != nullptr ? *memory : static_cast<Storage&>(storage_);
    return std::make_unique<Handlers>(
        top, executor_, TxnLimits(),
        SchedulerAnswers{.new_timestamp = [this] { return NewTimestamp(); },
                         .safe_point = [this] { return SafePoint(); }},
        Locks::With({.clock = clock_,
                     .detect = [this](const auto& request) { return Detect(request); },
                     .ask_primary = AskPrimary(),
                     .check_format = [this] { return format_; },
                     .waiters_max = 8,
                     .memory = memory}));
  }

  std::string context_;  // the ContextAdditions of all requests
  uint64_t timestamp_ = 100;
  uint64_t safe_point_ = 0;
  bool has_scheduler_ = true;
  int reports_ = 0;
  absl::Status format_;
  control::WaitGraph graph_;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  grading::ModelStorage storage_{executor_};
  std::unique_ptr<Handlers> store_ = NewStore();
};

}  // namespace tinykv::txn
