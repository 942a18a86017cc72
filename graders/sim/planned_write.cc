#include "graders/sim/planned_write.h"

#include <array>

#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

// Messages show only this many bytes of a value, which is enough to recognize the value.
constexpr size_t kShownBytes = 12;

void AddModifies(const NamedWrite& write, size_t begin, size_t end, WriteSet& writes) {
  for (size_t i = begin; i < end; ++i) {
    const PlannedModify& modify = write.plan.modifies[i];
    std::string key = write.key_prefix + write.keys.at(modify.key);
    if (!modify.bytes.has_value()) {
      writes.Delete(modify.column_family, std::move(key));
    } else if (modify.bytes == kEmptyValue) {
      writes.Put(modify.column_family, std::move(key), "");
    } else {
      writes.Put(modify.column_family, std::move(key),
                 PaddedValue(Concat(write.name, '.', i), *modify.bytes));
    }
  }
}

ColumnFamily FamilyOfNumberedPuts(const PlannedWrite& plan) {
  return plan.modifies.empty() ? ColumnFamily::kDefault : plan.modifies.front().column_family;
}

std::optional<std::string> Find(const Content& content, const Place& place) {
  const auto at = content.find(place);
  if (at == content.end()) return std::nullopt;
  return at->second;
}

}  // namespace

const std::string& KeyOf(int number) {
  static const std::array<std::string, kPlannedKeys> kKeys = {"a",
                                                              "b",
                                                              "c",
                                                              "ab",
                                                              std::string("a\0", 2),
                                                              std::string("\0", 1),
                                                              "\xff",
                                                              "\xff\xff",
                                                              std::string("\xff\0", 2),
                                                              "d",
                                                              std::string(300, 'e'),
                                                              std::string(300, 'e') + 'f',
                                                              "\x80"};
  return kKeys.at(number);
}

std::vector<std::string> PlannedKeys(uint64_t seed, size_t bytes_max) {
  if (seed % 2 == 1) {
    Random random(seed);
    return DrawKeys(random, kPlannedKeys,
                    {.high = bytes_max, .usual = 4, .limits = {bytes_max}, .rare = 32});
  }
  std::vector<std::string> keys;
  for (int number = 0; number < kPlannedKeys; ++number) keys.push_back(KeyOf(number));
  return keys;
}

rc::Gen<ColumnFamily> AnyColumnFamily() {
  return gen::element(ColumnFamily::kDefault, ColumnFamily::kLock, ColumnFamily::kWrite);
}

rc::Gen<int> AnyKey() { return InRange(0, kPlannedKeys); }

rc::Gen<PlannedWrite> AnyWrite(int modifies_max, bool is_large) {
  // A value of 700 bytes is larger than a memtable of a SimStore with small_tables.
  const Values sizes = {.high = is_large ? 5U << 20 : 70'000U, .usual = 200, .limits = {700}};
  const Values puts = is_large ? Values{.high = 70'000, .usual = 3000, .limits = {1 << 16}}
                               : Values{.high = 300, .usual = 0, .rare = 16};
  const auto bytes = gen::weightedOneOf<std::optional<int>>(
      {{10, gen::just(std::optional(0))},
       {2, gen::just(std::optional(kEmptyValue))},
       {9, gen::map(Any(sizes), [](uint64_t size) { return std::optional<int>(size); })},
       {6, gen::just(std::optional<int>())}});
  const auto modify =
      Build<PlannedModify>(Set(&PlannedModify::column_family, AnyColumnFamily()),
                           Set(&PlannedModify::key, AnyKey()), Set(&PlannedModify::bytes, bytes));
  return Build<PlannedWrite>(
      Set(&PlannedWrite::numbered_puts, Any(puts)),
      Set(&PlannedWrite::modifies,
          gen::resize(modifies_max, gen::container<std::vector<PlannedModify>>(modify))));
}

std::string PaddedValue(std::string name, size_t bytes) {
  if (name.size() >= bytes) return name;
  Random random(bytes);
  return name + DrawBytes(random, bytes - name.size());
}

WriteSet ToWriteSet(const NamedWrite& write) {
  const size_t count = write.plan.modifies.size();
  WriteSet writes;
  AddModifies(write, 0, count / 2, writes);
  for (uint64_t i = 0; i < write.plan.numbered_puts; ++i) {
    writes.Put(FamilyOfNumberedPuts(write.plan), Concat(write.key_prefix, 'n', i + 1), write.name);
  }
  AddModifies(write, count / 2, count, writes);
  return writes;
}

void Apply(const NamedWrite& write, Content& content) {
  const WriteSet writes = ToWriteSet(write);
  for (const Modify& modify : writes.modifies()) {
    const Place place{modify.column_family, modify.key};
    if (modify.type == Modify::Type::kPut) {
      content[place] = modify.value;
    } else {
      content.erase(place);
    }
  }
}

std::string ToText(const NamedWrite& write) {
  std::string text;
  WriteSet writes;
  AddModifies(write, 0, write.plan.modifies.size(), writes);
  for (const Modify& modify : writes.modifies()) {
    if (!text.empty()) text += "; ";
    const std::string place = ToText(Place{modify.column_family, modify.key});
    if (modify.type == Modify::Type::kPut) {
      text += Concat("put ", place, " = ", ToText(modify.value));
    } else {
      text += Concat("delete ", place);
    }
  }
  if (write.plan.numbered_puts > 0) {
    text +=
        Concat(text.empty() ? "" : "; in the middle, ", Counted(write.plan.numbered_puts, "put"),
               " in cf ", NameOf(FamilyOfNumberedPuts(write.plan)), " of the keys ",
               write.key_prefix, "n1, ", write.key_prefix, "n2 …");
  }
  return text.empty() ? "nothing" : text;
}

std::string ToText(const Place& place) {
  return Concat("cf ", NameOf(place.first), ' ', Quote(place.second, kShownBytes));
}

std::string ToText(const std::optional<std::string>& value) {
  return value.has_value() ? Quote(*value, kShownBytes) : "nothing";
}

std::string Difference(const Content& expected, const Content& found) {
  if (expected == found) return "";
  const auto describe = [&](const Place& place) {
    return Concat(ToText(place), " is ", ToText(Find(found, place)), " and must be ",
                  ToText(Find(expected, place)));
  };
  for (const auto& [place, value] : expected) {
    if (Find(found, place) != value) return describe(place);
  }
  for (const auto& [place, value] : found) {
    if (!expected.contains(place)) return describe(place);
  }
  return "";
}

std::map<std::string, std::string> FamilyOf(const Content& content, ColumnFamily column_family) {
  std::map<std::string, std::string> family;
  for (const auto& [place, value] : content) {
    if (place.first == column_family) family.emplace(place.second, value);
  }
  return family;
}

}  // namespace tinykv::grading
