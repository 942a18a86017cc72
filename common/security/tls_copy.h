// TlsCopy keeps the files for TLS in memory, under paths that only this process can read.
//
// For outgoing connections, gRPC can renew certificates only by watching files, and it uses
// whatever it finds there. So a server lets it watch this copy, which gets only checked contents.
//
// Thread-safety: none. Other threads may read the paths at any time.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/security/key_files.h"

namespace tinykv {

class TlsCopy {
 public:
  // Errors: the system has no files in memory, or no /proc.
  static absl::StatusOr<std::unique_ptr<TlsCopy>> Create(const TlsFiles& contents);
  ~TlsCopy();

  TlsCopy(const TlsCopy&) = delete;
  TlsCopy& operator=(const TlsCopy&) = delete;

  TlsFiles paths() const;
  // Replaces the contents. A reader sees either the old or the new content of a file.
  absl::Status Replace(const TlsFiles& contents);

 private:
  TlsCopy() = default;

  int ca_ = -1;
  int pair_ = -1;  // The certificate and its key share a file, so they change together.
};

}  // namespace tinykv
