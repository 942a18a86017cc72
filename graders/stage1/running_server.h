// RunningServer is the stage 1 server as a child process. It chooses free ports. After its end, its
// folder remains for the next server. RawStub calls the server and never retries.
//
// Nothing here waits for a fixed time. Deadlines are much longer than any answer takes.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "common/storage/column_family.h"
#include "graders/process/child_process.h"
#include "proto/tinykvpb.grpc.pb.h"

namespace tinykv::grading {

class RunningServer {
 public:
  // Starts the server on `directory`, which contains its data and its log, and blocks until it
  // serves.
  // Errors: kUnavailable with the server's log if the server does not start.
  static absl::StatusOr<std::unique_ptr<RunningServer>> Start(
      const std::string& directory, const std::vector<std::string>& flags = {});

  ~RunningServer();

  const std::string& address() const { return address_; }
  // Returns the address of /status and /metrics.
  std::string status_address() const;
  ChildProcess& process() { return *process_; }
  std::string log() const;

 private:
  RunningServer(std::string directory, std::unique_ptr<ChildProcess> process, std::string address);

  const std::string directory_;
  const std::unique_ptr<ChildProcess> process_;
  const std::string address_;
  std::thread reader_;  // discards what the student's code prints, so that the pipe never fills
};

// RawStub sends each request once.
//
// Thread-safety: safe.
class RawStub {
 public:
  explicit RawStub(const std::string& address, Duration deadline = std::chrono::minutes(1));

  // These methods return the response, which may contain an error. Errors: those of gRPC, with
  // their messages.
  absl::StatusOr<kvrpcpb::RawGetResponse> Get(const std::string& cf, const std::string& key);
  absl::StatusOr<kvrpcpb::RawPutResponse> Put(const std::string& cf, const std::string& key,
                                              const std::string& value);
  absl::StatusOr<kvrpcpb::RawDeleteResponse> Delete(const std::string& cf, const std::string& key);
  absl::StatusOr<kvrpcpb::RawScanResponse> Scan(const std::string& cf, const std::string& start,
                                                uint32_t limit);

 private:
  template <typename Method, typename Request, typename Response>
  absl::StatusOr<Response> Call(Method method, const Request& request, Response response);

  const Duration deadline_;
  std::unique_ptr<tinykvpb::TinyKv::Stub> stub_;
};

}  // namespace tinykv::grading
