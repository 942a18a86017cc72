#include "database/regions/ingestion/ingest.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "common/base/status.h"
#include "common/env/memory_file_system.h"
#include "lsm/db/ingest_job.h"
#include "lsm/format/internal_key.h"
#include "lsm/table/table.h"
#include "stage1-standalone/engine_access.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

using SentTable = raft_cmdpb::IngestRequest::Table;

// Writes the table to a durable file in `folder`.
absl::StatusOr<lsm::Ingestion::File> SaveTable(FileSystem& disk, const std::string& folder,
                                               const SentTable& table) {
  TKV_ASSIGN_OR_RETURN(const ColumnFamily family, ParseColumnFamily(table.cf()));
  const std::string path = JoinPath(folder, Concat("ingest-", NameOf(family)));
  // The engine may have a link to an earlier file, so this must be a new one.
  if (disk.Exists(path)) TKV_RETURN_IF_ERROR(disk.Remove(path));
  TKV_ASSIGN_OR_RETURN(const auto file, disk.Create(path));
  TKV_RETURN_IF_ERROR(file->Append(table.data()));
  TKV_RETURN_IF_ERROR(file->Sync());
  TKV_RETURN_IF_ERROR(file->Close());
  return lsm::Ingestion::File{.column_family = EngineId(family), .path = path};
}

absl::StatusOr<lsm::CheckedFile> CheckTable(const SentTable& table) {
  MemoryFileSystem memory(table.data().size());
  TKV_ASSIGN_OR_RETURN(const auto file, SaveTable(memory, "/", table));
  return lsm::CheckFile(memory, file);
}

absl::Status CheckBounds(const raft_cmdpb::IngestRequest& ingest, const metapb::Region& region) {
  TKV_RETURN_IF_ERROR(raftstore::CheckKey(ingest.first_key(), region));
  return raftstore::CheckKey(ingest.last_key(), region);
}

using Files = std::vector<lsm::Ingestion::File>;

absl::StatusOr<Files> SaveTables(FileSystem& disk, const std::string& folder,
                                 const raft_cmdpb::IngestRequest& ingest) {
  Files files;
  for (const SentTable& table : ingest.tables()) {
    TKV_ASSIGN_OR_RETURN(files.emplace_back(), SaveTable(disk, folder, table));
  }
  return files;
}

absl::Status IngestFiles(FileSystem& disk, const absl::StatusOr<Files>& files, lsm::DB& kv) {
  TKV_RETURN_IF_ERROR(files.status());
  absl::Status status = kv.Ingest({.files = *files});
  for (const lsm::Ingestion::File& file : *files) disk.Remove(file.path).IgnoreError();
  return status;
}

}  // namespace

absl::StatusOr<raft_cmdpb::RaftCmdRequest> IngestCommand(carepb::IngestRequest request) {
  if (request.tables().empty()) return InvalidArgument("the request has no table");
  raft_cmdpb::RaftCmdRequest command;
  // The command needs no epoch, because each peer compares the keys with its region.
  command.mutable_header()->set_region_id(request.context().region_id());
  command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Ingest);
  raft_cmdpb::IngestRequest& ingest = *command.mutable_admin_request()->mutable_ingest();
  std::set<lsm::ColumnFamilyId> families;
  for (const SentTable& table : request.tables()) {
    const auto file = CheckTable(table);
    if (!file.ok())
      return InvalidArgument("a table cannot be ingested: ", MessageOf(file.status()));
    if (families.empty() || file->smallest < ingest.first_key())
      ingest.set_first_key(file->smallest);
    ingest.set_last_key(std::max(ingest.last_key(), file->largest));
    if (!families.insert(file->column_family).second)
      return InvalidArgument("the request has two tables for ", Quote(table.cf()));
  }
  ingest.mutable_tables()->Swap(request.mutable_tables());
  return command;
}

raftstore::AdminHandler IngestHandler(FileSystem& disk, std::string folder) {
  return {.propose =
              [](const raft::RaftCore&, const metapb::Region& region,
                 const raft_cmdpb::AdminRequest& request) {
                return CheckBounds(request.ingest(), region);
              },
          .apply =
              [&disk, folder = std::move(folder)](
                  const raft::EntryId&, const raft_cmdpb::AdminRequest& request,
                  raftstore::AppliedRegion& applied, raftstore::Effect& effect) {
                // A split may have been applied since the proposal.
                TKV_RETURN_IF_ERROR(CheckBounds(request.ingest(), applied.region));
                // An error of this disk must stop the store, and not refuse the command.
                effect.write_directly = std::bind_front(IngestFiles, std::ref(disk),
                                                        SaveTables(disk, folder, request.ingest()));
                return absl::OkStatus();
              }};
}

absl::Status AddIngested(const raft_cmdpb::IngestRequest& ingest, const metapb::Region& region,
                         lsm::WriteBatch& batch) {
  TKV_RETURN_IF_ERROR(CheckBounds(ingest, region));
  for (const SentTable& sent : ingest.tables()) {
    MemoryFileSystem memory(sent.data().size());
    TKV_ASSIGN_OR_RETURN(const auto file, SaveTable(memory, "/", sent));
    TKV_ASSIGN_OR_RETURN(auto opened, memory.Open(file.path));
    TKV_ASSIGN_OR_RETURN(const auto table, lsm::Table::Open(std::move(opened), file.path,
                                                            /*file_number=*/0, /*cache=*/nullptr));
    const auto pair = table->NewIterator(/*fill_cache=*/false);
    for (pair->SeekToFirst(); pair->Valid(); pair->Next())
      batch.Put(file.column_family, lsm::UserKeyOf(pair->key()), pair->value());
    TKV_RETURN_IF_ERROR(pair->status());
  }
  return absl::OkStatus();
}

}  // namespace tinykv::control
