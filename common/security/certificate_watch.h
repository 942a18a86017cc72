// CertificateWatch warns four weeks before the certificate of a server or its CA expires, and while
// others would refuse the certificate. The warnings reach the log once a day, and at any time the
// metrics and the monitor.
//
// Thread-safety: safe. Only one thread may call Look().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/metrics.h"
#include "common/base/monitor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/security/certificates.h"
#include "common/security/key_files.h"

namespace tinykv {

class CertificateWatch {
 public:
  // `clock` must outlive the watch.
  explicit CertificateWatch(const Clock& clock) : clock_(clock) {}

  // Examines the contents of the files that the server uses. Call this regularly.
  void Look(const TlsFiles& files);

  // These report the result of the last Look(), or nothing before the first.
  std::vector<Monitor::Finding> Findings() const;
  void Collect(MetricSink& sink) const;

 private:
  const Clock& clock_;
  // Only Look() uses these.
  TlsFiles examined_;
  Duration next_examination_{0};
  std::vector<std::string> logged_;
  Duration logged_at_{0};

  mutable Mutex mutex_;
  std::optional<ExpiryDates> dates_ ABSL_GUARDED_BY(mutex_);
  std::vector<Monitor::Finding> findings_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv
