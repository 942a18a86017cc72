// UnaryConnection is one connection of a UnaryClient. It uses HTTP/2 (from nghttp2) with gRPC's
// framing (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md).
#pragma once

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "benchmarks/link.h"

namespace tinykv::bench {

// An Answer gets the message of the response, or the error of the server or the connection.
using Answer = absl::AnyInvocable<void(absl::StatusOr<std::string> message)>;

// Returns `message` with the prefix of five bytes that it has on the wire.
std::string Frame(std::string_view message);
// Removes the prefix. Errors: kInternal if `framed` is not exactly one uncompressed message.
absl::StatusOr<std::string> Unframe(std::string_view framed);

// If several Answer callbacks in a row start new calls, the connection sends them with one write.
//
// Thread-safety: none. Only the thread that runs the socket's executor may use it.
class UnaryConnection {
 public:
  // REQUIRES: `link` is connected to `address`.
  UnaryConnection(std::unique_ptr<Link> link, std::string address);

  UnaryConnection(const UnaryConnection&) = delete;
  UnaryConnection& operator=(const UnaryConnection&) = delete;

  // Calls the method `path`. `answer` is called at most once, and never from within Call().
  void Call(const std::string& path, std::string_view message, Answer answer);

 private:
  struct Stream {
    std::string request = {};  // with the prefix of Frame()
    size_t sent = 0;
    std::string response = {};  // with the prefix of Frame()
    std::string http_status = {};
    std::string grpc_status = {};
    std::string grpc_message = {};
    Answer answer = nullptr;
  };
  struct DeleteSession {
    void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
  };

  void MakeSession();
  static absl::StatusOr<std::string> ResultOf(const Stream& stream, uint32_t http2_error);
  absl::Status Submit(const std::string& path, std::string_view message, Answer& answer);
  void Read();
  void Write();
  // Breaks the connection if nghttp2 wants neither to write nor to read.
  void CheckSession();
  // Fails all calls in flight, and all later ones.
  void Break(std::string_view why);
  void Fail(Answer answer, absl::Status status);

  // nghttp2 calls these functions, with this connection as `self`.
  static ssize_t OnSend(nghttp2_session*, int32_t id, uint8_t* buffer, size_t space,
                        uint32_t* flags, nghttp2_data_source*, void* self);
  static int OnHeader(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name,
                      size_t name_bytes, const uint8_t* value, size_t value_bytes, uint8_t flags,
                      void* self);
  static int OnData(nghttp2_session*, uint8_t flags, int32_t id, const uint8_t* data, size_t bytes,
                    void* self);
  static int OnClose(nghttp2_session*, int32_t id, uint32_t error, void* self);

  const std::unique_ptr<Link> link_;
  const std::string address_;
  std::unique_ptr<nghttp2_session, DeleteSession> session_;
  std::unordered_map<int32_t, Stream> streams_;
  std::array<uint8_t, 64 << 10> in_;
  std::string out_;
  bool writing_ = false;
  bool in_session_ = false;  // true while nghttp2 is running, which may call answers
  absl::Status broken_;
};

}  // namespace tinykv::bench
