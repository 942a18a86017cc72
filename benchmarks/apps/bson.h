// These types write and read as much of BSON (https://bsonspec.org/spec.html) as the commands for
// MongoDB need.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace tinykv::bench::apps {

// Bson builds a document. An array is a document whose fields have the names from NextIndex().
//
// Thread-safety: compatible.
class Bson {
 public:
  Bson& Int(std::string_view name, uint64_t value);
  Bson& Bool(std::string_view name, bool value);
  Bson& Text(std::string_view name, std::string_view value);
  Bson& Bytes(std::string_view name, std::string_view value, char subtype = 0);
  Bson& Document(std::string_view name, const Bson& value);
  Bson& Array(std::string_view name, const Bson& value);
  Bson& Push(const Bson& element) { return Document(NextIndex(), element); }

  std::string NextIndex() const { return std::to_string(count_); }
  void AppendTo(std::string& out) const;

 private:
  std::string& Begin(char type, std::string_view name);

  std::string fields_;
  uint32_t count_ = 0;
};

// A BsonField points into a document. A missing field has no type, and its number is 0.
struct BsonField {
  char type = 0;
  std::string_view name = {};
  std::string_view content = {};  // Texts and bytes have neither their length nor their end.

  // Returns the value of an integer, a boolean or a double, and otherwise 0.
  int64_t Number() const;
};

// Returns the fields of a document or an array. Errors: kInternal if it is invalid.
absl::StatusOr<std::vector<BsonField>> ParseBson(std::string_view document);

BsonField FieldOf(const std::vector<BsonField>& fields, std::string_view name);

}  // namespace tinykv::bench::apps
