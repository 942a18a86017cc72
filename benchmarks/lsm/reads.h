// These functions read records and check them. A wrong result ends the process.
#pragma once

#include <cstdint>

#include "benchmarks/lsm/engine.h"

namespace tinykv::bench {

// Gets a record that exists.
void GetRecord(Engine& engine, uint64_t record);

// Reads ten records, beginning with `first`. REQUIRES: they exist.
void ReadTen(Cursor& cursor, uint64_t first);

// Read all records, and return their number.
uint64_t ScanForward(Engine& engine);
uint64_t ScanBackward(Engine& engine);

}  // namespace tinykv::bench
