// CheckLoneMember() makes random calls to one member, plays all other members, and acts as the
// owner. A StepWatch checks the effect of each call.
//
// A simulated group reaches only the states that its members cause together. Here, a leader can get
// any answer that is possible, at any time. The size of the group, its ids, the first index and
// term, the sizes of entries and all options vary.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "graders/task/finding.h"
#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::grading {

// A task chooses the steps that need only its own holes. All programs also have restarts,
// compactions, requests for the member's vote, and messages that the core has no handler for.
enum class LoneStep : uint8_t {
  kAppend,     // Another leader sends an append or a snapshot.
  kHeartbeat,  // Another leader sends a heartbeat.
  kTicks,      // Some ticks pass.
  kElect,      // The member is told to start an election.
  kVotes,      // The others answer its requests for votes.
  kPropose,    // It gets a proposal.
  kAnswers,    // The others answer its appends, snapshots and heartbeats.
  kRound,      // It gets a read, or is told to send heartbeats.
  kSwitch,     // A member joins or leaves.
  kTransfer,   // It gets a TransferLeader or a TimeoutNow.
};

// FeatureCheck adds a feature to the member, and watches its promises.
class FeatureCheck {
 public:
  struct Input {
    const raft::Message* message = nullptr;
    bool is_tick = false;
    bool is_switch = false;
    const absl::Status* proposal = nullptr;  // the result of a proposal
    raft::EntryType type = raft::EntryType::kNormal;
    bool are_elections_held = false;
    bool is_ready_out = false;
  };

  virtual ~FeatureCheck() = default;

  virtual std::unique_ptr<raft::Feature> NewFeature() = 0;
  // Returns whether the feature must keep `message` from the features after it.
  virtual bool Handles(const raft::Message& /*message*/) const { return false; }
  // Checks the member after each input, and after its start.
  virtual Result OnInput(const raft::RaftCore& core, const Input& input) = 0;
  // Checks all messages that the member has sent since the last call.
  virtual Result OnMessages(const std::vector<raft::Message>& /*messages*/) { return std::nullopt; }
};

struct LoneSetup {
  std::vector<LoneStep> steps = {};  // A step that is listed twice is twice as likely.
  // If this is set, it is called for each start of the member.
  std::function<std::unique_ptr<FeatureCheck>()> new_check = {};
  uint64_t programs = 1;  // for each seed
};

Result CheckLoneMember(uint64_t seed, const LoneSetup& setup);

// Returns whether a task with many seeds runs CheckLoneMember() for `seed`. Its first 99 seeds do
// not, because the reports of its other programs are easier to read.
inline bool IsLoneSeed(uint64_t seed) { return seed / 100 % 2 == 1; }

}  // namespace tinykv::grading
