#include "graders/cluster/wrong_requests.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv::grading {
namespace {

// No store knows this admin command.
constexpr auto kUnknownCommand = static_cast<raft_cmdpb::AdminCmdType>(78);

asio::awaitable<absl::Status> Write(StoreProcess& store, kvrpcpb::Context context,
                                    std::string key) {
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, std::move(key), "wrong");
  co_return co_await store.storage().Write(context, std::move(writes));
}

asio::awaitable<absl::Status> Read(StoreProcess& store, kvrpcpb::Context context) {
  const auto reader = co_await store.storage().Reader(context);
  co_return reader.status();
}

}  // namespace

void WrongRequests::Send(StoreProcess& store, const std::vector<WrongRequest>& kinds,
                         Random& random) {
  const auto mistake = static_cast<Mistake>(random.Uniform(5));
  kvrpcpb::Context context;
  std::string key = "wrong";
  if (mistake == Mistake::kPeer) {
    context.mutable_peer()->set_id(99);
    context.mutable_peer()->set_store_id(store.id());
  } else if (mistake == Mistake::kVersion) {
    context.mutable_region_epoch()->set_version(9);
  } else if (mistake == Mistake::kTerm) {
    context.set_term(1);
  } else if (mistake == Mistake::kKey) {
    key.resize(lsm::kKeyBytesMax + 1);
  }
  const bool is_read = mistake < Mistake::kKey && random.Percent(50);
  if (std::ranges::find(kinds, mistake) == kinds.end()) return;
  store.requests().Post([this, &store, mistake, is_read, context, key = std::move(key)] {
    ++store.unanswered;
    auto done = [this, &store, mistake, term = store.TermLed()](const absl::Status& status) {
      --store.unanswered;
      Answer(store, mistake, term, status);
    };
    if (mistake == Mistake::kCommand) {
      raft_cmdpb::RaftCmdRequest command;
      command.mutable_header()->set_region_id(1);
      command.mutable_admin_request()->set_cmd_type(kUnknownCommand);
      return store.store().Propose(std::move(command), std::move(done));
    }
    StartCoroutine(
        AsioExecutor(store.requests()), is_read ? Read(store, context) : Write(store, context, key),
        [done = std::move(done)](const std::exception_ptr& error, const absl::Status& status) {
          if (error == nullptr) done(status);
        });
  });
}

void WrongRequests::Answer(const StoreProcess& store, Mistake mistake,
                           std::optional<raft::Term> term, const absl::Status& status) {
  const auto error = RegionErrorOf(status);
  const bool is_busy = error && error->has_server_is_busy();
  // A store that has not led since the request arrived may also refuse it with another error.
  const bool has_led = term && is_running_(store) && store.TermLed() == term;
  const auto check = [&](bool is_named, std::string_view request, std::string_view wanted) {
    if (!status.ok() && (is_named || is_busy || !has_led)) return;
    finding_ = Wrong(
        Concat("store ", store.id(), " must refuse ", request, " with \"", wanted,
               "\", but the answer was: ", status.ok() ? "OK" : std::string(MessageOf(status))));
  };
  switch (mistake) {
    case Mistake::kPeer:
      return check(error && error->has_not_leader(), "a request for another peer", "not leader");
    case Mistake::kVersion:
      return check(error && error->has_epoch_not_match(),
                   "a request for another version of the region", "epoch not match");
    case Mistake::kTerm:
      return check(error && error->has_stale_command(), "a request that knows only an old term",
                   "stale command");
    case Mistake::kKey:
      return check(absl::IsInvalidArgument(status), "a key that is longer than the engine allows",
                   "invalid argument");
    case Mistake::kCommand:
      return check(absl::IsUnimplemented(status), "an unknown admin command", "unimplemented");
  }
}

}  // namespace tinykv::grading
