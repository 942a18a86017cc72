// Network connects simulated processes as TCP does. Frames arrive in order or not at all. While a
// link of the world is cut or a machine does not answer, they wait. If that lasts too long, the
// connection breaks.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "graders/sim/world.h"
#include "tests/simulation/system/process.h"

namespace tinykv::simulation {

class Call;
class Connection;

// A Listener takes the calls that arrive at an address.
struct Listener {
  Process* process = nullptr;
  std::function<void(const std::shared_ptr<Call>&)> serve = {};
};

// A message of a call is seen at one of these stages.
enum class Stage {
  kRequested,  // The client has written it.
  kAnswered,   // The server has written it. It may never arrive.
  kDelivered,  // The client has read this message of the server.
};

class Network {
 public:
  struct Timeouts {
    Duration connect = {};
    Duration silence = {};  // for an open connection
  };

  // A Link leads from the first machine to the second, whichever of them has opened a connection.
  using Link = std::pair<sim::NodeId, sim::NodeId>;

  // A Loss says which messages do not pass some links.
  struct Loss {
    std::map<Link, uint64_t> hits = {};  // It has these links, and counts what each has held back.
    size_t bytes_max = SIZE_MAX;         // A larger frame waits, and so do all frames behind it.
    std::string kind = {};               // the path of a method, or the type of a Raft message
  };

  // `world` must outlive the network. A frame takes up to `delay`.
  Network(sim::World& world, Duration delay) : world_(world), delay_(delay) {}

  // Returns the address at which the server of a machine listens, or a port above that.
  static std::string AddressOf(sim::NodeId node, int port_offset = 0);

  // Returns false if the address is taken.
  bool Listen(const std::string& address, Listener listener);
  void StopListening(const std::string& address) { listeners_.erase(address); }
  std::shared_ptr<Connection> Connect(Process& client, const std::string& address,
                                      const Timeouts& timeouts);

  // Closes the ports and the connections of a process. After a loss of power, the other ends notice
  // this only when they time out, or when the machine runs again.
  void OnEnd(const Process& process, bool has_lost_power);
  // Breaks all connections to a process at once.
  void CloseConnectionsTo(const Process& server);

  // Returns whether a call that `matches` is on its way to a server, or is running there.
  bool HasOpenCall(absl::FunctionRef<bool(const Call&)> matches) const;

  // Notes a message in `kinds_seen`, and returns whether it is lost.
  bool Loses(const Link& link, std::string_view kind);
  // Resets `loss` and `kinds_seen`. A call cannot go on after a gap, so its connection breaks.
  void EndLoss();

  sim::World& world() const { return world_; }

  // These functions see the path of each method that a server registers, and each message.
  // `number` counts the earlier messages of the call at this stage. They must not block.
  std::function<void(const std::string& path)> on_method;
  std::function<void(Call&, Stage, uint64_t number, const std::string& message)> on_message;
  // A server waits for the time that this function returns before it handles a unary call, and
  // again before it answers. It may be null.
  std::function<Duration(Call&)> delay_of;
  // Like a firewall, this stops the connections that the first machine has opened to the second.
  std::set<std::pair<sim::NodeId, sim::NodeId>> blocked;
  Loss loss;
  // The network looks at the kinds of messages only while this has a value, because that is slow.
  std::optional<std::map<Link, std::set<std::string>>> kinds_seen;

 private:
  friend class Call;
  friend class Connection;

  bool IsAwake(sim::NodeId node) const;
  // Returns whether `loss` has this link, and then counts a hit.
  bool Hit(const Link& link);

  sim::World& world_;
  const Duration delay_;
  Random random_ = world_.random().Fork();
  std::map<std::string, Listener> listeners_;
  std::set<sim::NodeId> without_power_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::shared_ptr<Connection>> connections_;  // those that are not broken
  std::map<uint64_t, std::shared_ptr<Call>> open_calls_;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  enum Side { kClient, kServer };

  // Use Network::Connect().
  Connection(Network& network, Process& client, sim::NodeId server,
             const Network::Timeouts& timeouts);

  // Runs `arrive` when a frame from this side has reached the other one. `bytes` is the size of its
  // message, if it has one.
  void Send(Side from, std::function<void()> arrive, size_t bytes = 0);
  // Breaks the connection after the frames that this side has sent.
  void Close(Side from);
  // Ends all calls at both sides.
  void Break();

  uint64_t id() const { return id_; }
  bool is_broken() const { return is_broken_; }
  Network& network() const { return network_; }
  Process& client() const { return client_; }
  // The listener has no process until the server has accepted the connection.
  const Listener& listener() const { return listener_; }

 private:
  friend class Call;
  friend class Network;

  struct Frame {
    Duration arrival;
    size_t bytes;
    std::function<void()> arrive;
  };
  struct Direction {
    std::deque<Frame> frames;
    Duration last_sent = {};
    bool is_scheduled = false;
    std::optional<Duration> waits_since;
  };

  Network::Link LinkFrom(Side from) const;
  bool IsPassable() const;
  // Returns whether the next frame is too large for its link.
  bool IsClogged(const Direction& direction);
  void DeliverAfter(Duration delay, Direction& direction);
  void Deliver(Direction& direction);

  Network& network_;
  const uint64_t id_;
  Process& client_;
  const sim::NodeId server_;
  const Network::Timeouts timeouts_;
  Listener listener_;
  bool is_broken_ = false;
  bool has_lost_frames_ = false;
  std::array<Direction, 2> directions_;              // by the side that sends
  std::map<uint64_t, std::shared_ptr<Call>> calls_;  // those that have not ended at both sides
};

}  // namespace tinykv::simulation
