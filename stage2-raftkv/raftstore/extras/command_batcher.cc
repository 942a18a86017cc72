#include "stage2-raftkv/raftstore/extras/command_batcher.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/env/burst.h"
#include "common/storage/region_error.h"

namespace tinykv::raftstore {
namespace {

constexpr uint32_t kHeldTicksMax = 2;

absl::Status ShuttingDown() { return ServerIsBusy("the store is shutting down"); }

}  // namespace

CommandBatcher::CommandBatcher(uint64_t bytes_max, Executor& apply, std::function<void()> wake)
    : bytes_max_(bytes_max),
      wake_(std::move(wake)),
      answers_(std::make_shared<Inbox<Answer>>(
          apply, [this](std::vector<Answer> answers) { AnswerAll(std::move(answers)); })) {}

CommandBatcher::~CommandBatcher() { Close(); }

void CommandBatcher::Add(Command command) {
  if (const absl::Status status = Queue(command); !status.ok()) command.done(status);
}

std::vector<Command> CommandBatcher::Take() {
  MutexLock lock(mutex_);
  has_woken_ = false;
  batch_after_ = arrivals_ - queue_.size();
  large_batch_bytes_ = queue_.size() >= kLargeBatchCommands ? queue_bytes_ : 0;
  queue_bytes_ = 0;
  queue_ticks_ = 0;
  return std::exchange(queue_, {});
}

void CommandBatcher::Tick() {
  MutexLock lock(mutex_);
  if (!queue_.empty()) ++queue_ticks_;
  MaybeWake();
}

void CommandBatcher::Close() {
  {
    MutexLock lock(mutex_);
    is_closed_ = true;
  }
  for (Command& command : Take()) command.done(ShuttingDown());
  answers_->Close();
}

absl::Status CommandBatcher::Queue(Command& command) {
  const uint64_t bytes = command.data.size();
  MutexLock lock(mutex_);
  if (is_closed_) return ShuttingDown();
  if (unanswered_bytes_ + bytes > bytes_max_) {
    return ServerIsBusy(Concat("commands of ", bytes_max_, " bytes wait to be replicated"));
  }
  unanswered_bytes_ += bytes;
  queue_bytes_ += bytes;
  Answer answer{.arrival = ++arrivals_, .bytes = bytes, .done = std::move(command.done)};
  command.done = [this, answer = std::move(answer)](absl::Status status) mutable {
    if (!status.ok()) return Refuse(std::move(answer), std::move(status));
    answers_->Post(std::move(answer));
  };
  queue_.push_back(std::move(command));
  MaybeWake();
  return absl::OkStatus();
}

void CommandBatcher::Finish(Answer answer, absl::Status status) {
  unanswered_bytes_ -= answer.bytes;
  answer.done(std::move(status));
}

void CommandBatcher::Refuse(Answer answer, absl::Status status) {
  {
    MutexLock lock(mutex_);
    NoteAnswer(answer.arrival);
    MaybeWake();
  }
  Finish(std::move(answer), std::move(status));
}

void CommandBatcher::AnswerAll(std::vector<Answer> answers) {
  std::erase_if(answers, [](const Answer& answer) { return answer.done == nullptr; });
  std::sort(answers.begin(), answers.end(),
            [](const Answer& a, const Answer& b) { return a.arrival < b.arrival; });
  {
    MutexLock lock(mutex_);
    is_answering_ = !answers.empty();
    if (is_answering_) NoteAnswer(answers.back().arrival);
    MaybeWake();
  }
  if (answers.empty()) return;
  const Burst burst;
  for (Answer& answer : answers) Finish(std::move(answer), absl::OkStatus());
  // If the applier has more entries, its task runs before this marker is handled. So the marker
  // arrives alone only if there is nothing more to answer.
  answers_->Post({});
}

void CommandBatcher::NoteAnswer(uint64_t arrival) {
  if (arrival > batch_after_) large_batch_bytes_ = 0;
}

void CommandBatcher::MaybeWake() {
  const bool waits_for_applier = is_answering_ && 2 * queue_bytes_ < unanswered_bytes_;
  const bool is_too_small = 2 * queue_bytes_ < large_batch_bytes_;
  const bool holds_back = (waits_for_applier || is_too_small) && queue_ticks_ < kHeldTicksMax;
  if (queue_.empty() || holds_back || has_woken_) return;
  has_woken_ = true;
  wake_();
}

}  // namespace tinykv::raftstore
