#include "database/dev/dev_cluster.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include "common/base/address.h"
#include "common/base/status.h"
#include "common/client/cluster_status.h"
#include "common/client/raw_client.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"
#include "database/server/additions.h"
#include "database/server/store_program.h"
#include "stage3-multiraft/server/scheduler_program.h"
#include "stage3-multiraft/server/stage3_program.h"

namespace tinykv {
namespace {

constexpr Duration kReadyTimeout = std::chrono::seconds(30);
constexpr Duration kReadyInterval = std::chrono::milliseconds(5);

// The scheduler gives each region this many peers, if there are enough stores.
constexpr uint64_t kRegionPeers = 3;

std::string LoopbackAddress(uint64_t port) { return Concat("127.0.0.1:", port); }

// PortReservation chooses the port of a server, which must know its address before it listens.
//
// It binds a socket but does not listen. Linux then gives the port to no program that asks for a
// free one, but lets the server listen there, because both sockets have SO_REUSEADDR.
class PortReservation {
 public:
  // Returns the address with `port`, or with a free port if `port` is 0.
  absl::StatusOr<std::string> Reserve(uint64_t port) {
    if (port != 0) return LoopbackAddress(port);
    asio::error_code error;
    socket_.open(asio::ip::tcp::v4(), error);
    if (!error) socket_.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) socket_.bind({asio::ip::address_v4::loopback(), 0}, error);
    if (error) return Unavailable("cannot get a free port on 127.0.0.1: ", error.message());
    return LoopbackAddress(socket_.local_endpoint().port());
  }

 private:
  asio::io_context context_;
  asio::ip::tcp::socket socket_{context_};
};

// Lets a member elect itself after 40 to 60 ms. That is harmless if its group has no other members,
// because it then never loses the leadership.
void ShortenElections(ServerConfig::Raft& raft) {
  raft.tick_ms = 20;
  raft.election_ticks = 2;
  raft.heartbeat_ticks = 1;
}

// Returns OK if the scheduler knows the first region. Some clients ask the scheduler for regions.
absl::Status CheckRegionIsKnown(SchedulerConnection& scheduler) {
  TKV_ASSIGN_OR_RETURN(
      const schedulerpb::GetRegionResponse found,
      WaitFor(InlineExecutor(), scheduler.Call(&SchedulerConnection::Rpcs::GetRegion,
                                               schedulerpb::GetRegionRequest())));
  return found.has_leader() ? absl::OkStatus() : Unavailable("the first region has no leader");
}

// Returns OK if at least `wanted` stores have the data of the first region.
absl::Status CheckCopies(const std::string& addresses, uint64_t wanted) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadClusterStatus({.address = addresses}));
  const auto copies = std::ranges::count_if(cluster.stores, [](const StoreCondition& store) {
    return store.status.peers_size() > 0 && store.status.peers(0).applied() > 0;
  });
  if (std::cmp_greater_equal(copies, wanted)) return absl::OkStatus();
  return Unavailable("the first region has ", copies, " of ", wanted, " copies");
}

}  // namespace

DevCluster::DevCluster(const DevOptions& options)
    : options_(options), files_(options.memory_bytes) {}

absl::Status DevCluster::Start() {
  TKV_RETURN_IF_ERROR(StartScheduler());
  for (uint64_t number = 1; number <= options_.stores; ++number) {
    TKV_RETURN_IF_ERROR(StartStore(number));
  }
  return WaitUntilReady();
}

absl::Status DevCluster::Health() {
  if (files_.was_full()) {
    return ResourceExhausted("the data needs more than ", FormatSize(options_.memory_bytes),
                             " of memory; raise --memory, or use a cluster with disks");
  }
  for (const Member& member : members_) {
    const absl::Status health = member.server->Health();
    if (!absl::IsFailedPrecondition(health)) TKV_RETURN_IF_ERROR(health);
  }
  return absl::OkStatus();
}

std::string DevCluster::StoreAddresses() const {
  std::string addresses;
  for (size_t i = 1; i < members_.size(); ++i) {
    addresses += Concat(i == 1 ? "" : ",", members_[i].config.listen);
  }
  return addresses;
}

absl::Status DevCluster::StartScheduler() {
  PortReservation reservation;
  TKV_ASSIGN_OR_RETURN(const std::string address, reservation.Reserve(options_.scheduler_port));
  ServerConfig config = ConfigFor("scheduler", address);
  config.status_listen = LoopbackAddress(options_.dashboard_port);
  config.cluster.store_id = 1;
  config.cluster.stores = Concat("1=", address);
  config.cluster.is_new = true;
  ShortenElections(config.raft);
  PortReservation raw_reservation;
  raw_scheduler_address_ = address;
  if (!options_.raw) {
    TKV_ASSIGN_OR_RETURN(raw_scheduler_address_, raw_reservation.Reserve(options_.raw_port));
    if (raw_scheduler_address_ == address)
      return InvalidArgument("--raw-port must differ from --scheduler-port");
    // If the raw port is the lower one, the offset wraps around, and so does the sum with it.
    config.scheduler.raw_port_offset =
        uint64_t{ParseAddress(raw_scheduler_address_)->port} - ParseAddress(address)->port;
  }
  return StartMember(SchedulerProgram(DatabaseAdditions::Get()), std::move(config));
}

absl::Status DevCluster::StartStore(uint64_t number) {
  PortReservation reservation;
  TKV_ASSIGN_OR_RETURN(const std::string address,
                       reservation.Reserve(number == 1 ? options_.port : 0));
  ServerConfig config = ConfigFor(Concat("store-", number), address);
  config.cluster.scheduler = scheduler_address();
  config.cluster.region_bytes = options_.region_bytes;
  if (options_.stores == 1) ShortenElections(config.raft);
  return StartMember(options_.raw ? Stage3Program(DatabaseAdditions::Get()) : StoreProgram(),
                     std::move(config));
}

ServerConfig DevCluster::ConfigFor(const std::string& name, const std::string& address) {
  ServerConfig config;
  config.listen = address;
  config.status_listen = LoopbackAddress(0);
  config.data = JoinPath("/in-memory", name);
  config.memory = &files_;
  // Memtables, caches and logs hold a second copy of data that is in memory anyway.
  config.engine.memtable_bytes = 4 << 20;
  config.engine.table_bytes = 4 << 20;
  config.engine.block_cache_bytes = 16 << 20;
  config.raft.log_entries_max = 5000;
  // With a reserve, clients would retry until their deadline. Health() ends the cluster instead.
  config.raft.disk_reserve = 0;
  return config;
}

absl::Status DevCluster::StartMember(ServerProgram program, ServerConfig config) {
  Member& member = members_.emplace_back(Member{std::move(program), std::move(config)});
  TKV_ASSIGN_OR_RETURN(member.server, RunningServer::Start(member.program, member.config));
  return absl::OkStatus();
}

absl::Status DevCluster::WaitUntilReady() const {
  TKV_ASSIGN_OR_RETURN(const auto scheduler,
                       SchedulerConnection::Open({.address = scheduler_address()}));
  TKV_ASSIGN_OR_RETURN(const auto client, RawClient::Open({.address = StoreAddresses()}));
  const Duration deadline = SystemClock().Now() + kReadyTimeout;
  while (true) {
    absl::Status status = CheckRegionIsKnown(*scheduler);
    if (status.ok())
      status = CheckCopies(StoreAddresses(), std::min(options_.stores, kRegionPeers));
    // A leader answers a read only after it has committed an entry. So this proves that writes
    // work, and leaves no data behind.
    if (status.ok()) status = client->Get("ready").status();
    if (status.ok()) return status;
    if (SystemClock().Now() > deadline) {
      return Annotate(status, Concat("not ready after ", FormatDuration(kReadyTimeout)));
    }
    if (WaitForStopSignal(kReadyInterval)) return absl::CancelledError();
  }
}

}  // namespace tinykv
