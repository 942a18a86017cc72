// A Chunk has consecutive records as sorted tables, which a store can ingest as they are.
// docs/formats/backup.md describes their entries.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/storage/column_family.h"
#include "database/backup/records.h"

namespace tinykv::ctl::backup {

// Encoding says how records become the entries of tables.
struct Encoding {
  bool has_transactions = false;
  uint64_t timestamp = 0;  // With transactions, all records are committed at this timestamp.

  // Returns a key in the form that the bounds of regions have.
  std::string BoundAt(const Position& position) const;
};

struct ChunkTable {
  ColumnFamily family = ColumnFamily::kDefault;
  std::string bytes = {};
};

struct Chunk {
  Encoding encoding = {};
  std::string first_key = {};
  std::string last_key = {};
  // The first table has an entry for each record. A second one has the long values of transactions.
  std::vector<ChunkTable> tables = {};

  // Returns the column family in the positions of the records.
  ColumnFamily family() const;
};

// REQUIRES: `records` is not empty, is sorted, and belongs to one column family.
absl::StatusOr<Chunk> EncodeChunk(std::span<const Record> records, const Encoding& encoding);

// Returns the records of a chunk. It keeps the tables compressed. `name` is for messages.
// Errors, also of the source: kDataLoss.
absl::StatusOr<RecordSource> DecodeChunk(Chunk chunk, const std::string& name);

// Does the same, but returns all records at once.
absl::StatusOr<Records> RecordsOf(Chunk chunk, const std::string& name);

}  // namespace tinykv::ctl::backup
