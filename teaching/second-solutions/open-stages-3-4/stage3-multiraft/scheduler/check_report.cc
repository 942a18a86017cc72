#include "stage3-multiraft/scheduler/check_report.h"

#include <limits>

#include "common/base/status.h"

namespace tinykv::scheduler {

absl::Status CheckReport(const RegionReport& report, const RegionTree& regions) {
  const metapb::Region& region = report.region();
  if (region.id() == 0 || FindPeer(report, report.leader().id()) == nullptr) {
    return InvalidArgument("a report needs a region with an id, and a leader that is a member");
  }
  const metapb::RegionEpoch& epoch = region.region_epoch();
  auto rivals =
      regions.Scan(region.start_key(), region.end_key(), std::numeric_limits<size_t>::max());
  if (const RegionReport* known = regions.Find(region.id())) rivals.push_back(known);
  for (const RegionReport* rival : rivals) {
    const metapb::RegionEpoch& other = rival->region().region_epoch();
    const bool is_behind = epoch.conf_ver() < other.conf_ver() || report.term() < rival->term();
    if (epoch.version() < other.version() || (rival->region().id() == region.id() && is_behind)) {
      return FailedPrecondition("the report of region ", region.id(),
                                " is older than that of region ", rival->region().id());
    }
  }
  return absl::OkStatus();
}

}  // namespace tinykv::scheduler
