#include "tests/simulation/clients/shift.h"

#include <chrono>
#include <utility>

#include "graders/task/values.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

// Without faults, a client ends its step within this time. A transaction gives up after 20 s.
constexpr std::chrono::seconds kLastStepTime{90};

}  // namespace

Shift::Shift(Cluster& cluster, Faults& faults, std::string prefix, bool follows_restore)
    : cluster_(cluster),
      faults_(faults),
      prefix_(std::move(prefix)),
      follows_restore_(follows_restore) {
  // The other workloads cannot tell what a recovery may do to their transactions.
  if (!cluster.plan().mistakes.empty()) {
    workloads_.push_back(StartRawKeys(*this));
    StartPlacement(*this);
    return;
  }
  workloads_.push_back(StartSharedKeys(*this));
  workloads_.push_back(StartTables(*this));
  workloads_.push_back(StartCounters(*this));
  workloads_.push_back(StartTickets(*this));
  if (cluster.plan().Has(Feature::kRawKeys)) {
    workloads_.push_back(StartRawKeys(*this));
    workloads_.push_back(StartRawModel(*this));
  }
  if (cluster.plan().Has(Feature::kSerializable)) StartBookings(*this);
  StartQueries(*this);
  StartLookups(*this);
  StartHolds(*this);
  if (cluster.plan().Has(Feature::kPlacement)) StartPlacement(*this);
}

void Shift::Stop() {
  is_over_ = true;
  cluster_.Log("tells the clients to stop");
  for (Host* client : clients_) {
    // A request of a client may take effect after the client has given up on it.
    const auto is_own = [client](const Call& call) {
      return &call.client().machine() == &client->machine();
    };
    const auto has_ended = [&] {
      return client->has_returned() && !cluster_.network().HasOpenCall(is_own);
    };
    Thread::Await([&] { return has_ended() || faults_.are_over(); });
    if (Thread::Await(has_ended, kLastStepTime)) continue;
    Found(client->has_returned() ? "a request of " : "", client->name(), " still waits, ",
          kLastStepTime.count(), " s after the last fault");
  }
}

void Shift::End() {
  Stop();
  for (const auto& workload : workloads_) workload->Check();
}

void Shift::ExcuseLoss(const std::string& start, const std::string& end) {
  for (const auto& workload : workloads_) workload->ExcuseLoss(start, end);
}

void Shift::AddClient(const std::string& name, std::function<Step()> connect) {
  Host& client = cluster_.AddClient(prefix_ + name, [this, connect = std::move(connect)] {
    const Step step = connect();
    while (!is_over_) step();
  });
  clients_.push_back(&client);
  faults_.Expose(client);
}

std::string Shift::AnySharedKey() const {
  const Plan& plan = cluster_.plan();
  Random& random = cluster_.random();
  const uint64_t index = random.Uniform(random.OneIn(4) ? plan.shared_keys.size() : plan.hot_keys);
  return Concat(prefix_, "shared/", plan.shared_keys[index]);
}

std::shared_ptr<Database> OpenDatabase(Cluster& cluster, TransactionOptions options) {
  ClientOptions client = cluster.OptionsOfClient();
  client.batches_requests = cluster.random().OneIn(3);
  options.seed = client.seed;
  options.async_commit = cluster.plan().Has(Feature::kAsyncCommit) && !cluster.random().OneIn(4);
  options.read_wait_max = std::chrono::milliseconds(grading::Draw(cluster.random(), {.high = 50}));
  return Database::Open(client, options).value();
}

void Rest(Cluster& cluster, Duration longest) {
  Thread::Sleep(Duration(cluster.random().Uniform(longest.count())));
}

}  // namespace tinykv::simulation
