// RudeClient speaks just enough HTTP/2 to start calls. Unlike a real gRPC client, it can leave a
// request incomplete, and never read a response.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>

#include "common/base/address.h"
#include "common/base/strings.h"

namespace tinykv {

class RudeClient {
 public:
  // Connects from the IP address `from`, and sends nothing.
  explicit RudeClient(const std::string& address, const char* from = "127.0.0.1") {
    const Address to = *ParseAddress(address);
    socket_.open(asio::ip::tcp::v4());
    socket_.bind({asio::ip::make_address(from), 0});
    socket_.connect({asio::ip::make_address(to.host), to.port});
  }

  // Begins HTTP/2. Returns whether the server answers.
  bool Greet() {
    Send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    SendFrame(kSettings, 0, "");
    return ReadFrame() == kSettings;
  }

  // Starts a call of the service TinyKv whose request has `bytes`, and sends none of them.
  void StartCall(const std::string& method, uint32_t bytes) {
    stream_ += stream_ == 0 ? 1 : 2;
    SendFrame(kHeaders, kEndOfHeaders,
              Concat(Header(":method", "POST"), Header(":scheme", "http"),
                     Header(":path", "/tinykvpb.TinyKv/" + method), Header(":authority", "test"),
                     Header("te", "trailers"), Header("content-type", "application/grpc")));
    SendFrame(kData, 0, Concat('\0', BigEndian(bytes)));
  }

  // Sends a whole call. The server can send only the first 64 KiB of all responses.
  void Call(const std::string& method, const std::string& request) {
    StartCall(method, static_cast<uint32_t>(request.size()));
    SendFrame(kData, kEndOfStream, request);
  }

  // Sends `bytes` of the request of the last call, or less if the server ends it.
  void SendPart(int64_t bytes) {
    const std::string chunk(16 << 10, 'x');
    while (bytes > 0 && !is_reset_ && !error_) {
      const int64_t size = std::min(
          {bytes, std::ssize(chunk), connection_window_, initial_window_ + stream_window_});
      if (size <= 0) {
        ReadFrame();
        continue;
      }
      SendFrame(kData, 0, std::string_view(chunk).substr(0, size));
      bytes -= size;
    }
  }

  // Returns false once the client has noticed that the server has closed the connection.
  bool IsOpen() {
    SendFrame(kSettings, 0, "");
    while (!error_ && ReadFrame() != kSettings) {
    }
    return !error_;
  }

  // Answers pings until the server closes the connection.
  void WaitForClose() {
    while (!error_) ReadFrame();
  }

 private:
  static constexpr char kData = 0, kHeaders = 1, kReset = 3, kSettings = 4, kPing = 6, kWindow = 8;
  static constexpr char kEndOfStream = 1, kAcknowledgement = 1, kEndOfHeaders = 4;
  static constexpr uint32_t kInitialWindowSetting = 4;

  static std::string BigEndian(uint32_t number) {
    std::string bytes;
    for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
    return bytes;
  }
  static uint32_t NumberOf(std::string_view big_endian) {
    uint32_t number = 0;
    for (const char byte : big_endian) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }
  static std::string Header(std::string_view name, std::string_view value) {
    return Concat('\0', static_cast<char>(name.size()), name, static_cast<char>(value.size()),
                  value);
  }

  void Send(std::string_view bytes) {
    if (!error_) asio::write(socket_, asio::buffer(bytes), error_);
  }
  void SendFrame(char type, char flags, std::string_view content) {
    const auto size = static_cast<uint32_t>(content.size());
    const uint32_t stream = type == kData || type == kHeaders ? stream_ : 0;
    Send(Concat(BigEndian(size).substr(1), type, flags, BigEndian(stream), content));
    if (type != kData) return;
    connection_window_ -= size;
    stream_window_ -= size;
  }

  // Handles one frame of the server. Returns its type, or -1 if the connection has ended.
  int ReadFrame() {
    std::string head(9, '\0');
    if (!error_) asio::read(socket_, asio::buffer(head), error_);
    std::string content(NumberOf(head.substr(0, 3)), '\0');
    if (!error_) asio::read(socket_, asio::buffer(content), error_);
    if (error_) return -1;
    const char type = head[3];
    for (size_t at = 0; type == kSettings && at < content.size(); at += 6) {
      const bool is_window = NumberOf(content.substr(at, 2)) == kInitialWindowSetting;
      if (is_window) initial_window_ = NumberOf(content.substr(at + 2, 4));
    }
    if (type == kReset) is_reset_ = true;
    if (type == kWindow) {
      (NumberOf(head.substr(5)) == 0 ? connection_window_ : stream_window_) += NumberOf(content);
    }
    if ((type == kPing || type == kSettings) && head[4] != kAcknowledgement) {
      SendFrame(type, kAcknowledgement, type == kPing ? content : "");
    }
    return type;
  }

  asio::io_context context_;
  asio::ip::tcp::socket socket_{context_};
  asio::error_code error_;
  uint32_t stream_ = 0;
  int64_t connection_window_ = 65'535;
  int64_t initial_window_ = 65'535;  // of each stream
  int64_t stream_window_ = 0;        // what the last stream has in addition
  bool is_reset_ = false;
};

}  // namespace tinykv
