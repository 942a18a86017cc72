// These functions list each call of the database's store with its handler, for both protocols. No
// other code replaces or wraps a handler afterwards.
#pragma once

#include <functional>
#include <memory>

#include "database/raw/raw_key_access.h"
#include "database/tikv/lock_messages.h"
#include "database/txn/async_commit/async_commits.h"
#include "database/txn/large_data/large_data.h"
#include "database/txn/serializable/serializable_calls.h"
#include "database/upgrades/format_level.h"
#include "stage4-txn/server/txn_hooks.h"

namespace tinykv::txn {

// DatabaseCalls have the handlers that the database adds. They must outlive the requests.
struct DatabaseCalls {
  const TxnHooks::Parts& parts;
  const StorageChain& storages;
  CallTargets course;
  Executor& timers;
  StatusHandler ask_primary;  // sends a request to the region of its primary key

  LargeData large{parts.store, storages, course.handlers, course.verified, parts.cluster};
  AsyncCommits async{{.handlers = course.handlers,
                      .cluster = parts.cluster,
                      .check_format = std::bind_front(
                          parts.store.check_level, control::kLevelOfAsyncCommit, "async commit")}};
  SerializableCalls serializable{
      {.handlers = course.handlers,
       .clock = SystemClock(),
       .executor = timers,
       .history = storages.history,
       .regions = parts.store.store != nullptr ? &parts.store.store->views() : nullptr}};
  std::unique_ptr<RawKeyAccess> raw = RawKeyAccess::Make(parts.raw);
};

void InstallTinyKvCalls(Server& server, DatabaseCalls& to);
// REQUIRES: the store has a scheduler.
void InstallTikvCalls(const StoreParts& parts, DatabaseCalls& to);

}  // namespace tinykv::txn
