#include "graders/lsm/threads/engine_history.h"

#include "common/base/check.h"

namespace tinykv::lsm::grading {

EngineHistory::EngineHistory() {
  for (auto& batches : batches_) batches = std::vector<Batch>(kBatchesMax + 1);
}

uint64_t EngineHistory::Begin(size_t writer) {
  const uint64_t number = begun_[writer].load(std::memory_order_relaxed) + 1;
  TKV_CHECK(number <= kBatchesMax);
  Raise(batches_[writer][number].before, visible());
  begun_[writer].store(number, std::memory_order_relaxed);
  return number;
}

void EngineHistory::Refuse(size_t writer, uint64_t number) {
  batches_[writer][number].refused.store(true, std::memory_order_relaxed);
}

uint64_t EngineHistory::OldestClearing(size_t writer, uint64_t at_least) const {
  for (uint64_t number = at_least; number <= begun()[writer]; ++number) {
    const bool refused = batches_[writer][number].refused.load(std::memory_order_relaxed);
    if (ClearsFirstFamily(number) && !refused) return number;
  }
  return 0;
}

void EngineHistory::CheckOne(const char* reader, size_t writer, uint64_t seen,
                             const Numbers& at_least) {
  if (seen < at_least[writer]) {
    return Fail(reader, " sees batch ", seen, " of writer ", writer, ", but batch ",
                at_least[writer], " was visible before");
  }
  if (seen > begun()[writer]) {
    return Fail(reader, " sees batch ", seen, " of writer ", writer, ", which nobody has written");
  }
  if (batches_[writer][seen].refused.load(std::memory_order_relaxed)) {
    return Fail(reader, " sees batch ", seen, " of writer ", writer, ", which was refused");
  }
  Numbers visible = {};
  visible[writer] = seen;
  SetVisible(visible);
}

void EngineHistory::CheckView(const char* reader, const Numbers& seen, const Numbers& at_least) {
  for (size_t writer = 0; writer < kWritersMax; ++writer) {
    CheckOne(reader, writer, seen[writer], at_least);
    if (failed()) return;
    const Numbers before = Load(batches_[writer][seen[writer]].before);
    for (size_t other = 0; other < kWritersMax; ++other) {
      if (seen[other] >= before[other]) continue;
      return Fail(reader, " sees batch ", seen[writer], " of writer ", writer, ", but not batch ",
                  before[other], " of writer ", other, ", which came before");
    }
  }
}

Numbers EngineHistory::Load(const Shared& shared) {
  Numbers numbers;
  for (size_t i = 0; i < kWritersMax; ++i) numbers[i] = shared[i].load(std::memory_order_relaxed);
  return numbers;
}

void EngineHistory::Raise(Shared& shared, const Numbers& numbers) {
  for (size_t i = 0; i < kWritersMax; ++i) {
    uint64_t now = shared[i].load(std::memory_order_relaxed);
    while (now < numbers[i] &&
           !shared[i].compare_exchange_weak(now, numbers[i], std::memory_order_relaxed)) {
    }
  }
}

}  // namespace tinykv::lsm::grading
