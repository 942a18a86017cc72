#include "benchmarks/apps/generator.h"

#include <algorithm>
#include <atomic>
#include <exception>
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

void StartOperation(Client& client, std::variant<Work, KeyRange> operation,
                    absl::AnyInvocable<void(const absl::Status&)> done) {
  StartCoroutine(InlineExecutor(), Perform(client, std::move(operation)),
                 [done = std::move(done)](std::exception_ptr error, absl::Status status) mutable {
                   if (error != nullptr) std::rethrow_exception(error);
                   done(status);
                 });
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
  const auto start = [&](uint32_t slot, Done done) {
    const size_t first = next.fetch_add(kLoadRecords);
    const size_t end = std::min(first + kLoadRecords, records.size());
    const auto compute = [&records, first, end](const Values&) {
      return Writes{.inserts = Records(records.data() + first, records.data() + end)};
    };
    StartOperation(clients[slot], Work{.compute = compute},
                   [done = std::move(done)](const absl::Status& status) mutable {
                     done(status.ok() ? "" : status.ToString());
                   });
  };
  const uint64_t calls = (records.size() + kLoadRecords - 1) / kLoadRecords;
  const LoadResult all = RunLoad({.in_flight = kLoadClients, .calls = calls}, SystemClock(), start);
  return all.errors == 0 ? system_.FinishLoad() : Internal(all.first_error);
}

absl::StatusOr<RunResult> Generator::Run(const Workload& workload, RunTimes times) {
  if (sessions_.empty()) return FailedPrecondition("there are no clients");
  const Clock& clock = SystemClock();
  const Duration first = clock.Now();
  const Duration begin = first + times.warm_up;
  const Duration end = begin + times.measured;
  std::vector<Client> clients;
  for (const auto& session : sessions_) clients.push_back({*session, *timers_, seeds_.Fork(), end});
  timeline_ = std::vector<std::atomic<uint32_t>>((end - first) / kTimelineInterval);
  std::atomic<bool> has_failed = false;
  std::atomic<uint64_t> refusals = 0;
  const auto start = [&](uint32_t slot, Done done) {
    auto note = [&, slot, began = clock.Now(),
                 done = std::move(done)](const absl::Status& status) mutable {
      const Duration now = clock.Now();
      if (status.ok() && now >= begin && now < end) {
        clients[slot].latencies_us.push_back((now - began) / std::chrono::microseconds(1));
      }
      const size_t interval = (now - first) / kTimelineInterval;
      if (status.ok() && interval < timeline_.size()) ++timeline_[interval];
      if (status.ok() || absl::IsAborted(status)) return done("");
      const bool is_late = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
      if (tolerates_refusals_ && is_late && !MayHaveCommitted(status)) {
        ++refusals;
        return done("");
      }
      has_failed = true;
      done(status.ToString());
    };
    StartOperation(clients[slot], workload.Next(clients[slot].random), std::move(note));
  };
  const LoadResult all = RunLoad({.in_flight = static_cast<uint32_t>(clients.size()),
                                  .duration = Duration::zero(),
                                  .goes_on = [&] { return !has_failed && clock.Now() < end; }},
                                 clock, start);
  if (all.errors > 0) return Internal(all.first_error);
  RunResult result = {.refusals = refusals};
  LoadResult& measured = result.measured;
  for (const Client& client : clients) {
    result.commits += client.commits;
    result.attempts += client.attempts;
    std::ranges::copy(client.latencies_us, std::back_inserter(measured.latencies_us));
  }
  commits_[&workload] += result.commits;
  std::ranges::sort(measured.latencies_us);
  measured.operations = measured.latencies_us.size();
  measured.seconds = std::chrono::duration<double>(times.measured).count();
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
