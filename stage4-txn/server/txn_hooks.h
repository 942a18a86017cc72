// TxnHooks are the points where the finished database adds to the transactions of one store.
//
// This class adds nothing, which is enough for the course. database/server/ has that of the
// database. A store calls the first four methods once, in their order.
//
// Thread-safety: none, but Collect() runs on any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "common/client/txn/cluster.h"
#include "common/server/handler_runner.h"
#include "common/server/rpc.h"
#include "stage4-txn/server/call_table.h"
#include "stage4-txn/server/raw_access.h"
#include "stage4-txn/server/store_parts.h"

namespace tinykv::txn {

class TxnHooks {
 public:
  // All references outlive the hooks.
  struct Parts {
    const StoreParts& store;
    RawAccess::Parts raw;
    Cluster& cluster;  // The store is a client of its own cluster.
  };
  using Make = std::function<std::unique_ptr<TxnHooks>(const Parts&)>;

  explicit TxnHooks(Parts parts) : parts_(std::move(parts)) {}
  virtual ~TxnHooks() = default;

  // Returns the storage for TxnHandlers. Requests that have waited continue on `commands`, which
  // outlives the result, and ends before the hooks.
  virtual std::shared_ptr<Storage> MakeStorage(Executor& /*commands*/) {
    return {std::shared_ptr<void>(), &parts_.store.storage};
  }
  // These return the last arguments of TxnHandlers and of VerifiedCalls.
  virtual TxnHandlers::MakeLocks locks() { return nullptr; }
  virtual VerifiedCalls::Collector collector() { return nullptr; }

  // Installs all calls in the server. They work until the result is destroyed.
  virtual std::shared_ptr<void> Serve(const CallTargets& targets, Executor& /*commands*/) {
    Server& server = parts_.store.server;
    AddTxnCalls(server.handlers(), targets);
    const std::string reason = "the course has no pessimistic locks";
    server.AddRpc({"/tinykvpb.TinyKv/KvLock", Role::kWrite, CallKind::kLocking,
                   server.runner().Refuse("KvLock", reason)});
    server.AddRpc({"/tinykvpb.TinyKv/KvLockWaits", Role::kRead, CallKind::kUrgent,
                   server.runner().Refuse("KvLockWaits", reason)});
    auto raw = std::make_shared<RawAccess>(parts_.raw);
    raw->AddTinyKvCalls(server.handlers());
    return raw;
  }

  // Stores what only a leader's memory has. Blocks for at most `timeout`.
  virtual void PrepareStop(Executor& /*timers*/, Duration /*timeout*/) {}
  // Stops the work in the background. The handlers remain.
  virtual void Close() {}
  virtual void Collect(MetricSink&) {}

 protected:
  const Parts& parts() const { return parts_; }

 private:
  const Parts parts_;
};

}  // namespace tinykv::txn
