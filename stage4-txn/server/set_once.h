#pragma once

#include <type_traits>
#include <utility>

#include "common/base/check.h"
#include "common/server/server.h"

namespace tinykv {

// Sets a member of TinyKvHandlers. REQUIRES: it is empty, because each call has one handler.
template <typename Request, typename Response>
void SetOnce(Handler<Request, Response>& call,
             std::type_identity_t<Handler<Request, Response>> handler) {
  TKV_CHECK(call == nullptr);
  call = std::move(handler);
}

}  // namespace tinykv
