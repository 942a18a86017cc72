#include "tests/simulation/slow_reports.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <sstream>

#include "database/ctl/lock_waits.h"
#include "tests/simulation/clients/shift.h"

namespace tinykv::simulation {
namespace {

constexpr char kLastOrderKey[] = "z/order/last";

struct ReportOutcome {
  absl::Status commit;
  Duration longest_order = {};
};

// Runs a report that calls `compute` with its start timestamp, between its scan and its write.
// Errors: those of the shop.
absl::StatusOr<ReportOutcome> RunReportBesideShop(Cluster& cluster, Duration deadline,
                                                  absl::FunctionRef<void(uint64_t)> compute) {
  const auto order = [](blocking::Transaction& txn) {
    txn.Put(kLastOrderKey, Concat(txn.timestamp()));
    return absl::OkStatus();
  };
  const auto report = [&](blocking::Transaction& txn) {
    TKV_RETURN_IF_ERROR(txn.Scan("z/order/", "z/order0").status());
    compute(txn.timestamp());
    txn.Put("a/total", "written");
    return absl::OkStatus();
  };
  const std::shared_ptr<Database> shop = OpenDatabase(cluster);
  const std::shared_ptr<Database> office =
      OpenDatabase(cluster, {.deadline = deadline, .isolation = IsolationLevel::kSerializable});
  ReportOutcome outcome;
  absl::Status ordered;
  std::atomic<bool> is_over = false;
  auto thread = MakeThreadExecutor({.threads = 1, .name = "shop"});
  thread->Post([&] {
    while (!is_over.load()) {
      const Duration began = cluster.Now();
      ordered.Update(blocking::Run(*shop, order).status());
      outcome.longest_order = std::max(outcome.longest_order, cluster.Now() - began);
      Thread::Sleep(std::chrono::milliseconds(500));
    }
  });
  outcome.commit = blocking::Run(*office, report).status();
  is_over = true;
  thread.reset();
  TKV_RETURN_IF_ERROR(ordered);
  return outcome;
}

bool IsShopListedAsWaiter(Cluster& cluster, uint64_t owner) {
  std::ostringstream warnings;
  const kvextpb::LockWaitsResponse listed = ctl::ReadLockWaits(cluster.OptionsOfClient(), warnings);
  if (!warnings.str().empty()) cluster.Log(warnings.str());
  for (const kvextpb::ListedReservation& reservation : listed.reservations()) {
    for (const kvextpb::LockWait& wait : reservation.waits()) {
      if (wait.owner() == owner && wait.waiter() > owner && wait.key() == kLastOrderKey)
        return true;
    }
  }
  return false;
}

}  // namespace

absl::Status CheckListedReservation(Cluster& cluster) {
  bool is_listed = false;
  const auto compute = [&](uint64_t start) {
    Thread::Sleep(std::chrono::seconds(2));
    is_listed = IsShopListedAsWaiter(cluster, start);
  };
  TKV_ASSIGN_OR_RETURN(const ReportOutcome outcome,
                       RunReportBesideShop(cluster, std::chrono::seconds(20), compute));
  TKV_RETURN_IF_ERROR(outcome.commit);
  return is_listed ? absl::OkStatus() : Unavailable("no store lists the shop as a waiter");
}

absl::Status CheckNoStallInVain(Cluster& cluster) {
  int attempts = 0;
  const auto compute = [&](uint64_t) {
    ++attempts;
    Thread::Sleep(std::chrono::seconds(6));
  };
  TKV_ASSIGN_OR_RETURN(const ReportOutcome outcome,
                       RunReportBesideShop(cluster, std::chrono::seconds(10), compute));
  if (attempts < 2) return Unavailable("the report had no retry: ", outcome.commit.ToString());
  if (outcome.longest_order < std::chrono::seconds(3)) return absl::OkStatus();
  return Unavailable("an order has taken ", outcome.longest_order / std::chrono::milliseconds(1),
                     " ms; the report has ended with ", outcome.commit.ToString());
}

}  // namespace tinykv::simulation
