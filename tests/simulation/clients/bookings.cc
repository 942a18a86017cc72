// These clients share no key that they write, so only the isolation level protects their rule.
#include <chrono>

#include "tests/simulation/clients/shift.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

constexpr size_t kPlaces = 2;
constexpr Duration kBookingInterval = std::chrono::seconds(3);

// Takes a free place, or empties a full room. If `counter` is not empty, also counts the visit
// there.
absl::Status Book(blocking::Transaction& txn, const std::string& room, const std::string& counter) {
  TKV_ASSIGN_OR_RETURN(const auto guests, txn.Scan(room + '/', room + '0'));
  if (guests.size() > kPlaces) {
    Found("a room for ", kPlaces, " has ", guests.size(), " bookings at ", txn.timestamp());
  }
  if (!counter.empty()) TKV_RETURN_IF_ERROR(txn.Add(counter, 1).status());
  if (guests.size() == kPlaces) TKV_RETURN_IF_ERROR(txn.DeleteRange(room + '/', room + '0'));
  txn.Put(Concat(room, '/', txn.timestamp()), "booked");
  return absl::OkStatus();
}

}  // namespace

void StartBookings(Shift& shift) {
  Cluster& cluster = shift.cluster();
  for (const char* name : {"guest-1", "guest-2", "guest-3"}) {
    shift.AddClient(name, [&]() -> Shift::Step {
      ClientOptions options = cluster.OptionsOfClient();
      if (cluster.random().OneIn(2)) options.address = cluster.schedulers().front()->address();
      const std::shared_ptr<Database> database =
          Database::Open(options,
                         {.seed = options.seed, .isolation = IsolationLevel::kSerializable})
              .value();
      return [&, database] {
        Thread::Sleep(kBookingInterval - cluster.Now() % kBookingInterval);  // All begin together.
        // The tables lie between the two keys, so these are often in different regions.
        const std::string counter = cluster.random().OneIn(3) ? shift.prefix() + "visits" : "";
        const auto commit = blocking::Run(*database, [&](blocking::Transaction& txn) {
          return Book(txn, shift.prefix() + "room", counter);
        });
        if (commit.ok()) cluster.Note(Feature::kSerializable);
        if (absl::IsUnimplemented(commit.status()))
          Found("a booking has failed: ", MessageOf(commit.status()));
      };
    });
  }
}

}  // namespace tinykv::simulation
