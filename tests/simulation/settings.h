// Settings gives each server values of its own, as a cluster has them in the middle of a change.
//
// It draws from the table of all settings (AddServerKeys()), so a new setting takes part without
// further work. A server gets new values at each start, until EndChange() is called for it.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/config/server_config.h"
#include "common/server/server_main.h"
#include "tests/simulation/plan.h"
#include "tests/simulation/system/host.h"

namespace tinykv::simulation {

class Settings {
 public:
  // `plan` must outlive this object.
  explicit Settings(const Plan& plan) : plan_(plan) {}

  // Returns the flags for a start of `server`. `usual` has those of the plan, as --NAME=VALUE.
  std::vector<std::string> DrawFlags(const Host& server, const ServerProgram& program,
                                     const std::vector<std::string>& usual);
  // Returns the settings of the last start. REQUIRES: the server has started.
  const ServerConfig& Of(const Host& server) const { return configs_.at(server.node()); }

  // Gives the server the flags of the plan from its next start on.
  void EndChange(const Host& server) { changed_.insert(server.node()); }
  // Does the same for all servers, including future ones.
  void EndChange() { is_changing_ = false; }

 private:
  const Plan& plan_;
  bool is_changing_ = plan_.Has(Feature::kUnequalSettings);
  Random random_ = Random(~plan_.seed);
  std::set<sim::NodeId> changed_;
  std::map<sim::NodeId, ServerConfig> configs_;
};

}  // namespace tinykv::simulation
