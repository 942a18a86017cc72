#include "stage3-multiraft/raftstore/begin_store.h"

#include <optional>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/bootstrap.h"

namespace tinykv::raftstore {
namespace {

// Gets a new identity from the scheduler and saves it.
asio::awaitable<absl::StatusOr<raft_serverpb::StoreIdent>> NewIdent(Engines engines,
                                                                    SchedulerClient& scheduler) {
  raft_serverpb::StoreIdent ident;
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t cluster, co_await scheduler.ClusterId());
  ident.set_cluster_id(cluster);
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t id, co_await scheduler.NewId());
  ident.set_store_id(id);
  TKV_CO_RETURN_IF_ERROR(ReserveStoreIdent(engines, ident));
  co_return ident;
}

}  // namespace

asio::awaitable<absl::StatusOr<raft_serverpb::StoreIdent>> BeginStore(Engines engines,
                                                                      SchedulerClient& scheduler,
                                                                      metapb::Store store) {
  TKV_CO_ASSIGN_OR_RETURN(std::optional<raft_serverpb::StoreIdent> ident, ReadStoreIdent(engines));
  if (!ident) {
    TKV_CO_ASSIGN_OR_RETURN(ident, co_await NewIdent(engines, scheduler));
  }
  const absl::Status found = CheckStoreIdent(engines, *ident);
  if (found.ok()) co_return *ident;
  if (!absl::IsNotFound(found)) co_return found;

  store.set_id(ident->store_id());
  TKV_CO_ASSIGN_OR_RETURN(const bool is_accepted, co_await scheduler.Bootstrap(store));
  const metapb::Region region = is_accepted ? FirstRegion({store.id()}) : metapb::Region();
  TKV_CO_RETURN_IF_ERROR(InitializeStore(engines, *ident, region));
  co_return *ident;
}

}  // namespace tinykv::raftstore
