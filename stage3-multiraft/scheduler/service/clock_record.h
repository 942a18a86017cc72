// A timestamp usually tells the date at which it was taken. But timestamps never go back, so they
// are ahead for some seconds after an election, and for days after a wrong clock. The scheduler
// records these periods. Clients refuse to turn a date in one of them into a timestamp.
#pragma once

#include <cstdint>

#include "proto/schedulerpb.pb.h"

namespace tinykv::scheduler {

// Reservation describes the moment at which the leader saves a new bound of timestamps. All times
// are in milliseconds since 1970.
struct Reservation {
  int64_t date_ms = 0;
  int64_t timestamp_ms = 0;  // the time that timestamps have reached
  int64_t old_bound_ms = 0;
  int64_t new_bound_ms = 0;
  bool is_first = false;  // of this leadership
};

// Updates `history`. Returns whether it has changed, and must be saved with the bound.
bool NoteReservation(schedulerpb::ClockHistory& history, const Reservation& reservation);

}  // namespace tinykv::scheduler
