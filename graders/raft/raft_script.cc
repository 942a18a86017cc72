#include "graders/raft/raft_script.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/raft/script_expect.h"
#include "graders/raft/script_group.h"
#include "graders/raft/script_player.h"
#include "stage2-raftkv/raft/bootstrap.h"

namespace tinykv::grading {
namespace {

using Words = std::vector<std::string>;

struct Line {
  Words words = {};
  std::string text = {};     // the line without its comment
  std::string comment = {};  // the text after '#'
};

Line ParseLine(const std::string& raw) {
  Line line;
  const size_t hash = raw.find('#');
  line.text = raw.substr(0, hash);
  while (line.text.ends_with(' ')) line.text.pop_back();
  const size_t comment = raw.find_first_not_of("# ", std::min(hash, raw.size()));
  if (comment != std::string::npos) line.comment = raw.substr(comment);
  std::istringstream words(line.text);
  for (std::string word; words >> word;) line.words.push_back(word);
  return line;
}

// Handles an option of a group such as "seed=7".
absl::Status SetNumberOption(const std::string& word, raft::RaftOptions& options) {
  const std::string name = word.substr(0, word.find('='));
  TKV_ASSIGN_OR_RETURN(const uint64_t number, ParseNumber(word.substr(name.size() + 1)));
  if (name == "seed") {
    options.random_seed = number - 1;  // RaftGroup adds the id of each member.
  } else if (number == 0 || number > (1 << 30)) {
    return InvalidArgument("the number in ", Quote(word), " is out of range");
  } else if (name == "heartbeat-ticks" && number < options.election_ticks) {
    options.heartbeat_ticks = number;
  } else if (name == "in-flight-messages") {
    options.flow.in_flight_messages_max = number;
  } else if (name == "in-flight-bytes") {
    options.flow.in_flight_bytes_max = number;
  } else if (name == "message-bytes") {
    options.flow.message_bytes_max = number;
  } else {
    return InvalidArgument("there is no option ", Quote(word));
  }
  return absl::OkStatus();
}

// ScriptRunner performs the commands of a script.
class ScriptRunner final : public ScriptPlayer {
 public:
  ScriptRunner(sim::Trace& trace, FeatureFactory features)
      : trace_(trace), features_(std::move(features)) {}

  // Performs the command of one line. Errors: kInvalidArgument if the line is invalid;
  // kFailedPrecondition if the group does not meet an expectation.
  absl::Status Run(const Line& line) {
    Words words = line.words;
    const std::string name = words[0];
    words.erase(words.begin());
    const auto command = Commands().find(name);
    if (command == Commands().end()) return InvalidArgument("there is no command ", Quote(name));
    const bool may_be_alone = name == "mend" || name == "deliver" || name == "drop" ||
                              name == "duplicate" || name == "delay";
    if (words.empty() && !may_be_alone) return InvalidArgument(Quote(name), " needs arguments");
    if (name == "group" || name == "member" || name == "peer" || name == "spare") {
      return (this->*command->second)(words);
    }
    StartAll();
    group_->Begin(line.text);
    absl::Status status = (this->*command->second)(words);
    group_->End();
    return status;
  }

  const std::optional<RaftViolation>& violation() const {
    static const std::optional<RaftViolation> none;
    return group_ ? group_->group().violation() : none;
  }

  absl::Status Play(const std::string& text) override {
    const Line line = ParseLine(text);
    return line.words.empty() ? absl::OkStatus() : Run(line);
  }

  const RaftGroup& Started() override {
    StartAll();
    return group();
  }

  const Links& cuts() const override { return cuts_; }

 private:
  using Command = absl::Status (ScriptRunner::*)(Words&);

  static const std::map<std::string, Command>& Commands() {
    static const std::map<std::string, Command> commands = {
        {"group", &ScriptRunner::Group},        {"peer", &ScriptRunner::Peer},
        {"spare", &ScriptRunner::Spare},        {"campaign", &ScriptRunner::Campaign},
        {"tick", &ScriptRunner::Tick},          {"beat", &ScriptRunner::Beat},
        {"propose", &ScriptRunner::Propose},    {"refuse-propose", &ScriptRunner::RefusePropose},
        {"change", &ScriptRunner::Change},      {"refuse-change", &ScriptRunner::RefuseChange},
        {"transfer", &ScriptRunner::Transfer},  {"deliver", &ScriptRunner::Deliver},
        {"drop", &ScriptRunner::Drop},          {"duplicate", &ScriptRunner::Duplicate},
        {"send", &ScriptRunner::Send},          {"cut", &ScriptRunner::Cut},
        {"isolate", &ScriptRunner::Isolate},    {"mend", &ScriptRunner::Repair},
        {"crash", &ScriptRunner::Crash},        {"start", &ScriptRunner::Start},
        {"restart", &ScriptRunner::Restart},    {"compact", &ScriptRunner::Compact},
        {"switch", &ScriptRunner::Switch},      {"read", &ScriptRunner::Read},
        {"expect", &ScriptRunner::Expectation}, {"delay", &ScriptRunner::Delay},
        {"fill", &ScriptRunner::Fill},          {"member", &ScriptRunner::Peer},
    };
    return commands;
  }

  RaftGroup& group() { return group_->group(); }

  // "group 3 pre-vote" creates the members 1 to 3 with empty logs, in term 0.
  absl::Status Group(Words& words) {
    const auto size = ParseNumber(words.at(0));
    if (!size.ok()) return size.status();
    raft::RaftOptions options;
    for (size_t i = 1; i < words.size(); ++i) {
      if (absl::Status status = SetOption(words[i], options); !status.ok()) return status;
    }
    group_.emplace(options, trace_, features_);
    raft::Membership members;
    for (raft::PeerId id = 1; id <= *size; ++id) members.insert(id);
    for (const raft::PeerId id : members) stored_[id] = {.members = members};
    return absl::OkStatus();
  }

  static absl::Status SetOption(const std::string& word, raft::RaftOptions& options) {
    if (word.find('=') != std::string::npos) return SetNumberOption(word, options);
    if (word == "pre-vote") {
      options.pre_vote = true;
    } else if (word == "check-quorum") {
      options.check_quorum = true;
    } else if (word == "fast-back-off") {
      options.fast_back_off = true;
    } else if (word == "commit-rides-along") {
      options.commit_rides_along = true;
    } else if (word == "one-in-flight") {
      options.flow.in_flight_messages_max = 1;
    } else if (word == "one-entry-appends") {
      options.flow.message_bytes_max = 1;
    } else {
      return InvalidArgument("there is no option ", Quote(word));
    }
    return absl::OkStatus();
  }

  // "member 2 boundary 3@1 log 1 1 2 data a b c term 2 vote 1 commit 4" sets the state on the disk
  // of member 2. The boundary is the last included entry. "peer" is another word for "member".
  absl::Status Peer(Words& words) {
    const auto id = ParseNumber(words.at(0));
    if (!id.ok() || !stored_.contains(*id)) return InvalidArgument("no member ", words.at(0));
    raft::StoredState& stored = stored_[*id];
    for (size_t i = 1; i < words.size();) {
      const std::string name = words[i++];
      Words values;
      while (i < words.size() && !IsPeerField(words[i])) values.push_back(words[i++]);
      if (absl::Status status = SetPeerField(name, values, stored); !status.ok()) return status;
    }
    stored.applied = stored.last_included.index;
    stored.hard_state.commit = std::max(stored.hard_state.commit, stored.applied);
    for (const raft::Entry& entry : stored.entries) {
      stored.hard_state.term = std::max(stored.hard_state.term, entry.term);
    }
    return absl::OkStatus();
  }

  // "spare 4" adds peer 4, which has an empty disk and is no member yet.
  absl::Status Spare(Words& words) {
    const auto id = ParseNumber(words.at(0));
    if (!id.ok() || *id != stored_.size() + 1) {
      return InvalidArgument("the next spare member is ", stored_.size() + 1);
    }
    stored_[*id] = raft::Uninitialized();
    return absl::OkStatus();
  }

  static bool IsPeerField(const std::string& word) {
    return word == "boundary" || word == "log" || word == "data" || word == "term" ||
           word == "vote" || word == "commit" || word == "members";
  }

  static absl::Status SetPeerField(const std::string& name, const Words& values,
                                   raft::StoredState& stored) {
    if (name == "boundary") {
      const auto last_included = ParseEntryId(values.at(0));
      if (!last_included.ok()) return last_included.status();
      stored.last_included = *last_included;
      return absl::OkStatus();
    }
    if (name == "data") {
      for (size_t i = 0; i < values.size(); ++i) {
        if (values[i] != "-") stored.entries.at(i).data = values[i];
      }
      return absl::OkStatus();
    }
    std::vector<uint64_t> numbers;
    for (const std::string& value : values) {
      const auto number = ParseNumber(value);
      if (!number.ok()) return number.status();
      numbers.push_back(*number);
    }
    if (name == "log") {
      for (const raft::Term term : numbers) {
        const raft::Index index = stored.last_included.index + stored.entries.size() + 1;
        stored.entries.push_back({.term = term, .index = index});
      }
      return absl::OkStatus();
    }
    if (name == "members") stored.members = {numbers.begin(), numbers.end()};
    if (name == "term") stored.hard_state.term = numbers.at(0);
    if (name == "vote") stored.hard_state.vote = numbers.at(0);
    if (name == "commit") stored.hard_state.commit = numbers.at(0);
    return absl::OkStatus();
  }

  // Starts the members before the first command that is not "group", "member" or "spare".
  void StartAll() {
    TKV_CHECK(group_.has_value() && "a script begins with its group");
    if (is_started_) return;
    is_started_ = true;
    for (const auto& [id, stored] : stored_) group().Add(stored);
    for (const auto& [id, stored] : stored_) group().Start(id);
  }

  // Removes "unwritten" or "written" from the front of `words`. Returns the crash point, or kNever.
  static RaftGroup::CrashPoint TakeCrashPoint(Words& words) {
    if (words.empty()) return RaftGroup::CrashPoint::kNever;
    const bool unwritten = words[0] == "unwritten";
    if (!unwritten && words[0] != "written") return RaftGroup::CrashPoint::kNever;
    words.erase(words.begin());
    return unwritten ? RaftGroup::CrashPoint::kBeforeWrite : RaftGroup::CrashPoint::kAfterWrite;
  }

  // Removes the number of a running peer from the front of `words`, and returns it.
  absl::StatusOr<raft::PeerId> TakePeer(Words& words) {
    if (words.empty()) return InvalidArgument("which member?");
    const auto id = ParseNumber(words[0]);
    if (!id.ok()) return id.status();
    if (!group().IsUp(*id)) return InvalidArgument("member ", *id, " is not running");
    words.erase(words.begin());
    return *id;
  }

  absl::Status Input(Words& words, absl::FunctionRef<void(raft::RaftNode&)> input) {
    const RaftGroup::CrashPoint crash = TakeCrashPoint(words);
    const auto id = TakePeer(words);
    if (!id.ok()) return id.status();
    group().Input(*id, input, crash);
    return absl::OkStatus();
  }

  absl::Status Campaign(Words& words) {
    return Input(words, [](raft::RaftNode& node) { node.StartElection(); });
  }

  absl::Status Beat(Words& words) {
    return Input(words, [](raft::RaftNode& node) { node.BroadcastHeartbeat(); });
  }

  // "tick 1" counts one tick at peer 1, "tick 1 20" counts 20 ticks. "tick all" counts one
  // at each running peer.
  absl::Status Tick(Words& words) {
    const bool is_all = words[0] == "all";
    if (is_all) words.erase(words.begin());
    const auto id = is_all ? absl::StatusOr<raft::PeerId>(raft::kNone) : TakePeer(words);
    if (!id.ok()) return id.status();
    const auto count = words.empty() ? absl::StatusOr<uint64_t>(1) : ParseNumber(words[0]);
    if (!count.ok()) return count.status();
    for (uint64_t i = 0; i < *count; ++i) {
      for (raft::PeerId peer = 1; peer <= group().size(); ++peer) {
        if (!group().IsUp(peer) || (!is_all && peer != *id)) continue;
        group().Input(peer, [](raft::RaftNode& node) { node.Tick(); });
      }
    }
    return absl::OkStatus();
  }

  // "propose 1 x y" proposes two entries at once.
  absl::Status Propose(Words& words) { return DoPropose(words, true); }
  absl::Status RefusePropose(Words& words) { return DoPropose(words, false); }

  // "fill 1 40" proposes an entry with 40 bytes.
  absl::Status Fill(Words& words) {
    TKV_ASSIGN_OR_RETURN(const uint64_t bytes, ParseNumber(words.back()));
    if (words.size() < 2 || bytes > 4096) return InvalidArgument("fill MEMBER BYTES, up to 4096");
    words.back().assign(bytes, 'x');
    return Propose(words);
  }

  absl::Status DoPropose(Words& words, bool wanted) {
    absl::Status result;
    bool leads = false;
    absl::Status status = Input(words, [&](raft::RaftNode& node) {
      leads = node.core().role() == raft::Role::kLeader;
      result = node.Propose(raft::EntryType::kNormal,
                            std::vector<raft::Payload>(words.begin(), words.end()));
    });
    return status.ok() ? CheckProposal(result, wanted, leads) : status;
  }

  // In a script, a member that `leads` refuses a proposal only because of one of its features.
  static absl::Status CheckProposal(const absl::Status& result, bool wanted, bool leads) {
    if (result.ok() != wanted) {
      return FailedPrecondition(wanted ? Concat("the proposal is refused: ", MessageOf(result))
                                       : std::string("the proposal is accepted"));
    }
    if (wanted || !leads || absl::IsUnavailable(result)) return absl::OkStatus();
    return FailedPrecondition("the leader must refuse the proposal with kUnavailable, not with ",
                              result.ToString());
  }

  // "change 1 add 4" proposes to peer 1 that peer 4 becomes a member; "change 1 remove 2", that
  // peer 2 leaves.
  absl::Status Change(Words& words) { return DoChange(words, true); }
  absl::Status RefuseChange(Words& words) { return DoChange(words, false); }

  absl::Status DoChange(Words& words, bool wanted) {
    const auto changed = ParseNumber(words.back());
    if (!changed.ok()) return changed.status();
    absl::Status result;
    bool leads = false;
    absl::Status status = Input(words, [&](raft::RaftNode& node) {
      leads = node.core().role() == raft::Role::kLeader;
      raft::Membership next = node.core().members();
      if (words.at(0) == "add") {
        next.insert(*changed);
      } else {
        next.erase(*changed);
      }
      result = node.Propose(raft::EntryType::kConfChange, {EncodeMembers(next)});
    });
    return status.ok() ? CheckProposal(result, wanted, leads) : status;
  }

  // "transfer 2 3" asks peer 2 to make peer 3 the leader.
  absl::Status Transfer(Words& words) {
    const auto target = ParseNumber(words.back());
    if (!target.ok()) return target.status();
    return Input(words, [&](raft::RaftNode& node) {
      node.StepChecked({.from = *target, .to = node.core().id(), .body = raft::TransferLeader{}});
    });
  }

  // "read 1 7" requests read 7 from peer 1.
  absl::Status Read(Words& words) {
    absl::Status result;
    absl::Status status = Input(words, [&](raft::RaftNode& node) {
      result = node.ReadIndex(ParseNumber(words.at(0)).value_or(0));
    });
    if (!status.ok()) return status;
    return result.ok() ? result : FailedPrecondition("the read is refused: ", MessageOf(result));
  }

  // Removes "first" from the front of `words`. Returns whether it was there.
  static bool TakeFirst(Words& words) {
    if (words.empty() || words[0] != "first") return false;
    words.erase(words.begin());
    return true;
  }

  // Returns the positions in flight() of the messages that "[first] PATTERN" selects.
  // Errors: kFailedPrecondition if there is none.
  absl::StatusOr<std::vector<size_t>> Select(Words& words) {
    const bool only_first = TakeFirst(words);
    TKV_ASSIGN_OR_RETURN(const MessagePattern pattern, MessagePattern::Parse(words));
    std::vector<size_t> found;
    for (size_t i = 0; i < group().flight().size(); ++i) {
      if (pattern.Matches(*group().flight()[i].message)) found.push_back(i);
    }
    if (found.empty()) return FailedPrecondition("there is no such message in flight");
    if (only_first) found.resize(1);
    return found;
  }

  // Handles "deliver all" and "deliver [first] [unwritten|written] PATTERN".
  absl::Status Deliver(Words& words) {
    if (words == Words{"all"}) {
      if (group_->DeliverAll()) return absl::OkStatus();
      return FailedPrecondition("the members answer each other without end");
    }
    const bool only_first = TakeFirst(words);
    const RaftGroup::CrashPoint crash = TakeCrashPoint(words);
    const auto pattern = MessagePattern::Parse(words);
    if (!pattern.ok()) return pattern.status();
    if (!words.empty()) return InvalidArgument("no message has ", Quote(words[0]));
    if (group_->Deliver(*pattern, only_first, crash) > 0) return absl::OkStatus();
    return FailedPrecondition("there is no such message in flight");
  }

  absl::Status Drop(Words& words) {
    if (!words.empty() && words[0] == "first") {
      TKV_ASSIGN_OR_RETURN(const std::vector<size_t> found, Select(words));
      group().Drop(found[0]);
      return absl::OkStatus();
    }
    if (words == Words{"all"}) words.clear();
    const auto pattern = MessagePattern::Parse(words);
    if (!pattern.ok()) return pattern.status();
    group_->Drop(*pattern);
    return absl::OkStatus();
  }

  absl::Status Duplicate(Words& words) {
    TKV_ASSIGN_OR_RETURN(const std::vector<size_t> found, Select(words));
    for (const size_t i : found) group().Duplicate(i);
    return absl::OkStatus();
  }

  // "delay PATTERN" moves messages behind all others that are in flight.
  absl::Status Delay(Words& words) {
    TKV_ASSIGN_OR_RETURN(const std::vector<size_t> found, Select(words));
    for (const size_t i : found) group().Duplicate(i);
    for (auto i = found.rbegin(); i != found.rend(); ++i) group().Drop(*i);
    return absl::OkStatus();
  }

  // "send 2->1 Append term 2 prev 3@2 entries 4@2:x commit 3" delivers this message at once.
  absl::Status Send(Words& words) {
    const auto pattern = MessagePattern::Parse(words);
    if (!pattern.ok()) return pattern.status();
    if (!pattern->from || !pattern->to || !pattern->type || !words.empty()) {
      return InvalidArgument("the message needs a sender, a receiver and a type");
    }
    raft::Message message = pattern->ToMessage();
    if (pattern->snapshot) {
      message.body = AppliedState{.index = pattern->snapshot->index}.ToSnapshot(
          pattern->snapshot->term, stored_[1].members);
    }
    group().Inject(message);
    group().Deliver(group().flight().size() - 1);
    return absl::OkStatus();
  }

  // Parses "1->2", which is one direction, or "1-2", which is both.
  static absl::StatusOr<Links> ParseLinks(const std::string& link) {
    const size_t dash = link.find('-');
    const bool one_way = link.find("->") != std::string::npos;
    const auto a = ParseNumber(link.substr(0, dash));
    const auto b = ParseNumber(link.substr(dash + (one_way ? 2 : 1)));
    if (!a.ok() || !b.ok()) return InvalidArgument(Quote(link), " is no link");
    Links links = {{*a, *b}};
    if (!one_way) links.emplace(*b, *a);
    return links;
  }

  void ApplyCuts() {
    group_->RepairAll();
    for (const auto& [from, to] : cuts_) group_->Cut(from, to);
  }

  absl::Status Cut(Words& words) {
    TKV_ASSIGN_OR_RETURN(const Links links, ParseLinks(words.at(0)));
    cuts_.insert(links.begin(), links.end());
    ApplyCuts();
    return absl::OkStatus();
  }

  absl::Status Isolate(Words& words) {
    const auto id = ParseNumber(words.at(0));
    if (!id.ok()) return id.status();
    for (const auto& [other, stored] : stored_) {
      cuts_.emplace(*id, other);
      cuts_.emplace(other, *id);
    }
    ApplyCuts();
    return absl::OkStatus();
  }

  // "mend 1-2" repairs one link, and "mend" repairs all.
  absl::Status Repair(Words& words) {
    const bool is_all = words.empty() || words[0] == "all";
    TKV_ASSIGN_OR_RETURN(const Links links, is_all ? cuts_ : ParseLinks(words[0]));
    for (const auto& link : links) cuts_.erase(link);
    ApplyCuts();
    return absl::OkStatus();
  }

  absl::Status Crash(Words& words) {
    const auto id = TakePeer(words);
    if (!id.ok()) return id.status();
    group().Crash(*id);
    return absl::OkStatus();
  }

  absl::Status Start(Words& words) {
    const auto id = ParseNumber(words.at(0));
    if (!id.ok() || !group().Has(*id) || group().IsUp(*id))
      return InvalidArgument("only a member that is down can be started");
    group().Start(*id);
    return absl::OkStatus();
  }

  absl::Status Restart(Words& words) {
    const auto id = TakePeer(words);
    if (!id.ok()) return id.status();
    group().Crash(*id);
    group().Start(*id);
    return absl::OkStatus();
  }

  // "compact 1 5" stores the state of peer 1 and removes its entries up to 5.
  absl::Status Compact(Words& words) {
    const auto id = TakePeer(words);
    const auto index = ParseNumber(words.at(0));
    if (!id.ok() || !index.ok()) return InvalidArgument("compact MEMBER INDEX");
    group().Checkpoint(*id, *index);
    return absl::OkStatus();
  }

  // "switch 1 1 2 3" gives peer 1 the membership 1, 2 and 3.
  absl::Status Switch(Words& words) {
    raft::Membership members;
    for (size_t i = 1; i < words.size(); ++i) {
      members.insert(ParseNumber(words[i]).value_or(raft::kNone));
    }
    return Input(words, [&](raft::RaftNode& node) { node.SwitchMembership(members); });
  }

  absl::Status Expectation(Words& words) { return Expect(*group_, words); }

  sim::Trace& trace_;
  const FeatureFactory features_;
  std::optional<ScriptGroup> group_;
  std::map<raft::PeerId, raft::StoredState> stored_;
  Links cuts_;
  bool is_started_ = false;
};

// Returns the lines of the script up to line `at`, which is marked with ">".
std::string Marked(const std::vector<std::string>& lines, size_t at) {
  std::string text;
  for (size_t i = 0; i <= at; ++i) text += Concat(i == at ? "> " : "  ", lines[i], "\n");
  if (text.find('#') == std::string::npos) return text;
  return "  # The comments say what happens with correct code.\n" + text;
}

// A comment is worded as a fact, so the sentence must say that it is not one in this run.
std::string WhyOf(const Line& line) {
  if (line.comment.empty()) return "";
  return Concat(". The script says why it would hold with correct code: \"", line.comment, '"');
}

}  // namespace

std::unique_ptr<ScriptPlayer> NewScriptPlayer(sim::Trace& trace) {
  return std::make_unique<ScriptRunner>(trace, FeatureFactory());
}

Result RunScript(const RaftScript& script, sim::Trace& trace, const FeatureFactory& features) {
  std::vector<std::string> lines;
  std::istringstream text(script.text);
  for (std::string line; std::getline(text, line);) lines.push_back(line);

  ScriptRunner runner(trace, features);
  for (size_t i = 0; i < lines.size(); ++i) {
    const Line line = ParseLine(lines[i]);
    if (line.words.empty()) continue;
    const absl::Status status = runner.Run(line);
    std::optional<Finding> finding;
    if (runner.violation()) {
      finding = FindingOf(*runner.violation());
    } else if (absl::IsFailedPrecondition(status)) {
      finding = Finding{.sentence = Concat("\"", line.text, "\" does not hold: ", MessageOf(status),
                                           WhyOf(line))};
    } else if (!status.ok()) {
      finding = Finding{.verdict = Verdict::kCrashed,
                        .sentence = Concat("the script itself is wrong: ", MessageOf(status))};
    }
    if (!finding) continue;
    finding->sentence += Concat(" (script ", script.name, ", line ", i + 1, ")");
    finding->program = Marked(lines, i);
    finding->events = trace.LastEvents(30);
    return finding;
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
