// These commands make and read a continuous backup. The other functions are shared with the
// commands for ordinary backups, and with undo.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <string>

#include "clients/ctl/arguments.h"
#include "clients/ctl/time_text.h"
#include "database/backup/chain.h"

namespace tinykv::ctl {

// Runs until it is killed, or cannot go on. Prints {"note":"…"} for each event.
ExitCode RunFollow(Session& session, const Arguments& arguments);
// Prints {"from":"4668…","to":"4669…","from_time":"…","to_time":"…"} for each span of covered
// moments, and then the same as RunVerifyBackup().
ExitCode RunVerifyContinuous(Session& session, const Arguments& arguments);

bool IsContinuousBackup(const Arguments& arguments);
// Returns the data of a range at the moment that the user has named, and says which one this is.
// Errors: kInvalidArgument; those of backup::OpenMoment().
absl::StatusOr<backup::Chain> OpenNamedMoment(Session& session, const Arguments& arguments,
                                              const KeySpan& range);

std::string WithoutLastSlashes(std::string folder);

// While a PrivateFiles exists, other users cannot read the files that this process creates.
class PrivateFiles {
 public:
  PrivateFiles() = default;
  PrivateFiles(const PrivateFiles&) = delete;
  PrivateFiles& operator=(const PrivateFiles&) = delete;
  ~PrivateFiles() { umask(usual_); }

 private:
  const mode_t usual_ = umask(S_IRWXG | S_IRWXO);
};

}  // namespace tinykv::ctl
