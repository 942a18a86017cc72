// ProgressBar shows the progress of a load or dump in the last line of a terminal.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include "common/env/clock.h"

namespace tinykv::ctl {

struct Progress {
  std::string_view label = {};
  uint64_t records = 0;
  uint64_t bytes = 0;
  uint64_t bytes_total = 0;  // 0 if unknown; then the line has no bar and no remaining time
  Duration elapsed = {};
};

// Returns the line without its newline. It has at most `columns` characters:
//   load  [=======>            ]  38%  12,000 records  4,000/s  1.2 MB/s  ETA 0:05
std::string ProgressLine(const Progress& progress, size_t columns);

// Formats a number like "12,345,678".
std::string WithThousands(uint64_t number);

// Formats a size like "1.2 MB". The units are powers of ten.
std::string BytesText(double bytes);

// ProgressBar draws the line. Thread-safety: none.
class ProgressBar {
 public:
  // Creates a progress bar, which draws only if `enabled` is true. It is as wide as the terminal of
  // standard error, so `terminal` should write there. `terminal` and `clock` must outlive the bar.
  ProgressBar(std::string_view label, std::ostream& terminal, const Clock& clock, bool enabled);
  ~ProgressBar();  // erases the line

  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  void SetBytesTotal(uint64_t bytes_total) { progress_.bytes_total = bytes_total; }

  // Updates the numbers. Draws only if the last drawing is old enough, so frequent calls are cheap.
  void Update(uint64_t records, uint64_t bytes);

 private:
  std::ostream& terminal_;
  const Clock& clock_;
  const bool enabled_;
  const Duration start_;
  Duration next_draw_;
  Progress progress_;
};

}  // namespace tinykv::ctl
