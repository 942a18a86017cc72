#include "database/placement/load_meter.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <string_view>

namespace tinykv::load {
namespace {

// A call of the kind kUntimed counts as a request, but is in no latency. kOther does not count.
enum class Kind { kOther, kRead, kWrite, kUntimed };

// Both protocols have the same names. A method that is not listed here counts as a read or a write,
// so the dashboard cannot miss a new call.
Kind KindOf(const MetricSink::Labels& labels) {
  // Operators and background work make these calls, and no application waits for them.
  static constexpr std::string_view kOfOperators[] = {
      "Backup",      "ChangeRegion", "Check",
      "KvGC",        "KvLockWaits",  "KvScanLock",
      "SplitRegion", "StoreStatus",  "UnsafeDestroyRange"};
  // These wait for other transactions on purpose, or work through a whole region.
  static constexpr std::string_view kLong[] = {"KvCheckTxnStatus",  "KvLock",
                                               "KvPessimisticLock", "KvDeleteRange",
                                               "RawChecksum",       "RawDeleteRange"};
  // These only look after locks, mostly after a conflict. Many of them write nothing, so they would
  // make the writes look fast.
  static constexpr std::string_view kForLocks[] = {
      "KvBatchRollback", "KvCheckSecondaryLocks", "KvCleanup",     "KVPessimisticRollback",
      "KvReserve",       "KvResolveLock",         "KvTxnHeartBeat"};
  const std::string_view method = labels.at("method");
  const auto is_in = [method](const auto& names) {
    return std::find(std::begin(names), std::end(names), method) != std::end(names);
  };
  if (is_in(kOfOperators)) return Kind::kOther;
  if (is_in(kLong) || is_in(kForLocks)) return Kind::kUntimed;
  for (const char* word : {"Get", "Scan", "Read", "Changes", "Coprocessor"}) {
    if (method.find(word) != std::string_view::npos) return Kind::kRead;
  }
  return Kind::kWrite;
}

uint64_t Whole(double value) { return static_cast<uint64_t>(std::llround(std::max(value, 0.0))); }

uint64_t Micros(Duration time) { return Whole(static_cast<double>(time.count()) / 1e3); }

}  // namespace

// Reader adds up the series of each metric.
class LoadMeter::Reader final : public MetricSink {
 public:
  explicit Reader(Reading& reading) : reading_(reading) {}

  void Counter(std::string_view name, std::string_view help, double value,
               const Labels& labels) override {
    if (name != "tinykv_requests_total") return Gauge(name, help, value, labels);
    if (value == 0 || KindOf(labels) == Kind::kOther) return;
    reading_.sums["requests"] += value;
    if (labels.at("method") == "KvPrewrite") reading_.sums["prewrites"] += value;
    const std::string& outcome = labels.at("outcome");
    if (outcome == "ok") return;
    const bool is_repeated = outcome == "region_error" || outcome == "busy" || outcome == "closed";
    reading_.sums[is_repeated ? "retries" : "errors"] += value;
  }
  void Gauge(std::string_view name, std::string_view /*help*/, double value,
             const Labels& /*labels*/) override {
    reading_.sums[std::string(name)] += value;
  }
  void Histogram(std::string_view name, std::string_view /*help*/,
                 const LatencyHistogram& histogram, const Labels& labels) override {
    const Kind kind = name == "tinykv_accepted_request_seconds" ? KindOf(labels) : Kind::kOther;
    if (kind != Kind::kRead && kind != Kind::kWrite) return;
    auto& buckets = kind == Kind::kRead ? reading_.reads : reading_.writes;
    for (size_t i = 0; i < buckets.size(); ++i) buckets[i] += histogram.count(i);
  }
  bool wants_details() const override { return false; }

 private:
  Reading& reading_;
};

LoadMeter::LoadMeter(const Metrics& metrics, const ProcessUsage& usage, Duration now)
    : metrics_(metrics), readings_{{.time = now, .usage = usage}} {}

loadpb::Load LoadMeter::Measure(const ProcessUsage& usage, Duration now) {
  if (readings_.size() > 2) readings_.pop_front();
  Reading& first = readings_.front();
  Reading& last = readings_.emplace_back(Reading{.time = now, .usage = usage});
  Reader reader(last);
  metrics_.Read(reader);
  const auto growth = [&](const char* name) { return last.sums[name] - first.sums[name]; };

  loadpb::Load load;
  load.set_period_micros(Micros(now - first.time));
  for (size_t i = 0; i < LatencyHistogram::kBuckets; ++i) {
    load.add_reads(last.reads[i] - first.reads[i]);
    load.add_writes(last.writes[i] - first.writes[i]);
  }
  load.set_requests(Whole(growth("requests")));
  load.set_errors(Whole(growth("errors")));
  load.set_retries(Whole(growth("retries")));
  if (last.sums.contains("tinykv_txn_commits_total")) {
    load.set_commits(Whole(growth("tinykv_txn_commits_total")));
  }
  load.set_prewrites(Whole(growth("prewrites")));
  load.set_conflicts(Whole(growth("tinykv_txn_conflicts_total")));
  load.set_deadlocks(Whole(growth("tinykv_txn_deadlocks_total")));
  load.set_lock_waits(Whole(growth("tinykv_txn_lock_waits_total")));
  load.set_lock_wait_micros(Whole(1e6 * growth("tinykv_txn_lock_wait_seconds_total")));
  // The engines do not know about a disk that hangs, or that gets no writes.
  const double sync = growth("tinykv_engine_wal_sync_seconds_total") /
                      std::max(growth("tinykv_engine_wal_syncs_total"), 1.0);
  load.set_sync_micros(Whole(1e6 * std::max(sync, last.sums["tinykv_store_sync_seconds"])));
  load.set_write_stalls(Whole(growth("tinykv_engine_write_stalls_total") +
                              last.sums["tinykv_engine_writes_stalled"]));
  load.set_processor_micros(Micros(usage.processor_time - first.usage.processor_time));
  load.set_processor_wait_micros(Micros(usage.processor_wait - first.usage.processor_wait));
  load.set_milliprocessors(Whole(1e3 * usage.processors));
  load.set_memory_bytes(usage.memory_bytes);
  load.set_memory_bytes_max(usage.memory_bytes_max);
  return load;
}

}  // namespace tinykv::load
