// Additions are what the finished database adds to the tinykv-ctl of the course. main() passes them
// in. Each function may be null.
#pragma once

#include <cstdint>
#include <memory>
#include <ostream>

#include "absl/status/statusor.h"
#include "clients/ctl/arguments.h"
#include "clients/ctl/key_access.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl {

struct Additions {
  // Adds more commands, and extends those of the course.
  void (*add_commands)(CLI::App& app, Arguments& arguments) = nullptr;
  // The help shows this example of a backup.
  const char* backup_example = "tinykv-ctl backup monday";
  // This enables the commands of a transaction that need pessimistic locks or the serializable
  // level.
  bool has_locks = false;

  // Returns which transactions wait for locks. Writes a line for each store that does not answer.
  kvextpb::LockWaitsResponse (*read_lock_waits)(const ClientOptions& options,
                                                std::ostream& warnings) = nullptr;
  // Returns an error if a dump of `range` would lack data that the arguments do not exclude.
  absl::Status (*check_dump)(Session& session, const Arguments& arguments,
                             const KeySpan& range) = nullptr;
  // Keeps the versions of `timestamp` until the result is destroyed. Returns null if they are gone.
  absl::StatusOr<std::shared_ptr<void>> (*hold_for_dump)(Database& database, const Session& session,
                                                         uint64_t timestamp) = nullptr;
  // A collection can pass a new timestamp before it is held. A dump tries this many of them.
  int hold_attempts = 0;
  // Does what KeyAccess::Load() does, but may read far ahead in `source`.
  absl::Status (*load_sorted)(Database& database, const ClientOptions& options,
                              KeyAccess::PairSource source,
                              const KeyAccess::Progress& on_progress) = nullptr;
};

}  // namespace tinykv::ctl
