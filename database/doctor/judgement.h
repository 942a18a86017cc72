// These pure functions judge a cluster by what its servers report.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "database/doctor/evidence.h"

namespace tinykv::ctl {

// A member of the scheduler lags if it lacks more entries. It gets about three per second.
inline constexpr uint64_t kMemberLagMax = 15;

// Adds what only a look at all servers and regions shows to what the servers say themselves.
control::Diagnosis DiagnoseCluster(const Evidence& evidence);
// Returns what to do. This offers to replace a server only if the others can do without its data.
std::string AdviceOn(const control::Finding& finding, const Evidence& evidence);

// Returns the server with this number or address, or all servers on the host with this name.
// Errors: kNotFound; kInvalidArgument if a store and a scheduler have the number.
absl::StatusOr<std::set<control::ServerId>> FindServers(const Evidence& evidence,
                                                        const std::string& name);

// Returns why the stop of these servers would make things worse than they are. Something that is
// unknown is a reason, too.
std::vector<std::string> ReasonsNotToStop(const Evidence& evidence,
                                          const std::set<control::ServerId>& stopping);
// Returns whether each Raft group of the server has a leader and an up-to-date majority elsewhere.
bool IsReplaceable(const Evidence& evidence, control::ServerId server);
// Returns whether `servers` have enough disk space to be a leader and a majority for new data.
bool HaveSpace(const Evidence& evidence, const std::vector<control::ServerId>& servers, int voters);

}  // namespace tinykv::ctl
