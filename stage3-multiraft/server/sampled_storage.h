// WithSample() lets a RequestSample see the keys of the requests to a Storage.
#pragma once

#include <memory>

#include "common/storage/storage.h"
#include "stage3-multiraft/raftstore/region_size.h"
#include "stage3-multiraft/raftstore/request_sample.h"

namespace tinykv {

// Returns a Storage that forwards to `storage`, and notes the keys and the cost of some successful
// requests in `sample`. Both must outlive the result. All other requests cost nothing extra. `rule`
// turns the keys into split keys first, so that all versions of a hot key count as one key.
std::unique_ptr<Storage> WithSample(Storage& storage, raftstore::RequestSample& sample,
                                    SplitKeyRule rule = AnySplitKey);

}  // namespace tinykv
