// Link carries the bytes of a UnaryConnection, with or without TLS.
//
// Thread-safety: none.
#pragma once

#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "common/security/key_files.h"

namespace tinykv::bench {

class Link {
 public:
  using Done = std::function<void(const asio::error_code& error, size_t bytes)>;

  // Returns a link over a connected socket. If `tls` names files, it first sets up mutual TLS.
  // Errors: kUnavailable if that fails.
  static absl::StatusOr<std::unique_ptr<Link>> Open(asio::ip::tcp::socket socket,
                                                    const TlsFiles& tls);
  virtual ~Link() = default;

  // One read and one write may run at a time. Write() sends the whole buffer.
  virtual void ReadSome(asio::mutable_buffer buffer, Done done) = 0;
  virtual void Write(asio::const_buffer buffer, Done done) = 0;

  virtual asio::ip::tcp::socket::lowest_layer_type& socket() = 0;
};

}  // namespace tinykv::bench
