#include "stage3-multiraft/scheduler/service/clock_record.h"

#include <algorithm>

#include "common/storage/clock_history.h"

namespace tinykv::scheduler {
namespace {

// People name whole seconds, so a smaller lead does not matter.
constexpr int64_t kHarmlessLeadMs = 500;
constexpr int kJumpsMax = 32;

// Returns the date since which timestamps may have been ahead. A wrong clock is noticed only when
// it is corrected. Before that, it has made timestamps jump, which looks like a pause of the
// cluster. So blame the last jumps that are large enough together.
int64_t BeginOfLead(const schedulerpb::ClockHistory& history, const Reservation& reservation) {
  int64_t begin_ms = reservation.date_ms;
  int64_t unexplained_ms = reservation.timestamp_ms - reservation.date_ms;
  for (int i = history.jumps_size() - 1; i >= 0 && unexplained_ms > kUsualLeadMaxMs; --i) {
    const schedulerpb::ClockHistory::Jump& jump = history.jumps(i);
    unexplained_ms -= jump.to_ms() - jump.from_ms();
    begin_ms = std::min(begin_ms, jump.from_ms());
  }
  return unexplained_ms > kUsualLeadMaxMs ? 0 : begin_ms;
}

}  // namespace

bool NoteReservation(schedulerpb::ClockHistory& history, const Reservation& reservation) {
  const bool has_jumped = reservation.timestamp_ms - reservation.old_bound_ms > kUsualLeadMaxMs;
  if (has_jumped) {
    const int oldest = BeginningMs(history) == 0 ? 0 : 1;  // The beginning stays for good.
    if (history.jumps_size() >= kJumpsMax) history.mutable_jumps()->DeleteSubrange(oldest, 1);
    schedulerpb::ClockHistory::Jump& jump = *history.add_jumps();
    jump.set_from_ms(reservation.old_bound_ms);
    jump.set_to_ms(reservation.timestamp_ms);
  }
  const int64_t lead_ms = reservation.timestamp_ms - reservation.date_ms;
  if (lead_ms <= kHarmlessLeadMs) return has_jumped;

  const ClockPeriod last = history.periods().empty() ? ClockPeriod() : *history.periods().rbegin();
  const bool goes_on = !has_jumped && last.last_ms() == reservation.old_bound_ms &&
                       lead_ms <= last.error_ms() + kUsualLeadMaxMs;
  ClockPeriod period;
  period.set_first_ms(goes_on ? last.first_ms() : BeginOfLead(history, reservation));
  period.set_last_ms(reservation.new_bound_ms);
  period.set_error_ms(lead_ms);
  // While timestamps are ahead, they leave out the time in which no scheduler leads.
  if (!goes_on || reservation.is_first) period.set_steady_since_ms(reservation.timestamp_ms);
  AddClockPeriod(history, period);
  return true;
}

}  // namespace tinykv::scheduler
