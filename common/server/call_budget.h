// CallBudget is the ReadBudget of a call. It gets no extension before Lift(), and reserves the
// memory of the response while that grows.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/server/memory_budget.h"
#include "common/storage/region_error.h"

namespace tinykv {

class CallBudget final : public ReadBudget {
 public:
  // A read may use all of `responses`, or the size of the largest request if that is more.
  // `responses` must outlive this object.
  CallBudget(MemoryBudget& responses, uint64_t request_bytes_max)
      : responses_(responses), bytes_max_(std::max(responses.bytes_max(), request_bytes_max)) {}

  // Begins again. The read now gets extensions until `check` returns an error.
  void Lift(std::function<absl::Status()> check) {
    Reset();
    ReleaseMemory();
    check_ = std::move(check);
  }

  void ReleaseMemory() {
    memory_.Release();
    reserved_bytes_ = 0;
  }

 private:
  static constexpr size_t kUnreservedBytesMax = 1 << 20;

  absl::Status CheckExtension() override {
    return check_ ? check_() : ServerIsBusy("the read is too long for this thread");
  }

  absl::Status Reserve(size_t bytes) override {
    if (bytes <= reserved_bytes_ + kUnreservedBytesMax) return absl::OkStatus();
    if (bytes > bytes_max_) {
      return ResourceExhausted("the response would have more than ", bytes_max_ >> 20,
                               " MiB; ask for less, or raise limits.buffer_bytes of the store");
    }
    ReleaseMemory();
    if (!responses_.Reserve(bytes, nullptr, memory_)) {
      return ServerIsBusy("the responses to other requests use up the memory");
    }
    reserved_bytes_ = bytes;
    return absl::OkStatus();
  }

  MemoryBudget& responses_;
  const uint64_t bytes_max_;
  std::function<absl::Status()> check_;
  MemoryBudget::Reservation memory_;
  size_t reserved_bytes_ = 0;
};

}  // namespace tinykv
