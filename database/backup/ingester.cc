#include "database/backup/ingester.h"

#include <algorithm>
#include <future>
#include <ranges>
#include <span>

#include "common/base/status.h"
#include "common/client/attempt.h"
#include "common/client/client_channel.h"
#include "common/client/region_change.h"
#include "common/client/scheduler_connection.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/storage/region_error.h"

namespace tinykv::ctl::backup {
namespace {

// Splitting and scattering only save time, so they give up early.
constexpr Duration kPreparationWait = std::chrono::seconds(5);

// Unlike other kinds, the aim of a scan always names its region.
Aim AimAt(const std::string& bound) { return {.kind = Aim::Kind::kScan, .key = bound}; }

bool IsBusy(const absl::Status& error) {
  const auto region_error = RegionErrorOf(error);
  return region_error && region_error->has_server_is_busy();
}

}  // namespace

absl::Status Ingester::Split(const std::vector<std::string>& bounds) {
  // In this order, the same region is split each time, and it already has a leader.
  std::vector<metapb::Region> regions;
  for (const std::string& bound : std::views::reverse(bounds)) {
    TKV_ASSIGN_OR_RETURN(regions.emplace_back(), SplitAt(bound));
  }
  return regions.empty() ? absl::OkStatus() : Scatter(regions);
}

absl::Status Ingester::Ingest(const Chunk& chunk) {
  const absl::StatusOr<bool> is_ingested = Offer(chunk);
  if (!absl::IsResourceExhausted(is_ingested.status())) TKV_RETURN_IF_ERROR(is_ingested.status());
  return is_ingested.value_or(false) ? absl::OkStatus() : IngestInParts(chunk);
}

absl::StatusOr<Place> Ingester::Locate(const std::string& bound) {
  std::optional<Place> place = routes_->Find(AimAt(bound));
  if (!place) {
    TKV_RETURN_IF_ERROR(ReadRegions(bound));
    place = routes_->Find(AimAt(bound));
  }
  if (!place) return Unavailable("the region of key ", Quote(bound), " is changing");
  if (place->region == nullptr) return Unimplemented("the store has no regions");
  return *std::move(place);
}

absl::Status Ingester::ReadRegions(const std::string& bound) {
  std::promise<absl::Status> promise;
  std::future<absl::Status> answer = promise.get_future();
  reader_.Read(
      AimAt(bound), std::min(kPreparationWait, 2 * AttemptTimeout(options_)),
      [promise = std::move(promise)](const StoreRoute&, const absl::Status& status) mutable {
        promise.set_value(status);
      });
  const absl::Status status = answer.get();
  return absl::IsDeadlineExceeded(status) ? Unavailable(MessageOf(status)) : status;
}

absl::Status Ingester::Pause(RetrySchedule& schedule, const absl::Status& error, Haste haste) {
  const std::optional<Duration> pause = IsDiskFull(error)
                                            ? schedule.PauseAfter(error, options_.clock->Now())
                                            : schedule.NextPause(options_.clock->Now(), haste);
  if (!pause) return error;
  std::promise<void> promise;
  const std::future<void> over = promise.get_future();
  options_.executor->PostAfter(*pause,
                               [promise = std::move(promise)]() mutable { promise.set_value(); });
  over.wait();
  return absl::OkStatus();
}

RetrySchedule Ingester::NewSchedule(Duration deadline) const {
  const ClientOptions limits = {.deadline = deadline,
                                .backoff_max = std::chrono::milliseconds(250)};
  return RetrySchedule(limits, options_.seed, options_.clock->Now());
}

absl::StatusOr<metapb::Region> Ingester::SplitAt(const std::string& bound) {
  for (RetrySchedule schedule = NewSchedule(kPreparationWait);;) {
    ReadRegions(bound).IgnoreError();  // The last split has changed the epoch.
    const absl::StatusOr<Place> place = Locate(bound);
    absl::Status status = place.status();
    if (place.ok()) {
      const metapb::Region& region = place->region->region;
      if (region.start_key() == bound) return region;
      kvrpcpb::ChangeRegionRequest request;
      request.mutable_context()->set_region_id(region.id());
      *request.mutable_context()->mutable_region_epoch() = region.region_epoch();
      request.set_split_at(bound);
      status = ChangeRegion(options_, std::move(request));
    }
    if (absl::IsUnimplemented(status) || absl::IsPermissionDenied(status)) return status;
    // After a success, the next round reads the new region. A follower may learn of it late.
    if (status.ok()) status = Unavailable("the split is not visible yet");
    TKV_RETURN_IF_ERROR(Pause(schedule, status, Haste::kAfterPause));
  }
}

absl::Status Ingester::Scatter(const std::vector<metapb::Region>& regions) {
  using Rpcs = SchedulerConnection::Rpcs;
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(options_));
  schedulerpb::GetAllStoresRequest question;
  question.set_exclude_tombstone_stores(true);
  TKV_ASSIGN_OR_RETURN(const auto all,
                       WaitFor(InlineExecutor(), scheduler->Call(&Rpcs::GetAllStores, question)));
  for (const metapb::Region& region : regions) {
    if (region.peers_size() >= all.stores_size()) continue;
    schedulerpb::ScatterRegionRequest request;
    request.set_region_id(region.id());
    for (RetrySchedule schedule = NewSchedule(kPreparationWait);;) {
      TKV_ASSIGN_OR_RETURN(
          const auto response,
          WaitFor(InlineExecutor(), scheduler->Call(&Rpcs::ScatterRegion, request)));
      if (response.header().error().type() != schedulerpb::REGION_NOT_FOUND) break;
      TKV_RETURN_IF_ERROR(Pause(schedule, StatusOfHeader(response.header()), Haste::kAfterPause));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Ingester::Offer(const Chunk& chunk) {
  const std::string first = chunk.encoding.BoundAt({chunk.family(), chunk.first_key});
  const std::string last = chunk.encoding.BoundAt({chunk.family(), chunk.last_key});
  carepb::IngestRequest request;
  RetrySchedule schedule(options_, options_.seed, options_.clock->Now());
  absl::StatusOr<Place> place = Locate(first);
  while (true) {
    absl::Status error = place.status();
    ClusterRoutes::Step step;
    if (place.ok()) {
      if (!place->Contains(last)) return false;
      for (size_t i = request.tables_size(); i < chunk.tables.size(); ++i) {
        auto& table = *request.add_tables();
        table.set_cf(std::string(NameOf(chunk.tables[i].family)));
        table.set_data(chunk.tables[i].bytes);
      }
      *request.mutable_context() = place->ContextFor(AimAt(first), {});
      request.mutable_context()->set_cluster_id(routes_->cluster().id());
      error = Attempt(*place, request, schedule.Remaining(options_.clock->Now()));
      if (error.ok()) return true;
      if (absl::IsUnavailable(error) && !IsBusy(error)) {
        step = routes_->After(AimAt(first), *place, error).value_or(step);
      }
    }
    // The format level is too low.
    if (absl::IsFailedPrecondition(error)) return Unimplemented(MessageOf(error));
    TKV_RETURN_IF_ERROR(absl::IsUnavailable(error) ? Pause(schedule, error, step.haste) : error);
    place = step.place ? *std::move(step.place) : Locate(first);
  }
}

absl::Status Ingester::Attempt(const Place& place, const carepb::IngestRequest& request,
                               Duration remaining) {
  const std::string& address = place.store->address;
  std::shared_ptr<carepb::Care::Stub> stub;
  {
    MutexLock lock(mutex_);
    auto& known = stubs_[address];
    if (known == nullptr) known = carepb::Care::NewStub(MakeClientChannel(address, options_));
    stub = known;
  }
  const Duration timeout = std::clamp(remaining, Duration::zero(), 2 * AttemptTimeout(options_));
  grpc::ClientContext context;
  SetDeadline(context, timeout);
  carepb::IngestResponse response;
  const grpc::Status sent = stub->Ingest(&context, request, &response);
  // In a cluster with one region, the routes follow a leader only by its address.
  const errorpb::NotLeader& named = response.region_error().not_leader();
  if (const auto leader = addresses_.find(named.leader().store_id());
      leader != addresses_.end() && named.leader_address().empty()) {
    response.mutable_region_error()->mutable_not_leader()->set_leader_address(leader->second);
  }
  absl::Status status =
      StatusOfAttempt({.address = address, .timeout = timeout}, sent,
                      response.has_region_error() ? &response.region_error() : nullptr);
  if (status.ok()) routes_->Confirm(place);
  if (absl::IsUnimplemented(status)) return Unimplemented(address, " cannot ingest tables");
  return status;
}

absl::Status Ingester::IngestInParts(const Chunk& chunk) {
  TKV_ASSIGN_OR_RETURN(const Records records, RecordsOf(chunk, "a chunk"));
  const auto bound_of = [&](const Record& record) {
    return chunk.encoding.BoundAt(record.position);
  };
  // Each failed attempt halves the part, so the loop ends. A single record belongs to one region.
  size_t records_max = records.size();
  for (std::span<const Record> rest = records; !rest.empty();) {
    std::span<const Record> part = rest.first(std::min(records_max, rest.size()));
    if (const auto place = Locate(bound_of(part.front())); place.ok()) {
      const auto end = std::ranges::partition_point(
          part, [&](const Record& record) { return place->Contains(bound_of(record)); });
      part = part.first(end - part.begin());
    }
    TKV_ASSIGN_OR_RETURN(const Chunk encoded, EncodeChunk(part, chunk.encoding));
    const absl::StatusOr<bool> is_ingested = Offer(encoded);
    if (is_ingested.value_or(false)) {
      rest = rest.subspan(part.size());
      continue;
    }
    if (!absl::IsResourceExhausted(is_ingested.status()) || part.size() == 1) {
      TKV_RETURN_IF_ERROR(is_ingested.status());
    }
    records_max = (part.size() + 1) / 2;
  }
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::backup
