#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "common/base/metrics.h"
#include "common/config/server_config.h"
#include "common/server/server.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/server/hooks.h"
#include "stage4-txn/txn/extras/one_phase.h"

namespace tinykv::txn {

// StoreParts are what the earlier stages offer to the transactions of a store, and outlive them.
struct StoreParts {
  const ServerConfig& config;
  Server& server;
  Storage& storage;
  Metrics& metrics;
  TimestampSource new_timestamp;
  std::function<absl::Status(uint32_t level, std::string_view feature)> check_level = nullptr;
  // See StoreHooks::Watch().
  std::function<std::shared_ptr<void>(const char* name, Executor&)> watch = nullptr;
  raftstore::Store* store = nullptr;  // is null without a scheduler, like the next members
  std::function<uint32_t()> format_level = nullptr;
  std::optional<RegionParts> regions = std::nullopt;
  StoreHooks* hooks = nullptr;
  TimestampSource commit_timestamp = nullptr;  // see SchedulerAnswers
  std::function<void(std::string_view key)> note_contention = nullptr;
};

}  // namespace tinykv::txn
