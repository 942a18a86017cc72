#include "common/base/limit.h"

#include "common/base/replaceable.h"

namespace tinykv {

TKV_REPLACEABLE uint64_t LimitOf(const char* /*name*/, uint64_t usual, uint64_t /*least*/) {
  return usual;
}

}  // namespace tinykv
