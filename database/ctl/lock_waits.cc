#include "database/ctl/lock_waits.h"

#include "common/base/status.h"
#include "common/client/cluster_status.h"
#include "common/client/connection.h"

namespace tinykv::ctl {
namespace {

absl::Status AddWaitsOf(const StoreCondition& store, ClientOptions options,
                        kvextpb::LockWaitsResponse& waits) {
  TKV_RETURN_IF_ERROR(store.error);
  options.address = store.address;
  options.attempts_max = 1;  // Another attempt could go to another store.
  TKV_ASSIGN_OR_RETURN(const auto connection, Connection::Open(options));
  const auto answer = connection->Call(&Connection::Rpcs::KvLockWaits, kvextpb::LockWaitsRequest());
  if (absl::IsUnimplemented(answer.status())) return absl::OkStatus();  // It has no queues.
  TKV_RETURN_IF_ERROR(answer.status());
  if (!answer->error().empty()) return Internal(store.address, ": ", answer->error());
  waits.MergeFrom(*answer);
  return absl::OkStatus();
}

}  // namespace

kvextpb::LockWaitsResponse ReadLockWaits(const ClientOptions& options, std::ostream& warnings) {
  const auto warn = [&](const absl::Status& status) {
    if (!status.ok()) warnings << "some waits may be missing: " << MessageOf(status) << '\n';
  };
  kvextpb::LockWaitsResponse waits;
  const auto cluster = ReadClusterStatus(options);
  warn(cluster.status());
  if (!cluster.ok()) return waits;
  for (const StoreCondition& store : cluster->stores) warn(AddWaitsOf(store, options, waits));
  return waits;
}

}  // namespace tinykv::ctl
