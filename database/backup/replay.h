// These functions read a continuous backup. They never write to its folder, so it may be read-only,
// and the backup may go on meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "database/backup/catalog.h"
#include "database/backup/chain.h"
#include "database/backup/changes.h"

namespace tinykv::ctl::backup {

using NoteSink = std::function<void(const std::string&)>;

// Reads the manifest of a full backup. Errors: kDataLoss; those of the file system.
absl::StatusOr<Chain> OpenFull(FileSystem& disk, const Identity& identity, uint64_t timestamp);

// Returns a chain whose data, in the range of `wanted`, is that of the moment `wanted.until`. If
// the best full backup is damaged, says so and takes an older one. `disk` must outlive the chain.
// Errors: kFailedPrecondition if the moment is not covered; kDataLoss; those of the file system.
absl::StatusOr<Chain> OpenMoment(FileSystem& disk, const Catalog& catalog, const Selection& wanted,
                                 const NoteSink& on_note);

// Returns "backup covers these moments:", and a line for each of the newest spans. So it must be
// the end of a message.
std::string CoverageText(const Catalog& catalog);

// Returns a text such as: the keys from "a" up to "b"
std::string KeysText(const Selection& keys);

// Returns whether the cluster had raw keys at a covered moment, or at the full backup of `chain`,
// which is the result of OpenMoment(). The backup then does not know those of the moment.
bool LacksRawChanges(const Catalog& catalog, uint64_t moment, const Chain& chain);

// Reads all files, and removes the damaged ones from `catalog`. Returns an error for each piece
// that is damaged or missing.
std::vector<absl::Status> VerifyCatalog(FileSystem& disk, Catalog& catalog);

}  // namespace tinykv::ctl::backup
