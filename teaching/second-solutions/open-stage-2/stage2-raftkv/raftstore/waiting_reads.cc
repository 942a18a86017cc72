#include "stage2-raftkv/raftstore/waiting_reads.h"

#include <utility>

namespace tinykv::raftstore {

uint64_t WaitingReads::Add(uint64_t tick, ReadDone done) {
  reads_.push_back({++last_number_, tick, std::move(done)});
  return last_number_;
}

void WaitingReads::Confirm(const raft::ReadState& read) {
  for (Read& one : reads_) {
    if (one.number == read.request) one.index = read.index;
  }
}

void WaitingReads::Refuse(uint64_t number, const absl::Status& why) {
  Answer(why, [number](const Read& read) { return read.number == number; });
}

void WaitingReads::GiveUp(uint64_t tick, const absl::Status& why) {
  Answer(why, [tick](const Read& read) { return !read.index && read.tick < tick; });
}

void WaitingReads::RefuseAll(const absl::Status& why) {
  Answer(why, [](const Read&) { return true; });
}

}  // namespace tinykv::raftstore
