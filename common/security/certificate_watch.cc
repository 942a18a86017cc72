#include "common/security/certificate_watch.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr int64_t kExpiryWarningSeconds = int64_t{28} * 24 * 3600;
// Unchanged files are examined at this interval, because a large file of authorities takes time.
constexpr Duration kExaminationInterval = std::chrono::seconds(10);
constexpr Duration kExpiryLogInterval = std::chrono::hours(24);

std::vector<Monitor::Finding> JudgeCertificates(const TlsFiles& files, const ExpiryDates& dates,
                                                int64_t date) {
  std::vector<Monitor::Finding> findings;
  const auto judge = [&](std::string_view name, int64_t expiry, const char* remedy) {
    if (expiry - date > kExpiryWarningSeconds) return;
    const bool is_valid = expiry > date;
    findings.push_back(
        {.problem = Concat("has ", name, " that ", is_valid ? "expires" : "has expired", " on ",
                           UtcText(expiry)),
         .remedy = remedy,
         .is_note = is_valid});
  };
  judge("a certificate", dates.certificate,
        "replace the files security.certificate and security.key; this needs no restart");
  judge("a CA certificate", dates.ca,
        "add a new CA to security.ca everywhere, replace all certificates, and remove the old CA");
  const absl::Status verdict = VerifyCertificate(files, TlsSide::kServer, date);
  if (!verdict.ok() && dates.certificate > date && dates.ca > date) {
    findings.push_back({.problem = Concat("has a certificate that ", MessageOf(verdict)),
                        .remedy = "check security.certificate, security.ca and the clock"});
  }
  return findings;
}

}  // namespace

void CertificateWatch::Look(const TlsFiles& files) {
  if (files == examined_ && clock_.Now() < next_examination_) return;
  examined_ = files;
  next_examination_ = clock_.Now() + kExaminationInterval;
  const int64_t date = clock_.UnixMillis() / 1000;
  const ExpiryDates dates = FindExpiryDates(files, date);
  std::vector<Monitor::Finding> findings = JudgeCertificates(files, dates, date);
  std::vector<std::string> problems;
  for (const Monitor::Finding& finding : findings) problems.push_back(finding.problem);
  if (problems != logged_ || clock_.Now() - logged_at_ >= kExpiryLogInterval) {
    logged_ = std::move(problems);
    logged_at_ = clock_.Now();
    for (const Monitor::Finding& finding : findings) {
      log::Write(finding.is_note ? log::Level::kWarning : log::Level::kError,
                 "a certificate needs attention",
                 {{"problem", "the server " + finding.problem}, {"remedy", finding.remedy}});
    }
  }
  MutexLock lock(mutex_);
  dates_ = dates;
  findings_ = std::move(findings);
}

std::vector<Monitor::Finding> CertificateWatch::Findings() const {
  MutexLock lock(mutex_);
  return findings_;
}

void CertificateWatch::Collect(MetricSink& sink) const {
  MutexLock lock(mutex_);
  if (!dates_) return;
  const int64_t date = clock_.UnixMillis() / 1000;
  for (const auto& [file, expiry] :
       {std::pair("certificate", dates_->certificate), std::pair("ca", dates_->ca)}) {
    sink.Gauge("tinykv_certificate_expiry_seconds",
               "The time until the certificate of the server or its CA expires.",
               static_cast<double>(expiry - date), {{"file", file}});
  }
}

}  // namespace tinykv
