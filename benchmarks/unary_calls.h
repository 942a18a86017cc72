// UnaryCalls creates calls for RunLoad() that all call one method of a server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/load.h"
#include "benchmarks/unary_client.h"
#include "common/base/random.h"

namespace tinykv::bench {

// It holds the data that all these calls share, and a slot for each call in flight. Later calls
// reuse the slots.
template <typename Request, typename Response>
class UnaryCalls {
 public:
  struct Kind {
    std::string path;  // "/package.Service/Method"
    std::function<void(Random&, Request&)> fill;
    std::function<std::string(const Response&)> check;  // returns "" or an error
  };

  UnaryCalls(UnaryClient& client, uint32_t in_flight, Kind kind)
      : client_(client), kind_(std::move(kind)), slots_(in_flight) {
    for (size_t i = 0; i < slots_.size(); ++i) slots_[i].random = Random(i + 1);
  }

  void Start(uint32_t index, Done done) {
    Slot& slot = slots_[index];
    slot.done = std::move(done);
    kind_.fill(slot.random, slot.request);
    client_.Call(index, kind_.path, slot.request.SerializeAsString(),
                 [this, &slot](const absl::StatusOr<std::string>& message) {
                   std::exchange(slot.done, nullptr)(Outcome(slot, message));
                 });
  }

  // Returns a StartCall that owns a new UnaryCalls object.
  static StartCall Make(UnaryClient& client, uint32_t in_flight, Kind kind) {
    auto calls = std::make_shared<UnaryCalls>(client, in_flight, std::move(kind));
    return [calls](uint32_t slot, Done done) { calls->Start(slot, std::move(done)); };
  }

 private:
  struct Slot {
    Random random{0};
    Request request = {};
    Response response = {};
    Done done = nullptr;
  };

  // Returns "" or an error.
  std::string Outcome(Slot& slot, const absl::StatusOr<std::string>& message) const {
    if (!message.ok()) return std::string(message.status().message());
    if (!slot.response.ParseFromString(*message)) return kind_.path + ": no such message";
    return kind_.check(slot.response);
  }

  UnaryClient& client_;
  const Kind kind_;
  std::vector<Slot> slots_;
};

}  // namespace tinykv::bench
