#include "graders/cluster/regions_plan.h"

#include <ostream>

#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

constexpr uint32_t kChangesMsMin = 3000;
constexpr uint32_t kChangesMsMax = 9000;

}  // namespace

std::string RegionKey(uint64_t number) { return Concat("k", 100 + number); }

sim::LinkOptions LinksOf(const RegionsPlan& plan) {
  Random random(plan.seed ^ 0x11);
  return plan.calm_links ? sim::LinkOptions{.delay_max = std::chrono::milliseconds(5)}
                         : sim::LinkOptions::Draw(random);
}

rc::Gen<RegionsPlan> AnyRegionsPlan(const RegionsPlanKind& kind) {
  return Build<RegionsPlan>(
      Set(&RegionsPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&RegionsPlan::stores, gen::element<uint64_t>(4, 5, 3)),
      Set(&RegionsPlan::lease, gen::element(true, true, false)),
      Set(&RegionsPlan::drift_percent, gen::element<uint32_t>(0, 2, 8)),
      Set(&RegionsPlan::calm_links,
          kind.bad_links ? gen::element(true, false, false) : gen::just(true)),
      Set(&RegionsPlan::sync_ms, gen::element<uint32_t>(1, 1, 8, 40)),
      Set(&RegionsPlan::clients, InRange<uint64_t>(1, 5)),
      Set(&RegionsPlan::keys, gen::element<uint64_t>(8, 4, 20)),
      Set(&RegionsPlan::pause_ms, gen::element<uint32_t>(30, 5, 200)),
      Set(&RegionsPlan::loss_percent,
          kind.bad_links ? gen::element<uint32_t>(0, 2, 10) : gen::just<uint32_t>(0)),
      Set(&RegionsPlan::log_entries_max, kind.compaction ? gen::element<uint32_t>(10, 5, 20)
                                                         : gen::element<uint32_t>(100, 50, 200)),
      Set(&RegionsPlan::change_ms, gen::element<uint32_t>(300, 100, 800)),
      Set(&RegionsPlan::hold_ms, gen::element<uint32_t>(0, 0, 1000, 3000)),
      Set(&RegionsPlan::idle_ticks, gen::element<uint32_t>(100, 20, 5)),
      Set(&RegionsPlan::faulty_ms, InRange<uint32_t>(kChangesMsMin, kChangesMsMax)),
      Set(&RegionsPlan::faults, AnyWorldFaults(kind.faults, kChangesMsMax)),
      Set(&RegionsPlan::id_origin,
          kind.large_ids ? AnyOrigin(150, uint64_t{1} << 63) : gen::just<uint64_t>(0)));
}

RegionsPlan ScriptedPlan(uint64_t seed, uint64_t cut_store, uint64_t cut_write) {
  return {.seed = seed,
          .clients = 1,
          .pause_ms = 600,
          .is_scripted = true,
          .cut_store = cut_store,
          .cut_write = cut_write,
          .faulty_ms = 12'000};
}

rc::Gen<RegionsPlan> AnyScheduledPlan() {
  constexpr uint64_t kNodesMax = 8;
  const WorldFaultKind faults{.crashes = true, .kills = true, .partitions = true, .leaders = true};
  return Build<RegionsPlan>(
      Set(&RegionsPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&RegionsPlan::stores, gen::element<uint64_t>(4, 5)),
      Set(&RegionsPlan::schedulers, gen::element<uint64_t>(3, 3, 1)),
      Set(&RegionsPlan::death_ms, gen::element<uint32_t>(5000, 5000, 1, 0)),
      Set(&RegionsPlan::drift_percent, gen::element<uint32_t>(0, 2, 8)),
      Set(&RegionsPlan::calm_links, gen::element(true, true, false)),
      Set(&RegionsPlan::clients, InRange<uint64_t>(1, 4)),
      Set(&RegionsPlan::pause_ms, gen::element<uint32_t>(30, 200)),
      Set(&RegionsPlan::loss_percent, gen::element<uint32_t>(0, 2, 10)),
      Set(&RegionsPlan::log_entries_max, gen::element<uint32_t>(100, 10)),
      Set(&RegionsPlan::change_ms, gen::element<uint32_t>(300, 800)),
      Set(&RegionsPlan::idle_ticks, gen::element<uint32_t>(100, 20, 5)),
      Set(&RegionsPlan::faulty_ms, InRange<uint32_t>(kChangesMsMin, kChangesMsMax)),
      Set(&RegionsPlan::faults, AnyWorldFaults(faults, kChangesMsMax, kNodesMax)));
}

std::ostream& operator<<(std::ostream& out, const RegionsPlan& plan) {
  out << Counted(plan.stores, "store") << (plan.lease ? ", leases" : ", no leases");
  if (plan.schedulers == 0) {
    out << "; the first three have the first region\n";
  } else {
    out << ", and " << Counted(plan.schedulers, "scheduler") << " from number " << plan.stores + 1
        << " on; " << plan.late_percent << " % of its orders come late\n";
  }
  if (plan.death_ms > 0) out << "one store is destroyed after " << plan.death_ms << " ms\n";
  if (plan.drift_percent > 0) {
    out << "clocks run up to " << plan.drift_percent << " % too fast or too slow\n";
  }
  out << "links: " << ToString(LinksOf(plan)) << "; a sync takes " << plan.sync_ms << " ms\n"
      << Counted(plan.clients, "client") << " on " << Counted(plan.keys, "key")
      << ", pauses of up to " << plan.pause_ms << " ms\n";
  if (plan.loss_percent > 0) {
    out << plan.loss_percent << " % of requests and of replies get lost\n";
  }
  if (plan.log_entries_max > 0) {
    out << "logs are compacted at " << plan.log_entries_max << " entries\n";
  }
  if (plan.is_scripted) {
    out << "region 1 splits, gets a peer on store 4, loses one, gets it back, and splits again\n";
  } else {
    out << "every " << plan.change_ms << " ms, a region splits"
        << (plan.schedulers == 0 ? ", moves" : "") << " or changes its leader\n"
        << "some of these requests may be invalid, such as a split at a key outside the region\n";
  }
  if (plan.cut_store != 0) {
    out << "the power of store " << plan.cut_store << " fails at change " << plan.cut_write
        << " of its disk\n";
  }
  if (plan.hold_ms > 0) {
    out << "after half of the splits, the store of the leader applies nothing for " << plan.hold_ms
        << " ms\n";
  }
  out << "idle regions sleep after " << plan.idle_ticks * 100 << " ms\n";
  PrintFaults(out, plan.faults, plan.stores + plan.schedulers, plan.faulty_ms, "node");
  return out << "at " << plan.faulty_ms << " ms: all faults are repaired\n";
}

}  // namespace tinykv::grading
