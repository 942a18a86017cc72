// Credentials let a client use TLS, and prove who it is. Pass them in ClientOptions:
//
//   TKV_ASSIGN_OR_RETURN(auto credentials, Credentials::Load({.ca = "ca.crt"}, "ann.token"));
//   Database::Open({.address = "db.example.com:20160", .credentials = credentials});
//
// If the files for TLS change, new connections use the new ones within a few seconds.
//
// Thread-safety: safe.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/security/key_files.h"

namespace grpc {
class Channel;
class ChannelArguments;
class ChannelCredentials;
}  // namespace grpc

namespace tinykv {

// A request carries its token in this field of its metadata, after the prefix.
inline constexpr char kTokenField[] = "authorization";
inline constexpr char kTokenPrefix[] = "Bearer ";

// The files for TLS are read again at this interval.
inline constexpr unsigned kReloadSeconds = 1;

class Credentials {
 public:
  // Reads the files. The client uses TLS if `tls.ca` is set. It shows a certificate if
  // `tls.certificate` and `tls.key` are set, and sends a token if `token_file` is set.
  // Errors: those of ReadTlsFiles() and ReadToken(); kInvalidArgument if a path is missing.
  static absl::StatusOr<std::shared_ptr<const Credentials>> Load(
      const TlsFiles& tls, const std::string& token_file = "");

  // Returns a channel to `address`. If `credentials` is null, it has no TLS and sends no token.
  static std::shared_ptr<grpc::Channel> MakeChannel(const Credentials* credentials,
                                                    const std::string& address,
                                                    const grpc::ChannelArguments& arguments);

 private:
  std::shared_ptr<grpc::ChannelCredentials> transport_;
  std::string token_;
};

}  // namespace tinykv
