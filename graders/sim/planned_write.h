// PlannedWrite describes a write set. Property tests can generate, shrink and print it, and apply
// it to a storage and to a model of the storage.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/storage/column_family.h"
#include "common/storage/write_set.h"

namespace tinykv::grading {

// Content maps each place to its value. It is the model of a storage.
using Place = std::pair<ColumnFamily, std::string>;
using Content = std::map<Place, std::string>;

inline constexpr int kPlannedKeys = 13;

// Returns the key with this number. Simple keys come first, since shrinking prefers small numbers.
// No key is empty. Some contain bytes that often cause errors, and two are long and differ only at
// the end.
const std::string& KeyOf(int number);

// Returns the kPlannedKeys keys of a program. An even seed gives those of KeyOf(). An odd one draws
// keys with 0 to `bytes_max` bytes. REQUIRES: the keys of KeyOf() have at most `bytes_max` bytes.
std::vector<std::string> PlannedKeys(uint64_t seed, size_t bytes_max);

inline constexpr int kEmptyValue = -1;

struct PlannedModify {
  ColumnFamily column_family = ColumnFamily::kDefault;
  int key = 0;
  // The value is padded to this size. kEmptyValue stands for an empty value, and nullopt for a
  // deletion.
  std::optional<int> bytes = 0;
};

struct PlannedWrite {
  std::vector<PlannedModify> modifies = {};
  // This many further puts of numbered keys stand in the middle of `modifies`.
  uint64_t numbered_puts = 0;
};

rc::Gen<ColumnFamily> AnyColumnFamily();
rc::Gen<int> AnyKey();
// Draws a write with 0 to `modifies_max` modifications, and sometimes with numbered puts. A large
// write can have megabytes in a value, and more than 65,536 numbered puts.
rc::Gen<PlannedWrite> AnyWrite(int modifies_max, bool is_large = false);

// Returns `name`, followed by arbitrary bytes up to the size `bytes`.
std::string PaddedValue(std::string name, size_t bytes);

// NamedWrite is a planned write with a unique name. All its values that are not empty contain
// `name`, so that a value identifies its write. All its keys contain `key_prefix`.
struct NamedWrite {
  const PlannedWrite& plan;
  std::string name;
  const std::vector<std::string>& keys;
  std::string key_prefix = {};
};
WriteSet ToWriteSet(const NamedWrite& write);
void Apply(const NamedWrite& write, Content& content);
// Returns text such as: put cf default "a" = "w1.0"; delete cf lock "b".
std::string ToText(const NamedWrite& write);

std::string ToText(const Place& place);                       // cf default "a"
std::string ToText(const std::optional<std::string>& value);  // "w1.0", or: nothing

// Returns the first difference, such as: cf default "a" is "w1.0" and must be "w2.0". Returns "" if
// there is none.
std::string Difference(const Content& expected, const Content& found);

// Returns the pairs of one column family.
std::map<std::string, std::string> FamilyOf(const Content& content, ColumnFamily column_family);

}  // namespace tinykv::grading
