// These tasks check one raw handler each on a ModelStorage, without the student's own storage. They
// compare the whole answer to each request, and check how the handler has used the storage.
#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/sim/sim_clock.h"
#include "graders/stage1/raw_program.h"
#include "graders/stage1/tasks.h"

namespace tinykv::grading {
namespace raw_tasks {

using Call = ModelStorage::Call;
using Moment = ModelStorage::Moment;

Finding WrongAnswer(const RawRequest& request, const std::string& answer,
                    const std::string& reason) {
  return Wrong(Concat(request.text, " was answered with ", answer, "; ", reason));
}

// Checks the answer to a valid request, for which the storage has returned request.failure.
Result CheckPassedError(const RawRequest& request, const absl::Status& status) {
  if (status == request.failure) {
    if (!status.ok()) CountWork("errors of the storage");
    return std::nullopt;
  }
  return WrongAnswer(request, StatusText(status),
                     request.failure.ok()
                         ? "the request is valid, the storage returned no error, and a missing key "
                           "is not an error"
                         : FailureText(request) + ", and the client must get exactly this error");
}

// Checks the answer to an invalid request. The handler may meet a failure of the storage first.
Result CheckInvalidRequest(const RawRequest& request, const std::string& flaw,
                           const absl::Status& status) {
  if (!absl::IsInvalidArgument(status) && (status.ok() || status != request.failure)) {
    return WrongAnswer(request, StatusText(status),
                       flaw + ", so the answer must be kInvalidArgument");
  }
  CountWork("invalid requests");
  return std::nullopt;
}

// Checks that nothing remains of a response whose expected fields were compared and cleared.
Result CheckOtherFields(const RawRequest& request, const google::protobuf::MessageLite& rest) {
  if (rest.ByteSizeLong() > 0) {
    return WrongAnswer(request, "a response that also sets error, region_error or another field",
                       "the request has succeeded, so these fields must stay empty");
  }
  CountWork("compared responses");
  return std::nullopt;
}

Result CheckGetResponse(const RawRequest& request, const Content& content,
                        kvrpcpb::RawGetResponse response) {
  const auto at = content.find({*ParseColumnFamily(request.cf), request.key});
  const bool exists = at != content.end();
  if (response.not_found() == exists || response.value() != (exists ? at->second : "")) {
    std::string answer = "the value " + ToText(response.value());
    if (response.not_found()) {
      answer = response.value().empty() ? "not_found" : "not_found and " + answer;
    }
    return WrongAnswer(
        request, answer,
        exists ? Concat("the key has the value ", ToText(at->second),
                        at->second.empty() ? ", which is a valid value" : "")
               : "the key does not exist, so the answer must be not_found without a value");
  }
  response.clear_value();
  response.clear_not_found();
  return CheckOtherFields(request, response);
}

// Returns how many of `pairs` a response may contain.
size_t FittingPairs(const RawPairs& pairs, uint64_t bytes_max) {
  uint64_t bytes = 0;
  for (size_t count = 0; count < pairs.size(); ++count) {
    bytes += ScanBytesOf(pairs[count]);
    if (bytes > bytes_max) return std::max<size_t>(count, 1);
  }
  return pairs.size();
}

std::string PairText(std::string_view key, std::string_view value) {
  return Concat(Quote(key, 12), " = ", Quote(value, 12));
}

// Checks that the response contains the first `fitting` requested pairs.
Result CheckScanResponse(const RawRequest& request, const RawPairs& requested, size_t fitting,
                         kvrpcpb::RawScanResponse response) {
  const size_t count = response.kvs_size();
  const std::string answer = Counted(count, "pair");
  for (size_t i = 0; i < std::min(count, fitting); ++i) {
    const kvrpcpb::KvPair& pair = response.kvs(static_cast<int>(i));
    const auto& [key, value] = requested[i];
    if (pair.key() == key && pair.value() == value && !pair.has_error()) continue;
    return WrongAnswer(
        request, answer,
        Concat("pair ", i + 1, " is ", PairText(pair.key(), pair.value()),
               pair.has_error() ? " with an error" : "", " and must be ", PairText(key, value)));
  }
  const bool is_partial = fitting < requested.size();
  if (count < fitting) {
    return WrongAnswer(
        request, answer,
        Concat("it must also contain ", PairText(requested[count].first, requested[count].second),
               ", because the first pair and all others that fit are sent"));
  }
  if (count > fitting) {
    return WrongAnswer(
        request, answer,
        Concat("it must have ", fitting, ", because more pairs ",
               is_partial ? "exceed scan_bytes_max" : "are not requested or absent"));
  }
  if (response.more() != is_partial) {
    return WrongAnswer(request, answer + (is_partial ? " and without `more`" : " and `more`"),
                       "`more` is set exactly if requested pairs exist and are left out");
  }
  if (is_partial) CountWork("partial scans");
  response.clear_kvs();
  response.clear_more();
  return CheckOtherFields(request, response);
}

// Checks the answer to a valid scan of `content`.
Result CheckScanAnswer(RawRequest request, const Content& content, uint64_t bytes_max,
                       const absl::StatusOr<kvrpcpb::RawScanResponse>& answer) {
  const RawPairs requested = RequestedPairs(request, content);
  const size_t fitting = FittingPairs(requested, bytes_max);
  // Unless the limit is reached, the handler must see what follows the pairs that it sends. It may
  // read further, and then report the error that it meets.
  const size_t needed = std::min<size_t>(fitting + 1, request.limit);
  const bool may_miss_failure =
      request.failing_call == Call::kIterator && static_cast<size_t>(request.good_pairs) >= needed;
  if (may_miss_failure && answer.status() != request.failure) request.failure = absl::OkStatus();
  if (!request.failure.ok()) return CheckPassedError(request, answer.status());
  const bool is_refused = fitting < requested.size() && !request.partial_ok;
  if (is_refused != absl::IsResourceExhausted(answer.status())) {
    return WrongAnswer(request, StatusText(answer.status()),
                       is_refused ? "the pairs exceed scan_bytes_max, so the answer to a client "
                                    "without partial_ok must be kResourceExhausted"
                                  : "this is right only without partial_ok, and if the requested "
                                    "pairs are more than one and exceed scan_bytes_max");
  }
  if (is_refused) return std::nullopt;
  if (!answer.ok()) return CheckPassedError(request, answer.status());
  return CheckScanResponse(request, requested, fitting, *answer);
}

// Session sends the requests of a program, one after the other.
class Session {
 public:
  explicit Session(const RawProgram& program)
      : program_(program), storage_(executor_), handlers_(storage_, program.limits) {
    storage_.content() = program.content;
    if (program.region_end) storage_.EndRegionAt(*program.region_end);
    storage_.SetPause([this](Moment moment, const kvrpcpb::Context& context) {
      if (moment == Moment::kBeforeReader || moment == Moment::kBeforeWrite)
        OnCall(moment, context);
      return SwitchTo(executor_);
    });
  }

  Result Get(const RawRequest& request) {
    auto message = Begin<kvrpcpb::RawGetRequest>(request);
    message.set_key(request.key);
    const auto answer = Serve(handlers_.RawGet(message));
    if (Result finding = CheckStorageUse(answer.has_value())) return finding;
    if (Result finding = CheckStatus(answer->status())) return finding;
    if (Result finding = CheckWriteCalls(0)) return finding;
    return answer->ok() ? CheckGetResponse(request, program_.content, **answer) : std::nullopt;
  }

  Result Put(const RawRequest& request) {
    auto message = Begin<kvrpcpb::RawPutRequest>(request);
    message.set_key(request.key);
    message.set_value(request.value);
    const auto answer = Serve(handlers_.RawPut(message));
    if (Result finding = CheckStorageUse(answer.has_value())) return finding;
    if (Result finding = CheckModification(answer->status(), request.value)) return finding;
    return answer->ok() ? CheckOtherFields(request, **answer) : std::nullopt;
  }

  Result Delete(const RawRequest& request) {
    auto message = Begin<kvrpcpb::RawDeleteRequest>(request);
    message.set_key(request.key);
    const auto answer = Serve(handlers_.RawDelete(message));
    if (Result finding = CheckStorageUse(answer.has_value())) return finding;
    if (Result finding = CheckModification(answer->status(), std::nullopt)) return finding;
    return answer->ok() ? CheckOtherFields(request, **answer) : std::nullopt;
  }

  Result Scan(const RawRequest& planned) {
    const RawRequest request = WithRegionError(planned);
    auto message = Begin<kvrpcpb::RawScanRequest>(planned);
    message.set_start_key(request.key);
    message.set_limit(request.limit);
    message.set_partial_ok(request.partial_ok);
    is_scan_ = true;
    const auto answer = Serve(handlers_.RawScan(message));
    if (Result finding = CheckStorageUse(answer.has_value())) return finding;
    if (Result finding = CheckWriteCalls(0)) return finding;
    if (!ParseColumnFamily(request.cf).ok()) {
      return CheckInvalidRequest(request, "there is no such column family", answer->status());
    }
    const uint64_t bytes_max = program_.limits.scan_bytes_max;
    Result finding = CheckScanAnswer(request, program_.content, bytes_max, *answer);
    if (readers_ < 2) return finding;
    const Content later = std::exchange(storage_.content(), program_.content);
    if (!finding || !CheckScanAnswer(request, later, bytes_max, *answer)) return std::nullopt;
    finding->sentence +=
        " (all values have changed before the handler's second reader, and a scan must show one "
        "snapshot)";
    return finding;
  }

 private:
  // Prepares the storage for a request. Returns a message with the fields that all requests have.
  template <typename Message>
  Message Begin(const RawRequest& request) {
    request_ = &request;
    readers_ = 0;
    writes_ = 0;
    storage_.Fail(request.failing_call, request.failure, request.good_pairs);
    Message message;
    *message.mutable_context() = request.context;
    message.set_cf(request.cf);
    return message;
  }

  // Runs a handler to its end. Returns nothing if it never answers.
  template <typename T>
  std::optional<T> Serve(asio::awaitable<T> handler) {
    const auto pending = sim::Spawn(executor_, std::move(handler));
    while (!pending->done() && executor_.RunOne()) {
    }
    if (!pending->done()) return std::nullopt;
    return pending->Take();
  }

  // Runs at the start of each call of Reader() or Write().
  void OnCall(Moment moment, const kvrpcpb::Context& context) {
    has_wrong_context_ |= context.SerializeAsString() != request_->context.SerializeAsString();
    // A second attempt succeeds, so a handler that hides the error gives another answer.
    if (storage_.seen().met_failure && request_->failing_call != Call::kIterator) {
      storage_.Fail(request_->failing_call, absl::OkStatus());
    }
    if (moment == Moment::kBeforeWrite) {
      ++writes_;
    } else if (++readers_ == 2 && is_scan_) {
      for (auto& [place, value] : storage_.content()) value.insert(0, "new ");
    }
  }

  // Adds the error of Covers() to a scan that starts after the end of the region.
  RawRequest WithRegionError(RawRequest scan) const {
    const bool has_reader = scan.failure.ok() || scan.failing_call != Call::kReader;
    if (has_reader && program_.region_end && scan.key >= *program_.region_end) {
      errorpb::Error error;
      error.mutable_key_not_in_region()->set_key(scan.key);
      scan.failure = RegionErrorStatus(error);
      scan.failing_call = Call::kCovers;
    }
    return scan;
  }

  // Returns what is wrong with the current request to one key, or "".
  std::string Flaw() const {
    const RawLimits& limits = program_.limits;
    if (request_->key.empty()) return "the key is empty";
    if (request_->key.size() > limits.key_bytes_max) return "the key exceeds key_bytes_max";
    if (request_->value.size() > limits.value_bytes_max) return "the value exceeds value_bytes_max";
    return ParseColumnFamily(request_->cf).ok() ? "" : "there is no such column family";
  }

  Result CheckStatus(const absl::Status& status) const {
    const std::string flaw = Flaw();
    return flaw.empty() ? CheckPassedError(*request_, status)
                        : CheckInvalidRequest(*request_, flaw, status);
  }

  Result CheckStorageUse(bool is_answered) const {
    const std::string& what = request_->text;
    const ModelStorage::Seen& seen = storage_.seen();
    if (!is_answered) return Stuck(what + " is never answered");
    if (has_wrong_context_) {
      return Wrong(what +
                   " did not pass the request's context unchanged to the storage, which needs it "
                   "to find the region (from stage 2 on)");
    }
    if (seen.reader_closed_first) {
      return Wrong(what +
                   " closed its reader before its iterator; the iterator must be closed first");
    }
    if (seen.open_readers == 0 && seen.open_iterators == 0) return std::nullopt;
    return Wrong(Concat(what, " was answered, but has left ", Counted(seen.open_readers, "reader"),
                        " and ", Counted(seen.open_iterators, "iterator"),
                        " open; each of them keeps old versions of all data"));
  }

  Result CheckWriteCalls(int expected) const {
    if (writes_ == expected) return std::nullopt;
    return Wrong(Concat(request_->text, " made ", Counted(writes_, "write"),
                        " to the storage; a valid put or delete must make exactly one, and every "
                        "other request none"));
  }

  // Checks a put of `value`, or a delete.
  Result CheckModification(const absl::Status& status, const std::optional<std::string>& value) {
    if (Result finding = CheckStatus(status)) return finding;
    if (Result finding = CheckWriteCalls(Flaw().empty() ? 1 : 0)) return finding;
    if (!status.ok()) return std::nullopt;
    const Place place = {*ParseColumnFamily(request_->cf), request_->key};
    const std::vector<WriteSet>& written = storage_.seen().writes;
    if (written.empty() || written.back().empty()) {
      return Wrong(request_->text + " was answered with OK, but has not written anything");
    }
    for (const Modify& modify : written.back().modifies()) {
      const Place changed = {modify.column_family, modify.key};
      if (changed == place) continue;
      return Wrong(Concat(request_->text, " has changed ", ToText(changed),
                          "; it must change only ", ToText(place)));
    }
    const auto at = storage_.content().find(place);
    const auto found = at == storage_.content().end() ? std::nullopt : std::optional(at->second);
    if (found == value) return std::nullopt;
    return Wrong(Concat("after ", request_->text, ", ", ToText(place), " is ", ToText(found),
                        " and must be ", ToText(value)));
  }

  const RawProgram& program_;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  ModelStorage storage_;
  RawHandlers handlers_;
  const RawRequest* request_ = nullptr;  // the current one; null before the first
  // These are the numbers of calls during the current request.
  int readers_ = 0;
  int writes_ = 0;
  bool is_scan_ = false;
  bool has_wrong_context_ = false;
};

Task TaskOf(std::string id, RawMethod method, Result (Session::*send)(const RawRequest&)) {
  const auto run = [send](const RawProgram& program) -> Result {
    Session session(program);
    for (const RawRequest& request : program.requests) {
      if (Result finding = (session.*send)(request)) return finding;
    }
    return std::nullopt;
  };
  return {.id = std::move(id),
          .run = [method, run](uint64_t seed) { return CheckRawProgram(seed, method, run); }};
}

}  // namespace raw_tasks

Task RawGet() { return TaskOf("1-raw-get", RawMethod::kGet, &raw_tasks::Session::Get); }
Task RawPut() { return TaskOf("1-raw-put", RawMethod::kPut, &raw_tasks::Session::Put); }
Task RawDelete() { return TaskOf("1-raw-delete", RawMethod::kDelete, &raw_tasks::Session::Delete); }
Task RawScan() { return TaskOf("1-raw-scan", RawMethod::kScan, &raw_tasks::Session::Scan); }

}  // namespace tinykv::grading
