#include "benchmarks/lsm/reads.h"

#include "benchmarks/lsm/records.h"
#include "common/base/strings.h"

namespace tinykv::bench {
namespace {

void CheckRecord(Cursor& cursor) {
  if (cursor.RecordBytes() != kRecordBytes) Fail("a record has a wrong size");
}

}  // namespace

void GetRecord(Engine& engine, uint64_t record) {
  if (!engine.Get(Key(record).view())) Fail(Concat("record ", record, " is missing"));
}

void ReadTen(Cursor& cursor, uint64_t first) {
  cursor.Seek(Key(first).view());
  for (int i = 0; i < 10; ++i, cursor.Next()) {
    if (!cursor.Valid()) Fail(Concat("there are too few records from ", first, " on"));
    CheckRecord(cursor);
  }
}

uint64_t ScanForward(Engine& engine) {
  uint64_t records = 0;
  const auto cursor = engine.NewCursor();
  for (cursor->SeekToFirst(); cursor->Valid(); cursor->Next(), ++records) CheckRecord(*cursor);
  return records;
}

uint64_t ScanBackward(Engine& engine) {
  uint64_t records = 0;
  const auto cursor = engine.NewCursor();
  for (cursor->SeekToLast(); cursor->Valid(); cursor->Prev(), ++records) CheckRecord(*cursor);
  return records;
}

}  // namespace tinykv::bench
