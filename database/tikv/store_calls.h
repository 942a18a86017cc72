// AddStoreCalls() completes the service tikvpb.Tikv with the calls that tikvpb.proto does not name.
//
// client-go takes each error of gRPC for a failed store, and tries again for 40 s. So the calls
// that TinyKV lacks get a response, with the reason in a field that ends the attempts.
#pragma once

#include "database/tikv/tikv_service.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::ranges {

// Adds SplitRegion, GetHealthFeedback and the refusals.
void AddStoreCalls(TikvService& service, const RegionParts& parts);

// Returns an rpc that runs `serve` for admins. It answers others with a rangepb.PlainResponse.
Rpc::Unary ForAdmins(Rpc::Unary serve);

}  // namespace tinykv::ranges
