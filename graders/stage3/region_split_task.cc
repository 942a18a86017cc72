// Task 3b-split splits regions again and again, and checks both parts of each split.
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/region_draws.h"
#include "graders/stage3/region_promises.h"
#include "graders/stage3/region_tasks.h"
#include "stage3-multiraft/raftstore/split.h"

namespace tinykv::grading {
namespace region_split {

// Returns which rule the two parts break, if any.
Result BrokenRule(const metapb::Region& before, const raft_cmdpb::SplitRequest& split,
                  const metapb::Region& lower, const metapb::Region& upper) {
  if (lower.id() != before.id() || upper.id() != split.new_region_id()) {
    return Wrong(promise::kSplitParts,
                 "the lower part keeps its id, and the upper part gets that of the command");
  }
  if (lower.start_key() != before.start_key() || upper.end_key() != before.end_key()) {
    return Wrong(promise::kSplitParts, "both parts together must have the same keys as before");
  }
  if (lower.end_key() != split.split_key() || upper.start_key() != split.split_key()) {
    return Wrong(promise::kSplitParts, "the parts must meet at the key of the command");
  }
  for (const metapb::Region* part : {&lower, &upper}) {
    if (part->region_epoch().version() - before.region_epoch().version() != 1) {
      return Wrong(promise::kSplitVersion,
                   "both parts must have the next version, so that clients notice the split");
    }
    if (part->region_epoch().conf_ver() != before.region_epoch().conf_ver()) {
      return Wrong(promise::kSplitPeers, "a split changes no members, and so not conf_ver");
    }
    if (part->peers_size() != before.peers_size())
      return Wrong(promise::kSplitParts, "each part needs a peer on each store");
  }
  if (PeersByStore(lower) != PeersByStore(before))
    return Wrong(promise::kSplitParts, "the lower part keeps its peers");
  auto new_peers = PeersByStore(upper);
  for (int i = 0; i < before.peers_size(); ++i) {
    if (new_peers[before.peers(i).store_id()] == split.new_peer_ids(i)) continue;
    return Wrong(
        promise::kSplitPeers,
        "the new peers are on the same stores, and get their ids in the order of the old ones");
  }
  return std::nullopt;
}

Result Run(const DrawnProgram& program, std::vector<std::string>& done) {
  RegionDraws draws(program);
  std::vector<metapb::Region> regions = {draws.first()};
  for (const uint64_t step : program.steps) {
    Random random(step);
    metapb::Region& region = regions[random.Uniform(regions.size())];
    const DrawnCommand command = draws.Split(random, region);
    const raft_cmdpb::SplitRequest& split = command.request.split();
    done.push_back(Concat(ToString(region), ": ", command.text));
    const absl::Status status = raftstore::CheckSplit(region, split);
    if (!command.flaw.empty()) {
      CountWork("refused splits");
      if (absl::IsInvalidArgument(status)) continue;
      return Wrong(promise::kCheckSplit, "CheckSplit() returns ", status.ToString(),
                   ", but must refuse this split with kInvalidArgument: ", command.flaw);
    }
    if (!status.ok()) {
      return Wrong(promise::kCheckSplit,
                   "CheckSplit() refuses a possible split: ", MessageOf(status));
    }
    const metapb::Region before = region;
    const metapb::Region upper = raftstore::ApplySplit(split, region);
    if (Result found = BrokenRule(before, split, region, upper)) {
      found->sentence = Concat("ApplySplit() leaves ", ToString(region), " and returns ",
                               ToString(upper), ", but ", found->sentence);
      return found;
    }
    CountWork("splits");
    regions.push_back(upper);
  }
  return std::nullopt;
}

}  // namespace region_split

Task RegionSplit() {
  return {.id = "3b-split",
          .run = [](uint64_t seed) { return CheckDrawn(seed, 12, region_split::Run); }};
}

}  // namespace tinykv::grading
