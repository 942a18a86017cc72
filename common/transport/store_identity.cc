#include "common/transport/store_identity.h"

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/address.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

using Metadata = std::multimap<grpc::string_ref, grpc::string_ref>;

absl::StatusOr<std::optional<uint64_t>> Find(const Metadata& metadata, const char* key) {
  const auto found = metadata.find(key);
  if (found == metadata.end()) return std::nullopt;
  const std::string_view text(found->second.data(), found->second.size());
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  if (error != std::errc() || end != text.data() + text.size()) {
    return InvalidArgument(key, " ", Quote(text), " is not a number");
  }
  return id;
}

}  // namespace

absl::Status OldReleaseError(std::string_view server) {
  return FailedPrecondition(server,
                            " is older than 1.2.0; upgrade the cluster to 1.2.0 first, or stop all "
                            "servers and then start the new programs");
}

void AddIdentity(const StoreIdentity& self, StoreId to, grpc::ClientContext& context) {
  context.AddMetadata(kClusterIdKey, std::to_string(self.cluster_id));
  context.AddMetadata(kStoreIdKey, std::to_string(self.store_id));
  context.AddMetadata(kToStoreIdKey, std::to_string(to));
  if (!self.address.empty()) context.AddMetadata(kAddressKey, self.address);
  context.AddMetadata(kTakesPartsKey, "1");
}

absl::StatusOr<StoreIdentity> CheckIdentity(const StoreIdentity& self, const Metadata& metadata) {
  TKV_ASSIGN_OR_RETURN(const auto cluster_id, Find(metadata, kClusterIdKey));
  TKV_ASSIGN_OR_RETURN(const auto from, Find(metadata, kStoreIdKey));
  TKV_ASSIGN_OR_RETURN(const auto to, Find(metadata, kToStoreIdKey));
  if (cluster_id.has_value() && *cluster_id != self.cluster_id) {
    return FailedPrecondition("the stream is of cluster ", *cluster_id, ", and this is store ",
                              self.store_id, " of cluster ", self.cluster_id);
  }
  if (to.has_value() && *to != self.store_id) {
    return FailedPrecondition("the stream is meant for store ", *to, ", and this is store ",
                              self.store_id);
  }
  StoreIdentity sender{.cluster_id = self.cluster_id};
  if (!cluster_id.has_value() || !to.has_value() || !from.has_value()) return sender;
  // An older leader's lease would rest on a promise that this server does not make.
  if (!metadata.contains(kTakesPartsKey)) return OldReleaseError(Concat("server ", *from));
  sender.store_id = *from;
  const auto address = metadata.find(kAddressKey);
  if (address != metadata.end()) {
    const std::string text(address->second.data(), address->second.size());
    TKV_ASSIGN_OR_RETURN(const Address parsed, ParseAddress(text));
    sender.address = parsed.ToString();
  }
  return sender;
}

}  // namespace tinykv
