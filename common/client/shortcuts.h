// Shortcuts are faster ways for a Connection to send requests and to find regions. They also hold
// requests back while a store is overloaded.
//
// This class has none, which is enough for the course. database/client/ defines Make() for the
// database, and no_shortcuts.cc for a tree without that folder.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <memory>

#include <google/protobuf/message.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "absl/functional/any_invocable.h"
#include "common/client/cluster_routes.h"
#include "common/env/executor.h"

namespace tinykv {

class Shortcuts {
 public:
  // The messages must live until `done` runs.
  struct Call {
    const google::protobuf::Message& request;
    google::protobuf::Message& response;
    Duration timeout;
    std::function<void(const grpc::Status&)> done;
  };

  // A Turn allows one attempt at `store`, which is null if there is no turn.
  struct Turn {
    const StoreRoute* store = nullptr;
    bool is_for_lock = false;
    Duration wait = {};  // for this turn
  };
  using OnTurn = absl::AnyInvocable<void(absl::Status)>;

  // `routes` must outlive the result.
  static std::unique_ptr<Shortcuts> Make(const ClientOptions& options, ClusterRoutes& routes);
  virtual ~Shortcuts() = default;

  // Returns whether a request may be sent now. If not, calls OnTurn later on another thread, with
  // OK or with "server is busy". The request and the turn must live until then. Only requests that
  // can wait get a turn.
  virtual bool TakeTurn(const StoreRoute&, const google::protobuf::Message& /*request*/,
                        Duration /*wait_max*/, Turn&, OnTurn) {
    return true;
  }
  // Ends a turn with the result of its attempt. Other requests may go on in this call.
  virtual void EndTurn(Turn&, const absl::Status& /*result*/) {}
  // Returns how long a failed request must pause before it tries another store. After an overload,
  // a crowd that searches for a new leader at the usual speed would keep it from being elected.
  virtual Duration PauseMin(const google::protobuf::Message& /*request*/) { return {}; }

  // Returns whether so many requests wait for their turns that a new transaction should wait before
  // it takes its snapshot, which would only grow old. AwaitRoom() then calls OnTurn on any thread,
  // with OK or with "server is busy".
  virtual bool IsBackedUp() const { return false; }
  virtual void AwaitRoom(Duration /*wait_max*/, OnTurn done) { done(absl::OkStatus()); }

  // Sends a call together with others. Returns false if it needs an rpc of its own.
  virtual bool Send(const StoreRoute&, Call) { return false; }

  // Tells the routes what the scheduler knows about an aim, which must live until `done` runs on
  // another thread. Its argument is false if a store should be asked, too. Returns false if only a
  // store can be asked.
  virtual bool FindRegion(const Aim&, Duration /*timeout*/, std::function<void(bool)> /*done*/) {
    return false;
  }

  // Finds out whether `asked` is a scheduler, and then makes the routes use its stores. The
  // argument of `done` says whether it has done so. Returns false if `done` will not run.
  virtual bool LeaveScheduler(const StoreRoute& /*asked*/, std::function<void(bool)> /*done*/) {
    return false;
  }

  // Cancels an attempt that still runs after `delay`, as soon as another store leads its region. A
  // store whose disk hangs answers pings, but no requests. The attempt runs while its context
  // exists.
  virtual void WatchLeader(const Aim&, const Place&, Duration /*delay*/,
                           const std::shared_ptr<grpc::ClientContext>&) {}
};

}  // namespace tinykv
