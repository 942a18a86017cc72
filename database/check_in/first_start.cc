#include "database/check_in/first_start.h"

#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/client/attempt.h"
#include "common/client/client_channel.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/raft/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/server/store_server.h"

namespace tinykv::control {
namespace {

using kvrpcpb::StoreStatusResponse;
using raftstore::StoreStart;

absl::StatusOr<StoreStatusResponse> AskMember(const std::string& address, const Server& server) {
  const ClientOptions options = {.credentials = server.credentials()};
  // A new channel resolves the name again, and connects without a pause.
  const auto stub = tinykvpb::TinyKv::NewStub(MakeClientChannel(address, options));
  grpc::ClientContext context;
  SetDeadline(context, options.deadline);
  StoreStatusResponse response;
  const grpc::Status status = stub->StoreStatus(&context, {}, &response);
  if (status.ok()) return response;
  return StatusOfAttempt({.address = address, .timeout = options.deadline}, status, nullptr);
}

asio::awaitable<absl::StatusOr<StoreStatusResponse>> AnswerWithoutData(
    const ServerConfig::Cluster& cluster, const std::map<StoreId, std::string>& members) {
  StoreStatusResponse response;
  response.set_cluster_id(cluster.id);
  response.set_store_id(cluster.store_id);
  for (const auto& [id, address] : members) {
    metapb::Store& member = *response.add_stores();
    member.set_id(id);
    member.set_address(address);
  }
  kvrpcpb::Finding& finding = *response.add_findings();
  finding.set_problem("has no data, and waits for the other schedulers");
  finding.set_remedy("start all schedulers. If they run, its log says what it waits for");
  co_return response;
}

// Returns OK if the answer comes from the right member, and has all its peers.
absl::Status CheckAnswer(uint64_t cluster_id, StoreId member,
                         const absl::StatusOr<StoreStatusResponse>& answer) {
  TKV_RETURN_IF_ERROR(answer.status());
  if (answer->has_region_error()) return Unavailable("it is busy");
  if (!answer->error().empty()) return Unavailable(answer->error());
  if (!answer->stopped().empty()) return Unavailable("it has stopped: ", answer->stopped());
  if (answer->cluster_id() == cluster_id && answer->store_id() == member) return absl::OkStatus();
  return Unavailable("its address belongs to server ", answer->store_id(), " of cluster ",
                     answer->cluster_id() & kClusterNumberBits,
                     "; give all schedulers the same cluster.id and cluster.stores");
}

}  // namespace

absl::StatusOr<StoreStart> DecideStart(uint64_t cluster_id, const MemberAnswers& others) {
  bool has_begun = false;
  StoreId without_data = 0;
  absl::Status missing;
  for (const auto& [member, answer] : others) {
    if (const absl::Status valid = CheckAnswer(cluster_id, member, answer); !valid.ok()) {
      missing.Update(Unavailable("scheduler ", member, ": ", MessageOf(valid)));
    } else if (answer->peers().empty()) {
      without_data = member;
    } else if (answer->peers(0).region().region_epoch().conf_ver() > 1) {
      return FailedPrecondition(
          "it is empty, and the members of the scheduler have changed since the first start; see "
          "\"Replacing a scheduler\" in docs/operate/recovery.md");
    } else if (answer->peers(0).region().peers_size() != std::ssize(others) + 1) {
      return FailedPrecondition(
          "it is empty, and the cluster has begun with other members than those in "
          "cluster.stores; see \"Adding and removing servers\" in docs/operate/running.md");
    } else if (answer->peers(0).term() > raft::kBootstrapEntry.term) {
      has_begun = true;
    }
  }
  TKV_RETURN_IF_ERROR(missing);
  if (!has_begun) return StoreStart::kNew;
  if (without_data == 0) return StoreStart::kRejoin;
  return Unavailable("scheduler ", without_data,
                     " has no data either, although the cluster is not new; find one of the two "
                     "disks, or see \"Rebuilding the scheduler\" in docs/operate/recovery.md");
}

absl::StatusOr<StoreStart> DecideJoin(uint64_t cluster_id, StoreId self,
                                      const MemberAnswers& others) {
  bool has_leader = false;
  absl::Status missing;
  for (const auto& [member, answer] : others) {
    const absl::Status valid = CheckAnswer(cluster_id, member, answer);
    if (!valid.ok()) missing.Update(Unavailable("scheduler ", member, ": ", MessageOf(valid)));
    if (!valid.ok() || answer->peers().empty()) continue;
    const metapb::Peer* const own = raftstore::FindPeerOnStore(answer->peers(0).region(), self);
    if (own != nullptr && !own->is_learner()) {
      return FailedPrecondition(
          "it is empty, but scheduler ", self,
          " has already joined, and would vote without its data; find its directory, or see "
          "\"Replacing a scheduler\" in docs/operate/recovery.md");
    }
    has_leader = has_leader || answer->peers(0).leader_store_id() != 0;
  }
  if (has_leader) return StoreStart::kNew;
  return missing.ok() ? Unavailable("the other schedulers have no leader") : missing;
}

absl::StatusOr<StoreStart> AgreeOnStart(const ServerConfig::Cluster& cluster,
                                        const Server& server) {
  TKV_ASSIGN_OR_RETURN(const auto members, ParseStores(cluster.stores));
  if (members.size() == 1) return StoreStart::kNew;
  if (members.size() != 3 && !cluster.join) {
    return FailedPrecondition("it is empty, and cluster.bootstrap needs one or three members in ",
                              "cluster.stores; add further ones with cluster.join");
  }
  ServerOptions options = server.options();
  options.unavailable_reason = "this scheduler has no data, and waits for the other schedulers";
  options.cluster_listen.clear();
  Metrics metrics;
  Server answering(options, metrics, SystemClock());
  answering.handlers().store_status = [&](const kvrpcpb::StoreStatusRequest&) {
    return AnswerWithoutData(cluster, members);
  };
  TKV_RETURN_IF_ERROR(answering.Start());
  answering.SetServing(false);
  while (true) {
    MemberAnswers answers;
    for (const auto& [id, address] : members) {
      if (id != cluster.store_id) answers.emplace(id, AskMember(address, server));
    }
    auto start = cluster.join ? DecideJoin(cluster.id, cluster.store_id, answers)
                              : DecideStart(cluster.id, answers);
    if (start.ok() && *start == StoreStart::kRejoin) {
      log::Warning("this scheduler has no data, so it gets that of the others before it votes");
    }
    if (!absl::IsUnavailable(start.status())) return start;
    TKV_RETURN_IF_ERROR(
        WaitForOthers(server, "a scheduler without data waits for the others", start.status()));
  }
}

}  // namespace tinykv::control
