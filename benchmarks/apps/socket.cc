#include "benchmarks/apps/socket.h"

#include <algorithm>
#include <asio/thread_pool.hpp>
#include <asio/write.hpp>
#include <cstring>
#include <thread>

#include "common/base/address.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"

namespace tinykv::bench::apps {
namespace {

constexpr size_t kBufferBytesMin = 64 << 10;
constexpr size_t kBufferBytesMax = 64 << 20;

asio::thread_pool& SocketThreads() {
  static asio::thread_pool threads(std::max(1U, std::thread::hardware_concurrency() / 4));
  return threads;
}

}  // namespace

absl::StatusOr<Socket> Socket::Connect(const std::string& address) {
  TKV_ASSIGN_OR_RETURN(const Address parsed, ParseAddress(address));
  asio::error_code error;
  const asio::ip::address host = asio::ip::make_address(parsed.host, error);
  if (error) return InvalidArgument(Quote(parsed.host), " is no IP address");
  asio::ip::tcp::socket socket(SocketThreads());
  socket.connect({host, parsed.port}, error);
  if (!error) socket.set_option(asio::ip::tcp::no_delay(true), error);
  if (error) return Unavailable("cannot connect to ", address, ": ", error.message());
  return Socket(std::move(socket));
}

absl::Status Socket::Send(std::string_view bytes) {
  asio::error_code error;
  asio::write(socket_, asio::buffer(bytes), error);
  return error ? Unavailable("cannot send: ", error.message()) : absl::OkStatus();
}

asio::awaitable<absl::Status> Socket::Receive(size_t size) {
  if (end_ - begin_ >= size) co_return absl::OkStatus();
  if (size > kBufferBytesMax) co_return Internal("an answer of ", size, " bytes is too large");
  std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  buffer_.resize(std::max({buffer_.size(), size, kBufferBytesMin}));
  const auto read_some = [this](absl::AnyInvocable<void(absl::Status)> done) {
    socket_.async_read_some(
        asio::buffer(buffer_) + end_,
        [this, done = std::move(done)](const asio::error_code& error, size_t bytes) mutable {
          end_ += bytes;
          done(error ? Unavailable("cannot receive: ", error.message()) : absl::OkStatus());
        });
  };
  while (end_ < size) TKV_CO_RETURN_IF_ERROR(co_await AwaitCallback<absl::Status>(read_some));
  co_return absl::OkStatus();
}

}  // namespace tinykv::bench::apps
