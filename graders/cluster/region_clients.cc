#include "graders/cluster/region_clients.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using Type = check::Operation::Type;

constexpr Duration kAnswerTimeout = milliseconds(2000);
constexpr Duration kRetryPause = milliseconds(40);

kvrpcpb::Context ContextOf(const RegionRoute& route) {
  kvrpcpb::Context context;
  context.set_region_id(route.region.id());
  *context.mutable_region_epoch() = route.region.region_epoch();
  *context.mutable_peer() = route.leader;
  return context;
}

}  // namespace

RegionClients::RegionClients(sim::World& world, const RegionsPlan& plan, FindStore find_store)
    : world_(world), plan_(plan), find_store_(std::move(find_store)), random_(plan.seed ^ 0x22) {
  for (uint64_t i = 0; i < plan.clients; ++i) clients_.push_back({.random = random_.Fork()});
}

void RegionClients::Start() {
  is_stopped_ = false;
  for (size_t number = 0; number < clients_.size(); ++number) ScheduleNext(number);
}

bool RegionClients::IsIdle() const {
  return std::none_of(clients_.begin(), clients_.end(),
                      [](const Client& client) { return client.is_busy; });
}

void RegionClients::ExpectProgress() {
  for (Client& client : clients_) client.has_put = client.has_got = client.ends;
}

bool RegionClients::HaveAllProgressed() const {
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const Client& client) { return client.has_put && client.has_got; });
}

void RegionClients::ReadAll() {
  for (uint64_t key = 1; key <= plan_.keys; ++key) {
    clients_.push_back({.random = random_.Fork(), .ends = true});
    Begin(clients_.size() - 1, {.key = KeyOf(key)});
  }
}

std::string RegionClients::Describe() const {
  std::string text;
  for (size_t number = 0; number < clients_.size(); ++number) {
    const Client& client = clients_[number];
    if (!client.is_busy) continue;
    text += Concat("client ", number + 1, " waits for ", client.request.key, " at store ",
                   client.asked.leader.store_id(), ", last error: ", client.last_error, "; ");
  }
  return text.empty() ? "all clients have their answers" : text;
}

void RegionClients::ScheduleNext(size_t number) {
  Client& client = clients_[number];
  if (client.ends) return;
  const auto pause = milliseconds(client.random.Between(1, std::max(plan_.pause_ms, 2u)));
  world_.After(pause, [this, number] {
    Client& next = clients_[number];
    if (is_stopped_ || next.is_busy) return;
    const Type type =
        DrawWeighted<Type>(next.random, {{Type::kGet, 5}, {Type::kPut, 4}, {Type::kDelete, 1}});
    ClientRequest request{.type = type, .key = KeyOf(next.random.Between(1, plan_.keys))};
    if (type == Type::kPut) request.value = Concat("v", ++values_);
    Begin(number, std::move(request));
  });
}

void RegionClients::Begin(size_t number, ClientRequest request) {
  Client& client = clients_[number];
  client.is_busy = true;
  client.last_error.clear();
  client.request = std::move(request);
  check::Operation operation{.client = static_cast<int>(number) + 1,
                             .type = client.request.type,
                             .key = client.request.key};
  if (client.request.type == Type::kPut) operation.value = client.request.value;
  client.operation = recorder_.Call(operation);
  Send(number);
}

void RegionClients::Send(size_t number) {
  Client& client = clients_[number];
  const uint64_t attempt = ++client.attempt;
  const auto again = [this, number, attempt] {
    if (clients_[number].attempt == attempt && clients_[number].is_busy) Send(number);
  };
  const auto route = client.routes.Find(PlaceOf(client.request.key));
  if (!route) {
    AskForRegions(client);
    return world_.After(kRetryPause, again);
  }
  client.asked = *route;
  if (!client.random.Percent(plan_.loss_percent)) {
    world_.After(milliseconds(client.random.Between(1, 3)),
                 [this, number, attempt, route = *route] { Arrive(number, attempt, route); });
  }
  world_.After(kAnswerTimeout, [this, number, attempt] {
    if (clients_[number].attempt != attempt || !clients_[number].is_busy) return;
    OnReply(number, DeadlineExceeded("no answer"));
  });
}

void RegionClients::AskForRegions(Client& client) {
  StoreProcess* store = find_store_(client.random.Between(1, plan_.stores));
  if (store == nullptr) return;
  for (const auto& [id, peer] : store->store().peers()) {
    const metapb::Region& region = peer->region();
    client.routes.Learn(region, raftstore::FindPeer(region, peer->core().leader()));
  }
}

void RegionClients::Arrive(size_t number, uint64_t attempt, const RegionRoute& route) {
  StoreProcess* store = find_store_(route.leader.store_id());
  if (store == nullptr || clients_[number].attempt != attempt) {
    return Answer(number, attempt, Unavailable("the store is down"));
  }
  store->requests().Post([this, number, attempt, store, request = clients_[number].request,
                          context = ContextOf(route)] {
    StartCoroutine(AsioExecutor(store->requests()), Serve(*store, request, context),
                   [this, number, attempt](const std::exception_ptr& error, ClientReply reply) {
                     if (error != nullptr) exception_ = error;
                     Answer(number, attempt, reply);
                   });
  });
}

void RegionClients::Answer(size_t number, uint64_t attempt, const ClientReply& reply) {
  if (random_.Percent(plan_.loss_percent)) return;
  world_.After(milliseconds(1), [this, number, attempt, reply] {
    if (clients_[number].attempt == attempt && clients_[number].is_busy) OnReply(number, reply);
  });
}

void RegionClients::OnReply(size_t number, const ClientReply& reply) {
  Client& client = clients_[number];
  if (reply.ok()) {
    const bool is_get = client.request.type == Type::kGet;
    (is_get ? client.has_got : client.has_put) = true;
    CountWork("answered requests");
    if (is_get) {
      recorder_.Return(client.operation, *reply);
    } else {
      recorder_.Return(client.operation);
    }
    world_.trace().AddNote(world_.clock().Now(), 0,
                           check::ToString(recorder_.operation(client.operation)));
    return End(number);
  }
  client.last_error = std::string(MessageOf(reply.status()));
  world_.trace().AddNote(world_.clock().Now(), 0,
                         Concat("client ", number + 1, " gets an error for ", client.request.key,
                                ": ", client.last_error));
  const auto error = RegionErrorOf(reply.status());
  if (error) {
    client.routes.LearnFromError(client.asked, *error);
  } else if (client.asked.leader.id() != client.asked.region.peers().rbegin()->id()) {
    client.routes.TryNextPeer(client.asked);
  } else {
    client.routes.Forget(client.asked);  // The region may have moved to other stores.
  }
  // If a write gets no answer or "stale command", it may still take effect. Another attempt could
  // write twice, so the operation ends here.
  const bool is_unknown = !error || error->has_stale_command();
  if (is_unknown && client.request.type != Type::kGet) return End(number);
  const uint64_t attempt = client.attempt;
  world_.After(kRetryPause, [this, number, attempt] {
    if (clients_[number].attempt == attempt && clients_[number].is_busy) Send(number);
  });
}

void RegionClients::End(size_t number) {
  clients_[number].is_busy = false;
  ScheduleNext(number);
}

}  // namespace tinykv::grading
