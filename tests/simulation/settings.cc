#include "tests/simulation/settings.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include "common/base/check.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {
namespace {

using Values = std::map<std::string, std::string>;  // by the name of the key

// These settings say who and where a server is, or what it logs for the watches. Each setting that
// is a text must be listed, because no other value can be derived from it.
constexpr auto kKept = std::to_array<std::string_view>(
    {"listen", "status_listen", "data", "log_level", "security.ca", "security.certificate",
     "security.key", "security.client_names", "security.store_names", "security.secret_file",
     "security.users_file", "cluster.id", "cluster.store_id", "cluster.stores", "cluster.listen",
     "cluster.restore", "cluster.scheduler", "cluster.address", "cluster.location"});

constexpr std::array kFactors = {0.0, 0.125, 0.25, 0.25, 0.5, 2.0, 4.0, 10.0};

std::string Replaced(std::string text, char old_one, char new_one) {
  std::ranges::replace(text, old_one, new_one);
  return text;
}

// Returns another value for a key whose value is `text`. It may be out of the key's range.
std::string Scaled(Config::Type type, const std::string& text, double factor) {
  if (type == Config::Type::kBool) return text == "true" ? "false" : "true";
  size_t digits = 0;
  const uint64_t number = std::stoull(text, &digits);
  const std::string unit = text.substr(digits);
  if (number == 0 && type == Config::Type::kSize) return Concat(256 * factor, "MiB");
  const double scaled = static_cast<double>(std::max<uint64_t>(number, 1)) * factor;
  const bool is_smallest_unit = unit.empty() || unit == "ms";
  return is_smallest_unit ? Concat(static_cast<uint64_t>(scaled), unit) : Concat(scaled, unit);
}

// Drawer changes the values of one start of a server, and keeps them valid.
class Drawer {
 public:
  Drawer(const Plan& plan, const ServerProgram& program, Values usual, bool is_first_start)
      : plan_(plan), program_(program), is_first_start_(is_first_start), values_(std::move(usual)) {
    const std::optional<ServerConfig> parsed = Parse(values_);
    TKV_CHECK(parsed.has_value());
    usual_ = config_ = parsed.value_or(ServerConfig());
  }

  // Changes about `percent` of the keys. As an operator does, it often scales related keys alike.
  void Change(Random& random, uint32_t percent) {
    ServerConfig before = config_;
    Config table;
    AddServerKeys(table, &before);
    std::map<std::string, double> factors;  // by table, such as "raft"
    Values wanted;
    for (const Config::Key& key : table.keys()) {
      if (std::ranges::count(kKept, key.name) > 0) continue;
      if (key.type == Config::Type::kText) Found("add the setting ", key.name, " to kKept");
      const double own = kFactors.at(random.Uniform(kFactors.size()));
      const double common =
          factors.try_emplace(key.name.substr(0, key.name.find('.')), own).first->second;
      const std::string value = Scaled(key.type, key.default_text, random.OneIn(4) ? own : common);
      if (random.Percent(percent)) wanted[key.name] = value;
    }
    // One value may become valid only after another one has changed.
    for (int pass = 0; pass < 2; ++pass) {
      for (const auto& [name, value] : wanted) Try(name, value);
    }
  }

  const Values& values() const { return values_; }
  const ServerConfig& config() const { return config_; }

 private:
  void Try(const std::string& name, const std::string& value) {
    Values next = values_;
    next[name] = value;
    const std::optional<ServerConfig> parsed = Parse(next);
    if (!parsed || !SuitsThePlan(*parsed)) return;
    values_ = std::move(next);
    config_ = *parsed;
  }

  // Returns nothing if the server would refuse these values.
  std::optional<ServerConfig> Parse(const Values& values) const {
    ServerConfig config = program_.defaults;
    Config table;
    AddServerKeys(table, &config);
    for (const auto& [name, value] : values) {
      if (!table.Find(name)->set(value).ok()) return std::nullopt;
    }
    if (!CheckServerConfig(config).ok()) return std::nullopt;
    return CheckStageConfig(config, program_.stage).ok() ? std::optional(config) : std::nullopt;
  }

  // Returns false for values that would fail a goal even if all servers had them.
  bool SuitsThePlan(const ServerConfig& config) const {
    using std::chrono::milliseconds;
    const milliseconds tick(config.raft.tick_ms);
    const Duration timeout = tick * config.raft.election_ticks;
    const Duration spare = timeout - tick * config.raft.heartbeat_ticks;
    const ServerConfig::Cluster& cluster = config.cluster;
    const bool starts_as_usual = cluster.is_new == usual_.cluster.is_new &&
                                 cluster.bootstrap == usual_.cluster.bootstrap && !cluster.join;
    return tick >= milliseconds(10) && timeout <= std::chrono::seconds(10) &&
           spare >= 4 * (plan_.network_delay + plan_.sync_time) &&
           config.shutdown_patience <= Plan::kStopTimeMax / 2 &&
           // Without a reserve, a full disk ends the server. A small disk has no room for more.
           config.raft.disk_reserve > 0 &&
           (plan_.disk_bytes == 0 || config.raft.disk_reserve <= Plan::kReserveBytes) &&
           // The clients use the features of this level.
           config.scheduler.format_level_max >= usual_.scheduler.format_level_max &&
           (starts_as_usual || !is_first_start_);
  }

  const Plan& plan_;
  const ServerProgram& program_;
  const bool is_first_start_;
  Values values_;
  ServerConfig usual_;
  ServerConfig config_;
};

}  // namespace

std::vector<std::string> Settings::DrawFlags(const Host& server, const ServerProgram& program,
                                             const std::vector<std::string>& usual) {
  Values values;
  for (const std::string& flag : usual) {
    const size_t equals = flag.find('=');
    values[Replaced(flag.substr(2, equals - 2), '-', '_')] = flag.substr(equals + 1);
  }
  Drawer drawer(plan_, program, std::move(values), /*is_first_start=*/server.starts() == 1);
  if (is_changing_ && !changed_.contains(server.node())) {
    // Most servers share one change, so that a majority may differ from its leader.
    Random shared(plan_.seed);
    if (!random_.OneIn(4)) drawer.Change(shared, /*percent=*/60);
    drawer.Change(random_, /*percent=*/15);
  }
  configs_[server.node()] = drawer.config();
  std::vector<std::string> flags;
  for (const auto& [name, value] : drawer.values())
    flags.push_back(Concat("--", Replaced(name, '_', '-'), '=', value));
  return flags;
}

}  // namespace tinykv::simulation
