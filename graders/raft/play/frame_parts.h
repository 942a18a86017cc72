// These functions write the parts of a frame (frame.h). Of a log with more than `entries_max`
// entries, they write only the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <span>

#include "graders/raft/raft_group.h"

namespace tinykv::grading {

// Returns large numbers as text, because JavaScript would round them.
nlohmann::json Exact(uint64_t number);

// These return the fields "log" and "omitted". A RaftLog also has "commit" and "compacted".
nlohmann::json JsonOf(std::span<const raft::Entry> entries, size_t entries_max);
nlohmann::json JsonOf(const raft::RaftLog& log, size_t entries_max);

// These return a member. That of a disk is down, and has no "id".
nlohmann::json JsonOf(const raft::RaftCore& core, size_t entries_max);
nlohmann::json JsonOf(const RaftDisk& disk, size_t entries_max);

nlohmann::json MembersOf(const RaftGroup& group, size_t entries_max);

// Returns a message in flight, without its selector.
nlohmann::json JsonOf(const raft::Message& message, uint64_t number);

}  // namespace tinykv::grading
