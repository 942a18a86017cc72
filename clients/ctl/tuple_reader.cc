#include "clients/ctl/tuple_reader.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "common/base/status.h"
#include "common/base/tuple.h"

namespace tinykv::ctl {
namespace {

// Removes blanks and then `token` from `text`. Returns false if another character follows them.
bool TakeToken(std::string_view& text, std::string_view token) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  if (!text.starts_with(token)) return false;
  text.remove_prefix(token.size());
  return true;
}

// Reads up to the closing quote.
absl::StatusOr<std::string> ReadQuotedPart(std::string_view& text) {
  size_t size = 0;
  while (size < text.size() && text[size] != '"') size += text[size] == '\\' ? 2 : 1;
  if (size >= text.size()) return InvalidArgument("a double quote is not closed");
  std::string bytes;
  if (!Unescape(text.substr(0, size), &bytes)) return InvalidArgument("a text has a bad escape");
  text.remove_prefix(size + 1);
  return bytes;
}

std::optional<tuples::Uuid> UuidOfWord(std::string_view word) {
  tuples::Uuid uuid = {};
  for (size_t i = 0; i < uuid.size(); ++i) {
    if ((i == 4 || i == 6 || i == 8 || i == 10) && !TakeToken(word, "-")) return std::nullopt;
    if (word.size() < 2) return std::nullopt;
    const char* const end = word.data() + 2;
    if (std::from_chars(word.data(), end, uuid[i], 16).ptr != end) return std::nullopt;
    word.remove_prefix(2);
  }
  return word.empty() ? std::optional(uuid) : std::nullopt;
}

absl::StatusOr<tuples::Part> PartOfWord(const std::string& word) {
  if (word == "None") return tuples::Part(std::nullopt);
  if (word == "True" || word == "False") return tuples::Part(word == "True");
  if (const auto uuid = UuidOfWord(word)) return tuples::Part(*uuid);
  double number = 0;
  const char* const end = word.data() + word.size();
  const auto read = std::from_chars(word.data(), end, number);
  if (read.ptr == end && !word.empty()) {
    if (word.find_first_not_of("-0123456789") == word.npos) return tuples::Part::Decimal(word);
    if (read.ec == std::errc()) return tuples::Part(number);
  }
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, word, &time, nullptr)) {
    const int64_t micros = absl::ToUnixMicros(time);
    if (absl::FromUnixMicros(micros) == time) {
      return tuples::Part(tuples::Time(std::chrono::microseconds(micros)));
    }
  }
  return InvalidArgument(Quote(word), " is no part; text needs double quotes");
}

// Reads up to the closing parenthesis.
absl::StatusOr<std::vector<tuples::Part>> ReadParts(std::string_view& text, int depth) {
  if (depth > tuples::kDepthMax) return InvalidArgument("it is nested too deep");
  std::vector<tuples::Part> parts;
  while (!TakeToken(text, ")")) {
    if (text.empty()) return InvalidArgument("a parenthesis is not closed");
    if (TakeToken(text, "(")) {
      TKV_ASSIGN_OR_RETURN(const auto nested, ReadParts(text, depth + 1));
      parts.push_back(tuples::Part::Nested(nested));
    } else if (const bool is_text = TakeToken(text, "\""); is_text || TakeToken(text, "b\"")) {
      TKV_ASSIGN_OR_RETURN(const std::string bytes, ReadQuotedPart(text));
      parts.push_back(is_text ? tuples::Part(bytes) : tuples::Part::Bytes(bytes));
    } else {
      const std::string word(text.substr(0, text.find_first_of(" ,)")));
      text.remove_prefix(word.size());
      TKV_ASSIGN_OR_RETURN(const tuples::Part part, PartOfWord(word));
      parts.push_back(part);
    }
    if (!TakeToken(text, ",") && !text.empty() && !text.starts_with(')')) {
      return InvalidArgument("a comma is missing");
    }
  }
  return parts;
}

absl::StatusOr<std::string> ReadPacked(std::string_view& text) {
  TKV_ASSIGN_OR_RETURN(const auto parts, ReadParts(text, 0));
  // As the end of a range, the empty key would mean that there is no end.
  if (parts.empty()) return InvalidArgument("it is empty");
  return tuples::Pack(parts);
}

}  // namespace

absl::StatusOr<std::string> ReadTuple(std::string_view& text) {
  text.remove_prefix(kTupleStart.size());
  absl::StatusOr<std::string> key = ReadPacked(text);
  if (key.ok()) return key;
  return Annotate(key.status(), R"(a tuple is not like \("acme", 7))");
}

}  // namespace tinykv::ctl
