#include "tests/simulation/system/call.h"

#include <utility>

namespace tinykv::simulation {
namespace {

// A side may write this much that the other one has not read.
constexpr size_t kWindowBytes = 64 << 10;

// The work for a message grows with its size (Process::step_time).
constexpr size_t kBytesPerStep = 16;

Call::Side OtherSide(Call::Side side) {
  return side == Connection::kClient ? Connection::kServer : Connection::kClient;
}

// Calls a callback at most once.
template <typename Callback, typename... Arguments>
void Fire(Callback& callback, Arguments&&... arguments) {
  if (callback) std::exchange(callback, nullptr)(std::forward<Arguments>(arguments)...);
}

}  // namespace

Call::Call(std::shared_ptr<Connection> connection, std::string path)
    : connection_(std::move(connection)),
      id_(++connection_->network().last_id_),
      path_(std::move(path)) {}

void Call::Read(Side side, Received received) {
  TKV_CHECK(!ends_[side].reader);
  ends_[side].reader = std::move(received);
  Continue(side);
}

void Call::Write(Side side, std::string message, Done done) {
  End& end = ends_[side];
  TKV_CHECK(!end.writer);
  if (end.is_over) return done(false);
  if (Process* const writer = side == Connection::kClient ? &client() : server())
    writer->AddWork(static_cast<int>(message.size() / kBytesPerStep));
  if (side == Connection::kServer) Accept();
  Show(side == Connection::kClient ? Stage::kRequested : Stage::kAnswered, message);
  end.unread_bytes += message.size();
  end.writer = std::move(done);
  const size_t bytes = message.size();
  auto arrive = [self = shared_from_this(), to = OtherSide(side),
                 sent = std::move(message)]() mutable {
    if (self->ends_[to].is_over) return;
    self->ends_[to].inbox.push_back(std::move(sent));
    self->Continue(to);
  };
  Send(side, std::move(arrive), bytes);
  Continue(side);
}

void Call::Begin(Metadata metadata) {
  if (status_) return;
  if (connection_->is_broken()) {
    return EndAtClient({grpc::StatusCode::UNAVAILABLE, "failed to connect to all addresses"});
  }
  metadata_ = std::move(metadata);
  Network& network = connection_->network();
  connection_->calls_[id_] = network.open_calls_[id_] = shared_from_this();
  Send(Connection::kClient, [self = shared_from_this()] {
    self->has_arrived_ = true;
    if (self->server()->has_ended()) return;
    self->connection_->listener().serve(self);
  });
}

void Call::EndWrites() {
  if (status_) return;
  Send(Connection::kClient, [self = shared_from_this()] {
    self->ends_[Connection::kServer].has_all_messages = true;
    self->Continue(Connection::kServer);
  });
}

void Call::Cancel(const grpc::Status& status) {
  if (status_) return;
  ends_[Connection::kClient].inbox.clear();
  EndAtClient(status);
  connection_->Send(Connection::kClient, [self = shared_from_this()] {
    self->CancelAtServer();
    self->connection_->calls_.erase(self->id_);
  });
}

void Call::AwaitAcceptance(std::function<void()> done) {
  awaits_acceptance_ = std::move(done);
  if (is_accepted_ || status_) Fire(awaits_acceptance_);
}

void Call::AwaitStatus(std::function<void(const grpc::Status&)> done) {
  awaits_status_ = std::move(done);
  if (status_) Fire(awaits_status_, *status_);
}

void Call::Accept() {
  if (std::exchange(has_sent_acceptance_, true)) return;
  Send(Connection::kServer, [self = shared_from_this()] {
    if (self->status_) return;
    self->is_accepted_ = true;
    Fire(self->awaits_acceptance_);
  });
}

void Call::Finish(const grpc::Status& status) {
  const auto self = shared_from_this();
  connection_->network().open_calls_.erase(id_);
  awaits_cancel_ = nullptr;
  ends_[Connection::kServer].inbox.clear();
  Stop(Connection::kServer);
  Send(Connection::kServer, [self, status] {
    self->EndAtClient(status);
    self->connection_->calls_.erase(self->id_);
  });
}

void Call::OnCancel(std::function<void()> cancelled) {
  if (is_cancelled_) return cancelled();
  if (!ends_[Connection::kServer].is_over) awaits_cancel_ = std::move(cancelled);
}

void Call::Send(Side from, std::function<void()> arrive, size_t bytes) {
  if (connection_->network().Loses(connection_->LinkFrom(from), path_))
    ends_[from].is_lost = connection_->has_lost_frames_ = true;
  if (!ends_[from].is_lost) connection_->Send(from, std::move(arrive), bytes);
}

void Call::Show(Stage stage, const std::string& message) {
  connection_->network().on_message(*this, stage, shown_[static_cast<size_t>(stage)]++, message);
}

void Call::OnBreak(const grpc::Status& status) {
  EndAtClient(status);
  CancelAtServer();
  if (!has_arrived_) connection_->network().open_calls_.erase(id_);
}

void Call::EndAtClient(const grpc::Status& status) {
  if (status_) return;
  status_ = status;
  Fire(awaits_acceptance_);
  Stop(Connection::kClient);
  Fire(awaits_status_, status);
}

void Call::CancelAtServer() {
  if (ends_[Connection::kServer].is_over) return;
  is_cancelled_ = true;
  Fire(awaits_cancel_);
  ends_[Connection::kServer].inbox.clear();
  Stop(Connection::kServer);
}

void Call::Stop(Side side) {
  End& end = ends_[side];
  end.is_over = end.has_all_messages = true;
  Fire(end.writer, false);
  Continue(side);
}

void Call::Continue(Side side) {
  End& end = ends_[side];
  if (end.unread_bytes <= kWindowBytes) Fire(end.writer, true);
  if (!end.reader) return;
  if (end.inbox.empty()) {
    if (end.has_all_messages) Fire(end.reader, std::nullopt);
    return;
  }
  std::string message = std::move(end.inbox.front());
  end.inbox.pop_front();
  if (side == Connection::kClient) Show(Stage::kDelivered, message);
  End& other = ends_[OtherSide(side)];
  other.unread_bytes -= message.size();
  if (other.unread_bytes <= kWindowBytes) Fire(other.writer, true);
  Fire(end.reader, std::move(message));
}

}  // namespace tinykv::simulation
