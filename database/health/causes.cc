#include "database/health/causes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "common/base/strings.h"

namespace tinykv::control {
namespace {

// The table needs these short names.
namespace table {

using enum Cause;
using enum Level;
using enum Link;

constexpr char kRepairDisk[] = "repair its disk{or_offline}";
constexpr char kFreeSpace[] =
    "free other space on its disk, or restart it with a lower --raft.disk-reserve{or_delete}";
constexpr char kRaiseLimit[] =
    "close idle clients, or raise its limit: ulimit -n, or LimitNOFILE in systemd";
constexpr char kRestartStalled[] =
    "check whether its disk hangs, and read its log. If that shows no cause, restart it";
constexpr char kHearStores[] = "if this lasts, repair the network between them";
constexpr char kSchedulerFirst[] =
    "repair the scheduler first, because a store that starts waits for it";

constexpr Rule kRules[] = {
    {kStopping, "stopping", kProblem, State::kStopping, kRoot, "start it again"},
    {kStopped, "stopped", kProblem, State::kStopped, kRoot, "read its log",
     "If its data is damaged"},
    {kOutOfResources, "stopped", kProblem, State::kStopped, kRoot,
     "free disk space or file descriptors; it then opens again by itself"},
    {kDiskError, "disk_error", kProblem, State::kFailing, kRoot, kRepairDisk},
    {kHungDisk, "slow_disk", kProblem, State::kStalled, kRoot, kRepairDisk},
    {kFarSlowerDisk, "slow_disk", kProblem, State::kDegraded, kRoot, kRepairDisk},
    // If all disks are about as slow, another leader would be no better.
    {kSlowDisk, "slow_disk", kProblem, State::kServing, kRoot, kRepairDisk},
    {kFullDisk, "full_disk", kProblem, State::kImpaired, kRoot, kFreeSpace},
    {kNoSpaceLeft, "full_disk", kProblem, State::kFailing, kRoot, kFreeSpace},
    {kNoDescriptors, "no_descriptors", kProblem, State::kImpaired, kRoot, kRaiseLimit},
    // A single cut link leaves both servers useful. So can-stop looks at the links itself.
    {kCutOff, "cut_off", kProblem, State::kServing, kRoot,
     "repair the network or open the firewall. If the address is wrong, restart the server that "
     "cannot be reached with the right --cluster.address"},
    {kCutOffByTls, "cut_off", kProblem, State::kServing, kRoot,
     "let all servers use TLS or none, and give each one a certificate that names its address"},
    {kOldCopy, "old_copy", kProblem, State::kStopped, kRoot, "start it with its current directory",
     "If that is lost"},
    {kOldProgram, "old_program", kProblem, State::kStopped, kRoot, "upgrade its program"},
    {kReplaced, "replaced", kProblem, State::kReplaced, kRoot,
     "check whether a disk is missing on that machine, for example because it is not mounted. If "
     "so, stop store {detail}, and start the server with that disk. If the disk is lost, wait: "
     "each region that has a majority gets a new copy"},
    {kSilent, "silent", kProblem, State::kSilent, kRoot,
     "start it. If it runs, check its network, and whether its disk hangs",
     "If its data is lost or damaged"},

    {kNoScheduler, "no_scheduler", kProblem, State::kWaiting, kEffect,
     "solve the problems of the scheduler. If it has none, repair the network between them, or "
     "correct cluster.scheduler or the settings of TLS"},
    {kSuspended, "suspended", kProblem, State::kWaiting, kEffect,
     "wait some seconds, and start the other stores"},
    {kUnheard, "silent", kProblem, State::kWaiting, kEffect,
     "other servers have just heard it. If this lasts, repair the network between it and the "
     "scheduler, or read its log"},
    {kNotApplying, "stalled", kProblem, State::kStalled, kEffect, kRestartStalled},
    {kStuckActor, "stalled", kProblem, State::kStalled, kEffect, kRestartStalled},
    {kNotCommitting, "stalled", kProblem, State::kStalled, kEffect,
     "check that large packets (the MTU) pass between it and {detail}, and read the logs of both"},
    // A leader never repeats entries that a member has acknowledged.
    {kMemberLags, "lag", kProblem, State::kLagging, kEffect,
     "wait some seconds. If this lasts, check that large packets (the MTU) reach it",
     "If it was started from an old copy"},
    {kNotReceiving, "stalled", kProblem, State::kLagging, kEffect,
     "check that large packets (the MTU) pass between it and {detail}, and read the logs of both. "
     "Stop no other server until tinykv-ctl can-stop allows it"},
    {kOutOfReach, "unknown", kProblem, State::kUnknown, kEffect,
     "run this command again. If this lasts, check the network from this machine to {detail}"},
    {kMemberEmpty, "silent", kProblem, State::kWaiting, kEffect,
     "it runs, but has no data yet, so wait or read its log", "If this lasts"},
    {kMemberSilent, "silent", kProblem, State::kSilent, kEffect, "start it", "If its data is lost"},
    {kWaitsForScheduler, "silent", kProblem, State::kSilent, kEffect, kSchedulerFirst},
    {kNoAnswer, "silent", kProblem, State::kSilent, kEffect, "start it, or read its log{detail}"},

    // A background job has its own advice (common/base/monitor.h).
    {kBackground, "background", kProblem, State::kServing, kApart, "{detail}"},
    {kRemoteJob, "background", kProblem, State::kServing, kApart, "{detail}"},
    {kStoreClock, "wrong_clock", kProblem, State::kServing, kApart,
     "run on its machine: timedatectl set-ntp true"},
    {kSchedulerClock, "wrong_clock", kProblem, State::kImpaired, kApart,
     "run on its machine: timedatectl set-ntp true; then restart the scheduler"},
    {kTimestampsAhead, "timestamps_ahead", kNote, State::kServing, kApart,
     "nothing is needed. Timestamps never go back, but they run 1 % slower until the date has "
     "caught up. Until then, give --at a timestamp instead of a date"},
    {kOddSetting, "odd_setting", kNote, State::kServing, kApart,
     "restart it with the value of the others, unless you are changing them all"},
    {kFailsStores, "few_stores", kNote, State::kImpaired, kApart, kHearStores},
    {kFewStores, "few_stores", kNote, State::kDegraded, kApart, kHearStores},
    {kFarFewerStores, "few_stores", kNote, State::kImpaired, kApart, kHearStores},
    {kFewDescriptors, "few_descriptors", kNote, State::kServing, kApart, kRaiseLimit},
    {kLittleSpace, "little_space", kNote, State::kServing, kApart,
     "free or add space before it falls below raft.disk_reserve"},
    {kLittleMemory, "little_memory", kNote, State::kServing, kApart,
     "give it more memory, or restart it with a lower --memory-bytes"},
    // Another leader would get the same load, so an overloaded server keeps its leaderships.
    {kOverloadedStore, "overloaded", kNote, State::kServing, kApart,
     "no data is at risk. Send fewer requests, add stores, or give it more processors or a faster "
     "disk. The dashboard shows its busiest regions and keys"},
    {kOverloadedScheduler, "overloaded", kNote, State::kServing, kApart,
     "give it more processors, or let the threads of each program share one client, which then "
     "asks for their timestamps together. More members of the scheduler do not help"},
    {kReplacedAndEmpty, "replaced", kNote, State::kReplaced, kApart,
     "wait until all regions have their copies, and the scheduler removes it{or_offline}"},

    {kNewScheduler, "new_scheduler", kProblem, State::kServing, kRoot,
     "run: tinykv-ctl recover scheduler"},
    {kSchedulerLacksStores, "new_scheduler", kOutage, State::kServing, kRoot,
     "start it with its own directory. If its data is lost, run: tinykv-ctl recover scheduler"},
    {kSchedulerRefusesTls, "scheduler_down", kOutage, State::kServing, kRoot,
     "TLS fails with some of its members; see the other findings"},
    {kSchedulerOutOfReach, "scheduler_down", kOutage, State::kServing, kRoot,
     "the cause is unknown, because a store has just reached it. Run this command again. If this "
     "lasts, check the network from this machine to the scheduler"},
    {kSchedulerDisksLost, "scheduler_down", kOutage, State::kServing, kRoot,
     "most of its members have no data. Look for their disks. If these are lost, see \"Rebuilding "
     "the scheduler\" in docs/operate/recovery.md"},
    {kSchedulerSick, "scheduler_down", kOutage, State::kServing, kRoot,
     "most of its members run. Solve their problems, or read their logs"},
    {kSchedulerDown, "scheduler_down", kOutage, State::kServing, kRoot,
     "start it, or repair its network. If its data is lost, run: tinykv-ctl recover scheduler"},
    {kPartlyUnknown, "unknown", kProblem, State::kServing, kApart,
     "run this command again, with a longer --deadline"},
    {kUnreported, "unknown", kProblem, State::kServing, kApart,
     "wait some seconds. If this lasts, read the logs of the stores, which report their regions"},
    {kTwoMembers, "two_members", kNote, State::kServing, kApart,
     "add a third; see \"Adding and removing servers\" in docs/operate/running.md"},
    {kUnfinishedRestore, "unfinished_restore", kProblem, State::kServing, kApart,
     "if the command no longer runs, repeat it with --resume. To accept the data as it is, run: "
     "tinykv-ctl gc release unfinished-restore"},
    {kHold, "hold", kNote, State::kServing, kApart,
     "if it is not needed, run: tinykv-ctl gc release NAME"},
    {kLateBackup, "late_backup", kProblem, State::kServing, kApart,
     "start backup --follow again, or read its messages; it may still be making a full backup. If "
     "you have ended it for good, run: tinykv-ctl gc release {detail}"},
    {kFaultyBackup, "faulty_backup", kProblem, State::kServing, kApart, "{detail}"},
    {kFormatLevel, "format_level", kNote, State::kServing, kApart, "{detail}"},

    {kNoStore, "no_stores", kOutage, State::kServing, kApart, "{detail}"},
    {kNoMajority, "no_majority", kOutage, State::kServing, kApart,
     "start or repair these stores; see the other findings{detail}"},
    {kNoLeaderInReach, "no_leader", kOutage, State::kServing, kApart, "see the other findings"},
    {kNoLeaderWithoutScheduler, "no_leader", kOutage, State::kServing, kApart, kSchedulerFirst},
    {kNoLeader, "no_leader", kOutage, State::kServing, kApart,
     "wait some seconds; then check the network between the stores"},
    {kUnservedRegions, "unserved", kOutage, State::kServing, kApart,
     "solve the problems of the stores"},
    {kMissingKeys, "missing_keys", kOutage, State::kServing, kApart,
     "start or repair the other stores{detail}"},
    {kLearnerLags, "few_copies", kProblem, State::kServing, kApart,
     "wait. If this lasts, check the network and the disk there, or run: tinykv-ctl region "
     "remove-peer REGION STORE"},
    {kMissingPeer, "few_copies", kProblem, State::kServing, kApart,
     "stop no other store until tinykv-ctl can-stop allows it"},
    {kFewCopies, "few_copies", kProblem, State::kServing, kApart, "{detail}"},
    {kTwoZones, "zones", kNote, State::kServing, kApart, "add a store in a third {detail}"},
    {kUnevenZones, "zones", kNote, State::kServing, kApart,
     "wait while the scheduler moves peers, or add {detail}s"},
};

constexpr bool IsInOrder() {
  size_t next = 0;
  for (const Rule& rule : kRules) {
    if (static_cast<size_t>(rule.cause) != next++) return false;
  }
  return kRules[next - 1].cause == kUnevenZones;
}
static_assert(IsInOrder());

}  // namespace table

std::string WaysToDeleteKeys(const Subject& subject) {
  if (subject.server.is_scheduler) return "";
  return Concat(subject.checks_in ? ". Or add stores; regions move there by themselves" : "",
                ". Or delete keys that you do not need. If you need no old versions either, then "
                "run: tinykv-ctl gc run --before 1s",
                subject.checks_in ? ", and: tinykv-ctl compact" : "");
}

}  // namespace

std::string ServerId::Name() const {
  return id == 0 ? "" : Concat(is_scheduler ? "scheduler " : "store ", id);
}

std::string_view NameOf(State state) {
  constexpr std::string_view kNames[] = {"serving",  "degraded", "lagging", "impaired",
                                         "unknown",  "waiting",  "failing", "stalled",
                                         "stopping", "stopped",  "silent",  "replaced"};
  static_assert(std::size(kNames) == static_cast<size_t>(State::kReplaced) + 1);
  return kNames[static_cast<size_t>(state)];
}

bool CanServe(State state) { return state < State::kUnknown; }

bool IsReadyIn(State state) { return CanServe(state) && state != State::kLagging; }

int RankOf(State state) { return static_cast<int>(std::min(state, State::kUnknown)); }

const Rule& RuleOf(Cause cause) { return table::kRules[static_cast<size_t>(cause)]; }

std::string Finding::Advice(std::string_view way_out) const {
  return rule().loss.empty() ? remedy : Concat(remedy, ". ", rule().loss, ", ", way_out);
}

Finding MakeFinding(Cause cause, const Subject& subject, std::string problem,
                    std::string_view detail) {
  const std::string offline = Concat(", or run: tinykv-ctl store offline ", subject.server.id);
  const Rule& rule = RuleOf(cause);
  std::string remedy = absl::StrReplaceAll(
      std::string(rule.remedy),
      {{"{detail}", std::string(detail)},
       {"{or_offline}", subject.checks_in && !subject.is_offline ? offline : ""},
       {"{or_delete}", WaysToDeleteKeys(subject)}});
  return {cause, rule.level, subject.server, std::move(problem), std::move(remedy)};
}

carepb::Problem ProblemOf(const Finding& finding) {
  carepb::Problem problem;
  problem.set_store_id(finding.server.id);
  problem.set_text(finding.problem);
  problem.set_remedy(finding.Advice());
  problem.set_cause(std::string(finding.rule().name));
  problem.set_is_note(finding.is_note());
  return problem;
}

Finding FindingOf(const carepb::Problem& problem) {
  const Level level = problem.is_note() ? Level::kNote : Level::kProblem;
  const auto* const row = std::ranges::find_if(table::kRules, [&](const Rule& one) {
    return one.name == problem.cause() && one.level == level;
  });
  const Rule& rule = row == std::end(table::kRules) ? RuleOf(Cause::kBackground) : *row;
  // The advice for a loss must be the receiver's. An older scheduler's may destroy the last copy.
  return {rule.cause,
          level,
          {.id = problem.store_id()},
          problem.text(),
          rule.loss.empty() ? problem.remedy() : std::string(rule.remedy)};
}

}  // namespace tinykv::control
