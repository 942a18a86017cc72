#include "common/config/config.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "common/base/check.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

struct Unit {
  std::string_view name;
  uint64_t factor;
};

constexpr std::array<Unit, 4> kSizeUnits = {
    {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"", 1}}};
// These units are in milliseconds, which is precise enough for all settings.
constexpr std::array<Unit, 5> kTimeUnits = {
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}}};

// Sizes are read in lower case, and without their last "b". As in Kubernetes, the units with "i"
// are powers of 1024, and the others are powers of 1000.
constexpr std::array<Unit, 9> kSizePrefixes = {{{"", 1},
                                                {"ki", 1 << 10},
                                                {"mi", 1 << 20},
                                                {"gi", 1 << 30},
                                                {"ti", uint64_t{1} << 40},
                                                {"k", 1'000},
                                                {"m", 1'000'000},
                                                {"g", 1'000'000'000},
                                                {"t", 1'000'000'000'000}}};

// These are the names that other programs have for our levels of the log.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kSynonyms = {
    {{"trace", "debug"}, {"warn", "warning"}, {"fatal", "error"}, {"critical", "error"}}};

constexpr std::string_view kDigits = "0123456789";
constexpr uint64_t kValueMax = std::numeric_limits<uint64_t>::max();

std::string_view WithoutSpaceAround(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kSpace)));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

std::string InLowerCase(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }

// Returns a list such as "1 = a, 2 = b" as "1=a,2=b".
std::string WithoutSpaceInList(std::string_view text) {
  std::string tidy;
  while (true) {
    const size_t end = text.find_first_of(",=");
    tidy += WithoutSpaceAround(text.substr(0, end));
    if (end == std::string_view::npos) return tidy;
    tidy += text[end];
    text.remove_prefix(end + 1);
  }
}

// Returns the first spelling of `text` that `check` accepts. The first one is `text` itself, so
// valid texts such as paths never change. Errors: that of `check` for `text`.
absl::StatusOr<std::string> AcceptedSpelling(std::string_view text, const Config::Check& check) {
  const absl::Status status = check ? check(text) : absl::OkStatus();
  if (status.ok()) return std::string(text);
  std::string spelling = WithoutSpaceInList(text);
  if (!spelling.empty() && check(spelling).ok()) return spelling;
  spelling = InLowerCase(spelling);
  for (const auto& [other, ours] : kSynonyms) {
    if (spelling == other) spelling = ours;
  }
  if (!spelling.empty() && check(spelling).ok()) return spelling;
  return status;
}

std::optional<bool> ParseSwitch(std::string_view text) {
  const std::string word = InLowerCase(WithoutSpaceAround(text));
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return std::nullopt;
}

// Returns nullopt unless `text` consists of digits, and is small enough.
std::optional<uint64_t> ParseDigits(std::string_view text) {
  uint64_t number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || rest != text.data() + text.size()) return std::nullopt;
  return number;
}

// Parses a number, followed by one of the units. Only the smallest unit allows no fraction. Returns
// nullopt for any other text and for numbers that are too large.
std::optional<uint64_t> ParseWithUnit(std::string_view text, std::span<const Unit> units) {
  constexpr size_t kDecimalsMax = 6;  // so that their product with a factor fits
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  const auto unit =
      std::ranges::find(units, WithoutSpaceAround(text.substr(number.size())), &Unit::name);
  const size_t dot = number.find('.');
  const std::optional<uint64_t> whole = ParseDigits(number.substr(0, dot));
  if (unit == units.end() || !whole || *whole > kValueMax / unit->factor) return std::nullopt;
  const uint64_t value = *whole * unit->factor;
  if (dot == std::string_view::npos) return value;
  const std::string_view decimals = number.substr(dot + 1);
  const std::optional<uint64_t> fraction = ParseDigits(decimals);
  if (!fraction || unit->factor == 1 || decimals.size() > kDecimalsMax) return std::nullopt;
  uint64_t scale = 1;
  for (size_t i = 0; i < decimals.size(); ++i) scale *= 10;
  // Round up, because 0 often has a special meaning.
  const uint64_t rest = (*fraction * unit->factor + scale - 1) / scale;
  if (rest > kValueMax - value) return std::nullopt;
  return value + rest;
}

std::optional<uint64_t> ParseBytes(std::string_view text) {
  std::string size = InLowerCase(WithoutSpaceAround(text));
  if (size.ends_with('b')) size.pop_back();
  return ParseWithUnit(size, kSizePrefixes);
}

// Parses a time such as "90m" or "1h30m". The units must be in lower case: "1M" could mean a month.
std::optional<Duration> ParseTimeSpan(std::string_view text) {
  constexpr auto kMillisMax = static_cast<uint64_t>(Duration::max() / std::chrono::milliseconds(1));
  text = WithoutSpaceAround(text);
  if (text.empty()) return std::nullopt;
  if (text == "0") return Duration::zero();
  uint64_t sum = 0;
  while (!text.empty()) {
    const size_t next = text.find_first_of(kDigits, text.find_first_not_of("0123456789."));
    const std::string_view part = text.substr(0, next);
    const std::optional<uint64_t> milliseconds = ParseWithUnit(part, kTimeUnits);
    if (!milliseconds || *milliseconds > kMillisMax - sum) return std::nullopt;
    sum += *milliseconds;
    text.remove_prefix(part.size());
  }
  return std::chrono::milliseconds(sum);
}

std::string FormatWithUnit(uint64_t value, std::span<const Unit> units) {
  for (const Unit& unit : units) {
    if (value != 0 && value % unit.factor == 0) {
      return Concat(value / unit.factor, unit.name);
    }
  }
  return Concat(value, units.back().name);  // The value is zero.
}

template <typename T>
absl::Status CheckRange(std::string_view text, T value, Config::Range<T> range,
                        std::string (*format)(T)) {
  if (range.min <= value && value <= range.max) return absl::OkStatus();
  return InvalidArgument(text, " is out of range; it must be from ", format(range.min), " to ",
                         format(range.max));
}

std::string FormatCount(uint64_t count) { return std::to_string(count); }

// Returns how many letters must be added, removed or changed to turn one word into the other (the
// Levenshtein distance). Returns `limit` as soon as the result cannot be lower.
size_t EditDistance(std::string_view a, std::string_view b, size_t limit) {
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) >= limit) return limit;
  std::vector<size_t> row(b.size() + 1);  // distances from a prefix of `a` to each prefix of `b`
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i + 1);
    for (size_t j = 0; j < b.size(); ++j) {
      const size_t changed = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({changed, row[j] + 1, row[j + 1] + 1});
    }
    if (std::ranges::min(row) >= limit) return limit;
  }
  return row.back();
}

}  // namespace

void Config::Add(std::string name, std::string* field, std::string help, Check check) {
  AddKey({std::move(name), Type::kText, std::move(help), *field,
          [field, check = std::move(check)](std::string_view text) {
            absl::StatusOr<std::string> value = AcceptedSpelling(text, check);
            if (!value.ok()) return value.status();
            *field = *std::move(value);
            return absl::OkStatus();
          }});
}

void Config::Add(std::string name, bool* field, std::string help) {
  AddKey({std::move(name), Type::kBool, std::move(help), *field ? "true" : "false",
          [field](std::string_view text) {
            const std::optional<bool> value = ParseSwitch(text);
            if (!value) return InvalidArgument(Quote(text), " is neither true nor false");
            *field = *value;
            return absl::OkStatus();
          }});
}

void Config::AddCount(std::string name, uint64_t* field, Range<uint64_t> range, std::string help) {
  AddKey({std::move(name), Type::kCount, std::move(help), FormatCount(*field),
          [field, range](std::string_view text) {
            const std::optional<uint64_t> value = ParseDigits(WithoutSpaceAround(text));
            if (!value) return InvalidArgument(Quote(text), " is not a number; write digits only");
            TKV_RETURN_IF_ERROR(CheckRange(text, *value, range, FormatCount));
            *field = *value;
            return absl::OkStatus();
          }});
}

void Config::AddSize(std::string name, uint64_t* field, Range<uint64_t> range, std::string help) {
  AddKey({std::move(name), Type::kSize, std::move(help), FormatSize(*field),
          [field, range](std::string_view text) {
            const std::optional<uint64_t> value = ParseBytes(text);
            if (!value) {
              return InvalidArgument(Quote(text),
                                     " is not a size; write a number of bytes, or one with KiB, "
                                     "MiB or GiB as in \"64MiB\"");
            }
            TKV_RETURN_IF_ERROR(CheckRange(text, *value, range, FormatSize));
            *field = *value;
            return absl::OkStatus();
          }});
}

void Config::AddDuration(std::string name, Duration* field, Range<Duration> range,
                         std::string help) {
  AddKey({std::move(name), Type::kDuration, std::move(help), FormatDuration(*field),
          [field, range](std::string_view text) -> absl::Status {
            TKV_ASSIGN_OR_RETURN(*field, ParseDuration(text, range));
            return absl::OkStatus();
          }});
}

const Config::Key* Config::Find(std::string_view name) const {
  const auto key = std::find_if(keys_.begin(), keys_.end(),
                                [name](const Key& candidate) { return candidate.name == name; });
  return key == keys_.end() ? nullptr : &*key;
}

void Config::AddKey(Key key) {
  TKV_CHECK(Find(key.name) == nullptr && "a key is added once");
  key.set = [set = std::move(key.set), name = key.name, names = set_names_](std::string_view text) {
    absl::Status status = set(text);
    if (status.ok()) names->insert(name);
    return status;
  };
  keys_.push_back(std::move(key));
}

Config::Check OneOf(std::vector<std::string> choices) {
  return [choices = std::move(choices)](std::string_view text) {
    if (std::find(choices.begin(), choices.end(), text) != choices.end()) return absl::OkStatus();
    std::string list;
    for (const std::string& choice : choices) {
      list += Concat(list.empty() ? "" : ", ", choice);
    }
    return InvalidArgument(Quote(text), " is not one of ", list);
  };
}

std::string DidYouMean(std::string_view wrong, const std::vector<std::string>& names) {
  std::string_view nearest;
  size_t distance = 1 + std::max<size_t>(2, wrong.size() / 3);  // Similar names are below this.
  for (const std::string& name : names) {
    const size_t candidate = EditDistance(wrong, name, distance);
    if (candidate >= distance) continue;
    distance = candidate;
    nearest = name;
  }
  return nearest.empty() ? "" : Concat("; did you mean ", Quote(nearest), "?");
}

absl::StatusOr<Duration> ParseDuration(std::string_view text, Config::Range<Duration> range) {
  const std::optional<Duration> value = ParseTimeSpan(text);
  if (!value) {
    return InvalidArgument(Quote(text),
                           " is not a time; write a number with ms, s, m, h or d as in \"5s\"");
  }
  TKV_RETURN_IF_ERROR(CheckRange(text, *value, range, FormatDuration));
  return *value;
}

std::string FormatSize(uint64_t bytes) { return FormatWithUnit(bytes, kSizeUnits); }

std::string FormatDuration(Duration duration) {
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(duration);
  // Older versions cannot read days.
  return FormatWithUnit(static_cast<uint64_t>(milliseconds.count()),
                        std::span(kTimeUnits).subspan(1));
}

std::string RefuseUrl(const std::string& path) {
  const size_t slash = path.find('/');
  const bool is_url = slash != std::string::npos && slash > 1 && path.substr(slash - 1, 3) == "://";
  if (!is_url) return "";
  return Concat(Quote(path), " is a URL, but TinyKV needs a path on this machine");
}

}  // namespace tinykv
