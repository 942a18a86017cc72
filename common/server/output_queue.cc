#include "common/server/output_queue.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "common/base/log_output.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr Duration kOutputCreditMax = std::chrono::milliseconds(50);
constexpr int kTimePerOutputCredit = 100;
constexpr Duration kOutputStuckAfter = std::chrono::seconds(5);

// Returns the path of an open file, or "" if it has been deleted.
std::string PathOfDescriptor(int descriptor, const struct stat& opened) {
  std::error_code error;
  const std::string path =
      std::filesystem::read_symlink(Concat("/proc/self/fd/", descriptor), error);
  struct stat named = {};
  if (error || stat(path.c_str(), &named) != 0) return "";
  return named.st_dev == opened.st_dev && named.st_ino == opened.st_ino ? path : "";
}

}  // namespace

OutputQueue::OutputQueue(int descriptor, size_t bytes_max)
    : descriptor_(descriptor),
      bytes_max_(bytes_max),
      credit_(kOutputCreditMax),
      credited_at_(SystemClock().Now()) {
  if (struct stat opened = {}; fstat(descriptor, &opened) == 0 && S_ISREG(opened.st_mode)) {
    fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_APPEND);
    path_ = PathOfDescriptor(descriptor, opened);
    mode_ = opened.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO);
  }
  thread_ = std::thread([this] { Run(); });
}

OutputQueue::~OutputQueue() {
  {
    const std::lock_guard lock(mutex_);
    is_closing_ = true;
  }
  added_.notify_one();
  thread_.join();
}

void OutputQueue::Add(std::string line) {
  std::unique_lock lock(mutex_);
  while (!lines_.empty() && bytes_ + line.size() > bytes_max_) {
    bytes_ -= lines_.front().size();
    lines_.pop_front();
    --unfinished_;
    ++dropped_;
  }
  bytes_ += line.size();
  lines_.push_back(std::move(line));
  ++last_added_;
  ++unfinished_;
  added_.notify_one();

  const Duration now = SystemClock().Now();
  const Duration earned = (now - std::exchange(credited_at_, now)) / kTimePerOutputCredit;
  credit_ = std::min(credit_ + earned, kOutputCreditMax);
  // A write that has already taken this long is unlikely to end in time.
  const bool is_behind = writing_since_ != Duration(0) && now - writing_since_ > credit_;
  if (is_behind || credit_ <= Duration(0)) return;
  WaitForLines(lock, credit_);
  credit_ = std::max(credit_ - (SystemClock().Now() - now), -kOutputCreditMax);
}

void OutputQueue::Flush(Duration timeout) {
  std::unique_lock lock(mutex_);
  WaitForLines(lock, timeout);
}

void OutputQueue::Reopen() {
  const std::lock_guard lock(mutex_);
  reopens_ = !path_.empty();
  added_.notify_one();
}

uint64_t OutputQueue::dropped_lines() const {
  const std::lock_guard lock(mutex_);
  return dropped_;
}

bool OutputQueue::IsStuck() const {
  const std::lock_guard lock(mutex_);
  if (dropped_ > announced_) return true;
  return writing_since_ != Duration(0) && SystemClock().Now() - writing_since_ > kOutputStuckAfter;
}

void OutputQueue::Run() {
  pthread_setname_np(pthread_self(), "output");
  std::unique_lock lock(mutex_);
  while (true) {
    added_.wait(lock, [this] { return !lines_.empty() || reopens_ || is_closing_; });
    if (std::exchange(reopens_, false)) {
      lock.unlock();
      OpenAgain();
      lock.lock();
      continue;
    }
    if (lines_.empty()) return;
    const std::string line = std::move(lines_.front());
    lines_.pop_front();
    bytes_ -= line.size();
    const uint64_t number = last_added_ - lines_.size();
    const uint64_t missing = dropped_ - announced_;
    writing_since_ = SystemClock().Now();
    lock.unlock();
    const bool is_announced =
        missing == 0 ||
        Write(log::Line(log::Level::kWarning, "dropped lines of the log", {{"lines", missing}}));
    const bool is_written = is_announced && Write(line);
    lock.lock();
    writing_since_ = Duration(0);
    if (is_announced) announced_ += missing;
    if (!is_written) ++dropped_;
    last_finished_ = number;
    --unfinished_;
    finished_.notify_all();
  }
}

bool OutputQueue::Write(std::string_view line) {
  // A full disk may have cut off the last line.
  if (ends_in_line_ && write(descriptor_, "\n", 1) != 1) return false;
  ends_in_line_ = false;
  while (!line.empty()) {
    const ssize_t written = write(descriptor_, line.data(), line.size());
    if (written > 0) {
      line.remove_prefix(written);
      ends_in_line_ = !line.empty();
    } else if (written < 0 && errno == EAGAIN) {
      pollfd writable = {.fd = descriptor_, .events = POLLOUT, .revents = 0};
      poll(&writable, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return false;
    }
  }
  return true;
}

void OutputQueue::OpenAgain() {
  // The umask of a server would hide a new file from those who could read the old one.
  int file = open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_EXCL, mode_);
  if (file >= 0) {
    fchmod(file, mode_);
  } else if (errno == EEXIST) {
    file = open(path_.c_str(), O_WRONLY | O_APPEND);
  }
  if (file < 0) {
    Write(log::Line(log::Level::kWarning, "cannot open the log again, so it continues here",
                    {{"error", ErrnoStatus("open", path_, errno)}}));
    return;
  }
  dup2(file, descriptor_);
  close(file);
  ends_in_line_ = false;
}

void OutputQueue::WaitForLines(std::unique_lock<std::mutex>& lock, Duration timeout) {
  finished_.wait_for(lock, timeout, [this, last = last_added_] { return last_finished_ >= last; });
}

}  // namespace tinykv
