#include "graders/txn/txn_cluster_stores.h"

#include <exception>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_keys.h"
#include "graders/txn/sim_txn_server.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

using std::chrono::milliseconds;

// Service handles the requests of transactions on one store. It is also the storage of the
// handlers, because it holds writes.
class TxnClusterStores::Service final : public StoreService, public Storage {
 public:
  Service(TxnClusterStores& owner, StoreProcess& store) : owner_(owner), store_(store) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
    const kvrpcpb::Context kept = context;  // `context` is valid only until the first wait.
    if (DeletesVersions(writes)) {
      TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await Reader(kept));
      TKV_CO_RETURN_IF_ERROR(owner_.deleted_.Add(*reader).status());
    }
    Random& random = owner_.random_;
    if (owner_.may_hold_ && random.Percent(owner_.options_.held_percent)) {
      owner_.MoveLeader(kept.region_id(), store_.id(), false);
      co_await SleepFor(store_.requests(), milliseconds(random.Between(1, 300)));
      owner_.MoveLeader(kept.region_id(), store_.id(), true);
      co_await SleepFor(store_.requests(), milliseconds(random.Between(1, 300)));
    }
    co_return co_await store_.storage().Write(kept, std::move(writes));
  }

  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return store_.storage().Reader(context);
  }

  txn::TxnHandlers& handlers() { return handlers_; }

 private:
  static bool DeletesVersions(const WriteSet& writes) {
    return std::any_of(writes.modifies().begin(), writes.modifies().end(), [](const auto& modify) {
      return modify.column_family == ColumnFamily::kWrite && modify.type == Modify::Type::kDelete;
    });
  }

  asio::awaitable<absl::StatusOr<uint64_t>> SafePoint() {
    const uint64_t safe_point = owner_.safe_point_;
    co_await SleepFor(store_.requests(), owner_.Delay());
    co_return safe_point;
  }

  // Returns the commit timestamp of a transaction that commits in one phase.
  asio::awaitable<absl::StatusOr<uint64_t>> NewTimestamp() {
    co_await SleepFor(store_.requests(), owner_.Delay());
    if (owner_.random_.OneIn(4)) co_return Unavailable("no scheduler answers");
    const uint64_t timestamp = owner_.NewTimestamp();
    co_await SleepFor(store_.requests(), owner_.Delay());
    co_return timestamp;
  }

  TxnClusterStores& owner_;
  StoreProcess& store_;
  txn::TxnHandlers handlers_{*this,
                             store_.requests(),
                             {},
                             {.new_timestamp = [this] { return NewTimestamp(); },
                              .safe_point = [this] { return SafePoint(); }}};
};

std::unique_ptr<StoreService> TxnClusterStores::NewService(StoreProcess& store) {
  return std::make_unique<Service>(*this, store);
}

asio::awaitable<TxnResponse> TxnClusterStores::Handle(uint64_t number, TxnRequest request) {
  last_request_ = clock_->Now();
  co_await SleepFor(*executor_, Delay());
  TxnResponse response = co_await AwaitCallback<TxnResponse>([&](auto done) {
    StoreProcess* store = find_store_(number);
    if (store == nullptr) return;  // There is no answer.
    auto& service = static_cast<Service&>(*store->service());
    StartCoroutine(AsioExecutor(store->requests()),
                   HandleWith(service.handlers(), std::move(request)),
                   [done = std::move(done)](std::exception_ptr error, TxnResponse answer) mutable {
                     if (error != nullptr) std::rethrow_exception(error);
                     done(std::move(answer));
                   });
  });
  co_await SleepFor(*executor_, Delay());
  co_return response;
}

uint64_t TxnClusterStores::NewTimestamp() {
  return last_timestamp_ = TimestampAfter(last_timestamp_, *clock_);
}

asio::awaitable<void> TxnClusterStores::FindRegion(const Aim&, RegionRoutes& routes) {
  co_await SleepFor(*executor_, Delay());
  StoreProcess* store = find_store_(random_.Between(1, options_.stores));
  if (store == nullptr) co_return;
  for (const auto& [id, peer] : store->store().peers()) {
    const metapb::Region& region = peer->region();
    routes.Learn(region, raftstore::FindPeer(region, peer->core().leader()));
  }
}

TxnClusterStores::Peer TxnClusterStores::FindLeader(
    absl::FunctionRef<bool(const metapb::Region& region)> is_wanted) {
  for (uint64_t number = 1; number <= options_.stores; ++number) {
    StoreProcess* store = find_store_(number);
    if (store == nullptr) continue;
    for (const auto& [id, peer] : store->store().peers()) {
      if (peer->core().role() == raft::Role::kLeader && is_wanted(peer->region())) {
        return {.store = store, .peer = peer.get()};
      }
    }
  }
  return {};
}

void TxnClusterStores::MoveLeader(uint64_t region, uint64_t store, bool to_store) {
  const Peer leader = FindLeader([&](const metapb::Region& led) { return led.id() == region; });
  if (leader.peer == nullptr) return;
  for (const metapb::Peer& member : leader.peer->region().peers()) {
    if ((member.store_id() == store) != to_store) continue;
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(region);
    *command.mutable_header()->mutable_region_epoch() = leader.peer->region().region_epoch();
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::TransferLeader);
    *command.mutable_admin_request()->mutable_transfer_leader()->mutable_peer() = member;
    return leader.store->store().Propose(std::move(command), [](const absl::Status&) {});
  }
}

asio::awaitable<absl::Status> TxnClusterStores::ReadRegions(Read read) {
  std::string key;
  do {
    const Peer leader =
        FindLeader([&](const metapb::Region& region) { return Contains(region, key); });
    if (leader.peer == nullptr) co_return Unavailable("no store leads the region of ", Quote(key));
    const metapb::Region region = leader.peer->region();
    kvrpcpb::Context context;
    context.set_region_id(region.id());
    *context.mutable_region_epoch() = region.region_epoch();
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await leader.store->storage().Reader(context));
    TKV_CO_RETURN_IF_ERROR(read(*reader));
    key = region.end_key();
  } while (!key.empty());
  co_return absl::OkStatus();
}

}  // namespace tinykv::grading
