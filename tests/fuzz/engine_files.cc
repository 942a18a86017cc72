#include "tests/fuzz/engine_files.h"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "common/base/check.h"
#include "common/base/coding.h"
#include "lsm/format/checksum.h"
#include "lsm/log/log_writer.h"
#include "lsm/string_file.h"
#include "lsm/table/block_iterator.h"
#include "lsm/table/table_format.h"

namespace tinykv::fuzz {
namespace {

// Writes the checksum of the `size` bytes at `offset` behind them.
void PutChecksum(std::string& table, size_t offset, size_t size) {
  const uint64_t checksum = lsm::Checksum(std::string_view(table).substr(offset, size), offset);
  std::memcpy(&table[offset + size], &checksum, sizeof(checksum));
}

// Repairs the checksum of a block and returns the block. Returns nothing if it is not in the table.
std::string RepairBlock(std::string& table, const lsm::BlockHandle& block) {
  const size_t end = table.size() - lsm::kBlockTrailerBytes;
  if (block.absent() || block.offset > end || block.size > end - block.offset) return "";
  PutChecksum(table, block.offset, block.size + lsm::kBlockTrailerBytes - sizeof(uint64_t));
  return table.substr(block.offset, block.size);
}

}  // namespace

std::string ContentOf(const LogFile& log, uint64_t number) {
  std::string content;
  lsm::StringWritableFile file(content);
  lsm::LogWriter writer(file, number);
  absl::Status status = writer.WriteHeader();
  for (const LogFile::Record& record : log.records()) {
    if (!record.payload().empty()) status.Update(writer.AddRecord(record.payload()));
    if (record.is_synced()) status.Update(writer.Sync());
  }
  if (log.is_finished()) status.Update(writer.Finish());
  TKV_CHECK(status.ok());
  for (const LogFile::Damage& damage : log.damages()) {
    const std::string& bytes = damage.replacement();
    content.replace(damage.offset() % content.size(), bytes.size(), bytes);
  }
  content.resize(content.size() - std::min<size_t>(log.lost_bytes(), content.size()));
  return content + log.appended();
}

std::string WithValidChecksums(std::string table) {
  if (table.size() < lsm::kFooterBytes) return table;
  const size_t offset = table.size() - lsm::kFooterBytes;
  PutChecksum(table, offset, lsm::kFooterBytes - 2 * sizeof(uint64_t));
  const auto footer = lsm::DecodeFooter(std::string_view(table).substr(offset), "", offset);
  if (!footer.ok()) return table;
  for (const auto& block : {footer->filter, footer->properties, footer->range_deletes}) {
    RepairBlock(table, block);
  }
  const std::string index = RepairBlock(table, footer->index);
  lsm::BlockIterator entry(index);
  for (entry.SeekToFirst(); entry.Valid(); entry.Next()) {
    lsm::BlockHandle block;
    if (lsm::DecodeBlockHandle(entry.value(), &block)) RepairBlock(table, block);
  }
  return table;
}

void PutFile(FileSystem& files, const std::string& path, std::string_view content) {
  const size_t slash = path.rfind('/');
  if (slash != std::string::npos) files.CreateDirectories(path.substr(0, slash)).IgnoreError();
  const auto file = files.Create(path);
  TKV_CHECK(file.ok() && (*file)->Append(content).ok() && (*file)->Close().ok());
}

}  // namespace tinykv::fuzz
