#include "stage4-txn/txn/command_runner.h"

#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::txn {

asio::awaitable<absl::Status> CommandRunner::Run(const kvrpcpb::Context& context,
                                                 std::vector<std::string> keys, Decide decide) {
  // >>> SOLUTION 4B-run: no other command may come between the read and the write
  TKV_CO_ASSIGN_OR_RETURN(const Latches::Held held, co_await latches_.Acquire(keys));
  WriteSet writes;
  kvrpcpb::Context read_context;
  {
    // Close the reader before the write, so that it does not keep old versions for so long.
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.Reader(context));
    for (const std::string& key : keys) TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(key)));
    TKV_CO_ASSIGN_OR_RETURN(writes, decide(MvccReader(*reader)));
    read_context = reader->context();
  }
  if (writes.empty()) co_return absl::OkStatus();
  co_return co_await storage_.Write(read_context, std::move(writes));
  // <<< SOLUTION
}

}  // namespace tinykv::txn
