// This file creates and checks the admin command CompactLog, and counts the bytes of a log.
#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/compact_log.h"

namespace tinykv::raftstore {
namespace {

absl::Status Propose(const raft::RaftCore& core, const metapb::Region&,
                     const raft_cmdpb::AdminRequest& request) {
  const raft::Index index = request.compact_log().compact_index();
  if (core.log().TermAt(index) == request.compact_log().compact_term()) return absl::OkStatus();
  return InvalidArgument("the log cannot be compacted to entry ", index, " of term ",
                         request.compact_log().compact_term(), ", which it does not have");
}

}  // namespace

LogLimits ShareOf(const LogLimits& limits, size_t regions) {
  // Each log may have this many bytes. With less, members that lag only a little need snapshots.
  const uint64_t bytes_min = std::min<uint64_t>(1 << 20, limits.store_bytes_max / 256);
  const uint64_t share = limits.store_bytes_max / std::max<size_t>(regions, 1);
  LogLimits result = limits;
  result.bytes_max = std::min(limits.bytes_max, std::max(share, bytes_min));
  return result;
}

LogBytes::LogBytes(const raft::RaftLog& log) {
  for (raft::Index i = log.first_index(); i <= log.applied(); ++i) Add(raft::SizeOf(log.At(i)));
}

uint64_t LogBytes::Count(const raft::RaftLog& log, raft::Index applied) {
  ++calls_;
  if (added_ > 0) pieces_.push_back({.last = applied, .bytes = added_, .call = calls_});
  bytes_ += std::exchange(added_, 0);
  while (!pieces_.empty() && pieces_.front().last < log.first_index()) {
    bytes_ -= pieces_.front().bytes;
    pieces_.pop_front();
  }
  return bytes_;
}

bool LogBytes::IsStale(uint64_t calls) const {
  constexpr uint64_t kBytesMin = 256 << 10;
  return bytes_ >= kBytesMin && calls_ - pieces_.front().call >= calls;
}

std::optional<raft::EntryId> WantedCompaction(const raft::RaftCore& core, raft::Index applied,
                                              uint64_t log_bytes, const LogLimits& limits) {
  const raft::Index first = core.log().last_included().index;
  if (applied <= first) return std::nullopt;
  const uint64_t entries = applied - first;
  if (entries < limits.entries_max && log_bytes < limits.bytes_max) return std::nullopt;
  const bool is_far_too_long = entries >= limits.entries_max + limits.entries_max / 2 ||
                               log_bytes >= limits.bytes_max + limits.bytes_max / 2;
  return ChooseCompaction(core, applied, is_far_too_long);
}

raft_cmdpb::AdminRequest CompactLogRequest(const raft::EntryId& last) {
  raft_cmdpb::AdminRequest request;
  request.set_cmd_type(raft_cmdpb::CompactLog);
  request.mutable_compact_log()->set_compact_index(last.index);
  request.mutable_compact_log()->set_compact_term(last.term);
  return request;
}

AdminHandler CompactLogHandler() {
  return {
      .propose = Propose,
      .apply = [](const raft::EntryId& id, const raft_cmdpb::AdminRequest& request,
                  AppliedRegion& region, Effect&) { return ApplyCompactLog(id, request, region); }};
}

}  // namespace tinykv::raftstore
