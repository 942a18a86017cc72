// These functions turn inputs into files of the engine. The files have valid checksums, because
// the readers would refuse almost every input otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "common/env/file_system.h"
#include "proto/engine_inputs.pb.h"

namespace tinykv::fuzz {

// Returns the content of log `number`. Only the damage that `log` describes breaks checksums.
std::string ContentOf(const LogFile& log, uint64_t number);

// Repairs the checksums of a table's footer, and of all blocks that the footer and an uncompressed
// index refer to.
std::string WithValidChecksums(std::string table);

// The capacity of a fuzzer's MemoryFileSystem. No input fills it.
inline constexpr uint64_t kDiskBytes = uint64_t{1} << 40;

// Creates or replaces a file, and creates its folder.
void PutFile(FileSystem& files, const std::string& path, std::string_view content);

}  // namespace tinykv::fuzz
