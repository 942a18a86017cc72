// These functions tell whether others accept the certificate of a server, and for how long. `files`
// has the contents of the files, as ReadTlsFiles() returns them. Dates are seconds since 1970.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "common/security/key_files.h"

namespace tinykv {

// TlsSide says whether a program accepts a connection or opens it. Servers do both.
enum class TlsSide { kServer, kClient };

// Returns OK if a program that trusts `files.ca` accepts `files.certificate` from `side` at `date`.
// Errors: kInvalidArgument, with a message that can follow "the certificate".
absl::Status VerifyCertificate(const TlsFiles& files, TlsSide side, int64_t date);

// Makes OpenSSL call `report` whenever this client refuses a certificate, also inside gRPC, whose
// errors lack the reason. `report` gets a sentence, on any thread. Call this once.
void ReportRefusedCertificates(void (*report)(const std::string& reason));

struct ExpiryDates {
  int64_t certificate = 0;  // the earliest of the certificate and its chain
  // The earliest of the authorities. One that has expired counts only if it has signed the chain.
  // One that was renewed with the same key counts with its latest date.
  int64_t ca = 0;
};
ExpiryDates FindExpiryDates(const TlsFiles& files, int64_t date);

// Returns a text such as "2026-11-21 03:14:50 UTC".
std::string UtcText(int64_t date);

}  // namespace tinykv
