#include "tests/simulation/system/network.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

// A frame that cannot pass is sent again after this time.
constexpr Duration kRepeatDelay = std::chrono::milliseconds(200);

}  // namespace

std::string Network::AddressOf(sim::NodeId node, int port_offset) {
  return Concat("127.0.0.", node, ':', 20160 + port_offset);
}

bool Network::Listen(const std::string& address, Listener listener) {
  return listeners_.emplace(address, std::move(listener)).second;
}

std::shared_ptr<Connection> Network::Connect(Process& client, const std::string& address,
                                             const Timeouts& timeouts) {
  sim::NodeId server = world_.node_count();
  const std::string machine = address.substr(0, address.find(':') + 1);
  while (server > 0 && !AddressOf(server).starts_with(machine)) --server;
  TKV_CHECK(server != 0 && "programs know only the addresses of machines");
  auto connection = std::make_shared<Connection>(*this, client, server, timeouts);
  connections_[connection->id_] = connection;
  connection->Send(Connection::kClient, [this, address, &opened = *connection] {
    const auto found = listeners_.find(address);
    if (found == listeners_.end() || found->second.process->lacks_descriptors)
      return opened.Break();
    opened.listener_ = found->second;
  });
  return connection;
}

void Network::OnEnd(const Process& process, bool has_lost_power) {
  const sim::NodeId node = process.machine().id();
  has_lost_power ? void(without_power_.insert(node)) : void(without_power_.erase(node));
  std::erase_if(listeners_, [&](const auto& entry) { return entry.second.process == &process; });
  for (const auto& [id, connection] : connections_) {
    if (&connection->client_ == &process) connection->Close(Connection::kClient);
    if (connection->listener_.process == &process) connection->Close(Connection::kServer);
  }
}

void Network::CloseConnectionsTo(const Process& server) {
  for (const auto& [id, connection] : decltype(connections_)(connections_)) {
    if (connection->listener_.process == &server) connection->Break();
  }
}

bool Network::HasOpenCall(absl::FunctionRef<bool(const Call&)> matches) const {
  return std::ranges::any_of(open_calls_, [&](const auto& entry) {
    const Process* const server = entry.second->server();
    return (server == nullptr || !server->has_ended()) && matches(*entry.second);
  });
}

bool Network::Loses(const Link& link, std::string_view kind) {
  if (!kinds_seen) return false;
  (*kinds_seen)[link].emplace(kind);
  return kind == loss.kind && Hit(link);
}

void Network::EndLoss() {
  loss = {};
  kinds_seen.reset();
  for (const auto& [id, connection] : decltype(connections_)(connections_)) {
    if (connection->has_lost_frames_) connection->Break();
  }
}

bool Network::IsAwake(sim::NodeId node) const {
  return world_.IsUp(node) ? !world_.IsPaused(node) : !without_power_.contains(node);
}

bool Network::Hit(const Link& link) {
  const auto found = loss.hits.find(link);
  if (found == loss.hits.end()) return false;
  ++found->second;
  return true;
}

Connection::Connection(Network& network, Process& client, sim::NodeId server,
                       const Network::Timeouts& timeouts)
    : network_(network),
      id_(++network.last_id_),
      client_(client),
      server_(server),
      timeouts_(timeouts) {}

void Connection::Send(Side from, std::function<void()> arrive, size_t bytes) {
  if (is_broken_) return;
  Direction& direction = directions_[from];
  const Duration now = network_.world_.clock().Now();
  // Frames that are sent at the same moment share a packet.
  const bool shares_packet = std::exchange(direction.last_sent, now) == now;
  const auto delay_max = static_cast<uint64_t>(network_.delay_.count());
  const Duration arrival = shares_packet && !direction.frames.empty()
                               ? direction.frames.back().arrival
                               : now + Duration(network_.random_.Between(delay_max / 4, delay_max));
  direction.frames.push_back({arrival, bytes, std::move(arrive)});
  if (!direction.is_scheduled) DeliverAfter(arrival - now, direction);
}

void Connection::Close(Side from) {
  Send(from, [this] { Break(); });
}

void Connection::Break() {
  if (std::exchange(is_broken_, true)) return;
  const auto self = shared_from_this();
  network_.connections_.erase(id_);
  for (Direction& direction : directions_) direction.frames.clear();
  // Clients know from gRPC's first text that a request was not sent.
  const char* const text =
      listener_.process == nullptr ? "failed to connect to all addresses" : "Socket closed";
  for (const auto& [id, call] : std::exchange(calls_, {})) {
    call->OnBreak({grpc::StatusCode::UNAVAILABLE, text});
  }
}

Network::Link Connection::LinkFrom(Side from) const {
  const sim::NodeId client = client_.machine().id();
  return from == kClient ? Network::Link(client, server_) : Network::Link(server_, client);
}

bool Connection::IsPassable() const {
  const sim::Network& links = network_.world_.network();
  const sim::NodeId client = client_.machine().id();
  return !network_.blocked.contains({client, server_}) && !links.IsCut(client, server_) &&
         !links.IsCut(server_, client) && network_.IsAwake(client) && network_.IsAwake(server_);
}

bool Connection::IsClogged(const Direction& direction) {
  return !direction.frames.empty() && direction.frames.front().bytes > network_.loss.bytes_max &&
         network_.Hit(LinkFrom(&direction == &directions_[kClient] ? kClient : kServer));
}

void Connection::DeliverAfter(Duration delay, Direction& direction) {
  direction.is_scheduled = true;
  network_.world_.After(delay,
                        [self = shared_from_this(), &direction] { self->Deliver(direction); });
}

void Connection::Deliver(Direction& direction) {
  if (is_broken_) return;
  const Duration now = network_.world_.clock().Now();
  if (!IsPassable() || IsClogged(direction)) {
    if (!direction.waits_since) direction.waits_since = now;
    const Duration timeout = listener_.process == nullptr ? timeouts_.connect : timeouts_.silence;
    return now - *direction.waits_since >= timeout ? Break()
                                                   : DeliverAfter(kRepeatDelay, direction);
  }
  direction.waits_since.reset();
  std::deque<Frame>& frames = direction.frames;
  while (!frames.empty() && frames.front().arrival <= now && !IsClogged(direction)) {
    const Frame frame = std::move(frames.front());
    frames.pop_front();
    frame.arrive();
  }
  direction.is_scheduled = false;
  if (!frames.empty()) DeliverAfter(std::max(frames.front().arrival, now) - now, direction);
}

}  // namespace tinykv::simulation
