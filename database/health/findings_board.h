// FindingsBoard shows the dashboard and the alerts what a member of the scheduler knows about the
// servers. It also works while no member leads.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/metrics.h"
#include "common/base/mutex.h"
#include "database/health/diagnosis.h"

namespace tinykv::control {

class FindingsBoard {
 public:
  // `report` is called on any thread.
  explicit FindingsBoard(std::function<carepb::HealthReport()> report)
      : report_(std::move(report)) {}

  // Replaces the problems that the registrar has found.
  void SetProblems(std::vector<carepb::Problem> problems);
  // Replaces the seconds by which the continuous backups are behind, by their names.
  void SetBackupLags(std::map<std::string, double> lags);

  // Returns the content of the route /findings.
  std::string Json() const;
  void Collect(MetricSink& sink) const;

 private:
  Diagnosis DiagnosisOf(const carepb::HealthReport& report) const;

  const std::function<carepb::HealthReport()> report_;
  mutable Mutex mutex_;
  std::vector<carepb::Problem> problems_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, double> backup_lags_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::control
