// WriteMeter sends the writes of the ladders raft and store, and counts what they cost.
//
// A few writes come one at a time, and then many come at once. During this burst, one follower is
// cut off for a moment. The times do not depend on the answers, so a slow solution gets no less.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/promises.h"
#include "graders/sim/world.h"
#include "graders/task/cost.h"

namespace tinykv::grading {

class WriteMeter {
 public:
  static constexpr size_t kCalmWrites = 50;
  static constexpr size_t kWrites = 1000;
  static constexpr size_t kWriteBytes = 100;
  static constexpr Duration kSync = std::chrono::milliseconds(1);

  // Returns a link that takes exactly `delay`.
  static sim::LinkOptions Link(Duration delay) {
    return {.delay_min = delay, .delay_max = delay, .in_order = true, .capacity_messages = 10'000};
  }

  // A message from the leader needs `delay` to reach a majority. `world` must outlive the meter.
  WriteMeter(sim::World& world, Duration delay) : world_(world), latency_min_(2 * delay + kSync) {}

  // Runs the world for three seconds. `write` gets the number of each write, and random bytes.
  void Run(uint64_t seed, sim::NodeId follower,
           const std::function<void(size_t number, std::string data)>& write) {
    using std::chrono::microseconds, std::chrono::milliseconds;
    before_ = world_.network().total();
    Random random(seed);
    Duration time = {};
    for (size_t number = 0; number < kWrites; ++number) {
      time += microseconds(1 + random.Uniform(number < kCalmWrites ? 40'000 : 500));
      std::string data(kWriteBytes, '\0');
      for (char& byte : data) byte = static_cast<char>(random.Next());
      world_.After(time, [this, write, number, data] {
        begun_.push_back(world_.clock().Now());
        write(number, data);
      });
      if (number != kWrites / 2) continue;
      world_.After(time, [this, follower] { world_.network().Isolate(follower); });
      world_.After(time + milliseconds(10), [this] { world_.network().RepairAll(); });
    }
    world_.RunFor(std::chrono::seconds(3));
  }

  // Records that the leader has applied a write.
  void NoteDone(size_t number) {
    const Duration latency = world_.clock().Now() - begun_.at(number);
    is_too_early_ = is_too_early_ || latency < latency_min_;
    latencies_ += latency;
    ++done_;
  }

  // Fills `sheet` after Run(). `syncs` is the sum of all members.
  Result Fill(uint64_t syncs, CostSheet& sheet) {
    if (done_ != kWrites)
      return Stuck(promise::kLiveness, done_, " of ", kWrites, " writes have ended");
    if (is_too_early_)
      return Wrong(promise::kCommittedIsStored,
                   "a write has ended before a majority could have stored it");
    constexpr std::chrono::microseconds kUnit(1);
    const sim::LinkStats after = world_.network().total();
    const uint64_t followers = world_.node_count() - 1;
    sheet["messages"] = {after.sent - before_.sent, kWrites};
    sheet["bytes"] = {after.bytes_sent - before_.bytes_sent, kWrites,
                      followers * kWrites * kWriteBytes};
    sheet["syncs"] = {syncs, kWrites};
    sheet["latency"] = {static_cast<uint64_t>(latencies_ / kUnit), kWrites,
                        kWrites * static_cast<uint64_t>(latency_min_ / kUnit)};
    return std::nullopt;
  }

 private:
  sim::World& world_;
  const Duration latency_min_;
  sim::LinkStats before_;
  std::vector<Duration> begun_;
  Duration latencies_ = {};
  size_t done_ = 0;
  bool is_too_early_ = false;
};

}  // namespace tinykv::grading
