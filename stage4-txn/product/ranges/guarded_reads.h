// These functions wrap all handlers that read at a timestamp, so that they obey a HistoryGuard.
#pragma once

#include "common/server/server.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"
#include "stage4-txn/product/ranges/history_guard.h"

namespace tinykv::txn {

// Both members must outlive the requests.
struct ReadGuard {
  const HistoryGuard& history;  // is the storage of the handlers
  const raftstore::RegionViews& regions;
};

void GuardReads(const ReadGuard& guard, TinyKvHandlers& handlers);
void GuardReads(const ReadGuard& guard, TikvService& service);

}  // namespace tinykv::txn
