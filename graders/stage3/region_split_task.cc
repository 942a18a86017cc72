// Task 3b-split splits regions again and again, and compares them with a small model: a list of
// keys for each region.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/split.h"

namespace tinykv::grading {
namespace region_split {

namespace gen = rc::gen;

// The model has only these keys, and regions are split at these keys. No region is empty.
const std::vector<std::string> kKeys = {"", "a", "aa", "b", "c", "cc", "d", "e", "f", "ff"};

enum class Ids { kGood, kNoRegion, kNoPeer, kTooFew, kTooMany };

struct Step {
  uint64_t region = 0;  // the position among the regions, modulo their number
  uint64_t key = 0;     // the position in kKeys
  Ids ids = Ids::kGood;
};

struct Program {
  std::vector<Step> steps = {};
};

rc::Gen<Program> AnyProgram() {
  const auto step = Build<Step>(Set(&Step::region, InRange<uint64_t>(0, 8)),
                                Set(&Step::key, InRange<uint64_t>(0, kKeys.size())),
                                Set(&Step::ids, gen::weightedElement<Ids>({{12, Ids::kGood},
                                                                           {1, Ids::kNoRegion},
                                                                           {1, Ids::kNoPeer},
                                                                           {1, Ids::kTooFew},
                                                                           {1, Ids::kTooMany}})));
  return Build<Program>(
      Set(&Program::steps, gen::resize(12, gen::container<std::vector<Step>>(step))));
}

std::string Describe(const metapb::Region& region) {
  return Concat("region ", region.id(), " with the keys from ", Quote(region.start_key()),
                region.end_key().empty() ? " to the end" : " to before " + Quote(region.end_key()));
}

class Session {
 public:
  Session(const Program&, std::vector<std::string>& done) : done_(done) {
    regions_.push_back(raftstore::FirstRegion({1, 2, 3}));
    keys_[regions_[0].id()] = {kKeys.begin(), kKeys.end()};
  }

  Result Do(const Step& step) {
    const size_t at = step.region % regions_.size();
    metapb::Region& region = regions_[at];
    const raft_cmdpb::SplitRequest request = RequestOf(step, region);
    const std::string& key = request.split_key();
    done_.push_back(Concat("split ", Describe(region), ", at ", Quote(key), DescribeIds(step.ids)));
    const std::set<std::string>& keys = keys_.at(region.id());
    const std::set<std::string> right(keys.lower_bound(key), keys.end());
    const bool is_possible = keys.contains(key) && right.size() < keys.size();
    const absl::Status status = raftstore::CheckSplit(region, request);
    if (status.ok() != (is_possible && step.ids == Ids::kGood)) {
      return Wrong(status.ok()
                       ? "CheckSplit() accepts this split, but it must refuse it"
                       : Concat("CheckSplit() refuses a possible split: ", MessageOf(status)));
    }
    if (absl::IsInvalidArgument(status)) return std::nullopt;
    if (!status.ok()) {
      return Wrong(Concat("CheckSplit() must refuse this split with kInvalidArgument, not with ",
                          status.ToString()));
    }
    const metapb::Region before = region;
    regions_.push_back(raftstore::ApplySplit(request, region));
    keys_[request.new_region_id()] = right;
    for (const std::string& moved : right) keys_[before.id()].erase(moved);
    return Check(before, request, regions_[at], regions_.back());
  }

  Result Finish() { return std::nullopt; }

 private:
  raft_cmdpb::SplitRequest RequestOf(const Step& step, const metapb::Region& region) {
    raft_cmdpb::SplitRequest request;
    request.set_split_key(kKeys[step.key]);
    request.set_new_region_id(step.ids == Ids::kNoRegion ? 0 : ++next_id_);
    int peers = region.peers_size();
    if (step.ids == Ids::kTooFew) --peers;
    if (step.ids == Ids::kTooMany) ++peers;
    for (int i = 0; i < peers; ++i) request.add_new_peer_ids(++next_id_);
    if (step.ids == Ids::kNoPeer) request.set_new_peer_ids(peers - 1, 0);
    return request;
  }

  static std::string DescribeIds(Ids ids) {
    switch (ids) {
      case Ids::kGood:
        return "";
      case Ids::kNoRegion:
        return "; the new region has id 0";
      case Ids::kNoPeer:
        return "; a new peer has id 0";
      case Ids::kTooFew:
        return "; there are ids for only two peers";
      case Ids::kTooMany:
        return "; there are ids for four peers";
    }
    return "";
  }

  Result Check(const metapb::Region& before, const raft_cmdpb::SplitRequest& request,
               const metapb::Region& left, const metapb::Region& right) const {
    if (left.id() != before.id() || right.id() != request.new_region_id()) {
      return Wrong(Concat("the lower keys must stay in region ", before.id(),
                          ", and the others belong to region ", request.new_region_id(),
                          "; but the split returns regions ", left.id(), " and ", right.id()));
    }
    for (const metapb::Region& region : regions_) {
      if (Result found = CheckKeysOf(region)) return found;
    }
    if (Result found = CheckPeers(before, request, left, right)) return found;
    return CheckEpochs(before, left, right);
  }

  Result CheckKeysOf(const metapb::Region& region) const {
    for (const std::string& key : kKeys) {
      const bool belongs = keys_.at(region.id()).contains(key);
      if (raftstore::Contains(region, key) == belongs) continue;
      return Wrong(Concat("afterwards, there is ", Describe(region), ", but key ", Quote(key),
                          belongs ? " must belong to it" : " must belong to another region"));
    }
    return std::nullopt;
  }

  static Result CheckPeers(const metapb::Region& before, const raft_cmdpb::SplitRequest& request,
                           const metapb::Region& left, const metapb::Region& right) {
    if (raftstore::MembersOf(left) != raftstore::MembersOf(before)) {
      return Wrong(Concat("the split changes the peers of region ", left.id()));
    }
    const auto& ids = request.new_peer_ids();
    if (raftstore::MembersOf(right) != raft::Membership(ids.begin(), ids.end())) {
      return Wrong(Concat("the peers of region ", right.id(),
                          " must have the ids of the command: ", right.ShortDebugString()));
    }
    for (const metapb::Peer& peer : before.peers()) {
      if (raftstore::FindPeerOnStore(right, peer.store_id()) != nullptr) continue;
      return Wrong(Concat("store ", peer.store_id(), " has data of region ", right.id(),
                          ", but gets no peer of it: no data is moved in a split"));
    }
    return std::nullopt;
  }

  // A client that does not know of the split must notice it at both regions.
  static Result CheckEpochs(const metapb::Region& before, const metapb::Region& left,
                            const metapb::Region& right) {
    const uint64_t version = before.region_epoch().version();
    for (const metapb::Region* region : {&left, &right}) {
      const metapb::RegionEpoch& epoch = region->region_epoch();
      if (epoch.version() != version + 1) {
        return Wrong(Concat("the region had version ", version, " before the split, but region ",
                            region->id(), " has version ", epoch.version(),
                            " afterwards: both regions must have the next version"));
      }
      if (epoch.conf_ver() == before.region_epoch().conf_ver()) continue;
      return Wrong(Concat("conf_ver of region ", region->id(), " is ", epoch.conf_ver(),
                          " after the split, and was ", before.region_epoch().conf_ver(),
                          ": a split changes no members"));
    }
    return std::nullopt;
  }

  std::vector<std::string>& done_;
  std::vector<metapb::Region> regions_;
  std::map<uint64_t, std::set<std::string>> keys_;  // the keys of each region
  uint64_t next_id_ = 100;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

Result RunSeed(uint64_t seed) { return CheckSteps<Session, Program>(seed, AnyProgram()); }

}  // namespace region_split

Task RegionSplit() { return {.id = "3b-split", .run = region_split::RunSeed}; }

}  // namespace tinykv::grading
