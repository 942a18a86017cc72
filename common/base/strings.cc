#include "common/base/strings.h"

#include <algorithm>

#include "common/base/tuple_text.h"

namespace tinykv {
namespace {

constexpr char kHexDigits[] = "0123456789abcdef";

int HexValue(char digit) {
  if (digit >= '0' && digit <= '9') return digit - '0';
  if (digit >= 'a' && digit <= 'f') return digit - 'a' + 10;
  if (digit >= 'A' && digit <= 'F') return digit - 'A' + 10;
  return -1;
}

// Returns the byte that a one-letter escape stands for, or -1 if there is no such escape.
int SimpleEscape(char letter) {
  switch (letter) {
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 't':
      return '\t';
    case '0':
      return '\0';
    case '\\':
    case '"':
      return letter;
    default:
      return -1;
  }
}

}  // namespace

std::string Escape(std::string_view bytes) {
  std::string out;
  out.reserve(bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\\') {
      out += "\\\\";
    } else if (byte >= 0x20 && byte < 0x7f) {
      out += c;
    } else {
      out += "\\x";
      out += kHexDigits[byte >> 4];
      out += kHexDigits[byte & 15];
    }
  }
  return out;
}

bool Unescape(std::string_view text, std::string* bytes) {
  bytes->clear();
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      bytes->push_back(text[i]);
      continue;
    }
    if (++i == text.size()) return false;
    if (text[i] == 'x') {
      if (text.size() - i < 3) return false;
      const int high = HexValue(text[i + 1]);
      const int low = HexValue(text[i + 2]);
      if (high < 0 || low < 0) return false;
      bytes->push_back(static_cast<char>(high * 16 + low));
      i += 2;
    } else {
      const int byte = SimpleEscape(text[i]);
      if (byte < 0) return false;
      bytes->push_back(static_cast<char>(byte));
    }
  }
  return true;
}

std::string Quote(std::string_view bytes, size_t bytes_max) {
  // A tuple is shown nearly always in full, so that it can be typed again.
  if (auto tuple = TupleText(bytes, {.characters_max = std::max<size_t>(bytes_max, 256)})) {
    return *std::move(tuple);
  }
  if (bytes.size() <= bytes_max) return Concat('"', Escape(bytes), '"');
  return Concat('"', Escape(bytes.substr(0, bytes_max)), "…\" (", bytes.size(), " bytes)");
}

}  // namespace tinykv
