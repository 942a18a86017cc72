// While an InterruptNote exists, a signal that ends the program first prints a text, which says how
// to continue the command. Only one note may exist at a time.
//
// Thread-safety: none.
#pragma once

#include <signal.h>  // NOLINT(modernize-deprecated-headers): <csignal> need not have sigaction().
#include <unistd.h>

#include <array>
#include <atomic>
#include <string>

#include "common/base/strings.h"

namespace tinykv::ctl {

class InterruptNote {
 public:
  explicit InterruptNote(std::string_view text) : text_(Concat("\ntinykv-ctl: ", text, '\n')) {
    current = &text_;
    struct sigaction action = {};
    action.sa_handler = &PrintAndEnd;
    for (size_t i = 0; i < kSignals.size(); ++i) {
      sigaction(kSignals[i], nullptr, &before_[i]);
      if (before_[i].sa_handler != SIG_IGN) sigaction(kSignals[i], &action, nullptr);
    }
  }
  ~InterruptNote() {
    for (size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], &before_[i], nullptr);
    current = nullptr;
  }

  InterruptNote(const InterruptNote&) = delete;
  InterruptNote& operator=(const InterruptNote&) = delete;

 private:
  static constexpr std::array kSignals = {SIGINT, SIGTERM};

  static void PrintAndEnd(int number) {
    if (const std::string* text = current) {
      // The program ends now, so nothing can be done about an error.
      [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, text->data(), text->size());
    }
    signal(number, SIG_DFL);
    raise(number);
  }

  static inline std::atomic<const std::string*> current = nullptr;
  const std::string text_;
  std::array<struct sigaction, kSignals.size()> before_ = {};
};

}  // namespace tinykv::ctl
