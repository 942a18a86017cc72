// These functions turn inputs into files of the engine. The files have valid checksums, because
// the readers would refuse almost every input otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "proto/fuzz_inputs.pb.h"

namespace tinykv::fuzz {

// Returns the content of log `number`. Only the damage that `log` describes breaks checksums.
std::string ContentOf(const LogFile& log, uint64_t number);

// Repairs the checksums of a table's footer, and of all blocks that the footer and an uncompressed
// index refer to.
std::string WithValidChecksums(std::string table);

}  // namespace tinykv::fuzz
