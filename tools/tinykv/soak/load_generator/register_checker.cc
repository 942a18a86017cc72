#include "tools/tinykv/soak/load_generator/register_checker.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/strings.h"

namespace tinykv::soak {

RegisterChecker::Recorded::~Recorded() {
  if (!has_ended_) history_.End(call_, otherwise_);
}

void RegisterChecker::Recorded::Succeed() {
  history_.End(call_, Writer::Outcome::kOk);
  has_ended_ = true;
}

uint64_t RegisterChecker::BeginWrite(uint32_t key, Write write) {
  MutexLock lock(mutex_);
  Register& found = registers_.at(key);
  ++found.attempted;
  if (write == Write::kDelete) found.deleted = found.attempted;
  if (history_ != nullptr) {
    nlohmann::json value = nlohmann::json::array({key, nullptr});
    if (write == Write::kPut) value[1] = found.attempted;
    found.write = std::make_unique<Recorded>(*history_, history_->Begin("write", std::move(value)),
                                             check::JepsenWriter::Outcome::kUnknown);
  }
  return found.attempted;
}

void RegisterChecker::Acknowledge(uint32_t key, uint64_t sequence, const std::string& server) {
  MutexLock lock(mutex_);
  Register& found = registers_.at(key);
  TKV_CHECK(sequence == found.attempted);  // There is one writer per key.
  if (found.write) found.write->Succeed();
  See(found, sequence, server, "acknowledged");
}

RegisterChecker::Read RegisterChecker::BeginRead(uint32_t key) const {
  MutexLock lock(mutex_);
  Read read = {.key = key, .at_least = registers_.at(key).seen};
  if (history_ != nullptr) {
    read.recorded = std::make_unique<Recorded>(
        *history_, history_->Begin("read", nlohmann::json::array({key, nullptr})),
        check::JepsenWriter::Outcome::kFailed);
  }
  return read;
}

std::optional<std::string> RegisterChecker::EndRead(const Read& read,
                                                    std::optional<uint64_t> sequence,
                                                    const std::string& server) {
  MutexLock lock(mutex_);
  if (read.recorded) {
    if (sequence) read.recorded->Found(*sequence);
    read.recorded->Succeed();
  }
  Register& found = registers_.at(read.key);
  const std::string what =
      Concat("key ", read.key, ": ", server, " answered ",
             sequence ? Concat("with write ", *sequence) : std::string("that it is absent"));
  if (!sequence) {
    if (found.deleted >= read.at_least) return std::nullopt;
    return Lost(read, what);
  }
  if (*sequence > found.attempted) {
    return Concat(what, ", although no write after ", found.attempted, " was ever started");
  }
  if (*sequence < read.at_least) return Lost(read, what);
  See(found, *sequence, server, "read");
  return std::nullopt;
}

void RegisterChecker::See(Register& found, uint64_t sequence, const std::string& server,
                          const char* how) {
  if (sequence <= found.seen) return;
  found.seen = sequence;
  found.seen_at = clock_.Now();
  found.seen_by = server;
  found.seen_as = how;
}

std::string RegisterChecker::Lost(const Read& read, const std::string& what) const {
  const Register& found = registers_.at(read.key);
  const auto age =
      std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - found.seen_at);
  return Concat(what, ", although write ", read.at_least,
                " was acknowledged or read before this read began; the newest known one is write ",
                found.seen, ", ", found.seen_as, " by ", found.seen_by, ' ', age.count(),
                " ms ago, and the last deletion that was started is write ", found.deleted);
}

}  // namespace tinykv::soak
