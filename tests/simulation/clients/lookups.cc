// This client sends the calls that change nothing, one after the other. The scheduler may know old
// regions, but its answers must fit their requests. AnswerWatch compares them with each other.
#include <algorithm>
#include <chrono>
#include <set>

#include "common/base/key_codec.h"
#include "common/storage/region_keys.h"
#include "database/client/cluster_caller.h"
#include "database/tikv/raw_port_mark.h"
#include "graders/task/values.h"
#include "proto/etcdserverpb.pb.h"
#include "proto/kvextpb.pb.h"
#include "proto/pdpb.pb.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/methods.h"

namespace tinykv::simulation {
namespace {

bool IsWellFormed(const metapb::Region& region, const metapb::Peer& leader) {
  std::set<uint64_t> stores;
  for (const metapb::Peer& peer : region.peers()) stores.insert(peer.store_id());
  return std::ssize(stores) == region.peers_size() &&
         (leader.id() == 0 || std::ranges::count(region.peers(), leader.id(), &metapb::Peer::id)) &&
         (region.end_key().empty() || region.start_key() < region.end_key());
}

bool EndsBefore(const metapb::Region& region, const std::string& key) {
  return !region.end_key().empty() && region.end_key() <= key;
}

class Lookups {
 public:
  explicit Lookups(Shift& shift) : shift_(shift) {}

  void Step() {
    for (const auto look : {&Lookups::FindRegions, &Lookups::ScanRegions, &Lookups::QueryRegions,
                            &Lookups::FindRawRegion, &Lookups::ListStores, &Lookups::ListMembers,
                            &Lookups::AskAboutCluster, &Lookups::AskStore}) {
      if (shift_.is_over()) return;
      Rest(cluster_, std::chrono::milliseconds(600));
      is_pd_ = random_.OneIn(2);
      (this->*look)();
    }
  }

 private:
  using Message = google::protobuf::Message;

  // `name` is that of a call of both protocols, or a whole path. Returns whether it has succeeded.
  template <typename Request, typename Response>
  bool Ask(const std::string& name, Request request, Response& response) {
    const std::string path =
        name[0] == '/' ? name : Concat(is_pd_ ? "/pdpb.PD/" : "/schedulerpb.Scheduler/", name);
    if (!WaitFor(InlineExecutor(), caller_.AskScheduler(path.c_str(), request, response)).ok()) {
      return false;
    }
    if constexpr (requires { request.header(); }) header_ = request.header();
    asked_ = Concat(path, " {", request.ShortDebugString(), '}');
    if constexpr (requires { response.header().has_error(); })
      return !response.header().has_error();
    return true;
  }

  bool Send(const std::string& address, const std::string& path, const Message& request,
            Message& response) {
    asked_ = Concat(path, " {", request.ShortDebugString(), '}');
    const Duration timeout = std::chrono::seconds(2);
    return WaitFor(InlineExecutor(), caller_.Send(address, path, request, response, timeout)).ok();
  }

  void Expect(bool is_right, const Message& response) const {
    if (!is_right) Found(asked_, " has the wrong answer {", response.ShortDebugString(), '}');
  }

  std::string AnyKey() {
    return random_.OneIn(3) ? Concat(shift_.prefix(), "table/", random_.Uniform(10))
                            : shift_.AnySharedKey();
  }
  const Host& AnyOf(const std::vector<Host*>& hosts) {
    return *hosts[random_.Uniform(hosts.size())];
  }

  void FindRegions() {
    schedulerpb::GetRegionRequest request;
    request.set_region_key(EncodeBytes(AnyKey()));
    schedulerpb::GetRegionResponse found;
    const auto expect = [&](bool fits) {
      Expect(fits && IsWellFormed(found.region(), found.leader()), found);
    };
    if (!Ask("GetRegion", request, found) || !found.has_region()) return;
    expect(Contains(found.region(), request.region_key()));
    schedulerpb::GetRegionByIDRequest by_id;
    by_id.set_region_id(region_ = found.region().id());
    if (Ask("GetRegionByID", by_id, found) && found.has_region()) {
      expect(found.region().id() == region_);
    }
    if (Ask("GetPrevRegion", request, found) && found.has_region()) {
      expect(EndsBefore(found.region(), request.region_key()));
    }
  }

  void ScanRegions() {
    schedulerpb::ScanRegionsRequest request;
    if (!random_.OneIn(3)) request.set_start_key(EncodeBytes(AnyKey()));
    const std::string end = EncodeBytes(AnyKey());
    if (end > request.start_key() && random_.OneIn(2)) request.set_end_key(end);
    request.set_limit(
        static_cast<int32_t>(grading::Draw(random_, {.high = INT32_MAX, .usual = 3})));
    pdpb::ScanRegionsResponse scan;  // The scheduler's own response begins like this, too.
    if (!Ask("ScanRegions", request, scan)) return;
    const int count = scan.region_metas_size();
    Expect(request.limit() == 0 || count <= request.limit(), scan);
    Expect(scan.leaders_size() == count && scan.regions_size() == (is_pd_ ? count : 0), scan);
    for (int i = 0; i < count; ++i) {
      const metapb::Region& region = scan.region_metas(i);
      Expect(IsWellFormed(region, scan.leaders(i)), scan);
      Expect(!EndsBefore(region, request.start_key()), scan);
      Expect(request.end_key().empty() || region.start_key() < request.end_key(), scan);
      Expect(i == 0 || EndsBefore(scan.region_metas(i - 1), region.start_key()), scan);
      Expect(!is_pd_ || scan.regions(i).region().id() == region.id(), scan);
      Expect(!is_pd_ || scan.regions(i).leader().id() == scan.leaders(i).id(), scan);
    }
  }

  // A stream with one request is like a unary call.
  void QueryRegions() {
    pdpb::QueryRegionRequest request;
    request.add_ids(region_);
    for (uint64_t keys = random_.Uniform(4); keys > 0; --keys)
      request.add_keys(EncodeBytes(AnyKey()));
    *request.mutable_prev_keys() = request.keys();
    pdpb::QueryRegionResponse found;
    if (!Ask("/pdpb.PD/QueryRegion", request, found)) return;
    const int count = request.keys_size();
    Expect(found.key_id_map_size() == count && found.prev_key_id_map_size() == count, found);
    const auto region_of = [&](uint64_t id) {
      Expect(found.regions_by_id().contains(id), found);
      return found.regions_by_id().at(id).region();
    };
    for (int i = 0; i < count; ++i) {
      if (found.key_id_map(i) == 0) continue;
      const metapb::Region region = region_of(found.key_id_map(i));
      Expect(Contains(region, request.keys(i)), found);
      if (found.prev_key_id_map(i) == 0) continue;
      Expect(region_of(found.prev_key_id_map(i)).end_key() == region.start_key(), found);
    }
  }

  // The raw port takes and tells plain keys.
  void FindRawRegion() {
    schedulerpb::GetRegionRequest request;
    *request.mutable_header() = header_;
    request.set_region_key(AnyKey());
    schedulerpb::GetRegionResponse found;
    const std::string address = Network::AddressOf(AnyOf(cluster_.schedulers()).node(), 1);
    if (!Send(address, "/pdpb.PD/GetRegion", request, found) || !found.has_region()) return;
    Expect(Contains(found.region(), request.region_key()), found);
    Expect((found.region().region_epoch().conf_ver() & kRawPortMark) != 0, found);
  }

  void ListStores() {
    pdpb::GetAllStoresResponse all;
    if (!Ask("/pdpb.PD/GetAllStores", schedulerpb::GetAllStoresRequest(), all)) return;
    std::set<std::string> addresses;
    for (const pdpb::Store& store : all.stores()) addresses.insert(store.address());
    Expect(std::ssize(addresses) == all.stores_size() && addresses.size() >= 3, all);
    const pdpb::Store& listed = all.stores(static_cast<int>(random_.Uniform(all.stores_size())));
    schedulerpb::GetStoreRequest request;
    request.set_store_id(listed.id());
    pdpb::GetStoreResponse found;
    if (!Ask("/pdpb.PD/GetStore", request, found)) return;
    Expect(found.store().SerializeAsString() == listed.SerializeAsString(), found);
    schedulerpb::SetStoreStateRequest keep;
    keep.set_store_id(listed.id());
    keep.set_state(metapb::Up);
    schedulerpb::SetStoreStateResponse kept;
    Ask("/schedulerpb.Scheduler/SetStoreState", keep, kept);
  }

  void ListMembers() {
    const auto are_all = [&](const auto& members) {
      return members.size() == std::ssize(cluster_.schedulers()) &&
             std::ranges::all_of(cluster_.schedulers(), [&](const Host* host) {
               return std::ranges::any_of(members, [&](const auto& member) {
                 return std::ranges::count(member.client_urls(), "http://" + host->address()) == 1;
               });
             });
    };
    schedulerpb::GetMembersResponse members;
    if (Ask("GetMembers", schedulerpb::GetMembersRequest(), members)) {
      Expect(are_all(members.members()), members);
    }
    etcdserverpb::MemberListResponse list;
    if (Ask("/etcdserverpb.Cluster/MemberList", etcdserverpb::MemberListRequest(), list)) {
      Expect(are_all(list.members()), list);
    }
  }

  void AskAboutCluster() {
    schedulerpb::IsBootstrappedResponse state;
    if (Ask("IsBootstrapped", schedulerpb::IsBootstrappedRequest(), state)) {
      Expect(state.bootstrapped(), state);
    }
    schedulerpb::TsoRequest timestamps;
    timestamps.set_count(grading::Draw(random_, {.low = 1, .high = 1 << 18, .rare = 2}));
    schedulerpb::PutClusterConfigResponse ignored;  // It has only the header.
    Ask("Tso", timestamps, ignored);
    schedulerpb::GetOperatorRequest question;
    question.set_region_id(region_);
    schedulerpb::GetOperatorResponse running;
    if (Ask("GetOperator", question, running)) Expect(running.region_id() == region_, running);
    schedulerpb::GetClusterConfigResponse config;
    if (!Ask("/schedulerpb.Scheduler/GetClusterConfig", schedulerpb::GetClusterConfigRequest(),
             config)) {
      return;
    }
    Expect(config.cluster().max_peer_count() == 3, config);
    schedulerpb::PutClusterConfigRequest same;
    *same.mutable_cluster() = config.cluster();
    Ask("/schedulerpb.Scheduler/PutClusterConfig", same, ignored);
    etcdserverpb::MemberListRequest anything;
    for (const char* path : {"/meta_storagepb.MetaStorage/Get", "/loadpb.Dashboard/FindPage",
                             "/carepb.Care/Examine"}) {
      Ask(path, etcdserverpb::MemberListRequest(), anything);
    }
  }

  // A refusal must have a reason, and must not be an error of gRPC, which clients would repeat.
  void AskStore() {
    const std::string address = AnyOf(cluster_.stores()).address();
    const std::vector<std::string> refused = RefusedMethods();
    const etcdserverpb::MemberListRequest empty;
    etcdserverpb::MemberListRequest answer;  // It keeps all fields as unknown ones.
    if (Send(address, refused[random_.Uniform(refused.size())], empty, answer)) {
      Expect(answer.ByteSizeLong() > 0, answer);
    }
    if (Send(address, "/tikvpb.Tikv/BroadcastTxnStatus", empty, answer)) {
      Expect(answer.ByteSizeLong() == 0, answer);
    }
    rangepb::HealthFeedbackResponse health;
    if (Send(address, "/tikvpb.Tikv/GetHealthFeedback", empty, health)) {
      uint64_t& last = sequences_[address];
      Expect(std::exchange(last, health.feedback().sequence()) < health.feedback().sequence(),
             health);
    }
    kvextpb::LockWaitsResponse waits;
    if (Send(address, "/tinykvpb.TinyKv/KvLockWaits", kvextpb::LockWaitsRequest(), waits)) {
      Expect(std::ranges::is_sorted(waits.waits(), {}, &kvextpb::LockWait::key), waits);
    }
  }

  Shift& shift_;
  Cluster& cluster_ = shift_.cluster();
  Random& random_ = cluster_.random();
  ranges::ClusterCaller caller_{cluster_.OptionsOfClient()};
  bool is_pd_ = false;
  std::string asked_;  // the last request, for messages
  schedulerpb::RequestHeader header_;
  uint64_t region_ = 0;                        // the id of a region that was found
  std::map<std::string, uint64_t> sequences_;  // of the last feedback, by address
};

}  // namespace

void StartLookups(Shift& shift) {
  shift.AddClient("lookups", [&]() -> Shift::Step {
    return [lookups = std::make_shared<Lookups>(shift)] { lookups->Step(); };
  });
}

}  // namespace tinykv::simulation
