// Witnesses prove that a cluster still has the history that a continuous backup has saved.
//
// Before a segment or a gap gets its name, the backup sets a hold NAME/read-WRITER-UNTIL. It keeps
// no versions, because its timestamp is the segment's `after` plus ranges::kMarkOffset. A cluster
// that is new, or whose disks went back to a snapshot, lacks the witness of the last segment.
//
// Each witness has a new name, so neither a late nor a repeated request can replace one. WRITER is
// the timestamp at which the process began. It shows when two folders use the same NAME.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace tinykv::ctl::backup {

struct Writer {
  std::string backup = {};  // the name of the backup
  uint64_t began = 0;

  std::string WitnessName(uint64_t until) const;
};

struct Testimony {
  // The cluster has all changes up to the end of the backup, unless it has deleted them as too old.
  bool has_history = false;
  // A process that began earlier still writes another folder under the same name.
  bool has_other_writer = false;
  // The next segment needs none of these witnesses.
  std::vector<std::string> needless = {};
};

// `holds` has the timestamps of the cluster's named holds. The backup ends at `position`, and the
// next segment at `until`.
Testimony ReadWitnesses(const std::map<std::string, uint64_t>& holds, const Writer& writer,
                        uint64_t position, uint64_t until);

}  // namespace tinykv::ctl::backup
