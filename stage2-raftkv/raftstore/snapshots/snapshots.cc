#include "stage2-raftkv/raftstore/snapshots/snapshots.h"

#include <zlib.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/env/memory_file_system.h"
#include "common/storage/column_family.h"
#include "lsm/db/ingest_job.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

uint32_t AddToChecksum(uint32_t checksum, std::string_view bytes) {
  return static_cast<uint32_t>(
      crc32_z(checksum, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

// Checks that the region and files in a snapshot match the message that contains it.
absl::Status CheckData(const raft_serverpb::RaftSnapshotData& data,
                       const raft_serverpb::RaftMessage& message) {
  const metapb::Region& region = data.region();
  if (region.id() != message.region_id()) {
    return InvalidArgument("a snapshot for ", NameOf(message.region_id()), " is one of ",
                           NameOf(region.id()));
  }
  const auto& nodes = message.message().snapshot().metadata().conf_state().nodes();
  if (MembersOf(region) != raft::Membership(nodes.begin(), nodes.end())) {
    return InvalidArgument("a snapshot of ", NameOf(region.id()),
                           " has other members than the region in it");
  }
  const metapb::Peer* to = FindPeer(region, message.message().to());
  if (to == nullptr || to->store_id() != message.to_peer().store_id()) {
    return InvalidArgument("a snapshot of ", NameOf(region.id()), " is sent to peer ",
                           message.message().to(), ", which the region in it does not have");
  }
  std::set<std::string> families;
  for (const raft_serverpb::SnapshotCFFile& file : data.meta().cf_files()) {
    TKV_RETURN_IF_ERROR(ParseColumnFamily(file.cf()).status());
    families.insert(file.cf());
  }
  if (families.size() < kColumnFamilyNames.size()) {
    return InvalidArgument("a snapshot of ", NameOf(region.id()),
                           " does not list all column families");
  }
  return absl::OkStatus();
}

absl::StatusOr<raft_serverpb::RaftSnapshotData> DataOf(const raft_serverpb::RaftMessage& message) {
  raft_serverpb::RaftSnapshotData data;
  if (message.message().msg_type() != eraftpb::MsgSnapshot ||
      !data.ParseFromString(message.message().snapshot().data())) {
    return InvalidArgument("a snapshot of ", NameOf(message.region_id()),
                           " does not begin with a snapshot's message");
  }
  TKV_RETURN_IF_ERROR(CheckData(data, message));
  return data;
}

// Returns the size of all files. It does not trust data.file_size(), and does not overflow.
uint64_t TotalBytes(const raft_serverpb::RaftSnapshotData& data) {
  uint64_t bytes = 0;
  for (const raft_serverpb::SnapshotCFFile& file : data.meta().cf_files()) {
    bytes += std::min(file.size(), std::numeric_limits<uint64_t>::max() - bytes);
  }
  return bytes;
}

// Checks that a file is a sorted table with keys of `region` only. Ingesting another file would
// stop the store, or change other regions.
absl::Status CheckTable(FileSystem& file_system, const std::string& path,
                        const metapb::Region& region) {
  TKV_ASSIGN_OR_RETURN(const lsm::CheckedFile table, lsm::CheckFile(file_system, {.path = path}));
  if (Contains(region, table.smallest) && Contains(region, table.largest)) return absl::OkStatus();
  return InvalidArgument("a file of a snapshot has keys that are not in ", NameOf(region.id()));
}

// A store removes its snapshots when it starts, so those that it sends need not survive a crash.
lsm::Options OptionsForSending(lsm::Options options) {
  options.table_survives_crash = false;
  return options;
}

}  // namespace

SnapshotFiles::~SnapshotFiles() {
  for (const lsm::Ingestion::File& file : files_) file_system_.Remove(file.path).IgnoreError();
}

// ---- sending ----

// InMemory builds the snapshots of a store whose disk is nearly full.
struct Snapshots::InMemory {
  static constexpr uint64_t kBytesMax = 512 << 20;  // of all snapshots together

  explicit InMemory(const Snapshots& on_disk)
      : snapshots(on_disk.kv_, In(memory, on_disk.table_options_), "snapshots", on_disk.rate_) {}

  static lsm::Options In(FileSystem& file_system, lsm::Options options) {
    options.file_system = &file_system;
    return options;
  }

  MemoryFileSystem memory{kBytesMax};
  Snapshots snapshots;
};

class Snapshots::Source final : public ChunkSource {
 public:
  Source(FileSystem& file_system, RateLimit& rate, size_t chunk_bytes,
         raft_serverpb::RaftMessage message, BuiltSnapshot built)
      : file_system_(file_system),
        rate_(rate),
        chunk_bytes_(chunk_bytes),
        message_(std::move(message)),
        built_(std::move(built)) {}

  Duration Wait() override { return rate_.Wait(); }

  absl::StatusOr<std::optional<std::string>> Next() override {
    raft_serverpb::SnapshotChunk chunk;
    if (!message_sent_) {
      message_sent_ = true;
      *chunk.mutable_message() = std::move(message_);
      return chunk.SerializeAsString();
    }
    const auto& files = built_.files->files();
    while (next_file_ < files.size()) {
      if (file_ == nullptr) {
        TKV_ASSIGN_OR_RETURN(file_, file_system_.Open(files[next_file_].path));
        offset_ = 0;
      }
      std::string buffer(chunk_bytes_, '\0');
      TKV_ASSIGN_OR_RETURN(const std::string_view bytes,
                           file_->Read(offset_, buffer.size(), buffer.data()));
      offset_ += bytes.size();
      if (!bytes.empty()) {
        rate_.Take(bytes.size());
        chunk.set_data(std::string(bytes));
        return chunk.SerializeAsString();
      }
      file_ = nullptr;
      ++next_file_;
    }
    return std::nullopt;
  }

 private:
  FileSystem& file_system_;
  RateLimit& rate_;
  const size_t chunk_bytes_;
  raft_serverpb::RaftMessage message_;
  const BuiltSnapshot built_;
  bool message_sent_ = false;
  size_t next_file_ = 0;
  std::unique_ptr<RandomAccessFile> file_;
  uint64_t offset_ = 0;
};

// ---- receiving ----

class Snapshots::Sink final : public ChunkSink {
 public:
  Sink(Snapshots& snapshots, Received received, Admit admit)
      : snapshots_(snapshots),
        received_(std::move(received)),
        admit_(std::move(admit)),
        all_awaited_bytes_(snapshots.awaited_bytes_),
        files_(std::make_shared<SnapshotFiles>(snapshots.file_system_)) {}
  ~Sink() override { *all_awaited_bytes_ -= awaited_bytes_; }

  absl::Status Take(std::string bytes) override {
    raft_serverpb::SnapshotChunk chunk;
    if (!chunk.ParseFromString(bytes)) return InvalidArgument("a chunk is not a SnapshotChunk");
    if (chunk.has_message()) return Begin(std::move(*chunk.mutable_message()));
    std::string_view data = chunk.data();
    while (!data.empty()) {
      TKV_RETURN_IF_ERROR(OpenFile());
      const size_t taken = std::min<uint64_t>(data.size(), expected_.size() - written_);
      TKV_RETURN_IF_ERROR(file_->Append(data.substr(0, taken)));
      checksum_ = AddToChecksum(checksum_, data.substr(0, taken));
      written_ += taken;
      awaited_bytes_ -= taken;
      *all_awaited_bytes_ -= taken;
      data.remove_prefix(taken);
      if (written_ == expected_.size()) TKV_RETURN_IF_ERROR(CloseFile());
    }
    return absl::OkStatus();
  }

  absl::Status Finish() override {
    if (!begun_) return InvalidArgument("a snapshot without its message");
    SkipEmptyFiles();
    if (file_ != nullptr || next_ < data_.meta().cf_files_size()) {
      return InvalidArgument("the snapshot of ", NameOf(message_.region_id()),
                             " ends before its last file");
    }
    TKV_RETURN_IF_ERROR(snapshots_.file_system_.SyncDirectory(snapshots_.directory_));
    received_({.message = std::move(message_), .files = std::move(files_)});
    return absl::OkStatus();
  }

 private:
  absl::Status Begin(raft_serverpb::RaftMessage message) {
    if (begun_) {
      return InvalidArgument("the snapshot of ", NameOf(message_.region_id()),
                             " has a second message");
    }
    TKV_ASSIGN_OR_RETURN(data_, DataOf(message));
    const SnapshotSize size{.region = message.region_id(),
                            .bytes = TotalBytes(data_),
                            .other_bytes = *all_awaited_bytes_};
    if (admit_) TKV_RETURN_IF_ERROR(admit_(size));
    awaited_bytes_ = size.bytes;
    *all_awaited_bytes_ += size.bytes;
    begun_ = true;
    message_ = std::move(message);
    return absl::OkStatus();
  }

  void SkipEmptyFiles() {
    while (next_ < data_.meta().cf_files_size() && data_.meta().cf_files(next_).size() == 0) {
      ++next_;
    }
  }

  // Opens the file for the next bytes, unless one is open.
  absl::Status OpenFile() {
    if (file_ != nullptr) return absl::OkStatus();
    if (!begun_) return InvalidArgument("data of a snapshot comes before its message");
    SkipEmptyFiles();
    if (next_ == data_.meta().cf_files_size()) {
      return InvalidArgument("the snapshot of ", NameOf(message_.region_id()),
                             " has more data than its message says");
    }
    expected_ = data_.meta().cf_files(next_++);
    TKV_ASSIGN_OR_RETURN(const ColumnFamily family, ParseColumnFamily(expected_.cf()));
    const std::string path = snapshots_.NewPath("received");
    files_->Add({.column_family = EngineId(family), .path = path});
    TKV_ASSIGN_OR_RETURN(file_, snapshots_.file_system_.Create(path));
    checksum_ = 0;
    written_ = 0;
    return absl::OkStatus();
  }

  absl::Status CloseFile() {
    if (checksum_ != expected_.checksum()) {
      return DataLoss("the snapshot of ", NameOf(message_.region_id()),
                      " is damaged: column family ", expected_.cf(), " has checksum ", checksum_,
                      " and should have ", expected_.checksum());
    }
    TKV_RETURN_IF_ERROR(file_->Sync());
    TKV_RETURN_IF_ERROR(file_->Close());
    file_ = nullptr;
    return CheckTable(snapshots_.file_system_, files_->files().back().path, data_.region());
  }

  Snapshots& snapshots_;
  Received received_;
  const Admit admit_;
  const std::shared_ptr<std::atomic<uint64_t>> all_awaited_bytes_;
  uint64_t awaited_bytes_ = 0;  // the part of this sink in all_awaited_bytes_
  std::shared_ptr<SnapshotFiles> files_;
  bool begun_ = false;
  raft_serverpb::RaftMessage message_;
  raft_serverpb::RaftSnapshotData data_;
  int next_ = 0;  // index into data_.meta().cf_files()
  // These describe the file that is being written.
  raft_serverpb::SnapshotCFFile expected_;
  std::unique_ptr<WritableFile> file_;
  uint32_t checksum_ = 0;
  uint64_t written_ = 0;
};

// ---- Snapshots ----

Snapshots::Snapshots(lsm::DB& kv, const lsm::Options& engine, std::string directory,
                     RateLimit& rate, size_t chunk_bytes)
    : kv_(kv),
      table_options_(OptionsForSending(engine)),
      file_system_(*engine.file_system),
      directory_(std::move(directory)),
      rate_(rate),
      chunk_bytes_(chunk_bytes) {}

absl::Status Snapshots::Open() {
  TKV_RETURN_IF_ERROR(file_system_.CreateDirectories(directory_));
  TKV_ASSIGN_OR_RETURN(const auto names, file_system_.List(directory_));
  for (const std::string& name : names) {
    TKV_RETURN_IF_ERROR(file_system_.Remove(JoinPath(directory_, name)));
  }
  return absl::OkStatus();
}

absl::StatusOr<BuiltSnapshot> Snapshots::Build(const AppliedRegion& region,
                                               const lsm::Snapshot& moment,
                                               std::optional<lsm::ColumnFamilyId> only) {
  auto files = std::make_shared<SnapshotFiles>(file_system_);
  raft_serverpb::RaftSnapshotData data;
  uint64_t bytes = 0;
  *data.mutable_region() = region.region;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    if (only && family != *only) {
      data.mutable_meta()->add_cf_files()->set_cf(std::string(kColumnFamilyNames[family]));
      continue;
    }
    const std::string path = NewPath("built");
    auto file = WriteFile(family, region.region, moment, path);
    if (!file.ok()) file_system_.Remove(path).IgnoreError();
    TKV_RETURN_IF_ERROR(file.status());
    if (file->size() > 0) files->Add({.column_family = family, .path = path});
    bytes += file->size();
    *data.mutable_meta()->add_cf_files() = *std::move(file);
  }
  data.set_file_size(bytes);
  return BuiltSnapshot{
      .snapshot = {.last = {.index = region.state.applied_index(), .term = region.applied_term},
                   .members = MembersOf(region.region),
                   .data = data.SerializeAsString()},
      .files = std::move(files)};
}

absl::StatusOr<BuiltSnapshot> Snapshots::BuildWithin(const DiskSpace& disk_space,
                                                     const AppliedRegion& region,
                                                     const lsm::Snapshot& moment,
                                                     std::optional<lsm::ColumnFamilyId> only) {
  const auto end = EndOf(region.region);
  uint64_t bytes = 0;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    if (only && family != *only) continue;
    TKV_ASSIGN_OR_RETURN(const uint64_t part,
                         kv_.ApproximateSize(family, {region.region.start_key(), end}));
    bytes += part;
  }
  const std::optional<uint64_t> spare = disk_space.SpareAfter(bytes);
  if (spare.value_or(0) > 0) return Build(region, moment, only);
  std::shared_ptr<InMemory> in_memory;
  {
    MutexLock lock(mutex_);
    if (in_memory_ == nullptr) in_memory_ = std::make_shared<InMemory>(*this);
    in_memory = in_memory_;
  }
  if (bytes > in_memory->memory.free_bytes()) {
    if (spare) return Build(region, moment, only);
    return ResourceExhausted("about ", bytes, " bytes fit neither on the disk nor in memory");
  }
  TKV_RETURN_IF_ERROR(in_memory->memory.CreateDirectories(in_memory->snapshots.directory_));
  TKV_ASSIGN_OR_RETURN(BuiltSnapshot built, in_memory->snapshots.Build(region, moment, only));
  // A transfer may outlive this object, so the files keep their file system alive.
  const auto owner = std::make_shared<std::pair<std::shared_ptr<InMemory>, BuiltSnapshot>>(
      std::move(in_memory), built);
  built.files = {owner, owner->second.files.get()};
  return built;
}

absl::StatusOr<raft_serverpb::SnapshotCFFile> Snapshots::WriteFile(lsm::ColumnFamilyId family,
                                                                   const metapb::Region& region,
                                                                   const lsm::Snapshot& moment,
                                                                   const std::string& path) {
  raft_serverpb::SnapshotCFFile file;
  file.set_cf(std::string(kColumnFamilyNames[family]));
  TKV_ASSIGN_OR_RETURN(const bool has_data, WriteTable(family, region, moment, path));
  if (!has_data) return file;
  TKV_ASSIGN_OR_RETURN(const uint64_t size, file_system_.FileSize(path));
  TKV_ASSIGN_OR_RETURN(const uint32_t checksum, ChecksumOf(file_system_, path));
  file.set_size(size);
  file.set_checksum(checksum);
  return file;
}

std::unique_ptr<ChunkSource> Snapshots::Send(raft_serverpb::RaftMessage message,
                                             BuiltSnapshot built) const {
  FileSystem& file_system = built.files->file_system();
  return std::make_unique<Source>(file_system, rate_, chunk_bytes_, std::move(message),
                                  std::move(built));
}

std::unique_ptr<ChunkSink> Snapshots::Receive(Received received, Admit admit) {
  return std::make_unique<Sink>(*this, std::move(received), std::move(admit));
}

std::string Snapshots::NewPath(std::string_view kind) {
  return JoinPath(directory_, Concat(kind, '-', ++number_, ".sst"));
}

metapb::Region RegionOf(const raft::Snapshot& snapshot) {
  raft_serverpb::RaftSnapshotData data;
  const std::string_view bytes = snapshot.data.view();
  TKV_CHECK(data.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
  return std::move(*data.mutable_region());
}

absl::StatusOr<uint32_t> ChecksumOf(FileSystem& file_system, const std::string& path) {
  TKV_ASSIGN_OR_RETURN(const auto file, file_system.Open(path));
  const auto buffer = std::make_unique_for_overwrite<char[]>(kSnapshotChunkBytes);
  uint32_t checksum = 0;
  for (uint64_t offset = 0;;) {
    TKV_ASSIGN_OR_RETURN(const std::string_view bytes,
                         file->Read(offset, kSnapshotChunkBytes, buffer.get()));
    if (bytes.empty()) return checksum;
    checksum = AddToChecksum(checksum, bytes);
    offset += bytes.size();
  }
}

}  // namespace tinykv::raftstore
