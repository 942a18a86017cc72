#include "stage3-multiraft/scheduler/check_report.h"

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::scheduler {

absl::Status CheckReport(const RegionReport& report, const RegionTree& regions) {
  const metapb::Region& region = report.region();
  if (region.id() == 0 || FindPeer(report, report.leader().id()) == nullptr) {
    return InvalidArgument("the report is damaged");
  }
  const uint64_t version = region.region_epoch().version();
  const uint64_t conf_ver = region.region_epoch().conf_ver();
  for (const RegionReport* known : regions.Scan("", "", regions.size())) {
    const metapb::Region& other = known->region();
    const metapb::RegionEpoch& epoch = other.region_epoch();
    const bool is_before = !other.end_key().empty() && other.end_key() <= region.start_key();
    const bool is_after = !region.end_key().empty() && region.end_key() <= other.start_key();
    const bool is_same = other.id() == region.id();
    if (!is_same && (is_before || is_after)) continue;
    const bool is_newer = epoch.version() > version ||
                          (is_same && (epoch.conf_ver() > conf_ver || known->term() > report.term()));
    if (is_newer) return FailedPrecondition("region ", other.id(), " is newer");
  }
  return absl::OkStatus();
}

}  // namespace tinykv::scheduler
