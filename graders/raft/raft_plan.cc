#include "graders/raft/raft_plan.h"

#include <algorithm>
#include <ostream>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

constexpr uint32_t kFaultyMsMax = 12'000;
constexpr uint64_t kOriginMax = uint64_t{1} << 62;

// Generates true in `percent` percent of the plans. Shrinks to false.
rc::Gen<bool> Sometimes(int percent) {
  return gen::map(InRange<int>(0, 100), [percent](int drawn) { return drawn >= 100 - percent; });
}

std::string ExtrasOf(const RaftPlan& plan) {
  std::string text;
  if (plan.pre_vote) text += ", pre-vote";
  if (plan.check_quorum) text += ", check-quorum";
  if (plan.lease) text += ", lease";
  if (plan.fast_back_off) text += ", fast back-off";
  if (plan.commit_rides_along) text += ", commit index rides along";
  return text;
}

// Describes the limits that differ from the default.
std::string LimitsOf(const RaftPlan& plan) {
  const RaftPlan usual;
  std::string text;
  const auto add = [&text](const char* what, uint64_t limit, uint64_t usual_limit) {
    if (limit != usual_limit) text += Concat(text.empty() ? "" : ", ", what, ' ', limit);
  };
  add("appends in flight", plan.flow.in_flight_messages_max, usual.flow.in_flight_messages_max);
  add("bytes in flight", plan.flow.in_flight_bytes_max, usual.flow.in_flight_bytes_max);
  add("bytes of a message", plan.flow.message_bytes_max, usual.flow.message_bytes_max);
  add("bytes to apply", plan.apply_bytes_max, usual.apply_bytes_max);
  add("uncommitted bytes", plan.uncommitted_bytes_max, usual.uncommitted_bytes_max);
  add("waiting reads", plan.waiting_reads_max, usual.waiting_reads_max);
  add("ticks for a snapshot", plan.snapshot_ticks_max, usual.snapshot_ticks_max);
  return text;
}

// Generates `usual` in half of the plans, and `small` and `smallest` in a quarter each.
template <typename T>
rc::Gen<T> Usually(T usual, T small, T smallest) {
  return gen::element(usual, usual, small, smallest);
}

rc::Gen<raft::FlowLimits> AnyFlowLimits() {
  const raft::FlowLimits usual;
  return Build<raft::FlowLimits>(
      Set(&raft::FlowLimits::in_flight_messages_max,
          Usually<size_t>(usual.in_flight_messages_max, 3, 1)),
      Set(&raft::FlowLimits::in_flight_bytes_max,
          Usually<size_t>(usual.in_flight_bytes_max, 300, 1)),
      Set(&raft::FlowLimits::message_bytes_max, Usually<size_t>(usual.message_bytes_max, 300, 1)));
}

rc::Gen<RaftPlan> AnyPlanWithoutFeatures(const RaftPlanKind& kind) {
  const RaftPlan usual;
  return Build<RaftPlan>(
      Set(&RaftPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&RaftPlan::members, gen::weightedElement<uint64_t>({{6, 3}, {4, 5}, {1, 2}, {1, 4}})),
      Set(&RaftPlan::pre_vote, Sometimes(30)), Set(&RaftPlan::check_quorum, Sometimes(30)),
      Set(&RaftPlan::lease, Sometimes(50)), Set(&RaftPlan::fast_back_off, Sometimes(50)),
      Set(&RaftPlan::commit_rides_along, Sometimes(50)), Set(&RaftPlan::flow, AnyFlowLimits()),
      Set(&RaftPlan::apply_bytes_max, Usually<size_t>(usual.apply_bytes_max, 300, 1)),
      Set(&RaftPlan::uncommitted_bytes_max, Usually<size_t>(usual.uncommitted_bytes_max, 1000, 1)),
      Set(&RaftPlan::waiting_reads_max, Usually<size_t>(usual.waiting_reads_max, 5, 1)),
      Set(&RaftPlan::snapshot_ticks_max, Usually<uint32_t>(usual.snapshot_ticks_max, 10, 2)),
      Set(&RaftPlan::drift_percent, gen::element<uint32_t>(0, 0, 5, 10)),
      Set(&RaftPlan::calm_links, kind.bad_links
                                     ? gen::map(Sometimes(75), [](bool bad) { return !bad; })
                                     : gen::just(true)),
      Set(&RaftPlan::ready_ms_max, gen::element<uint32_t>(0, 0, 5, 200)),
      Set(&RaftPlan::write_ms_max, gen::element<uint32_t>(0, 5, 50, 400)),
      Set(&RaftPlan::propose_every_ms, gen::element<uint32_t>(50, 20, 200, 1000)),
      Set(&RaftPlan::batch_max, gen::element<uint32_t>(1, 1, 3, 10)),
      Set(&RaftPlan::entry_bytes_max, gen::element<uint32_t>(0, 0, 100, 1000)),
      Set(&RaftPlan::read_every_ms, gen::element<uint32_t>(0, 70, 300)),
      Set(&RaftPlan::compact_every, gen::element<uint32_t>(0, 0, 3, 20)),
      Set(&RaftPlan::change_every_ms, gen::element<uint32_t>(0, 0, 0, 300, 2000)),
      Set(&RaftPlan::faulty_ms, InRange<uint32_t>(1000, kFaultyMsMax)),
      Set(&RaftPlan::faults, AnyWorldFaults({.crashes = kind.crashes,
                                             .partitions = kind.partitions,
                                             .promises = kind.crashes,
                                             .leaders = true},
                                            kFaultyMsMax)),
      Set(&RaftPlan::index_origin, AnyOrigin(50, kOriginMax)),
      Set(&RaftPlan::term_origin, AnyOrigin(8, kOriginMax)),
      // Longer timeouts would leave too few elections in a run.
      Set(&RaftPlan::election_ticks, Any({.low = 10, .high = 14, .usual = 10})),
      Set(&RaftPlan::heartbeat_ticks, Any({.low = 1, .high = 3, .usual = 1, .rare = 2})));
}

}  // namespace

sim::LinkOptions LinksOf(const RaftPlan& plan) {
  sim::LinkOptions links{.delay_min = std::chrono::milliseconds(1),
                         .delay_max = std::chrono::milliseconds(10)};
  if (plan.calm_links) return links;
  Random random(plan.seed ^ 0x11);
  return sim::LinkOptions::Draw(random);
}

rc::Gen<RaftPlan> AnyRaftPlan(const RaftPlanKind& kind) {
  rc::Gen<RaftPlan> plans = AnyPlanWithoutFeatures(kind);
  if (!kind.features) return plans;
  return gen::apply(
      [](RaftPlan plan, uint32_t transfer_every_ms, uint32_t change_every_ms) {
        plan.transfer_every_ms = transfer_every_ms;
        plan.change_every_ms = change_every_ms;
        return plan;
      },
      std::move(plans), gen::element<uint32_t>(0, 300, 700, 2000),
      gen::element<uint32_t>(0, 50, 300, 2000));
}

std::ostream& operator<<(std::ostream& out, const RaftPlan& plan) {
  out << Counted(plan.members, "member") << ExtrasOf(plan) << '\n';
  if (plan.index_origin > 0 || plan.term_origin > 0) {
    out << "indexes begin " << plan.index_origin << " higher than usual, and terms "
        << plan.term_origin << " higher\n";
  }
  if (plan.election_ticks != RaftPlan().election_ticks || plan.heartbeat_ticks > 1) {
    out << "election_ticks is " << plan.election_ticks << ", and heartbeat_ticks is "
        << plan.heartbeat_ticks << '\n';
  }
  if (plan.drift_percent > 0) {
    out << "clocks run up to " << plan.drift_percent << " % too fast or too slow\n";
  }
  if (const std::string limits = LimitsOf(plan); !limits.empty()) {
    out << "small limits: " << limits << '\n';
  }
  out << "links: " << ToString(LinksOf(plan)) << '\n';
  if (plan.ready_ms_max > 0) {
    out << "a member takes a Ready up to " << plan.ready_ms_max << " ms after an input\n";
  }
  if (plan.write_ms_max > 0) {
    out << "a write to a disk takes up to " << plan.write_ms_max << " ms\n";
  }
  if (plan.propose_every_ms > 0) {
    out << "every " << plan.propose_every_ms * plan.batch_max
        << " ms: the leader is asked to append ";
    out << (plan.batch_max == 1 ? "an entry" : Concat("1 to ", plan.batch_max, " entries"));
    if (plan.entry_bytes_max > 0) out << " of up to " << plan.entry_bytes_max << " bytes";
    out << '\n';
  }
  if (plan.read_every_ms > 0) {
    out << "every " << plan.read_every_ms << " ms: every member is asked for a read\n";
  }
  if (plan.compact_every > 0) {
    out << "logs are compacted every " << plan.compact_every << " entries\n";
  }
  if (plan.change_every_ms > 0) {
    out << "every " << plan.change_every_ms << " ms: a member leaves the group or joins it again\n";
  }
  if (plan.transfer_every_ms > 0) {
    out << "every " << plan.transfer_every_ms
        << " ms: a member is asked to make another one the leader\n";
  }
  PrintFaults(out, plan.faults, plan.members, plan.faulty_ms, "member");
  return out << "at " << plan.faulty_ms << " ms: all faults are repaired\n";
}

}  // namespace tinykv::grading
