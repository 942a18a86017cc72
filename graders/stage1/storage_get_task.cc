// Task 1-storage-get reads from an engine that the grader has filled. The disk may fail.
#include <optional>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/storage.h"
#include "graders/stage1/tasks.h"
#include "graders/stage1/with_reader.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace storage_get {

namespace gen = rc::gen;

struct Get {
  ColumnFamily column_family = ColumnFamily::kDefault;
  int key = 0;
};

struct Program {
  // The engine contains the result of this write at first.
  PlannedWrite content = {};
  std::vector<Get> gets = {};
  // The disk fails from this read on, counted from 1. 0 means never.
  uint64_t failed_read = 0;
};

constexpr char kLoaded[] = "w";

Place PlaceOf(const Get& get) { return {get.column_family, KeyOf(get.key)}; }

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "the engine contains the result of: " << ToText({program.content, kLoaded}) << '\n';
  if (program.failed_read > 0) {
    out << "the disk fails from its read " << program.failed_read << " on\n";
  }
  for (const Get& get : program.gets) out << "Get " << ToText(PlaceOf(get)) << '\n';
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto get =
      Build<Get>(Set(&Get::column_family, AnyColumnFamily()), Set(&Get::key, AnyKey()));
  const auto failed_read =
      gen::weightedOneOf<uint64_t>({{3, gen::just<uint64_t>(0)}, {1, InRange<uint64_t>(1, 4)}});
  return Build<Program>(Set(&Program::content, AnyWrite(20)),
                        Set(&Program::gets, gen::container<std::vector<Get>>(get)),
                        Set(&Program::failed_read, failed_read));
}

Result Check(const Program& program, const Get& get, const Content& content,
             const absl::StatusOr<std::optional<std::string>>& found) {
  const std::string request = Concat("Get ", ToText(PlaceOf(get)));
  if (!found.ok()) {
    if (program.failed_read > 0) return std::nullopt;
    return Wrong(
        Concat(request, " returned an error (", MessageOf(found.status()),
               "), although there was no fault; for a missing key, the result is std::nullopt"));
  }
  const auto at = content.find(PlaceOf(get));
  const auto expected = at == content.end() ? std::nullopt : std::optional(at->second);
  if (*found == expected) return std::nullopt;
  return Wrong(
      Concat(request, " returned ", ToText(*found), "; the engine contains ", ToText(expected)));
}

Result Run(const Program& program) {
  Content content;
  Apply({program.content, kLoaded}, content);
  return WithReader(content, program.failed_read, [&](StorageReader& reader) -> Result {
    for (const Get& get : program.gets) {
      const auto found = reader.Get(get.column_family, PlaceOf(get).second);
      if (Result finding = Check(program, get, content, found)) return finding;
    }
    return std::nullopt;
  });
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace storage_get

Task StorageGet() { return {.id = "1-storage-get", .run = storage_get::RunSeed}; }

}  // namespace tinykv::grading
