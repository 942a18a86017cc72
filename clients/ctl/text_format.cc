#include "clients/ctl/text_format.h"

#include <algorithm>
#include <clocale>
#include <cwchar>
#include <cwctype>

#include "clients/ctl/tuple_reader.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/tuple_text.h"

namespace tinykv::ctl {
namespace {

struct Character {
  size_t bytes = 0;  // 0 if it is not valid
  bool is_visible = false;
};

// Returns the first character of UTF-8 in `bytes`, which are not empty.
Character FirstCharacter(std::string_view bytes) {
  static const locale_t kUtf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = uselocale(kUtf8);
  std::mbstate_t state = {};
  wchar_t c = 0;
  const size_t size = std::mbrtowc(&c, bytes.data(), bytes.size(), &state);
  // These characters are invisible, or change the direction of the text.
  const bool deceives = c == 0x61c || (c >= 0x200b && c <= 0x200f) ||
                        (c >= 0x2028 && c <= 0x202e) || (c >= 0x2060 && c <= 0x206f) ||
                        c == 0xfeff || c >= 0xe0000;
  const bool is_visible = std::iswprint(c) != 0 && !deceives;
  uselocale(before);
  return size > 4 ? Character() : Character{std::max<size_t>(size, 1), is_visible};
}

}  // namespace

std::string ReadableText(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const Character first = FirstCharacter(bytes);
    const bool stays = first.bytes > 1 && first.is_visible;
    text += stays ? std::string(bytes.substr(0, first.bytes)) : Escape(bytes.substr(0, 1));
    bytes.remove_prefix(stays ? first.bytes : 1);
  }
  return text;
}

absl::StatusOr<std::string> BytesOfText(std::string_view text, TextForm form) {
  if (form == TextForm::kLiteral) return std::string(text);
  if (text.starts_with(kTupleStart)) {
    TKV_ASSIGN_OR_RETURN(const std::string tuple, ReadTuple(text));
    std::string rest;
    if (!Unescape(text, &rest) || !(text.empty() || text.starts_with('\\'))) {
      return InvalidArgument(Quote(text), " follows a tuple; only an escape such as \\xff may");
    }
    return tuple + rest;
  }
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

std::string ShortKey(std::string_view key, size_t columns_max) {
  const auto tuple = TupleText(key, {.characters_max = std::max<size_t>(columns_max, 48)});
  return tuple ? *tuple : ShortText(key, columns_max);
}

std::string TextOfBytes(std::string_view bytes, TextForm form) {
  return form == TextForm::kLiteral ? std::string(bytes) : Escape(bytes);
}

std::string TsvLine(const KeyValue& pair, TextForm form) {
  return Concat(TextOfBytes(pair.key, form), '\t', TextOfBytes(pair.value, form), '\n');
}

}  // namespace tinykv::ctl
