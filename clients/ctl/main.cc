#include <cstdio>
#include <cstdlib>
#include <memory>
#include <set>
#include <string>

#include "clients/ctl/program.h"
#include "common/base/mutex.h"
#include "common/security/certificates.h"

namespace {

// Each attempt of a call fails for the same reason, so this prints a reason only once.
void PrintRefusal(const std::string& reason) {
  constexpr size_t kReasonsMax = 16;
  struct Printed {
    tinykv::Mutex mutex;
    std::set<std::string> reasons ABSL_GUARDED_BY(mutex);
  };
  // This is never destroyed, because gRPC's threads run until the process ends.
  static Printed* const printed = std::make_unique<Printed>().release();
  tinykv::MutexLock lock(printed->mutex);
  if (printed->reasons.size() == kReasonsMax || !printed->reasons.insert(reason).second) return;
  std::fprintf(stderr, "tinykv-ctl: %s\n", reason.c_str());
}

}  // namespace

int main(int argc, char** argv) {
  // gRPC would print a line for each failed attempt. The error of the command says the same.
  setenv("GRPC_VERBOSITY", "NONE", /*replace=*/0);
  tinykv::ReportRefusedCertificates(PrintRefusal);
  return tinykv::ctl::RunProgram(argc, argv);
}
