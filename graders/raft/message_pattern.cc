#include "graders/raft/message_pattern.h"

#include <charconv>
#include <map>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

// Creates the body of a message from a pattern.
using BodyFactory = raft::MessageBody (*)(const MessagePattern& pattern);

// Returns the types of messages that a pattern can name.
const std::map<std::string, BodyFactory>& Types() {
  using Pattern = MessagePattern;
  using Body = raft::MessageBody;
  static const std::map<std::string, BodyFactory> types = {
      {"Append",
       [](const Pattern& p) -> Body {
         return raft::Append{.previous = p.position.value_or(raft::EntryId()),
                             .entries = p.entries.value_or(std::vector<raft::Entry>()),
                             .commit = p.commit.value_or(0)};
       }},
      {"AppendResponse",
       [](const Pattern& p) -> Body {
         const raft::Index index = p.index.value_or(0);
         if (!p.reject.value_or(false)) return raft::AppendAck{.match = index};
         return raft::AppendRefusal{.rejected = p.rejected.value_or(0), .hint = {.index = index}};
       }},
      {"RequestVote",
       [](const Pattern& p) -> Body {
         return raft::RequestVote{.last = p.position.value_or(raft::EntryId())};
       }},
      {"RequestVoteResponse",
       [](const Pattern& p) -> Body {
         return raft::Vote{.is_granted = !p.reject.value_or(false)};
       }},
      {"Snapshot",
       [](const Pattern& p) -> Body {
         return raft::Snapshot{.last = p.snapshot.value_or(raft::EntryId())};
       }},
      {"Heartbeat",
       [](const Pattern& p) -> Body { return raft::Heartbeat{.round = p.round.value_or(0)}; }},
      {"HeartbeatResponse",
       [](const Pattern& p) -> Body {
         return raft::HeartbeatResponse{.commit = p.commit.value_or(0),
                                        .round = p.round.value_or(0)};
       }},
      {"TransferLeader", [](const Pattern&) -> Body { return raft::TransferLeader{}; }},
      {"TimeoutNow", [](const Pattern&) -> Body { return raft::TimeoutNow{}; }},
      {"PreVote",
       [](const Pattern& p) -> Body {
         return raft::PreVote{.last = p.position.value_or(raft::EntryId())};
       }},
      {"PreVoteResponse",
       [](const Pattern& p) -> Body {
         return raft::PreVoteResponse{.is_granted = !p.reject.value_or(false)};
       }},
  };
  return types;
}

absl::StatusOr<raft::Entry> ParseEntry(const std::string& word) {
  const size_t colon = word.find(':');
  const auto id = ParseEntryId(word.substr(0, colon));
  if (!id.ok()) return id.status();
  raft::Entry entry{.term = id->term, .index = id->index};
  if (colon != std::string::npos) entry.data = word.substr(colon + 1);
  return entry;
}

absl::StatusOr<std::vector<raft::Entry>> ParseEntries(const std::string& word) {
  std::vector<raft::Entry> entries;
  if (word == "none") return entries;
  for (size_t at = 0; at <= word.size();) {
    const size_t comma = std::min(word.find(',', at), word.size());
    auto entry = ParseEntry(word.substr(at, comma - at));
    if (!entry.ok()) return entry.status();
    entries.push_back(*std::move(entry));
    at = comma + 1;
  }
  return entries;
}

// Parses a word such as "1->2", where "*" is any peer. Returns false if the word is something else.
bool ParseLink(const std::string& word, MessagePattern& pattern) {
  const size_t arrow = word.find("->");
  if (arrow == std::string::npos) return false;
  const auto parse = [](const std::string& name, std::optional<raft::PeerId>& peer) {
    if (name == "*") return true;
    const auto id = ParseNumber(name);
    if (id.ok()) peer = *id;
    return id.ok();
  };
  return parse(word.substr(0, arrow), pattern.from) && parse(word.substr(arrow + 2), pattern.to);
}

template <typename T>
absl::Status SetPart(std::optional<T>& field, absl::StatusOr<T> value) {
  if (!value.ok()) return value.status();
  field = *std::move(value);
  return absl::OkStatus();
}

// Parses a field with a value. Returns nothing if there is no such field.
std::optional<absl::Status> ParseField(const std::string& name, const std::string& value,
                                       MessagePattern& pattern) {
  if (name == "term") return SetPart(pattern.term, ParseNumber(value));
  if (name == "commit") return SetPart(pattern.commit, ParseNumber(value));
  if (name == "index") return SetPart(pattern.index, ParseNumber(value));
  if (name == "rejected") return SetPart(pattern.rejected, ParseNumber(value));
  if (name == "round") return SetPart(pattern.round, ParseNumber(value));
  if (name == "prev" || name == "last") return SetPart(pattern.position, ParseEntryId(value));
  if (name == "snapshot") return SetPart(pattern.snapshot, ParseEntryId(value));
  if (name == "entries") return SetPart(pattern.entries, ParseEntries(value));
  return std::nullopt;
}

bool SameEntries(const std::vector<raft::Entry>& wanted, const std::vector<raft::Entry>& found) {
  if (wanted.size() != found.size()) return false;
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i].index != found[i].index || wanted[i].term != found[i].term) return false;
    if (!wanted[i].data.empty() && !(wanted[i].data == found[i].data)) return false;
  }
  return true;
}

// Fields contains the values that patterns compare. Only those that the message type has are set.
struct Fields {
  std::optional<raft::EntryId> position = {};
  std::optional<raft::Index> index = {};
  const std::vector<raft::Entry>* entries = nullptr;
  std::optional<raft::Index> commit = {};
  std::optional<raft::EntryId> snapshot = {};
  std::optional<bool> reject = {};
  std::optional<raft::Index> rejected = {};
  std::optional<uint64_t> round = {};
};

Fields FieldsOf(const raft::Message& message) {
  return std::visit(
      raft::Overloaded{
          [](const raft::RequestVote& m) { return Fields{.position = m.last}; },
          [](const raft::Vote& m) { return Fields{.reject = !m.is_granted}; },
          [](const raft::Append& m) {
            return Fields{.position = m.previous, .entries = &m.entries, .commit = m.commit};
          },
          [](const raft::AppendAck& m) { return Fields{.index = m.match, .reject = false}; },
          [](const raft::AppendRefusal& m) {
            return Fields{.index = m.hint.index, .reject = true, .rejected = m.rejected};
          },
          [](const raft::Heartbeat& m) { return Fields{.round = m.round}; },
          [](const raft::HeartbeatResponse& m) {
            return Fields{.commit = m.commit, .round = m.round};
          },
          [](const raft::Snapshot& m) { return Fields{.snapshot = m.last}; },
          [](const raft::PreVote& m) { return Fields{.position = m.last}; },
          [](const raft::PreVoteResponse& m) { return Fields{.reject = !m.is_granted}; },
          [](const auto&) { return Fields{}; },
      },
      message.body);
}

}  // namespace

absl::StatusOr<uint64_t> ParseNumber(const std::string& word) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (error != std::errc() || end != word.data() + word.size() || word.empty()) {
    return InvalidArgument(Quote(word), " is not a number");
  }
  return number;
}

absl::StatusOr<raft::EntryId> ParseEntryId(const std::string& word) {
  const size_t at = word.find('@');
  if (at == std::string::npos) {
    return InvalidArgument(Quote(word), " is not an entry; write INDEX@TERM, as in 4@2");
  }
  const auto index = ParseNumber(word.substr(0, at));
  const auto term = ParseNumber(word.substr(at + 1));
  if (!index.ok()) return index.status();
  if (!term.ok()) return term.status();
  return raft::EntryId{*index, *term};
}

absl::StatusOr<MessagePattern> MessagePattern::Parse(std::vector<std::string>& words) {
  MessagePattern pattern;
  size_t used = 0;
  while (used < words.size()) {
    const std::string& word = words[used];
    if (ParseLink(word, pattern)) {
      ++used;
    } else if (Types().contains(word)) {
      pattern.type = word;
      ++used;
    } else if (word == "reject" || word == "accept") {
      pattern.reject = word == "reject";
      ++used;
    } else {
      if (used + 1 >= words.size()) break;
      const auto status = ParseField(word, words[used + 1], pattern);
      if (!status) break;
      if (!status->ok()) return *status;
      used += 2;
    }
  }
  words.erase(words.begin(), words.begin() + static_cast<ptrdiff_t>(used));
  return pattern;
}

bool MessagePattern::Matches(const raft::Message& message) const {
  const auto is = [](const auto& wanted, const auto& found) { return !wanted || wanted == found; };
  const Fields fields = FieldsOf(message);
  return is(from, message.from) && is(to, message.to) && is(term, message.term) &&
         (!type || *type == raft::NameOf(message)) && is(position, fields.position) &&
         is(index, fields.index) &&
         (!entries || (fields.entries != nullptr && SameEntries(*entries, *fields.entries))) &&
         is(commit, fields.commit) && is(snapshot, fields.snapshot) && is(reject, fields.reject) &&
         is(rejected, fields.rejected) && is(round, fields.round);
}

raft::Message MessagePattern::ToMessage() const {
  return {.from = from.value_or(raft::kNone),
          .to = to.value_or(raft::kNone),
          .term = term.value_or(0),
          .body = Types().at(*type)(*this)};
}

std::string Describe(const raft::Message& message) {
  return Concat(message.from, "->", message.to, " ", raft::ToString(message));
}

}  // namespace tinykv::grading
