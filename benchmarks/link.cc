#include "benchmarks/link.h"

#include <asio/ssl.hpp>
#include <asio/write.hpp>
#include <utility>

#include "common/base/status.h"

namespace tinykv::bench {
namespace {

using asio::ip::tcp;

template <typename Stream>
class LinkOver final : public Link {
 public:
  explicit LinkOver(Stream stream) : stream_(std::move(stream)) {}

  void ReadSome(asio::mutable_buffer buffer, Done done) override {
    stream_.async_read_some(buffer, std::move(done));
  }
  void Write(asio::const_buffer buffer, Done done) override {
    asio::async_write(stream_, buffer, std::move(done));
  }
  tcp::socket::lowest_layer_type& socket() override { return stream_.lowest_layer(); }

 private:
  Stream stream_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Link>> Link::Open(tcp::socket socket, const TlsFiles& tls) {
  if (tls.ca.empty()) return std::make_unique<LinkOver<tcp::socket>>(std::move(socket));
  asio::ssl::context settings(asio::ssl::context::tls_client);
  asio::error_code error;
  settings.set_verify_mode(asio::ssl::verify_peer, error);
  if (!error) settings.load_verify_file(tls.ca, error);
  if (!error) settings.use_certificate_chain_file(tls.certificate, error);
  if (!error) settings.use_private_key_file(tls.key, asio::ssl::context::pem, error);
  constexpr unsigned char kHttp2[] = {2, 'h', '2'};  // gRPC requires that the client asks for it.
  SSL_CTX_set_alpn_protos(settings.native_handle(), kHttp2, sizeof(kHttp2));
  asio::ssl::stream<tcp::socket> stream(std::move(socket), settings);
  if (!error) stream.handshake(asio::ssl::stream_base::client, error);
  if (error) return Unavailable("cannot set up TLS: ", error.message());
  return std::make_unique<LinkOver<asio::ssl::stream<tcp::socket>>>(std::move(stream));
}

}  // namespace tinykv::bench
