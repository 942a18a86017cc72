// SoakLoad reads and writes a cluster and checks every answer, while another program injects
// faults.
//
// Each worker owns some keys. It writes only these, but reads all keys. It makes one call after the
// other with its own client, which finds the leader and retries like any other client. Therefore, a
// call may fail only after its deadline.
//
// If an attempt to write was not answered, the worker does not write this key again for some time
// (SoakLoadOptions::rest). The attempt may still be in the socket of a store that was paused or cut
// off, and take effect when the store continues. If the worker wrote the key meanwhile, the late
// attempt would undo that write, and the checker would blame the store. `rest` must be longer than
// a fault lasts, plus the time for which a connection survives the fault.
//
// In addition, each store has a probe (store_probe.h), which finds stores that answer although they
// must not.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"
#include "tools/tinykv/soak/load_generator/register_checker.h"
#include "tools/tinykv/soak/load_generator/store_probe.h"

namespace tinykv::soak {

class SoakLoad final : public ClusterLoad {
 public:
  // Errors: kInvalidArgument if an option is invalid. The message names the option.
  static absl::StatusOr<std::unique_ptr<SoakLoad>> Make(const SoakLoadOptions& options,
                                                        OnViolation on_violation);
  ~SoakLoad() override;  // calls Stop()

  void Start() override;
  void Stop() override;
  absl::Status ReadAll() override;

 private:
  class Worker;

  SoakLoad(const SoakLoadOptions& options, OnViolation on_violation);

  void AddProbe(const std::string& address);
  // Checks the answer of the store at `server` to a read. `value` is nullopt for "absent".
  void Check(const RegisterChecker::Read& read, const std::optional<std::string>& value,
             const std::string& server);

  const SoakLoadOptions options_;
  RegisterChecker checker_;
  std::unique_ptr<Executor> timers_;  // used by the clients
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<Worker> reader_;  // used by ReadAll()
  std::vector<std::unique_ptr<StoreProbe>> probes_;
  // These are destroyed first, because their tasks use the other members. Workers wait for answers,
  // and the probes must continue meanwhile.
  std::unique_ptr<Executor> probe_thread_;
  std::unique_ptr<Executor> threads_;
};

}  // namespace tinykv::soak
