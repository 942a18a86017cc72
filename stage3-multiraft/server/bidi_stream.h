// BidiStream answers the requests of one stream in order, one at a time.
//
// A request may have no answer. The first error ends the stream. The object deletes itself when
// gRPC has finished with it.
//
// Thread-safety: gRPC calls one method at a time.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "common/env/coroutine.h"
#include "common/transport/wire_bytes.h"
#include "stage3-multiraft/server/call_runner.h"

namespace tinykv {

template <typename Request, typename Response>
class BidiStream final : public Rpc::StreamReactor {
 public:
  using Handler = std::function<scheduler::Answer<std::optional<Response>>(const Request&)>;

  // `handler` runs on `executor`. `runner` must outlive the stream. Unless `kind` is urgent, the
  // requests wait in `admission` during an overload, and `runner` does not count the stream.
  BidiStream(CallRunner& runner, asio::any_io_executor executor, Handler handler, CallKind kind,
             Admission* admission, const grpc::CallbackServerContext* caller)
      : runner_(runner),
        executor_(std::move(executor)),
        handler_(std::move(handler)),
        admission_(kind == CallKind::kUrgent ? nullptr : admission),
        caller_(caller),
        is_counted_(admission_ == nullptr && runner.Enter()) {
    ticket_.kind = kind;
    if (is_counted_ || admission_ != nullptr) {
      StartRead(&request_bytes_);
    } else {
      Finish(ToGrpc(CallRunner::TooManyCalls()));
    }
  }

  void OnReadDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::OK);  // The client has closed the stream.
    if (const absl::Status parsed = ParseMessage(request_bytes_, request_); !parsed.ok()) {
      return Finish(ToGrpc(parsed));
    }
    // The first answer tells the client how long to wait for the others.
    const bool is_first = std::exchange(is_first_, false);
    if (admission_ == nullptr || admission_->TryEnter(request_, ticket_) || is_first) {
      return StartCoroutine(executor_, Handle());
    }
    admission_->Wait(request_, *caller_, ticket_, [this](const absl::Status& status) {
      status.ok() ? StartCoroutine(executor_, Handle()) : Finish(ToGrpc(status));
    });
  }
  void OnWriteDone(bool ok) override {
    ticket_.Return();
    if (!ok) return Finish(grpc::Status::CANCELLED);
    StartRead(&request_bytes_);
  }
  void OnDone() override {
    if (is_counted_) runner_.Leave();
    delete this;
  }

 private:
  asio::awaitable<void> Handle() {
    absl::StatusOr<std::optional<Response>> response =
        co_await WithoutExceptions(handler_(request_));
    // After each of the following calls, another thread may use or delete this object.
    if (!response.ok()) {
      Finish(ToGrpc(response.status()));
    } else if (*response) {
      if constexpr (requires(Response answer) { answer.wait_ms(); }) {
        if (admission_ != nullptr)
          (*response)->set_wait_ms(admission_->WaitOfReads() / std::chrono::milliseconds(1));
      }
      response_bytes_.Clear();
      SerializeMessage(**response, response_bytes_);
      ticket_.NoteAnswer(/*has_succeeded=*/true);
      StartWrite(&response_bytes_);
    } else {
      StartRead(&request_bytes_);
    }
  }

  CallRunner& runner_;
  const asio::any_io_executor executor_;
  const Handler handler_;
  Admission* const admission_;
  const grpc::CallbackServerContext* const caller_;
  const bool is_counted_;
  bool is_first_ = true;
  Admission::Ticket ticket_;
  Request request_;
  grpc::ByteBuffer request_bytes_;
  grpc::ByteBuffer response_bytes_;
};

// Returns an rpc whose streams are BidiStreams.
template <typename Request, typename Response>
Rpc BidiRpc(std::string path, Role role, CallKind kind, CallRunner& runner,
            const asio::any_io_executor& executor,
            const typename BidiStream<Request, Response>::Handler& handler) {
  const Rpc::Stream open = [=, &runner](auto& caller, CallRules& rules) {
    return new BidiStream<Request, Response>(runner, executor, handler, kind, rules.admission,
                                             &caller);
  };
  return {std::move(path), role, kind, open};
}

}  // namespace tinykv
