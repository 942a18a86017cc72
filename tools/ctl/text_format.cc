#include "tools/ctl/text_format.h"

#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::ctl {

absl::StatusOr<std::string> BytesOfText(std::string_view text, TextForm form) {
  if (form == TextForm::kLiteral) return std::string(text);
  std::string bytes;
  if (!Unescape(text, &bytes)) {
    return InvalidArgument(
        Quote(text),
        " has a bad escape; there are \\n \\r \\t \\0 \\\" \\\\ and \\xNN with two "
        "hexadecimal digits");
  }
  return bytes;
}

std::string ShortText(std::string_view bytes, size_t columns_max) {
  // Every byte of the key has at least one character, so the text needs no more bytes than this.
  if (bytes.size() <= columns_max) {
    const std::string whole = Escape(bytes);
    if (whole.size() <= columns_max) return Concat('"', whole, '"');
  }
  // Add bytes at both ends in turn, and never a part of an escape.
  std::string head;
  std::string tail;
  for (size_t i = 0; 2 * i < bytes.size(); ++i) {
    const std::string next = Escape(bytes.substr(i, 1));
    const std::string last = Escape(bytes.substr(bytes.size() - 1 - i, 1));
    if (head.size() + next.size() + tail.size() + last.size() >= columns_max) break;
    head += next;
    tail.insert(0, last);
  }
  return Concat('"', head, "…", tail, '"');
}

std::string TextOfBytes(std::string_view bytes, TextForm form) {
  return form == TextForm::kLiteral ? std::string(bytes) : Escape(bytes);
}

absl::StatusOr<KeyValue> ParseTsvLine(std::string_view line) {
  const size_t tab = line.find('\t');
  if (tab == std::string_view::npos) {
    return InvalidArgument("no tab between key and value: ", Quote(line));
  }
  const std::string_view value = line.substr(tab + 1);
  if (value.find('\t') != std::string_view::npos) {
    return InvalidArgument("more than one tab (inside a value it is written \\t): ", Quote(line));
  }
  KeyValue pair;
  TKV_ASSIGN_OR_RETURN(pair.key, BytesOfText(line.substr(0, tab), TextForm::kEscaped));
  TKV_ASSIGN_OR_RETURN(pair.value, BytesOfText(value, TextForm::kEscaped));
  return pair;
}

std::string TsvLine(const KeyValue& pair, TextForm form) {
  return Concat(TextOfBytes(pair.key, form), '\t', TextOfBytes(pair.value, form), '\n');
}

}  // namespace tinykv::ctl
