#include "database/txn/large_data/direct_scan.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/coding.h"
#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/extras/committed.h"
#include "stage4-txn/txn/scan.h"

namespace tinykv::txn {
namespace {

constexpr size_t kPackedBytesReservedMax = 256 << 10;

std::string ResumeKeyAfter(const std::string& key, const kvrpcpb::ScanRequest& request) {
  return request.reverse() ? key : key + '\0';
}

// PageReader reads the pairs of one response, and ignores locks.
//
// Thread-safety: none.
class PageReader {
 public:
  PageReader(StorageReader& reader, const kvrpcpb::ScanRequest& request)
      : reader_(reader),
        request_(request),
        at_(reader.NewIterator(ColumnFamily::kWrite,
                               BoundsOf({request.start_key(), request.end_key()}))) {}

  absl::StatusOr<kvrpcpb::ScanResponse> Read(absl::FunctionRef<bool(size_t)> is_full) && {
    request_.reverse() ? at_->SeekToLast() : at_->SeekToFirst();
    while (at_->Valid()) {
      TKV_RETURN_IF_ERROR(ReadKey());
      if (pairs_ == request_.limit() || is_full(bytes_)) {
        page_.set_resume_key(ResumeKeyAfter(key_, request_));
        return std::move(page_);
      }
      request_.reverse() ? at_->SeekForPrev(encoded_key_) : SkipOlderRecords();
    }
    TKV_RETURN_IF_ERROR(at_->status());
    return std::move(page_);
  }

 private:
  // Adds the pair of the key at the iterator, if that key has a value.
  absl::Status ReadKey() {
    const std::string_view stored = at_->key();
    std::string_view rest = stored;
    uint64_t timestamp = 0;
    if (!GetEncodedBytes(&rest, &key_) || !GetDescending64(&rest, &timestamp) || !rest.empty()) {
      return DecodeVersionKey(stored).status();
    }
    encoded_key_.assign(stored.substr(0, stored.size() - sizeof(timestamp)));
    if (request_.reverse()) {
      at_->Seek(Encode(VersionKey{key_, request_.version()}));
    } else if (timestamp > request_.version()) {
      SkipTo(*at_, {key_, request_.version()});
    }
    for (; IsAtKey(); at_->Next()) {
      const absl::StatusOr<WriteView> write = ViewWrite(at_->value());
      if (!write.ok()) return Annotate(write.status(), Concat("key ", Quote(key_)));
      if (write->kind == RecordKind::kPut) return AddPut(*write);
      if (write->kind == RecordKind::kDelete) return absl::OkStatus();
    }
    return at_->status();
  }

  bool IsAtKey() const { return at_->Valid() && at_->key().starts_with(encoded_key_); }

  void SkipOlderRecords() {
    if (IsAtKey()) at_->Next();
    if (IsAtKey()) SkipTo(*at_, {key_ + '\0', kAfterAllCommits});
  }

  absl::Status AddPut(const WriteView& put) {
    TKV_RETURN_IF_ERROR(CheckReadSize(bytes_));
    if (request_.key_only()) {
      Add(std::string_view());
    } else if (put.short_value) {
      Add(*put.short_value);
    } else {
      TKV_ASSIGN_OR_RETURN(std::string value, ValueOf(reader_, key_, {.start = put.start}));
      Add(std::move(value));
    }
    return absl::OkStatus();
  }

  template <typename Value>
  void Add(Value&& value) {
    ++pairs_;
    bytes_ += sizeof(kvrpcpb::KvPair) + key_.size() + value.size();
    // Without partial_ok, a client looks for its last key in `pairs`.
    if (request_.accepts_packed() && request_.partial_ok()) {
      std::string* const packed = page_.mutable_packed_pairs();
      if (pairs_ == 1)
        packed->reserve(std::min(bytes_ * request_.limit(), kPackedBytesReservedMax));
      PutLengthPrefixed(packed, key_);
      PutLengthPrefixed(packed, value);
      return;
    }
    kvrpcpb::KvPair& pair = *page_.add_pairs();
    pair.set_key(key_);
    if (!value.empty()) *pair.mutable_value() = std::forward<Value>(value);
  }

  StorageReader& reader_;
  const kvrpcpb::ScanRequest& request_;
  const std::unique_ptr<StorageIterator> at_;
  std::string key_;
  std::string encoded_key_;  // All records of key_ begin with this, and no other record does.
  kvrpcpb::ScanResponse page_;
  uint32_t pairs_ = 0;
  size_t bytes_ = 0;
};

// Returns the result of Scan() for `part`, which ends at `resume_key` unless that is empty.
absl::StatusOr<kvrpcpb::ScanResponse> ScanWithLocks(StorageReader& reader,
                                                    const kvrpcpb::ScanRequest& part,
                                                    std::string resume_key) {
  TKV_ASSIGN_OR_RETURN(kvrpcpb::ScanResponse page, Scan(reader, part));
  if (std::cmp_equal(page.pairs_size(), part.limit())) {
    const kvrpcpb::KvPair& last = *page.pairs().rbegin();
    resume_key = ResumeKeyAfter(last.has_error() ? last.error().locked().key() : last.key(), part);
  }
  page.set_resume_key(std::move(resume_key));
  if (part.key_only()) {
    for (kvrpcpb::KvPair& pair : *page.mutable_pairs()) pair.clear_value();
  }
  return page;
}

}  // namespace

absl::StatusOr<kvrpcpb::ScanResponse> ScanDirectly(StorageReader& reader,
                                                   const kvrpcpb::ScanRequest& request,
                                                   absl::FunctionRef<bool(size_t)> is_full) {
  if (request.limit() == 0) return kvrpcpb::ScanResponse();
  KeyRange passed = {.start = request.start_key(), .end = request.end_key()};
  std::string resume_key;
  {
    TKV_ASSIGN_OR_RETURN(kvrpcpb::ScanResponse page, PageReader(reader, request).Read(is_full));
    resume_key = page.resume_key();
    if (!resume_key.empty()) (request.reverse() ? passed.start : passed.end) = resume_key;
    const auto blocks = [&](const LockedKey& met) { return BlocksRead(met, request.version()); };
    TKV_ASSIGN_OR_RETURN(const auto locks,
                         MvccReader(reader).GetLocks(passed, {.limit = 1}, blocks));
    if (locks.empty()) return page;
  }
  kvrpcpb::ScanRequest part = request;
  part.set_start_key(std::move(passed.start));
  part.set_end_key(std::move(passed.end));
  return ScanWithLocks(reader, part, std::move(resume_key));
}

asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> KvScanDirectly(
    TxnHandlers& handlers, const kvrpcpb::ScanRequest& request) {
  KeyRange keys = {.start = request.start_key(), .end = request.end_key()};
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await handlers.ReaderAt(request.context(), std::move(keys), request.version()));
  // A reverse scan may start at the end of the region.
  if (!request.reverse()) TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  const size_t bytes_max = ReadBudget::kPageBytes;
  co_return ScanDirectly(*reader, request, [&](size_t bytes) {
    return request.partial_ok() && (bytes >= bytes_max || ReadBudget::IsHalfSpent());
  });
}

}  // namespace tinykv::txn
