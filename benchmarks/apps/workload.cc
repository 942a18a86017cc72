#include "benchmarks/apps/workload.h"

#include <charconv>

#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

constexpr size_t kLetters = 1 << 20;

// Equal letters would favour the systems that compress.
std::string RandomLetters() {
  Random random(1);
  std::string letters(kLetters, 'a');
  for (char& letter : letters) letter = static_cast<char>('a' + random.Uniform(26));
  return letters;
}

absl::StatusOr<Fields> ParseFields(Key key, std::string_view value, size_t count) {
  Fields fields(count);
  const char* next = value.data();
  const char* const end = next + value.size();
  for (int64_t& field : fields) {
    const auto [comma, error] = std::from_chars(next, end, field);
    if (error != std::errc() || comma == end || *comma != ',') {
      return DataLoss("the record ", TextOfKey(key), " has the invalid value ", Quote(value));
    }
    next = comma + 1;
  }
  return fields;
}

}  // namespace

Record MakeRecord(Key key, const Fields& fields, size_t width) {
  static const std::string letters = RandomLetters();
  Record record = {.key = key};
  record.value.reserve(width);
  for (const int64_t field : fields) record.value.append(std::to_string(field)).push_back(',');
  if (record.value.size() < width) {
    record.value.append(letters, Random(key).Uniform(kLetters - width),
                        width - record.value.size());
  }
  return record;
}

absl::StatusOr<Fields> FieldsOf(const Record& record, size_t count) {
  return ParseFields(record.key, record.value, count);
}

absl::StatusOr<Fields> FieldsOf(const Values& values, Key key, size_t count) {
  const auto found = values.find(key);
  if (found == values.end()) return DataLoss("the record ", TextOfKey(key), " is missing");
  return ParseFields(key, found->second, count);
}

}  // namespace tinykv::bench::apps
