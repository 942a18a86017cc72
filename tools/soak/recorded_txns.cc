#include "tools/soak/recorded_txns.h"

#include <numeric>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/blocking.h"

namespace tinykv::soak {
namespace {

using Json = nlohmann::json;
using Outcome = check::JepsenWriter::Outcome;

constexpr size_t kLists = 8;
constexpr size_t kRegisters = 2;
constexpr uint64_t kListsPerTxnMax = 4;
constexpr uint64_t kWritesPerKey = 100;

// Reads a key whose value is JSON. Returns null if the key is absent. A damaged value is returned
// as text, which no transaction has written.
absl::StatusOr<Json> ReadJson(blocking::Transaction& txn, TxnMode mode, const std::string& key) {
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> text,
                       mode == TxnMode::kPessimistic ? txn.GetForUpdate(key) : txn.Get(key));
  if (!text) return Json();
  const Json value = Json::parse(*text, nullptr, /*allow_exceptions=*/false);
  return value.is_discarded() ? Json(*text) : value;
}

// Runs steps such as ["r", key, null] and ["append", key, 7], and fills in what the reads return.
// REQUIRES: each append directly follows a read of its key.
absl::Status RunListSteps(blocking::Transaction& txn, TxnMode mode, Json& steps) {
  Json list;
  for (Json& step : steps) {
    const std::string key = step[1];
    if (step[0] == "r") {
      TKV_ASSIGN_OR_RETURN(list, ReadJson(txn, mode, key));
      if (list.is_null()) list = Json::array();
      if (!list.is_array()) list = Json::array({list});
      step[2] = list;
    } else {
      list.push_back(step[2]);
      txn.Put(key, list.dump(-1, ' ', true, Json::error_handler_t::replace));
    }
  }
  return absl::OkStatus();
}

absl::Status RunSteps(blocking::Transaction& txn, TxnMode mode, check::JepsenWriter::Call& call) {
  if (call.function == "txn") return RunListSteps(txn, mode, call.value);
  const std::string key = call.value[0];
  if (call.function == "write") {
    if (mode == TxnMode::kPessimistic) TKV_RETURN_IF_ERROR(txn.GetForUpdate(key).status());
    txn.Put(key, call.value[1].dump());
  } else {
    TKV_ASSIGN_OR_RETURN(call.value[1], ReadJson(txn, mode, key));
  }
  return absl::OkStatus();
}

absl::Status RunOnce(Database& database, TxnMode mode, check::JepsenWriter::Call& call) {
  TKV_ASSIGN_OR_RETURN(const auto txn, WaitFor(InlineExecutor(), database.Begin()));
  blocking::Transaction blocking_txn(*txn);
  TKV_RETURN_IF_ERROR(RunSteps(blocking_txn, mode, call));
  return WaitFor(InlineExecutor(), database.Commit(*txn)).status();
}

}  // namespace

RecordedTxns::RecordedTxns(Database& database, check::JepsenWriter& history, uint32_t accounts)
    : database_(database), history_(history), accounts_(accounts), slots_(kLists + kRegisters) {}

absl::Status RecordedTxns::UseLists(Random& random, TxnMode mode) {
  std::vector<size_t> lists(kLists);
  std::iota(lists.begin(), lists.end(), 0);
  random.Shuffle(lists);
  lists.resize(random.Between(1, kListsPerTxnMax));
  Json steps = Json::array();
  for (const size_t list : lists) {
    const bool appends = random.OneIn(2);
    const Slot slot = Use(list, appends, random);
    steps.push_back(Json::array({"r", slot.key, nullptr}));
    if (appends) steps.push_back(Json::array({"append", slot.key, slot.writes}));
  }
  return Run(history_.Begin("txn", std::move(steps)), mode);
}

absl::Status RecordedTxns::UseRegister(Random& random, TxnMode mode) {
  const bool writes = random.OneIn(2);
  const Slot slot = Use(kLists + random.Uniform(kRegisters), writes, random);
  if (writes) return Run(history_.Begin("write", Json::array({slot.key, slot.writes})), mode);
  return Run(history_.Begin("read", Json::array({slot.key, nullptr})), mode);
}

RecordedTxns::Slot RecordedTxns::Use(size_t slot, bool writes, Random& random) {
  MutexLock lock(mutex_);
  Slot& used = slots_[slot];
  if (used.key.empty() || (writes && used.writes == kWritesPerKey)) {
    used = {.key =
                Concat(Bank::AccountKey(random.Uniform(accounts_)), Bank::kForeignMark, ++keys_)};
  }
  if (writes) ++used.writes;
  return used;
}

absl::Status RecordedTxns::Run(check::JepsenWriter::Call call, TxnMode mode) {
  check::JepsenWriter::Call answered = call;
  absl::Status status = RunOnce(database_, mode, answered);
  if (status.ok()) {
    history_.End(answered, Outcome::kOk);
  } else {
    history_.End(call, MayHaveCommitted(status) ? Outcome::kUnknown : Outcome::kFailed);
  }
  return status;
}

}  // namespace tinykv::soak
