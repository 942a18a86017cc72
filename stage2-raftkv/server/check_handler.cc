#include "stage2-raftkv/server/check_handler.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

constexpr Duration kCheckAnswerDelay = std::chrono::milliseconds(100);

// Describes damage without the path of the data directory, which clients should not learn.
kvrpcpb::DamagedTable DescribeDamage(const std::string& path, const absl::Status& error) {
  const std::filesystem::path file(path);
  std::string_view what = MessageOf(error);
  if (what.starts_with(path + ": ")) what.remove_prefix(path.size() + 2);
  kvrpcpb::DamagedTable table;
  table.set_file((file.parent_path().filename() / file.filename()).string());
  table.set_what(std::string(what));
  return table;
}

}  // namespace

TableCheckHandler::TableCheckHandler(const ServerConfig::Engine& config, raftstore::Engines engines,
                                     const raftstore::Store& store, Executor& background,
                                     Executor& timers)
    : engines_(engines),
      store_(store),
      timers_(timers),
      checker_(
          {.interval = config.check_interval, .bytes_per_second = config.check_bytes_per_second},
          {&engines.raft, &engines.kv}, background) {}

asio::awaitable<absl::StatusOr<kvrpcpb::CheckResponse>> TableCheckHandler::Check(
    const kvrpcpb::CheckRequest& request) {
  if (request.begin()) {
    checker_.Begin();
  } else if (checker_.progress().is_running) {
    co_await AwaitCallback<bool>([this](absl::AnyInvocable<void(bool)> done) {
      timers_.PostAfter(kCheckAnswerDelay, [done = std::move(done)]() mutable { done(true); });
    });
  }
  const lsm::TableChecker::Progress progress = checker_.progress();
  const std::vector<lsm::DamagedTable> remaining = FindDamage();
  kvrpcpb::CheckResponse response;
  response.set_is_running(progress.is_running);
  response.set_bytes(progress.bytes);
  for (const auto& found : progress.damaged) {
    kvrpcpb::DamagedTable& table = *response.add_damaged();
    table = DescribeDamage(found.first, found.second);
    table.set_is_repaired(std::none_of(remaining.begin(), remaining.end(), [&](const auto& other) {
      return other.path == found.first;
    }));
  }
  co_return response;
}

nlohmann::json TableCheckHandler::Status() const {
  nlohmann::json damaged = nlohmann::json::array();
  for (const lsm::DamagedTable& found : FindDamage()) {
    const kvrpcpb::DamagedTable table = DescribeDamage(found.path, found.error);
    damaged.push_back({{"file", table.file()}, {"what", table.what()}});
  }
  const lsm::TableChecker::Progress progress = checker_.progress();
  return {{"running", progress.is_running},
          {"bytes", progress.bytes},
          {"finished", progress.finished_checks},
          {"damaged_tables", std::move(damaged)},
          {"repaired_tables", store_.repaired_tables()}};
}

void TableCheckHandler::Collect(MetricSink& sink) const {
  sink.Gauge("tinykv_store_damaged_tables", "Tables with damage that is not repaired yet.",
             static_cast<double>(FindDamage().size()));
  sink.Counter("tinykv_store_repaired_tables_total", "Damaged tables that the store has replaced.",
               static_cast<double>(store_.repaired_tables()));
  sink.Counter("tinykv_store_checks_total", "Finished verifications of all tables.",
               static_cast<double>(checker_.progress().finished_checks));
}

std::vector<lsm::DamagedTable> TableCheckHandler::FindDamage() const {
  std::vector<lsm::DamagedTable> damage = engines_.raft.FindDamage();
  for (lsm::DamagedTable& table : engines_.kv.FindDamage()) damage.push_back(std::move(table));
  return damage;
}

}  // namespace tinykv
