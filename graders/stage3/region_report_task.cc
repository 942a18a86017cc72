// Task 3c-report sends reports about regions to a scheduler, some of them late or twice. The task
// knows when each report was true, so it knows which one is newer.
//
// In this task, regions also merge. Stores cannot do this yet, but the rule for reports covers it.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage3/drawn_program.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/step_parts.h"
#include "graders/task/values.h"
#include "stage3-multiraft/scheduler/check_report.h"

namespace tinykv::grading {
namespace region_reports {

using scheduler::RegionReport;

// The keys of the model are numbers, each of which stands for a range of real keys.
constexpr size_t kKeys = 8;
constexpr Values kKeyBytes = {.low = 1, .high = 300, .usual = 2, .rare = 16};
// A number of a region mostly grows by one between two reports, but it may grow by any amount.
constexpr Values kGrowth = {.low = 1, .high = uint64_t{1} << 40, .usual = 1, .rare = 8};

// State is a region in a period in which neither its epoch nor its leader changes.
struct State {
  RegionReport report = {};
  size_t begin = 0;  // the region has the keys from `begin` to before `end`
  size_t end = kKeys;
  int since = 0;  // the number of the event that has begun the period
};

std::string Describe(const State& state) {
  const metapb::Region& region = state.report.region();
  return Concat("region ", region.id(), " (keys ", state.begin, " to ", state.end - 1, ", version ",
                region.region_epoch().version(), ", conf_ver ", region.region_epoch().conf_ver(),
                ", term ", state.report.term(), ")");
}

class Session {
 public:
  Session(const DrawnProgram& program, std::vector<std::string>& done)
      : done_(done), next_id_(program.origin) {
    Random random(program.seed);
    bounds_ = DrawKeys(random, kKeys - 1, kKeyBytes);
    bounds_.insert(bounds_.begin(), "");
    bounds_.emplace_back();
    State first;
    metapb::Region& region = *first.report.mutable_region();
    region.set_id(++next_id_);
    region.mutable_region_epoch()->set_version(program.origin + random.Between(1, 4));
    region.mutable_region_epoch()->set_conf_ver(program.origin + random.Between(1, 4));
    AddPeer(first);
    *first.report.mutable_leader() = region.peers(0);
    first.report.set_term(program.origin + random.Between(1, 6));
    regions_ = {first};
    past_ = {first};
  }

  Result Do(Random& random) {
    const size_t at = random.Uniform(regions_.size());
    State& state = regions_[at];
    ++event_;
    enum Action {
      kSplit,
      kMerge,
      kChangePeer,
      kElect,
      kResize,
      kReport,
      kReportMixed,
      kReportDamaged,
      kReportOverMany
    };
    switch (DrawWeighted<Action>(random, {{kSplit, 4},
                                          {kMerge, 2},
                                          {kChangePeer, 2},
                                          {kElect, 2},
                                          {kResize, 2},
                                          {kReport, 12},
                                          {kReportMixed, 2},
                                          {kReportDamaged, 1},
                                          {kReportOverMany, 1}})) {
      case kSplit:
        Split(at, random.Next());
        break;
      case kMerge:
        Merge(at, random.OneIn(2));
        break;
      case kChangePeer:
        ChangePeer(state, Draw(random, kGrowth));
        Begin(state, "has other peers now");
        break;
      case kElect: {
        const auto& peers = state.report.region().peers();
        *state.report.mutable_leader() = peers[static_cast<int>(random.Uniform(peers.size()))];
        state.report.set_term(state.report.term() + Draw(random, kGrowth));
        Begin(state, Concat("elects peer ", state.report.leader().id()));
        break;
      }
      case kResize:
        state.report.set_approximate_size(Draw(random, {.high = uint64_t{1} << 40}));
        past_.push_back(state);
        break;
      case kReport:
        return Report(past_[past_.size() - 1 - random.Uniform(12) % past_.size()]);
      case kReportMixed:
        return known_.empty() ? Result() : ReportMixed(known_[at % known_.size()], random);
      case kReportDamaged:
        return ReportDamaged(state.report, random);
      case kReportOverMany:
        return ReportOverMany(state, random);
    }
    return std::nullopt;
  }

 private:
  void SetRange(size_t begin, size_t end, State& state) const {
    state.begin = begin;
    state.end = end;
    state.report.mutable_region()->set_start_key(bounds_[begin]);
    state.report.mutable_region()->set_end_key(bounds_[end]);
  }

  // Begins a new period of a region.
  void Begin(State& state, const std::string& event) {
    state.since = event_;
    past_.push_back(state);
    done_.push_back(Concat(Describe(state), ' ', event));
  }

  void Split(size_t at, uint64_t place) {
    State& left = regions_[at];
    const size_t length = left.end - left.begin;
    if (length < 2) return;
    const size_t middle = left.begin + 1 + place % (length - 1);
    metapb::RegionEpoch& epoch = *left.report.mutable_region()->mutable_region_epoch();
    epoch.set_version(epoch.version() + 1);
    State right = left;
    right.report.mutable_region()->set_id(++next_id_);
    SetRange(middle, right.end, right);
    SetRange(left.begin, middle, left);
    Begin(left, "is the lower part of a split");
    Begin(right, "is the upper part");
    regions_.insert(regions_.begin() + static_cast<ptrdiff_t>(at) + 1, right);
  }

  // Merges a region with the next one. One of the two remains.
  void Merge(size_t at, bool left_remains) {
    if (at + 1 == regions_.size()) return;
    const State left = regions_[at];
    const State right = regions_[at + 1];
    State merged = left_remains ? left : right;
    merged.report.mutable_region()->mutable_region_epoch()->set_version(
        1 + std::max(left.report.region().region_epoch().version(),
                     right.report.region().region_epoch().version()));
    SetRange(left.begin, right.end, merged);
    Begin(merged, "is the result of a merge");
    regions_[at] = merged;
    regions_.erase(regions_.begin() + static_cast<ptrdiff_t>(at) + 1);
  }

  void AddPeer(State& state) {
    metapb::Peer& peer = *state.report.mutable_region()->add_peers();
    peer.set_id(++next_id_);
    peer.set_store_id(next_id_);
  }

  void ChangePeer(State& state, uint64_t changes) {
    metapb::Region& region = *state.report.mutable_region();
    const int last = region.peers_size() - 1;
    if (last < 2 || region.peers(last).id() == state.report.leader().id()) {
      AddPeer(state);
    } else {
      region.mutable_peers()->RemoveLast();
    }
    region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + changes);
  }

  Result Report(const State& state) {
    done_.push_back(Concat("the scheduler gets a report of ", Describe(state)));
    const auto newer = std::find_if(known_.begin(), known_.end(), [&](const State& known) {
      return Concerns(known, state) && known.since > state.since;
    });
    const absl::Status status = CheckReport(state.report, tree_);
    if (newer == known_.end()) {
      if (!status.ok()) {
        return Wrong(promise::kNewReport, "CheckReport() refuses the report of ", Describe(state),
                     ", but the scheduler knows nothing newer: ", MessageOf(status));
      }
      CountWork("accepted reports");
      Learn(state);
      return std::nullopt;
    }
    CountWork("refused reports");
    if (absl::IsFailedPrecondition(status)) return std::nullopt;
    const bool is_same = newer->report.region().id() == state.report.region().id();
    return Wrong(is_same ? promise::kOldReport : promise::kOtherRegions,
                 "CheckReport() must refuse the report of ", Describe(state),
                 " with kFailedPrecondition, because the scheduler already knows ",
                 Describe(*newer), ", which is newer");
  }

  // Reports a known region with one number that is smaller, and others that may be larger. For
  // example, a deposed leader has applied a split that its successor has not applied yet.
  Result ReportMixed(const State& known, Random& random) {
    State state = known;
    metapb::RegionEpoch& epoch = *state.report.mutable_region()->mutable_region_epoch();
    const uint64_t smaller = random.Uniform(3);
    const auto changed = [&](uint64_t number, uint64_t position) {
      const uint64_t difference = Draw(random, kGrowth);
      if (position == smaller) return number - std::min(number, difference);
      return random.OneIn(2) ? number : number + difference;
    };
    epoch.set_version(changed(epoch.version(), 0));
    epoch.set_conf_ver(changed(epoch.conf_ver(), 1));
    state.report.set_term(changed(state.report.term(), 2));
    done_.push_back(Concat("the scheduler gets a report of ", Describe(state)));
    if (absl::IsFailedPrecondition(CheckReport(state.report, tree_))) return std::nullopt;
    return Wrong(promise::kOldReport, "CheckReport() must refuse the report of ", Describe(state),
                 " with kFailedPrecondition, because the scheduler already knows ", Describe(known),
                 ", and no number may decrease");
  }

  Result ReportDamaged(RegionReport report, Random& random) {
    enum Damage { kNoRegionId, kNewLeaderId, kHugeLeaderId, kNoLeader, kNoPeers };
    const Damage damage = DrawWeighted<Damage>(
        random,
        {{kNoRegionId, 1}, {kNewLeaderId, 1}, {kHugeLeaderId, 1}, {kNoLeader, 1}, {kNoPeers, 1}});
    done_.push_back(damage == kNoRegionId
                        ? "the scheduler gets a report without the id of the region"
                        : "the scheduler gets a report whose leader is not a member");
    if (damage == kNoRegionId) report.mutable_region()->clear_id();
    if (damage == kNewLeaderId) report.mutable_leader()->set_id(++next_id_);
    if (damage == kHugeLeaderId) {
      report.mutable_leader()->set_id(report.leader().id() + (uint64_t{1} << 32));
    }
    if (damage == kNoLeader) report.clear_leader();
    if (damage == kNoPeers) report.mutable_region()->clear_peers();
    if (absl::IsInvalidArgument(CheckReport(report, tree_))) return std::nullopt;
    return Wrong(promise::kInvalidReport,
                 "CheckReport() must refuse this report with kInvalidArgument");
  }

  // Asks another scheduler, which knows many small regions. Only one of them is newer than `state`.
  Result ReportOverMany(State state, Random& random) {
    const uint64_t count = DrawShrunk(random, {.low = 1, .high = 1100, .usual = 5, .rare = 6});
    const uint64_t newer = random.OneIn(2) ? count - 1 : random.Uniform(count);
    const auto set_keys = [count](uint64_t begin, uint64_t end, RegionReport& report) {
      report.mutable_region()->set_start_key(begin == 0 ? "" : Concat(10'000 + begin));
      report.mutable_region()->set_end_key(end == count ? "" : Concat(10'000 + end));
    };
    const uint64_t version = state.report.region().region_epoch().version();
    scheduler::RegionTree tree;
    RegionReport small = state.report;
    for (uint64_t key = 0; key < count; ++key) {
      small.mutable_region()->set_id(next_id_ + 1 + key);
      small.mutable_region()->mutable_region_epoch()->set_version(
          key == newer ? version + Draw(random, kGrowth) : version - 1);
      set_keys(key, key + 1, small);
      if (key == newer || !random.OneIn(16)) tree.Set(small);
    }
    state.begin = random.OneIn(2) ? 0 : random.Uniform(count);
    state.end = random.OneIn(2) ? count : random.Between(state.begin + 1, count);
    set_keys(state.begin, state.end, state.report);
    done_.push_back(Concat("another scheduler knows older regions for most of the keys 0 to ",
                           count - 1, ", and a newer one for key ", newer, "; it gets a report of ",
                           Describe(state)));
    const absl::Status status = CheckReport(state.report, tree);
    const bool is_old = state.begin <= newer && newer < state.end;
    if (is_old ? absl::IsFailedPrecondition(status) : status.ok()) return std::nullopt;
    return Wrong(is_old ? promise::kOtherRegions : promise::kNewReport, "CheckReport() returns ",
                 status.ToString(), ", but must return ",
                 is_old ? "kFailedPrecondition: a newer region has one of the keys"
                        : "OK: only older regions have these keys");
  }

  // Returns whether two states are of the same region, or have a key in common.
  static bool Concerns(const State& a, const State& b) {
    return a.report.region().id() == b.report.region().id() || (a.begin < b.end && b.begin < a.end);
  }

  void Learn(const State& state) {
    tree_.Set(state.report);
    std::erase_if(known_, [&](const State& known) { return Concerns(known, state); });
    known_.push_back(state);
  }

  std::vector<std::string>& done_;
  std::vector<std::string> bounds_;  // the first real key of each key, and "" for the end
  std::vector<State> regions_;       // as they are now, ordered by key
  std::vector<State> past_;          // all states so far
  std::vector<State> known_;         // what the scheduler has learned
  scheduler::RegionTree tree_;
  int event_ = 0;
  uint64_t next_id_;
};

Result RunSeed(uint64_t seed) {
  return CheckDrawn(seed, 60, [](const DrawnProgram& program, std::vector<std::string>& done) {
    Session session(program, done);
    for (const uint64_t step : program.steps) {
      Random random(step);
      if (Result found = session.Do(random)) return found;
    }
    return Result();
  });
}

}  // namespace region_reports

Task SchedulerReport() { return {.id = "3c-report", .run = region_reports::RunSeed}; }

}  // namespace tinykv::grading
