// Each finding about a cluster has a cause, and one table (causes.cc) says what follows from it:
// the state of the server, how bad the finding is, and what an operator should do. Leaderships,
// /readyz, `tinykv-ctl doctor`, `can-stop`, the dashboard and the alerts all use this table.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "proto/carepb.pb.h"

namespace tinykv::control {

// ServerId tells the stores and the members of the scheduler apart. They may have equal numbers.
struct ServerId {
  static ServerId Of(const carepb::Server& server) { return {server.is_scheduler(), server.id()}; }
  // Returns a text such as "store 4" or "scheduler 2". It is empty for the id 0.
  std::string Name() const;
  auto operator<=>(const ServerId&) const = default;

  bool is_scheduler = false;
  uint64_t id = 0;
};

// A server with several findings has the latest of their states.
enum class State {
  kServing,
  kDegraded,  // It serves all requests, but worse than the others would.
  kLagging,   // Some of its replicas get no entries.
  kImpaired,  // It refuses some requests, or must not lead.
  // In the following states, a server cannot serve.
  kUnknown,
  kWaiting,
  kFailing,
  kStalled,
  kStopping,
  kStopped,
  kSilent,
  kReplaced,
};

std::string_view NameOf(State state);
bool CanServe(State state);
bool IsReadyIn(State state);
// A leader hands over to a follower with a lower rank, and never to one with the same rank.
int RankOf(State state);

// The table has one row for each of these, in this order.
enum class Cause {
  // The roots of a server's problems.
  kStopping,
  kStopped,
  kOutOfResources,
  kDiskError,
  kHungDisk,
  kFarSlowerDisk,
  kSlowDisk,
  kFullDisk,
  kNoSpaceLeft,
  kNoDescriptors,
  kCutOff,
  kCutOffByTls,
  kOldCopy,
  kOldProgram,
  kReplaced,
  kSilent,
  // Effects on a server. An earlier one explains a later one.
  kNoScheduler,
  kSuspended,
  kUnheard,
  kNotApplying,
  kStuckActor,
  kNotCommitting,
  kMemberLags,
  kNotReceiving,
  kOutOfReach,
  kMemberEmpty,
  kMemberSilent,
  kWaitsForScheduler,
  kNoAnswer,
  // Other findings about a server.
  kBackground,
  kRemoteJob,
  kStoreClock,
  kSchedulerClock,
  kTimestampsAhead,
  kOddSetting,
  kFailsStores,
  kFewStores,
  kFarFewerStores,
  kFewDescriptors,
  kLittleSpace,
  kLittleMemory,
  kOverloadedStore,
  kOverloadedScheduler,
  kReplacedAndEmpty,
  // Findings about the scheduler as a whole.
  kNewScheduler,
  kSchedulerLacksStores,
  kSchedulerRefusesTls,
  kSchedulerOutOfReach,
  kSchedulerDisksLost,
  kSchedulerSick,
  kSchedulerDown,
  kPartlyUnknown,
  kUnreported,
  kTwoMembers,
  kUnfinishedRestore,
  kHold,
  kLateBackup,
  kFaultyBackup,
  kFormatLevel,
  // Findings about regions.
  kNoStore,
  kNoMajority,
  kNoLeaderInReach,
  kNoLeaderWithoutScheduler,
  kNoLeader,
  kUnservedRegions,
  kMissingKeys,
  kLearnerLags,
  kMissingPeer,
  kFewCopies,
  kTwoZones,
  kUnevenZones,
};

enum class Level { kOutage, kProblem, kNote };

// Link says how a problem relates to the other problems of the same server.
enum class Link {
  kRoot,    // It explains the effects.
  kEffect,  // It is reported only if nothing explains it.
  kApart,
};

struct Rule {
  Cause cause;
  std::string_view name;  // for scripts and alerts; several rows may share it
  Level level;
  State state;
  Link link;
  std::string_view remedy;  // may have the placeholders of MakeFinding()
  // In this case, such as "If its data is lost", the remedy cannot help. Only the whole cluster
  // shows whether the server can be replaced then, so no remedy offers that.
  std::string_view loss = {};
};

const Rule& RuleOf(Cause cause);

// Subject is the server that a finding is about. Some advice depends on its role.
struct Subject {
  static Subject Of(const carepb::Health& health) {
    return {ServerId::Of(health.server()), health.checks_in(), health.is_offline()};
  }

  ServerId server = {};     // Its id is 0 unless the finding is about one server.
  bool checks_in = false;   // It is a store with a scheduler.
  bool is_offline = false;  // An operator has told it to leave the cluster.
};

struct Finding {
  const Rule& rule() const { return RuleOf(cause); }
  bool is_outage() const { return level == Level::kOutage; }
  bool is_note() const { return level == Level::kNote; }
  // Returns the remedy. If the rule names a loss, `way_out` follows as the advice for that case.
  std::string Advice(std::string_view way_out = "ask tinykv-ctl doctor") const;

  Cause cause = Cause::kBackground;
  Level level = Level::kProblem;
  ServerId server = {};
  std::string problem = {};
  std::string remedy = {};
  ServerId other = {};    // A problem of this server explains the finding, too.
  bool may_pass = false;  // Each split or election causes it for a moment.
};

// Takes the level and the remedy from the table. `detail` replaces the placeholder {detail}.
Finding MakeFinding(Cause cause, const Subject& subject, std::string problem,
                    std::string_view detail = {});

// The leading scheduler sends its findings as problems. It may be older or newer than the receiver.
carepb::Problem ProblemOf(const Finding& finding);
Finding FindingOf(const carepb::Problem& problem);

}  // namespace tinykv::control
