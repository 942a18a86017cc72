// These functions describe the records of transactions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "common/storage/txn_records.h"
#include "graders/sim/planned_write.h"

namespace tinykv::grading {

// Returns a short key or value in quotes, or both ends of a long one.
std::string Shown(std::string_view bytes);

// Returns the time of a timestamp in milliseconds, such as 10. If its counter is not 0, it follows
// a point: 10.1.
std::string TimeText(uint64_t timestamp);

// Returns a text such as: the region error "not leader".
std::string StatusText(const absl::Status& status);

// Returns what a record is, such as: the lock of key "a".
std::string PlaceText(const Place& place);

// Return a text such as: (put by transaction 10, value "v").
std::string RecordText(const txn::LockRecord& lock);
std::string RecordText(const txn::WriteRecord& write);

// Returns a text such as: the lock of key "a": (put by transaction 10, …).
std::string RecordText(const Place& place, const std::string& bytes);

// Returns the first difference between the records in two storages, such as: there must be no lock
// of key "a". Returns "" if there is none.
std::string RecordDifference(const Content& expected, const Content& found);

}  // namespace tinykv::grading
