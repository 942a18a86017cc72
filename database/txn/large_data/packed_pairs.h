#pragma once

#include "common/server/server.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::txn {

using ScanHandler = Handler<kvrpcpb::ScanRequest, kvrpcpb::ScanResponse>;

// Returns a handler that sends the pairs of `scan` in one buffer, if the client accepts this. The
// client then needs no allocation for a pair.
ScanHandler WithPackedPairs(ScanHandler scan);

}  // namespace tinykv::txn
