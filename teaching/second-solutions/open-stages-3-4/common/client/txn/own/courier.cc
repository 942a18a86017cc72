#include "common/client/txn/own/courier.h"

#include "common/env/run_all.h"

namespace tinykv {

std::vector<Keys> PackParcels(Cluster& cluster, Keys keys, const WriteBuffer* values) {
  constexpr size_t kParcelBytesMax = 1 << 20;
  std::vector<Keys> parcels;
  for (Keys& group : cluster.GroupByRegion(std::move(keys))) {
    size_t bytes = 0;
    for (std::string& key : group) {
      const size_t size = key.size() + (values == nullptr ? 0 : values->at(key).value.size());
      if (&key == &group.front() || bytes + size > kParcelBytesMax) {
        parcels.emplace_back();
        bytes = 0;
      }
      bytes += size;
      parcels.back().push_back(std::move(key));
    }
  }
  return parcels;
}

asio::awaitable<absl::Status> Courier::Carry(Keys keys, RetrySchedule schedule) {
  // If the delivery is called off, another parcel reports the reason.
  while (!is_called_off_) {
    std::vector<Keys> parcels = PackParcels(services_.cluster, keys, options_.values);
    if (parcels.size() != 1) co_return co_await CarryAll(std::move(parcels), schedule);
    absl::Status status = co_await attempt_(keys, schedule);
    if (status.ok()) break;
    status = co_await services_.PauseAfter(status, schedule);
    if (status.ok()) continue;
    if (options_.is_all_or_nothing) is_called_off_ = true;
    co_return status;
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Courier::CarryAll(std::vector<Keys> parcels, RetrySchedule schedule) {
  std::vector<asio::awaitable<absl::Status>> trips;
  for (Keys& parcel : parcels) trips.push_back(Carry(std::move(parcel), schedule));
  const std::vector<absl::Status> results = co_await RunAll(std::move(trips));
  absl::Status first;
  for (const absl::Status& result : results) first.Update(result);
  co_return first;
}

}  // namespace tinykv
