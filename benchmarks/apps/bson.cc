#include "benchmarks/apps/bson.h"

#include <bit>
#include <optional>

#include "common/base/coding.h"
#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

enum BsonType : char {
  kDouble = 1,
  kText = 2,
  kDocument = 3,
  kArray = 4,
  kBytes = 5,
  kObjectId = 7,
  kBool = 8,
  kDate = 9,
  kNull = 10,
  kInt32 = 16,
  kTimestamp = 17,
  kInt64 = 18
};

// Layout has the sizes of the parts of a value.
struct Layout {
  size_t prefix = 0;
  size_t content = 0;
  size_t suffix = 0;
};

std::optional<Layout> LayoutOf(char type, std::string_view value) {
  const size_t length = value.size() < 4 ? 0 : DecodeFixed32(value.data());
  switch (type) {
    case kNull:
      return Layout();
    case kBool:
      return Layout{.content = 1};
    case kInt32:
      return Layout{.content = 4};
    case kDouble:
    case kDate:
    case kTimestamp:
    case kInt64:
      return Layout{.content = 8};
    case kObjectId:
      return Layout{.content = 12};
    case kDocument:
    case kArray:
      return Layout{.content = length};
    case kText:
      return Layout{.prefix = 4, .content = length - (length > 0 ? 1 : 0), .suffix = 1};
    case kBytes:
      return Layout{.prefix = 5, .content = length};
    default:
      return std::nullopt;
  }
}

}  // namespace

Bson& Bson::Int(std::string_view name, uint64_t value) {
  PutFixed64(&Begin(kInt64, name), value);
  return *this;
}

Bson& Bson::Bool(std::string_view name, bool value) {
  Begin(kBool, name).push_back(value ? '\1' : '\0');
  return *this;
}

Bson& Bson::Text(std::string_view name, std::string_view value) {
  PutFixed32(&Begin(kText, name), value.size() + 1);
  fields_.append(value).push_back('\0');
  return *this;
}

Bson& Bson::Bytes(std::string_view name, std::string_view value, char subtype) {
  PutFixed32(&Begin(kBytes, name), value.size());
  fields_.append(1, subtype).append(value);
  return *this;
}

Bson& Bson::Document(std::string_view name, const Bson& value) {
  value.AppendTo(Begin(kDocument, name));
  return *this;
}

Bson& Bson::Array(std::string_view name, const Bson& value) {
  value.AppendTo(Begin(kArray, name));
  return *this;
}

void Bson::AppendTo(std::string& out) const {
  PutFixed32(&out, 4 + fields_.size() + 1);
  out.append(fields_).push_back('\0');
}

std::string& Bson::Begin(char type, std::string_view name) {
  ++count_;
  return fields_.append(1, type).append(name).append(1, '\0');
}

int64_t BsonField::Number() const {
  switch (type) {
    case kBool:
      return content[0] == 0 ? 0 : 1;
    case kInt32:
      return static_cast<int32_t>(DecodeFixed32(content.data()));
    case kInt64:
      return static_cast<int64_t>(DecodeFixed64(content.data()));
    case kDouble:
      return static_cast<int64_t>(std::bit_cast<double>(DecodeFixed64(content.data())));
    default:
      return 0;
  }
}

absl::StatusOr<std::vector<BsonField>> ParseBson(std::string_view document) {
  if (document.size() < 5) return Internal("a BSON document is missing");
  std::string_view rest = document.substr(4, document.size() - 5);
  std::vector<BsonField> fields;
  while (!rest.empty()) {
    const size_t name_end = rest.find('\0', 1);
    if (name_end == std::string_view::npos) return Internal("a BSON name has no end");
    BsonField field = {.type = rest[0], .name = rest.substr(1, name_end - 1)};
    rest.remove_prefix(name_end + 1);
    const std::optional<Layout> layout = LayoutOf(field.type, rest);
    if (!layout) return Internal("the BSON field ", Quote(field.name), " has an unknown type");
    const size_t size = layout->prefix + layout->content + layout->suffix;
    if (size > rest.size()) return Internal("the BSON field ", Quote(field.name), " is cut off");
    field.content = rest.substr(layout->prefix, layout->content);
    rest.remove_prefix(size);
    fields.push_back(field);
  }
  return fields;
}

BsonField FieldOf(const std::vector<BsonField>& fields, std::string_view name) {
  for (const BsonField& field : fields) {
    if (field.name == name) return field;
  }
  return {};
}

}  // namespace tinykv::bench::apps
