#include "tests/simulation/clients/lone_reads.h"

#include <utility>

#include "common/client/txn/blocking.h"

namespace tinykv::simulation {

LoneReads::LoneReads(Shift& shift, std::string prefix)
    : cluster_(shift.cluster()), prefix_(std::move(prefix)) {
  shift.AddClient("lone-reader", [this]() -> Shift::Step {
    return [this, database = OpenDatabase(cluster_)] { ReadDuringCommit(*database); };
  });
  cluster_.traffic().Watch([this](const Exchange& exchange) { NotePrewrite(exchange); });
}

void LoneReads::Check(const std::vector<check::CommittedVersion>& versions) const {
  using Kind = check::TxnStep::Kind;
  for (const Read& read : reads_) {
    bool is_possible = !read.value;
    for (const check::CommittedVersion& version : versions) {
      if (version.commit > read.after) break;
      if (version.key != read.key || version.kind == Kind::kLock) continue;
      const bool is_same = version.kind == Kind::kPut ? read.value == version.value : !read.value;
      is_possible = is_same || (is_possible && version.commit > read.before);
    }
    if (is_possible) continue;
    Found("a lone read of ", Quote(read.key), " has returned ",
          read.value ? Quote(*read.value) : "nothing", ", which no snapshot from ", read.before,
          " to ", read.after, " contains");
  }
}

void LoneReads::NotePrewrite(const Exchange& exchange) {
  if (exchange.stage != Stage::kRequested || !exchange.path.ends_with("/KvPrewrite")) return;
  if (exchange.request.find(prefix_) == std::string_view::npos) return;
  const auto request = Parsed<kvrpcpb::PrewriteRequest>(exchange.request);
  if (request.mutations().empty()) return;
  const auto chosen = static_cast<int>(cluster_.random().Uniform(request.mutations_size()));
  if (!request.mutations(chosen).key().starts_with(prefix_)) return;
  prewritten_ = request.mutations(chosen).key();
  Thread::NotifyAll(this);
}

void LoneReads::ReadDuringCommit(Database& database) {
  const Plan& plan = cluster_.plan();
  if (!Thread::Wait(this, plan.think_time) && prewritten_.empty()) return;
  const std::string key = prewritten_;
  // The read may come at any step of either phase.
  Rest(cluster_, 6 * (plan.network_delay + plan.sync_time));
  const auto before = blocking::Read(database);
  if (!before.ok()) return;
  auto value = blocking::Get(database, key);
  if (!value.ok()) return;
  const auto after = blocking::Read(database);
  if (!after.ok()) return;
  reads_.push_back({key, *std::move(value), before->timestamp(), after->timestamp()});
  cluster_.Note(Feature::kLoneRead);
}

}  // namespace tinykv::simulation
