// FailedAttempts records the failed attempts of a call and summarizes them in one error.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/env/clock.h"

namespace tinykv {

class FailedAttempts {
 public:
  // Records an attempt at `address` that ended with `status`. REQUIRES: the message of `status`
  // begins with the address. `store_id` is 0 unless the address is known to be a store's.
  void Add(const std::string& address, const absl::Status& status, uint64_t store_id = 0);

  // Returns the error of a call that took `spent`. It has the code and the payloads of the last
  // attempt, or of a store with a full disk if the others have only referred to it. Its message
  // gives the number of attempts and the last error for each address. If there was only one
  // attempt, its error is returned unchanged. If there was none, the call was too slow without an
  // error, and the result is kDeadlineExceeded. The failure of TLS at any address is kept, too.
  absl::Status Summary(Duration spent) const;

 private:
  struct Tried {
    std::string address;
    uint64_t store_id = 0;
    int attempts = 0;
    absl::Status last_error = {};
  };

  std::vector<Tried> tried_;  // in the order of their first attempts
  absl::Status last_error_;
};

// Formats a duration like "4.25 s".
std::string SecondsText(Duration duration);

}  // namespace tinykv
