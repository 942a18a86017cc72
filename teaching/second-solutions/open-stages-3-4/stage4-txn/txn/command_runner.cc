#include "stage4-txn/txn/command_runner.h"

#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::txn {

asio::awaitable<absl::Status> CommandRunner::Run(const kvrpcpb::Context& context,
                                                 std::vector<std::string> keys, Decide decide) {
  TKV_CO_ASSIGN_OR_RETURN(const Latches::Held held, co_await latches_.Acquire(keys));
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  for (const std::string& key : keys) TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(key)));
  TKV_CO_ASSIGN_OR_RETURN(WriteSet writes, decide(MvccReader(*reader)));
  if (writes.empty()) co_return absl::OkStatus();
  const kvrpcpb::Context as_read = reader->context();
  reader.reset();
  co_return co_await storage_.Write(as_read, std::move(writes));
}

}  // namespace tinykv::txn
