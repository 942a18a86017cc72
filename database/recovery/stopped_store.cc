#include "database/recovery/stopped_store.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_replace.h"
#include "common/base/key_codec.h"
#include "common/env/small_file.h"
#include "common/server/data_directory.h"
#include "common/storage/raw_records.h"
#include "common/storage/txn_records.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv::ctl {
namespace {

constexpr size_t kPageBytes = 1 << 20;
constexpr int kTransactionStage = 4;

constexpr auto kValues = static_cast<lsm::ColumnFamilyId>(ColumnFamily::kDefault);
constexpr auto kLocks = static_cast<lsm::ColumnFamilyId>(ColumnFamily::kLock);
constexpr auto kWrites = static_cast<lsm::ColumnFamilyId>(ColumnFamily::kWrite);

// Returns the timestamp at which the transaction `start` has committed `key`, or 0.
absl::StatusOr<uint64_t> CommitAt(lsm::DB& kv, const std::string& key, uint64_t start) {
  const auto versions = kv.NewIterator(
      {.lower_bound = EncodeBytes(key), .upper_bound = txn::Encode(txn::VersionKey{key, start})},
      kWrites);
  for (versions->SeekToFirst(); versions->Valid(); versions->Next()) {
    TKV_ASSIGN_OR_RETURN(const auto version, txn::DecodeVersionKey(versions->key()));
    TKV_ASSIGN_OR_RETURN(const auto write, txn::DecodeWrite(versions->value()));
    if (write.start == start && write.kind != txn::RecordKind::kRollback) return version.timestamp;
  }
  TKV_RETURN_IF_ERROR(versions->status());
  return 0;
}

absl::StatusOr<std::optional<txn::LockRecord>> AsyncLockAt(lsm::DB& kv, const std::string& key,
                                                           uint64_t start) {
  TKV_ASSIGN_OR_RETURN(const auto bytes, kv.Get({}, kLocks, EncodeBytes(key)));
  if (!bytes) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(txn::LockRecord lock, txn::DecodeLock(*bytes));
  if (lock.start != start || !lock.is_async) return std::nullopt;
  return lock;
}

// Returns the commit timestamp of a lock's transaction, or 0 if this store knows of no commit. Adds
// the keys on which the answer depends to `asked`.
absl::StatusOr<uint64_t> CommitOf(lsm::DB& kv, const txn::LockRecord& lock,
                                  std::vector<std::string>& asked) {
  asked.push_back(lock.primary);
  TKV_ASSIGN_OR_RETURN(const auto primary, AsyncLockAt(kv, lock.primary, lock.start));
  if (!primary) return CommitAt(kv, lock.primary, lock.start);
  uint64_t commit = primary->min_commit_ts;
  bool is_complete = true;
  for (const std::string& key : primary->secondaries) {
    asked.push_back(key);
    TKV_ASSIGN_OR_RETURN(const uint64_t committed, CommitAt(kv, key, lock.start));
    if (committed != 0) return committed;
    TKV_ASSIGN_OR_RETURN(const auto secondary, AsyncLockAt(kv, key, lock.start));
    is_complete = is_complete && secondary.has_value();
    if (secondary) commit = std::max(commit, secondary->min_commit_ts);
  }
  return is_complete ? commit : 0;
}

// Returns the pair of a write record if it is the newest put of its key. `decided` is the last key
// that had a put or a delete.
absl::StatusOr<std::optional<KeyValue>> PairOfVersion(lsm::DB& kv, const lsm::Iterator& record,
                                                      std::string& decided) {
  TKV_ASSIGN_OR_RETURN(const auto version, txn::DecodeVersionKey(record.key()));
  TKV_ASSIGN_OR_RETURN(auto write, txn::DecodeWrite(record.value()));
  const bool is_put = write.kind == txn::RecordKind::kPut;
  if (version.key == decided || (!is_put && write.kind != txn::RecordKind::kDelete))
    return std::nullopt;
  decided = version.key;
  if (!is_put) return std::nullopt;
  if (write.short_value) return KeyValue{decided, *std::move(write.short_value)};
  TKV_ASSIGN_OR_RETURN(auto value,
                       kv.Get({}, kValues, txn::Encode(txn::VersionKey{decided, write.start})));
  if (!value) return DataLoss("the value of ", Quote(decided), " is missing");
  return KeyValue{decided, *std::move(value)};
}

}  // namespace

StoppedStore::~StoppedStore() {
  raft_ = std::unique_ptr<lsm::DB>();
  kv_.reset();
  if (!scratch_.empty()) RemoveTree(PosixFileSystem(), scratch_).IgnoreError();
}

absl::Status StoppedStore::Open() {
  FileSystem& disk = PosixFileSystem();
  TKV_ASSIGN_OR_RETURN(const std::string identity,
                       ReadSmallFile(disk, JoinPath(directory_, "IDENTITY")));
  for (const int stage : {2, 3, kTransactionStage}) {
    for (int format = 1; format <= kDataFormatMax; ++format) {
      if (identity.ends_with(Concat("format ", format, "\nstage ", stage, "\n"))) stage_ = stage;
    }
  }
  if (stage_ == 0) return InvalidArgument(directory_, " is no data directory of stage 2, 3 or 4");
  auto lock = disk.Lock(JoinPath(directory_, "IDENTITY.lock"));
  if (absl::IsUnavailable(lock.status()))
    return FailedPrecondition("a server uses ", directory_, "; stop it first");
  // No store runs in a read-only directory.
  if (!absl::IsPermissionDenied(lock.status())) {
    TKV_ASSIGN_OR_RETURN(lock_, std::move(lock));
  }

  std::error_code error;
  std::string scratch = std::filesystem::temp_directory_path(error) / "tinykv-directory-XXXXXX";
  if (error) return ErrnoStatus("open", "the folder in TMPDIR", error.value());
  if (mkdtemp(scratch.data()) == nullptr) return ErrnoStatus("create", scratch, errno);
  scratch_ = scratch;
  TKV_ASSIGN_OR_RETURN(kv_, OpenEngine("kv"));
  raft_ = OpenEngine("raft");
  TKV_ASSIGN_OR_RETURN(const auto ident,
                       kv_->Get({}, raftstore::kMetaFamily, raftstore::StoreIdentKey()));
  if (!ident || !ident_.ParseFromString(*ident))
    return DataLoss(directory_, " has no identity of a store");
  TKV_ASSIGN_OR_RETURN(const auto states, raftstore::ReadRegionStates(*kv_));
  for (const auto& local : states) {
    if (local.state() != raft_serverpb::Tombstone) regions_.push_back(local.region());
  }
  std::ranges::sort(regions_, {}, &metapb::Region::start_key);
  return absl::OkStatus();
}

absl::StatusOr<raftstore::Engines> StoppedStore::engines() {
  TKV_RETURN_IF_ERROR(raft_.status());
  return raftstore::Engines{**raft_, *kv_};
}

absl::StatusOr<KeyAccess::PageSource> StoppedStore::Scan(const KeySpan& range,
                                                         std::optional<ColumnFamily> family,
                                                         int64_t now_ms) {
  const bool is_encoded = stage_ == kTransactionStage;
  lsm::ReadOptions options = {.lower_bound = is_encoded ? EncodeBytes(range.start) : range.start};
  if (!range.end.empty()) options.upper_bound = is_encoded ? EncodeBytes(range.end) : range.end;
  if (!family) TKV_RETURN_IF_ERROR(FinishTransactions(options));
  auto source = static_cast<lsm::ColumnFamilyId>(family.value_or(ColumnFamily::kWrite));
  if (family && is_encoded) source = kValues;
  auto records = kv_->NewIterator(options, source);
  records->SeekToFirst();
  return KeyAccess::PageSource(
      [this, family, is_encoded, now_ms, records = std::move(records),
       decided = std::string()]() mutable -> absl::StatusOr<std::vector<KeyValue>> {
        std::vector<KeyValue> page;
        for (size_t bytes = 0; records->Valid() && bytes < kPageBytes; records->Next()) {
          std::optional<KeyValue> pair;
          if (!family) {
            TKV_ASSIGN_OR_RETURN(pair, PairOfVersion(*kv_, *records, decided));
          } else {
            const StoredValue stored =
                stage_ >= 3 ? DecodeValue(records->value()) : StoredValue{records->value()};
            const std::optional<RawKey> raw = is_encoded
                                                  ? DecodeRawRecordKey(records->key())
                                                  : RawKey{*family, std::string(records->key())};
            if (raw && raw->column_family == family && !stored.HasExpired(now_ms))
              pair = {raw->key, std::string(stored.value)};
          }
          if (!pair) continue;
          bytes += pair->key.size() + pair->value.size();
          page.push_back(*std::move(pair));
        }
        if (!records->status().ok())
          return WithMessage(records->status(), TextOf(records->status()));
        return page;
      });
}

backup::RecordSource StoppedStore::ReadRawKeys(const backup::Position& start,
                                               const backup::Position& end, int64_t now_ms) {
  const ColumnFamily family = start.family;
  const bool is_encoded = family == backup::kRawRecords;
  lsm::ReadOptions options = {.lower_bound = start.key};
  if (end.family == family) options.upper_bound = end.key;
  auto records =
      kv_->NewIterator(options, is_encoded ? kValues : static_cast<lsm::ColumnFamilyId>(family));
  records->SeekToFirst();
  return [this, family, is_encoded, now_ms,
          records = std::move(records)]() -> absl::StatusOr<std::optional<backup::Record>> {
    std::optional<backup::Record> found;
    for (; !found && records->Valid(); records->Next()) {
      if (is_encoded && !IsRawRecord(records->key())) continue;
      const StoredValue stored =
          stage_ >= 3 ? DecodeValue(records->value()) : StoredValue{records->value()};
      if (stored.HasExpired(now_ms)) continue;
      found = {{family, std::string(records->key())}, std::string(stored.value), stored.expires_ms};
    }
    if (!records->status().ok()) return WithMessage(records->status(), TextOf(records->status()));
    return found;
  };
}

std::string StoppedStore::TextOf(const absl::Status& error) const {
  return absl::StrReplaceAll(std::string(MessageOf(error)), {{scratch_, directory_}});
}

absl::StatusOr<std::unique_ptr<lsm::DB>> StoppedStore::OpenEngine(const std::string& name) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path from = fs::absolute(JoinPath(directory_, name), error);
  const fs::path to = JoinPath(scratch_, name);
  TKV_ASSIGN_OR_RETURN(const auto files, PosixFileSystem().List(from));
  TKV_RETURN_IF_ERROR(PosixFileSystem().CreateDirectories(to));
  for (const std::string& file : files) {
    if (file.ends_with(".sst")) {
      fs::create_symlink(from / file, to / file, error);
    } else if (fs::copy_file(from / file, to / file, error)) {
      fs::permissions(to / file, fs::perms::owner_write, fs::perm_options::add, error);
    }
    if (error) return ErrnoStatus("copy", (from / file).string(), error.value());
  }
  constexpr int kNever = 1'000'000;  // Compactions would only fill the temporary folder.
  lsm::Options options = {.file_system = &PosixFileSystem(),
                          .background = background_.get(),
                          .column_families = name == "kv" ? raftstore::KvColumnFamilies()
                                                          : raftstore::RaftColumnFamilies(),
                          .create_if_missing = false,
                          .l0_compact_tables = kNever,
                          .l0_slowdown_tables = kNever,
                          .l0_stop_tables = kNever};
  if (name == "kv" && stage_ == kTransactionStage)
    options.versioned_column_families = {"default", "write"};
  return lsm::DB::Open(options, to);
}

absl::Status StoppedStore::FinishTransactions(const lsm::ReadOptions& range) {
  const auto is_here = [this](const std::string& key) {
    return std::ranges::any_of(
        regions_, [&](const metapb::Region& region) { return Contains(region, EncodeBytes(key)); });
  };
  const auto locks = kv_->NewIterator(range, kLocks);
  for (locks->SeekToFirst(); locks->Valid(); locks->Next()) {
    TKV_ASSIGN_OR_RETURN(const txn::LockRecord lock, txn::DecodeLock(locks->value()));
    if (lock.is_pessimistic()) continue;  // It never becomes a version.
    std::vector<std::string> asked;
    TKV_ASSIGN_OR_RETURN(const uint64_t commit, CommitOf(*kv_, lock, asked));
    if (commit == 0) {
      if (!std::ranges::all_of(asked, is_here)) ++undecided_;
      continue;
    }
    std::string key(locks->key());
    PutDescending64(&key, commit);
    lsm::WriteBatch batch;
    batch.Put(kWrites, key, txn::Encode(txn::WriteRecord{lock.kind, lock.start, lock.short_value}));
    TKV_RETURN_IF_ERROR(kv_->Write({.sync = false}, batch));
  }
  return locks->status();
}

}  // namespace tinykv::ctl
