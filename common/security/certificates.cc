#include "common/security/certificates.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <limits>
#include <memory>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "common/base/status.h"

namespace tinykv {
namespace {

using OwnedCertificate = std::unique_ptr<X509, decltype(&X509_free)>;

std::vector<OwnedCertificate> CertificatesIn(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  std::vector<OwnedCertificate> certificates;
  char no_password[] = "";
  while (X509* next = PEM_read_bio_X509(input.get(), nullptr, nullptr, no_password)) {
    certificates.emplace_back(next, X509_free);
  }
  ERR_clear_error();  // gRPC would take the end of the input for an error of its own.
  return certificates;
}

int64_t DateOf(const ASN1_TIME* time) {
  std::tm parts = {};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

int64_t ExpiryOf(const OwnedCertificate& certificate) {
  return DateOf(X509_get0_notAfter(certificate.get()));
}

// The chain of `check` may be gone already, so this looks only at the certificate itself.
absl::Status WhyRefused(X509_STORE_CTX& check) {
  const int error = X509_STORE_CTX_get_error(&check);
  const X509* certificate = X509_STORE_CTX_get0_cert(&check);
  const bool is_of_ca = X509_STORE_CTX_get_error_depth(&check) > 0;
  if (error == X509_V_ERR_CERT_HAS_EXPIRED) {
    if (is_of_ca) return InvalidArgument("is signed by a CA that has expired");
    return InvalidArgument("has expired on ", UtcText(DateOf(X509_get0_notAfter(certificate))));
  }
  if (error == X509_V_ERR_CERT_NOT_YET_VALID) {
    if (is_of_ca) return InvalidArgument("is signed by a CA that is not valid yet");
    return InvalidArgument("is not valid before ",
                           UtcText(DateOf(X509_get0_notBefore(certificate))));
  }
  return InvalidArgument("does not verify against the CA: ", X509_verify_cert_error_string(error));
}

void (*report_refusal)(const std::string&) = nullptr;

// OpenSSL calls this at the end of each verification, to free data that a program may have
// attached.
void OnEndOfVerification(void* parent, void*, CRYPTO_EX_DATA*, int, long, void*) {
  auto& check = *static_cast<X509_STORE_CTX*>(parent);
  const X509* certificate = X509_STORE_CTX_get0_cert(&check);
  if (X509_STORE_CTX_get_error(&check) == X509_V_OK || certificate == nullptr) return;
  std::array<char, 256> name = {};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(),
                            static_cast<int>(name.size()));
  report_refusal(Concat("the certificate of the server ", Quote(name.data()), " ",
                        MessageOf(WhyRefused(check))));
}

}  // namespace

absl::Status VerifyCertificate(const TlsFiles& files, TlsSide side, int64_t date) {
  const std::vector<OwnedCertificate> chain = CertificatesIn(files.certificate);
  if (chain.empty()) return InvalidArgument("is missing");
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> trusted(X509_STORE_new(),
                                                                        X509_STORE_free);
  for (const OwnedCertificate& authority : CertificatesIn(files.ca)) {
    X509_STORE_add_cert(trusted.get(), authority.get());
  }
  const auto free_list = [](STACK_OF(X509) * list) { sk_X509_free(list); };
  const std::unique_ptr<STACK_OF(X509), decltype(free_list)> shown(sk_X509_new_null(), free_list);
  for (const OwnedCertificate& link : chain) sk_X509_push(shown.get(), link.get());
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  if (X509_STORE_CTX_init(check.get(), trusted.get(), chain.front().get(), shown.get()) != 1) {
    return InvalidArgument("cannot be checked");
  }
  X509_STORE_CTX_set_default(check.get(), side == TlsSide::kServer ? "ssl_server" : "ssl_client");
  X509_STORE_CTX_set_time(check.get(), 0, date);
  const bool is_accepted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return is_accepted ? absl::OkStatus() : WhyRefused(*check);
}

void ReportRefusedCertificates(void (*report)(const std::string& reason)) {
  report_refusal = report;
  X509_STORE_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, OnEndOfVerification);
}

ExpiryDates FindExpiryDates(const TlsFiles& files, int64_t date) {
  constexpr int64_t kNever = std::numeric_limits<int64_t>::max();
  ExpiryDates dates = {.certificate = kNever, .ca = kNever};
  const std::vector<OwnedCertificate> chain = CertificatesIn(files.certificate);
  for (const OwnedCertificate& link : chain) {
    dates.certificate = std::min(dates.certificate, ExpiryOf(link));
  }
  const std::vector<OwnedCertificate> authorities = CertificatesIn(files.ca);
  int64_t latest = 0;
  for (const OwnedCertificate& authority : authorities) {
    EVP_PKEY* key = X509_get0_pubkey(authority.get());
    if (key == nullptr) continue;
    int64_t expiry = 0;
    for (const OwnedCertificate& other : authorities) {
      const EVP_PKEY* other_key = X509_get0_pubkey(other.get());
      if (other_key == nullptr || EVP_PKEY_eq(key, other_key) != 1) continue;
      expiry = std::max(expiry, ExpiryOf(other));
    }
    latest = std::max(latest, expiry);
    const auto has_signed = [key](const auto& link) { return X509_verify(link.get(), key) == 1; };
    if (expiry > date || std::ranges::any_of(chain, has_signed)) {
      dates.ca = std::min(dates.ca, expiry);
    }
  }
  ERR_clear_error();
  dates.ca = std::min(dates.ca, latest);
  return dates;
}

std::string UtcText(int64_t date) {
  const std::time_t time = date;
  std::tm parts = {};
  gmtime_r(&time, &parts);
  std::array<char, 64> text = {};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

}  // namespace tinykv
