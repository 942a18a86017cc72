// TextFile reads a file or a pipe as UTF-8, several times if necessary, and in bounded memory.
//
// It converts other encodings, and removes a byte order mark. Lines may end as on Linux, Windows or
// old Macs. What comes from a pipe is kept in a temporary file.
//
// Thread-safety: none.
#pragma once

#include <iconv.h>

#include <cstdint>
#include <fstream>
#include <istream>
#include <optional>
#include <set>
#include <string>

#include "common/base/status.h"

namespace tinykv::ctl {

class TextFile {
 public:
  // Both streams must outlive this object. `name` is for messages.
  TextFile(std::istream& in, std::string name, std::ostream& notes)
      : in_(in), name_(std::move(name)), notes_(notes) {}
  ~TextFile();

  TextFile(const TextFile&) = delete;
  TextFile& operator=(const TextFile&) = delete;

  // Call this first. If `encoding` is empty, the first bytes show it. Errors: kInvalidArgument.
  absl::Status Open(std::string encoding);
  // Begins again. If `is_last`, the rest of a pipe is not kept.
  void Rewind(bool is_last = false);

  // Returns the next byte, or EOF at the end and after an error.
  int Peek() {
    return next_ < text_.size() || Fill() ? static_cast<unsigned char>(text_[next_]) : EOF;
  }
  // REQUIRES: Peek() has returned a byte.
  void Skip() { line_ += text_[next_++] == line_end_ ? 1 : 0; }
  // Reads the next line, without its last byte: a line from Windows keeps its carriage return.
  // Returns false at the end and after an error.
  bool ReadLine(std::string& line);
  // Notes that a record begins here. It is an error if one is longer than kLineBytesMax.
  void BeginRecord();
  const absl::Status& status() const { return status_; }

  // Returns an error about the current record.
  template <typename... Parts>
  absl::Status Error(const Parts&... parts) const {
    return status_.ok() ? InvalidArgument(name_, ":", record_line_, ": ", parts...) : status_;
  }
  // Tells the user about the current record, unless the same was told before.
  void Note(const std::string& text);
  // Does the same, but names no line.
  void NoteAboutFile(const std::string& text);

  // Returns the first 64 KiB.
  const std::string& head() const { return head_; }
  // Returns whether the encoding or the line ends show that another program has saved the file.
  bool is_foreign() const { return is_foreign_; }
  // Returns whether the last line that was read has no end.
  bool is_cut() const { return is_cut_; }
  uint64_t record_line() const { return record_line_; }
  uint64_t bytes() const { return offset_; }

 private:
  // Replaces text_ by the next part. Returns false at the end and after an error.
  bool Fill();
  std::string ReadBytes();
  void Keep(const std::string& bytes);
  void Convert(const std::string& bytes);

  std::istream& in_;
  const std::string name_;
  std::ostream& notes_;
  std::set<std::string> noted_;
  std::streampos origin_ = -1;  // -1 for a pipe
  std::string first_bytes_;     // of a pipe
  std::fstream copy_;           // has the rest of it
  uint64_t copied_ = 0;
  bool keeps_copy_ = true;
  std::optional<iconv_t> converter_;
  std::string head_;
  char line_end_ = '\n';
  bool is_foreign_ = false;

  absl::Status status_;
  uint64_t offset_ = 0;      // of the next bytes in the input
  std::string unconverted_;  // the beginning of a character
  std::string text_;
  size_t next_ = 0;  // in text_
  uint64_t line_ = 1;
  uint64_t record_line_ = 1;
  uint64_t record_offset_ = 0;
  bool is_cut_ = false;
};

}  // namespace tinykv::ctl
