// UnaryClient is a gRPC client for unary calls that needs little processor time. Load generators
// need this, because they share the machine with the servers that they measure.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/unary_connection.h"
#include "common/security/key_files.h"

namespace tinykv::bench {

// One thread of the client serves all connections.
//
// Thread-safety: safe.
class UnaryClient {
 public:
  // Opens `connections` connections to HOST:PORT. If a connection breaks, all its later calls fail.
  // They use mutual TLS if `tls` names files. REQUIRES: connections > 0.
  // Errors: kUnavailable if it cannot connect; kInvalidArgument if `address` is not HOST:PORT.
  static absl::StatusOr<std::unique_ptr<UnaryClient>> Connect(const std::string& address,
                                                              uint32_t connections,
                                                              const TlsFiles& tls = {});

  UnaryClient(const UnaryClient&) = delete;
  UnaryClient& operator=(const UnaryClient&) = delete;

  // Drops calls that are not answered yet. REQUIRES: this is not called by an `answer`.
  ~UnaryClient();

  // Calls the method `path`, e.g. "/tinykvpb.TinyKv/RawGet", with an encoded message. `connection`
  // selects one of the connections; it may exceed their number, because it is taken modulo that
  // number. `answer` is called at most once, on the client's thread, and never from within Call().
  // If several `answer` callbacks make new calls, these are sent together.
  void Call(uint32_t connection, std::string path, std::string message, Answer answer);

 private:
  UnaryClient() : work_(context_.get_executor()) {}

  asio::io_context context_{1};  // has one thread
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::vector<std::unique_ptr<UnaryConnection>> connections_;
  std::thread thread_;
};

}  // namespace tinykv::bench
