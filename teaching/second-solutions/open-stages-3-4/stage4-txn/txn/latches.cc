#include "stage4-txn/txn/latches.h"

#include <algorithm>
#include <variant>

#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/own/wait_graph.h"

namespace tinykv::txn {

Latches::Latches(Executor& executor) : graph_(std::make_shared<WaitGraph>(executor, kWaitingMax)) {}

Latches::~Latches() { graph_->Close(); }

Latches::Held::~Held() {
  if (graph_ != nullptr) graph_->Leave(ticket_);
}

asio::awaitable<absl::StatusOr<Latches::Held>> Latches::Acquire(std::vector<std::string> keys) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const auto ticket = graph_->Join(std::move(keys));
  if (!ticket) co_return ServerIsBusy("too many commands wait for the same key");
  Held held(graph_, ticket->number);
  if (ticket->must_wait) co_await AwaitTurn(ticket->number);
  co_return std::move(held);
}

asio::awaitable<absl::Status> Latches::WaitForAll() {
  const WaitGraph::Ticket ticket = graph_->JoinBehindAll();
  const Held held(graph_, ticket.number);
  if (ticket.must_wait) co_await AwaitTurn(ticket.number);
  co_return absl::OkStatus();
}

asio::awaitable<void> Latches::AwaitTurn(uint64_t ticket) {
  co_await AwaitCallback<std::monostate>([this, ticket](auto done) {
    const auto graph = graph_;  // The command may end on another thread before Park() returns.
    graph->Park(ticket, [done = std::move(done)]() mutable { done({}); });
  });
}

}  // namespace tinykv::txn
