#include "common/client/cluster_status.h"

#include <algorithm>
#include <future>
#include <map>
#include <memory>
#include <utility>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/key_at_bound.h"
#include "common/client/removed_stores.h"
#include "common/client/store_routes.h"
#include "common/storage/region_keys.h"

namespace tinykv {
namespace {

using Answer = absl::StatusOr<kvrpcpb::StoreStatusResponse>;

// Question is one running call to a store.
struct Question {
  std::string address;
  std::unique_ptr<Connection> connection;
  std::future<Answer> answer;
};

absl::StatusOr<Question> Ask(ClientOptions options, const std::string& address) {
  options.address = address;
  options.attempts_max = 1;
  TKV_ASSIGN_OR_RETURN(auto connection, Connection::Open(options));
  std::promise<Answer> promise;
  Question question = {address, std::move(connection), promise.get_future()};
  question.connection->Start<kvrpcpb::StoreStatusRequest, kvrpcpb::StoreStatusResponse>(
      &Connection::Rpcs::StoreStatus, {}, [promise = std::move(promise)](Answer answer) mutable {
        promise.set_value(std::move(answer));
      });
  return question;
}

// Replaces the bounds of all regions by the keys that users know.
absl::Status DecodeBounds(kvrpcpb::StoreStatusResponse& status) {
  if (!status.has_transactions()) return absl::OkStatus();
  for (kvrpcpb::PeerStatus& peer : *status.mutable_peers()) {
    metapb::Region& region = *peer.mutable_region();
    for (std::string* bound : {region.mutable_start_key(), region.mutable_end_key()}) {
      TKV_ASSIGN_OR_RETURN(*bound, KeyAtBound(*bound));
    }
  }
  return absl::OkStatus();
}

StoreCondition ConditionOf(const std::string& address, Answer answer) {
  StoreCondition condition{.address = address};
  if (!answer.ok()) {
    condition.error = answer.status();
  } else if (!answer->error().empty()) {
    condition.error = Internal(address, ": ", answer->error());
  } else if (const absl::Status decoded = DecodeBounds(*answer); !decoded.ok()) {
    condition.error = Annotate(decoded, address);
  } else {
    condition.store_id = answer->store_id();
    condition.status = *std::move(answer);
  }
  return condition;
}

// Survey collects the answers of the stores.
class Survey {
 public:
  explicit Survey(const ClientOptions& options) : options_(WithBinding(options)) {}

  // Asks all stores at `addresses` at the same time, then the stores that they name, and so on.
  absl::Status Run(std::vector<std::string> addresses) {
    while (!addresses.empty()) {
      std::vector<Question> questions;
      const ClientOptions options = OptionsOfRound(asked_.empty() && addresses.size() == 1);
      for (const std::string& address : addresses) {
        asked_.push_back(address);
        // Only wrong options cause an error here, and then the first question fails already.
        TKV_ASSIGN_OR_RETURN(Question question, Ask(options, address));
        questions.push_back(std::move(question));
      }
      // Wait for all answers before any error, because a connection must outlive its call.
      std::vector<StoreCondition> answers;
      for (Question& question : questions)
        answers.push_back(ConditionOf(question.address, question.answer.get()));
      // The addresses may name the members of the scheduler, too, which are a group of their own.
      const auto is_store = [](const auto& one) {
        return one.error.ok() && !IsScheduler(one.status);
      };
      if (std::ranges::any_of(answers, is_store))
        std::erase_if(answers, [](const auto& one) { return IsScheduler(one.status); });
      for (StoreCondition& answer : answers) TKV_RETURN_IF_ERROR(Add(std::move(answer)));
      addresses = NotAsked();
    }
    return absl::OkStatus();
  }

  ClusterStatus Result() && {
    NameTheSilent();
    std::stable_sort(stores_.begin(), stores_.end(), [](const auto& a, const auto& b) {
      return a.store_id - 1 < b.store_id - 1;  // 0 - 1 wraps around, so the id 0 comes last.
    });
    std::vector<RegionLeader> regions = Regions();
    ClientOptions brief = OptionsOfRound(/*is_only_store=*/false);
    brief.deadline = std::min<Duration>(brief.deadline / 2, std::chrono::seconds(2));
    stores_ = WithoutRemovedStores({.stores = std::move(stores_), .regions = regions}, brief);
    return {.stores = std::move(stores_), .regions = std::move(regions)};
  }

 private:
  // If the caller has a time limit, a silent store must leave time for the next calls. There are
  // none if it is the only known store.
  ClientOptions OptionsOfRound(bool is_only_store) const {
    ClientOptions options = options_;
    // The fastest answer must not choose among addresses that mix clusters. Add() refuses those.
    if (options.cluster->id() == 0) options.cluster = nullptr;
    const TimeLimit* const limit = std::exchange(options.time_limit, nullptr);
    if (limit == nullptr) return options;
    const Duration left = limit->end() - (options.clock ? *options.clock : SystemClock()).Now();
    const Duration share =
        std::max<Duration>(is_only_store ? left : left / 2, std::chrono::milliseconds(1));
    options.deadline = std::min(options.deadline, share);
    return options;
  }

  absl::Status Add(StoreCondition condition) {
    if (condition.error.ok()) {
      for (const StoreCondition& other : stores_) {
        if (!other.error.ok()) continue;
        if (other.status.cluster_id() != condition.status.cluster_id()) {
          return FailedPrecondition("the store at ", other.address, " is of cluster ",
                                    other.status.cluster_id(), ", the one at ", condition.address,
                                    " of cluster ", condition.status.cluster_id());
        }
        if (other.store_id == condition.store_id) return absl::OkStatus();  // It has two addresses.
      }
      TKV_RETURN_IF_ERROR(
          options_.cluster->Admit(condition.address, condition.status.cluster_id()));
      for (const metapb::Store& store : condition.status.stores()) {
        ids_.try_emplace(store.address(), store.id());
      }
    }
    stores_.push_back(std::move(condition));
    return absl::OkStatus();
  }

  // Returns the addresses that stores have named and that were not asked yet. Skips malformed
  // addresses.
  std::vector<std::string> NotAsked() const {
    std::vector<std::string> addresses;
    for (const auto& [address, id] : ids_) {
      const bool is_new = std::find(asked_.begin(), asked_.end(), address) == asked_.end() &&
                          std::none_of(stores_.begin(), stores_.end(),
                                       [&](const auto& store) { return store.store_id == id; });
      if (is_new && CheckStoreAddress(address).ok() &&
          asked_.size() + addresses.size() < StoreRoutes::kRoutesMax) {
        addresses.push_back(address);
      }
    }
    return addresses;
  }

  void NameTheSilent() {
    for (StoreCondition& store : stores_) {
      const auto known = ids_.find(store.address);
      if (store.store_id == 0 && known != ids_.end()) store.store_id = known->second;
    }
  }

  std::vector<RegionLeader> Regions() const;

  const ClientOptions options_;
  std::vector<std::string> asked_;
  std::vector<StoreCondition> stores_;
  std::map<std::string, uint64_t> ids_;  // the ids of stores by address
};

// Returns a number that grows with each change of the region.
uint64_t ChangesOf(const metapb::Region& region) {
  return region.region_epoch().version() + region.region_epoch().conf_ver();
}

std::vector<RegionLeader> Survey::Regions() const {
  std::map<uint64_t, RegionLeader> regions;
  for (const StoreCondition& store : stores_) {
    for (const kvrpcpb::PeerStatus& peer : store.status.peers()) {
      RegionLeader& found = regions[peer.region().id()];
      found.region_id = peer.region().id();
      // A new peer does not know the members of its region before it has received the data.
      if (!peer.region().peers().empty() && ChangesOf(peer.region()) >= ChangesOf(found.region)) {
        found.region = peer.region();
      }
      if (peer.role() != "leader" || (found.store_id != 0 && peer.term() < found.term)) continue;
      found.store_id = store.store_id;
      found.term = peer.term();
      found.committed = peer.committed();
    }
  }
  std::map<std::string_view, const metapb::Region*> led;
  for (const auto& [id, one] : regions) {
    if (one.store_id != 0) led[one.region.start_key()] = &one.region;
  }
  const auto find = [&](std::string_view key) {
    const auto after = led.upper_bound(key);
    return after == led.begin() ? nullptr : std::prev(after)->second;
  };
  std::vector<RegionLeader> list;
  list.reserve(regions.size());
  for (const auto& [id, one] : regions) {
    if (one.store_id != 0 || !IsReplaced(one.region, find)) list.push_back(one);
  }
  return list;
}

}  // namespace

const RegionLeader* ClusterStatus::LeaderOf(uint64_t region_id) const {
  const auto found = std::find_if(regions.begin(), regions.end(), [&](const RegionLeader& region) {
    return region.region_id == region_id;
  });
  return found == regions.end() ? nullptr : &*found;
}

const RegionLeader* ClusterStatus::FindKey(std::string_view key) const {
  const auto found = std::find_if(regions.begin(), regions.end(), [key](const auto& leader) {
    const metapb::Region& region = leader.region;
    // Only new peers without data know a region without peers.
    return !region.peers().empty() && Contains(region, key);
  });
  return found == regions.end() ? nullptr : &*found;
}

bool ClusterStatus::IsWhole() const {
  return !regions.empty() &&
         std::all_of(regions.begin(), regions.end(),
                     [](const RegionLeader& region) { return region.store_id != 0; }) &&
         std::ranges::all_of(stores, &StoreCondition::Works);
}

bool ClusterStatus::HasTransactions() const {
  return std::any_of(stores.begin(), stores.end(),
                     [](const StoreCondition& store) { return store.status.has_transactions(); });
}

bool IsReplaced(const metapb::Region& old,
                absl::FunctionRef<const metapb::Region*(std::string_view key)> find) {
  for (std::string_view key = old.start_key();;) {
    const metapb::Region* other = find(key);
    if (other == nullptr || !Contains(*other, key)) return false;
    if (other->region_epoch().version() <= old.region_epoch().version()) return false;
    key = other->end_key();
    if (key.empty() || !Contains(old, key)) return true;
  }
}

absl::StatusOr<ClusterStatus> ReadClusterStatus(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto addresses, ParseStoreAddresses(options.address));
  Survey survey(options);
  TKV_RETURN_IF_ERROR(survey.Run(std::move(addresses)));
  return std::move(survey).Result();
}

}  // namespace tinykv
