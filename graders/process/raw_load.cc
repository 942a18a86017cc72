#include "graders/process/raw_load.h"

#include "common/base/status.h"

namespace tinykv::grading {
namespace {

Result UnlessUnavailable(const std::string& what, const absl::Status& status) {
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) return std::nullopt;
  return WrongUnlessNotStarted(status, Concat(what, " has failed: ", MessageOf(status)));
}

}  // namespace

Result RawLoad::Start(uint64_t seed) {
  for (Client& client : clients_)
    client.connection = RawClient::Open(cluster_.options(seed)).value();
  const auto step = [this](size_t number, Random& random, bool& has_succeeded) -> Result {
    Client& client = clients_.at(number);
    const std::string key =
        Concat(static_cast<char>('a' + random.Uniform(26)), number, '-', ++client.attempts);
    const absl::Status status = client.connection->Put(key, "value of " + key);
    if (!status.ok()) return UnlessUnavailable("a put", status);
    client.acknowledged.push_back(key);
    const size_t any = random.Uniform(client.acknowledged.size());
    return Read(client, random.OneIn(2) ? key : client.acknowledged[any], has_succeeded);
  };
  return cluster_.StartClients(step, seed);
}

Result RawLoad::Read(Client& client, const std::string& key, bool& has_answered) {
  const auto value = client.connection->Get(key);
  if (!value.ok()) return UnlessUnavailable("a get", value.status());
  has_answered = true;
  if (*value == "value of " + key) return std::nullopt;
  return Wrong(Concat("the put of ", Quote(key), " was acknowledged, but a later get returns ",
                      value->has_value() ? "another value" : "nothing"));
}

Result RawLoad::Finish() {
  constexpr int kAttemptsMax = 10;
  if (Result finding = cluster_.StopClients()) return finding;
  size_t keys = 0;
  for (Client& client : clients_) {
    for (const std::string& key : client.acknowledged) {
      bool has_answered = false;
      for (int attempt = 0; !has_answered; ++attempt) {
        if (attempt == kAttemptsMax) return Stuck(Concat("key ", Quote(key), " cannot be read"));
        if (Result finding = Read(client, key, has_answered)) return finding;
      }
      ++keys;
    }
  }
  CountWork("acknowledged writes", keys);
  NoteForReport(Concat(keys, " acknowledged writes"));
  return std::nullopt;
}

}  // namespace tinykv::grading
