// TestAuthority creates certificates for tests, with the program openssl.
#pragma once

#include <cstdlib>
#include <string>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "common/security/key_files.h"

namespace tinykv {

class TestAuthority {
 public:
  TestAuthority() { Create("ca", "-addext basicConstraints=critical,CA:TRUE"); }

  // Creates a certificate with this common name, which is also valid for a server on 127.0.0.1.
  // Replaces an earlier one with the same name.
  TlsFiles Issue(const std::string& name) const {
    Create(name, "-CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1");
    return {.ca = ca(), .certificate = Path(name + ".crt"), .key = Path(name + ".key")};
  }

  // Creates or replaces a file, and returns its path.
  std::string Write(const std::string& name, const std::string& text) const {
    TKV_CHECK(WriteFileAtomically(PosixFileSystem(), Path(name), text).ok());
    return Path(name);
  }

  std::string ca() const { return Path("ca.crt"); }

 private:
  std::string Path(const std::string& name) const { return JoinPath(directory_.path(), name); }

  void Create(const std::string& name, const std::string& more) const {
    const std::string command =
        Concat("cd '", directory_.path(), "' && openssl req -x509 -config /dev/null -noenc ",
               "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=", name, " -out ", name,
               ".crt -keyout ", name, ".key ", more, " 2>/dev/null");
    TKV_CHECK(std::system(command.c_str()) == 0);
  }

  const TemporaryDirectory directory_;
};

}  // namespace tinykv
