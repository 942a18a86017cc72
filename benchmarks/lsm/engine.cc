#include "benchmarks/lsm/engine.h"

#include <cstdio>
#include <cstdlib>

#include "common/base/status.h"

namespace tinykv::bench {

std::unique_ptr<Engine> OpenEngine(const Subject& subject, const std::string& folder,
                                   size_t column_families) {
  if (subject.name == "tinykv") return OpenTinyKv(folder, column_families);
  if (subject.name == "rocksdb") return OpenRocksDb(subject.library, folder, column_families);
  if (subject.name == "leveldb") return OpenLevelDb(subject.library, folder);
  Fail("there is no engine " + subject.name);
}

void Fail(const std::string& message) {
  std::fprintf(stderr, "lsm-bench: %s\n", message.c_str());
  std::_Exit(1);
}

void FailOnError(const absl::Status& status) {
  if (!status.ok()) Fail(std::string(MessageOf(status)));
}

}  // namespace tinykv::bench
