#include "graders/stage4/planned_versions.h"

#include <algorithm>
#include <array>
#include <ostream>
#include <string>

#include "common/base/strings.h"
#include "graders/stage4/record_text.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

using txn::RecordKind;

constexpr int kKeys = 6;

std::string ValueOf(const PlannedVersion& version, uint64_t start_ms) {
  if (version.kind != RecordKind::kPut || version.value_bytes == 0) return "";
  std::string value = Concat('v', start_ms);
  value.resize(std::max<size_t>(value.size(), version.value_bytes), '_');
  return value;
}

}  // namespace

TxnModel ModelOf(const PlannedVersions& plan) {
  TxnModel model;
  uint64_t start_ms = 0;
  for (const PlannedVersion& version : plan.versions) {
    start_ms += 10;
    const std::string& name = KeyOf(version.key);
    TxnModel::Key& key = model.keys[name];
    if (version.has_rollback_inside) {
      key.Finish({RecordKind::kRollback, At(start_ms + 2), At(start_ms + 2)});
    }
    const uint64_t start = At(start_ms);
    if (version.kind == RecordKind::kRollback) {
      key.Finish({version.kind, start, start});
    } else if (key.lock) {
      continue;
    } else if (version.is_locked) {
      key.lock = {version.kind, start, 3000, start_ms % 20 == 0 ? name : "p",
                  ValueOf(version, start_ms)};
    } else {
      key.Finish({version.kind, start, At(start_ms + 5), ValueOf(version, start_ms)});
    }
  }
  return model;
}

std::ostream& operator<<(std::ostream& out, const PlannedVersions& plan) {
  if (plan.versions.empty()) out << "the storage is empty\n";
  for (const auto& [place, bytes] : ModelOf(plan).ToContent()) {
    if (place.first != ColumnFamily::kDefault) out << RecordText(place, bytes) << '\n';
  }
  return out;
}

rc::Gen<PlannedVersions> AnyVersions() {
  const auto kind = gen::weightedElement<RecordKind>({{6, RecordKind::kPut},
                                                      {2, RecordKind::kDelete},
                                                      {2, RecordKind::kRollback},
                                                      {1, RecordKind::kLock}});
  const int longest = static_cast<int>(txn::kShortValueBytesMax);
  const auto version = Build<PlannedVersion>(
      Set(&PlannedVersion::key, AnyVersionedKey()), Set(&PlannedVersion::kind, kind),
      Set(&PlannedVersion::value_bytes,
          gen::weightedElement<int>({{6, 1}, {1, 0}, {1, longest}, {1, longest + 1}, {1, 900}})),
      Set(&PlannedVersion::has_rollback_inside,
          gen::weightedElement<bool>({{4, false}, {1, true}})),
      Set(&PlannedVersion::is_locked, gen::weightedElement<bool>({{6, false}, {1, true}})));
  return Build<PlannedVersions>(
      Set(&PlannedVersions::versions, gen::container<std::vector<PlannedVersion>>(version)));
}

rc::Gen<int> AnyVersionedKey() { return InRange(0, kKeys); }

rc::Gen<uint64_t> AnyTimestamp() {
  // Plans grow with the seed, but most have less than 30 transactions.
  const auto exact = gen::map(InRange<uint64_t>(0, 90), [](uint64_t place) {
    constexpr std::array<uint64_t, 3> kOffsets = {0, 2, 5};  // of a start, a rollback and a commit
    return At(place / 3 * 10 + kOffsets.at(place % 3));
  });
  const auto any = gen::map(InRange<uint64_t>(0, 300), [](uint64_t ms) { return At(ms, 1); });
  return gen::weightedOneOf<uint64_t>({{6, exact}, {3, any}, {2, gen::just(kLatest)}});
}

}  // namespace tinykv::grading
