#include "database/server/store_program.h"

#include <memory>

#include "database/server/additions.h"
#include "database/server/call_table.h"
#include "database/server/storage_chain.h"
#include "database/txn/locks/store_locks.h"
#include "stage4-txn/server/stage4_program.h"

namespace tinykv::txn {
namespace {

class DatabaseTxnHooks final : public TxnHooks {
 public:
  explicit DatabaseTxnHooks(const Parts& given) : TxnHooks(given), locks_(given.store) {}

  std::shared_ptr<Storage> MakeStorage(Executor& commands) override {
    const auto chain = std::make_shared<StorageChain>(MakeStorageChain(parts().store, commands));
    storages_ = chain.get();
    return {chain, chain->top};
  }

  TxnHandlers::MakeLocks locks() override { return locks_.Maker(AskPrimary(), *storages_->locks); }

  VerifiedCalls::Collector collector() override {
    return
        [this](const kvrpcpb::GCRequest& request) { return calls_->large.DeleteVersions(request); };
  }

  std::shared_ptr<void> Serve(const CallTargets& course, Executor& commands) override {
    const StoreParts& store = parts().store;
    if (storages_->has_timestamp_leases) course.handlers.UseTimestampLeases();
    const auto calls =
        std::make_shared<DatabaseCalls>(parts(), *storages_, course, commands, AskPrimary());
    calls_ = calls.get();
    InstallTinyKvCalls(store.server, *calls);
    if (store.config.tikv_protocol && store.store != nullptr) InstallTikvCalls(store, *calls);
    return calls;
  }

  void PrepareStop(Executor& timers, Duration timeout) override {
    StoreLocks::Drain(calls_->course.handlers, timers, timeout);
  }

  void Close() override {
    calls_->raw->Close();
    StoreLocks::Close(calls_->course.handlers);
  }

  void Collect(MetricSink& sink) override {
    StoreLocks::Collect(calls_->course.handlers, sink);
    calls_->async.Collect(sink);
  }

 private:
  StatusHandler AskPrimary() const {
    return [&cluster = parts().cluster](const kvrpcpb::CheckTxnStatusRequest& request) {
      return cluster.Call(KeySpan(request.primary_key()), request);
    };
  }

  StoreLocks locks_;
  // The results of MakeStorage() and Serve() own these two.
  StorageChain* storages_ = nullptr;
  DatabaseCalls* calls_ = nullptr;
};

}  // namespace
}  // namespace tinykv::txn

namespace tinykv {

ServerProgram StoreProgram() {
  return Stage4Program(
      {.server = DatabaseAdditions::Get(), .make_hooks = [](const txn::TxnHooks::Parts& parts) {
         return std::make_unique<txn::DatabaseTxnHooks>(parts);
       }});
}

}  // namespace tinykv
