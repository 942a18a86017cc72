#include "common/base/tuple_text.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <vector>

#include "common/base/tuple.h"

namespace tinykv {
namespace {

// The book's site compiles this file with an old library, which has no std::format().
using PartBuffer = std::array<char, 96>;

// Returns the fewest digits that give the same number, laid out as Python does.
std::string FloatPartText(double number) {
  if (std::isinf(number)) return number < 0 ? "-inf" : "inf";
  PartBuffer buffer = {};
  int decimals = -1;
  do {
    std::snprintf(buffer.data(), buffer.size(), "%.*e", ++decimals, number);
  } while (decimals < 16 && std::strtod(buffer.data(), nullptr) != number);
  const char* const power = std::find(buffer.data(), buffer.data() + buffer.size(), 'e') + 1;
  const auto exponent = static_cast<int>(std::strtol(power, nullptr, 10));
  if (exponent >= -4 && exponent < 16) {
    std::snprintf(buffer.data(), buffer.size(), "%.*f", std::clamp(decimals - exponent, 1, 20),
                  number);
  }
  std::replace(buffer.begin(), buffer.end(), ',', '.');  // The program may have set a locale.
  return buffer.data();
}

std::string UuidPartText(const tuples::Uuid& uuid) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (size_t i = 0; i < uuid.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
    text += {kDigits[uuid[i] / 16], kDigits[uuid[i] % 16]};
  }
  return text;
}

std::string TimePartText(tuples::Time time) {
  const auto whole = std::chrono::floor<std::chrono::seconds>(time);
  const auto seconds = static_cast<std::time_t>(whole.time_since_epoch().count());
  std::tm utc = {};
  gmtime_r(&seconds, &utc);
  PartBuffer buffer = {};
  std::snprintf(buffer.data(), buffer.size(), "%04d-%02d-%02dT%02d:%02d:%02d", utc.tm_year + 1900,
                utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec);
  const std::string micros = std::to_string(1'000'000 + (time - whole).count()).substr(1);
  return Concat(buffer.data(), time == whole ? "" : "." + micros, 'Z');
}

std::string InQuotes(std::string_view escaped) {
  std::string text = "\"";
  for (const char c : escaped) text.append(c == '"' ? "\\" : "").push_back(c);
  return text + '"';
}

std::string PartsText(const std::vector<tuples::Part>& parts, const TupleTextOptions& options);

std::string PartText(const tuples::Part& part, const TupleTextOptions& options) {
  if (const auto flag = part.AsBool()) return *flag ? "True" : "False";
  if (const auto digits = part.AsDecimal()) return *digits;
  if (const auto number = part.AsFloat()) return FloatPartText(*number);
  if (const auto bytes = part.AsBytes()) return 'b' + InQuotes(Escape(*bytes));
  if (const auto text = part.AsText()) return InQuotes(options.escape(*text));
  if (const auto uuid = part.AsUuid()) return UuidPartText(*uuid);
  if (const auto time = part.AsTime()) return TimePartText(*time);
  if (const auto nested = part.AsNested()) return PartsText(*nested, options);
  return "None";
}

std::string PartsText(const std::vector<tuples::Part>& parts, const TupleTextOptions& options) {
  std::string text;
  for (const auto& part : parts) text += Concat(text.empty() ? "" : ", ", PartText(part, options));
  return Concat('(', text, ')');
}

}  // namespace

std::optional<std::string> TupleText(std::string_view key, const TupleTextOptions& options) {
  constexpr size_t kKeyBytesMax = 32 << 10;  // No store accepts a longer key.
  // Most other keys end here, without the cost of an error.
  if (key.empty() || key.size() > kKeyBytesMax || static_cast<uint8_t>(key[0]) > 9) {
    return std::nullopt;
  }
  if (key.find_first_not_of(std::string_view("\0\1\2", 3)) == key.npos) return std::nullopt;
  const auto parts = tuples::Unpack(key);
  if (!parts.ok()) return std::nullopt;
  std::string text = '\\' + PartsText(*parts, options);
  if (text.size() <= options.characters_max) return text;
  const size_t half = options.characters_max / 2;
  return Concat(text.substr(0, half), "…", text.substr(text.size() - half));
}

}  // namespace tinykv
