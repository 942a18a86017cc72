// These pure functions judge a cluster by what its servers report.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/ctl/product/doctor/evidence.h"

namespace tinykv::ctl {

inline constexpr char kNoStoreAnswers[] = "no store answers";
// A member of the scheduler lags if it lacks more entries. It gets about three per second.
inline constexpr uint64_t kMemberLagMax = 15;

// Returns what is wrong, the outages first.
std::vector<care::Finding> ExamineCluster(const Evidence& evidence);

// Returns the server with this number or address. Errors: kNotFound; kInvalidArgument if a store
// and a scheduler have the number.
absl::StatusOr<care::ServerId> FindServer(const Evidence& evidence, const std::string& name);

// Returns why these servers must not stop together. Something that is unknown is a reason, too.
std::vector<std::string> ReasonsNotToStop(const Evidence& evidence,
                                          const std::set<care::ServerId>& stopping);

}  // namespace tinykv::ctl
