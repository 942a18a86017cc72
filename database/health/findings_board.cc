#include "database/health/findings_board.h"

#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

namespace tinykv::control {

void FindingsBoard::SetProblems(std::vector<carepb::Problem> problems) {
  MutexLock lock(mutex_);
  problems_ = std::move(problems);
}

void FindingsBoard::SetBackupLags(std::map<std::string, double> lags) {
  MutexLock lock(mutex_);
  backup_lags_ = std::move(lags);
}

std::string FindingsBoard::Json() const {
  nlohmann::json list = nlohmann::json::array();
  const Diagnosis diagnosis = DiagnosisOf(report_());
  for (const Finding& one : diagnosis.Findings()) {
    list.push_back({{one.is_note() ? "note" : "problem", one.problem},
                    {"remedy", one.Advice()},
                    {"server", one.server.Name()},
                    {"cause", one.rule().name}});
    if (one.server.id != 0) list.back()["state"] = NameOf(diagnosis.StateOf(one.server));
  }
  return list.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

void FindingsBoard::Collect(MetricSink& sink) const {
  if (!sink.wants_details()) return;
  const carepb::HealthReport report = report_();
  // A follower leaves the findings to the leader, so that each of them raises one alert.
  const bool follows =
      !report.own().leads() && std::ranges::any_of(report.heard(), &carepb::Health::leads);
  std::set<ServerId> troubled;
  std::set<MetricSink::Labels> series;
  for (const Finding& one : follows ? std::vector<Finding>() : DiagnosisOf(report).Findings()) {
    if (!one.is_note()) troubled.insert(one.server);
    series.insert({{"server", one.server.Name()},
                   {"cause", std::string(one.rule().name)},
                   {"level", one.is_note() ? "note" : "problem"}});
  }
  sink.Gauge("tinykv_scheduler_problems",
             "Problems of servers that the leading scheduler knows; tinykv-ctl doctor names them.",
             static_cast<double>(troubled.size()));
  for (const MetricSink::Labels& labels : series) {
    sink.Gauge("tinykv_scheduler_finding",
               "1 for each finding of tinykv-ctl doctor about a server.", 1, labels);
  }
  MutexLock lock(mutex_);
  for (const auto& [name, seconds] : backup_lags_) {
    sink.Gauge("tinykv_scheduler_backup_lag_seconds",
               "Age of the newest moment that a continuous backup can restore.", seconds,
               {{"backup", name}});
  }
}

Diagnosis FindingsBoard::DiagnosisOf(const carepb::HealthReport& report) const {
  HealthMap servers;
  AddReport(report, servers);
  MutexLock lock(mutex_);
  Diagnosis diagnosis(servers, problems_);
  // The registrar knows the silent stores, but not the silent members.
  for (const carepb::BrokenLink& link : report.own().broken_links()) {
    const ServerId member = ServerId::Of(link.to());
    if (servers.contains(member)) continue;
    diagnosis.Add(MakeFinding(Cause::kNoAnswer, {member}, member.Name() + " does not answer"));
  }
  return diagnosis;
}

}  // namespace tinykv::control
