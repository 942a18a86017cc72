// RefusedStream is a stream that the server refuses immediately. It deletes itself when gRPC has
// finished with it.
//
// Thread-safety: none.
#pragma once

#include "absl/status/status.h"
#include "common/transport/wire_bytes.h"

namespace tinykv {

template <typename Reactor>
class RefusedStream final : public Reactor {
 public:
  explicit RefusedStream(const absl::Status& status) { this->Finish(ToGrpc(status)); }
  void OnDone() override { delete this; }
};

}  // namespace tinykv
