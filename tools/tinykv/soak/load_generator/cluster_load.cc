#include "tools/tinykv/soak/load_generator/cluster_load.h"

#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/store_routes.h"

namespace tinykv::soak {

ClusterLoad::ClusterLoad(const SoakLoadOptions& options, OnViolation on_violation)
    : options_(options), on_violation_(std::move(on_violation)), counters_(SystemClock()) {}

absl::Status ClusterLoad::AddTimestampProbes() {
  if (options_.schedulers.empty()) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto addresses, ParseStoreAddresses(options_.schedulers));
  for (const std::string& address : addresses) {
    TimestampProbe::Options options = {.address = address, .checker = &timestamp_checker_};
    options.on_answer = [this](const std::optional<std::string>& wrong) {
      counters_.Timestamps();
      if (wrong) Report(*wrong);
    };
    timestamp_probes_.push_back(std::make_unique<TimestampProbe>(options));
  }
  return absl::OkStatus();
}

void ClusterLoad::StartTimestampProbes(Executor& executor) {
  for (const auto& probe : timestamp_probes_) probe->Start(executor);
}

void ClusterLoad::Report(const std::string& what) {
  ++violations_;
  on_violation_(what);
}

}  // namespace tinykv::soak
