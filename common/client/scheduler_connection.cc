#include "common/client/scheduler_connection.h"

#include <algorithm>

#include "common/client/client_channel.h"
#include "common/client/cluster_binding.h"
#include "common/client/scheduler_members.h"
#include "common/client/store_routes.h"

namespace tinykv {
namespace {

std::unique_ptr<const SchedulerConnection::Member> NewMember(const std::string& address,
                                                             const ClientOptions& options) {
  auto member = std::make_unique<SchedulerConnection::Member>();
  member->address = address;
  member->stub = schedulerpb::Scheduler::NewStub(MakeClientChannel(address, options));
  member->link = std::make_unique<LinkWith<schedulerpb::Scheduler::Stub>>(address, options);
  return member;
}

constexpr size_t kMembersMax = 2 * StoreRoutes::kRoutesMax;

// The connection asks for the members again after this time.
constexpr Duration kAnswerAgeMax = std::chrono::seconds(10);
// A store asks sooner, because the members that it knows may be replaced at any time.
constexpr Duration kAnswerAgeMaxInStore = std::chrono::seconds(2);

bool IsListed(const schedulerpb::GetMembersResponse& answer, const std::string& address) {
  return std::any_of(answer.members().begin(), answer.members().end(), [&](const auto& member) {
    return member.client_urls_size() > 0 && AddressInUrl(member.client_urls(0)) == address;
  });
}

// Returns an error if `address` is only remembered, and now belongs to another cluster. A
// connection stays with the first cluster that it meets, until its store has opened its data.
absl::Status CheckRemembered(const SchedulerMembers& shared, const std::string& configured,
                             const std::string& address, uint64_t cluster) {
  const uint64_t own = shared.list().cluster_id;
  if (own == 0 || cluster == 0 || cluster == own) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto addresses, ParseStoreAddresses(configured));
  if (std::ranges::count(addresses, address) > 0) return absl::OkStatus();
  return Unavailable(address, ": this is now the scheduler of cluster ", cluster);
}

}  // namespace

absl::Status StatusOfHeader(const schedulerpb::ResponseHeader& header) {
  if (header.error().type() == schedulerpb::OK) return absl::OkStatus();
  return FailedPrecondition("the scheduler refuses the request: ", header.error().message());
}

absl::StatusOr<std::unique_ptr<SchedulerConnection>> SchedulerConnection::Open(
    const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto addresses, ParseStoreAddresses(options.address));
  return std::unique_ptr<SchedulerConnection>(new SchedulerConnection(options, addresses));
}

SchedulerConnection::SchedulerConnection(const ClientOptions& options,
                                         const std::vector<std::string>& addresses)
    : options_(WithBinding(options)),
      clock_(options.clock != nullptr ? *options.clock : SystemClock()),
      own_executor_(options.executor == nullptr
                        ? MakeThreadExecutor({.threads = 1, .name = "client-timers"})
                        : nullptr),
      executor_(options.executor != nullptr ? *options.executor : *own_executor_),
      shared_(SchedulerMembers::Find(options.address)) {
  MutexLock lock(mutex_);
  for (const std::string& address : addresses) FindOrAdd(address);
  configured_ = members_.size();
}

SchedulerConnection::~SchedulerConnection() = default;

asio::awaitable<absl::StatusOr<const SchedulerConnection::Member*>> SchedulerConnection::FindLeader(
    std::optional<Duration> until, std::string* asked) {
  const Member* known = KnownLeader();
  if (known != nullptr && !IsOutdated()) co_return known;
  const Member& member = known != nullptr ? *known : NextMember();
  if (asked != nullptr) *asked = member.address;
  ForgetLeader(known);  // until it answers
  TKV_CO_ASSIGN_OR_RETURN(
      const schedulerpb::GetMembersResponse answer,
      co_await Ask(member, &Rpcs::GetMembers, schedulerpb::GetMembersRequest(), until));
  co_return Learn(member, answer);
}

void SchedulerConnection::ForgetLeader(const Member* leader) {
  MutexLock lock(mutex_);
  if (leader == nullptr || leader_ != leader) return;
  leader_ = nullptr;
  // Ask another member next. The old leader may be silent, and a store may still name it for some
  // seconds. Each such detour costs a third of the deadline.
  for (size_t place = 0; place < members_.size(); ++place) {
    const size_t next = (members_asked_ + place) % members_.size();
    if (members_[next].get() == leader || !IsListed(last_answer_, members_[next]->address))
      continue;
    members_asked_ = next;
    return;
  }
}

const SchedulerConnection::Member* SchedulerConnection::KnownLeader() const {
  MutexLock lock(mutex_);
  return leader_;
}

schedulerpb::GetMembersResponse SchedulerConnection::LastAnswer() const {
  MutexLock lock(mutex_);
  return last_answer_;
}

uint64_t SchedulerConnection::cluster_id() const {
  MutexLock lock(mutex_);
  return cluster_id_;
}

bool SchedulerConnection::IsOutdated() const {
  MutexLock lock(mutex_);
  return clock_.Now() - answered_at_ > (shared_ != nullptr ? kAnswerAgeMaxInStore : kAnswerAgeMax);
}

const SchedulerConnection::Member& SchedulerConnection::NextMember() {
  const std::vector<std::string> current =
      shared_ != nullptr ? shared_->list().addresses : std::vector<std::string>();
  MutexLock lock(mutex_);
  const size_t known = members_.size();
  members_asked_ %= known;
  for (const std::string& address : current) FindOrAdd(address);
  // An address that is no member any more may be silent, so try new members before it.
  if (members_.size() > known &&
      std::ranges::count(current, members_[members_asked_]->address) == 0) {
    members_asked_ = known;
  }
  return *members_[members_asked_++ % members_.size()];
}

absl::StatusOr<const SchedulerConnection::Member*> SchedulerConnection::Learn(
    const Member& asked, const schedulerpb::GetMembersResponse& answer) {
  TKV_RETURN_IF_ERROR(StatusOfHeader(answer.header()));
  const uint64_t cluster = answer.header().cluster_id();
  MutexLock lock(mutex_);
  TKV_RETURN_IF_ERROR(CheckCluster(asked, cluster));
  // Only the leader's list is certainly current.
  if (answer.leader().client_urls_size() > 0 &&
      AddressInUrl(answer.leader().client_urls(0)) == asked.address) {
    DropDeparted(asked, answer);
  }
  SchedulerMembers::List list = {.cluster_id = cluster};
  for (const schedulerpb::Member& member : answer.members()) {
    if (member.client_urls_size() == 0) continue;
    const Member* added = FindOrAdd(AddressInUrl(member.client_urls(0)));
    if (added != nullptr) list.addresses.push_back(added->address);
  }
  if (answer.members_size() > 0) last_answer_ = answer;
  if (answer.leader().client_urls_size() == 0) {
    return Unavailable(asked.address, ": the scheduler has no leader at the moment");
  }
  const std::string address = AddressInUrl(answer.leader().client_urls(0));
  const Member* leader = FindOrAdd(address);
  if (leader == nullptr) {
    return Unavailable(asked.address, ": the leader of the scheduler has the address ",
                       Quote(address), ", which cannot be used");
  }
  // A member that was removed or cut off may have an old list.
  if (shared_ != nullptr && leader == &asked) shared_->Learn(std::move(list));
  cluster_id_ = cluster;
  leader_ = leader;
  answered_at_ = clock_.Now();
  return leader;
}

absl::Status SchedulerConnection::CheckCluster(const Member& asked, uint64_t cluster) {
  // A store that has not reached the scheduler yet knows neither the cluster nor the members.
  if (cluster == 0) return absl::OkStatus();
  uint64_t own = shared_ != nullptr ? shared_->cluster_of_store() : 0;
  if (shared_ != nullptr && own == 0 && cluster_id_ == 0) {
    TKV_RETURN_IF_ERROR(CheckRemembered(*shared_, options_.address, asked.address, cluster));
  }
  if (own == 0) {
    own = options_.cluster->Admit(asked.address, cluster).ok() ? cluster : options_.cluster->id();
  }
  if (cluster == own) {
    foreign_.clear();
    return absl::OkStatus();
  }
  foreign_.insert(asked.address);
  const std::string text = Concat(asked.address, ": this is the scheduler of cluster ", cluster,
                                  ", and not of cluster ", own);
  return foreign_.size() < members_.size() ? Unavailable(text) : FailedPrecondition(text);
}

void SchedulerConnection::DropDeparted(const Member& leader,
                                       const schedulerpb::GetMembersResponse& answer) {
  for (size_t place = configured_; place < members_.size(); ++place) {
    const Member& member = *members_[place];
    if (&member == &leader || IsListed(answer, member.address)) continue;
    departed_[member.address] = std::move(members_[place]);
  }
  std::erase(members_, nullptr);
  for (const auto& [address, member] : departed_) member->link->Close();
}

const SchedulerConnection::Member* SchedulerConnection::FindOrAdd(const std::string& address) {
  const auto found = std::find_if(members_.begin(), members_.end(),
                                  [&](const auto& member) { return member->address == address; });
  if (found != members_.end()) return found->get();
  if (members_.size() == kMembersMax || !CheckStoreAddress(address).ok()) return nullptr;
  auto former = departed_.extract(address);
  members_.push_back(former ? std::move(former.mapped()) : NewMember(address, options_));
  return members_.back().get();
}

uint64_t SchedulerConnection::NextSeed() {
  MutexLock lock(mutex_);
  return options_.seed + ++calls_;
}

}  // namespace tinykv
