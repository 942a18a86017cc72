// This file describes damaged tables to the owner of a DB, which can repair them:
//
//   1. A read, a compaction or DB::Verify() finds a block that cannot be read.
//   2. DB::FindDamage() reports the key range of this block as lost.
//   3. The owner calls DB::Ingest() to clear this range and to add its correct content.
//   4. DB::DropDamage() rewrites the table without the block.
//
// Until step 4 is done, reads that need the block fail. They never return wrong data. The engine
// keeps its knowledge of damage only in memory, and finds the damage again after a restart.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lsm/format/internal_key.h"

namespace tinykv::lsm {

// LostKeys is the range of user keys [begin, end). `end` is never empty.
struct LostKeys {
  std::string begin = {};
  std::string end = {};

  bool operator==(const LostKeys&) const = default;
};

struct DamagedTable {
  ColumnFamilyId column_family = 0;
  std::string path = {};
  absl::Status error = {};  // describes the first damaged place
  // The damaged blocks may contain these keys, in ascending order. Ranges that an ingestion has
  // cleared since are left out.
  std::vector<LostKeys> lost = {};
};

// VerifyCursor is the position of DB::Verify(). A new cursor starts with the oldest table.
struct VerifyCursor {
  FileNumber table = 0;
  std::string key = {};  // in the index of the table; empty at its beginning
  FileNumber end = 0;    // tables from this number on are newer than the cursor
  bool is_done = false;
};

struct Verified {
  uint64_t bytes = 0;
  std::string path = {};    // of the table that was read
  absl::Status error = {};  // describes the first damaged place, if there is one
};

}  // namespace tinykv::lsm
