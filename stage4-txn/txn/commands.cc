#include "stage4-txn/txn/commands.h"

#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "common/base/status.h"
#include "stage4-txn/txn/key_commands.h"

namespace tinykv::txn {
namespace {

template <typename Request>
std::vector<std::string> KeysOf(const Request& request) {
  return {request.keys().begin(), request.keys().end()};
}

// Returns the response to a command that has ended like this.
template <typename Response>
absl::StatusOr<Response> ResponseOf(KeyResult result) {
  TKV_RETURN_IF_ERROR(result.status());
  Response response;
  if (std::optional<kvrpcpb::KeyError>& error = *result) *response.mutable_error() = *error;
  return response;
}

}  // namespace

asio::awaitable<KeyResult> ChangeKeys(const Command& command, std::vector<std::string> keys,
                                      KeyCommand change) {
  const std::set<std::string> unique(keys.begin(), keys.end());
  std::optional<kvrpcpb::KeyError> error;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    MvccWriter writer;
    for (const std::string& key : unique) {
      TKV_ASSIGN_OR_RETURN(error, change(reader, key, writer));
      if (error) return WriteSet();
    }
    return std::move(writer).Take();
  };
  TKV_CO_RETURN_IF_ERROR(co_await command.Run(std::move(keys), decide));
  co_return error;
}

asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> HandlePrewrite(
    const kvrpcpb::PrewriteRequest& request, const Command& command) {
  std::map<std::string_view, const kvrpcpb::Mutation*> mutations;
  std::vector<std::string> to_lock;
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    mutations[mutation.key()] = &mutation;
    to_lock.push_back(mutation.key());
  }
  kvrpcpb::PrewriteResponse response;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    MvccWriter writer;
    for (const auto& [key, mutation] : mutations) {
      TKV_ASSIGN_OR_RETURN(auto error, Prewrite(reader, request, *mutation, writer));
      if (error) *response.add_errors() = *std::move(error);
    }
    if (!response.errors().empty()) return WriteSet();
    return std::move(writer).Take();
  };
  TKV_CO_RETURN_IF_ERROR(co_await command.Run(std::move(to_lock), decide));
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> HandleCommit(
    const kvrpcpb::CommitRequest& request, const Command& command) {
  const auto commit = [&](const MvccReader& reader, const std::string& key, MvccWriter& writer) {
    return Commit(reader, key, request.start_version(), request.commit_version(), writer);
  };
  co_return ResponseOf<kvrpcpb::CommitResponse>(
      co_await ChangeKeys(command, KeysOf(request), commit));
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> HandleRollback(
    const kvrpcpb::BatchRollbackRequest& request, const Command& command) {
  const auto roll_back = [&](const MvccReader& reader, const std::string& key, MvccWriter& writer) {
    return RollBack(reader, key, request.start_version(), writer);
  };
  co_return ResponseOf<kvrpcpb::BatchRollbackResponse>(
      co_await ChangeKeys(command, KeysOf(request), roll_back));
}

asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> HandleCheckStatus(
    const kvrpcpb::CheckTxnStatusRequest& request, const Command& command) {
  kvrpcpb::CheckTxnStatusResponse response;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    MvccWriter writer;
    TKV_ASSIGN_OR_RETURN(response, CheckStatus(reader, request, writer));
    return std::move(writer).Take();
  };
  std::vector<std::string> keys(1, request.primary_key());
  TKV_CO_RETURN_IF_ERROR(co_await command.Run(std::move(keys), decide));
  co_return response;
}

}  // namespace tinykv::txn
