#include "stage2-raftkv/raft/wire.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace tinykv::raft {
namespace {

const std::string kBytes("\0\xff", 2);

Message OverTheWire(const Message& message) {
  eraftpb::Message read;
  EXPECT_TRUE(read.ParseFromString(ToWire(message).SerializeAsString()));
  return FromWire(read);
}

eraftpb::Message Parse(const std::string& text) {
  eraftpb::Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

// Form is one message body, both as a C++ struct and as protobuf text. All its fields are set.
struct Form {
  MessageBody body;
  std::string fields;
};

const std::vector<Form>& Forms() {
  static const std::vector<Form> forms = {
      {RequestVote{.last = {5, 4}, .by_leader = true},
       "msg_type: MsgRequestVote index: 5 log_term: 4 by_leader: true"},
      {Vote{.is_granted = true}, "msg_type: MsgRequestVoteResponse"},
      {Vote{.is_granted = false}, "msg_type: MsgRequestVoteResponse reject: true"},
      {Append{
           .previous = {5, 4},
           .entries = {{.type = EntryType::kConfChange, .term = 6, .index = 7, .data = kBytes}, {}},
           .commit = 8},
       "msg_type: MsgAppend index: 5 log_term: 4 commit: 8 "
       "entries { entry_type: EntryConfChange term: 6 index: 7 data: '\\000\\377' } entries {}"},
      {AppendAck{.match = 5}, "msg_type: MsgAppendResponse index: 5"},
      {AppendRefusal{.rejected = 9, .hint = {5, 4}},
       "msg_type: MsgAppendResponse reject: true rejected_index: 9 index: 5 log_term: 4"},
      {Heartbeat{.round = 9}, "msg_type: MsgHeartbeat round: 9"},
      {HeartbeatResponse{.commit = 8, .round = 9},
       "msg_type: MsgHeartbeatResponse commit: 8 round: 9"},
      {Snapshot{.last = {9, 6}, .members = {11, 12}, .data = kBytes},
       "msg_type: MsgSnapshot snapshot { data: '\\000\\377' "
       "metadata { index: 9 term: 6 conf_state { nodes: 11 nodes: 12 } } }"},
      {PreVote{.last = {5, 4}}, "msg_type: MsgRequestPreVote index: 5 log_term: 4"},
      {PreVoteResponse{.is_granted = true}, "msg_type: MsgRequestPreVoteResponse"},
      {PreVoteResponse{.is_granted = false}, "msg_type: MsgRequestPreVoteResponse reject: true"},
      {TransferLeader{}, "msg_type: MsgTransferLeader"},
      {TimeoutNow{}, "msg_type: MsgTimeoutNow"},
      {AskTerm{.number = 9}, "msg_type: MsgAskTerm round: 9"},
      {TellTerm{.number = 9}, "msg_type: MsgTellTerm round: 9"},
      {Sleep{.last = 9}, "msg_type: MsgSleep index: 9"},
      {UnknownMessage{.type = 42}, "msg_type: 42"},
  };
  return forms;
}

TEST(Wire, EveryTypeHasItsFormOfTheProtocol) {
  std::vector<bool> is_covered(std::variant_size_v<MessageBody>);
  for (const auto& [body, fields] : Forms()) {
    const Message message{.from = 2, .to = 1, .term = 3, .body = body};
    EXPECT_EQ(ToWire(message).SerializeAsString(),
              Parse("from: 2 to: 1 term: 3 " + fields).SerializeAsString())
        << ToWire(message).ShortDebugString();
    is_covered[body.index()] = true;
  }
  EXPECT_EQ(is_covered, std::vector<bool>(is_covered.size(), true));
}

TEST(Wire, EveryFieldArrives) {
  for (const Form& form : Forms()) {
    const Message message{.from = 2, .to = 1, .term = 3, .body = form.body};
    EXPECT_EQ(OverTheWire(message), message) << ToString(message);
  }
}

TEST(Wire, AnEmptyMessageStaysEmpty) {
  EXPECT_EQ(OverTheWire({}), Message{});
  EXPECT_FALSE(ToWire(Message{}).has_snapshot());
  EXPECT_TRUE(ToWire(Message{.body = Snapshot{}}).has_snapshot());
}

TEST(Wire, UnknownTypesKeepTheirNumber) {
  // The first three are local messages of PingCAP's TinyKV, which are never sent.
  for (const int number : {0, 1, 2, 10, 42, 256, 1'000'000, -1}) {
    const Message unknown{.body = UnknownMessage{.type = number}};
    EXPECT_EQ(OverTheWire(unknown), unknown) << number;
  }
  for (const int number : {42, -1}) {
    const Entry entry{.type = EntryType{number}};
    EXPECT_EQ(FromWire(ToWire(entry)), entry) << number;
  }
}

TEST(Wire, EntryTypesHaveTheNumbersOfTheProtocol) {
  EXPECT_EQ(static_cast<int>(EntryType::kNormal), eraftpb::EntryNormal);
  EXPECT_EQ(static_cast<int>(EntryType::kConfChange), eraftpb::EntryConfChange);
}

TEST(Wire, MessageTypesHaveTheNamesOfTheProtocol) {
  const auto* const numbers = eraftpb::MessageType_descriptor();
  int known = 0;
  for (int i = 0; i < numbers->value_count(); ++i) {
    eraftpb::Message message;
    message.set_msg_type(static_cast<eraftpb::MessageType>(numbers->value(i)->number()));
    std::string name(numbers->value(i)->name());  // such as MsgRequestPreVote
    name.erase(0, 3);
    if (name.starts_with("RequestPreVote")) name.erase(0, 7);
    if (Is<UnknownMessage>(FromWire(message))) continue;
    EXPECT_EQ(NameOf(FromWire(message)), name);
    ++known;
  }
  EXPECT_EQ(numbers->value_count() - known, 3);  // the local messages
}

}  // namespace
}  // namespace tinykv::raft
