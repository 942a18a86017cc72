// These pure functions judge all servers of a cluster by what they report. `tinykv-ctl doctor`, the
// dashboard and the alerts show their results.
#pragma once

#include <string>
#include <vector>

#include "stage3-multiraft/product/health/symptoms.h"

namespace tinykv::care {

struct Finding {
  std::string problem = {};
  std::string remedy = {};
  bool is_outage = false;  // It makes requests fail.
  bool is_note = false;    // It is worth knowing, but no problem.
  bool may_pass = false;   // Each split or election causes it for a moment.
  ServerId server = {};    // Its id is 0 unless the finding is about one server.
  std::string cause = {};  // See Symptom.
};

// Adds what a server says about itself, and what it has heard from those that are still missing.
void AddReport(const carepb::HealthReport& report, HealthMap& servers);

// Returns null unless the last greeting from one server to the other has failed.
const carepb::BrokenLink* FindBrokenLink(const HealthMap& servers, ServerId from, ServerId to);

// Returns the symptoms of the servers, the links between them that stay cut, and those of the
// scheduler's `problems` that add something to this.
std::vector<Finding> DiagnoseServers(const HealthMap& servers,
                                     const std::vector<carepb::Problem>& problems);

}  // namespace tinykv::care
