// One client sends all raw calls of both protocols, each only once, and compares their answers with
// a RawMap. After a write with an unknown outcome, it writes a new generation of keys. It still
// reads the older ones. A second client writes its own keys again just after they have expired,
// while a store may be about to delete them.
#include <algorithm>
#include <chrono>
#include <set>

#include "common/client/attempt.h"
#include "database/tikv/raw_port_mark.h"
#include "graders/task/values.h"
#include "proto/tikvpb.pb.h"
#include "tests/simulation/clients/raw_map.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/tikv_regions.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

uint64_t Crc64Xz(std::string_view bytes) {
  uint64_t crc = UINT64_MAX;
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0xc96c5795d7870f42 : 0);
  }
  return ~crc;
}

// Returns the pairs of a response whose keys `belongs` accepts.
std::vector<KeyValue> PairsIn(const tikvpb::RawPairsResponse& response,
                              absl::FunctionRef<bool(const std::string&)> belongs) {
  std::vector<KeyValue> pairs;
  for (const kvrpcpb::KvPair& pair : response.pairs()) {
    if (belongs(pair.key())) pairs.push_back({pair.key(), pair.value()});
  }
  return pairs;
}

// RawCall is one random call. All its keys are in one region.
class RawCall {
 public:
  // REQUIRES: `keys` are sorted, and the first one is in the region of `route`.
  RawCall(Random& random, RawMap& map, TikvRegions& regions, TikvRegions::Route route,
          std::vector<std::string> keys)
      : random_(random),
        map_(map),
        regions_(regions),
        route_(std::move(route)),
        keys_(std::move(keys)) {
    std::erase_if(keys_, [&](const auto& key) { return !route_.end.empty() && key >= route_.end; });
    if (random.OneIn(3)) family_ = static_cast<ColumnFamily>(random.Uniform(3));
    map.Begin();
  }

  absl::Status Write() {
    constexpr std::array kWrites = {&RawCall::Put,  &RawCall::Put,      &RawCall::BatchPut,
                                    &RawCall::Swap, &RawCall::BatchPut, &RawCall::Delete};
    return (this->*kWrites[random_.Uniform(kWrites.size())])();
  }

  // Writes a value that lives for one second.
  absl::Status PutBriefly() {
    family_ = ColumnFamily::kDefault;
    is_brief_ = true;
    return random_.OneIn(4) ? Swap() : Put();
  }
  absl::Status GetBrief() {
    family_ = ColumnFamily::kDefault;
    return Get();
  }

  // A scan may go on until `end`.
  absl::Status Read(const std::string& end) {
    enum Method { kGet, kGetTtl, kBatchGet, kChecksum, kBatchScan, kScan };
    const Method method = grading::DrawWeighted<Method>(
        random_,
        {{kGet, 1}, {kGetTtl, 1}, {kBatchGet, 1}, {kChecksum, 1}, {kBatchScan, 1}, {kScan, 2}});
    if (method == kGet) return Get();
    if (method == kGetTtl) return GetTtl();
    if (method == kBatchGet) return BatchGet();
    if (method == kChecksum) return Checksum(end);
    return method == kBatchScan ? BatchScan(end) : Scan(end);
  }

 private:
  RawSpan FirstKey() const { return {family_, keys_.front()}; }
  RawSpan AllKeys() const { return {family_, keys_.front(), keys_.back() + '\0'}; }
  uint64_t AnyLimit() { return grading::Draw(random_, {.high = UINT32_MAX, .usual = 5}); }
  std::string AnyValue() {
    return grading::DrawBytes(random_,
                              grading::Draw(random_, {.high = 300, .usual = 12, .rare = 8}));
  }
  uint64_t AnyTtl() {
    if (is_brief_) return 1;
    return random_.OneIn(2) ? 0 : grading::Draw(random_, {.low = 1, .high = 1U << 31, .usual = 2});
  }

  // `ours` is the name of the same call in our protocol, or null.
  template <typename Response, typename Request>
  absl::StatusOr<Response> Send(const char* name, const char* ours, Request request) {
    if constexpr (requires { request.cf(); }) {
      if (family_ != ColumnFamily::kDefault || random_.OneIn(2))
        request.set_cf(std::string(NameOf(family_)));
    }
    const bool is_ours = ours != nullptr && random_.OneIn(2);
    metapb::RegionEpoch& epoch = *route_.context.mutable_region_epoch();
    is_ours ? route_.context.set_raw_mode(kvrpcpb::RawEncodedBounds)
            : epoch.set_conf_ver(epoch.conf_ver() | kRawPortMark);
    auto response = regions_.Send<Response>(
        route_, is_ours ? Concat("/tinykvpb.TinyKv/", ours) : name, std::move(request));
    if constexpr (requires { response->error(); }) {
      if (response.ok() && !response->error().empty()) return Unavailable(response->error());
    }
    return response;
  }

  // An error that promises that nothing was written must be true.
  template <typename Response, typename Request>
  absl::StatusOr<Response> SendWrite(const char* name, const char* ours, const Request& request) {
    map_.Doubt(AllKeys());
    auto response = Send<Response>(name, ours, request);
    const bool is_atomic = !std::is_same_v<Request, tikvpb::RawDeleteRangeRequest>;
    if (response.ok() || (is_atomic && !MayHaveArrived(response.status()))) map_.Trust();
    return response;
  }

  absl::Status Put() {
    kvextpb::RawPutWithTTLRequest request;
    request.set_key(keys_.front());
    request.set_value(AnyValue());
    request.set_ttl(AnyTtl());
    const char* const ours = request.ttl() == 0 ? "RawPut" : "RawPutWithTTL";
    TKV_RETURN_IF_ERROR(SendWrite<kvrpcpb::RawPutResponse>("RawPut", ours, request).status());
    map_.Put(family_, {request.key(), request.value()}, std::chrono::seconds(request.ttl()));
    return absl::OkStatus();
  }

  absl::Status BatchPut() {
    tikvpb::RawBatchPutRequest request;
    request.set_ttl(AnyTtl());
    const uint64_t ttls = std::array<uint64_t, 3>{0, 1, keys_.size()}[random_.Uniform(3)];
    while (std::cmp_less(request.ttls_size(), ttls)) request.add_ttls(AnyTtl());
    for (const std::string& key : keys_) {
      kvrpcpb::KvPair& pair = *request.add_pairs();
      pair.set_key(key);
      pair.set_value(AnyValue());
    }
    TKV_RETURN_IF_ERROR(
        SendWrite<kvrpcpb::RawPutResponse>("RawBatchPut", nullptr, request).status());
    for (int i = 0; i < request.pairs_size(); ++i) {
      const uint64_t ttl = ttls == 0 ? request.ttl() : request.ttls(ttls == 1 ? 0 : i);
      map_.Put(family_, {keys_[i], request.pairs(i).value()}, std::chrono::seconds(ttl));
    }
    return absl::OkStatus();
  }

  absl::Status Swap() {
    kvextpb::RawCASRequest request;
    request.set_key(keys_.front());
    request.set_value(AnyValue());
    request.set_ttl(AnyTtl());
    request.set_delete_(random_.OneIn(4));
    const auto known = map_.CertainPairs(FirstKey());
    request.set_previous_not_exist(random_.OneIn(3));
    if (known && !known->empty() && !random_.OneIn(4))
      request.set_previous_value(known->at(0).value);
    const char* const name = "RawCompareAndSwap";
    TKV_ASSIGN_OR_RETURN(const auto got, SendWrite<kvextpb::RawCASResponse>(name, name, request));
    const bool exists = !got.previous_not_exist();
    map_.CheckPairs({name, FirstKey()},
                    std::vector<KeyValue>(exists ? 1 : 0, {request.key(), got.previous_value()}));
    const bool matches = request.previous_not_exist()
                             ? !exists
                             : exists && got.previous_value() == request.previous_value();
    if (got.succeed() != matches) {
      Found(name, " {", request.ShortDebugString(), "} has returned ", got.ShortDebugString());
    }
    if (matches) map_.Delete(FirstKey());
    if (matches && !request.delete_()) {
      map_.Put(family_, {request.key(), request.value()}, std::chrono::seconds(request.ttl()));
    }
    return absl::OkStatus();
  }

  absl::Status Delete() {
    using Response = kvrpcpb::RawDeleteResponse;
    enum Target { kOneKey, kAllKeys, kRange };
    const Target target =
        grading::DrawWeighted<Target>(random_, {{kOneKey, 2}, {kAllKeys, 1}, {kRange, 1}});
    if (target == kOneKey) {
      kvrpcpb::RawDeleteRequest request;
      request.set_key(keys_.front());
      TKV_RETURN_IF_ERROR(SendWrite<Response>("RawDelete", "RawDelete", request).status());
      map_.Delete(FirstKey());
    } else if (target == kAllKeys || keys_.size() == 1) {
      tikvpb::RawKeysRequest request;
      request.mutable_keys()->Add(keys_.begin(), keys_.end());
      TKV_RETURN_IF_ERROR(SendWrite<Response>("RawBatchDelete", nullptr, request).status());
      for (const std::string& key : keys_) map_.Delete({family_, key});
    } else {
      tikvpb::RawDeleteRangeRequest request;
      request.set_start_key(keys_.front());
      request.set_end_key(keys_.back());
      TKV_RETURN_IF_ERROR(SendWrite<Response>("RawDeleteRange", nullptr, request).status());
      map_.Delete({family_, keys_.front(), keys_.back()});
    }
    return absl::OkStatus();
  }

  absl::Status Get() {
    kvrpcpb::RawGetRequest request;
    request.set_key(keys_.front());
    TKV_ASSIGN_OR_RETURN(const auto got,
                         Send<kvrpcpb::RawGetResponse>("RawGet", "RawGet", request));
    map_.CheckPairs({"RawGet", FirstKey()},
                    std::vector<KeyValue>(got.not_found() ? 0 : 1, {request.key(), got.value()}));
    return absl::OkStatus();
  }

  absl::Status GetTtl() {
    kvextpb::RawGetKeyTTLRequest request;
    request.set_key(keys_.front());
    const char* const name = "RawGetKeyTTL";
    TKV_ASSIGN_OR_RETURN(const auto got, Send<kvextpb::RawGetKeyTTLResponse>(name, name, request));
    const std::chrono::seconds ttl(got.ttl());
    map_.CheckTtl(FirstKey(), got.not_found() ? std::nullopt : std::optional(ttl));
    return absl::OkStatus();
  }

  absl::Status BatchGet() {
    tikvpb::RawKeysRequest request;
    request.mutable_keys()->Add(keys_.begin(), keys_.end());
    TKV_ASSIGN_OR_RETURN(const auto got,
                         Send<tikvpb::RawPairsResponse>("RawBatchGet", nullptr, request));
    for (const std::string& asked : keys_) {
      // No key may get the pairs of keys that were not requested.
      const auto belongs = [&](const std::string& key) {
        return key == asked || std::ranges::count(keys_, key) == 0;
      };
      map_.CheckPairs({"RawBatchGet", {family_, asked}}, PairsIn(got, belongs));
    }
    return absl::OkStatus();
  }

  absl::Status Scan(const std::string& end) {
    const RawMap::Read read = {"RawScan",
                               {family_, keys_.front(), route_.Clip(end)},
                               AnyLimit(),
                               random_.OneIn(2),
                               !random_.OneIn(3)};
    tikvpb::RawScanRequest request;
    request.set_start_key(read.is_reverse ? read.span.end : read.span.start);
    request.set_end_key(read.is_reverse ? read.span.start : end);
    request.set_limit(read.limit);
    request.set_reverse(read.is_reverse);
    request.set_key_only(!read.has_values);
    TKV_ASSIGN_OR_RETURN(const auto got,
                         Send<tikvpb::RawPairsResponse>("RawScan", nullptr, request));
    map_.CheckPairs(read, PairsIn(got, [](const std::string&) { return true; }));
    return absl::OkStatus();
  }

  absl::Status BatchScan(const std::string& end) {
    const std::string& middle = keys_.back();
    RawMap::Read read = {"RawBatchScan", {}, AnyLimit(), random_.OneIn(2), !random_.OneIn(3)};
    const std::array<RawSpan, 2> spans = {
        {{family_, keys_.front(), middle}, {family_, middle, std::max(middle, route_.Clip(end))}}};
    tikvpb::RawBatchScanRequest request;
    for (const RawSpan& span : spans) {
      tikvpb::KeyRange& range = *request.add_ranges();
      range.set_start_key(read.is_reverse ? span.end : span.start);
      range.set_end_key(read.is_reverse ? span.start : span.end);
    }
    if (!read.is_reverse && random_.OneIn(2)) request.mutable_ranges(0)->clear_end_key();
    request.set_each_limit(read.limit);
    request.set_reverse(read.is_reverse);
    request.set_key_only(!read.has_values);
    TKV_ASSIGN_OR_RETURN(const auto got,
                         Send<tikvpb::RawPairsResponse>("RawBatchScan", nullptr, request));
    for (const bool is_second : {false, true}) {
      read.span = spans[is_second ? 1 : 0];
      map_.CheckPairs(read,
                      PairsIn(got, [&](const auto& key) { return (key >= middle) == is_second; }));
    }
    return absl::OkStatus();
  }

  absl::Status Checksum(const std::string& end) {
    const RawSpan span = {ColumnFamily::kDefault, keys_.front(), route_.Clip(end)};
    tikvpb::RawChecksumRequest request;
    request.add_ranges()->set_start_key(span.start);
    request.mutable_ranges(0)->set_end_key(span.end);
    TKV_ASSIGN_OR_RETURN(const auto got,
                         Send<tikvpb::RawChecksumResponse>("RawChecksum", nullptr, request));
    const auto pairs = map_.CertainPairs(span);
    if (!pairs) return absl::OkStatus();
    tikvpb::RawChecksumResponse expected;
    expected.set_total_kvs(pairs->size());
    for (const auto& [key, value] : *pairs) {
      expected.set_checksum(expected.checksum() ^ Crc64Xz(key + value));
      expected.set_total_bytes(expected.total_bytes() + key.size() + value.size());
    }
    if (got.SerializeAsString() == expected.SerializeAsString()) return absl::OkStatus();
    Found("RawChecksum {", request.ShortDebugString(), "} has returned {", got.ShortDebugString(),
          "} instead of {", expected.ShortDebugString(), '}');
  }

  Random& random_;
  RawMap& map_;
  TikvRegions& regions_;
  TikvRegions::Route route_;
  std::vector<std::string> keys_;
  ColumnFamily family_ = ColumnFamily::kDefault;
  bool is_brief_ = false;
};

class RawModel final : public Workload {
 public:
  explicit RawModel(Shift& shift)
      : cluster_(shift.cluster()),
        prefix_(shift.prefix() + "expiring/"),
        end_(shift.prefix() + "expiring0"),
        brief_prefix_(shift.prefix() + "expiring-soon/") {
    shift.AddClient("raw-model", [this]() -> Shift::Step {
      return [this, regions = std::make_shared<TikvRegions>(cluster_)] {
        Rest(cluster_, std::chrono::milliseconds(200));
        Call(*regions).IgnoreError();  // The map knows what an error means.
      };
    });
    shift.AddClient("raw-renewals", [this]() -> Shift::Step {
      return [this, regions = std::make_shared<TikvRegions>(cluster_)] {
        Renew(*regions).IgnoreError();
      };
    });
  }

  // Reads all keys with the scans of our protocol.
  void Check() override {
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (const ColumnFamily family : kAllFamilies) {
      Insist(cluster_, "read the raw keys", [&]() -> absl::Status {
        map_.Begin();
        TKV_ASSIGN_OR_RETURN(const Pairs all, ReadRawKeys(*client, family));
        std::vector<KeyValue> own;
        for (const auto& [key, value] : all) {
          if (key.starts_with(prefix_)) own.push_back({key, value});
        }
        map_.CheckPairs({"a scan", {family, prefix_, end_}}, own);
        return absl::OkStatus();
      });
    }
  }

 private:
  absl::Status Call(TikvRegions& regions) {
    const bool writes = random_.Percent(40);
    const uint64_t generation =
        writes || !random_.OneIn(3) ? map_.doubts() : random_.Between(0, map_.doubts());
    std::set<std::string> keys;
    for (uint64_t count = random_.Between(1, 4); count > 0; --count) {
      keys.insert(Concat(prefix_, 1000 + generation, '/', names_[random_.Uniform(names_.size())]));
    }
    TKV_ASSIGN_OR_RETURN(auto route, regions.Find(*keys.begin()));
    RawCall call(random_, map_, regions, std::move(route), {keys.begin(), keys.end()});
    return writes ? call.Write() : call.Read(random_.OneIn(2) ? end_ : *keys.rbegin());
  }

  // Writes the next key of a ring, which takes a little more than a second, and reads it later.
  absl::Status Renew(TikvRegions& regions) {
    constexpr int kRingKeys = 8;
    const std::string key = Concat(brief_prefix_, brief_.doubts(), '/', ++renewals_ % kRingKeys);
    const auto call = [&](absl::Status (RawCall::*send)()) -> absl::Status {
      TKV_ASSIGN_OR_RETURN(auto route, regions.Find(key));
      return (RawCall(random_, brief_, regions, std::move(route), {key}).*send)();
    };
    const absl::Status written = call(&RawCall::PutBriefly);
    Thread::Sleep(std::chrono::milliseconds(1000 / kRingKeys));
    return written.ok() ? call(&RawCall::GetBrief) : written;
  }

  Cluster& cluster_;
  const std::string prefix_;
  const std::string end_;
  const std::string brief_prefix_;
  Random random_ = cluster_.random().Fork();
  const std::vector<std::string> names_ = grading::DrawKeys(random_, 6, {.high = 20});
  RawMap map_{cluster_};
  RawMap brief_{cluster_};
  uint64_t renewals_ = 0;
};

}  // namespace

std::unique_ptr<Workload> StartRawModel(Shift& shift) { return std::make_unique<RawModel>(shift); }

}  // namespace tinykv::simulation
