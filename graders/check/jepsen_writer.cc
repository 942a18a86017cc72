#include "graders/check/jepsen_writer.h"

#include <utility>

namespace tinykv::check {

JepsenWriter::Call JepsenWriter::Begin(std::string function, nlohmann::json value) {
  MutexLock lock(mutex_);
  if (idle_processes_.empty()) idle_processes_.insert(processes_++);
  Call call = {.process = *idle_processes_.begin(), .function = std::move(function)};
  call.value = std::move(value);
  idle_processes_.erase(call.process);
  Write("invoke", call);
  return call;
}

void JepsenWriter::End(const Call& call, Outcome outcome) {
  MutexLock lock(mutex_);
  if (outcome == Outcome::kUnknown) return Write("info", call);
  Write(outcome == Outcome::kOk ? "ok" : "fail", call);
  idle_processes_.insert(call.process);
}

void JepsenWriter::Write(const char* type, const Call& call) {
  // A broken store may return bytes that are not UTF-8.
  const std::string value =
      call.value.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  out_ << R"({"index":)" << events_++ << R"(,"process":)" << call.process << R"(,"type":")" << type
       << R"(","f":")" << call.function << R"(","value":)" << value << "}\n"
       << std::flush;
}

}  // namespace tinykv::check
