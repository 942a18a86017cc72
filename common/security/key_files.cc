#include "common/security/key_files.h"

#include <algorithm>
#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "common/base/status.h"
#include "common/env/file_system.h"
#include "common/env/small_file.h"

namespace tinykv {
namespace {

// A server does not limit the attempts to guess a token, so a token must not be short.
constexpr size_t kTokenBytesMin = 16;
constexpr size_t kTokenBytesMax = 1024;

// Returns the first object in `pem` that `read` finds, or null.
template <typename Object, typename Read>
auto FromPem(const std::string& pem, Read read, void (*free)(Object*)) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  char no_password[] = "";  // Without this, OpenSSL would ask for a password on the terminal.
  std::unique_ptr<Object, void (*)(Object*)> object(
      read(input.get(), nullptr, nullptr, no_password), free);
  ERR_clear_error();
  return object;
}

absl::Status NoCertificate(const std::string& path) {
  return InvalidArgument(path, " has no certificate; name a file in the PEM format");
}

absl::Status CheckPair(const TlsFiles& paths, const TlsFiles& contents) {
  const auto certificate = FromPem(contents.certificate, PEM_read_bio_X509, X509_free);
  if (certificate == nullptr) return NoCertificate(paths.certificate);
  if (X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0) {
    return InvalidArgument("the certificate in ", paths.certificate, " has expired; renew it");
  }
  const auto key = FromPem(contents.key, PEM_read_bio_PrivateKey, EVP_PKEY_free);
  if (key == nullptr) {
    return InvalidArgument(paths.key, " has no private key; name a file in the PEM format that ",
                           "has no password");
  }
  if (EVP_PKEY_eq(X509_get0_pubkey(certificate.get()), key.get()) == 1) return absl::OkStatus();
  ERR_clear_error();
  return InvalidArgument("the key in ", paths.key, " does not belong to the certificate in ",
                         paths.certificate, "; name the files of one pair");
}

}  // namespace

absl::StatusOr<TlsFiles> ReadTlsFiles(const TlsFiles& paths) {
  TlsFiles contents;
  TKV_ASSIGN_OR_RETURN(contents.ca, ReadSmallFile(PosixFileSystem(), paths.ca));
  if (FromPem(contents.ca, PEM_read_bio_X509, X509_free) == nullptr) return NoCertificate(paths.ca);
  if (paths.certificate.empty()) return contents;
  TKV_ASSIGN_OR_RETURN(contents.certificate, ReadSmallFile(PosixFileSystem(), paths.certificate));
  TKV_ASSIGN_OR_RETURN(contents.key, ReadSmallFile(PosixFileSystem(), paths.key));
  TKV_RETURN_IF_ERROR(CheckPair(paths, contents));
  return contents;
}

absl::StatusOr<std::string> ReadToken(const std::string& path) {
  TKV_ASSIGN_OR_RETURN(std::string token, ReadSmallFile(PosixFileSystem(), path));
  token.erase(token.find_last_not_of("\r\n") + 1);
  const bool is_printable = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (is_printable && token.size() >= kTokenBytesMin && token.size() <= kTokenBytesMax)
    return token;
  return InvalidArgument(path, " must have one word of ", kTokenBytesMin, " to ", kTokenBytesMax,
                         " ASCII characters; create it with: openssl rand -hex 32");
}

}  // namespace tinykv
