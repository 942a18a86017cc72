// Each case changes the evidence of a healthy cluster, and names all findings that must follow.
#include "database/doctor/judgement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <span>

#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/client/tls_failure.h"
#include "database/check_in/roster.h"

namespace tinykv::ctl {
namespace {

using control::Cause;
using control::Finding;
using control::ServerId;
using Ids = std::initializer_list<uint64_t>;

constexpr char kNoConnection[] = "db: failed to connect to all addresses; last error: ";

std::string AddressOfServer(ServerId server) {
  return Concat("db", server.id, server.is_scheduler ? ":2379" : ":20160");
}

// A Scene begins with three hosts. Each has a store and a member of the scheduler, and the first
// one leads both groups.
struct Scene : Evidence {
  Scene() {
    has_scheduler = true;
    replicas = 3;
    for (const bool is_scheduler : {false, true}) {
      ClusterStatus& group = is_scheduler ? members : cluster;
      group.regions.push_back({.region_id = 1, .store_id = 1, .committed = 100});
      metapb::Region& region = group.regions[0].region;
      region.set_id(1);
      for (const uint64_t id : {1, 2, 3}) region.add_peers()->set_store_id(id);
      for (const uint64_t id : {1, 2, 3}) {
        group.stores.push_back({.address = AddressOfServer({is_scheduler, id}), .store_id = id});
        kvrpcpb::PeerStatus& peer = *group.stores.back().status.add_peers();
        *peer.mutable_region() = region;
        peer.set_leader_store_id(1);
        peer.set_applied(100);
        carepb::Health& own = health[{is_scheduler, id}];
        own.mutable_server()->set_is_scheduler(is_scheduler);
        own.mutable_server()->set_id(id);
        own.set_awake_ms(600'000);
        own.set_checks_in(!is_scheduler);
        if (!is_scheduler) stores.emplace_back().set_id(id);
      }
    }
  }

  carepb::Health& Store(uint64_t id = 2) { return health[{false, id}]; }
  carepb::Health& Member(uint64_t id = 2) { return health[{true, id}]; }
  static void Leave(carepb::Resource& resource, uint64_t free) {
    resource.set_limit(1000);
    resource.set_free(free);
  }
  void Wait(carepb::Wait::Step step, uint64_t millis = 9000) {
    carepb::Wait& wait = *Store().add_waits();
    wait.set_step(step);
    wait.set_leader(1);
    wait.set_follower(3);
    wait.set_waited_ms(millis);
  }
  void Stall(uint64_t id) {
    carepb::Wait& wait = *Store(id).add_waits();
    wait.set_step(carepb::Wait::APPLY);
    wait.set_waited_ms(9000);
  }
  void FailJob(uint64_t id, bool is_remote) {
    kvrpcpb::Finding& finding = *Store(id).add_findings();
    finding.set_problem("cannot work");
    finding.set_is_remote(is_remote);
  }
  void Cut(uint64_t from, uint64_t to) {
    carepb::BrokenLink& link = *Store(from).add_broken_links();
    link.mutable_to()->set_id(to);
    link.set_broken_ms(9000);
  }
  // The command gets no answer from these servers, but the others may still hear them.
  static void Hide(ClusterStatus& group, Ids ids, TlsFailure tls = TlsFailure::kNone) {
    for (const uint64_t id : ids) {
      group.stores[id - 1].error = WithTlsFailure(Unavailable(kNoConnection, "refused"), tls);
      group.stores[id - 1].status.Clear();
      if (id == 1 && !group.regions.empty()) group.regions[0].store_id = 0;
    }
    if (ids.size() == 3) group.regions.clear();
  }
  void Kill(ClusterStatus& group, Ids ids) {
    Hide(group, ids);
    for (const uint64_t id : ids) health.erase({&group == &members, id});
  }
  void LoseScheduler() {
    scheduler_error = Unavailable("no scheduler answers");
    members.regions[0].store_id = 0;
    for (const uint64_t id : {1, 2, 3}) Store(id).set_scheduler_error("refused");
  }
  void SetZones(std::initializer_list<const char*> zones) {
    stores.resize(zones.size());
    for (size_t i = 0; i < zones.size(); ++i) stores[i].set_location(zones.begin()[i]);
  }

  // Lets a real roster judge the stores `silent`, after ten seconds. Until then, store 1 checks in,
  // and so does a changed copy of each of the silent ones.
  void Judge(Ids silent, const std::function<void(carepb::CheckInRequest&)>& change,
             uint64_t peers = 1) {
    control::Roster roster({}, Duration(0));
    const auto request_of = [](uint64_t id) {
      carepb::CheckInRequest request;
      request.set_store_id(id);
      request.set_address(AddressOfServer({false, id}));
      request.mutable_record()->set_count(7);
      return request;
    };
    for (const uint64_t id : silent) roster.CheckIn(request_of(id), Duration(0), 0);
    Duration now{0};
    while (now < std::chrono::seconds(10)) {
      now += std::chrono::seconds(1);
      roster.CheckIn(request_of(1), now, 0);
      for (const uint64_t id : silent) {
        carepb::CheckInRequest request = request_of(id);
        change(request);
        roster.CheckIn(request, now, 0);
      }
    }
    for (const uint64_t id : silent) {
      scheduler::StoreInfo info = {.peers = peers};
      info.record.set_id(id);
      info.record.set_address(AddressOfServer({false, id}));
      info.stats.set_store_id(id);
      *registrar.add_problems() = control::ProblemOf(roster.Judge(info, now).finding);
    }
  }
  void Silence(Ids ids, uint64_t peers = 1) {
    Kill(cluster, ids);
    Judge(
        ids,
        [](carepb::CheckInRequest& other) {
          other.set_store_id(1);
          other.clear_address();
        },
        peers);
  }
  void Replace(Ids ids, uint64_t peers = 1) {
    Kill(cluster, ids);
    Judge(
        ids, [](carepb::CheckInRequest& heir) { heir.set_store_id(heir.store_id() + 10); }, peers);
  }
  void StartOldCopies(Ids ids) {
    Kill(cluster, ids);
    for (const uint64_t id : ids) Tell(Cause::kOldCopy, id);
    registrar.set_newest_old_copy(*ids.begin());
  }
  void Fill(Ids ids, uint64_t free = 90) {
    for (const uint64_t id : ids) {
      Store(id).set_refuses_writes("full");
      Store(id).set_reserve_bytes(100);
      Leave(*Store(id).mutable_disk(), free);
    }
  }
  void Tell(Cause cause, uint64_t store) {
    *registrar.add_problems() =
        control::ProblemOf(control::MakeFinding(cause, {{.id = store}}, "text"));
  }

  // Returns the advice about a server, or with the id 0 that about the cluster.
  std::string Advice(ServerId server) const {
    std::string text;
    for (const Finding& one : DiagnoseCluster(*this).Findings()) {
      if (one.server == server) text += AdviceOn(one, *this) + "\n";
    }
    return text;
  }
  // Returns the ids of the stores that can stop alone, such as "13".
  std::string Stoppable() const {
    std::string ids;
    for (const uint64_t id : {1, 2, 3}) {
      if (ReasonsNotToStop(*this, {{.id = id}}).empty()) ids += Concat(id);
    }
    return ids;
  }
};

struct Case {
  std::vector<Cause> causes;
  void (*change)(Scene&);
};

using enum Cause;

// clang-format off
const Case kCasesOfServers[] = {
    {{}, [](Scene&) {}},
    {{kStopping}, [](Scene& s) { s.Store().set_is_stopping(true); }},
    {{kStopped}, [](Scene& s) { s.Store().set_stopped("damage"); }},
    {{kOutOfResources}, [](Scene& s) {
       s.Store().set_stopped("full");
       s.Store().set_is_out_of_resources(true);
     }},
    {{kDiskError}, [](Scene& s) { s.Store().set_disk_error("EIO"); s.FailJob(2, false); }},
    {{kHungDisk}, [](Scene& s) { s.Store().set_stall_ms(9000); s.Wait(carepb::Wait::APPLY); }},
    {{kFarSlowerDisk}, [](Scene& s) {
       s.Store().set_sync_ms(300);
       s.Store().set_usual_sync_ms(5);
     }},
    {{kSlowDisk}, [](Scene& s) { s.Store().set_sync_ms(600); }},
    {{kFullDisk}, [](Scene& s) { s.Store().set_refuses_writes("full"); }},
    {{kNoSpaceLeft}, [](Scene& s) {
       s.Store().set_refuses_writes("full");
       s.Store().set_refuses_deletions(true);
     }},
    {{kNoDescriptors}, [](Scene& s) {
       Scene::Leave(*s.Store().mutable_descriptors(), 0);
       Scene::Hide(s.cluster, {2});
       s.Store().set_scheduler_error("too many files");
       s.Wait(carepb::Wait::RECEIVE);
       for (const uint64_t id : {1, 2, 3}) s.FailJob(id, id != 2);
       for (const uint64_t id : {1, 3}) s.Cut(id, 2);
     }},
    {{kCutOff}, [](Scene& s) { s.Cut(1, 2); s.Cut(3, 2); s.Wait(carepb::Wait::RECEIVE); }},
    {{kCutOffByTls}, [](Scene& s) {
       s.Cut(1, 2);
       s.Store(1).mutable_broken_links(0)->set_fails_in_tls(true);
     }},
    {{kOldCopy}, [](Scene& s) { s.StartOldCopies({2}); }},
    {{kOldProgram}, [](Scene& s) { s.Kill(s.cluster, {2}); s.Tell(kOldProgram, 2); }},
    {{kReplaced}, [](Scene& s) { s.Replace({2}); }},
    {{kSilent}, [](Scene& s) { s.Silence({2}); s.FailJob(1, true); }},
    {{kSilent}, [](Scene& s) { s.Silence({2}, /*peers=*/0); }},
    {{kSilent}, [](Scene& s) {
       s.Kill(s.cluster, {3});
       s.cluster.stores.pop_back();
       s.stores.pop_back();
     }},
    {{kNoScheduler}, [](Scene& s) { s.Store().set_scheduler_error("no"); s.Tell(kSilent, 2); }},
    {{kNoScheduler}, [](Scene& s) { s.Store().set_cannot_begin_to_lead(true); }},
    {{kSuspended}, [](Scene& s) { s.Store().set_is_suspended(true); }},
    {{kUnheard}, [](Scene& s) { s.Tell(kSilent, 2); }},
    {{kNotApplying}, [](Scene& s) { s.Wait(carepb::Wait::APPLY); s.Wait(carepb::Wait::ACTOR); }},
    {{kStuckActor}, [](Scene& s) { s.Wait(carepb::Wait::ACTOR); }},
    {{kNotCommitting}, [](Scene& s) { s.Wait(carepb::Wait::COMMIT); }},
    {{kNotReceiving}, [](Scene& s) { s.Wait(carepb::Wait::RECEIVE); }},
    {{kNotReceiving}, [](Scene& s) { s.Wait(carepb::Wait::ANSWER); }},
    {{}, [](Scene& s) { s.Wait(carepb::Wait::SNAPSHOT); }},
    {{kNotReceiving}, [](Scene& s) { s.Wait(carepb::Wait::SNAPSHOT, 40'000); }},
    {{kOutOfReach}, [](Scene& s) { Scene::Hide(s.cluster, {2}); }},
    {{kNoAnswer}, [](Scene& s) { s.Kill(s.cluster, {2}); }},
    {{kBackground}, [](Scene& s) { s.FailJob(2, false); }},
    {{kRemoteJob}, [](Scene& s) { s.FailJob(2, true); }},
    {{kStoreClock}, [](Scene& s) {
       s.Judge({2}, [](carepb::CheckInRequest& store) { store.set_unix_ms(90'000); });
     }},
    {{kOddSetting}, [](Scene& s) {
       for (const uint64_t id : {1, 2, 3}) s.Store(id).add_settings()->set_name("limits.key_bytes");
       s.Store().mutable_settings(0)->set_value(1);
     }},
    {{kFewDescriptors}, [](Scene& s) { Scene::Leave(*s.Store().mutable_descriptors(), 90); }},
    {{kLittleSpace}, [](Scene& s) {
       Scene::Leave(*s.Store().mutable_disk(), 90);
       s.Store().set_reserve_bytes(10);
     }},
    {{kLittleMemory}, [](Scene& s) { Scene::Leave(*s.Store().mutable_memory(), 90); }},
    {{kOverloadedStore}, [](Scene& s) { s.Store().set_overload_wait_ms(300); }},
    {{kReplacedAndEmpty}, [](Scene& s) { s.Replace({2}, /*peers=*/0); }},
};

const Case kCasesOfScheduler[] = {
    {{kMemberLags}, [](Scene& s) { s.members.stores[1].status.mutable_peers(0)->set_applied(1); }},
    {{kMemberEmpty}, [](Scene& s) { s.members.stores[1].status.clear_peers(); }},
    {{kMemberSilent}, [](Scene& s) { s.Kill(s.members, {2}); }},
    {{kSchedulerClock}, [](Scene& s) { s.Member().set_clock_lead_ms(-90'000); }},
    {{kTimestampsAhead}, [](Scene& s) { s.Member(1).set_timestamp_lead_ms(3'600'000); }},
    {{kOverloadedScheduler}, [](Scene& s) { s.Member().set_overload_wait_ms(300); }},
    {{kFewStores}, [](Scene& s) {
       s.Member().set_stores_heard(2);
       s.Member().set_stores_heard_max(3);
     }},
    {{kFailsStores}, [](Scene& s) { s.Member().set_stores_unanswered(1); }},
    {{kFarFewerStores}, [](Scene& s) { s.Member().set_stores_heard_max(3); }},
    {{kNewScheduler}, [](Scene& s) { s.Tell(kNewScheduler, 0); }},
    {{kSchedulerLacksStores}, [](Scene& s) {
       s.scheduler_error = FailedPrecondition("it knows no store");
       s.FailJob(1, true);
     }},
    {{kSchedulerRefusesTls, kOutOfReach}, [](Scene& s) {
       s.LoseScheduler();
       Scene::Hide(s.members, {1}, TlsFailure::kServerHasNoTls);
     }},
    {{kSchedulerOutOfReach}, [](Scene& s) { s.scheduler_error = Unavailable("refused"); }},
    {{kSchedulerDisksLost, kMemberEmpty, kMemberEmpty}, [](Scene& s) {
       s.LoseScheduler();
       for (const int index : {1, 2}) s.members.stores[index].status.clear_peers();
     }},
    {{kSchedulerSick}, [](Scene& s) { s.LoseScheduler(); }},
    {{kSchedulerDown, kMemberSilent, kMemberSilent, kWaitsForScheduler}, [](Scene& s) {
       s.LoseScheduler();
       s.Kill(s.members, {2, 3});
       s.Kill(s.cluster, {3});
     }},
    {{kPartlyUnknown}, [](Scene& s) { s.later_error = Unavailable("too late"); }},
    {{kUnreported}, [](Scene& s) { s.registrar.set_unavailable_regions(1); }},
    {{kTwoMembers}, [](Scene& s) { s.members.regions[0].region.mutable_peers()->RemoveLast(); }},
    {{kUnfinishedRestore}, [](Scene& s) { s.has_unfinished_restore = true; }},
    {{kHold}, [](Scene& s) { s.blocking_hold = "a hold keeps old versions"; }},
    {{kLateBackup}, [](Scene& s) { s.late_backups["daily"] = "a backup is behind"; }},
    {{kFaultyBackup}, [](Scene& s) { s.faulty_backups["a file is corrupted"] = "copy it back"; }},
    {{kFormatLevel}, [](Scene& s) { s.registrar.mutable_level(); }},
    {{kFormatLevel}, [](Scene& s) {
       s.registrar.mutable_level();
       s.registrar.add_level_waits_for("store 2");
     }},
};

const Case kCasesOfRegions[] = {
    {{kNoStore}, [](Scene& s) { s.cluster = {}; s.lone_scheduler = "db1:2379"; }},
    {{kNoStore, kNoAnswer}, [](Scene& s) {
       static_cast<Evidence&>(s) = {};
       s.cluster.stores.push_back({.address = "db1:20160", .error = Unavailable("refused")});
     }},
    {{kNoStore, kOutOfReach, kOutOfReach, kOutOfReach},
     [](Scene& s) { Scene::Hide(s.cluster, {1, 2, 3}); }},
    {{kNoStore}, [](Scene& s) {
       s.Kill(s.cluster, {1, 2, 3});
       s.cluster = {};
       s.members.regions[0].store_id = 0;
     }},
    {{kNoMajority}, [](Scene& s) {
       for (const int index : {1, 2}) s.cluster.stores[index].status.clear_peers();
     }},
    {{kNoMajority, kSilent, kSilent}, [](Scene& s) { s.Silence({2, 3}); }},
    {{kNoMajority, kReplaced, kReplaced}, [](Scene& s) { s.Replace({2, 3}); }},
    {{kNoMajority, kNoAnswer, kNoAnswer}, [](Scene& s) {
       s.has_scheduler = false;
       s.Kill(s.cluster, {2, 3});
     }},
    {{kNoLeaderInReach, kOutOfReach}, [](Scene& s) { Scene::Hide(s.cluster, {1}); }},
    {{kSchedulerSick, kNoLeaderWithoutScheduler}, [](Scene& s) {
       s.LoseScheduler();
       s.cluster.regions[0].store_id = 0;
     }},
    {{kNoLeader}, [](Scene& s) { s.cluster.regions[0].store_id = 0; }},
    {{kUnservedRegions, kNotApplying}, [](Scene& s) {
       s.cluster.regions[0].store_id = 2;
       s.Wait(carepb::Wait::APPLY);
     }},
    {{kMissingKeys}, [](Scene& s) { s.cluster.regions[0].region.set_end_key("m"); }},
    {{kMissingKeys, kSilent}, [](Scene& s) {
       s.cluster.regions[0].region.set_end_key("m");
       s.Silence({2});
     }},
    {{kMissingKeys, kReplaced}, [](Scene& s) {
       s.cluster.regions[0].region.set_end_key("m");
       s.Replace({2});
     }},
    {{kLearnerLags}, [](Scene& s) {
       s.cluster.regions[0].region.mutable_peers(2)->set_is_learner(true);
     }},
    {{kMissingPeer}, [](Scene& s) { s.cluster.stores[1].status.clear_peers(); }},
    {{kFewCopies}, [](Scene& s) { s.replicas = 5; }},
    {{kTwoZones}, [](Scene& s) { s.SetZones({"a", "a", "b"}); }},
    {{kTwoZones}, [](Scene& s) { s.SetZones({"/a", "/a", "/b"}); }},
    {{kTwoZones}, [](Scene& s) { s.SetZones({"a", "a", ""}); }},
    {{kUnevenZones}, [](Scene& s) { s.SetZones({"a", "a", "b", "c"}); }},
    {{kUnevenZones}, [](Scene& s) { s.SetZones({"z/a", "z/a", "z/b", "z/c"}); }},
};
// clang-format on

TEST(Doctor, FindsEachRowOfTheTableAndNothingElse) {
  std::set<Cause> covered;
  using Cases = std::span<const Case>;
  for (const Cases cases :
       {Cases(kCasesOfServers), Cases(kCasesOfScheduler), Cases(kCasesOfRegions)}) {
    for (const Case& one : cases) {
      Scene scene;
      one.change(scene);
      std::vector<Cause> found;
      std::string text;
      for (const Finding& finding : DiagnoseCluster(scene).Findings()) {
        found.push_back(finding.cause);
        text += Concat(finding.problem, ": ", AdviceOn(finding, scene), "\n");
      }
      EXPECT_TRUE(std::ranges::is_permutation(found, one.causes))
          << "case " << &one - cases.data() << " of " << cases.size() << ":\n"
          << text;
      EXPECT_FALSE(Contains(text, "{")) << text;
      EXPECT_FALSE(Contains(text, "empty directory")) << text;
      covered.insert(found.begin(), found.end());
    }
  }
  for (int row = 0; row <= static_cast<int>(kUnevenZones); ++row)
    EXPECT_TRUE(covered.contains(Cause(row))) << control::RuleOf(Cause(row)).remedy;
}

TEST(Doctor, AdvisesNothingThatLosesDataWhileADiskMayOnlyBeUnmounted) {
  Scene scene;
  scene.Replace({2, 3});
  EXPECT_TRUE(Contains(scene.Advice({}), "look for their disks first"));
  for (const uint64_t id : {0, 2, 3}) {
    EXPECT_FALSE(Contains(scene.Advice({.id = id}), "recover stores"));
    EXPECT_FALSE(Contains(scene.Advice({.id = id}), "aside"));
  }
}

TEST(Doctor, OffersNoRecoveryIfTheServersThatMayHearAStoreHaveNotAnswered) {
  Scene scene;
  scene.Kill(scene.cluster, {2, 3});
  EXPECT_TRUE(Contains(scene.Advice({}), "recover stores 2 3"));
  scene.later_error = absl::DeadlineExceededError("too late");
  EXPECT_FALSE(Contains(scene.Advice({}), "recover"));
  EXPECT_TRUE(Contains(scene.Advice({}), "with a longer --deadline"));
}

TEST(Doctor, SuggestsNoRecoveryOfServersThatMayOnlyBeBusy) {
  const auto expect_doubt = [](const std::string& advice) {
    EXPECT_TRUE(Contains(advice, "may only be busy")) << advice;
    for (const char* harm : {"recover", "aside", "remove-peer", "directory dump"})
      EXPECT_FALSE(Contains(advice, harm)) << advice;
  };
  for (const absl::Status& slow :
       {DeadlineExceeded("db: no answer within 2 s"),
        Unavailable(kNoConnection, "connection attempt timed out before receiving SETTINGS frame"),
        Unavailable(kNoConnection, "Handshake read failed")}) {
    Scene one;
    one.Silence({2});
    one.Kill(one.members, {2});
    one.cluster.stores[1].error = one.members.stores[1].error = slow;
    for (const bool is_scheduler : {false, true}) expect_doubt(one.Advice({is_scheduler, 2}));
    Scene majority;
    majority.Silence({2, 3});
    majority.cluster.stores[2].error = slow;
    expect_doubt(majority.Advice({}));
    majority.has_scheduler = false;
    expect_doubt(majority.Advice({}));
    Scene scheduler;
    scheduler.LoseScheduler();
    scheduler.Kill(scheduler.members, {2, 3});
    scheduler.members.stores[2].error = slow;
    expect_doubt(scheduler.Advice({}));
  }
}

TEST(Doctor, OffersToReplaceAStoreOnlyIfItsRegionsHaveAMajorityElsewhere) {
  Scene scene;
  scene.Silence({2});
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}),
                       "aside, and start it again. Then run: tinykv-ctl store offline 2"));
  scene.Fill({1, 3});
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "aside"));
  scene.stores[1].set_state(metapb::Offline);
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "wait: it is offline"));

  for (const auto change : {
           +[](Scene& s) { s.Silence({3}); },
           +[](Scene& s) { s.cluster.stores[2].status.clear_peers(); },
           +[](Scene& s) { s.cluster.regions[0].committed = 5000; },
           +[](Scene& s) { s.cluster.regions[0].region.set_end_key("m"); },
       }) {
    Scene worse;
    worse.Silence({2});
    change(worse);
    EXPECT_TRUE(Contains(worse.Advice({.id = 2}), "keep what is left")) << worse.Advice({.id = 2});
  }
}

TEST(Doctor, OffersToReplaceAMemberOnlyIfTheOthersAreUpToDate) {
  Scene scene;
  scene.Kill(scene.members, {2});
  EXPECT_TRUE(Contains(scene.Advice({true, 2}), "aside"));
  EXPECT_TRUE(Contains(scene.Advice({true, 2}), "--address db1:2379 region remove-peer 1 2"));
  scene.members.stores[2].status.mutable_peers(0)->set_applied(1);
  for (const uint64_t id : {2, 3}) EXPECT_TRUE(Contains(scene.Advice({true, id}), "keep what"));
}

TEST(Doctor, DoesNotRepeatTheAdviceOfAnOlderSchedulerToReplaceAStore) {
  Scene scene;
  scene.Silence({2, 3});
  scene.registrar.mutable_problems(0)->set_remedy("start it with an empty directory");
  EXPECT_FALSE(Contains(scene.Advice({.id = 2}), "empty"));
}

TEST(Doctor, ContinuesWithTheNewestOldCopyOnlyIfNoOtherCopyRuns) {
  Scene scene;
  scene.StartOldCopies({2, 3});
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "keep what is left"));
  EXPECT_TRUE(Contains(scene.Advice({}), "recover stores 2 3"));
  Scene::Hide(scene.cluster, {1, 2, 3});
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "keep what is left")) << "store 1 still runs";
  scene.Silence({1});
  scene.Store(3).set_awake_ms(1000);  // The scheduler has heard it just before it ended.
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "truncate -s 0 CHECK-IN"));
  EXPECT_TRUE(Contains(scene.Advice({.id = 3}), "keep what is left"));
  scene.cluster.stores.push_back({.store_id = 4});  // An empty store would allow a recovery.
  EXPECT_FALSE(Contains(scene.Advice({}), "recover"));
}

TEST(Doctor, DoesNotAdviseFewerCopiesThanThereAreStores) {
  Scene scene;
  scene.cluster.regions[0].region.mutable_peers()->DeleteSubrange(1, 2);
  EXPECT_FALSE(Contains(scene.Advice({}), "config replicas"));
  scene.replicas = 5;
  EXPECT_TRUE(Contains(scene.Advice({}), "config replicas 3"));
}

TEST(Doctor, PutsASuspicionOfTlsBeforeTheUsualAdvice) {
  Scene scene;
  Scene::Hide(scene.cluster, {2}, TlsFailure::kSuspected);
  EXPECT_TRUE(Contains(scene.Advice({.id = 2}), "as admin.env does. Otherwise, run this command"));
  Scene::Hide(scene.cluster, {2}, TlsFailure::kWrongName);
  EXPECT_TRUE(scene.Advice({.id = 2}).ends_with("a certificate for this one\n"));
}

TEST(CanStop, AllowsAStopOnlyIfItMakesNothingWorse) {
  using Wait = carepb::Wait;
  // clang-format off
  const std::pair<const char*, void (*)(Scene&)> cases[] = {
      {"123", [](Scene&) {}},
      {"123", [](Scene& s) { s.Fill({1, 2, 3}); }},
      {"23", [](Scene& s) { s.Fill({2, 3}); }},
      {"3", [](Scene& s) { s.Fill({3}); }},
      // Only store 2 still takes the entries of the leader.
      {"3", [](Scene& s) { s.Fill({2}); s.Fill({3}, /*free=*/10); }},
      {"2", [](Scene& s) { s.Fill({1, 2, 3}); s.Wait(Wait::RECEIVE); }},
      {"3", [](Scene& s) { s.Fill({1, 2}); s.Silence({3}); }},
      {"12", [](Scene& s) {
         s.Cut(1, 2);
         s.Cut(2, 1);
         s.Wait(Wait::RECEIVE);
         s.cluster.stores[1].status.mutable_peers(0)->set_leader_store_id(0);
       }},
      {"2", [](Scene& s) {
         s.Cut(1, 2);
         s.Cut(2, 1);
         s.cluster.stores[0].status.mutable_peers(0)->set_first_index(50);
         for (const int i : {0, 2}) s.cluster.stores[i].status.mutable_peers(0)->set_last_index(99);
       }},
      // Store 2 may lose the large packets of all others.
      {"2", [](Scene& s) { s.Cut(1, 2); s.Wait(Wait::RECEIVE); }},
      {"23", [](Scene& s) { s.Silence({2, 3}); }},
      // Both may work beyond a partition.
      {"", [](Scene& s) { s.Kill(s.cluster, {2, 3}); }},
      {"23", [](Scene& s) { s.Store(2).set_stall_ms(9000); s.Silence({3}); }},
      {"23", [](Scene& s) { s.Stall(2); s.Stall(3); }},
      // Store 2 still stores the entries of the leader.
      {"3", [](Scene& s) { s.Stall(2); s.Silence({3}); }},
      {"23", [](Scene& s) { s.Stall(2); s.Silence({3}); s.cluster.regions[0].store_id = 0; }},
      {"3", [](Scene& s) { s.Store(2).set_scheduler_error("no"); s.Silence({3}); }},
      {"2", [](Scene& s) { s.LoseScheduler(); s.Store(2).set_stopped("damage"); }},
  };
  // clang-format on
  for (const auto& one : cases) {
    Scene scene;
    one.second(scene);
    EXPECT_EQ(scene.Stoppable(), one.first) << "case " << &one - cases;
  }
}

TEST(CanStop, DoesNotRelyOnAReplicaThatStandsStill) {
  Scene scene;
  scene.Wait(carepb::Wait::RECEIVE, 1000);
  EXPECT_TRUE(ReasonsNotToStop(scene, {{.id = 3}}).empty());
  scene.Wait(carepb::Wait::RECEIVE, 2000);
  EXPECT_EQ(ReasonsNotToStop(scene, {{.id = 3}}).size(), 1U);
  EXPECT_TRUE(ReasonsNotToStop(scene, {{.id = 2}}).empty());
}

TEST(CanStop, DoesNotRelyOnAReplicaThatWaitsForItsTurn) {
  Scene scene;
  scene.Wait(carepb::Wait::SNAPSHOT, 60'000);
  carepb::Wait& wait = *scene.Store(2).mutable_waits(0);
  wait.set_others_advance(true);
  wait.set_region(scene.cluster.regions.front().region_id + 1);
  EXPECT_TRUE(ReasonsNotToStop(scene, {{.id = 3}}).empty());
  wait.set_region(scene.cluster.regions.front().region_id);
  EXPECT_EQ(ReasonsNotToStop(scene, {{.id = 3}}).size(), 1U);
}

TEST(CanStop, RemembersAStallThatAHandoverHasEnded) {
  Scene scene;
  scene.Store(2).set_was_stalled(true);
  scene.Store(3).set_was_stalled(true);
  EXPECT_EQ(ReasonsNotToStop(scene, {{.id = 1}}).size(), 1U);
  EXPECT_TRUE(ReasonsNotToStop(scene, {{.id = 2}}).empty());
}

TEST(CanStop, AHostMeansAllItsServers) {
  const Scene scene;
  EXPECT_EQ(*FindServers(scene, "db1"), (std::set<ServerId>{{false, 1}, {true, 1}}));
  EXPECT_EQ(*FindServers(scene, "db1:2379"), (std::set<ServerId>{{true, 1}}));
  EXPECT_TRUE(absl::IsNotFound(FindServers(scene, "db").status()));
}

}  // namespace
}  // namespace tinykv::ctl
