// This fuzzer opens a sorted table, and reads it in all ways that the engine uses.
#include <memory>
#include <string>

#include "lsm/string_file.h"
#include "lsm/table/table.h"
#include "tests/fuzz/engine_files.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

absl::Status Iterate(lsm::Iterator& entries, const std::string& target) {
  std::string seen;  // Copying the bytes lets AddressSanitizer check them.
  for (entries.SeekToFirst(); entries.Valid(); entries.Next()) {
    seen.assign(entries.key()).append(entries.value());
  }
  absl::Status status = entries.status();
  for (entries.SeekToLast(); entries.Valid(); entries.Prev()) {
    seen.assign(entries.key()).append(entries.value());
  }
  status.Update(entries.status());
  entries.Seek(target);
  if (entries.Valid()) entries.Prev();
  entries.SeekForPrev(target);
  if (entries.Valid()) entries.Next();
  return status;
}

absl::Status RunTable(const TableInput& input) {
  auto file = std::make_unique<lsm::StringRandomAccessFile>(WithValidChecksums(input.file()));
  TKV_ASSIGN_OR_RETURN(const auto table,
                       lsm::Table::Open(std::move(file), "table", /*file_number=*/1,
                                        /*cache=*/nullptr, input.global_sequence()));
  const std::string& key = input.key();
  const std::string target = lsm::EncodeInternalKey({key, /*sequence=*/100});
  std::string seen;
  table->MayContain(key);
  table->MayContainVersionOf(key);
  table->ApproximateOffsetOf(target);
  table->ForEachBlock({.lower = key}, [&](std::string_view last, uint64_t) { seen = last; });
  absl::Status status =
      table->Get(target, /*fill_cache=*/false,
                 [&](const lsm::ParsedInternalKey&, std::string_view value) { seen = value; });
  status.Update(Iterate(*table->NewIterator(/*fill_cache=*/false), target));
  return status;
}

}  // namespace

Fuzzer TableFuzzer() { return MakeFuzzer(RunTable); }

}  // namespace tinykv::fuzz
