#include "clients/ctl/load/text_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "clients/ctl/text_format.h"

namespace tinykv::ctl {
namespace {

using std::string_view_literals::operator""sv;  // NOLINT(misc-unused-using-decls): it is used

constexpr size_t kChunkBytes = 64 << 10;
constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";

// Returns the encoding that a byte order mark names, or "" if there is none.
std::string EncodingOf(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe\0\0"sv)) return "UTF-32LE";
  if (bytes.starts_with("\0\0\xfe\xff"sv)) return "UTF-32BE";
  if (bytes.starts_with("\xff\xfe")) return "UTF-16LE";
  if (bytes.starts_with("\xfe\xff")) return "UTF-16BE";
  return bytes.starts_with(kUtf8Mark) ? "UTF-8" : "";
}

// Returns why the bytes are no text, or "".
std::string_view OtherFormatOf(std::string_view bytes) {
  if (bytes.starts_with("PK\3\4") || bytes.starts_with("\xd0\xcf\x11\xe0")) {
    return "this is a workbook or a zip file; save the sheet as CSV";
  }
  const bool is_packed = bytes.starts_with("\x1f\x8b") || bytes.starts_with("\x28\xb5\x2f\xfd");
  return is_packed ? "the file is compressed; unpack it, or pipe it to load -" : "";
}

}  // namespace

TextFile::~TextFile() {
  if (converter_) iconv_close(*converter_);
}

absl::Status TextFile::Open(std::string encoding, bool may_be_binary) {
  origin_ = in_.tellg();
  const std::string first = ReadBytes();
  if (!OtherFormatOf(first).empty()) return Error(OtherFormatOf(first));
  if (encoding.empty()) encoding = EncodingOf(first);
  has_encoding_ = !encoding.empty();
  // Most text in UTF-16 is also valid UTF-8, but would be other data.
  if (!has_encoding_ && first.contains('\0')) {
    return Error("the file has null bytes; name its encoding, as in --encoding UTF-16LE or UTF-8");
  }
  if (has_encoding_ || !may_be_binary) {
    iconv_t converter = iconv_open("UTF-8", has_encoding_ ? encoding.c_str() : "UTF-8");
    if (reinterpret_cast<intptr_t>(converter) == -1) {
      return InvalidArgument("the encoding ", Quote(encoding),
                             " is unknown; iconv --list shows all");
    }
    converter_ = converter;
  }
  Rewind();
  head_ = text_.substr(next_);
  return status_;
}

void TextFile::Rewind(bool is_last) {
  if (origin_ != -1) {
    in_.clear();
    in_.seekg(origin_);
  }
  if (converter_) iconv(*converter_, nullptr, nullptr, nullptr, nullptr);
  keeps_copy_ = !is_last;
  offset_ = 0;
  line_ = 1;
  unconverted_.clear();
  BeginRecord();
  if (Fill() && text_.starts_with(kUtf8Mark)) next_ = kUtf8Mark.size();
}

bool TextFile::ReadLine(std::string& line) {
  line.clear();
  while (Peek() != EOF) {
    const size_t end = std::min(text_.find('\n', next_), text_.size());
    line.append(text_, next_, end - next_);
    next_ = end;
    is_cut_ = end == text_.size();
    if (is_cut_) continue;
    Skip();
    return true;
  }
  return status_.ok() && !line.empty();
}

void TextFile::BeginRecord() {
  record_line_ = line_;
  record_offset_ = offset_;
}

bool TextFile::Fill() {
  next_ = 0;
  text_.clear();
  if (offset_ - record_offset_ > kLineBytesMax)
    status_ = Error("the record is longer than the limit of 64 MiB");
  if (!status_.ok()) return false;
  if (converter_) {
    Convert(ReadBytes());
  } else {
    text_ = ReadBytes();
  }
  if (!status_.ok()) text_.clear();
  return !text_.empty();
}

std::string TextFile::ReadBytes() {
  std::string bytes(kChunkBytes, '\0');
  if (offset_ == 0 && copied_ > 0) {
    bytes = first_bytes_;
  } else if (offset_ < copied_) {
    bytes.resize(std::min(kChunkBytes, copied_ - offset_));
    copy_.seekg(static_cast<std::streamoff>(offset_ - kChunkBytes))
        .read(bytes.data(), std::ssize(bytes));
  } else {
    bytes.resize(in_.read(bytes.data(), std::ssize(bytes)).gcount());
    // std::cin takes an error for the end of the input.
    if (in_.bad() || std::ferror(stdin) != 0) status_.Update(ErrnoStatus("read", name_, errno));
    if (origin_ == -1 && keeps_copy_ && !bytes.empty()) Keep(bytes);
  }
  if (!copy_)
    status_.Update(ErrnoStatus(
        "write", "a copy of the input in TMPDIR (--no-check with --format needs none)", errno));
  offset_ += bytes.size();
  return bytes;
}

void TextFile::Keep(const std::string& bytes) {
  if (std::exchange(copied_, copied_ + bytes.size()) == 0) {
    first_bytes_ = bytes;
    return;
  }
  if (!copy_.is_open()) {
    const char* folder = std::getenv("TMPDIR");
    std::string path =
        Concat(folder != nullptr && *folder != 0 ? folder : "/tmp", "/tinykv-load-XXXXXX");
    const int file = mkstemp(path.data());
    if (file < 0) return copy_.setstate(std::ios::failbit);
    copy_.open(path, std::ios::in | std::ios::out | std::ios::binary);
    unlink(path.c_str());
    close(file);
  }
  copy_.seekp(0, std::ios::end).write(bytes.data(), std::ssize(bytes)).flush();
}

void TextFile::Convert(const std::string& bytes) {
  unconverted_ += bytes;
  text_.resize(4 * unconverted_.size());
  char* from = unconverted_.data();
  char* to = text_.data();
  size_t from_left = unconverted_.size();
  size_t to_left = text_.size();
  iconv(*converter_, &from, &from_left, &to, &to_left);
  const bool may_continue = errno == EINVAL && bytes.size() == kChunkBytes;
  text_.resize(text_.size() - to_left);
  unconverted_.erase(0, unconverted_.size() - from_left);
  if (from_left == 0 || may_continue) return;
  record_line_ = line_ + std::ranges::count(text_, '\n');
  status_ = Error(has_encoding_
                      ? "a character is not valid in the file's encoding; is --encoding right?"
                      : "the text is not UTF-8; name its encoding, as in --encoding windows-1252");
}

}  // namespace tinykv::ctl
