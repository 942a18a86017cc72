// Records are the part of the scheduler's state that must survive. The leader saves each change in
// the scheduler's own storage, and the next leader loads all records. The scheduler learns
// everything else, such as the regions, from reports.
//
// docs/formats/store.md describes the keys and values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/transport.h"
#include "common/storage/storage.h"
#include "proto/metapb.pb.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::scheduler {

inline constexpr char kLeaderTermKey[] = "leader_term";
inline constexpr char kFirstStoreKey[] = "first_store";
inline constexpr char kReplicasKey[] = "replicas";
inline constexpr char kTimestampBoundKey[] = "timestamp_bound_ms";
inline constexpr char kClockHistoryKey[] = "clock_history";
inline constexpr char kIdBoundKey[] = "id_bound";
inline constexpr char kSafePointKey[] = "safe_point";
inline constexpr char kHoldsKey[] = "safe_point_holds";
inline constexpr char kNamedHoldsKey[] = "named_holds";
inline constexpr char kDeletedRangesKey[] = "deleted_ranges";
inline constexpr char kRosterKey[] = "roster";

// Holds maps the timestamp of each schedulerpb::SafePointHold to its end.
using Holds = std::map<uint64_t, uint64_t>;

struct NamedHold {
  uint64_t timestamp = 0;
  uint64_t expires_ms = 0;  // since 1970
};

struct Records {
  // The store that has created the first region, or 0 if the cluster is not bootstrapped.
  StoreId first_store = 0;
  std::vector<metapb::Store> stores = {};
  uint64_t replicas = 0;           // the number of peers of each region; 0 if it was never changed
  int64_t timestamp_bound_ms = 0;  // see TimestampWindow
  uint64_t id_bound = 0;           // see IdRange
  uint64_t safe_point = 0;         // see UpdateGCSafePoint
  Holds holds = {};
  schedulerpb::ClockHistory clock_history = {};  // see clock_record.h
  std::string roster = {};                       // see SchedulerHooks
  // Stores that do not support this level cannot register. SchedulerHooks sets it from `roster`.
  uint32_t format_level = 0;
  // Only database/history/ adds to these two.
  std::map<std::string, NamedHold> named_holds = {};
  std::string deleted_ranges = {};
};

// Errors: kDataLoss if a record is damaged; those of the reader.
absl::StatusOr<Records> LoadRecords(StorageReader& reader);
// Returns 0 if the number was never saved.
absl::StatusOr<uint64_t> LoadNumber(StorageReader& reader, std::string_view key);

// These functions add a record to `writes`, or replace it.
void SaveNumber(std::string_view key, uint64_t number, WriteSet& writes);
void SaveHolds(const Holds& holds, WriteSet& writes);
void SaveStore(const metapb::Store& store, WriteSet& writes);

// Returns the writes that save the safe point and all holds.
WriteSet SafePointWrites(const Records& records);

}  // namespace tinykv::scheduler
