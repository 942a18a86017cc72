// This file lets an applier split and end the regions of a history, and cuts the power at any
// write. After each step, it compares the whole kv engine with the regions that must be in it.
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/applier_bench.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/lone_store.h"
#include "graders/stage3/region_cases.h"
#include "graders/stage3/region_promises.h"
#include "graders/task/step_parts.h"
#include "graders/task/values.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/region_extensions.h"

namespace tinykv::grading {
namespace region_states {

// Regions says what the kv engine has.
struct Regions {
  std::map<uint64_t, size_t> held = {};  // the applied moment of each region
  std::map<uint64_t, metapb::Region> tombstones = {};
};

class Session {
 public:
  Session(const DrawnProgram& program, std::vector<std::string>& done)
      : done_(done), history_(DrawHistory(program, done)), bench_(program.seed, handlers_) {}

  Result Run(const DrawnProgram& program) {
    const auto& [first, region] = *history_.regions.begin();
    lsm::WriteBatch batch;
    history_.Put(region.moments[0], batch);
    TKV_CHECK(bench_.Open().ok() && bench_.kv().Write({.sync = true}, batch).ok());
    now_.held[first] = 0;
    Start();
    for (const uint64_t step : program.steps) {
      Random random(step);
      is_rare_ = false;
      if (Result found = Do(random))
        return is_rare_ ? Remark(found->promise, found->sentence) : found;
    }
    return std::nullopt;
  }

 private:
  Result Do(Random& random) {
    const uint64_t id =
        std::next(history_.regions.begin(), random.Uniform(history_.regions.size()))->first;
    const Regions before = now_;
    reports_.clear();
    std::vector<metapb::Region> begun;
    const bool ends = random.OneIn(now_.held.contains(id) ? 5 : 3);
    if (ends) {
      End(random, id);
    } else if (!now_.held.contains(id) || !ApplyToNextSplit(id, begun)) {
      return std::nullopt;
    }
    // Except with kNoFault, the power fails at the end of the step.
    enum Fault { kHalt, kFailedChange, kFailedReadOrOnlyPower, kNoFault };
    Fault fault =
        is_rare_ && random.OneIn(2)
            ? kFailedReadOrOnlyPower
            : DrawWeighted<Fault>(
                  random,
                  {{kHalt, 1}, {kFailedChange, 1}, {kFailedReadOrOnlyPower, 1}, {kNoFault, 1}});
    const uint64_t change = Draw(random, {.low = 1, .high = 20, .usual = 4});
    if (fault != kNoFault && !KeepsPart(random)) fault = kNoFault;
    if (fault == kHalt) bench_.disk().SetFaults({.halt_at_change = change});
    if (fault == kFailedChange) bench_.disk().SetFaults({.failed_change = {{.at = change}}});
    const bool fails_change = fault == kHalt || fault == kFailedChange;
    if (fails_change) done_.push_back(Concat("change ", change, " of the disk fails"));
    const bool fails_read = fault == kFailedReadOrOnlyPower && (is_rare_ || random.OneIn(2));
    if (fails_read) {
      bench_.disk().SetFaults({.failed_read = {{.at = 1}}});
      done_.push_back("the next read of the disk fails");
    }
    bench_.Work();
    const bool has_failed = !error_.ok();
    if (has_failed && !fails_change && !fails_read) {
      return FailedCall("the applier fails", error_);
    }
    if (!has_failed) {
      if (Result found = CheckReport(id, ends, begun)) return found;
    }
    // An applier need not sync a change of the members, or a split that creates no region.
    const bool is_open = has_failed || (!ends && begun.empty());
    if (fault == kNoFault) {
      TKV_CHECK(bench_.kv().SyncLog().ok());
    } else {
      done_.push_back("the power fails");
      bench_.FailPower();
      bench_.disk().SetFaults({});
      TKV_CHECK(bench_.Open().ok());
      if (is_open && !Compare(before)) now_ = before;
      Start();
    }
    return Compare(now_);
  }

  void Start() {
    error_ = absl::OkStatus();
    bench_.Start({}, {.applied = [this](auto reports) { reports_ = std::move(reports); },
                      .failed = [this](absl::Status status) { error_ = std::move(status); }});
    for (const auto& [id, moment] : now_.held) bench_.applier().Add(AppliedAt(id, moment));
  }

  // The tombstone of a peer without data may have any keys, even those of other regions.
  void End(Random& random, uint64_t id) {
    const auto held = now_.held.extract(id);
    // The store may have stopped the peer before it heard of the split that brought the data.
    const bool is_unused = held && held.mapped() == 0 && id != history_.regions.begin()->first;
    is_rare_ = is_unused && random.OneIn(2);
    if (is_rare_) TKV_CHECK(bench_.kv().Flush().ok());  // Reads of the memtable cannot fail.
    const bool has_data = held && !is_rare_;
    raftstore::EndRegion end = {.last = MomentOf(id, held ? held.mapped() : 0).region,
                                .has_data = has_data};
    end.last.mutable_region_epoch()->set_conf_ver(end.last.region_epoch().conf_ver() + 2);
    end.last.mutable_peers()->DeleteSubrange(0, static_cast<int>(random.Uniform(3)));
    if (!has_data && random.OneIn(2)) end.last.clear_start_key();
    if (!held) bench_.applier().Add({.region = end.last});
    done_.push_back(Concat("end ", ToString(end.last), has_data ? "" : ", whose peer has no data"));
    now_.tombstones[id] = end.last;
    bench_.applier().End(std::move(end));
  }

  // Applies entries in one batch, often beyond the first split. Returns false if none is left.
  bool ApplyToNextSplit(uint64_t id, std::vector<metapb::Region>& begun) {
    const std::vector<RegionMoment>& moments = history_.regions.at(id).moments;
    raftstore::ApplyEntries entries = {.region = id};
    size_t& at = now_.held[id];
    while (at + 1 < moments.size() && (begun.empty() || moments[at + 1].split_off != 0)) {
      const RegionMoment& next = moments[++at];
      entries.entries.push_back({.entry = next.entry, .done = nullptr});
      if (next.split_off == 0 || now_.tombstones.contains(next.split_off)) continue;
      begun.push_back(MomentOf(next.split_off, 0).region);
      now_.held[next.split_off] = 0;
    }
    if (entries.entries.empty()) return false;
    done_.push_back(Concat("apply the entries of region ", id, " up to ", moments[at].entry.index));
    bench_.Apply(std::move(entries));
    return true;
  }

  Result CheckReport(uint64_t id, bool ends, const std::vector<metapb::Region>& begun) {
    const auto describe = [](const std::vector<metapb::Region>& regions) {
      std::string text = regions.empty() ? " no region" : "";
      for (const metapb::Region& region : regions) text += " " + ToString(region);
      return text;
    };
    if (reports_.size() != 1 || reports_[0].ended != ends) {
      return Wrong(ends ? promise::kRegionEnds : promise::kRegionBegins,
                   "the applier does not report its work for region ", id);
    }
    if (describe(reports_[0].begun) != describe(begun)) {
      return Wrong(promise::kRegionBegins,
                   "the applier reports as begun:", describe(reports_[0].begun),
                   "; but it must report:", describe(begun));
    }
    for (const metapb::Region& region : begun) bench_.applier().Add(AppliedAt(region.id(), 0));
    bool is_known = false;
    bench_.applier().Capture({.region = id, .take = [&](const auto&, auto) { is_known = true; }});
    bench_.Work();
    CountWork("regions that were saved", ends ? 1 : begun.size());
    if (is_known != ends) return std::nullopt;
    return Wrong(
        promise::kRegionEnds, "region ", id,
        ends ? " has ended, but the applier still has it" : " is no longer known to the applier");
  }

  Result Compare(const Regions& regions) {
    std::vector<metapb::Region> held;
    for (const auto& [id, moment] : regions.held) held.push_back(MomentOf(id, moment).region);
    if (Result found = CheckKvEngine(bench_.kv(), history_, held)) return found;
    for (const auto& [id, moment] : regions.held) {
      const std::string saved = ProtoText(bench_.ApplyState(id).value());
      const std::string right = ProtoText(AppliedAt(id, moment).state);
      if (saved == right) continue;
      return Wrong(promise::kRegionBegins, "region ", id, " has the apply state {", saved,
                   "}, not {", right, "}");
    }
    std::map<uint64_t, metapb::Region> saved;
    const auto states = raftstore::ReadRegionStates(bench_.kv());
    for (const auto& local : *states) {
      if (local.state() == raft_serverpb::Tombstone) saved[local.region().id()] = local.region();
    }
    for (const auto& [id, right] : regions.tombstones) {
      const auto found = saved.extract(id);
      if (found && found.mapped().SerializeAsString() == right.SerializeAsString()) continue;
      return Wrong(promise::kRegionEnds, "the kv engine must have the tombstone of ",
                   ToString(right), ", but has ", found ? ToString(found.mapped()) : "none");
    }
    if (saved.empty()) return std::nullopt;
    return Wrong(promise::kRegionBegins, "region ", saved.begin()->first,
                 " has a tombstone, but has not ended");
  }

  const RegionMoment& MomentOf(uint64_t id, size_t moment) const {
    return history_.regions.at(id).moments[moment];
  }

  raftstore::AppliedRegion AppliedAt(uint64_t id, size_t moment) const {
    const RegionMoment& at = MomentOf(id, moment);
    raftstore::AppliedRegion applied = {.region = at.region,
                                        .state = raftstore::ApplyStateBehind(raft::kBootstrapEntry),
                                        .applied_term = at.entry.term};
    applied.state.set_applied_index(at.entry.index);
    return applied;
  }

  std::vector<std::string>& done_;
  const raftstore::AdminHandlers handlers_ = raftstore::RegionExtensions().handlers;
  const ClusterHistory history_;
  Regions now_;
  std::vector<raftstore::Applied> reports_;
  absl::Status error_;
  bool is_rare_ = false;  // Earlier versions of the course did not test the current step.
  ApplierBench bench_;    // Its applier may report while it is destroyed.
};

}  // namespace region_states

Result CheckRegionStates(uint64_t seed) {
  return CheckDrawn(seed, 20, [](const DrawnProgram& program, std::vector<std::string>& done) {
    return region_states::Session(program, done).Run(program);
  });
}

}  // namespace tinykv::grading
