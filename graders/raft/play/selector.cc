#include "graders/raft/play/selector.h"

#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/play/words.h"

namespace tinykv::grading {
namespace {

std::string WordOf(const raft::EntryId& id) { return Concat(id.index, '@', id.term); }

std::string EntriesWord(const std::vector<raft::Entry>& entries, bool with_data) {
  std::string word;
  for (const raft::Entry& entry : entries) {
    word += Concat(word.empty() ? "" : ",", WordOf({entry.index, entry.term}));
    if (with_data && !entry.data.empty()) word += Concat(':', entry.data.view());
  }
  return word.empty() ? "none" : word;
}

// Returns the fields of a message that a pattern can name.
std::string FieldWords(const raft::Message& message, bool with_data) {
  const auto answer = [](bool accepts) -> std::string { return accepts ? " accept" : " reject"; };
  return std::visit(raft::Overloaded{
                        [](const raft::RequestVote& m) { return " last " + WordOf(m.last); },
                        [&](const raft::Vote& m) { return answer(m.is_granted); },
                        [&](const raft::PreVoteResponse& m) { return answer(m.is_granted); },
                        [&](const raft::Append& m) {
                          return Concat(" prev ", WordOf(m.previous), " entries ",
                                        EntriesWord(m.entries, with_data), " commit ", m.commit);
                        },
                        [](const raft::AppendAck& m) { return Concat(" accept index ", m.match); },
                        [](const raft::AppendRefusal& m) {
                          return Concat(" reject index ", m.hint.index, " rejected ", m.rejected);
                        },
                        [](const raft::Heartbeat& m) { return Concat(" round ", m.round); },
                        [](const raft::HeartbeatResponse& m) {
                          return Concat(" commit ", m.commit, " round ", m.round);
                        },
                        [](const raft::Snapshot& m) { return " snapshot " + WordOf(m.last); },
                        [](const auto&) { return std::string(); },
                    },
                    message.body);
}

// Counts the messages that match `text` and come before the first one that equals message `i`.
size_t MatchesBefore(const RaftGroup& group, size_t i, const std::string& text) {
  std::vector<std::string> words = WordsOf(text);
  const absl::StatusOr<MessagePattern> pattern = MessagePattern::Parse(words);
  size_t count = 0;
  for (const RaftGroup::Flying& flying : group.flight()) {
    if (flying.print == group.flight()[i].print) break;
    count += pattern.ok() && pattern->Matches(*flying.message) ? 1 : 0;
  }
  return count;
}

}  // namespace

Selector SelectorOf(const RaftGroup& group, size_t i) {
  const raft::Message& message = *group.flight().at(i).message;
  Selector selector;
  for (const std::string& part :
       {Concat(message.from, "->", message.to, ' ', raft::NameOf(message)),
        Concat(" term ", message.term), FieldWords(message, false)}) {
    selector.pattern += part;
    selector.delays = MatchesBefore(group, i, selector.pattern);
    if (selector.delays == 0) break;
  }
  return selector;
}

std::string FullPatternOf(const raft::Message& message, bool with_data) {
  return Concat(message.from, "->", message.to, ' ', raft::NameOf(message), " term ", message.term,
                FieldWords(message, with_data));
}

}  // namespace tinykv::grading
