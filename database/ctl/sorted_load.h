// LoadSorted() loads a large file into a cluster with transactions.
//
// Pairs in random order would make each transaction lock keys in all regions. So it sorts a part of
// the file at a time, and gives each region large transactions of its own. These commit in one
// phase, and the stores ingest them as tables.
#pragma once

#include "clients/ctl/key_access.h"
#include "common/client/txn/database.h"

namespace tinykv::ctl {

// Does what KeyAccess::Load() does. `database` has the usual options, and loads small files.
absl::Status LoadSorted(Database& database, const ClientOptions& options,
                        KeyAccess::PairSource source, const KeyAccess::Progress& on_progress);

}  // namespace tinykv::ctl
