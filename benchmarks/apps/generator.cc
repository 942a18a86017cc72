#include "benchmarks/apps/generator.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <functional>
#include <future>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/txn_status.h"
#include "common/env/wait_for.h"

namespace tinykv::bench::apps {
namespace {

constexpr size_t kLoadRecords = 100;  // A transaction of etcd has at most 128 operations.
constexpr uint32_t kLoadClients = 4;
constexpr uint32_t kCheckRecords = 5000;

// After a conflict, the peers get the same pauses as our library makes by default.
constexpr Duration kPauseMin = std::chrono::milliseconds(2);
constexpr Duration kPauseMax = std::chrono::milliseconds(100);

struct Client {
  Session& session;
  Executor& timers;
  Random random;
  Duration end = {};  // After this time, a conflict ends a transaction.
  uint64_t commits = 0;
  uint64_t attempts = 0;
  uint64_t refusals = 0;
  std::vector<uint32_t> latencies_us = {};
};

asio::awaitable<absl::Status> Perform(Client& client, std::variant<Work, KeyRange> operation) {
  if (const KeyRange* range = std::get_if<KeyRange>(&operation)) {
    TKV_CO_ASSIGN_OR_RETURN(const Records records, co_await client.session.Scan(*range));
    if (records.size() == range->limit) co_return absl::OkStatus();
    co_return DataLoss("a scan has found ", records.size(), " of ", range->limit, " rows");
  }
  for (Duration limit = kPauseMin;; limit = std::min(2 * limit, kPauseMax)) {
    absl::Status status = co_await client.session.Commit(std::get<Work>(operation));
    client.attempts += 1 + client.session.TakeRetries();
    if (status.ok()) ++client.commits;
    if (!absl::IsAborted(status) || SystemClock().Now() >= client.end) co_return status;
    const Duration pause(client.random.Between(limit.count() / 2, limit.count()));
    co_await SleepFor(client.timers, pause);
  }
}

// A Step performs the next operation of a client. It returns false if the client has finished.
using Step = std::function<asio::awaitable<absl::StatusOr<bool>>(Client& client)>;

asio::awaitable<absl::Status> RepeatStep(Client& client, const Step& step,
                                         std::atomic<bool>& has_failed) {
  while (!has_failed) {
    const absl::StatusOr<bool> goes_on = co_await step(client);
    if (!goes_on.ok()) has_failed = true;
    if (!goes_on.value_or(false)) co_return goes_on.status();
  }
  co_return absl::OkStatus();
}

// Runs all clients at the same time, until they have finished or one has failed.
absl::Status RunClients(std::vector<Client>& clients, const Step& step) {
  std::atomic<bool> has_failed = false;
  std::vector<std::future<absl::Status>> results;
  for (Client& client : clients) {
    std::promise<absl::Status> result;
    results.push_back(result.get_future());
    auto end = [result = std::move(result)](std::exception_ptr error, absl::Status status) mutable {
      if (error != nullptr) std::rethrow_exception(std::move(error));
      result.set_value(std::move(status));
    };
    StartCoroutine(InlineExecutor(), RepeatStep(client, step, has_failed), std::move(end));
  }
  absl::Status status;
  for (auto& result : results) status.Update(result.get());
  return status;
}

bool IsRefusal(const absl::Status& status) {
  const bool is_late = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  return is_late && !MayHaveCommitted(status);
}

RunResult SumUp(const std::vector<Client>& clients, Duration measured) {
  RunResult result;
  std::vector<uint32_t> latencies_us;
  for (const Client& client : clients) {
    result.commits += client.commits;
    result.attempts += client.attempts;
    result.refusals += client.refusals;
    latencies_us.append_range(client.latencies_us);
  }
  if (latencies_us.empty()) return result;
  std::ranges::sort(latencies_us);
  const size_t count = latencies_us.size();
  const auto percentile_ms = [&](size_t percent) {
    const uint32_t latency_us = latencies_us[(count - 1) * percent / 100];
    return latency_us / 1000.0;
  };
  result.operations_per_second =
      static_cast<double>(count) / std::chrono::duration<double>(measured).count();
  result.p50_ms = percentile_ms(50);
  result.p99_ms = percentile_ms(99);
  return result;
}

}  // namespace

Generator::Generator(System& system, uint64_t seed)
    : system_(system),
      timers_(MakeThreadExecutor({.threads = 1, .name = "pauses"})),
      seeds_(seed) {}

absl::Status Generator::SetClients(uint32_t clients) {
  while (sessions_.size() < clients) {
    TKV_ASSIGN_OR_RETURN(auto session, system_.Connect());
    sessions_.push_back(std::move(session));
  }
  sessions_.resize(clients);
  return absl::OkStatus();
}

absl::Status Generator::Load(const Workload& workload) {
  TKV_RETURN_IF_ERROR(SetClients(kLoadClients));
  std::vector<Client> clients;
  for (const auto& session : sessions_) clients.push_back({*session, *timers_, seeds_.Fork()});
  const Records records = workload.InitialRecords();
  if (records.empty()) return absl::OkStatus();
  std::atomic<size_t> next = 0;
  const Step step = [&](Client& client) -> asio::awaitable<absl::StatusOr<bool>> {
    const size_t first = next.fetch_add(kLoadRecords);
    if (first >= records.size()) co_return false;
    const size_t end = std::min(first + kLoadRecords, records.size());
    Work work;
    work.compute = [&records, first, end](const Values&) {
      return Writes{.inserts = Records(records.data() + first, records.data() + end)};
    };
    TKV_CO_RETURN_IF_ERROR(co_await Perform(client, std::move(work)));
    co_return true;
  };
  TKV_RETURN_IF_ERROR(RunClients(clients, step));
  return system_.FinishLoad();
}

absl::StatusOr<RunResult> Generator::Run(const Workload& workload, const RunTimes& times) {
  const std::vector<Duration>& arrivals = times.arrivals;
  if (!arrivals.empty()) TKV_RETURN_IF_ERROR(SetClients(static_cast<uint32_t>(arrivals.size())));
  if (sessions_.empty()) return FailedPrecondition("there are no clients");
  const Clock& clock = SystemClock();
  const Duration first = clock.Now();
  const Duration begin = first + times.warm_up;
  const Duration end = begin + times.measured;
  std::vector<Client> clients;
  for (const auto& session : sessions_) clients.push_back({*session, *timers_, seeds_.Fork(), end});
  timeline_ = std::vector<std::atomic<uint32_t>>((end - first) / kTimelineInterval);
  const Step step = [&](Client& client) -> asio::awaitable<absl::StatusOr<bool>> {
    if (!arrivals.empty()) {
      const Duration due = first + arrivals[static_cast<size_t>(&client - clients.data())];
      co_await SleepFor(client.timers, std::max(due - clock.Now(), Duration(0)));
    }
    const Duration began = clock.Now();
    const absl::Status status = co_await Perform(client, workload.Next(client.random));
    const Duration now = clock.Now();
    if (status.ok() && now < end) {
      if (now >= begin) client.latencies_us.push_back((now - began) / std::chrono::microseconds(1));
      const size_t interval = (now - first) / kTimelineInterval;
      if (interval < timeline_.size()) ++timeline_[interval];
    } else if (tolerates_refusals_ && IsRefusal(status)) {
      ++client.refusals;
    } else if (!status.ok() && !absl::IsAborted(status)) {
      co_return status;
    }
    co_return arrivals.empty() && now < end;
  };
  TKV_RETURN_IF_ERROR(RunClients(clients, step));
  const RunResult result = SumUp(clients, times.measured);
  commits_[&workload] += result.commits;
  return result;
}

absl::Status Generator::Check(const Workload& workload, uint64_t other_commits) {
  TKV_RETURN_IF_ERROR(SetClients(1));
  const auto read = [this](Key start, Key end, const Visit& visit) -> absl::Status {
    while (start < end) {
      const KeyRange range = {.start = start, .end = end, .limit = kCheckRecords};
      TKV_ASSIGN_OR_RETURN(const Records page,
                           WaitFor(InlineExecutor(), sessions_[0]->Scan(range)));
      for (const Record& record : page) {
        if (record.key < start || record.key >= end) return DataLoss("a scan has left its range");
        TKV_RETURN_IF_ERROR(visit(record));
      }
      start = page.empty() ? end : page.back().key + 1;
    }
    return absl::OkStatus();
  };
  return workload.Check(read, commits(workload) + other_commits);
}

}  // namespace tinykv::bench::apps
