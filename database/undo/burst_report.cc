#include "database/undo/burst_report.h"

#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/progress_bar.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl::undo {

std::string CountedWithThousands(uint64_t count, const char* noun) {
  return Concat(WithThousands(count), ' ', noun, count == 1 ? "" : "s");
}

std::string BurstReport::TotalsText() const {
  return Concat(CountedWithThousands(deletions_.changes(), "deletion"), " and ",
                CountedWithThousands(writes_.changes(), "write"));
}

size_t BurstReport::Print(uint64_t until, bool only_deletions) const {
  const size_t shown = Print(deletions_, until);
  return only_deletions ? shown : shown + Print(writes_, until);
}

size_t BurstReport::Print(const BurstFinder& finder, uint64_t until) const {
  constexpr size_t kBurstsShown = 5;
  const char* const noun = &finder == &writes_ ? "write" : "deletion";
  const char* const flags = &finder == &writes_ ? "" : " --only-deletions";
  const std::vector<Burst> bursts = finder.Largest(kBurstsShown, until);
  for (const Burst& burst : bursts) {
    if (session_.json) {
      nlohmann::ordered_json object = {{"burst", Concat(noun, 's')},
                                       {"changes", burst.changes},
                                       {"from", Concat(burst.first)},
                                       {"to", Concat(burst.last)},
                                       {"before", Concat(burst.first - 1)}};
      if (burst.HasMainCommit()) object["main_commit"] = Concat(burst.main_commit);
      session_.PrintJson(object);
      continue;
    }
    std::ostream& out = session_.out;
    const uint64_t seconds = (MillisecondsOf(burst.last) - MillisecondsOf(burst.first)) / 1000 + 1;
    out << CountedWithThousands(burst.changes, noun) << " within " << seconds << " s, from "
        << MomentText(burst.first, timeline_) << "\n    --from " << burst.first << " --to "
        << burst.last << flags << "\n  the data just before them: --at " << burst.first - 1 << '\n';
    if (burst.HasMainCommit()) {
      out << "  most of them are one transaction:\n    --from " << burst.main_commit << " --to "
          << burst.main_commit << flags << '\n';
    }
    if (burst.busy_last != 0) {
      out << "  they stand out from a busy time, from " << DateText(burst.busy_first) << " to "
          << DateText(burst.busy_last) << '\n';
    }
  }
  return bursts.size();
}

}  // namespace tinykv::ctl::undo
