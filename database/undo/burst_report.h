// BurstReport counts the changes of a range, and tells the user when there were far more than
// usual. With --json, it prints this for each such period:
//   {"burst":"deletions","changes":900,"from":"4668…","to":"4669…","before":"4668…"}
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "clients/ctl/session.h"
#include "clients/ctl/time_text.h"
#include "database/undo/bursts.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl::undo {

// Returns a text such as "1,200 keys".
std::string CountedWithThousands(uint64_t count, const char* noun);

class BurstReport {
 public:
  // Both arguments must outlive the report.
  BurstReport(Session& session, const Timeline& timeline)
      : session_(session), timeline_(timeline) {}

  void Add(const kvextpb::Change& change) {
    (change.has_value() ? writes_ : deletions_).Add(change.commit_version());
  }

  bool empty() const { return deletions_.changes() + writes_.changes() == 0; }
  // Returns a text such as "3 deletions and 1 write".
  std::string TotalsText() const;
  // Prints the largest bursts among the changes up to `until`, and returns their number.
  size_t Print(uint64_t until, bool only_deletions) const;

 private:
  size_t Print(const BurstFinder& finder, uint64_t until) const;

  Session& session_;
  const Timeline& timeline_;
  BurstFinder deletions_;
  BurstFinder writes_;
};

}  // namespace tinykv::ctl::undo
