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
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage3-multiraft/scheduler/check_report.h"

namespace tinykv::grading {
namespace region_reports {

namespace gen = rc::gen;
using scheduler::RegionReport;

// The model has only these keys. The first region begins before them, and the last one never ends.
constexpr char kAllKeys[] = "abcdefgh";
constexpr size_t kKeys = sizeof(kAllKeys) - 1;

struct Step {
  enum class Kind {
    kSplit,
    kMerge,
    kChangePeer,
    kElect,
    kWrite,
    kReport,
    kReportDamaged,
    kReportMixed
  };
  Kind kind = Kind::kReport;
  uint64_t region = 0;  // the position among the regions, modulo their number
  uint64_t value = 0;   // the place of a split, the new leader, the age of a report …
};

struct Program {
  std::vector<Step> steps = {};
};

// State is a region in a period in which neither its epoch nor its leader changes.
struct State {
  RegionReport report = {};
  size_t begin = 0;  // the region has the keys from `begin` to before `end`
  size_t end = kKeys;
  int since = 0;  // the number of the event that has begun the period
};

rc::Gen<Program> AnyProgram() {
  using Kind = Step::Kind;
  const auto step = Build<Step>(
      Set(&Step::kind, gen::weightedElement<Kind>({{12, Kind::kReport},
                                                   {4, Kind::kSplit},
                                                   {2, Kind::kMerge},
                                                   {2, Kind::kChangePeer},
                                                   {2, Kind::kElect},
                                                   {2, Kind::kWrite},
                                                   {2, Kind::kReportMixed},
                                                   {1, Kind::kReportDamaged}})),
      Set(&Step::region, InRange<uint64_t>(0, kKeys)), Set(&Step::value, InRange<uint64_t>(0, 12)));
  return Build<Program>(
      Set(&Program::steps, gen::resize(40, gen::container<std::vector<Step>>(step))));
}

std::string Describe(const State& state) {
  const metapb::Region& region = state.report.region();
  return Concat("region ", region.id(), " (keys ", kAllKeys[state.begin], " to ",
                kAllKeys[state.end - 1], ", version ", region.region_epoch().version(),
                ", conf_ver ", region.region_epoch().conf_ver(), ", term ", state.report.term(),
                ")");
}

void SetRange(size_t begin, size_t end, State& state) {
  state.begin = begin;
  state.end = end;
  metapb::Region& region = *state.report.mutable_region();
  region.set_start_key(begin == 0 ? "" : std::string(1, kAllKeys[begin]));
  region.set_end_key(end == kKeys ? "" : std::string(1, kAllKeys[end]));
}

class Session {
 public:
  Session(const Program&, std::vector<std::string>& done) : done_(done) {
    State first;
    metapb::Region& region = *first.report.mutable_region();
    region.set_id(1);
    region.mutable_region_epoch()->set_version(2);
    region.mutable_region_epoch()->set_conf_ver(2);
    AddPeer(first);
    AddPeer(first);
    *first.report.mutable_leader() = region.peers(0);
    first.report.set_term(5);
    SetRange(0, kKeys, first);
    regions_ = {first};
    past_ = {first};
  }

  Result Do(const Step& step) {
    const size_t at = step.region % regions_.size();
    State& state = regions_[at];
    ++event_;
    switch (step.kind) {
      case Step::Kind::kSplit:
        Split(at, step.value);
        break;
      case Step::Kind::kMerge:
        Merge(at, step.value % 2 == 0);
        break;
      case Step::Kind::kChangePeer:
        ChangePeer(state);
        Begin(state, "has other peers now");
        break;
      case Step::Kind::kElect: {
        const auto& peers = state.report.region().peers();
        *state.report.mutable_leader() = peers[static_cast<int>(step.value) % peers.size()];
        state.report.set_term(state.report.term() + 1);
        Begin(state, Concat("elects peer ", state.report.leader().id()));
        break;
      }
      case Step::Kind::kWrite:
        state.report.set_approximate_size(step.value << 20);
        past_.push_back(state);
        break;
      case Step::Kind::kReport:
        return Report(past_[past_.size() - 1 - step.value % past_.size()]);
      case Step::Kind::kReportMixed:
        return known_.empty() ? Result() : ReportMixed(known_[at % known_.size()], step.value);
      case Step::Kind::kReportDamaged:
        return ReportDamaged(state.report, step.value % 2 == 0);
    }
    return std::nullopt;
  }

  Result Finish() { return std::nullopt; }

 private:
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

  void ChangePeer(State& state) {
    metapb::Region& region = *state.report.mutable_region();
    const int last = region.peers_size() - 1;
    if (last < 2 || region.peers(last).id() == state.report.leader().id()) {
      AddPeer(state);
    } else {
      region.mutable_peers()->RemoveLast();
    }
    region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + 1);
  }

  Result Report(const State& state) {
    done_.push_back(Concat("the scheduler gets a report of ", Describe(state)));
    const auto newer = std::find_if(known_.begin(), known_.end(), [&](const State& known) {
      return Concerns(known, state) && known.since > state.since;
    });
    const absl::Status status = CheckReport(state.report, tree_);
    if (newer == known_.end()) {
      if (!status.ok()) {
        return Wrong(Concat("CheckReport() refuses the report of ", Describe(state),
                            ", but the scheduler knows nothing newer: ", MessageOf(status)));
      }
      return Learn(state);
    }
    if (absl::IsFailedPrecondition(status)) return std::nullopt;
    return Wrong(Concat("CheckReport() must refuse the report of ", Describe(state),
                        " with kFailedPrecondition, because the scheduler already knows ",
                        Describe(*newer), ", which is newer"));
  }

  // Reports a known region with one number that is smaller, and others that may be larger. For
  // example, a deposed leader has applied a split that its successor has not applied yet.
  Result ReportMixed(const State& known, uint64_t value) {
    State state = known;
    metapb::RegionEpoch& epoch = *state.report.mutable_region()->mutable_region_epoch();
    const auto changed = [value](uint64_t number, uint64_t position) {
      const uint64_t after_smaller = (position + 3 - value % 3) % 3;
      return after_smaller == 0 ? number - 1 : number + ((value / 3 & after_smaller) != 0 ? 1 : 0);
    };
    epoch.set_version(changed(epoch.version(), 0));
    epoch.set_conf_ver(changed(epoch.conf_ver(), 1));
    state.report.set_term(changed(state.report.term(), 2));
    done_.push_back(Concat("the scheduler gets a report of ", Describe(state)));
    if (absl::IsFailedPrecondition(CheckReport(state.report, tree_))) return std::nullopt;
    return Wrong(Concat("CheckReport() must refuse the report of ", Describe(state),
                        " with kFailedPrecondition, because the scheduler already knows ",
                        Describe(known), ", and no number may decrease"));
  }

  Result ReportDamaged(RegionReport report, bool has_id) {
    done_.push_back(has_id ? "the scheduler gets a report whose leader is not a member"
                           : "the scheduler gets a report without the id of the region");
    if (has_id) {
      report.mutable_leader()->set_id(++next_id_);
    } else {
      report.mutable_region()->clear_id();
    }
    if (absl::IsInvalidArgument(CheckReport(report, tree_))) return std::nullopt;
    return Wrong("CheckReport() must refuse this report with kInvalidArgument");
  }

  // Returns whether two states are of the same region, or have a key in common.
  static bool Concerns(const State& a, const State& b) {
    return a.report.region().id() == b.report.region().id() || (a.begin < b.end && b.begin < a.end);
  }

  // Adds a report to the tree of the scheduler, and compares the tree with a list.
  Result Learn(const State& state) {
    tree_.Set(state.report);
    std::erase_if(known_, [&](const State& known) { return Concerns(known, state); });
    known_.push_back(state);
    for (size_t key = 0; key < kKeys; ++key) {
      const auto owner = std::find_if(known_.begin(), known_.end(), [&](const State& known) {
        return known.begin <= key && key < known.end;
      });
      const std::string expected = owner == known_.end() ? "" : owner->report.SerializeAsString();
      const RegionReport* found = tree_.FindKey(std::string(1, kAllKeys[key]));
      if ((found == nullptr ? "" : found->SerializeAsString()) == expected) continue;
      return Wrong(Concat("afterwards, the scheduler has a wrong region for key ", kAllKeys[key]));
    }
    return std::nullopt;
  }

  std::vector<std::string>& done_;
  std::vector<State> regions_;  // as they are now, ordered by key
  std::vector<State> past_;     // all states so far
  std::vector<State> known_;    // what the scheduler has learned
  scheduler::RegionTree tree_;
  int event_ = 0;
  uint64_t next_id_ = 1;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

Result RunSeed(uint64_t seed) { return CheckSteps<Session, Program>(seed, AnyProgram()); }

}  // namespace region_reports

Task SchedulerReport() { return {.id = "3c-report", .run = region_reports::RunSeed}; }

}  // namespace tinykv::grading
