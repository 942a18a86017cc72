// Neighbours greets other servers. A greeting and its answer each carry the health of their sender,
// so a server also hears from those that it cannot reach. All that it knows expires within seconds.
//
// Thread-safety: safe, but only one thread at a time may call Greet().
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/base/mutex.h"
#include "common/client/client_options.h"
#include "database/health/symptoms.h"

namespace tinykv::control {

class Neighbours {
 public:
  struct Target {
    std::string address;
    uint64_t cluster_id = 0;
    // Raft messages may use another port than greetings, so they can fail alone.
    bool has_broken_stream = false;
  };

  using Listener = std::function<void(const carepb::Health&)>;

  // `clock` must outlive this object. `listener` gets what is heard, on any thread. It may be null.
  Neighbours(std::shared_ptr<const Credentials> credentials, const Clock& clock, Listener listener);
  // Cancels the running greetings, and waits for their end.
  ~Neighbours();

  // Starts a greeting for each target that has none running, and forgets the links to all others.
  // With `only_new`, leaves out those that have answered before.
  void Greet(const std::map<ServerId, Target>& targets, const carepb::Health& own, bool only_new);
  // Notes the greeting of another server.
  void Hear(const carepb::Health& health);

  // Returns the servers that were heard in the last seconds.
  HealthMap Heard() const;
  // Adds the links whose last greeting has failed.
  void AddBrokenLinks(carepb::Health& own) const;
  // Returns the results for the stores. A link that has worked may fail for some seconds unnoticed.
  std::map<uint64_t, carepb::Greeting> Greetings() const;

 private:
  struct Link;
  struct Sign {
    carepb::Health health;
    Duration at;
  };

  void Start(ServerId server, Link& link, const carepb::Health& own);
  void OnAnswer(Link& link, absl::Status status);

  const ClientOptions options_;
  const Clock& clock_;
  const Listener listener_;
  mutable Mutex mutex_;
  CondVar answered_;
  std::map<ServerId, std::unique_ptr<Link>> links_ ABSL_GUARDED_BY(mutex_);
  std::map<ServerId, Sign> signs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::control
