#include "tests/simulation/coverage.h"

#include <algorithm>
#include <chrono>

#include "common/base/check.h"
#include "common/base/strings.h"

namespace tinykv::simulation {
namespace {

constexpr std::array<std::string_view, kFeatures> kFeatureNames = {"optimistic transaction",
                                                                   "pessimistic transaction",
                                                                   "serializable commit",
                                                                   "TiKV's protocol",
                                                                   "large transaction",
                                                                   "raw keys",
                                                                   "change stream",
                                                                   "backup",
                                                                   "continuous backup",
                                                                   "undo",
                                                                   "restore",
                                                                   "range deletion",
                                                                   "split on request",
                                                                   "leader transfer",
                                                                   "lone read",
                                                                   "async commit",
                                                                   "abandoned commit",
                                                                   "deadlock",
                                                                   "lock handover",
                                                                   "ingestion",
                                                                   "garbage collection",
                                                                   "flush or compaction",
                                                                   "split by size or load",
                                                                   "merge",
                                                                   "move",
                                                                   "snapshot",
                                                                   "crash",
                                                                   "power loss",
                                                                   "orderly stop",
                                                                   "pause",
                                                                   "partition",
                                                                   "slow disk",
                                                                   "slow thread",
                                                                   "late call",
                                                                   "full disk",
                                                                   "lost store",
                                                                   "late address",
                                                                   "lost scheduler disk",
                                                                   "unequal settings"};

constexpr std::array<std::string_view, kLastingFaults> kLastingFaultNames = {
    "one cut link", "cut off",        "slow disk",      "all disks slow", "hung disk",
    "full disk",    "read-only disk", "no descriptors", "pause",          "pause of many",
    "new address",  "long absence",   "stalled actor",  "lost by size",   "lost by kind",
    "wrong date",   "lost disk"};

constexpr std::array<std::string_view, kRaces> kRaceNames = {"Put",
                                                             "Lock",
                                                             "Lock, GetForUpdate",
                                                             "GetForUpdate, Lock",
                                                             "GetForUpdate",
                                                             "Add",
                                                             "by one-phase commit",
                                                             "by async commit",
                                                             "by two-phase commit"};

std::string Column(const std::string& text, size_t width) {
  return std::string(width - std::min(width - 1, text.size()), ' ') + text;
}

}  // namespace

std::string_view NameOf(Feature feature) { return kFeatureNames[static_cast<size_t>(feature)]; }

std::string_view NameOf(LastingFault fault) {
  return kLastingFaultNames[static_cast<size_t>(fault)];
}

std::string_view NameOf(Race race) { return kRaceNames[static_cast<size_t>(race)]; }

void Coverage::Note(Feature feature, Duration from, Duration until) {
  const auto last = std::min<size_t>(until / std::chrono::seconds(1), kSecondsMax - 1);
  for (size_t second = from / std::chrono::seconds(1); second <= last; ++second) {
    noted_[second] |= uint64_t{1} << static_cast<size_t>(feature);
  }
}

void Coverage::NoteWait(LastingFault fault, Duration wait) {
  std::optional<Duration>& longest = longest_waits_[static_cast<size_t>(fault)];
  longest = std::max(longest.value_or(wait), wait);
}

uint64_t& Coverage::CallsOf(std::string_view path) {
  const auto method = std::ranges::find_if(
      methods_, [&](const Method& one) { return one.path[0] == '\0' || one.path.data() == path; });
  TKV_CHECK(method != methods_.end());
  TKV_CHECK(path.size() < method->path.size());
  path.copy(method->path.data(), path.size());
  return method->calls;
}

void Coverage::Add(const Coverage& run) {
  for (const Method& method : run.methods_) {
    if (method.path[0] != '\0') CallsOf(method.path.data()) += method.calls;
  }
  for (size_t one = 0; one < kLastingFaults; ++one)
    longest_waits_[one] = std::max(longest_waits_[one], run.longest_waits_[one]);
  for (size_t one = 0; one < kRaces; ++one) races_[one] += run.races_[one];
  for (const uint64_t noted : run.noted_) {
    for (size_t one = 0; one < kFeatures && noted != 0; ++one) {
      for (size_t other = 0; other <= one; ++other) {
        seconds_[one][other] += (noted >> one) & (noted >> other) & 1;
      }
    }
  }
}

std::vector<std::string> Coverage::MissingFeatures() const {
  std::vector<std::string> missing;
  for (size_t one = 0; one < kFeatures; ++one) {
    if (seconds_[one][one] == 0) missing.emplace_back(kFeatureNames[one]);
  }
  for (size_t one = 0; one < kLastingFaults; ++one) {
    if (!longest_waits_[one]) missing.push_back(Concat("lasting: ", kLastingFaultNames[one]));
  }
  for (size_t one = 0; one < kRaces; ++one) {
    if (races_[one] == 0) missing.push_back(Concat("overtaken: ", kRaceNames[one]));
  }
  return missing;
}

std::vector<std::string> Coverage::MissingPairs() const {
  std::vector<std::string> missing;
  for (size_t one = 0; one < kFeatures; ++one) {
    for (size_t other = 0; other < one; ++other) {
      if (seconds_[one][other] > 0) continue;
      // A restore ends all change streams, so no undo succeeds meanwhile.
      if (Feature(one) == Feature::kRestore && Feature(other) == Feature::kUndo) continue;
      missing.push_back(Concat(kFeatureNames[one], " with ", kFeatureNames[other]));
    }
  }
  return missing;
}

std::vector<std::string> Coverage::MissingMethods() const {
  std::vector<std::string> missing;
  for (const Method& method : methods_) {
    if (method.path[0] != '\0' && method.calls == 0) missing.emplace_back(method.path.data());
  }
  return missing;
}

std::string Coverage::Table() const {
  constexpr size_t kNameWidth = 27;
  constexpr size_t kCountWidth = 7;
  std::string text = "Seconds with both features. A row ends with all seconds of its feature.\n";
  for (size_t one = 0; one < kFeatures; ++one) {
    text += Column(Concat(kFeatureNames[one], Column(Concat(one + 1), 3)), kNameWidth);
    for (size_t other = 0; other <= one; ++other) {
      text += Column(Concat(seconds_[one][other]), kCountWidth);
    }
    text += '\n';
  }
  text += Column("", kNameWidth);
  for (size_t one = 0; one < kFeatures; ++one) text += Column(Concat(one + 1), kCountWidth);
  text += "\n\nThe longest wait for a write with each lasting fault, in milliseconds.\n";
  for (size_t one = 0; one < kLastingFaults; ++one) {
    const std::optional<Duration> wait = longest_waits_[one];
    text += Column(std::string(kLastingFaultNames[one]), kNameWidth);
    text += Column(wait ? Concat(*wait / std::chrono::milliseconds(1)) : "-", kCountWidth) + '\n';
  }
  text += "\nBodies that were overtaken by a commit of their guard key.\n";
  for (size_t one = 0; one < kRaces; ++one) {
    text += Column(std::string(kRaceNames[one]), kNameWidth);
    text += Column(Concat(races_[one]), kCountWidth) + '\n';
  }
  return text;
}

}  // namespace tinykv::simulation
