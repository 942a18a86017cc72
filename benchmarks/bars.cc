#include "benchmarks/bars.h"

#include <cstdio>
#include <optional>

#include "common/base/strings.h"

namespace tinykv::bench {
namespace {

// RateBar is a target for the rate of a workload, as a multiple of etcd's operations per second.
struct RateBar {
  const char* workload;
  double least;
  double aim;  // a higher goal; 0 for none
};

constexpr RateBar kRateBars[] = {{"put-256", 2.0, 2.5}, {"get-256", 3.0, 0}};
constexpr RateBar kLibraryBars[] = {{"put-256", 4.0, 0}, {"get-256", 5.0, 0}};

// In these workloads, our median latency must not be longer than etcd's.
constexpr const char* kLatencyBars[] = {"put-1", "get-1"};

const Row* Find(const std::vector<Row>& rows, const std::string& workload,
                const std::string& subject) {
  for (const Row& row : rows) {
    if (row.workload == workload && row.subject == subject) return &row;
  }
  return nullptr;
}

const char* Verdict(bool is_met) { return is_met ? "met" : "MISSED"; }

std::string RateLine(const RateBar& bar, double ratio) {
  char line[160];
  std::snprintf(line, sizeof(line), "%-8s %.2f times etcd's rate; bar %.1f: %s", bar.workload,
                ratio, bar.least, Verdict(ratio >= bar.least));
  std::string text = line;
  if (bar.aim > 0) {
    std::snprintf(line, sizeof(line), "; aim %.1f: %s", bar.aim, Verdict(ratio >= bar.aim));
    text += line;
  }
  return text + "\n";
}

std::string LatencyLine(const char* workload, const Row& ours, const Row& etcd) {
  char line[160];
  std::snprintf(line, sizeof(line),
                "%-8s median latency %.3f ms, etcd's %.3f ms; must not be longer: %s\n", workload,
                ours.p50_ms, etcd.p50_ms, Verdict(ours.p50_ms <= etcd.p50_ms));
  return line;
}

std::string StageLine(const char* workload, double ratio) {
  char line[160];
  std::snprintf(line, sizeof(line),
                "%-8s stage 3 has %.2f times the rate of stage 2; bar 0.95: %s\n", workload, ratio,
                Verdict(ratio >= 0.95));
  return line;
}

// Returns one of the additional results of a row.
double ResultOf(const Row& row, const std::string& name) {
  for (const auto& [known, value] : row.more) {
    if (known == name) return value;
  }
  return 0;
}

std::string SlowestPutLine(const Row& row, double most_ms) {
  const double worst = ResultOf(row, "slowest_ms_max");
  char line[160];
  std::snprintf(
      line, sizeof(line),
      "%-8s slowest put %.0f ms, in the worst round %.0f ms; must be at most %.0f ms: %s\n",
      row.workload.c_str(), ResultOf(row, "slowest_ms"), worst, most_ms, Verdict(worst <= most_ms));
  return line;
}

std::string MoveLines(const Row& quiet, const Row& move) {
  const double worst = ResultOf(move, "change_seconds_max");
  char lines[320];
  std::snprintf(lines, sizeof(lines),
                "move     %.1f s, in the worst round %.1f s; must be at most 5 s: %s\n"
                "move     p99 latency of other puts %.1f ms, otherwise %.1f ms; must be at most "
                "twice as long: %s\n",
                ResultOf(move, "change_seconds"), worst, Verdict(worst <= 5), move.p99_ms,
                quiet.p99_ms, Verdict(move.p99_ms <= 2 * quiet.p99_ms));
  return lines;
}

// TxnBar is a target for transactions: a value that may be at most, or must be at least, `bar`.
struct TxnBar {
  bool is_maximum;
  double bar;
  double aim = 0;  // a higher goal, for commits with one phase; 0 for none
};

std::string TxnLine(const Row& row, const char* what, double value, const TxnBar& bar) {
  const auto verdict = [&](double limit) {
    return Verdict(bar.is_maximum ? value <= limit : value >= limit);
  };
  char line[200];
  std::snprintf(line, sizeof(line), "%-8s %.2f %s; %s %g: %s", row.workload.c_str(), value, what,
                bar.is_maximum ? "at most" : "at least", bar.bar, verdict(bar.bar));
  std::string text = line;
  if (bar.aim > 0) {
    std::snprintf(line, sizeof(line), "; with one phase %g: %s", bar.aim, verdict(bar.aim));
    text += line;
  }
  return text + "\n";
}

}  // namespace

std::string ToBars(const std::vector<Row>& rows) {
  std::string lines;
  for (const RateBar& bar : kRateBars) {
    const Row* ours = Find(rows, bar.workload, "tinykv");
    if (ours != nullptr && ours->ratio.has_value()) lines += RateLine(bar, *ours->ratio);
  }
  for (const RateBar& bar : kLibraryBars) {
    const Row* ours = Find(rows, bar.workload, "library");
    if (ours == nullptr || !ours->ratio.has_value()) continue;
    lines += TxnLine(*ours, "times etcd's rate through the library", *ours->ratio,
                     {.is_maximum = false, .bar = bar.least});
  }
  for (const char* workload : kLatencyBars) {
    const Row* ours = Find(rows, workload, "tinykv");
    const Row* etcd = Find(rows, workload, "etcd");
    if (ours != nullptr && etcd != nullptr) lines += LatencyLine(workload, *ours, *etcd);
  }
  for (const char* workload : {"put-256", "get-256"}) {
    const Row* stage3 = Find(rows, workload, "stage3");
    if (stage3 == nullptr || !stage3->ratio.has_value()) continue;
    lines += StageLine(workload, *stage3->ratio);
  }
  return lines;
}

std::string ToRegionBars(const std::vector<Row>& rows) {
  std::string lines;
  if (const Row* put = Find(rows, "put", "64-regions")) {
    char line[160];
    std::snprintf(line, sizeof(line), "put      %.2f times the rate of one region; bar 0.9: %s\n",
                  *put->ratio, Verdict(*put->ratio >= 0.9));
    lines += line;
  }
  if (const Row* split = Find(rows, "split", "split")) lines += SlowestPutLine(*split, 200);
  if (const Row* transfer = Find(rows, "transfer", "transfer")) {
    lines += SlowestPutLine(*transfer, 50);
  }
  const Row* quiet = Find(rows, "move", "quiet");
  const Row* move = Find(rows, "move", "move");
  if (quiet != nullptr && move != nullptr) lines += MoveLines(*quiet, *move);
  uint64_t errors = 0;
  for (const Row& row : rows) errors += row.errors;
  return Concat(lines, "all      ", errors, " calls failed; none may fail: ", Verdict(errors == 0),
                "\n");
}

std::string ToTxnBars(const std::vector<Row>& rows) {
  std::string lines;
  // Adds a line that compares two rows, if both exist.
  const auto compare = [&](const char* workload, const char* subject, const char* other,
                           const char* what, double (*value)(const Row&, const Row&),
                           const TxnBar& bar) {
    const Row* row = Find(rows, workload, subject);
    const Row* baseline = Find(rows, workload, other);
    if (row == nullptr || baseline == nullptr) return;
    lines += TxnLine(*row, what, value(*row, *baseline), bar);
  };
  const auto latency = [](const Row& row, const Row& other) { return row.p50_ms / other.p50_ms; };
  const auto rate = [](const Row& row, const Row&) { return row.ratio.value_or(0); };
  const auto time = [](const Row& row, const Row& other) {
    return other.ops_per_second / row.ops_per_second;
  };
  const auto rows_for_cpu = [](const Row& row, const Row&) {
    return ResultOf(row, "rows_per_cpu_second") / 1e6;
  };
  const auto versions = [](const Row& row, const Row& other) {
    return ResultOf(row, "rows_per_cpu_second") / ResultOf(other, "rows_per_cpu_second");
  };
  const auto slowest = [](const Row& row, const Row&) { return ResultOf(row, "slowest_ms") / 1e3; };
  compare("txn-1", "tinykv", "raw", "times the median latency of a raw put", latency,
          {.is_maximum = true, .bar = 2.5, .aim = 1.4});
  compare("txn-256", "tinykv", "raw", "times the rate of raw puts", rate,
          {.is_maximum = false, .bar = 0.35, .aim = 0.8});
  compare("get-256", "tinykv", "raw", "times the rate of raw gets", rate,
          {.is_maximum = false, .bar = 0.7});
  compare("scan", "tinykv", "tinykv", "million rows per second and core", rows_for_cpu,
          {.is_maximum = false, .bar = 1});
  compare("scan", "5-versions", "tinykv", "times as many with 5 versions per row", versions,
          {.is_maximum = false, .bar = 0.5});
  compare("accounts", "64-clients", "1-client", "times the rate of one client", rate,
          {.is_maximum = false, .bar = 0.5});
  compare("accounts", "64-clients", "1-client", "s for the slowest transaction", slowest,
          {.is_maximum = true, .bar = 1});
  compare("versions", "10000", "1", "times the time for a key with one version", time,
          {.is_maximum = true, .bar = 1.5});
  compare("history", "at once", "compacted", "times the time after a compaction", time,
          {.is_maximum = true, .bar = 1.2});
  const auto etcd = [](const Row& row, const Row&) { return ResultOf(row, "times_etcd"); };
  compare("txn-1", "tinykv", "etcd", "times etcd's rate", etcd, {.is_maximum = false, .bar = 2});
  compare("txn-256", "tinykv", "etcd", "times etcd's rate", etcd, {.is_maximum = false, .bar = 3});
  return lines;
}

}  // namespace tinykv::bench
