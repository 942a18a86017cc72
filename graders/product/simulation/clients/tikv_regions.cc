#include "graders/product/simulation/clients/tikv_regions.h"

#include <chrono>
#include <iterator>

#include "common/base/key_codec.h"
#include "common/client/key_at_bound.h"
#include "proto/pdpb.pb.h"

namespace tinykv::simulation {

absl::StatusOr<TikvRegions::Route> TikvRegions::Find(const std::string& key) {
  if (const auto after = routes_.upper_bound(key); after != routes_.begin()) {
    const Route& known = std::prev(after)->second;
    if (known.end.empty() || key < known.end) return known;
  }
  schedulerpb::GetRegionRequest lookup;
  lookup.set_region_key(EncodeBytes(key));
  schedulerpb::GetRegionResponse found;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), caller_.AskScheduler("/pdpb.PD/GetRegion", lookup, found)));
  if (!found.has_leader()) {
    Forget();
    return Unavailable("the region of ", Quote(key), " has no leader");
  }
  schedulerpb::GetStoreRequest question;
  question.set_store_id(found.leader().store_id());
  pdpb::GetStoreResponse answer;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), caller_.AskScheduler("/pdpb.PD/GetStore", question, answer)));
  Route route = {.end = KeyAtBound(found.region().end_key()).value(),
                 .context = {},
                 .address = answer.store().address()};
  route.context.set_region_id(found.region().id());
  *route.context.mutable_region_epoch() = found.region().region_epoch();
  *route.context.mutable_peer() = found.leader();
  return routes_[KeyAtBound(found.region().start_key()).value()] = route;
}

absl::Status TikvRegions::SendMessage(const Route& route, const char* name,
                                      const google::protobuf::Message& request,
                                      google::protobuf::Message& response) {
  return WaitFor(InlineExecutor(), caller_.Send(route.address, Concat("/tikvpb.Tikv/", name),
                                                request, response, std::chrono::seconds(3)));
}

void TikvRegions::Forget() {
  routes_.clear();
  Thread::Sleep(std::chrono::milliseconds(200));
}

}  // namespace tinykv::simulation
