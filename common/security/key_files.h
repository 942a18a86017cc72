// These functions read and check the files with certificates, keys and tokens. The libraries that
// use such files later report mistakes without naming the file.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace tinykv {

// TlsFiles has the paths of files in the PEM format, or their contents.
struct TlsFiles {
  std::string ca = {};           // the certificates of the authorities that are trusted
  std::string certificate = {};  // the own certificate, and then its chain; optional for a client
  std::string key = {};          // the private key of the own certificate

  bool operator==(const TlsFiles&) const = default;
};

// Returns the contents of the files.
// Errors: those of reading; kInvalidArgument if a file has the wrong content, if the key does not
// belong to the certificate, or if the certificate has expired. The message names the file.
absl::StatusOr<TlsFiles> ReadTlsFiles(const TlsFiles& paths);

// Returns the token in a file, without the end of its line.
// Errors: those of reading; kInvalidArgument if the token is short or has other characters than
// printable ASCII.
absl::StatusOr<std::string> ReadToken(const std::string& path);

}  // namespace tinykv
