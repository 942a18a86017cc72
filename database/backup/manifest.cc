#include "database/backup/manifest.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "lsm/format/checksum.h"

namespace tinykv::ctl::backup {
namespace {

using Json = nlohmann::ordered_json;

constexpr uint64_t kFormat = 1;
constexpr size_t kChecksumDigits = 16;

std::string HexOf(uint64_t checksum) {
  char text[kChecksumDigits + 1];
  std::snprintf(text, sizeof(text), "%016" PRIx64, checksum);
  return text;
}

// Fields reads the members of an object, and remembers whether one is missing or malformed.
class Fields {
 public:
  explicit Fields(const Json& object) : object_(object) {}

  bool ok() const { return ok_; }
  void Require(bool condition) { ok_ = ok_ && condition; }

  std::string Text(const char* name) {
    const auto found = object_.find(name);
    std::string bytes;
    Require(found != object_.end() && found->is_string() &&
            Unescape(found->get_ref<const std::string&>(), &bytes));
    return bytes;
  }
  uint64_t Number(const char* name) {
    const auto found = object_.find(name);
    Require(found != object_.end() && found->is_number_unsigned());
    return ok_ ? found->get<uint64_t>() : 0;
  }
  // Reads a number that is written as a string, because it may be too large for other programs.
  uint64_t LargeNumber(const char* name) {
    uint64_t number = 0;
    Require(absl::SimpleAtoi(Text(name), &number));
    return number;
  }
  ColumnFamily Family() {
    const auto family = ParseColumnFamily(Text("cf"));
    Require(family.ok());
    return family.value_or(ColumnFamily::kDefault);
  }

 private:
  const Json& object_;
  bool ok_ = true;
};

// Removes the first line from `text`, and updates `checksum`. Returns null if the line is damaged.
Json TakeLine(std::string_view& text, uint64_t& checksum) {
  const size_t end = text.find('\n');
  if (end == std::string_view::npos || end <= kChecksumDigits) return nullptr;
  const std::string_view json = text.substr(kChecksumDigits + 1, end - kChecksumDigits - 1);
  checksum = lsm::Checksum(json, checksum);
  if (!text.starts_with(HexOf(checksum) + ' ')) return nullptr;
  text.remove_prefix(end + 1);
  return Json::parse(json, nullptr, /*allow_exceptions=*/false);
}

absl::StatusOr<Manifest> ParseHead(const Json& line, const std::string& path) {
  Fields fields(line);
  const uint64_t format = fields.Number("format");
  if (fields.ok() && format != kFormat) {
    return FailedPrecondition(path, " has format ", format, ", but this program reads only format ",
                              kFormat, "; use a newer tinykv-ctl");
  }
  const std::string kind = fields.Text("kind");
  fields.Require(kind == "transactions" || kind == "raw");
  Manifest manifest = {.encoding = {kind == "transactions", fields.LargeNumber("timestamp")},
                       .cluster_id = fields.LargeNumber("cluster"),
                       .moment = fields.Text("at"),
                       .base_id = fields.Text("base"),
                       .base_path = fields.Text("base_path")};
  if (!fields.ok()) return DataLoss(path, ": line 1 is damaged, or this is no backup");
  return manifest;
}

std::optional<ChunkEntry> ParseEntry(const Json& line, const Manifest& manifest) {
  const auto tables = line.find("tables");
  if (tables == line.end() || !tables->is_array() || tables->empty()) return std::nullopt;
  Fields fields(line);
  const bool has_raw_records =
      manifest.encoding.has_transactions && fields.Text("cf") == kRawRecordsName;
  const ColumnFamily family = has_raw_records ? kRawRecords : fields.Family();
  ChunkEntry chunk = {
      .first = {family, fields.Text("first")},
      .last = {family, fields.Text("last")},
      .totals = {fields.Number("records"), fields.Number("deletions"), fields.Number("bytes")}};
  for (const Json& object : *tables) {
    Fields table(object);
    chunk.tables.push_back({table.Family(), table.Number("bytes"), table.Text("checksum")});
    fields.Require(table.ok() && chunk.tables.back().file_bytes <= kFileBytesMax);
  }
  fields.Require(chunk.first <= chunk.last);
  fields.Require(manifest.chunks.empty() || manifest.chunks.back().last < chunk.first);
  if (!fields.ok()) return std::nullopt;
  return chunk;
}

}  // namespace

Totals Totals::Of(const Records& batch) {
  Totals totals;
  for (const Record& record : batch) {
    ++(record.is_deletion ? totals.deletions : totals.records);
    totals.bytes += record.bytes();
  }
  return totals;
}

Totals& Totals::operator+=(const Totals& other) {
  records += other.records;
  deletions += other.deletions;
  bytes += other.bytes;
  return *this;
}

uint64_t ChunkEntry::file_bytes() const {
  uint64_t sum = 0;
  for (const TableEntry& table : tables) sum += table.file_bytes;
  return sum;
}

Totals Manifest::totals() const {
  Totals sum;
  for (const ChunkEntry& chunk : chunks) sum += chunk.totals;
  return sum;
}

uint64_t Manifest::file_bytes() const {
  uint64_t sum = 0;
  for (const ChunkEntry& chunk : chunks) sum += chunk.file_bytes();
  return sum;
}

std::string ManifestLines::Head(const Manifest& manifest) {
  const Json head = {{"format", kFormat},
                     {"kind", manifest.encoding.has_transactions ? "transactions" : "raw"},
                     {"timestamp", std::to_string(manifest.encoding.timestamp)},
                     {"cluster", std::to_string(manifest.cluster_id)},
                     {"at", Escape(manifest.moment)},
                     {"base", manifest.base_id},
                     {"base_path", Escape(manifest.base_path)}};
  return Line(head.dump());
}

std::string ManifestLines::Entry(const ChunkEntry& chunk) {
  const ColumnFamily family = chunk.first.family;
  Json entry = {{"cf", family == kRawRecords ? kRawRecordsName : NameOf(family)},
                {"first", Escape(chunk.first.key)},
                {"last", Escape(chunk.last.key)},
                {"records", chunk.totals.records},
                {"deletions", chunk.totals.deletions},
                {"bytes", chunk.totals.bytes}};
  for (const TableEntry& table : chunk.tables) {
    entry["tables"].push_back(
        {{"cf", NameOf(table.family)}, {"bytes", table.file_bytes}, {"checksum", table.checksum}});
  }
  return Line(entry.dump());
}

std::string ManifestLines::End(const Manifest& manifest) {
  return Line(Json{{"chunks", manifest.chunks.size()}}.dump());
}

std::string ManifestLines::id() const { return HexOf(checksum_); }

std::string ManifestLines::Line(const std::string& json) {
  checksum_ = lsm::Checksum(json, checksum_);
  return Concat(id(), ' ', json, '\n');
}

absl::StatusOr<Manifest> ReadManifest(FileSystem& disk, const std::string& path) {
  TKV_ASSIGN_OR_RETURN(const uint64_t bytes, disk.FileSize(path));
  if (bytes == 0) return DataLoss(path, " is empty");
  if (bytes > kFileBytesMax) return DataLoss(path, " is larger than the limit of 256 MiB");
  TKV_ASSIGN_OR_RETURN(const std::string content, ReadFile(disk, path));
  std::string_view text = content;
  uint64_t checksum = 0;
  TKV_ASSIGN_OR_RETURN(Manifest manifest, ParseHead(TakeLine(text, checksum), path));
  while (true) {
    const Json line = TakeLine(text, checksum);
    if (std::optional<ChunkEntry> chunk = ParseEntry(line, manifest)) {
      manifest.chunks.push_back(*std::move(chunk));
      continue;
    }
    Fields end(line);
    end.Require(end.Number("chunks") == manifest.chunks.size() && text.empty());
    if (end.ok()) manifest.id = HexOf(checksum);
    return manifest;
  }
}

std::string ChecksumText(std::string_view bytes) { return HexOf(lsm::Checksum(bytes, 0)); }

std::string TableName(size_t chunk, ColumnFamily family) {
  char number[24];
  std::snprintf(number, sizeof(number), "%06zu", chunk + 1);
  return Concat(number, '.', NameOf(family), ".sst");
}

}  // namespace tinykv::ctl::backup
