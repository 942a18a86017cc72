// DatabaseAdditions turn the stores and the scheduler of the course into those of the database.
// The methods are in store_hooks.cc, scheduler_hooks.cc and placement/load_reporter.cc.
//
// Thread-safety: safe.
#pragma once

#include "stage3-multiraft/server/hooks.h"

namespace tinykv {

class DatabaseAdditions final : public ServerAdditions {
 public:
  // Returns an object that lives as long as the program.
  static const DatabaseAdditions& Get();

  std::unique_ptr<StoreHooks> MakeStoreHooks(const ServerConfig& config, const Server& server,
                                             const Clock& clock,
                                             bool has_transactions) const override;
  std::unique_ptr<SchedulerHooks> MakeSchedulerHooks(const ServerConfig& config, Executor& actor,
                                                     const Clock& clock, uint64_t seed,
                                                     bool has_stores) const override;
  std::unique_ptr<LoadReporter> StartLoadReporter(const LoadReporter::Parts& parts) const override;
  void CollectProcessMetrics(MetricSink& sink) const override;
  void TuneEngine(lsm::Options& options) const override;
  void ExtendStore(raftstore::Extensions& extensions, const ServerConfig& config,
                   const std::function<uint32_t()>& format_level) const override;
  void ServeTikvRaw(Server& server, RawCommands& commands, const RegionParts& parts) const override;
};

}  // namespace tinykv
