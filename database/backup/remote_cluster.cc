#include "database/backup/remote_cluster.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <map>
#include <utility>

#include "clients/ctl/cluster_time.h"
#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_mode.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/grpc_cluster.h"
#include "common/storage/clock_history.h"
#include "common/storage/timestamp.h"
#include "common/storage/txn_records.h"
#include "database/backup/ingester.h"
#include "database/backup/job_hold.h"
#include "database/client/cluster_caller.h"
#include "database/history/backup_marks.h"
#include "database/history/deleted_ranges.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv::ctl::backup {
namespace {

constexpr Duration kHoldInterval = std::chrono::seconds(2);
constexpr int kAddressesMax = 16;
// Stores can be configured for values of 128 MiB.
constexpr uint64_t kMessageBytesMax = 129 << 20;

// The number of pairs in a page follows their size.
constexpr Limit<uint64_t> kPageBytes = {"bytes of a page of a backup", 1 << 20, 2 << 10};
constexpr uint32_t kPagePairsMax = 4096;

// Without ingestion, a step writes this much.
constexpr uint64_t kStepBytes = 256 << 10;

// Page is the result of one scan.
struct Page {
  Records records = {};
  std::optional<Position> next = std::nullopt;  // nullopt at the end of the column family
};

// Makes all calls, some of them at a time. Returns the responses in the same order.
template <typename Request, typename Response>
absl::StatusOr<std::vector<Response>> CallAll(Connection& connection,
                                              Connection::Method<Request, Response> method,
                                              std::vector<Request> requests) {
  constexpr size_t kCallsInFlight = 128;
  std::vector<std::future<absl::StatusOr<Response>>> answers;
  std::vector<Response> responses;
  absl::Status status;
  for (size_t ended = 0; ended < (status.ok() ? requests.size() : answers.size()); ++ended) {
    while (status.ok() && answers.size() < std::min(requests.size(), ended + kCallsInFlight)) {
      std::promise<absl::StatusOr<Response>> promise;
      answers.push_back(promise.get_future());
      Request& request = requests[answers.size() - 1];
      EncodedKeys route = RouteOf(request);
      connection.Start<Request, Response>(
          method, std::move(request),
          [promise = std::move(promise)](absl::StatusOr<Response> response) mutable {
            promise.set_value(std::move(response));
          },
          std::move(route));
    }
    absl::StatusOr<Response> response = answers[ended].get();
    status.Update(RawStatusOf(response));
    if (status.ok()) responses.push_back(*std::move(response));
  }
  TKV_RETURN_IF_ERROR(status);
  return responses;
}

class RemoteCluster final : public ClusterAccess {
 public:
  RemoteCluster(ClientOptions options, std::function<void(const std::string&)> on_note)
      : options_(WithBinding(std::move(options))), on_note_(std::move(on_note)) {
    options_.executor = timers_.get();
  }

  absl::Status Open();

  uint64_t id() const override { return id_; }
  bool has_transactions() const override { return database_ != nullptr; }
  absl::StatusOr<uint64_t> Now() override;
  absl::StatusOr<bool> Keep(uint64_t timestamp) override;
  absl::Status CheckHistory(uint64_t timestamp) override;
  absl::Status AnnounceRestore() override {
    if (!has_transactions()) return absl::OkStatus();
    TKV_ASSIGN_OR_RETURN(const bool has_history, HasVersionsAfter("", 0));
    rangepb::DeletionRequest request;
    if (!has_history) *request.mutable_range() = ranges::RangeOf("", "");
    return AskHistory("/rangepb.History/NoteRestore", request).status();
  }
  absl::Status MarkUnfinishedRestore(bool is_unfinished) override;
  absl::StatusOr<uint64_t> MomentOf(const std::string& text, uint64_t now) override {
    return ReadMoment(options_, *options_.clock, text, now);
  }
  RecordSource Read(Position start, uint64_t timestamp) override {
    return ReadUntil(std::move(start), std::nullopt, timestamp);
  }
  // Does what ReadRawKeys() in the header does.
  RecordSource ReadWithoutHold(Position start, std::optional<Position> end) {
    next_hold_ = Duration::max();
    return ReadUntil(std::move(start), std::move(end), /*timestamp=*/0);
  }
  absl::StatusOr<bool> HasVersionsAfter(const std::string& start, uint64_t timestamp) override;
  absl::Status CheckRawKeys() override { return raw_->GetTtl("any").status(); }
  void Split(const std::vector<std::string>& bounds) override {
    ingester_->Split(bounds).IgnoreError();
  }
  absl::Status Write(const Chunk& chunk) override;

 private:
  absl::StatusOr<rangepb::DeletionResponse> AskHistory(const char* path,
                                                       rangepb::DeletionRequest request = {});
  // Sets or renews the hold without a name (job_hold.h). Returns the same as Keep().
  absl::StatusOr<bool> KeepWeakly(uint64_t timestamp);

  // Reads no page that begins at or after `end`.
  RecordSource ReadUntil(Position start, std::optional<Position> end, uint64_t timestamp);
  // Reads a page with at most `pairs_max` pairs, and adapts this number for the next page.
  absl::StatusOr<Page> ReadPage(const Position& start, uint64_t timestamp, uint32_t& pairs_max);
  absl::StatusOr<Page> ReadVersions(const std::string& start, uint64_t timestamp, uint32_t limit);
  absl::StatusOr<Page> ReadRawKeys(const Position& start, uint32_t limit);
  absl::StatusOr<Page> ReadRawRecords(const std::string& start, uint32_t limit);
  // Sets the expiry of each record, and removes those that no longer exist.
  absl::Status AddExpiries(Records& records);

  absl::Status PutInTransaction(const Records& records);
  absl::Status PutRawKeys(const Records& records);

  const std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "client-timers"});
  ClientOptions options_;
  const std::function<void(const std::string&)> on_note_;
  uint64_t id_ = 0;
  std::unique_ptr<Connection> connection_;
  std::unique_ptr<RawClient> raw_;
  std::unique_ptr<Ingester> ingester_;
  std::unique_ptr<GrpcCluster> cluster_;  // null without transactions
  std::unique_ptr<Database> database_;    // the same
  Duration next_hold_ = {};
  std::map<uint64_t, std::unique_ptr<JobHold>> holds_;  // by timestamp
  bool has_expiries_ = true;
  std::atomic<bool> can_ingest_ = true;
};

absl::Status RemoteCluster::Open() {
  TKV_ASSIGN_OR_RETURN(connection_, Connection::Open(options_));
  auto store = connection_->Call(&Connection::Rpcs::StoreStatus, kvrpcpb::StoreStatusRequest());
  if (absl::IsUnimplemented(store.status())) store = kvrpcpb::StoreStatusResponse();  // stage 1
  TKV_RETURN_IF_ERROR(RawStatusOf(store));
  id_ = store->cluster_id();
  if (store->has_transactions()) {
    TKV_ASSIGN_OR_RETURN(cluster_, GrpcCluster::Open(options_));
    TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), cluster_->Timestamp()).status());
  }
  std::map<uint64_t, std::string> addresses;
  for (const metapb::Store& other : store->stores()) {
    if (!CheckStoreAddress(other.address()).ok()) continue;
    addresses[other.id()] = other.address();
  }
  options_ = ForLongJob(std::move(options_), *store);
  TKV_ASSIGN_OR_RETURN(connection_, Connection::Open(options_));
  TKV_ASSIGN_OR_RETURN(raw_, RawClient::Open(options_));
  TKV_ASSIGN_OR_RETURN(auto routes, ClusterRoutes::Make(options_));
  ingester_ = std::make_unique<Ingester>(options_, std::move(addresses), std::move(routes));
  if (!store->has_transactions()) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(cluster_, GrpcCluster::Open(options_));
  const TransactionOptions limits = {.deadline = options_.deadline, .seed = options_.seed};
  database_ = std::make_unique<Database>(*cluster_, *options_.clock, *timers_, limits);
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> RemoteCluster::Now() {
  if (has_transactions()) return WaitFor(InlineExecutor(), cluster_->Timestamp());
  return static_cast<uint64_t>(options_.clock->UnixMillis()) << kLogicalBits;
}

absl::StatusOr<bool> RemoteCluster::Keep(uint64_t timestamp) {
  if (has_transactions() && !holds_.contains(timestamp)) {
    TKV_ASSIGN_OR_RETURN(holds_[timestamp],
                         JobHold::Take(*database_, options_, {"backup", timestamp, on_note_}));
  }
  return KeepWeakly(timestamp);
}

absl::StatusOr<bool> RemoteCluster::KeepWeakly(uint64_t timestamp) {
  if (!has_transactions()) return true;
  next_hold_ = options_.clock->Now() + kHoldInterval;
  absl::StatusOr<uint64_t> oldest = WaitFor(InlineExecutor(), cluster_->Hold(timestamp));
  // Only an admin may hold versions. Other users must finish before the versions are deleted.
  if (!oldest.ok() && !absl::IsUnavailable(oldest.status())) {
    oldest = WaitFor(InlineExecutor(), database_->OldestTimestamp());
  }
  TKV_RETURN_IF_ERROR(oldest.status());
  return *oldest <= timestamp;
}

absl::Status RemoteCluster::CheckHistory(uint64_t timestamp) {
  const auto listed = AskHistory("/rangepb.History/ListDeletions");
  if (absl::IsUnimplemented(listed.status())) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(listed.status());
  // A replacement may have the id of a lost cluster, and would find no keys at its timestamps.
  TKV_ASSIGN_OR_RETURN(const Timeline timeline, ReadTimeline(options_, *options_.clock, timestamp));
  if (std::cmp_less(timestamp >> kLogicalBits, BeginningMs(timeline.clocks))) {
    return absl::OutOfRangeError(
        Concat("the backup is of ", DateText(timestamp),
               ", when this cluster did not exist yet; choose a new folder, or a later time"));
  }
  return ranges::CheckUnbroken(listed->all(), ranges::RangeOf("", ""), timestamp);
}

absl::Status RemoteCluster::MarkUnfinishedRestore(bool is_unfinished) {
  if (!has_transactions()) {
    TKV_RETURN_IF_ERROR(is_unfinished ? raw_->Put(ranges::kRestoreKey, "", ColumnFamily::kLock)
                                      : raw_->Delete(ranges::kRestoreKey, ColumnFamily::kLock));
  }
  rangepb::BarrierRequest request;
  request.set_name(ranges::kRestoreMark);
  request.set_timestamp(ranges::kMarkOffset);
  request.set_ttl_seconds(INT64_MAX);
  rangepb::BarrierResponse response;
  const char* const path =
      is_unfinished ? "/rangepb.History/SetGCBarrier" : "/rangepb.History/DeleteGCBarrier";
  ranges::ClusterCaller caller(options_);
  absl::Status status = WaitFor(InlineExecutor(), caller.AskScheduler(path, request, response));
  // Named holds need a scheduler, a format level and the role admin, but a restore does not.
  const bool has_no_holds = absl::IsUnimplemented(status) || absl::IsFailedPrecondition(status) ||
                            absl::IsPermissionDenied(status);
  return has_no_holds ? absl::OkStatus() : status;
}

RecordSource RemoteCluster::ReadUntil(Position start, std::optional<Position> end,
                                      uint64_t timestamp) {
  return [this, timestamp, end = std::move(end), page = Page{.next = std::move(start)},
          taken = size_t{0},
          pairs_max = uint32_t{1}]() mutable -> absl::StatusOr<std::optional<Record>> {
    while (taken == page.records.size()) {
      if (!page.next || (end && *page.next >= *end)) return std::nullopt;
      const ColumnFamily family = page.next->family;
      const size_t next_family = static_cast<size_t>(family) + 1;
      TKV_ASSIGN_OR_RETURN(page, ReadPage(*page.next, timestamp, pairs_max));
      taken = 0;
      if (!page.next && has_transactions() && family != kRawRecords)
        page.next = {.family = kRawRecords};
      if (!page.next && !has_transactions() && next_family < kColumnFamilyNames.size()) {
        page.next = {.family = static_cast<ColumnFamily>(next_family)};
      }
    }
    return std::move(page.records[taken++]);
  };
}

absl::StatusOr<bool> RemoteCluster::HasVersionsAfter(const std::string& start, uint64_t timestamp) {
  for (std::string next = EncodeBytes(start);;) {
    TKV_ASSIGN_OR_RETURN(const auto page,
                         raw_->Records().Scan(next, kPagePairsMax, ColumnFamily::kWrite));
    if (page.empty()) return false;
    for (const KeyValue& pair : page) {
      TKV_ASSIGN_OR_RETURN(const txn::VersionKey version, txn::DecodeVersionKey(pair.key));
      if (version.timestamp > timestamp) return true;
    }
    next = page.back().key + '\0';
  }
}

absl::Status RemoteCluster::Write(const Chunk& chunk) {
  if (can_ingest_) {
    absl::Status status = ingester_->Ingest(chunk);
    if (!absl::IsUnimplemented(status)) return status;
    if (can_ingest_.exchange(false)) {
      on_note_(Concat("the cluster cannot ingest tables (", MessageOf(status),
                      "), so the restore uses ordinary writes, which are slower"));
    }
  }
  TKV_ASSIGN_OR_RETURN(RecordSource records, DecodeChunk(chunk, "a chunk"));
  for (BatchSource steps = InBatches(std::move(records), kStepBytes);;) {
    TKV_ASSIGN_OR_RETURN(const Records step, steps());
    if (step.empty()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(has_transactions() && chunk.family() != kRawRecords ? PutInTransaction(step)
                                                                            : PutRawKeys(step));
  }
}

absl::StatusOr<rangepb::DeletionResponse> RemoteCluster::AskHistory(
    const char* path, rangepb::DeletionRequest request) {
  if (!has_transactions()) return Unimplemented("raw keys have no history");
  ranges::ClusterCaller caller(options_);
  rangepb::DeletionResponse response;
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), caller.AskScheduler(path, request, response)));
  return response;
}

absl::StatusOr<Page> RemoteCluster::ReadPage(const Position& start, uint64_t timestamp,
                                             uint32_t& pairs_max) {
  // If the hold is refused, the previous one counts. The stores refuse the scan if it has ended.
  if (options_.clock->Now() >= next_hold_) {
    absl::Status held = KeepWeakly(timestamp).status();
    if (absl::IsUnavailable(held)) return held;  // The deadline has passed.
  }
  const auto read = [&] {
    if (start.family == kRawRecords) return ReadRawRecords(start.key, pairs_max);
    return has_transactions() ? ReadVersions(start.key, timestamp, pairs_max)
                              : ReadRawKeys(start, pairs_max);
  };
  absl::StatusOr<Page> page = read();
  if (MayBeTooLarge(page.status()) && std::exchange(pairs_max, 1) > 1) page = read();
  TKV_RETURN_IF_ERROR(page.status());
  uint64_t bytes = 1;
  for (const Record& record : page->records) bytes += record.bytes();
  const uint64_t fitting = kPageBytes * page->records.size() / bytes;
  pairs_max = std::clamp<uint64_t>(fitting, 1, std::min(4 * pairs_max, kPagePairsMax));
  return page;
}

absl::StatusOr<Page> RemoteCluster::ReadVersions(const std::string& start, uint64_t timestamp,
                                                 uint32_t limit) {
  // Snapshot::Scan() would read on until it has `limit` pairs, whatever their size is.
  kvrpcpb::ScanRequest request;
  request.set_start_key(start);
  request.set_limit(limit);
  request.set_version(timestamp);
  TKV_ASSIGN_OR_RETURN(kvrpcpb::ScanResponse response,
                       WaitFor(InlineExecutor(), cluster_->Call(tinykv::KeySpan(start), request)));
  Page page;
  page.records.reserve(response.pairs_size());
  std::string last_key;
  uint64_t awaited_bytes = 0;
  for (kvrpcpb::KvPair& pair : *response.mutable_pairs()) {
    if (!pair.has_error()) {
      last_key = pair.key();
      page.records.push_back(
          {{.key = std::move(*pair.mutable_key())}, std::move(*pair.mutable_value())});
      continue;
    }
    if (!pair.error().has_locked()) return StatusOf(pair.error());
    last_key = pair.error().locked().key();
    // Get() waits for the transaction, or removes its lock.
    TKV_ASSIGN_OR_RETURN(auto value,
                         blocking::Snapshot(database_->ReadAt(timestamp)).Get(last_key));
    if (!value) continue;
    awaited_bytes += value->size();
    page.records.push_back({{.key = last_key}, *std::move(value)});
    if (awaited_bytes > kPageBytes) break;
  }
  if (!response.pairs().empty()) page.next = Position{.key = last_key}.Next();
  return page;
}

absl::StatusOr<Page> RemoteCluster::ReadRawKeys(const Position& start, uint32_t limit) {
  TKV_ASSIGN_OR_RETURN(auto pairs, raw_->Scan(start.key, limit, start.family));
  Page page;
  if (pairs.empty()) return page;
  for (KeyValue& pair : pairs) {
    page.records.push_back({{start.family, std::move(pair.key)}, std::move(pair.value)});
  }
  page.next = page.records.back().position.Next();
  const Position mark = {ColumnFamily::kLock, ranges::kRestoreKey};
  std::erase_if(page.records, [&](const Record& record) { return record.position == mark; });
  if (has_expiries_) TKV_RETURN_IF_ERROR(AddExpiries(page.records));
  return page;
}

absl::StatusOr<Page> RemoteCluster::ReadRawRecords(const std::string& start, uint32_t limit) {
  kvrpcpb::RawScanRequest request;
  request.set_start_key(start);
  request.set_limit(limit);
  request.set_cf(kRawRecordsName);
  const auto response = connection_->Call(&Connection::Rpcs::RawScan, std::move(request));
  Page page;
  // A student's store does not know the name. It keeps the format level too low for raw keys.
  if (response.ok() && response->refusal() == kvrpcpb::BadRequest) return page;
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  for (const kvrpcpb::KvPair& pair : response->kvs()) {
    const StoredValue stored = DecodeValue(pair.value());
    page.records.push_back(
        {{kRawRecords, pair.key()}, std::string(stored.value), stored.expires_ms});
  }
  if (!page.records.empty()) page.next = page.records.back().position.Next();
  if (!response->next_key().empty()) page.next = {kRawRecords, response->next_key()};
  return page;
}

absl::Status RemoteCluster::AddExpiries(Records& records) {
  std::vector<kvextpb::RawGetKeyTTLRequest> requests(records.size());
  for (size_t i = 0; i < records.size(); ++i) {
    requests[i].set_key(records[i].position.key);
    requests[i].set_cf(std::string(NameOf(records[i].position.family)));
  }
  const auto responses =
      CallAll(*connection_, &Connection::Rpcs::RawGetKeyTTL, std::move(requests));
  has_expiries_ = !absl::IsUnimplemented(responses.status());  // Keys expire from stage 3 on.
  if (!has_expiries_) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(responses.status());
  const int64_t now_ms = options_.clock->UnixMillis();
  for (size_t i = 0; i < records.size(); ++i) {
    const auto seconds = static_cast<int64_t>((*responses)[i].ttl());
    records[i].expires_ms = seconds == 0 ? 0 : now_ms + seconds * 1000;
    records[i].is_deletion = (*responses)[i].not_found();
  }
  std::erase_if(records, [](const Record& record) { return record.is_deletion; });
  return absl::OkStatus();
}

absl::Status RemoteCluster::PutInTransaction(const Records& records) {
  const auto body = [&](blocking::Transaction& txn) {
    for (const Record& record : records) txn.Put(record.position.key, record.value);
    return absl::OkStatus();
  };
  return blocking::Run(*database_, body).status();
}

absl::Status RemoteCluster::PutRawKeys(const Records& records) {
  std::vector<kvrpcpb::RawPutRequest> lasting;
  std::vector<kvextpb::RawPutWithTTLRequest> expiring;
  const int64_t now_ms = options_.clock->UnixMillis();
  for (const Record& record : records) {
    const Position& at = record.position;
    const RawKey raw = has_transactions() ? *DecodeRawRecordKey(at.key) : RawKey{at.family, at.key};
    const auto fill = [&](auto& request) {
      if (has_transactions()) request.mutable_context()->set_raw_mode(kvrpcpb::RawEncodedBounds);
      request.set_key(raw.key);
      request.set_value(record.value);
      request.set_cf(std::string(NameOf(raw.column_family)));
    };
    if (record.expires_ms == 0) {
      fill(lasting.emplace_back());
    } else if (record.expires_ms > now_ms) {
      fill(expiring.emplace_back());
      expiring.back().set_ttl((record.expires_ms - now_ms + 999) / 1000);
    }
  }
  TKV_RETURN_IF_ERROR(
      CallAll(*connection_, &Connection::Rpcs::RawPut, std::move(lasting)).status());
  return CallAll(*connection_, &Connection::Rpcs::RawPutWithTTL, std::move(expiring)).status();
}

}  // namespace

ClientOptions ForLongJob(ClientOptions options, const kvrpcpb::StoreStatusResponse& store) {
  options.message_bytes_max = kMessageBytesMax;
  for (const metapb::Store& other : store.stores()) {
    const bool has_place = std::ranges::count(options.address, ',') + 1 < kAddressesMax;
    const bool is_new = Concat(',', options.address, ',').find(Concat(',', other.address(), ',')) ==
                        std::string::npos;
    if (has_place && is_new && CheckStoreAddress(other.address()).ok()) {
      options.address += Concat(',', other.address());
    }
  }
  return options;
}

absl::StatusOr<std::unique_ptr<ClusterAccess>> OpenCluster(
    const ClientOptions& options, std::function<void(const std::string&)> on_note) {
  auto cluster = std::make_unique<RemoteCluster>(options, std::move(on_note));
  TKV_RETURN_IF_ERROR(cluster->Open());
  return cluster;
}

absl::StatusOr<RecordSource> ReadRawKeys(const ClientOptions& options, const Position& start,
                                         const std::optional<Position>& end) {
  auto cluster = std::make_unique<RemoteCluster>(options, [](const std::string&) {});
  TKV_RETURN_IF_ERROR(cluster->Open());
  RecordSource records = cluster->ReadWithoutHold(start, end);
  return
      [cluster = std::move(cluster), records = std::move(records)]() mutable { return records(); };
}

}  // namespace tinykv::ctl::backup
