#include "common/server/descriptor_limit.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/replaceable.h"

namespace tinykv {
namespace {

rlimit DescriptorLimit() {
  rlimit limit = {};
  TKV_CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  return limit;
}

uint64_t LimitForConnections() { return DescriptorLimit().rlim_cur / 4 * 3; }

}  // namespace

uint64_t RaiseDescriptorLimit() {
  rlimit limit = DescriptorLimit();
  limit.rlim_cur = limit.rlim_max;
  // setrlimit() fails if the administrator has lowered the limit of the whole system. In this case,
  // the old limit remains.
  setrlimit(RLIMIT_NOFILE, &limit);
  return DescriptorLimit().rlim_cur;
}

bool IsForConnections(int descriptor) {
  return static_cast<rlim_t>(descriptor) < LimitForConnections();
}

TKV_REPLACEABLE DescriptorUse ReadDescriptorUse() {
  const uint64_t limit = LimitForConnections();
  const int descriptor = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return {.used = limit, .limit = limit};
  close(descriptor);
  return {.used = static_cast<uint64_t>(descriptor), .limit = limit};
}

bool HasDescriptorForConnection() {
  const DescriptorUse use = ReadDescriptorUse();
  return use.used < use.limit;
}

}  // namespace tinykv
