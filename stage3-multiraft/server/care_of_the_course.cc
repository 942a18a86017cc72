// Hand-outs compile this file instead of extras/care/.
#include "stage3-multiraft/server/care.h"

namespace tinykv {

std::unique_ptr<StoreCare> MakeStoreCare(const ServerConfig&, const Server&, const Clock&, bool) {
  return std::make_unique<StoreCare>();
}

std::unique_ptr<SchedulerCare> MakeSchedulerCare(Executor&, const Clock&, uint64_t) {
  return std::make_unique<SchedulerCare>();
}

}  // namespace tinykv
