#include "common/storage/region_error.h"

#include <algorithm>
#include <string>

#include "absl/strings/cord.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr char kPayloadUrl[] = "tinykv/errorpb.Error";

}  // namespace

absl::Status RegionErrorStatus(const errorpb::Error& error) {
  absl::Status status = Unavailable(error.message());
  status.SetPayload(kPayloadUrl, absl::Cord(error.SerializeAsString()));
  return status;
}

absl::Status ServerIsBusy(std::string_view reason) {
  errorpb::Error error;
  error.set_message(Concat("server is busy: ", reason));
  error.mutable_server_is_busy()->set_reason(std::string(reason));
  return RegionErrorStatus(error);
}

absl::Status DiskIsFull(std::string_view reason) {
  errorpb::Error error;
  error.set_message(Concat("server is busy: the disk is full: ", reason));
  error.mutable_server_is_busy()->set_reason(std::string(reason));
  error.mutable_server_is_busy()->set_is_disk_full(true);
  return RegionErrorStatus(error);
}

bool IsDiskFull(const absl::Status& status) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  return error && error->server_is_busy().is_disk_full();
}

absl::Status ServerIsOverloaded(std::string_view reason, std::chrono::milliseconds backoff) {
  constexpr std::chrono::milliseconds kBackoffMin(250);
  errorpb::Error error = RegionErrorOf(ServerIsBusy(reason)).value_or(errorpb::Error());
  error.mutable_server_is_busy()->set_backoff_ms(std::max(backoff, kBackoffMin).count());
  return RegionErrorStatus(error);
}

std::chrono::milliseconds BackoffOf(const absl::Status& status) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  return std::chrono::milliseconds(error ? error->server_is_busy().backoff_ms() : 0);
}

absl::Status ForeignCluster(ClusterIds ids) {
  errorpb::Error error;
  error.set_message(Concat("this server belongs to ",
                           ids.actual == 0 ? "no cluster" : Concat("cluster ", ids.actual),
                           ", and the client to cluster ", ids.meant));
  error.mutable_store_not_match()->set_is_about_cluster(true);
  error.mutable_store_not_match()->set_actual_cluster_id(ids.actual);
  return RegionErrorStatus(error);
}

bool IsForeignCluster(const absl::Status& status) {
  const std::optional<errorpb::Error> error = RegionErrorOf(status);
  return error && error->store_not_match().is_about_cluster();
}

std::optional<errorpb::Error> RegionErrorOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kPayloadUrl);
  if (!payload.has_value()) return std::nullopt;
  errorpb::Error error;
  // Another store may have sent text that is not valid UTF-8. Parsing then fails, but the fields
  // before this text are set. So ignore the failure.
  static_cast<void>(error.ParseFromString(std::string(*payload)));
  return error;
}

}  // namespace tinykv
