// Socket is a TCP connection for a protocol with one exchange at a time. A few threads serve all
// sockets of the process, so a client needs no thread of its own.
//
// Thread-safety: none.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/ip/tcp.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace tinykv::bench::apps {

// All errors of the connection are kUnavailable.
class Socket {
 public:
  // `address` is IP:PORT.
  static absl::StatusOr<Socket> Connect(const std::string& address);

  // Blocks until the kernel has all bytes.
  absl::Status Send(std::string_view bytes);

  // Waits until received() has at least `size` bytes.
  asio::awaitable<absl::Status> Receive(size_t size);

  // Returns the bytes that were not consumed yet. They are valid until the next Receive().
  std::string_view received() const { return {buffer_.data() + begin_, end_ - begin_}; }
  void Consume(size_t size) { begin_ += size; }

 private:
  explicit Socket(asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}

  asio::ip::tcp::socket socket_;
  std::string buffer_;
  size_t begin_ = 0;
  size_t end_ = 0;
};

}  // namespace tinykv::bench::apps
