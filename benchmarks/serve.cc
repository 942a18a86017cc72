// The server under test is stage 1 with an additional, empty Echo service on the same gRPC server.
#include <memory>
#include <utility>

#include "benchmarks/calls.h"
#include "benchmarks/server_bench.h"
#include "common/server/rpc.h"
#include "echo.pb.h"
#include "stage1-standalone/stage1_program.h"

namespace tinykv::bench {
namespace {

void Echo(UnaryCall& call) {
  EchoMessage message;
  const absl::Status parsed = call.Parse(message);
  call.SetResponse(EchoMessage());
  call.Finish(parsed);
}

}  // namespace

int ServeForBench(int argc, char** argv) {
  ServerProgram program = Stage1Program();
  program.name = "tinykv-bench serve";
  program.open = [open = std::move(program.open)](const ServerConfig& config, Server& server,
                                                  Metrics& metrics) {
    server.AddRpc({kEchoPath, Role::kRead, Echo});
    return open(config, server, metrics);
  };
  return RunServer(program, argc, argv);
}

}  // namespace tinykv::bench
