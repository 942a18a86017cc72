// This client holds a recent timestamp, and then tries to raise the safe point above it, each time
// with other calls. So garbage collection also follows closely behind the transactions.
#include <algorithm>
#include <chrono>

#include "common/client/txn/blocking.h"
#include "common/storage/timestamp.h"
#include "database/client/cluster_caller.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "tests/simulation/clients/shift.h"

namespace tinykv::simulation {
namespace {

constexpr std::chrono::seconds kHoldTime{15};

class Holds {
 public:
  explicit Holds(Cluster& cluster) : cluster_(cluster) {}

  void Step() {
    Rest(cluster_, std::chrono::seconds(3));
    const auto now = blocking::Read(*database_);
    if (!now.ok()) return;
    const Duration began = cluster_.Now();
    const bool hurries = cluster_.plan().Has(Feature::kGarbageCollection);
    const uint64_t age_ms = hurries ? random_.Between(1000, 6000) : 60'000;
    const uint64_t held =
        std::max(cluster_.safe_point(), now->timestamp() - (age_ms << kLogicalBits));
    const std::string name = Concat("hold ", now->timestamp());
    const bool is_service = random_.OneIn(3);
    if (!Hold(name, held, is_service)) return;
    Rest(cluster_, std::chrono::seconds(1));
    Advance(held + (random_.Uniform(500) << kLogicalBits));
    rangepb::GetGCStateResponse answer;
    if (Ask(PathOf("GetGCState"), rangepb::GetGCStateRequest(), answer) &&
        cluster_.Now() - began < kHoldTime - cluster_.plan().scheduler_clock_error) {
      const auto is_own = [&](const rangepb::Barrier& barrier) {
        return barrier.name() == name && barrier.timestamp() == held;
      };
      if (answer.state().gc_safe_point() > held ||
          std::ranges::none_of(answer.state().barriers(), is_own)) {
        Found("\"", name, "\" holds ", held, ", but the state is ", answer.ShortDebugString());
      }
    }
    Release(name, is_service);
  }

 private:
  template <typename Request>
  bool Ask(const std::string& path, Request request, google::protobuf::Message& response) {
    return WaitFor(InlineExecutor(), caller_.AskScheduler(path.c_str(), request, response)).ok();
  }

  std::string PathOf(const char* name) {
    return Concat(random_.OneIn(2) ? "/pdpb.PD/" : "/rangepb.History/", name);
  }

  // Returns whether the timestamp is held.
  bool HoldForService(const std::string& name, uint64_t timestamp, std::chrono::seconds time) {
    rangepb::ServiceSafePointRequest request;
    request.set_service_id(name);
    request.set_safe_point(timestamp);
    request.set_ttl_seconds(time.count());
    rangepb::ServiceSafePointResponse response;
    return Ask("/pdpb.PD/UpdateServiceGCSafePoint", request, response) &&
           !response.header().has_error() && response.min_safe_point() <= timestamp;
  }

  bool Hold(const std::string& name, uint64_t timestamp, bool is_service) {
    if (is_service) return HoldForService(name, timestamp, kHoldTime);
    rangepb::BarrierRequest request;
    request.set_name(name);
    request.set_timestamp(timestamp);
    request.set_ttl_seconds(kHoldTime.count());
    rangepb::BarrierResponse response;
    return Ask(PathOf("SetGCBarrier"), request, response) && !response.header().has_error();
  }

  // After an error, the hold expires.
  void Release(const std::string& name, bool is_service) {
    if (is_service) return void(HoldForService(name, 0, {}));
    rangepb::BarrierRequest request;
    request.set_name(name);
    rangepb::BarrierResponse response;
    Ask(PathOf("DeleteGCBarrier"), request, response);
  }

  // Also asks for an old safe point, which must change nothing. AnswerWatch sees the answers.
  void Advance(uint64_t target) {
    const uint64_t old = cluster_.safe_point() - std::min<uint64_t>(cluster_.safe_point(), 5);
    rangepb::AdvanceResponse response;
    rangepb::AdvanceRequest advance;
    schedulerpb::UpdateGCSafePointRequest update;
    for (const uint64_t wanted : {target, old}) {
      advance.set_target(wanted);
      update.set_safe_point(wanted);
      random_.OneIn(2) ? Ask("/pdpb.PD/AdvanceTxnSafePoint", advance, response)
                       : Ask("/pdpb.PD/UpdateGCSafePoint", update, response);
    }
    Ask("/pdpb.PD/AdvanceGCSafePoint", advance, response);
    Ask("/pdpb.PD/GetGCSafePoint", schedulerpb::GetGCSafePointRequest(), response);
    etcdserverpb::PutRequest put;
    put.set_key(scheduler::kEtcdSafePointKey);
    put.set_value(std::to_string(random_.OneIn(2) ? target : old));
    etcdserverpb::PutResponse stored;
    Ask("/etcdserverpb.KV/Put", put, stored);
  }

  Cluster& cluster_;
  Random& random_ = cluster_.random();
  const std::shared_ptr<Database> database_ = OpenDatabase(cluster_);
  ranges::ClusterCaller caller_{cluster_.OptionsOfClient()};
};

}  // namespace

void StartHolds(Shift& shift) {
  shift.AddClient("holds", [&]() -> Shift::Step {
    return [holds = std::make_shared<Holds>(shift.cluster())] { holds->Step(); };
  });
}

}  // namespace tinykv::simulation
