// This is the part of task 2b-calm that runs a single Peer, among members that are plain RaftCores.
// Before each turn, a copy of the peer's core tells what the peer must append, answer and send.
#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "graders/cluster/store_process.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace kv_peer {

// The handler of the first admin command refuses to propose it. The second one moves boundaries.
constexpr auto kRefusedCommand = static_cast<raft_cmdpb::AdminCmdType>(78);
constexpr auto kMovingCommand = static_cast<raft_cmdpb::AdminCmdType>(79);

// Outbox collects the Raft messages that the peer sends.
struct Outbox final : Transport {
  absl::Status Send(StoreId, std::string bytes) override {
    raft_serverpb::RaftMessage message;
    message.ParseFromString(bytes);
    sent.push_back(raft::FromWire(message.message()));
    return absl::OkStatus();
  }
  void Transfer(StoreId, std::unique_ptr<ChunkSource>, TransferDone) override {}
  void SetReceiver(Receiver) override {}
  void SetAcceptor(Acceptor) override {}

  std::vector<raft::Message> sent;
};

// Proposal is a command that the peer has got.
struct Proposal {
  std::string data = {};
  bool moves_boundaries = false;
  uint64_t accepted_tick = 0;
  std::optional<uint64_t> appended_tick = {};
  // A finding about the command names the functions that ran before one of these points.
  RunPoint accepted_at = {};
  RunPoint appended_at = {};
  RunPoint answered_at = {};
  std::optional<absl::Status> answer = {};
};

class Session {
 public:
  explicit Session(RandomSteps& steps) : steps_(steps), bench_(1, handlers_) {}

  Result Run() {
    Start();
    while (!found_ && steps_.Next()) {
      enum Action { kAccept, kTurn, kTick, kCampaignAny, kCampaign, kExchange };
      switch (steps_.DrawWeighted<Action>({{kAccept, 5},
                                           {kTurn, 3},
                                           {kTick, 2},
                                           {kCampaignAny, 1},
                                           {kCampaign, 2},
                                           {kExchange, 3}})) {
        case kAccept:
          Accept();
          break;
        case kTurn:
          steps_.Say("the peer takes a turn");
          Turn();
          break;
        case kTick:
          Tick();
          break;
        case kCampaignAny:
          Campaign(steps_.Below(others_.size() + 1));
          break;
        case kCampaign:
          Campaign(0);
          break;
        case kExchange:
          Exchange();
          break;
      }
    }
    return found_;
  }

 private:
  const raft::RaftCore& core() const { return peer_->core(); }
  bool leads() const { return core().role() == raft::Role::kLeader; }
  void Fail(const Promise& promise, const std::string& sentence) {
    if (!found_) found_ = Wrong(promise, sentence);
  }

  void DrawOptions() {
    options_.request_timeout_ticks = steps_.Draw({.low = 1, .high = 50, .usual = 6});
    options_.raft.pre_vote = steps_.OneIn(2);
    options_.raft.check_quorum = steps_.OneIn(3);
    if (options_.raft.check_quorum) options_.raft.lease = {.tick_interval = options_.tick_interval};
    options_.raft.commit_rides_along = steps_.OneIn(2);
    if (steps_.OneIn(3)) options_.raft.flow.message_bytes_max = 1 + steps_.Below(200);
    if (steps_.OneIn(3)) options_.raft.uncommitted_bytes_max = 1 + steps_.Below(500);
    handlers_[kRefusedCommand].propose = [](const auto&...) { return FailedPrecondition("no"); };
    handlers_[kMovingCommand].propose = [](const auto&...) { return absl::OkStatus(); };
    handlers_[kMovingCommand].moves_boundaries = true;
  }

  void Start() {
    DrawOptions();
    region_ = steps_.Region(steps_.Count({.low = 1, .high = 7, .usual = 4}));
    region_.set_end_key("m");
    const raft::EntryId first{.index = steps_.Origin() + 5, .term = steps_.Origin() + 5};
    raft::StoredState stored = raft::Bootstrapped(raftstore::MembersOf(region_));
    stored.hard_state = {.term = first.term, .commit = first.index};
    stored.last_included = first;
    stored.applied = first.index;
    steps_.Say(Concat("the peer is the first one of ", DescribeRegion(region_),
                      "; its log begins after entry ", raft::ToString(first)));
    for (int i = 1; i < region_.peers_size(); ++i) {
      raft::RaftOptions options = options_.raft;
      options.id = region_.peers(i).id();
      others_.try_emplace(options.id, options, stored);
    }
    TKV_CHECK(bench_.Open().ok());
    bench_.Start({}, {.applied = [](const auto&) {}, .failed = [](const auto&) {}});
    snapshots_.emplace(bench_.kv(), bench_.options(), kSnapshotFolder, no_limit_);
    services_.emplace(raftstore::PeerServices{options_, clock_, outbox_, bench_.applier(),
                                              *snapshots_, handlers_, views_, map_, watch_,
                                              disk_space_, refusals_, nullptr, nullptr});
    peer_.emplace(*services_, region_.peers(0),
                  raftstore::LoadedPeer{.region = region_,
                                        .apply_state = raftstore::ApplyStateBehind(first),
                                        .applied_term = first.term,
                                        .raft = stored});
    if (!steps_.OneIn(4) && steps_.Keeps()) Campaign(0);
  }

  // Lets a member start an election. Its number is 0 for the peer.
  void Campaign(uint64_t number) {
    const raft::PeerId id = region_.peers(static_cast<int>(number)).id();
    steps_.Say(Concat("peer ", id, " starts an election"));
    number == 0 ? peer_->Campaign() : others_.at(id).StartElection(/*by_leader=*/true);
    Exchange();
  }

  // Delivers messages for some rounds. The peer may be left without a turn.
  void Exchange() {
    const uint64_t rounds = steps_.CountUpTo(8);
    const bool takes_turns = !steps_.OneIn(4);
    const bool loses = steps_.OneIn(4) && steps_.Keeps();
    steps_.Say(Concat(Counted(rounds, "round"), " of messages", loses ? ", with losses" : "",
                      takes_turns ? ", each after a turn of the peer" : ""));
    for (uint64_t round = 0; round < rounds && !found_; ++round) {
      if (takes_turns) Turn();
      for (auto& [id, other] : others_) {
        if (!other.HasReady()) continue;
        const raft::Ready ready = other.TakeReady();
        network_.insert(network_.end(), ready.messages.begin(), ready.messages.end());
        other.Advance(ready);
      }
      for (const raft::Message& message : std::exchange(network_, {})) {
        if (loses && steps_.OneIn(3)) continue;
        if (others_.contains(message.to)) {
          others_.at(message.to).Step(message);
        } else {
          peer_->Step({.region = region_.id(),
                       .from = *raftstore::FindPeer(region_, message.from),
                       .to = peer_->self(),
                       .message = message});
        }
      }
    }
  }

  // Fills a request, which is sometimes wrong. Returns the kind of its error, or "" if it has none.
  std::string DrawRequest(raft_cmdpb::RaftCmdRequest& request, bool may_be_wrong) {
    raft_cmdpb::RaftRequestHeader& header = *request.mutable_header();
    header.set_region_id(region_.id());
    *header.mutable_region_epoch() = region_.region_epoch();
    header.set_term(core().term());
    raft_cmdpb::PutRequest& put = *request.add_requests()->mutable_put();
    put.set_key(Concat("key ", proposals_.size()));
    put.set_value(steps_.Bytes({.high = may_be_wrong ? 70'000U : 8U, .rare = 32}));
    const char* error = may_be_wrong ? Vary(request) : "";
    return leads() ? error : "not leader";
  }

  // Changes half of the requests. Returns the kind of error that a leader must answer with, or "".
  const char* Vary(raft_cmdpb::RaftCmdRequest& request) {
    raft_cmdpb::RaftRequestHeader& header = *request.mutable_header();
    enum Variation {
      kRefusedAdmin,
      kUnknownAdmin,
      kAdminWithOldConfVer,
      kValidAdmin,
      kOldVersion,
      kKeyOutside,
      kStaleTerm,
      kOtherPeer,
      kPreviousTerm,
      kUnchanged
    };
    switch (steps_.DrawWeighted<Variation>({{kRefusedAdmin, 1},
                                            {kUnknownAdmin, 1},
                                            {kAdminWithOldConfVer, 1},
                                            {kValidAdmin, 2},
                                            {kOldVersion, 1},
                                            {kKeyOutside, 1},
                                            {kStaleTerm, 1},
                                            {kOtherPeer, 1},
                                            {kPreviousTerm, 1},
                                            {kUnchanged, 10}})) {
      case kRefusedAdmin:
        request.mutable_admin_request()->set_cmd_type(kRefusedCommand);
        return "FAILED_PRECONDITION";
      case kUnknownAdmin:
        request.mutable_admin_request()->set_cmd_type(raft_cmdpb::Split);
        return "UNIMPLEMENTED";
      case kAdminWithOldConfVer:
        request.mutable_admin_request()->set_cmd_type(kMovingCommand);
        header.mutable_region_epoch()->set_conf_ver(1);
        return "epoch not match";
      case kValidAdmin:
        request.mutable_admin_request()->set_cmd_type(kMovingCommand);
        break;
      case kOldVersion:
        header.mutable_region_epoch()->set_version(1);
        return "epoch not match";
      case kKeyOutside:
        request.add_requests()->mutable_delete_()->set_key("m");
        return "key not in region";
      case kStaleTerm:
        header.set_term(core().term() - 2);
        return "stale command";
      case kOtherPeer:
        header.mutable_peer()->set_id(core().id() + 99);
        return "not leader";
      case kPreviousTerm:
        header.set_term(core().term() - 1);
        break;
      case kUnchanged:
        break;
    }
    return "";
  }

  void Accept() {
    const uint64_t count = steps_.Count({.low = 1, .high = 1100, .usual = 3, .rare = 32});
    steps_.Say(Concat("the peer gets ", Counted(count, "command"), ", the first is number ",
                      proposals_.size()));
    for (uint64_t i = 0; i < count; ++i) {
      raftstore::Command command;
      const std::string error = DrawRequest(command.request, /*may_be_wrong=*/i < 3);
      command.data = command.request.SerializeAsString();
      const size_t number = proposals_.size();
      proposals_.push_back({.data = command.data,
                            .moves_boundaries = command.request.has_admin_request(),
                            .accepted_tick = tick_});
      command.done = [this, number](absl::Status status) {
        if (proposals_[number].answer)
          Fail(promise::kAnswersOnce, Concat("command ", number, " is answered twice"));
        proposals_[number].answer = std::move(status);
        proposals_[number].answered_at = NextRunPoint();
      };
      peer_->Accept(std::move(command));
      proposals_[number].accepted_at = NextRunPoint();
      CheckAnswer(promise::kQueues, number, error, "Propose()");
      if (error.empty()) queued_.push_back(number);
    }
  }

  // Checks the answer to a command. `kind` is "" if it must still wait.
  void CheckAnswer(const Promise& promise, size_t number, const std::string& kind,
                   const char* call) {
    const std::optional<absl::Status>& answer = proposals_[number].answer;
    const std::string found = answer ? KindOf(*answer) : "";
    if (found != kind && !found_) {
      Fail(promise,
           Concat("after ", call, ", command ", number, " must ",
                  kind.empty() ? "wait" : Concat("have the answer \"", kind, '"'), ", but ",
                  answer ? Concat("it has \"", found, "\": ", MessageOf(*answer)) : "it waits"));
      // A wrong answer or a lost callback is noticed late, so the report names the functions that
      // last had the callback.
      const Proposal& proposal = proposals_[number];
      if (answer) found_->point = proposal.answered_at;
      if (!answer && proposal.appended_tick) found_->point = proposal.appended_at;
    }
    if (found != kind) return;
    if (kind != "not leader" || leads()) return;
    const absl::Status wanted =
        raftstore::NotLeader(region_.id(), raftstore::FindPeer(region_, core().leader()));
    if (*answer == wanted || found_) return;
    found_ = Remark(promise, call, " must answer \"", MessageOf(wanted), "\", not \"",
                    MessageOf(*answer), '"');
    if (found_) found_->point = proposals_[number].answered_at;
  }

  // Checks that commands are given up after request_timeout_ticks, and not earlier.
  void Tick() {
    const uint64_t count = steps_.CountUpTo(8);
    steps_.Say(Counted(count, "tick"));
    for (uint64_t i = 0; i < count; ++i) {
      std::erase_if(appended_,
                    [&](size_t number) { return proposals_[number].answer.has_value(); });
      ++tick_;
      peer_->Tick();
      for (const size_t number : appended_) {
        const Proposal& proposal = proposals_[number];
        const uint64_t timeout = options_.request_timeout_ticks;
        if (tick_ <= proposal.accepted_tick + timeout)
          CheckAnswer(promise::kTimeout, number, "", "a short wait");
        if (!leads() && tick_ > *proposal.appended_tick + timeout) {
          CheckAnswer(promise::kTimeout, number, "stale command",
                      "request_timeout_ticks on a follower");
        }
      }
    }
  }

  void Turn() {
    raft::RaftCore copy = core();
    std::vector<raft::Payload> data;
    for (const size_t number : queued_) data.emplace_back(proposals_[number].data);
    const raft::Index end = core().log().last_index();
    lsm::WriteBatch batch;
    bool must_sync = false;
    std::vector<raftstore::ApplyEntries> committed;
    const bool writes = peer_->BeginWrite(batch, &must_sync, committed);
    std::vector<raft::Payload> logged;  // The commands of one turn may have any order.
    for (raft::Index index = end + 1; index <= core().log().last_index(); ++index) {
      logged.push_back(core().log().At(index).data);
    }
    if (std::ranges::is_permutation(logged, data)) data = logged;
    const bool is_refused = !data.empty() && !copy.Propose(raft::EntryType::kNormal, data).ok();
    const raft::Ready ready = copy.HasReady() ? copy.TakeReady() : raft::Ready();
    CheckProposed(copy, end, is_refused);
    CheckSent(ready, /*is_early=*/true);
    if (writes) peer_->EndWrite();
    CheckSent(ready, /*is_early=*/false);
    for (raftstore::ApplyEntries& entries : committed) Apply(entries);
    CountWork("turns of a peer");
  }

  // Checks what ProposeAll() has done with a log that ended at `end`.
  void CheckProposed(const raft::RaftCore& copy, raft::Index end, bool is_refused) {
    const raft::RaftLog& log = core().log();
    bool is_same = log.last() == copy.log().last();
    for (raft::Index index = end + 1; is_same && index <= log.last_index(); ++index) {
      is_same = log.At(index) == copy.log().At(index);
    }
    if (!is_same && !found_) {
      Fail(promise::kProposeAll,
           Concat("ProposeAll() must pass the data of ", Counted(queued_.size(), "command"),
                  " to Raft in one call, after which the log ends with entry ",
                  copy.log().last_index(), "; but it has other entries, up to ", log.last_index()));
      found_ = FoundLate(*std::move(found_));  // The rest of the turn has run after ProposeAll().
    }
    for (const size_t number : std::exchange(queued_, {})) {
      CheckAnswer(promise::kProposeAll, number,
                  !is_refused ? ""
                  : leads()   ? "server is busy"
                              : "not leader",
                  "ProposeAll()");
      if (is_refused) continue;
      proposals_[number].appended_tick = tick_;
      proposals_[number].appended_at = NextRunPoint();
      appended_.push_back(number);
      if (!found_ && proposals_[number].moves_boundaries &&
          views_.Find(0)->HoldsLease(clock_.Now())) {
        Fail(promise::kQueues,
             "the leader keeps its lease after a command that moves boundaries: Propose() must "
             "queue the `request` of an admin command, too");
        found_->point = proposals_[number].accepted_at;
      }
    }
  }

  void CheckSent(const raft::Ready& ready, bool is_early) {
    std::vector<raft::Message> sent = std::exchange(outbox_.sent, {});
    network_.insert(network_.end(), sent.begin(), sent.end());
    std::ranges::reverse(sent);  // The next message is usually at the end.
    const char* when = is_early ? "before the sync" : "after the sync";
    for (const raft::Message& message : ready.messages) {
      if (raft::MaySendBeforeSync(message) != is_early) continue;
      const auto found =
          std::find(sent.rbegin(), sent.rend(), raft::FromWire(raft::ToWire(message)));
      if (found == sent.rend()) {
        return Fail(promise::kSends,
                    Concat("the Ready has \"", raft::ToString(message), "\" for peer ", message.to,
                           ", which must be sent ", when, ", but is not"));
      }
      sent.erase(std::next(found).base());
    }
    if (sent.empty()) return;
    Fail(promise::kSends,
         Concat("the peer sends \"", raft::ToString(sent.back()), "\" to peer ", sent.back().to,
                ' ', when, ", but each message must be sent once, as MaySendBeforeSync() says"));
  }

  // Plays the applier. The callback of each entry must be that of the command in it.
  void Apply(raftstore::ApplyEntries& entries) {
    std::map<std::string_view, size_t> waiting;
    for (const size_t number : appended_) {
      if (!proposals_[number].answer) waiting[proposals_[number].data] = number;
    }
    for (auto& [entry, done] : entries.entries) {
      const auto own = waiting.find(entry.data.view());
      if (done) done(absl::OkStatus());
      if (own != waiting.end()) {
        CheckAnswer(promise::kTake, own->second, "OK", "its entry is applied");
      } else if (done) {
        Fail(promise::kTake,
             Concat("entry ", entry.index, " is applied with the callback of another command"));
      }
    }
    const raft::Entry& last = entries.entries.back().entry;
    peer_->OnApplied({.region = region_.id(), .last = {.index = last.index, .term = last.term}});
  }

  RandomSteps& steps_;
  Result found_;
  uint64_t tick_ = 0;
  std::deque<Proposal> proposals_;
  std::vector<size_t> queued_;    // the commands that wait for the next turn
  std::vector<size_t> appended_;  // the commands that have become entries
  metapb::Region region_;
  std::map<raft::PeerId, raft::RaftCore> others_;
  std::vector<raft::Message> network_;

  raftstore::StoreOptions options_;
  raftstore::AdminHandlers handlers_;
  ApplierBench bench_;
  sim::SimClock clock_;
  Outbox outbox_;
  raftstore::RateLimit no_limit_{0, clock_};
  std::optional<raftstore::Snapshots> snapshots_;
  raftstore::RegionViews views_;
  raftstore::RegionMap map_;
  raftstore::StoreWatch watch_{1};
  raftstore::DiskSpace disk_space_{{}};
  log::LogLimit refusals_;
  std::optional<raftstore::PeerServices> services_;
  std::optional<raftstore::Peer> peer_;
};

}  // namespace kv_peer

Result CheckSinglePeer(uint64_t seed) {
  constexpr uint64_t kPrograms = 3;
  Result found;
  for (uint64_t i = 0; i < kPrograms && !found; ++i) {
    found = CheckRandomSteps(seed * kPrograms + i, 100,
                             [](RandomSteps& steps) { return kv_peer::Session(steps).Run(); });
  }
  return found;
}

}  // namespace tinykv::grading
