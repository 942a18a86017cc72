#include "graders/raft/play/puzzle.h"

#include <algorithm>
#include <map>
#include <set>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/play/look_ahead.h"
#include "graders/raft/play/words.h"

namespace tinykv::grading {
namespace {

constexpr uint64_t kBudgetMax = 99;

absl::Status Spend(int& left, const char* name) {
  if (left == 0) return InvalidArgument("the puzzle allows no more ", name);
  --left;
  return absl::OkStatus();
}

// Returns the damage if `other` contradicts an entry that `witness` has committed.
std::optional<RaftViolation> LossOf(const raft::RaftCore& witness, const raft::RaftCore& other) {
  // A leader of an older term may lack the entry, because it is deposed and does not know it yet.
  const bool leads = other.role() == raft::Role::kLeader && other.term() >= witness.term();
  const raft::RaftLog& log = other.log();
  const raft::Index first = std::max(witness.log().first_index(), log.first_index());
  for (raft::Index index = first; index <= witness.log().committed(); ++index) {
    const raft::Entry& entry = witness.log().At(index);
    if (index <= log.last_index() && log.At(index) == entry) continue;
    if (!leads && index > log.committed()) break;
    const std::string rest = leads ? Concat(" leads term ", other.term(), " without it")
                                   : std::string(" has committed another one there");
    return RaftViolation{
        "LostEntry", Concat("member ", witness.id(), " has committed entry ", index, " of term ",
                            entry.term, ", but member ", other.id(), rest)};
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<Puzzle> Puzzle::Parse(const std::string& line) {
  const std::map<std::string, int SearchBudget::*> kinds = {{"timeouts", &SearchBudget::timeouts},
                                                            {"proposals", &SearchBudget::proposals},
                                                            {"beats", &SearchBudget::beats},
                                                            {"crashes", &SearchBudget::crashes}};
  const std::vector<std::string> words = WordsOf(line.substr(kPuzzleMark.size()));
  Puzzle puzzle;
  for (size_t i = 0; i < words.size(); i += 2) {
    const auto count = ParseNumber(i + 1 < words.size() ? words[i + 1] : "");
    if (!kinds.contains(words[i]) || !count.ok() || *count > kBudgetMax) {
      return InvalidArgument("a puzzle has timeouts, proposals, beats and crashes, each with a ",
                             "number up to ", kBudgetMax);
    }
    puzzle.left_.*kinds.at(words[i]) = static_cast<int>(*count);
  }
  return puzzle;
}

absl::Status Puzzle::Admit(const std::vector<std::string>& words) {
  const std::set<std::string> no_moves = {"drop",    "duplicate", "delay", "cut",
                                          "isolate", "mend",      "start", "expect"};
  const std::string& name = words.at(0);
  if (no_moves.contains(name)) return absl::OkStatus();
  ++moves_;
  const bool crashes = std::any_of(words.begin(), words.end(), [](const std::string& word) {
    return word == "written" || word == "unwritten";
  });
  if (crashes || name == "crash" || name == "restart") {
    TKV_RETURN_IF_ERROR(Spend(left_.crashes, "crashes"));
  }
  if (name == "crash" || name == "restart") return absl::OkStatus();
  if (name == "deliver" && words.size() > 1 && words[1] == "first") return absl::OkStatus();
  if (name == "campaign") return Spend(left_.timeouts, "timeouts");
  if (name == "beat" && !crashes) return Spend(left_.beats, "heartbeats");
  if (name == "propose" && !crashes && words.size() == 3) {
    return Spend(left_.proposals, "proposals");
  }
  return InvalidArgument(
      "a move of a puzzle is \"deliver first\", \"campaign\", \"beat\", \"crash\", \"restart\", or "
      "\"propose\" with one entry");
}

bool Puzzle::HasMoves(const RaftGroup& group) const {
  if (left_.crashes > 0) return true;
  for (raft::PeerId id = 1; id <= group.size(); ++id) {
    if (!group.IsUp(id)) return true;  // The reader can start it.
    const bool leads = group.member(id).core().role() == raft::Role::kLeader;
    if ((leads ? left_.proposals + left_.beats : left_.timeouts) > 0) return true;
  }
  return CanMessagesChange(group);
}

std::optional<RaftViolation> DamageOf(const RaftGroup& group) {
  for (raft::PeerId a = 1; a <= group.size(); ++a) {
    for (raft::PeerId b = 1; b <= group.size(); ++b) {
      if (a == b || !group.IsUp(a) || !group.IsUp(b)) continue;
      const raft::RaftCore& one = group.member(a).core();
      const raft::RaftCore& other = group.member(b).core();
      const bool both_lead = one.role() == raft::Role::kLeader && other.role() == one.role();
      if (both_lead && one.term() == other.term()) {
        return RaftViolation{"TwoLeaders",
                             Concat("members ", a, " and ", b, " both lead term ", one.term())};
      }
      if (auto loss = LossOf(one, other)) return loss;
    }
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
