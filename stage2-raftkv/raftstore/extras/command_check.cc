#include "stage2-raftkv/raftstore/extras/command_check.h"

#include <optional>

#include "common/base/coding.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {
namespace {

// Removes field `number` from the front of `message`, and returns its bytes. Changes nothing unless
// the field is there, and has a length of up to four bytes, which protobuf always accepts.
std::optional<std::string_view> TakeField(std::string_view& message, int number) {
  constexpr int kLengthDelimited = 2;
  constexpr size_t kTagAndLengthMax = 5;
  if (!message.starts_with(static_cast<char>(number << 3 | kLengthDelimited))) return std::nullopt;
  std::string_view rest = message.substr(1);
  std::string_view field;
  if (!GetLengthPrefixed(&rest, &field)) return std::nullopt;
  if (message.size() - rest.size() - field.size() > kTagAndLengthMax) return std::nullopt;
  message = rest;
  return field;
}

// Returns whether these are the bytes of a request that AddRequests() makes.
bool IsPlainRequest(std::string_view request) {
  using raft_cmdpb::PutRequest;
  using raft_cmdpb::Request;
  if (request.size() < 2 || request[0] != Request::kCmdTypeFieldNumber << 3) return false;
  const bool is_put = request[1] == raft_cmdpb::Put;
  if (!is_put && request[1] != raft_cmdpb::Delete) return false;
  request.remove_prefix(2);
  std::optional<std::string_view> write =
      TakeField(request, is_put ? int{Request::kPutFieldNumber} : int{Request::kDeleteFieldNumber});
  if (!write || !request.empty()) return false;
  // A delete has the same numbers for its two fields.
  if (!ParseColumnFamily(TakeField(*write, PutRequest::kCfFieldNumber).value_or("")).ok())
    return false;
  TakeField(*write, PutRequest::kKeyFieldNumber);
  if (is_put) TakeField(*write, PutRequest::kValueFieldNumber);
  return write->empty();
}

bool IsPlainWrite(std::string_view command) {
  using raft_cmdpb::RaftCmdRequest;
  // A longer header could reach protobuf's limit of nesting only as a part of the command.
  constexpr size_t kHeaderBytesMax = 100;
  const std::string_view header =
      TakeField(command, RaftCmdRequest::kHeaderFieldNumber).value_or("");
  if (header.size() > kHeaderBytesMax || !raft_cmdpb::RaftRequestHeader().ParseFromArray(
                                             header.data(), static_cast<int>(header.size()))) {
    return false;
  }
  while (const auto request = TakeField(command, RaftCmdRequest::kRequestsFieldNumber)) {
    if (!IsPlainRequest(*request)) return false;
  }
  return command.empty();
}

}  // namespace

absl::Status CheckCommand(std::string_view data, raft::EntryType type) {
  if (type == raft::EntryType::kNormal && IsPlainWrite(data)) return absl::OkStatus();
  return ParseCommand(data, type).status();
}

}  // namespace tinykv::raftstore
