// This file overwrites the keys of damaged blocks (extras/repairs.h). Neither function changes
// the content of a region. So a crash before, during or after them needs no recovery.
#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {
namespace {

// Returns OK if the copy and the entries together have the current content of keys of `region`.
absl::Status CheckRestore(const RestoreKeys& restore, const AppliedRegion& region) {
  const std::string name = NameOf(region.region.id());
  const metapb::RegionEpoch& epoch = region.region.region_epoch();
  if (restore.part.region_epoch().version() != epoch.version() ||
      restore.copied.index + restore.entries.size() != region.state.applied_index()) {
    return FailedPrecondition(name, " has changed since the copy was made");
  }
  const auto& files = restore.files->files();
  const bool has_other_family = std::any_of(files.begin(), files.end(), [&](const auto& file) {
    return file.column_family != restore.family;
  });
  if (has_other_family || !HasKeysOf(region.region, restore.part)) {
    return InvalidArgument("a copy for ", name, " has other keys than it should");
  }
  return absl::OkStatus();
}

// Adds the writes of `batch` that concern the restored keys to `restored`.
void AddRestoredWrites(const RestoreKeys& restore, const lsm::WriteBatch& batch,
                       lsm::WriteBatch& restored) {
  batch.ForEach([&](const lsm::WriteBatch::Record& record) {
    if (record.column_family != restore.family || !Contains(restore.part, record.key)) return;
    if (record.type == lsm::ValueType::kPut) {
      restored.Put(record.column_family, record.key, record.value);
    } else {
      restored.Delete(record.column_family, record.key);
    }
  });
}

}  // namespace

absl::Status Applier::Restore(const RestoreKeys& restore) {
  const auto found = regions_.find(restore.part.id());
  if (found == regions_.end()) return absl::OkStatus();
  AppliedRegion region = found->second;
  TKV_RETURN_IF_ERROR(CheckRestore(restore, region));
  lsm::Ingestion ingestion{.cleared = {{.column_family = restore.family,
                                        .begin = restore.part.start_key(),
                                        .end = EndOf(restore.part)}},
                           .files = restore.files->files()};
  // The copy is older than the data that it replaces, so repeat the writes since then. The bounds
  // of the region are the same, so each write succeeds or fails as it did the first time.
  for (const raft::Entry& entry : restore.entries) {
    TKV_ASSIGN_OR_RETURN(const auto command, ParseCommand(entry.data.view(), entry.type));
    if (command.has_admin_request()) continue;
    Effect effect;
    if (ApplyCommand({.index = entry.index, .term = entry.term}, command, region, effect).ok()) {
      AddRestoredWrites(restore, effect.batch, ingestion.batch);
    }
  }
  TKV_RETURN_IF_ERROR(kv_.Ingest(std::move(ingestion)));
  log::Info("restored keys from another store",
            {{"region", restore.part.id()}, {"column_family", kColumnFamilyNames[restore.family]}});
  return absl::OkStatus();
}

absl::Status Applier::Clear(const ClearKeys& clear) {
  // Ask the engine, because regions_ lacks a region that a split has just created.
  TKV_ASSIGN_OR_RETURN(const auto states, ReadRegionStates(kv_));
  lsm::Ingestion ingestion;
  for (const lsm::Ingestion::Range& range : clear.ranges) {
    metapb::Region keys;
    keys.set_start_key(range.begin);
    keys.set_end_key(range.end.value_or(""));
    const bool is_used = std::any_of(states.begin(), states.end(), [&keys](const auto& state) {
      return state.state() != raft_serverpb::Tombstone && SharesKeys(state.region(), keys);
    });
    if (!is_used) ingestion.cleared.push_back(range);
  }
  return ingestion.cleared.empty() ? absl::OkStatus() : kv_.Ingest(std::move(ingestion));
}

}  // namespace tinykv::raftstore
