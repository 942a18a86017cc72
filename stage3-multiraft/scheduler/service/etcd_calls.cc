#include "stage3-multiraft/scheduler/service/etcd_calls.h"

#include <string>

#include "common/base/status.h"

namespace tinykv::scheduler {

Answer<etcdserverpb::RangeResponse> Range(Storage& storage,
                                          const etcdserverpb::RangeRequest& request,
                                          SafePointOfLeader ask_leader) {
  if (!request.range_end().empty()) {
    co_return Unimplemented("the scheduler serves only single keys of etcd's API");
  }
  const kvrpcpb::Context context;
  const auto reader = co_await storage.Reader(context);
  if (ask_leader == nullptr) TKV_CO_RETURN_IF_ERROR(reader.status());
  etcdserverpb::RangeResponse response;
  if (request.key() != kEtcdSafePointKey) co_return response;
  uint64_t safe_point = 0;
  if (reader.ok()) {
    TKV_CO_ASSIGN_OR_RETURN(safe_point, LoadNumber(**reader, kSafePointKey));
  } else {
    TKV_CO_ASSIGN_OR_RETURN(safe_point, co_await ask_leader());
  }
  if (safe_point == 0) co_return response;
  etcdserverpb::KeyValue& pair = *response.add_kvs();
  pair.set_key(request.key());
  pair.set_value(std::to_string(safe_point));
  response.set_count(1);
  co_return response;
}

Answer<etcdserverpb::MemberListResponse> MemberList(Scheduler& scheduler) {
  const schedulerpb::GetMembersRequest request;
  const auto members = co_await scheduler.GetMembers(request);
  TKV_CO_RETURN_IF_ERROR(members.status());
  etcdserverpb::MemberListResponse response;
  for (const schedulerpb::Member& member : members->members()) {
    etcdserverpb::Member& listed = *response.add_members();
    listed.set_id(member.member_id());
    listed.set_name(member.name());
    *listed.mutable_peer_urls() = member.peer_urls();
    *listed.mutable_client_urls() = member.client_urls();
  }
  co_return response;
}

}  // namespace tinykv::scheduler
