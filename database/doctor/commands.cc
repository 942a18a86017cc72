// This file has the commands doctor and can-stop.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "database/ctl/operator_commands.h"
#include "database/doctor/judgement.h"

namespace tinykv::ctl {
namespace {

using control::Finding;

constexpr Duration kPassingTime = std::chrono::milliseconds(700);
constexpr int kLooksMax = 4;

// The stores create a new region one after the other, and must then elect its leader. That is no
// outage. So this looks again while all stores work, and the deadline leaves time for it.
absl::StatusOr<Evidence> GatherPatiently(const Session& session) {
  const auto timers = MakeThreadExecutor({.name = "doctor"});
  for (int looks = 1;; ++looks) {
    const Duration began = SystemClock().Now();
    TKV_ASSIGN_OR_RETURN(Evidence evidence, GatherEvidence(session));
    const Duration now = SystemClock().Now();
    const bool has_time = now + 2 * (kPassingTime + now - began) < session.deadline.limit().end();
    if (looks == kLooksMax || !has_time ||
        std::ranges::none_of(DiagnoseCluster(evidence).Findings(), &Finding::may_pass))
      return evidence;
    WaitFor(InlineExecutor(), SleepFor(*timers, kPassingTime));
  }
}

}  // namespace

absl::StatusOr<ExitCode> RunDoctor(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto evidence, GatherPatiently(session));
  const control::Diagnosis diagnosis = DiagnoseCluster(evidence);
  const std::vector<Finding> findings = diagnosis.Findings();
  for (const Finding& one : findings) {
    if (session.json) {
      session.PrintJson(
          {{one.is_note() ? "note" : "problem", one.problem},
           {"remedy", AdviceOn(one, evidence)},
           {"is_outage", one.is_outage()},
           {"server", one.server.Name()},
           {"cause", one.rule().name},
           {"state", one.server.id == 0 ? "" : control::NameOf(diagnosis.StateOf(one.server))}});
    } else {
      const char* kind = one.is_note() ? "note:    " : "warning: ";
      session.out << (one.is_outage() ? "outage:  " : kind) << one.problem
                  << "\n  to do: " << AdviceOn(one, evidence) << '\n';
    }
  }
  const bool is_well = std::ranges::all_of(findings, &Finding::is_note);
  if (is_well && !session.json) session.out << "no problem was found\n";
  return is_well ? ExitCode::kOk : ExitCode::kNotFound;
}

absl::StatusOr<ExitCode> RunCanStop(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const auto evidence, GatherEvidence(session));
  if (evidence.health.empty() && !evidence.cluster.stores.empty()) {
    return session.Fail(evidence.cluster.stores.front().error);  // No server has answered.
  }
  std::set<control::ServerId> stopping;
  std::vector<std::string> names;
  for (const std::string& name : arguments.servers) {
    TKV_ASSIGN_OR_RETURN(const auto servers, FindServers(evidence, name));
    for (const control::ServerId server : servers) {
      if (stopping.insert(server).second) names.push_back(server.Name());
    }
  }
  const std::vector<std::string> reasons = ReasonsNotToStop(evidence, stopping);
  if (session.json) {
    session.PrintJson({{"can_stop", reasons.empty()}, {"servers", names}, {"reasons", reasons}});
  } else {
    if (reasons.empty())
      session.out << "yes: " << absl::StrJoin(names, " and ") << " can stop now\n";
    for (const std::string& reason : reasons) session.out << "no: " << reason << '\n';
  }
  return reasons.empty() ? ExitCode::kOk : ExitCode::kNotFound;
}

std::string ExplainOutage(const Session& session) {
  ClientOptions options = session.options;
  options.deadline = std::chrono::seconds(1);
  if (session.options.deadline < options.deadline) return "";  // The user is in a hurry.
  const auto evidence = GatherEvidence(session.With(session.client, options));
  if (!evidence.ok()) return "";
  const std::vector<Finding> findings = DiagnoseCluster(*evidence).Findings();
  if (findings.empty() || !findings.front().is_outage()) return "";
  if (findings.front().cause == control::Cause::kNoStore) return "";  // The error says this, too.
  return findings.front().problem + "; tinykv-ctl doctor says what to do";
}

}  // namespace tinykv::ctl
