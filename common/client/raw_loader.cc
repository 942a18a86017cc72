#include "common/client/raw_loader.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_mode.h"
#include "common/client/raw_status.h"
#include "common/env/burst.h"

namespace tinykv {

RawLoader::RawLoader(RawClient& client, RawLoaderOptions options)
    : client_(client), options_(std::move(options)) {}

RawLoader::~RawLoader() {
  MutexLock lock(mutex_);
  while (!keys_in_flight_.empty()) answered_.Wait(mutex_);
}

absl::Status RawLoader::Put(std::string_view key, std::string_view value) {
  Burst::End();
  const std::string kept(key);
  TKV_RETURN_IF_ERROR(EnterWindow(kept, key.size() + value.size()));
  Send(kept, value);
  ReportProgress();
  return absl::OkStatus();
}

absl::Status RawLoader::Finish() {
  for (bool is_over = false; !is_over;) {
    {
      MutexLock lock(mutex_);
      if (!keys_in_flight_.empty()) answered_.Wait(mutex_);
      is_over = keys_in_flight_.empty();
    }
    ReportProgress();  // also if the last put was answered before this call
  }
  MutexLock lock(mutex_);
  return error_;
}

uint64_t RawLoader::acknowledged() const {
  MutexLock lock(mutex_);
  return acknowledged_;
}

void RawLoader::Send(const std::string& key, std::string_view value) {
  // Until a put has succeeded, a store may ask for another mode. So read the mode after the count.
  const bool is_settled = acknowledged() > 0;
  const auto mode = static_cast<kvrpcpb::RawMode>(client_.mode_.load());
  std::optional<std::string> again;
  if (!is_settled && mode == kvrpcpb::RawPlainBounds) again = value;
  kvrpcpb::RawPutRequest request;
  request.mutable_context()->set_raw_mode(mode);
  request.set_key(key);
  request.set_value(std::string(value));
  request.set_cf(std::string(NameOf(options_.column_family)));
  EncodedKeys route = RouteOf(request);
  client_.connection_->Start<kvrpcpb::RawPutRequest, kvrpcpb::RawPutResponse>(
      &Connection::Rpcs::RawPut, std::move(request),
      [this, key, again = std::move(again),
       bytes = key.size() + value.size()](const absl::StatusOr<kvrpcpb::RawPutResponse>& response) {
        const absl::Status status = RawWriteStatusOf(response);
        if (!again || !AsksForEncodedBounds(status)) return LeaveWindow(key, bytes, status);
        client_.mode_ = kvrpcpb::RawEncodedBounds;
        Send(key, *again);
      },
      std::move(route));
}

bool RawLoader::HasRoom(const std::string& key, uint64_t bytes) const {
  if (keys_in_flight_.empty()) return true;
  return keys_in_flight_.size() < options_.puts_max &&
         bytes_in_flight_ + bytes <= options_.puts_bytes_max && !keys_in_flight_.contains(key);
}

absl::Status RawLoader::EnterWindow(const std::string& key, uint64_t bytes) {
  MutexLock lock(mutex_);
  while (error_.ok() && !HasRoom(key, bytes)) answered_.Wait(mutex_);
  TKV_RETURN_IF_ERROR(error_);
  keys_in_flight_.insert(key);
  bytes_in_flight_ += bytes;
  return absl::OkStatus();
}

void RawLoader::LeaveWindow(const std::string& key, uint64_t bytes, const absl::Status& status) {
  MutexLock lock(mutex_);
  keys_in_flight_.erase(key);
  bytes_in_flight_ -= bytes;
  if (status.ok()) {
    ++acknowledged_;
  } else if (error_.ok()) {
    error_ = Annotate(status, Concat("put of ", Quote(key)));
  }
  // Notify under the lock, because ~RawLoader() may destroy `answered_` once it has the lock.
  answered_.NotifyAll();
}

void RawLoader::ReportProgress() const {
  if (options_.on_progress) options_.on_progress(acknowledged());
}

}  // namespace tinykv
