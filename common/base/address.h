// Address is a host and a port, on which a server listens or to which a client connects.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace tinykv {

struct Address {
  std::string host;  // a name, an IPv4 address, or an IPv6 address without its brackets
  uint16_t port = 0;

  // Returns HOST:PORT, with brackets around an IPv6 address.
  std::string ToString() const;

  // Returns whether only programs on the same machine can reach the address.
  bool IsLoopback() const;
  // Returns whether the address stands for all addresses of a machine.
  bool IsWildcard() const { return host == "0.0.0.0" || host == "::"; }
};

// Parses HOST:PORT.
// Errors: kInvalidArgument. The message says what is wrong with `text` and what would be right.
absl::StatusOr<Address> ParseAddress(std::string_view text);

// Returns the address in a URL such as "http://host:port". An address stays as it is.
std::string AddressInUrl(const std::string& url);

}  // namespace tinykv
