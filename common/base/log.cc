#include "common/base/log.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/log_output.h"
#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::log {
namespace {

struct LevelName {
  Level level;
  std::string_view name;
  spdlog::level::level_enum spdlog_level;
};

constexpr std::array kLevelNames = {
    LevelName{Level::kDebug, "debug", spdlog::level::debug},
    LevelName{Level::kInfo, "info", spdlog::level::info},
    LevelName{Level::kWarning, "warning", spdlog::level::warn},
    LevelName{Level::kError, "error", spdlog::level::err},
    LevelName{Level::kOff, "off", spdlog::level::off},
};

std::atomic<Level> lowest_level = Level::kInfo;

void WriteAtOnce(std::string line) {
  std::fwrite(line.data(), 1, line.size(), stderr);
  std::fflush(stderr);
}

std::atomic<void (*)(std::string)> line_output = WriteAtOnce;

// LineFormat adds the time and the level to each line.
struct LineFormat {
  std::mutex mutex;  // With a Mutex, each line would be a sync point in the tests of threads.
  spdlog::pattern_formatter formatter{"%Y-%m-%dT%H:%M:%S.%eZ %l %v",
                                      spdlog::pattern_time_type::utc};
};

bool NeedsQuotes(std::string_view value) {
  const auto odd = [](char c) {
    return c <= ' ' || c >= 0x7f || c == '"' || c == '=' || c == '\\';
  };
  return value.empty() || std::any_of(value.begin(), value.end(), odd);
}

void AppendValue(std::string* out, std::string_view value) {
  if (!NeedsQuotes(value)) {
    out->append(value);
    return;
  }
  out->push_back('"');
  for (const char c : Escape(value)) {
    if (c == '"') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

void AppendField(std::string* out, const Field& field) {
  out->push_back(' ');
  out->append(field.key());
  out->push_back('=');
  if (const auto* text = std::get_if<std::string_view>(&field.value())) {
    AppendValue(out, *text);
  } else if (const auto* flag = std::get_if<bool>(&field.value())) {
    out->append(*flag ? "true" : "false");
  } else if (const auto* real = std::get_if<double>(&field.value())) {
    out->append(fmt::format("{}", *real));
  } else if (const auto* integer = std::get_if<int64_t>(&field.value())) {
    out->append(std::to_string(*integer));
  } else {
    out->append(std::to_string(std::get<uint64_t>(field.value())));
  }
}

}  // namespace

Field::Field(std::string_view key, const absl::Status& value)
    : key_(key), value_(value.ok() ? std::string_view("OK") : MessageOf(value)) {}

std::string Line(Level level, std::string_view event, Fields fields) {
  std::string text(event);
  for (const Field& field : fields) AppendField(&text, field);
  const spdlog::details::log_msg message("", kLevelNames[static_cast<size_t>(level)].spdlog_level,
                                         text);
  // This is never destroyed, because other threads may log while the process exits.
  static LineFormat* const format = std::make_unique<LineFormat>().release();
  spdlog::memory_buf_t line;
  const std::lock_guard lock(format->mutex);
  format->formatter.format(message, line);
  return {line.data(), line.size()};
}

void SetOutput(void (*output)(std::string line)) { line_output = output; }

void Write(Level level, std::string_view event, Fields fields) {
  if (Enabled(level)) line_output.load()(Line(level, event, fields));
}

bool Enabled(Level level) { return level >= lowest_level.load(std::memory_order_relaxed); }

void SetLevel(Level level) { lowest_level.store(level, std::memory_order_relaxed); }

absl::Status SetLevel(std::string_view name) {
  for (const LevelName& known : kLevelNames) {
    if (known.name == name) {
      SetLevel(known.level);
      return absl::OkStatus();
    }
  }
  return InvalidArgument("log level ", Quote(name),
                         " is unknown; it must be debug, info, warning, error or off");
}

}  // namespace tinykv::log
