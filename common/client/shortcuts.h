// Shortcuts are faster ways for a Connection to send requests and to find regions.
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

  // `routes` must outlive the result.
  static std::unique_ptr<Shortcuts> Make(const ClientOptions& options, ClusterRoutes& routes);
  virtual ~Shortcuts() = default;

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
