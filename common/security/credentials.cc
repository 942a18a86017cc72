#include "common/security/credentials.h"

#include <utility>
#include <vector>

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/client_interceptor.h>

#include "common/base/status.h"

namespace tinykv {
namespace {

using grpc::experimental::ClientInterceptorFactoryInterface;
using grpc::experimental::Interceptor;

// AddToken adds a token to one call. gRPC's own way to do this works only with TLS.
class AddToken final : public Interceptor {
 public:
  explicit AddToken(const std::string& value) : value_(value) {}

  void Intercept(grpc::experimental::InterceptorBatchMethods* batch) override {
    using Point = grpc::experimental::InterceptionHookPoints;
    if (batch->QueryInterceptionHookPoint(Point::PRE_SEND_INITIAL_METADATA)) {
      batch->GetSendInitialMetadata()->emplace(kTokenField, value_);
    }
    batch->Proceed();
  }

 private:
  const std::string& value_;  // belongs to the channel, which outlives its calls
};

class AddTokens final : public ClientInterceptorFactoryInterface {
 public:
  explicit AddTokens(const std::string& token) : value_(kTokenPrefix + token) {}

  Interceptor* CreateClientInterceptor(grpc::experimental::ClientRpcInfo*) override {
    return std::make_unique<AddToken>(value_).release();
  }

 private:
  const std::string value_;
};

std::shared_ptr<grpc::ChannelCredentials> TlsOfClient(const TlsFiles& tls) {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(
      std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(tls.key, tls.certificate,
                                                                           tls.ca, kReloadSeconds));
  options.watch_root_certs();
  if (!tls.certificate.empty()) options.watch_identity_key_cert_pairs();
  return grpc::experimental::TlsCredentials(options);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Credentials>> Credentials::Load(
    const TlsFiles& tls, const std::string& token_file) {
  if (tls.certificate.empty() != tls.key.empty()) {
    return InvalidArgument("a certificate and its key belong together; name both files, or none");
  }
  if (tls.ca.empty() && !tls.certificate.empty()) {
    return InvalidArgument("a certificate needs TLS; also name the file of the CA");
  }
  auto credentials = std::make_shared<Credentials>();
  if (!token_file.empty()) {
    TKV_ASSIGN_OR_RETURN(credentials->token_, ReadToken(token_file));
  }
  if (!tls.ca.empty()) {
    TKV_RETURN_IF_ERROR(ReadTlsFiles(tls).status());
    credentials->transport_ = TlsOfClient(tls);
  }
  return credentials;
}

std::shared_ptr<grpc::Channel> Credentials::MakeChannel(const Credentials* credentials,
                                                        const std::string& address,
                                                        const grpc::ChannelArguments& arguments) {
  const bool has_tls = credentials != nullptr && credentials->transport_ != nullptr;
  std::vector<std::unique_ptr<ClientInterceptorFactoryInterface>> interceptors;
  if (credentials != nullptr && !credentials->token_.empty()) {
    interceptors.push_back(std::make_unique<AddTokens>(credentials->token_));
  }
  // Ignore $http_proxy, because the servers of a cluster are never behind that proxy.
  grpc::ChannelArguments direct = arguments;
  direct.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return grpc::experimental::CreateCustomChannelWithInterceptors(
      address, has_tls ? credentials->transport_ : grpc::InsecureChannelCredentials(), direct,
      std::move(interceptors));
}

}  // namespace tinykv
