// A Diagnosis judges all servers of a cluster by what they report. It gives each server one state,
// and each cause one finding. `tinykv-ctl doctor`, `can-stop`, the dashboard and the alerts use it.
//
// Thread-safety: compatible.
#pragma once

#include <utility>
#include <vector>

#include "database/health/symptoms.h"

namespace tinykv::control {

class Diagnosis {
 public:
  // Begins with the symptoms of the servers, the links between them that stay cut, and those of the
  // leading scheduler's `problems` that add something to this.
  Diagnosis(const HealthMap& servers, const std::vector<carepb::Problem>& problems);

  // The result is valid until the next call.
  Finding& Add(Finding finding) { return all_.emplace_back(std::move(finding)); }

  State StateOf(ServerId server) const;
  // Returns whether a finding says why a server does not work.
  bool Explains(ServerId server) const;

  // Returns the findings that no other one explains: outages, then problems, then notes.
  std::vector<Finding> Findings() const;

 private:
  bool IsExplained(const Finding& finding) const;

  std::vector<Finding> all_;
};

// Adds what a server says about itself, and what it has heard from those that are still missing.
void AddReport(const carepb::HealthReport& report, HealthMap& servers);

// Returns null unless the last greeting from one server to the other has failed.
const carepb::BrokenLink* FindBrokenLink(const HealthMap& servers, ServerId from, ServerId to);

}  // namespace tinykv::control
