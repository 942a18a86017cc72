#pragma once

#include <functional>

#include "common/server/server.h"
#include "database/tikv/tikv_service.h"
#include "stage3-multiraft/extras/raw/raw_commands.h"

namespace tinykv {

namespace internal {

using RawPairs = RawCommands::Answer<tikvpb::RawPairsResponse>;

RawPairs WithOnlyRegionErrors(RawPairs answer);
RawCommands::Answer<kvextpb::RawCASResponse> SwapOnce(RawCommands& commands,
                                                      const kvextpb::RawCASRequest& request);

template <typename Object, typename Request, typename Response>
Handler<Request, Response> RawCall(
    Object& object, RawCommands::Answer<Response> (Object::*method)(const Request&)) {
  return [&object, method](const Request& request) {
    if constexpr (std::is_same_v<Response, tikvpb::RawPairsResponse>) {
      return WithOnlyRegionErrors((object.*method)(request));
    } else {
      return (object.*method)(request);
    }
  };
}

}  // namespace internal

// Calls `add` with the name, the role, the kind and the Handler of each raw call of TiKV's clients.
template <typename Add>
void ForEachTikvRawCall(RawCommands& commands, Add add) {
  using internal::RawCall;
  using enum CallKind;
  add("RawGet", Role::kRead, kReading, RawCall(commands.handlers(), &RawHandlers::RawGet));
  add("RawGetKeyTTL", Role::kRead, kReading, RawCall(commands, &RawCommands::GetKeyTtl));
  add("RawBatchGet", Role::kRead, kReading, RawCall(commands, &RawCommands::BatchGet));
  add("RawScan", Role::kRead, kReading, RawCall(commands, &RawCommands::Scan));
  add("RawBatchScan", Role::kRead, kReading, RawCall(commands, &RawCommands::BatchScan));
  add("RawChecksum", Role::kRead, kReading, RawCall(commands, &RawCommands::Checksum));
  add("RawPut", Role::kWrite, kWriting, RawCall(commands, &RawCommands::Put));
  add("RawDelete", Role::kWrite, kWriting, RawCall(commands.handlers(), &RawHandlers::RawDelete));
  add("RawCompareAndSwap", Role::kWrite, kWriting,
      Handler<kvextpb::RawCASRequest, kvextpb::RawCASResponse>(
          std::bind_front(internal::SwapOnce, std::ref(commands))));
  add("RawBatchPut", Role::kWrite, kWriting, RawCall(commands, &RawCommands::BatchPut));
  add("RawBatchDelete", Role::kWrite, kWriting, RawCall(commands, &RawCommands::BatchDelete));
  add("RawDeleteRange", Role::kWrite, kWriting, RawCall(commands, &RawCommands::DeleteRange));
}

// Makes `server` handle the raw requests of TiKV's clients with `commands`, which must outlive the
// server.
void InstallTikvRaw(Server& server, RawCommands& commands, const MoreTikvCalls& more = {});

}  // namespace tinykv
