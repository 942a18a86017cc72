// Call is one call of gRPC on a simulated connection: a stream of messages in each direction, and a
// status at the end. It is the same for unary calls.
//
// Its callbacks may run at once, or in any thread or event. So they must only pass their result on
// with Process::CallBack().
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <grpcpp/support/status.h>

#include "tests/simulation/system/network.h"

namespace tinykv::simulation {

class Call : public std::enable_shared_from_this<Call> {
 public:
  using Side = Connection::Side;
  using Metadata = std::multimap<std::string, std::string>;
  using Received = std::function<void(std::optional<std::string> message)>;
  using Done = std::function<void(bool ok)>;

  Call(std::shared_ptr<Connection> connection, std::string path);

  uint64_t id() const { return id_; }
  const std::string& path() const { return path_; }
  const std::shared_ptr<Connection>& connection() const { return connection_; }
  const Metadata& metadata() const { return metadata_; }
  Process& client() const { return connection_->client(); }
  // Returns null until the server has accepted the connection.
  Process* server() const { return connection_->listener().process; }

  // Each side may have one read and one write at a time. A read gets nothing after the last
  // message. A write is done as soon as the other side has read enough of the earlier ones.
  void Read(Side side, Received received);
  void Write(Side side, std::string message, Done done);

  // These methods are for the client. Begin() comes before all reads and writes.
  void Begin(Metadata metadata);
  void EndWrites();
  void Cancel(const grpc::Status& status);
  // Calls `done` when the server has accepted the call, or when it has ended without that.
  void AwaitAcceptance(std::function<void()> done);
  bool is_accepted() const { return is_accepted_; }
  void AwaitStatus(std::function<void(const grpc::Status&)> done);

  // These methods are for the server, which must finish each call. Its first write accepts it, too.
  void Accept();
  void Finish(const grpc::Status& status);
  // Calls `cancelled` if the client gives up, or if the connection breaks, before Finish().
  void OnCancel(std::function<void()> cancelled);

 private:
  friend class Connection;

  // End is the state of one side.
  struct End {
    std::deque<std::string> inbox;
    bool has_all_messages = false;
    Received reader;
    size_t unread_bytes = 0;  // This side has written them.
    Done writer;
    bool is_over = false;
    bool is_lost = false;  // The network has lost a frame of this side, so no later one arrives.
  };

  // Sends a frame, unless the network loses the calls of this method.
  void Send(Side from, std::function<void()> arrive, size_t bytes = 0);
  void Show(Stage stage, const std::string& message);
  void OnBreak(const grpc::Status& status);
  void EndAtClient(const grpc::Status& status);
  void CancelAtServer();
  // Fails the current and all later writes of a side, and the reads after its inbox.
  void Stop(Side side);
  // Completes the read and the write of a side, if they can be.
  void Continue(Side side);

  const std::shared_ptr<Connection> connection_;
  const uint64_t id_;
  const std::string path_;
  Metadata metadata_;
  std::array<End, 2> ends_;
  std::array<uint64_t, 3> shown_ = {};  // the number of messages at each Stage

  bool is_accepted_ = false;
  std::optional<grpc::Status> status_;
  std::function<void()> awaits_acceptance_;
  std::function<void(const grpc::Status&)> awaits_status_;

  bool has_arrived_ = false;
  bool has_sent_acceptance_ = false;
  bool is_cancelled_ = false;
  std::function<void()> awaits_cancel_;
};

}  // namespace tinykv::simulation
