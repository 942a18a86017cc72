#include "tools/tinykv/soak/load_generator/timestamp_checker.h"

#include "common/base/strings.h"

namespace tinykv::soak {
namespace {

constexpr size_t kGivenMax = 10'000;

std::string TextOf(uint64_t first, uint64_t last, const std::string& server) {
  return Concat("the timestamps ", first, " to ", last, " of ", server);
}

}  // namespace

uint64_t TimestampChecker::Begin() const {
  MutexLock lock(mutex_);
  return given_.empty() ? 0 : given_.rbegin()->first;
}

std::optional<std::string> TimestampChecker::End(uint64_t above, const Range& answer,
                                                 const std::string& server) {
  const std::string what = TextOf(answer.first, answer.last, server);
  MutexLock lock(mutex_);
  if (answer.first <= above) {
    return Concat(what, " are not above ", above, ", which another request got before this one");
  }
  const auto next = given_.lower_bound(answer.first);
  if (next != given_.end() && next->second.first <= answer.last) {
    return Concat(what, " overlap with ",
                  TextOf(next->second.first, next->first, next->second.server));
  }
  given_[answer.last] = {.first = answer.first, .server = server};
  if (given_.size() > kGivenMax) given_.erase(given_.begin());
  return std::nullopt;
}

}  // namespace tinykv::soak
