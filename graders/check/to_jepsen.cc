#include "graders/check/to_jepsen.h"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <tuple>
#include <utility>

#include "common/base/strings.h"
#include "graders/check/jepsen_writer.h"

namespace tinykv::check {
namespace {

using Json = nlohmann::json;
using Outcome = JepsenWriter::Outcome;

// Span is an operation from its call to its outcome.
struct Span {
  std::string function = {};
  Json asked = {};     // the value without the results of reads
  Json answered = {};  // the value with them
  Outcome outcome = Outcome::kUnknown;
  Moment called = 0;
  Moment returned = kNeverReturned;
};

std::string LinesOf(const std::vector<Span>& spans) {
  std::vector<std::tuple<Moment, bool, size_t>> events;  // when, whether it is a return, which span
  for (size_t i = 0; i < spans.size(); ++i) {
    events.emplace_back(spans[i].called, false, i);
    events.emplace_back(spans[i].returned, true, i);
  }
  std::sort(events.begin(), events.end());
  std::ostringstream lines;
  JepsenWriter writer(lines);
  std::vector<JepsenWriter::Call> calls(spans.size());
  for (const auto& [moment, is_return, i] : events) {
    if (is_return) {
      if (spans[i].outcome == Outcome::kOk) calls[i].value = spans[i].answered;
      writer.End(calls[i], spans[i].outcome);
    } else {
      calls[i] = writer.Begin(spans[i].function, spans[i].asked);
    }
  }
  return lines.str();
}

Json JsonOf(const std::optional<std::string>& value) {
  return value ? Json(Escape(*value)) : Json();
}

// Returns steps such as ["r", key, value] and ["w", key, value].
Json StepsOf(const RecordedTxn& txn, const std::set<std::string>& deleted_keys) {
  Json steps = Json::array();
  const auto add = [&](const char* kind, const std::string& key,
                       const std::optional<std::string>& value) {
    steps.push_back(Json::array({kind, Escape(key), JsonOf(value)}));
  };
  for (const TxnStep& step : txn.steps) {
    switch (step.kind) {
      case TxnStep::Kind::kGet:
        if (step.value || !deleted_keys.contains(step.key)) add("r", step.key, step.value);
        break;
      case TxnStep::Kind::kScan:
        for (const auto& [key, value] : step.pairs) add("r", key, value);
        break;
      case TxnStep::Kind::kPut:
        add("w", step.key, step.value);
        break;
      case TxnStep::Kind::kDelete:
        add("w", step.key, Concat("deleted @", txn.start, '.', steps.size()));
        break;
      case TxnStep::Kind::kLock:
        break;
    }
  }
  return steps;
}

Outcome OutcomeOf(RecordedTxn::Told told) {
  if (told == RecordedTxn::Told::kUnknown) return Outcome::kUnknown;
  return told == RecordedTxn::Told::kCommitted ? Outcome::kOk : Outcome::kFailed;
}

}  // namespace

std::string ToJepsen(const History& history) {
  std::vector<Span> spans;
  for (const Operation& operation : history) {
    const bool is_read = operation.type == Operation::Type::kGet;
    Span& span = spans.emplace_back();
    span.function = is_read ? "read" : "write";
    span.asked = span.answered = Json::array({Escape(operation.key), JsonOf(operation.value)});
    if (is_read) span.asked[1] = nullptr;
    span.outcome = operation.returned == kNeverReturned ? Outcome::kUnknown : Outcome::kOk;
    span.called = operation.called;
    span.returned = operation.returned;
  }
  return LinesOf(spans);
}

std::string ToJepsen(const std::vector<RecordedTxn>& transactions) {
  std::set<std::string> deleted_keys;
  std::map<uint64_t, Moment> began;  // by start timestamp
  for (const RecordedTxn& txn : transactions) {
    if (!txn.is_past) began[txn.start] = txn.began;
    for (const TxnStep& step : txn.steps) {
      if (step.kind == TxnStep::Kind::kDelete) deleted_keys.insert(step.key);
    }
  }
  std::vector<Span> spans;
  for (const RecordedTxn& txn : transactions) {
    Span& span = spans.emplace_back();
    span.function = "txn";
    span.asked = span.answered = StepsOf(txn, deleted_keys);
    for (Json& step : span.asked) {
      if (step[0] == "r") step[2] = nullptr;
    }
    span.outcome = OutcomeOf(txn.told);
    // A read of the past is like a slow transaction that began when its timestamp was requested.
    span.called = txn.is_past ? began[txn.start] : txn.began;
    span.returned = txn.ended;
  }
  return LinesOf(spans);
}

}  // namespace tinykv::check
