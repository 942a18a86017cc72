// This header helps to test GrpcTransport. It has stores with real servers in one process, and
// addresses without a server.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/mutex.h"
#include "common/base/strings.h"
#include "common/base/text_test_util.h"
#include "common/server/server.h"
#include "common/transport/grpc_transport.h"

namespace tinykv {

constexpr Duration kAnHour = std::chrono::hours(1);

// Watched is a value that several threads change and that the test waits for.
template <typename T>
class Watched {
 public:
  void Change(const std::function<void(T&)>& change) {
    MutexLock lock(mutex_);
    change(value_);
    changed_.NotifyAll();
  }
  T WaitUntil(const std::function<bool(const T&)>& condition) {
    MutexLock lock(mutex_);
    while (!condition(value_)) changed_.Wait(mutex_);
    return value_;
  }
  T Get() {
    return WaitUntil([](const T&) { return true; });
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  T value_ ABSL_GUARDED_BY(mutex_) = {};
};

// DeadPort reserves a port that no server uses. Connections to it are refused. If `listens` is
// true, they are accepted instead, but never answered.
class DeadPort {
 public:
  explicit DeadPort(bool listens) : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    TKV_CHECK(bind(socket_, generic, size) == 0);
    TKV_CHECK(getsockname(socket_, generic, &size) == 0);
    if (listens) TKV_CHECK(listen(socket_, 16) == 0);
    address_ = Concat("127.0.0.1:", ntohs(address.sin_port));
  }
  ~DeadPort() {
    close(socket_);
    if (greeted_ >= 0) close(greeted_);
  }

  DeadPort(const DeadPort&) = delete;
  DeadPort& operator=(const DeadPort&) = delete;

  const std::string& address() const { return address_; }

  // Greets the next client as a server does, with an empty HTTP/2 settings frame, and then never
  // answers it. REQUIRES: listens.
  void GreetNext() {
    greeted_ = accept(socket_, nullptr, nullptr);
    constexpr char kSettings[9] = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    TKV_CHECK(write(greeted_, kSettings, sizeof(kSettings)) == sizeof(kSettings));
  }

 private:
  const int socket_;
  int greeted_ = -1;
  std::string address_;
};

// TestStore has a transport and a server that uses its handlers. By default, it belongs to cluster
// 7.
class TestStore {
 public:
  using Messages = std::vector<std::pair<StoreId, std::string>>;

  explicit TestStore(StoreId id, GrpcTransportOptions options = {}, Clock& clock = SystemClock())
      : executor_(MakeThreadExecutor({.threads = 2})) {
    options.store_id = id;
    if (options.cluster_id == 0) options.cluster_id = 7;
    transport_ = std::make_unique<GrpcTransport>(options, *executor_, clock, metrics_);
  }
  ~TestStore() { StopServer(); }

  // Records all messages that arrive.
  void Receive() {
    transport_->SetReceiver(OneByOne([this](StoreId from, std::string message) {
      received_.Change([&](Messages& all) { all.emplace_back(from, std::move(message)); });
    }));
  }
  // Sends a message without waiting for others.
  absl::Status Send(StoreId to, std::string message) {
    absl::Status status = transport_->Send(to, std::move(message));
    transport_->Flush();
    return status;
  }
  // Makes this store behave like one of the original TinyKV. REQUIRES: the server is not started.
  void RefuseBatches() { takes_batches_ = false; }
  void StartServer(const std::string& listen = "127.0.0.1:0") {
    const ServerOptions options = {.listen = listen};
    absl::Status status;
    do {
      server_ = std::make_unique<Server>(options, server_metrics_, SystemClock());
      server_->stream_handlers() = transport_->handlers();
      if (!takes_batches_) server_->stream_handlers().raft_batches = nullptr;
      status = server_->Start();
      // The kernel may have given the port to another connection, so try again.
    } while (status.code() == absl::StatusCode::kUnavailable);
    ASSERT_TRUE(status.ok()) << status;
  }
  void StopServer() {
    if (server_ != nullptr) server_->Shutdown(Duration::zero());
  }
  void DestroyTransport() { transport_ = nullptr; }

  const std::string& address() const { return server_->address(); }
  GrpcTransport& transport() { return *transport_; }

  Messages WaitForMessages(size_t count) {
    return received_.WaitUntil([&](const Messages& all) { return all.size() >= count; });
  }
  size_t message_count() { return received_.Get().size(); }

  // Returns whether the metrics contain this line, "NAME{…} VALUE".
  bool Shows(const std::string& line) { return Contains(metrics_.Text(), line + "\n"); }
  void WaitUntilItShows(const std::string& line) {
    while (!Shows(line)) std::this_thread::yield();
  }

 private:
  Watched<Messages> received_;
  Metrics metrics_;
  Metrics server_metrics_;
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<GrpcTransport> transport_;
  std::unique_ptr<Server> server_;
  bool takes_batches_ = true;
};

}  // namespace tinykv
