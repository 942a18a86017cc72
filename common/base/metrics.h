// Metrics holds the numbers that a program shows at /metrics, in the text format of Prometheus.
//
//   Counter& flushes = metrics.AddCounter("tinykv_flushes_total", "Memtables written out.");
//   flushes.Add();
//
// Create a metric once and keep the reference, which is valid as long as its Metrics. Counting is
// then one relaxed atomic addition, which is cheap enough for every request. Names follow the rules
// of Prometheus: they end with a base unit (seconds, bytes), and with _total if the number only
// grows.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "common/env/clock.h"

namespace tinykv {

// Counter is a number that only grows. Thread-safety: safe.
class Counter {
 public:
  void Add(uint64_t count = 1) { value_.fetch_add(count, std::memory_order_relaxed); }
  uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

// LatencyHistogram counts durations in buckets of up to 1 µs, 2 µs, 4 µs … 33 s, and longer.
// It is faster than the histogram of prometheus-cpp, which takes a lock and searches its buckets.
// This class computes the bucket from the highest bit.
//
// Thread-safety: safe. A read during Observe() may see the new duration in the count but not in the
// sum, or the other way round.
class LatencyHistogram {
 public:
  // Bucket i counts durations from 2^(i-1) to 2^i µs. The first and the last one are open-ended.
  static constexpr size_t kBuckets = 27;

  void Observe(Duration time);

  uint64_t count(size_t bucket) const { return counts_[bucket].load(std::memory_order_relaxed); }
  Duration sum() const { return Duration(sum_.load(std::memory_order_relaxed)); }

 private:
  std::array<std::atomic<uint64_t>, kBuckets> counts_{};
  std::atomic<int64_t> sum_{0};
};

// MetricSink is the interface through which a collector (see AddCollector()) reports its numbers.
class MetricSink {
 public:
  using Labels = std::map<std::string, std::string>;

  virtual ~MetricSink() = default;

  virtual void Counter(std::string_view name, std::string_view help, double value,
                       const Labels& labels) = 0;
  virtual void Gauge(std::string_view name, std::string_view help, double value,
                     const Labels& labels) = 0;
  virtual void Histogram(std::string_view /*name*/, std::string_view /*help*/,
                         const LatencyHistogram& /*histogram*/, const Labels& /*labels*/) {}
  // Returns false if collectors should leave out the numbers that are costly to get.
  virtual bool wants_details() const { return true; }

  void Counter(std::string_view name, std::string_view help, double value) {
    Counter(name, help, value, {});
  }
  void Gauge(std::string_view name, std::string_view help, double value) {
    Gauge(name, help, value, {});
  }
};

// Metrics creates metrics and formats them. Thread-safety: safe.
class Metrics {
 public:
  using Labels = MetricSink::Labels;
  using Collect = std::function<void(MetricSink& sink)>;

  // Registration keeps a collector registered until it is destroyed. Destroy it before its Metrics.
  class Registration;

  Metrics();
  ~Metrics();

  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // Adds one series. Series with the same name form a family: they have the same type and help
  // text, but different labels.
  Counter& AddCounter(std::string_view name, std::string_view help, const Labels& labels = {});
  LatencyHistogram& AddLatency(std::string_view name, std::string_view help,
                               const Labels& labels = {});

  // Registers `collect`. Each call of Read() or Text() then calls it, on the thread of that call,
  // to get more numbers. `collect` must not call this Metrics. The destructor of the result removes
  // `collect`, after it has waited for a running call.
  [[nodiscard]] std::unique_ptr<Registration> AddCollector(Collect collect);

  // Returns the sum of all counters with this name.
  uint64_t Sum(std::string_view name) const;

  // Passes all metrics to `sink`, which must not call this Metrics.
  void Read(MetricSink& sink) const;

  // Returns all metrics in the text format 0.0.4 of Prometheus.
  std::string Text() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class Metrics::Registration {
 public:
  Registration(State& state, uint64_t id) : state_(state), id_(id) {}
  ~Registration();

  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

 private:
  State& state_;
  const uint64_t id_;
};

}  // namespace tinykv
