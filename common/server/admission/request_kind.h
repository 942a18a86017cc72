// Clients and servers let some requests wait during an overload. These functions say which ones,
// and in which order. They read fields by their names, so they work for TiKV's messages, too.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "absl/container/flat_hash_map.h"
#include "proto/kvextpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

enum class RequestKind {
  // It never waits: it ends a transaction, keeps its locks alive, or comes from an operator.
  kUrgent,
  kRead,
  kWrite,
  kLock,  // It may wait for another transaction, so its time says nothing about the load.
  kTimestamp,
};

inline RequestKind KindOf(const google::protobuf::Message& request) {
  using enum RequestKind;
  static const absl::flat_hash_map<std::string, RequestKind> kKinds = {
      {"GetRequest", kRead},
      {"BatchGetRequest", kRead},
      {"ScanRequest", kRead},
      {"ChangesRequest", kRead},
      {"Request", kRead},  // for the coprocessor
      {"RawGetRequest", kRead},
      {"RawGetKeyTTLRequest", kRead},
      {"RawKeysRequest", kRead},
      {"RawScanRequest", kRead},
      {"RawBatchScanRequest", kRead},
      {"PrewriteRequest", kWrite},
      {"RawPutRequest", kWrite},
      {"RawPutWithTTLRequest", kWrite},
      {"RawBatchPutRequest", kWrite},
      {"RawDeleteRequest", kWrite},
      {"RawCASRequest", kWrite},
      {"LockRequest", kLock},
      {"PessimisticLockRequest", kLock},
      {"TsoRequest", kTimestamp}};
  const auto found = kKinds.find(request.GetDescriptor()->name());
  if (found != kKinds.end()) return found->second;
  // A reservation begins an attempt. Its end and the check of the reads finish one.
  const auto* ranges = google::protobuf::DynamicCastToGenerated<kvextpb::RangesRequest>(&request);
  return ranges != nullptr && ranges->reservation().ttl_ms() != 0 ? kRead : kUrgent;
}

// Returns the field `name`, which is a bool or a uint64, or 0 if the request has no such field.
inline uint64_t NumberIn(const google::protobuf::Message& request, const char* name) {
  using Field = google::protobuf::FieldDescriptor;
  const Field* const field = request.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr) return 0;
  return field->cpp_type() == Field::CPPTYPE_BOOL
             ? uint64_t{request.GetReflection()->GetBool(request, field)}
             : request.GetReflection()->GetUInt64(request, field);
}

// Returns whether others wait for this request, because its transaction has locks already. A client
// sends it at once, and a server starts it at once.
inline bool HoldsUpOthers(const google::protobuf::Message& request) {
  const RequestKind kind = KindOf(request);
  if (kind == RequestKind::kLock) return NumberIn(request, "is_first_lock") == 0;
  if (kind == RequestKind::kTimestamp) return NumberIn(request, "is_from_store") != 0;
  const auto* own = google::protobuf::DynamicCastToGenerated<kvrpcpb::PrewriteRequest>(&request);
  if (own == nullptr) return NumberIn(request, "for_update_ts") != 0;
  return std::ranges::any_of(own->mutations(), &kvrpcpb::Mutation::for_update_ts);
}

// RequestOrder numbers the requests of a queue. The oldest transaction goes first. So a transaction
// that has begun is finished before new ones begin, and all stores agree on this order.
//
// Thread-safety: none.
class RequestOrder {
 public:
  // A request without a snapshot gets the number of the one before it. So it has the same chances
  // as an average transaction, although it does not age.
  uint64_t NumberOf(const google::protobuf::Message& request) {
    uint64_t start = 0;
    for (const char* name : {"start_version", "version", "start_ts"}) {
      if (start == 0) start = NumberIn(request, name);
    }
    if (start != 0 && start < kAfterAllSnapshots) last_ = start;
    return last_;
  }

 private:
  // No clock reaches this timestamp. Clients use it and higher ones to read the newest version.
  static constexpr uint64_t kAfterAllSnapshots = std::numeric_limits<int64_t>::max();

  uint64_t last_ = 0;
};

}  // namespace tinykv
