// These pure functions say what is wrong with one server, and how fit it is to lead. Stores,
// schedulers, the dashboard and `tinykv-ctl doctor` all use them, so they agree with each other.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "proto/carepb.pb.h"

namespace tinykv::care {

// A server does not work if it, or its disk, has not answered for this long.
inline constexpr std::chrono::milliseconds kStallMax = std::chrono::seconds(5);

// ServerId tells the stores and the members of the scheduler apart. They may have equal numbers.
struct ServerId {
  static ServerId Of(const carepb::Server& server) { return {server.is_scheduler(), server.id()}; }
  // Returns a text such as "store 4" or "scheduler 2". It is empty for the id 0.
  std::string Name() const;
  auto operator<=>(const ServerId&) const = default;

  bool is_scheduler = false;
  uint64_t id = 0;
};

// HealthMap has the servers of which there is a sign of life.
using HealthMap = std::map<ServerId, carepb::Health>;

// A leader hands over to a follower with an earlier value, and never to one with the same value.
enum class Fitness {
  kHealthy,
  kDegraded,  // It serves all requests, but worse than the others would.
  kImpaired,  // It refuses some requests.
  kUnable,
};

struct Symptom {
  std::string cause;  // a name for scripts and alerts, such as "slow_disk"
  Fitness fitness;
  std::string text;  // follows the name of the server
  std::string remedy;
  bool is_note = false;  // It does no harm yet.
};

// Returns all symptoms, the worst ones first.
std::vector<Symptom> SymptomsOf(const carepb::Health& health);
Fitness FitnessOf(const carepb::Health& health);
bool HasSlowDisk(const carepb::Health& health);

// Sets the fields of `own` that compare it with the other servers of its kind.
void CompareWithOthers(carepb::Health& own, const HealthMap& others);

// Returns the advice for a store whose data is lost.
std::string ReplacementOf(uint64_t store);
// Returns the beginning of a message, as the valid UTF-8 that a field of a request needs.
std::string SafeText(const absl::Status& status);

}  // namespace tinykv::care
