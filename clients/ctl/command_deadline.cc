#include "clients/ctl/command_deadline.h"

#include <algorithm>
#include <string_view>

#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::ctl {

void CommandDeadline::NoteAttempt(const absl::Status& status) {
  const Duration now = clock_->Now();
  last_attempt_ = now;
  if (status.ok() || IsDiskFull(status)) {
    failing_since_ = Duration::max();
    if (!has_answer_.exchange(true)) MaybeExtend();
    return;
  }
  const Duration since = std::min(failing_since_.load(), now);
  failing_since_ = since;
  if (OfStep() == deadline_ || now - since < deadline_ || has_noted_.exchange(true)) return;
  *notes_ << Concat("tinykv-ctl: waiting for the cluster",
                    is_endless_ ? "" : Concat(", for at most ", kJobDeadline.count(), " minutes"),
                    ": ", MessageOf(status), "\n");
}

bool CommandDeadline::IsOver() const { return limit_.end() - clock_->Now() < deadline_ / 10; }

Duration CommandDeadline::OfStep() const { return std::max(deadline_, limit_.deadline_min()); }

void CommandDeadline::RepeatWhileSilent(absl::FunctionRef<absl::Status()> attempt) {
  const Duration end = clock_->Now() + OfStep();
  while (true) {
    const absl::Status status = attempt();
    // Only the text tells a silent server from one that is gone.
    const std::string_view text = MessageOf(status);
    const bool is_silent = text.find(": no answer within ") != std::string_view::npos ||
                           text.find(" timed out") != std::string_view::npos;
    if (!is_silent || clock_->Now() + deadline_ > end) return;
  }
}

void CommandDeadline::Begin() {
  is_job_ = is_endless_ = has_answer_ = has_noted_ = false;
  last_attempt_ = clock_->Now();
  failing_since_ = Duration::max();
  limit_.set_end(last_attempt_.load() + deadline_);
  limit_.set_deadline_min(Duration::zero());
}

void CommandDeadline::SkipLocalWork() {
  if (limit_.end() == Duration::max()) return;
  const Duration now = clock_->Now();
  limit_.set_end(limit_.end() + now - last_attempt_.exchange(now));
}

void CommandDeadline::ForEachCall() { limit_.set_end(Duration::max()); }

void CommandDeadline::BeginJob() {
  ForEachCall();
  is_job_ = true;
  MaybeExtend();
}

void CommandDeadline::BeginEndlessJob() {
  is_endless_ = true;
  BeginJob();
}

void CommandDeadline::RunFor(Duration time, absl::FunctionRef<void()> work) {
  const Duration end = limit_.end();
  limit_.set_end(clock_->Now() + time);
  work();
  limit_.set_end(end);
}

void CommandDeadline::MaybeExtend() {
  if (is_job_ && has_answer_ && !is_chosen_) limit_.set_deadline_min(kJobDeadline);
}

}  // namespace tinykv::ctl
