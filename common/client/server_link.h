// ServerLink has the channel to one address, and a stub for it. It follows a host name.
//
// A channel of gRPC does not always do that. If a name is unknown for a while, as that of a stopped
// container is, the channel pauses for up to two minutes. And it stays with another server that has
// got the old IP address. So while its channel fails, the link tries new ones, and changes to the
// first that connects. The old one may still recover meanwhile, even if the name service is down.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include <grpcpp/channel.h>

#include "common/base/mutex.h"
#include "common/client/client_options.h"

namespace tinykv {

class ServerLink {
 public:
  // Records that the wrong server may have answered. A host name is then resolved again.
  void Doubt() const { is_doubted_ = has_name_; }
  bool is_doubted() const { return is_doubted_; }

  // Drops the channels until the next call, because gRPC would dial a departed server forever.
  // Running calls continue.
  void Close() const;

 protected:
  using MakeStub = std::shared_ptr<void> (*)(const std::shared_ptr<grpc::Channel>&);

  ServerLink(std::string address, const ClientOptions& options, MakeStub make_stub);

  std::shared_ptr<void> Borrow() const;

 private:
  struct Line {
    std::shared_ptr<grpc::Channel> channel;
    std::shared_ptr<void> stub;
    // This pointer counts the users of `stub`. They do not own it, because they may be threads of
    // gRPC, which cannot destroy the last channel of a process.
    std::shared_ptr<void> loan;
  };

  std::unique_ptr<Line> MakeLine() const;
  void TrySpare() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string address_;
  const ClientOptions& options_;
  const MakeStub make_stub_;
  const bool has_name_;
  mutable std::atomic<bool> is_doubted_ = false;
  mutable Mutex mutex_;
  mutable std::unique_ptr<Line> current_ ABSL_GUARDED_BY(mutex_);  // Each of the three may be null.
  mutable std::unique_ptr<Line> spare_ ABSL_GUARDED_BY(mutex_);
  mutable std::unique_ptr<Line> replaced_ ABSL_GUARDED_BY(mutex_);
  mutable Duration next_spare_ ABSL_GUARDED_BY(mutex_) = {};
};

template <typename Stub>
class LinkWith : public ServerLink {
 public:
  // Does not connect yet. `options` must outlive the link.
  LinkWith(std::string address, const ClientOptions& options)
      : ServerLink(std::move(address), options, [](const std::shared_ptr<grpc::Channel>& channel) {
          return std::shared_ptr<void>(std::make_shared<Stub>(channel));
        }) {}

  // Returns the stub for one call. Keep the pointer until the call has started.
  std::shared_ptr<Stub> Get() const { return std::static_pointer_cast<Stub>(Borrow()); }
  std::shared_ptr<Stub> operator->() const { return Get(); }
};

}  // namespace tinykv
