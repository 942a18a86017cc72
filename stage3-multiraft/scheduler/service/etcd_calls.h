// These functions answer the calls of etcd's API that TinySQL needs (proto/etcdserverpb.proto).
#pragma once

#include <cstdint>
#include <functional>

#include "proto/etcdserverpb.pb.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"

namespace tinykv::scheduler {

// TinySQL reads the safe point under this key.
inline constexpr char kEtcdSafePointKey[] = "/tidb/store/gcworker/saved_safe_point";

using SafePointOfLeader = std::function<Answer<uint64_t>()>;

// Returns the value of one key. Only the safe point has a value, once it was set. A member that
// does not lead calls `ask_leader`, or fails if that is null.
//
// Such a member must never answer from its own copy, which may be old. After each read, client-go
// checks the timestamp against the last answer, and trusts that answer for 100 s. An old one would
// let it accept a read whose versions may be deleted. After an error, it only asks again.
Answer<etcdserverpb::RangeResponse> Range(Storage& storage,
                                          const etcdserverpb::RangeRequest& request,
                                          SafePointOfLeader ask_leader = nullptr);

// Returns the members with the same URLs as GetMembers.
Answer<etcdserverpb::MemberListResponse> MemberList(Scheduler& scheduler);

}  // namespace tinykv::scheduler
