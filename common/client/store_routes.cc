#include "common/client/store_routes.h"

#include <algorithm>

#include "common/base/address.h"
#include "common/base/status.h"
#include "common/client/client_channel.h"

namespace tinykv {

absl::Status CheckStoreAddress(const std::string& text) {
  // Check this strictly, because gRPC accepts almost any text, and uses port 443 if none is given.
  TKV_ASSIGN_OR_RETURN(const Address address, ParseAddress(text));
  if (address.port != 0) return absl::OkStatus();
  return InvalidArgument("address ", Quote(text), " has port 0, which no server can use");
}

absl::StatusOr<std::vector<std::string>> ParseStoreAddresses(const std::string& text) {
  std::vector<std::string> addresses;
  for (size_t begin = 0; begin <= text.size();) {
    const size_t end = std::min(text.find(',', begin), text.size());
    const std::string address = text.substr(begin, end - begin);
    TKV_RETURN_IF_ERROR(CheckStoreAddress(address));
    if (std::find(addresses.begin(), addresses.end(), address) == addresses.end()) {
      addresses.push_back(address);
    }
    begin = end + 1;
  }
  if (addresses.size() > StoreRoutes::kRoutesMax) {
    return InvalidArgument("there are ", addresses.size(), " addresses; at most ",
                           StoreRoutes::kRoutesMax, " can be given");
  }
  return addresses;
}

absl::StatusOr<std::unique_ptr<StoreRoutes>> StoreRoutes::Make(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto addresses, ParseStoreAddresses(options.address));
  std::unique_ptr<StoreRoutes> routes(new StoreRoutes(options));  // The constructor is private.
  MutexLock lock(routes->mutex_);
  for (const std::string& address : addresses) routes->Add(address);
  routes->configured_ = addresses.size();
  routes->first_.store(routes->routes_.front().get());
  return routes;
}

void StoreRoutes::Confirm(const StoreRoute& route) {
  if (&First() != &route) first_.store(&route, std::memory_order_release);
}

const StoreRoute* StoreRoutes::Follow(const StoreRoute& asked, const std::string& address) {
  const StoreRoute* leader = FindOrAdd(address);
  if (leader != nullptr) Replace(asked, *leader);
  return leader;
}

const StoreRoute* StoreRoutes::FindOrAdd(const std::string& address) {
  MutexLock lock(mutex_);
  const StoreRoute* route = Find(address);
  if (route != nullptr) {
    current_.insert(route->place);
    return route;
  }
  if (!CheckStoreAddress(address).ok() || routes_.size() == kAddressesMax) return nullptr;
  return &Add(address);
}

const StoreRoute& StoreRoutes::After(const StoreRoute& asked) {
  MutexLock lock(mutex_);
  const auto next = current_.upper_bound(asked.place);
  const size_t first = current_.empty() ? 0 : *current_.begin();
  Replace(asked, *routes_[next == current_.end() ? first : *next]);
  return First();
}

void StoreRoutes::KeepOnly(const std::set<std::string>& addresses) {
  MutexLock lock(mutex_);
  for (const auto& route : routes_) {
    if (route->place < configured_ || addresses.contains(route->address)) continue;
    current_.erase(route->place);
    route->link->Close();
  }
}

void StoreRoutes::LeaveConfigured(const StoreRoute& first) {
  MutexLock lock(mutex_);
  configured_ = 0;
  Confirm(first);
}

const StoreRoute& StoreRoutes::Add(const std::string& address) {
  current_.insert(routes_.size());
  routes_.push_back(std::make_unique<const StoreRoute>(
      StoreRoute{.address = address,
                 .stub = tinykvpb::TinyKv::NewStub(MakeClientChannel(address, options_)),
                 .place = routes_.size(),
                 .link = std::make_unique<LinkWith<tinykvpb::TinyKv::Stub>>(address, options_)}));
  count_.store(routes_.size(), std::memory_order_relaxed);
  return *routes_.back();
}

const StoreRoute* StoreRoutes::Find(const std::string& address) const {
  const auto found = std::find_if(routes_.begin(), routes_.end(),
                                  [&](const auto& route) { return route->address == address; });
  return found == routes_.end() ? nullptr : found->get();
}

void StoreRoutes::Replace(const StoreRoute& asked, const StoreRoute& next) {
  const StoreRoute* expected = &asked;
  first_.compare_exchange_strong(expected, &next);
}

}  // namespace tinykv
