// SoakLoad reads and writes a cluster and checks every answer, while another program injects
// faults.
//
// Each worker owns some keys. It writes only these, but reads all keys. It makes one call after the
// other with its own client, which finds the leader and retries like any other client. Therefore, a
// call may fail only after its deadline.
//
// If an attempt to write was not answered, the worker does not write this key again for some time
// (SoakLoadOptions::rest). The attempt may still be in the socket of a store that was paused or cut
// off, and take effect when the store continues. If the worker wrote the key meanwhile, the late
// attempt would undo that write, and the checker would blame the store. `rest` must be longer than
// a fault lasts, plus the time for which a connection survives the fault.
//
// In addition, each store has a probe (store_probe.h), which finds stores that answer although they
// must not.
//
// Thread-safety: safe.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/client/raw_client.h"
#include "common/client/store_routes.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"
#include "tools/tinykv/soak/load_generator/register_checker.h"
#include "tools/tinykv/soak/load_generator/soak_values.h"
#include "tools/tinykv/soak/load_generator/store_probe.h"

namespace tinykv::soak {
namespace {

using Write = RegisterChecker::Write;

// These are percentages of all calls. The other calls are gets.
constexpr uint32_t kPutPercent = 47;
constexpr uint32_t kDeletePercent = 3;
constexpr uint32_t kScanPercent = 3;

constexpr uint32_t kScanKeysMax = 20;

class SoakLoad final : public ClusterLoad {
 public:
  using ClusterLoad::ClusterLoad;

  absl::Status Open() {
    for (uint32_t i = 0; i < options_.workers; ++i) {
      workers_.push_back(std::make_unique<Worker>(*this, i));
      TKV_RETURN_IF_ERROR(workers_.back()->Open());
    }
    reader_ = std::make_unique<Worker>(*this, 0);
    TKV_RETURN_IF_ERROR(reader_->Open());
    TKV_ASSIGN_OR_RETURN(const auto addresses, ParseStoreAddresses(options_.addresses));
    for (const std::string& address : addresses) AddProbe(address);
    return AddTimestampProbes();
  }

  void Start() override {
    threads_ =
        MakeThreadExecutor({.threads = static_cast<int>(options_.workers), .name = "workers"});
    for (const auto& worker : workers_) worker->Start(*threads_);
    probe_thread_ = MakeThreadExecutor({.threads = 1, .name = "probes"});
    for (const auto& probe : probes_) probe->Start(*probe_thread_);
    StartTimestampProbes(*probe_thread_);
  }

  void Stop() override {
    threads_.reset();
    probe_thread_.reset();
  }

  absl::Status ReadAll() override {
    for (uint32_t key = 0; key < options_.keys; ++key) {
      TKV_RETURN_IF_ERROR(Annotate(reader_->Get(key), Concat("reading key ", key)));
    }
    return absl::OkStatus();
  }

 private:
  class Worker {
   public:
    // The worker owns the keys `first`, `first` + workers, `first` + 2 * workers …
    Worker(SoakLoad& load, uint32_t first)
        : load_(load),
          first_(first),
          random_(load.options_.seed * 1000 + first),
          rests_until_((load.options_.keys - first + load.options_.workers - 1) /
                       load.options_.workers) {}

    absl::Status Open() {
      ClientOptions options = {.address = load_.options_.addresses,
                               .deadline = load_.options_.deadline,
                               .seed = random_.Next(),
                               .executor = load_.timers_.get()};
      options.on_attempt = [this](const std::string& address, const absl::Status& status) {
        OnAttempt(address, status);
      };
      TKV_ASSIGN_OR_RETURN(client_, RawClient::Open(options));
      return absl::OkStatus();
    }

    // Makes calls, with pauses, until `executor` is destroyed.
    void Start(Executor& executor) {
      executor.PostAfter(Pause(), [this, &executor] {
        Step();
        Start(executor);
      });
    }

    // Reads a key and checks the answer. Errors: the read has not succeeded before its deadline.
    absl::Status Get(uint32_t key) {
      const auto read = load_.checker_.BeginRead(key);
      const auto found = client_->Get(KeyOf(key));
      load_.counters().Call("get", false, found.status());
      TKV_RETURN_IF_ERROR(found.status());
      load_.Check(read, *found, asked_);
      return absl::OkStatus();
    }

   private:
    // Makes one random call.
    void Step() {
      const uint64_t draw = random_.Uniform(100);
      if (draw < kPutPercent) return MayWrite(Write::kPut);
      if (draw < kPutPercent + kDeletePercent) return MayWrite(Write::kDelete);
      const auto key = static_cast<uint32_t>(random_.Uniform(load_.options_.keys));
      // The worker ignores errors here, because they are already counted.
      if (draw < kPutPercent + kDeletePercent + kScanPercent) return Scan(key);
      Get(key).IgnoreError();
    }

    // Returns a random pause, between 0.5 and 1.5 times the mean, so that the workers do not all
    // make their calls at the same time.
    Duration Pause() {
      const uint64_t mean = uint64_t{1'000'000'000} * load_.options_.workers /
                            std::max(load_.options_.calls_per_second, 1U);
      return Duration(random_.Between(mean / 2, mean + mean / 2));
    }

    // The client calls this for each attempt. The calls of one worker do not overlap.
    void OnAttempt(const std::string& address, const absl::Status& status) {
      asked_ = address;
      if (status.ok()) return;
      load_.counters().FailedAttempt(status);
      if (!IsAnswer(status)) was_silent_ = true;
    }

    void MayWrite(Write write) {
      const size_t place = random_.Uniform(rests_until_.size());
      if (rests_until_[place] > SystemClock().Now()) return;
      const auto key = static_cast<uint32_t>(first_ + place * load_.options_.workers);
      const uint64_t sequence = load_.checker_.BeginWrite(key, write);
      was_silent_ = false;
      const absl::Status status =
          write == Write::kPut
              ? client_->Put(KeyOf(key), ValueOf(key, sequence, load_.options_.value_bytes_max))
              : client_->Delete(KeyOf(key));
      load_.counters().Call(write == Write::kPut ? "put" : "delete", true, status);
      if (status.ok()) load_.checker_.Acknowledge(key, sequence, asked_);
      if (was_silent_) rests_until_[place] = SystemClock().Now() + load_.options_.rest;
    }

    // Scans from key `first`, and checks all keys up to the last one in the answer. If the answer
    // skips a key, this key is absent.
    void Scan(uint32_t first) {
      std::vector<RegisterChecker::Read> reads;
      const uint32_t end = std::min(first + kScanKeysMax, load_.options_.keys);
      for (uint32_t key = first; key < end; ++key) reads.push_back(load_.checker_.BeginRead(key));
      const auto found = client_->Scan(KeyOf(first), kScanKeysMax);
      load_.counters().Call("scan", false, found.status());
      if (!found.ok()) return;
      size_t next = 0;
      for (const KeyValue& pair : *found) {
        const auto key = ParseKey(pair.key);
        if (!key || *key < first + next) {
          load_.Report(Concat("a scan from key ", first, ": ", asked_, " answered with key ",
                              Quote(pair.key), ", which ",
                              key ? "is out of order" : "was never written"));
          return;
        }
        for (; next < reads.size() && reads[next].key < *key; ++next)
          load_.Check(reads[next], {}, asked_);
        if (next == reads.size()) return;
        load_.Check(reads[next++], pair.value, asked_);
      }
    }

    SoakLoad& load_;
    const uint32_t first_;
    Random random_;
    std::vector<Duration> rests_until_;  // one for each of the worker's own keys
    std::unique_ptr<RawClient> client_;
    // These members belong to the current call, or to the last one.
    std::string asked_;
    bool was_silent_ = false;
  };

  void AddProbe(const std::string& address) {
    StoreProbe::Options options = {.address = address,
                                   .keys = options_.keys,
                                   .seed = options_.seed + probes_.size(),
                                   .checker = &checker_};
    options.on_answer = [this, address](const auto& read, const auto& value) {
      counters().Call("probe", false, absl::OkStatus());
      Check(read, value, address);
    };
    probes_.push_back(std::make_unique<StoreProbe>(options));
  }

  // Checks the answer of the store at `server` to a read. `value` is nullopt for "absent".
  void Check(const RegisterChecker::Read& read, const std::optional<std::string>& value,
             const std::string& server) {
    std::optional<uint64_t> sequence;
    if (value) {
      const auto parsed = ParseValue(read.key, *value, options_.value_bytes_max);
      if (!parsed.ok()) {
        Report(
            Concat("key ", read.key, ": ", server, " answered with ", MessageOf(parsed.status())));
        return;
      }
      sequence = *parsed;
    }
    const auto wrong = checker_.EndRead(read, sequence, server);
    if (wrong) Report(*wrong);
  }

  RegisterChecker checker_{options_.keys, SystemClock(), options_.history};
  std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.threads = 1, .name = "client-timers"});
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<Worker> reader_;  // used by ReadAll()
  std::vector<std::unique_ptr<StoreProbe>> probes_;
  // These are destroyed first, because their tasks use the other members. Workers wait for answers,
  // and the probes must continue meanwhile.
  std::unique_ptr<Executor> probe_thread_;
  std::unique_ptr<Executor> threads_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ClusterLoad>> MakeSoakLoad(const SoakLoadOptions& options,
                                                          ClusterLoad::OnViolation on_violation) {
  if (options.workers == 0) return InvalidArgument("workers: there must be at least one");
  if (options.keys < options.workers) {
    return InvalidArgument("keys: ", options.keys, " are not enough for ",
                           Counted(options.workers, "worker"), ", each of which has its own");
  }
  auto load = std::make_unique<SoakLoad>(options, std::move(on_violation));
  TKV_RETURN_IF_ERROR(load->Open());
  return load;
}

}  // namespace tinykv::soak
