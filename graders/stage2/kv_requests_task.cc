// This is the part of task 2b-network that follows single calls of RaftStorage on three stores.
// Each call meets one trouble, which random faults hardly ever cause at the right moment. Its
// result must name the trouble, and must agree with the log and the data.
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/proto_text.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "graders/cluster/store_process.h"
#include "graders/raft/promises.h"
#include "graders/sim/world.h"
#include "graders/stage2/kv_steps.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/stage2/store_promises.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/wire.h"

namespace tinykv::grading {
namespace kv_requests {

// This is enough for many elections.
constexpr Duration kTimeLimit = std::chrono::seconds(60);
constexpr Duration kTick = std::chrono::milliseconds(100);
constexpr uint64_t kCommandBytesMax = 300'000;
// This admin command raises the version of the region.
constexpr auto kNextVersion = static_cast<raft_cmdpb::AdminCmdType>(77);

using ReaderOrError = absl::StatusOr<std::unique_ptr<StorageReader>>;

class Scene {
 public:
  explicit Scene(RandomSteps& steps) : steps_(steps), world_({.seed = steps.Below(1 << 30)}) {}
  ~Scene() {
    readers_.clear();
    handlers_.Clear();
    for (const auto& [store, process] : processes_) {
      if (world_.IsUp(store)) world_.Crash(store, sim::CrashKind::kProcess);
    }
  }

  Result Run() {
    if (absl::Status status = StartStores(); !status.ok())
      return FailedCall("a store does not start", status);
    Result found = Elect(1);
    while (!found && steps_.Next()) {
      enum Action { kValid, kWrongContext, kWrongSize, kNewVersion, kDeafLeader, kFailingDisk };
      const Action action = steps_.DrawWeighted<Action>({{kValid, 3},
                                                         {kWrongContext, 4},
                                                         {kWrongSize, 2},
                                                         {kNewVersion, 1},
                                                         {kDeafLeader, 2},
                                                         {kFailingDisk, 1}});
      Prepare();
      switch (action) {
        case kValid:
          if (steps_.Keeps()) found = Write(1, "OK");
          if (!found && steps_.Keeps(1)) found = Read(1, "OK");
          break;
        case kWrongContext:
          found = WithWrongContext();
          break;
        case kWrongSize:
          found = WithWrongSize();
          break;
        case kNewVersion:
          found = WithNewVersion();
          break;
        case kDeafLeader: {
          const bool has_lease = peer().core().options().lease.has_value();
          found = has_lease || steps_.OneIn(2) ? WithDeafLeader() : WithUnconfirmedReads();
          break;
        }
        case kFailingDisk:
          return AboutLastCall(WithFailingDisk());
      }
    }
    return AboutLastCall(found);
  }

 private:
  // The stores go on after a call has returned. The functions that run then are no hint.
  Result AboutLastCall(Result found) const {
    if (found && found->verdict == Verdict::kWrong) found->point = returned_at_;
    return found;
  }

  const raftstore::Peer& peer(uint64_t store = 1) { return *processes_.at(store)->store().peer(1); }
  const raft::RaftLog& log() { return peer().core().log(); }

  absl::Status StartStores() {
    StoreSetup setup{.options = {.cluster_id = 9}, .stores = {1, 2, 3}};
    setup.options.random_seed = steps_.Below(1000);
    setup.options.request_timeout_ticks = 5;
    setup.options.command_bytes_max = kCommandBytesMax;
    setup.options.raft.waiting_reads_max = 1;
    if (steps_.OneIn(2)) setup.options.raft.lease = {.tick_interval = kTick};
    setup.extensions.handlers[kNextVersion] = {
        .propose = [](const auto&...) { return absl::OkStatus(); },
        .apply =
            [](const auto&, const auto&, raftstore::AppliedRegion& region, const auto&) {
              metapb::RegionEpoch& epoch = *region.region.mutable_region_epoch();
              epoch.set_version(epoch.version() + 1);
              return absl::OkStatus();
            }};
    steps_.Say(setup.options.raft.lease ? "store 1 leads, with leases" : "store 1 leads");
    keys_ = steps_.Keys(4, {.high = lsm::kKeyBytesMax, .usual = 3, .rare = 8});
    for (const uint64_t store : setup.stores) {
      world_.AddNode({}, [this, setup](sim::Machine& machine) {
        auto process = std::make_unique<StoreProcess>(machine, setup);
        processes_[machine.id()] = process.get();
        return process;
      });
      TKV_RETURN_IF_ERROR(PrepareStore(world_.machine(store).disk(), handlers_, setup, store));
      world_.Start(store);
      TKV_RETURN_IF_ERROR(processes_.at(store)->error());
    }
    world_.network().SetFilter([this](uint64_t from, uint64_t to, std::string_view bytes) {
      raft_serverpb::RaftMessage sent;
      sent.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
      const raft::Message message = raft::FromWire(sent.message());
      const bool campaigns =
          raft::Is<raft::PreVote>(message) || raft::Is<raft::RequestVote>(message);
      return to == deaf_ || (campaigns && from != candidate_);
    });
    return absl::OkStatus();
  }

  // Returns whether `store` leads, and all stores that hear it have applied its whole log.
  bool IsQuiet(uint64_t store) {
    for (const auto& [other, process] : processes_) {
      if (other != deaf_ && peer(other).applied() != peer(store).core().log().last()) return false;
    }
    return processes_.at(store)->TermLed() == peer(store).applied().term;
  }

  // Lets only `store` win an election, and waits until it has.
  Result Elect(uint64_t store) {
    candidate_ = store;
    if (world_.RunUntil([&] { return IsQuiet(store); }, kTimeLimit)) return std::nullopt;
    return Stuck(promise::kElects, "only store ", store,
                 " asks for votes, but it does not become the leader");
  }

  // Draws a valid write set and a right context for store 1.
  void Prepare() {
    writes_ = {};
    const uint64_t count = steps_.Count({.low = 1, .high = 3000, .usual = 4, .rare = 8});
    for (uint64_t bytes = 0; writes_.modifies().size() < count && bytes < kCommandBytesMax / 2;) {
      const auto family = static_cast<ColumnFamily>(steps_.Below(kColumnFamilyNames.size()));
      const std::string& key = keys_[steps_.Below(keys_.size())];
      const std::string value = steps_.Bytes({.high = 70'000, .rare = 8 * count});
      steps_.OneIn(4) ? writes_.Delete(family, key) : writes_.Put(family, key, value);
      bytes += key.size() + value.size() + 30;
    }
    context_ = steps_.OneIn(3) ? kvrpcpb::Context() : FullContext();
    end_ = log().last_index();
    commands_ = 0;
  }

  kvrpcpb::Context FullContext() {
    kvrpcpb::Context context;
    context.set_region_id(1);
    *context.mutable_region_epoch() = peer().region().region_epoch();
    *context.mutable_peer() = peer().self();
    context.set_term(peer().core().term());
    return context;
  }

  Result WithWrongContext() {
    enum Flaw { kOtherStore, kOtherRegion, kOtherVersion, kOtherPeer, kStaleTerm, kToFollower };
    const Flaw flaw = steps_.DrawWeighted<Flaw>({{kOtherStore, 1},
                                                 {kOtherRegion, 1},
                                                 {kOtherVersion, 1},
                                                 {kOtherPeer, 1},
                                                 {kStaleTerm, 1},
                                                 {kToFollower, 1}});
    context_ = flaw == kToFollower ? kvrpcpb::Context() : FullContext();
    const uint64_t other = 1 + steps_.Jump(1, 1);
    uint64_t store = 1;
    const char* error = "not leader";
    switch (flaw) {
      case kOtherStore:
        context_.mutable_peer()->set_store_id(other);
        error = "store not match";
        break;
      case kOtherRegion:
        context_.set_region_id(other);
        error = "region not found";
        break;
      case kOtherVersion:
        context_.mutable_region_epoch()->set_version(context_.region_epoch().version() + other - 1);
        error = "epoch not match";
        break;
      case kOtherPeer:
        context_.mutable_peer()->set_id(other);
        break;
      case kStaleTerm:
        context_.set_term(context_.term() - 2);
        error = "stale command";
        break;
      case kToFollower:
        store = 2;
        break;
    }
    const Result found = steps_.Keeps() ? Write(store, error) : Result();
    return found ? found : Read(store, error);
  }

  Result WithWrongSize() {
    const auto family = static_cast<ColumnFamily>(steps_.Below(kColumnFamilyNames.size()));
    const std::string key(lsm::kKeyBytesMax + 1, 'k');
    enum Flaw { kLongPut, kLongDelete, kLargeSet };
    const Flaw flaw = steps_.DrawWeighted<Flaw>({{kLongPut, 1}, {kLongDelete, 1}, {kLargeSet, 1}});
    steps_.Say(flaw == kLargeSet ? "the write set exceeds command_bytes_max"
                                 : "one key is too long");
    if (flaw == kLongPut) writes_.Put(family, key, "");
    if (flaw == kLongDelete) writes_.Delete(family, key);
    for (int i = 0; flaw == kLargeSet && i < 4; ++i) {
      writes_.Put(family, keys_[i], std::string(kCommandBytesMax / 4, 'v'));
    }
    if (steps_.OneIn(2)) writes_.Put(family, "last", "");
    return Write(1, "INVALID_ARGUMENT");
  }

  Result WithNewVersion() {
    steps_.Say("an earlier command raises the region's version before the next one is applied");
    context_ = FullContext();
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    command.mutable_admin_request()->set_cmd_type(kNextVersion);
    processes_.at(1)->store().Propose(std::move(command), [](const absl::Status&) {});
    ++end_;
    commands_ = 1;
    StartWrite(1);
    Finish([this] { return answer_.has_value() && IsQuiet(1); });
    // The commands of one turn may enter the log in any order.
    raft_cmdpb::RaftCmdRequest first;
    const bool is_early = log().last_index() > end_ &&
                          first.ParseFromString(std::string(log().At(end_).data.view())) &&
                          !first.has_admin_request();
    return EndWrite(is_early ? "OK" : "epoch not match", is_early);
  }

  // The handlers get their answers only when the store leads again, and could propose once more.
  Result WithDeafLeader() {
    steps_.Say("store 1 hears nothing any more; store 2 commits its entry; store 1 leads again");
    context_.clear_term();
    deaf_ = 1;
    StartWrite(1);
    Result found = Elect(2);
    world_.RunUntil([this] { return peer().waiting_commands() == 0; }, kTimeLimit);
    deaf_ = 0;
    if (!found) found = Elect(2);
    deaf_ = 2;
    if (!found) found = Elect(1);
    deaf_ = 0;
    if (found) return found;
    commands_ = 1;
    return EndWrite("stale command", /*is_applied=*/true);
  }

  // Raft cannot confirm the first read, and has no space for the second one.
  Result WithUnconfirmedReads() {
    steps_.Say("store 1 hears nothing any more");
    deaf_ = 1;
    StartRead(1);
    StartRead(1);
    Finish([this] { return readers_.size() == 2; });
    if (readers_.size() < 2) return Stuck(promise::kAnswersOnce, "Reader() does not return");
    for (const ReaderOrError& reader : std::exchange(readers_, {})) {
      if (RegionErrorOf(reader.status())) continue;
      return Wrong(promise::kReadIndex,
                   "the leader has no lease, and no other store has confirmed the read, so "
                   "Reader() must return a region error, not ",
                   KindOf(reader.status()));
    }
    deaf_ = 0;
    return Elect(1);
  }

  Result WithFailingDisk() {
    steps_.Say("the disk of store 1 fails after the next entry is stored");
    StartWrite(1);
    world_.RunUntil([this] { return log().stable() > end_; }, kTimeLimit);
    world_.machine(1).disk().SetFaults({.failed_change = sim::FaultPlan::Failure{.at = 1}});
    Finish([this] { return answer_.has_value(); });
    if (!answer_)
      return Stuck(promise::kAnswersOnce, "the kv engine has failed, and Write() does not return");
    const auto error = RegionErrorOf(*answer_);
    if (!answer_->ok() && (!error || error->has_stale_command())) return std::nullopt;
    return Wrong(promise::kWrite,
                 "the kv engine has failed to apply a committed write, so Write() must "
                 "return its error, not \"",
                 KindOf(*answer_), '"');
  }

  // Runs the stores and the handlers until `is_done` holds.
  void Finish(absl::FunctionRef<bool()> is_done) {
    const auto run_handlers = [&] {
      for (int i = 0; i < 100 && handlers_.RunOne();) ++i;
      return is_done();
    };
    world_.RunUntil(run_handlers, kTimeLimit);
  }

  void SayCall(const std::string& call, uint64_t store) {
    steps_.Say(Concat(call, " at store ", store, " with {", ProtoText(context_), '}'));
  }

  void StartWrite(uint64_t store) {
    SayCall(Concat("Write() of ", Counted(writes_.modifies().size(), "change")), store);
    answer_.reset();
    StartCoroutine(AsioExecutor(handlers_),
                   processes_.at(store)->storage().Write(context_, writes_),
                   [this](const std::exception_ptr& error, absl::Status status) {
                     if (error) std::rethrow_exception(error);
                     answer_ = std::move(status);
                     returned_at_ = NextRunPoint();
                   });
    handlers_.RunUntilIdle();
  }

  void StartRead(uint64_t store) {
    SayCall("Reader()", store);
    StartCoroutine(AsioExecutor(handlers_), processes_.at(store)->storage().Reader(context_),
                   [this](const std::exception_ptr& error, ReaderOrError reader) {
                     if (error) std::rethrow_exception(error);
                     readers_.push_back(std::move(reader));
                     returned_at_ = NextRunPoint();
                   });
    handlers_.RunUntilIdle();
  }

  Result Write(uint64_t store, const std::string& kind) {
    if (kind == "OK") commands_ = 1;
    StartWrite(store);
    return EndWrite(kind, kind == "OK");
  }

  // Checks the result of Write(), the number of its entries, and the data.
  Result EndWrite(const std::string& kind, bool is_applied) {
    Finish([this] { return answer_.has_value(); });
    if (!answer_)
      return Stuck(promise::kAnswersOnce, "Write() must return \"", kind,
                   "\", but does not return");
    for (const Modify& change : writes_.modifies()) {
      if (!is_applied) break;
      const std::string place = PlaceOf(static_cast<uint64_t>(change.column_family), change.key);
      content_.erase(place);
      if (change.type == Modify::Type::kPut) content_[place] = change.value;
    }
    if (kind != "OK") Finish([this] { return IsQuiet(1); });
    uint64_t commands = 0;
    for (raft::Index i = end_ + 1; i <= log().last_index(); ++i)
      commands += !log().At(i).data.empty();
    if (commands > 1) {
      return Wrong(promise::kOneEntry, "one Write() has put ", commands,
                   " commands into the log: it must "
                   "propose the whole set as one command, and never repeat it");
    }
    if (KindOf(*answer_) != kind) {
      return Wrong(promise::kWrite, "Write() must return \"", kind, "\", but returns \"",
                   KindOf(*answer_), "\" ", MessageOf(*answer_));
    }
    CountWork("single writes");
    if (commands == commands_) return std::nullopt;
    return Wrong(promise::kAnswersOnce, "Write() returns \"", kind, "\", but the log has got ",
                 Counted(commands, "command"));
  }

  Result Read(uint64_t store, const std::string& kind) {
    StartRead(store);
    Finish([this] { return !readers_.empty(); });
    if (readers_.empty()) return Stuck(promise::kAnswersOnce, "Reader() does not return");
    const ReaderOrError reader = std::move(std::exchange(readers_, {}).front());
    if (KindOf(reader.status()) == kind) return reader.ok() ? CheckReader(**reader) : Result();
    return Wrong(kind == "OK" ? promise::kReader : promise::kReaderErrors,
                 Concat("Reader() must return \"", kind, "\", but returns \"",
                        KindOf(reader.status()), "\" ", MessageOf(reader.status())));
  }

  Result CheckReader(StorageReader& reader) {
    KvContent content;
    for (uint64_t family = 0; family < kColumnFamilyNames.size(); ++family) {
      const auto pair = reader.NewIterator(static_cast<ColumnFamily>(family));
      for (pair->SeekToFirst(); pair->Valid(); pair->Next()) {
        content[PlaceOf(family, std::string(pair->key()))] = pair->value();
      }
    }
    const std::string difference = DifferenceOf(content, content_);
    if (!difference.empty())
      return Wrong(promise::kReader, "for the last reader, the pair " + difference);
    const std::string context = ProtoText(reader.context());
    if (context == ProtoText(FullContext())) return std::nullopt;
    return Wrong(promise::kReaderContext, "the context() of the reader must be {",
                 ProtoText(FullContext()), "}, but it is {", context, '}');
  }

  RandomSteps& steps_;
  std::vector<std::string> keys_;
  KvContent content_;       // what the applied writes have left
  uint64_t candidate_ = 0;  // Only this store's requests for votes arrive.
  uint64_t deaf_ = 0;       // This store gets no messages.

  // These belong to the current call.
  WriteSet writes_;
  kvrpcpb::Context context_;
  raft::Index end_ = 0;    // the end of the log before it
  uint64_t commands_ = 0;  // the number of commands that it must add to the log
  std::optional<absl::Status> answer_;
  std::vector<ReaderOrError> readers_;
  RunPoint returned_at_;

  sim::SimClock clock_;
  sim::SimExecutor handlers_{clock_};  // runs the coroutines, but only when the scene allows it
  std::map<uint64_t, StoreProcess*> processes_;
  sim::World world_;
};

}  // namespace kv_requests

Result CheckSingleRequests(uint64_t seed) {
  return CheckRandomSteps(seed, 16,
                          [](RandomSteps& steps) { return kv_requests::Scene(steps).Run(); });
}

}  // namespace tinykv::grading
