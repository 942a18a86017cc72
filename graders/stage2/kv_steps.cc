#include "graders/stage2/kv_steps.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/step_parts.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace kv_steps {

struct Seeds {
  std::vector<uint64_t> seeds = {};
  bool is_plain = false;
};

// A program has no description before it runs.
std::ostream& operator<<(std::ostream& out, const Seeds&) { return out; }

rc::Seq<Seeds> Smaller(const Seeds& program) {
  std::vector<Seeds> smaller;
  if (!program.is_plain) smaller.push_back({.seeds = program.seeds, .is_plain = true});
  const auto count = static_cast<ptrdiff_t>(program.seeds.size());
  for (ptrdiff_t length = count / 2; length > 0; length /= 2) {
    for (ptrdiff_t end = count; end > length; end -= length) {
      std::vector<uint64_t>& seeds = smaller.emplace_back(program).seeds;
      seeds.erase(seeds.begin() + end - length, seeds.begin() + end);
    }
  }
  return rc::seq::fromContainer(std::move(smaller));
}

std::string TextOf(const raftstore::AppliedRegion& region) {
  const raft_serverpb::RaftTruncatedState& begin = region.state.truncated_state();
  return Concat('"', DescribeRegion(region.region), "; applied up to ",
                region.state.applied_index(), " of term ", region.applied_term,
                "; the log begins after ", begin.index(), " of term ", begin.term(), '"');
}

}  // namespace kv_steps

RandomSteps::RandomSteps(std::vector<uint64_t> seeds, bool is_plain)
    : seeds_(std::move(seeds)), is_plain_(is_plain), random_(seeds_.at(0)) {}

bool RandomSteps::Next() {
  if (step_ + 1 == seeds_.size()) return false;
  random_ = Random(seeds_[++step_]);
  return true;
}

uint64_t RandomSteps::Draw(const Values& values) {
  const uint64_t drawn = grading::Draw(random_, values);
  return is_plain_ ? std::min(drawn, std::max(values.low, values.usual)) : drawn;
}

uint64_t RandomSteps::Count(const Values& values) {
  const uint64_t drawn = Draw(values);
  return ShrunkCount(random_, values.low, drawn);
}

uint64_t RandomSteps::CountUpTo(uint64_t high) {
  const uint64_t drawn = 1 + Below(high);
  return ShrunkCount(random_, 1, drawn);
}

bool RandomSteps::Keeps(size_t index) const { return KeepsPart(random_, index); }

uint64_t RandomSteps::Origin(uint64_t high) {
  const uint64_t drawn = DrawOrigin(random_, 12, high);
  return is_plain_ ? 0 : drawn;
}

uint64_t RandomSteps::Jump(uint64_t low, uint64_t usual) {
  return Draw(
      {.low = low, .high = uint64_t{1} << 33, .usual = usual, .limits = {uint64_t{1} << 32}});
}

std::string RandomSteps::Bytes(const Values& sizes) {
  Random random = random_.Fork();
  return DrawBytes(random, Draw(sizes));
}

std::vector<std::string> RandomSteps::Keys(size_t count, const Values& sizes) {
  Random random = random_.Fork();
  if (!is_plain_) return DrawKeys(random, count, sizes);
  std::vector<std::string> keys;
  for (size_t i = 0; i < count; ++i) keys.push_back(Concat('k', i));
  std::ranges::sort(keys);
  return keys;
}

metapb::Region RandomSteps::Region(uint64_t peers) {
  metapb::Region region;
  region.set_id(Origin() + 2);
  region.mutable_region_epoch()->set_version(Origin() + 2);
  region.mutable_region_epoch()->set_conf_ver(Origin() + 2);
  const uint64_t ids = Origin();
  const uint64_t stores = Origin();
  for (uint64_t i = 1; i <= peers; ++i) {
    metapb::Peer& peer = *region.add_peers();
    peer.set_id(ids + i);
    peer.set_store_id(stores + 10 + i);
  }
  return region;
}

void RandomSteps::Say(const std::string& line) {
  description_ += line + '\n';
  NoteProgram(description_);
}

Result CheckRandomSteps(uint64_t seed, size_t steps_max,
                        const std::function<Result(RandomSteps&)>& run) {
  using kv_steps::Seeds;
  const rc::Gen<Seeds> programs = [steps_max](rc::Random source, int) {
    Random random(source.next());
    Seeds program{.seeds = std::vector<uint64_t>(1 + random.Between(1, steps_max))};
    for (uint64_t& step : program.seeds) step = random.Next();
    return rc::shrinkable::shrinkRecur(std::move(program), &kv_steps::Smaller);
  };
  std::optional<Verdict> verdict;
  std::string description;  // of the last program that CheckProgram() has accepted as a failure
  Result finding = CheckProgramWithParts<Seeds>(seed, programs, [&](const Seeds& program) {
    RandomSteps steps(program.seeds, program.is_plain);
    Result found = Guarded([&] { return run(steps); });
    if (found && !verdict) verdict = found->verdict;
    if (found && found->verdict == verdict) description = steps.description();
    return found;
  });
  if (finding && verdict != Verdict::kNotStarted) finding->program = description;
  return finding;
}

std::string KindOf(const absl::Status& status) {
  const auto error = RegionErrorOf(status);
  if (!error) return absl::StatusCodeToString(status.code());
  if (error->has_not_leader()) return "not leader";
  if (error->has_stale_command()) return "stale command";
  if (error->has_server_is_busy()) return "server is busy";
  if (error->has_epoch_not_match()) return "epoch not match";
  if (error->has_key_not_in_region()) return "key not in region";
  if (error->has_region_not_found()) return "region not found";
  return error->has_store_not_match() ? "store not match" : "an unknown region error";
}

std::string DescribeRegion(const metapb::Region& region) {
  std::string text =
      Concat("region ", region.id(), " from ", Quote(region.start_key(), 16), " to ",
             Quote(region.end_key(), 16), ", version ", region.region_epoch().version(),
             ", conf_ver ", region.region_epoch().conf_ver(), ", peers");
  for (const metapb::Peer& peer : region.peers()) {
    text += Concat(' ', peer.id(), " (store ", peer.store_id(),
                   peer.is_learner() ? ", learner" : "", ')');
  }
  return text;
}

absl::Status WriteKvState(ApplierBench& bench, const KvState& state) {
  lsm::WriteBatch batch;
  for (const auto& [place, value] : state.content) {
    const size_t space = place.find(' ');
    TKV_ASSIGN_OR_RETURN(const ColumnFamily family, ParseColumnFamily(place.substr(0, space)));
    batch.Put(EngineId(family), place.substr(space + 1), value);
  }
  raftstore::PutRegionState(state.region.region, raft_serverpb::Normal, batch);
  batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(state.region.region.id()),
            state.region.state.SerializeAsString());
  return bench.kv().Write({.sync = true}, batch);
}

Result CheckKvState(const Promise& promise, ApplierBench& bench, const KvState& wanted,
                    const std::string& when) {
  const auto content = bench.Content();
  if (!content.ok()) return FailedCall(when, content.status());
  const std::string difference = DifferenceOf(*content, wanted.content);
  if (!difference.empty()) return Wrong(promise, when, ", the pair ", difference);
  auto stored = bench.Stored(wanted.region.region.id());
  if (!stored.ok()) return FailedCall(when, stored.status());
  stored->applied_term = wanted.region.applied_term;
  const std::string text = kv_steps::TextOf(wanted.region);
  const std::string on_disk = kv_steps::TextOf(*stored);
  const std::string in_memory = kv_steps::TextOf(bench.Captured(wanted.region.region.id()));
  if (on_disk == text && in_memory == text) return std::nullopt;
  return Wrong(promise, when, ", the region must be ", text, ", but ",
               on_disk != text ? "the stored states say " + on_disk
                               : "the applier has in memory " + in_memory);
}

std::string PlaceOf(uint64_t family, const std::string& key) {
  return Concat(kColumnFamilyNames.at(family), ' ', key);
}

}  // namespace tinykv::grading
