// TextFile reads a file or a pipe as UTF-8, several times if necessary, and in bounded memory.
//
// It converts the encoding that the user or a byte order mark names, and removes the mark. A line
// ends with a line feed. What comes from a pipe is kept in a temporary file.
//
// Thread-safety: none.
#pragma once

#include <iconv.h>

#include <cstdint>
#include <fstream>
#include <istream>
#include <optional>
#include <string>

#include "common/base/status.h"

namespace tinykv::ctl {

class TextFile {
 public:
  // `in` must outlive this object. `name` is for messages.
  TextFile(std::istream& in, std::string name) : in_(in), name_(std::move(name)) {}
  ~TextFile();

  TextFile(const TextFile&) = delete;
  TextFile& operator=(const TextFile&) = delete;

  // Prepares the conversion. If `encoding` is empty and the file has no byte order mark, it must be
  // UTF-8, unless `may_be_binary`. Without this call, no byte is converted.
  // Errors: kInvalidArgument.
  absl::Status Open(std::string encoding, bool may_be_binary);
  // Begins again. If `is_last`, the rest of a pipe is not kept.
  void Rewind(bool is_last = false);

  // Returns the next byte, or EOF at the end and after an error.
  int Peek() {
    return next_ < text_.size() || Fill() ? static_cast<unsigned char>(text_[next_]) : EOF;
  }
  // REQUIRES: Peek() has returned a byte.
  void Skip() { line_ += text_[next_++] == '\n' ? 1 : 0; }
  // Reads the next line, without its last byte: a line from Windows keeps its carriage return.
  // Returns false at the end and after an error.
  bool ReadLine(std::string& line);
  // Notes that a record begins here. It is an error if one is longer than kLineBytesMax.
  void BeginRecord();
  const absl::Status& status() const { return status_; }

  // Returns an error about the current record.
  template <typename... Parts>
  absl::Status Error(const Parts&... parts) const {
    return ErrorAt(record_line_, parts...);
  }
  template <typename... Parts>
  absl::Status ErrorAt(uint64_t line, const Parts&... parts) const {
    return status_.ok() ? InvalidArgument(name_, ":", line, ": ", parts...) : status_;
  }

  // Returns the first 64 KiB.
  const std::string& head() const { return head_; }
  // Returns whether the file has a byte order mark, or the user has named its encoding.
  bool has_encoding() const { return has_encoding_; }
  const std::string& name() const { return name_; }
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
  std::streampos origin_ = -1;  // -1 for a pipe
  std::string first_bytes_;     // of a pipe
  std::fstream copy_;           // has the rest of it
  uint64_t copied_ = 0;
  bool keeps_copy_ = true;
  std::optional<iconv_t> converter_;
  std::string head_;
  bool has_encoding_ = false;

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
