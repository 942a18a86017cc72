#include "tools/tinykv/soak/load_generator/recorded_txns.h"

#include <map>
#include <numeric>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"

namespace tinykv::soak {
namespace {

using Json = nlohmann::json;
using Outcome = check::JepsenWriter::Outcome;
using Texts = std::map<std::string, std::string>;

constexpr size_t kLists = 8;
constexpr size_t kRegisters = 2;
constexpr uint64_t kListsPerTxnMax = 4;
constexpr uint64_t kWritesPerKey = 100;

// Returns the keys that `call` must read or lock, in the order of its steps.
std::vector<std::string> KeysOf(const check::JepsenWriter::Call& call, TxnMode mode) {
  std::vector<std::string> keys;
  if (call.function == "txn") {
    for (const Json& step : call.value) {
      if (step[0] == "r") keys.push_back(step[1].get<std::string>());
    }
  } else if (call.function == "read" || mode == TxnMode::kPessimistic) {
    keys.push_back(call.value[0].get<std::string>());
  }
  return keys;
}

asio::awaitable<absl::StatusOr<Texts>> ReadTexts(Transaction& txn, TxnMode mode, bool at_once,
                                                 std::vector<std::string> keys) {
  const bool locks = mode == TxnMode::kPessimistic;
  if (at_once && locks) co_return co_await txn.GetManyForUpdate(std::move(keys));
  if (at_once) co_return co_await txn.GetMany(std::move(keys));
  Texts texts;
  for (const std::string& key : keys) {
    auto read = locks ? txn.GetForUpdate(key) : txn.Get(key);
    TKV_CO_ASSIGN_OR_RETURN(const auto text, co_await std::move(read));
    if (text) texts[key] = *text;
  }
  co_return texts;
}

// Parses the value of a key. Returns null if the key is absent. A damaged value is returned as
// text, which no transaction has written.
Json JsonAt(const Texts& texts, const std::string& key) {
  const auto found = texts.find(key);
  if (found == texts.end()) return nullptr;
  const Json value = Json::parse(found->second, nullptr, /*allow_exceptions=*/false);
  return value.is_discarded() ? Json(found->second) : value;
}

// Runs steps such as ["r", key, null] and ["append", key, 7], and fills in what the reads return.
// REQUIRES: each append directly follows the only read of its key.
void RunListSteps(Transaction& txn, const Texts& texts, Json& steps) {
  Json list;
  for (Json& step : steps) {
    const std::string key = step[1];
    if (step[0] == "r") {
      list = JsonAt(texts, key);
      if (list.is_null()) list = Json::array();
      if (!list.is_array()) list = Json::array({list});
      step[2] = list;
    } else {
      list.push_back(step[2]);
      txn.Put(key, list.dump(-1, ' ', true, Json::error_handler_t::replace));
    }
  }
}

void RunSteps(Transaction& txn, const Texts& texts, check::JepsenWriter::Call& call) {
  if (call.function == "txn") {
    RunListSteps(txn, texts, call.value);
  } else if (call.function == "write") {
    txn.Put(call.value[0].get<std::string>(), call.value[1].dump());
  } else {
    call.value[1] = JsonAt(texts, call.value[0].get<std::string>());
  }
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
  return Run(history_.Begin("txn", std::move(steps)), mode, /*at_once=*/random.OneIn(2));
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

absl::Status RecordedTxns::Run(check::JepsenWriter::Call call, TxnMode mode, bool at_once) {
  check::JepsenWriter::Call answered = call;
  const std::vector<std::string> keys = KeysOf(call, mode);
  int attempts = 0;
  const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
    // A repetition would write the same values, and so hide the effects of a failed attempt.
    if (++attempts > 1) co_return MakeStatus(absl::StatusCode::kAborted, "the attempt has failed");
    TKV_CO_ASSIGN_OR_RETURN(const Texts texts, co_await ReadTexts(txn, mode, at_once, keys));
    RunSteps(txn, texts, answered);
    co_return absl::OkStatus();
  };
  // Unlike Begin(), Run() lets all locks begin in the memory of a leader.
  absl::Status status = WaitFor(InlineExecutor(), database_.Run(body)).status();
  if (status.ok()) {
    history_.End(answered, Outcome::kOk);
  } else {
    history_.End(call, MayHaveCommitted(status) ? Outcome::kUnknown : Outcome::kFailed);
  }
  return status;
}

}  // namespace tinykv::soak
