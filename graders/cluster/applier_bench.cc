#include "graders/cluster/applier_bench.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/column_family.h"
#include "graders/cluster/store_process.h"

namespace tinykv::grading {

std::string ToString(const KvContent& content) {
  if (content.empty()) return "nothing";
  std::string text;
  for (const auto& [place, value] : content) {
    text += Concat(text.empty() ? "" : "; ", place, " = ", value);
  }
  return text;
}

std::string DifferenceOf(const KvContent& found, const KvContent& wanted) {
  const auto [has, needs] = std::ranges::mismatch(found, wanted);
  if (has == found.end() && needs == wanted.end()) return "";
  const bool is_extra = needs == wanted.end() || (has != found.end() && has->first < needs->first);
  const std::string& place = is_extra ? has->first : needs->first;
  const auto value_in = [&place](const KvContent& content) {
    return content.contains(place) ? Quote(content.at(place), 24) : "missing";
  };
  return Concat(Quote(place, 32), " must be ", value_in(wanted), ", but is ", value_in(found));
}

ApplierBench::ApplierBench(uint64_t seed, const raftstore::AdminHandlers& handlers)
    : random_(seed), executor_(clock_, random_.Fork()), handlers_(handlers) {}

lsm::Options ApplierBench::options() {
  lsm::Options options = StoreEngineOptions(disk_, executor_, true, raftstore::KvColumnFamilies());
  options.block_bytes = 1;  // one pair per block, so that a failed read can end a scan anywhere
  return options;
}

absl::Status ApplierBench::Open() {
  TKV_ASSIGN_OR_RETURN(kv_, lsm::DB::Open(options(), kKvFolder));
  return absl::OkStatus();
}

void ApplierBench::Start(raftstore::AppliedRegion region, raftstore::Applier::Listener listener) {
  applier_ = std::make_unique<raftstore::Applier>(*kv_, handlers_, executor_, std::move(listener));
  applier_->Add(std::move(region));
}

void ApplierBench::Work() {
  while (executor_.RunOne()) {
  }
}

void ApplierBench::FailPower() {
  disk_.Halt();
  applier_.reset();
  kv_.reset();
  executor_.Clear();
  disk_.Crash(random_);
}

void ApplierBench::Apply(raftstore::ApplyEntries entries) {
  std::vector<raftstore::ApplyEntries> regions;
  regions.push_back(std::move(entries));
  applier_->Apply(std::move(regions));
}

absl::StatusOr<KvContent> ApplierBench::Content() {
  KvContent content;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    const auto iterator = kv_->NewIterator({}, family);
    for (iterator->SeekToFirst(); iterator->Valid(); iterator->Next()) {
      content[Concat(kColumnFamilyNames[family], ' ', iterator->key())] = iterator->value();
    }
    TKV_RETURN_IF_ERROR(iterator->status());
  }
  return content;
}

absl::StatusOr<raft_serverpb::RaftApplyState> ApplierBench::ApplyState(raftstore::RegionId region) {
  raft_serverpb::RaftApplyState state;
  TKV_ASSIGN_OR_RETURN(const auto stored,
                       kv_->Get({}, raftstore::kMetaFamily, raftstore::ApplyStateKey(region)));
  if (stored && !state.ParseFromString(*stored)) return DataLoss("the apply state is damaged");
  return state;
}

absl::StatusOr<raftstore::AppliedRegion> ApplierBench::Stored(raftstore::RegionId region) {
  raft_serverpb::RegionLocalState local;
  TKV_ASSIGN_OR_RETURN(const auto stored,
                       kv_->Get({}, raftstore::kMetaFamily, raftstore::RegionStateKey(region)));
  if (stored && !local.ParseFromString(*stored)) return DataLoss("the region state is damaged");
  if (local.state() != raft_serverpb::Normal) return DataLoss("the region state is not Normal");
  TKV_ASSIGN_OR_RETURN(auto state, ApplyState(region));
  return raftstore::AppliedRegion{.region = local.region(), .state = std::move(state)};
}

raftstore::AppliedRegion ApplierBench::Captured(raftstore::RegionId region) {
  raftstore::AppliedRegion captured;
  applier_->Capture(
      {.region = region, .take = [&captured](const auto& applied, auto) { captured = applied; }});
  Work();
  return captured;
}

}  // namespace tinykv::grading
