#include "database/backup/witnesses.h"

#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/base/strings.h"
#include "database/history/backup_marks.h"

namespace tinykv::ctl::backup {
namespace {

constexpr std::string_view kWitnessInfix = "/read-";

}  // namespace

std::string Writer::WitnessName(uint64_t until) const {
  return Concat(backup, kWitnessInfix, began, '-', until);
}

Testimony ReadWitnesses(const std::map<std::string, uint64_t>& holds, const Writer& writer,
                        uint64_t position, uint64_t until) {
  const std::string prefix = Concat(writer.backup, kWitnessInfix);
  Testimony testimony;
  for (const auto& [name, timestamp] : holds) {
    if (!name.starts_with(prefix)) continue;
    const std::pair<std::string, std::string> numbers =
        absl::StrSplit(name.substr(prefix.size()), '-');
    uint64_t began = 0;
    uint64_t end = 0;
    if (!absl::SimpleAtoi(numbers.first, &began) || !absl::SimpleAtoi(numbers.second, &end)) {
      continue;
    }
    // An attempt to continue at `position` proves nothing, because any cluster accepts it. One that
    // begins later is from the original of this folder, which had its own proof.
    const bool is_proof = end >= position && timestamp != position + ranges::kMarkOffset;
    if (is_proof) testimony.has_history = true;
    if (began < writer.began && end > writer.began) testimony.has_other_writer = true;
    if (!is_proof && end < until) testimony.needless.push_back(name);
  }
  return testimony;
}

}  // namespace tinykv::ctl::backup
