#include "common/client/region_reader.h"

#include <optional>
#include <utility>
#include <vector>

#include <grpcpp/client_context.h>

#include "common/base/status.h"
#include "common/client/attempt.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Question is one running rpc, with the calls that wait for it.
struct RegionReader::Question {
  struct Call {
    Aim aim;
    Done done;
  };

  Question(const StoreRoute& store, Duration deadline) : asked(store), until(deadline) {}

  const StoreRoute& asked;
  const Duration until;
  std::vector<Call> calls;  // guarded by RegionReader::mutex_
  std::optional<grpc::ClientContext> context{std::in_place};
  kvrpcpb::StoreStatusResponse answer;
};

void RegionReader::Read(const Aim& aim, Duration timeout, Done done) {
  std::shared_ptr<Question> question;
  {
    MutexLock lock(mutex_);
    // The last answer may have arrived since the caller has looked at the routes.
    if (last_question_ != nullptr || !routes_.Find(aim)) {
      const Duration until = clock_.Now() + timeout;
      const bool is_in_time = last_question_ != nullptr && last_question_->until <= until;
      if (!is_in_time) {
        question = std::make_shared<Question>(routes_.StoreToAsk(), until);
        last_question_ = question;
      }
      last_question_->calls.push_back({aim, std::move(done)});
      if (is_in_time) return;
    }
  }
  if (question == nullptr) return done(routes_.StoreToAsk(), absl::OkStatus());
  SetDeadline(*question->context, timeout);
  question->asked.link->Get()->async()->StoreStatus(
      &*question->context, &kvrpcpb::StoreStatusRequest::default_instance(), &question->answer,
      [this, question, timeout](const grpc::Status& grpc_status) {
        const kvrpcpb::StoreStatusResponse& answer = question->answer;
        absl::Status status = StatusOfAttempt(
            {.address = question->asked.address, .timeout = timeout, .is_last = true}, grpc_status,
            answer.has_region_error() ? &answer.region_error() : nullptr);
        if (status.ok() && !answer.error().empty()) {
          status = Unavailable(question->asked.address, ": ", answer.error());
        }
        if (status.ok())
          status = routes_.cluster().Admit(question->asked.address, answer.cluster_id());
        if (IsForeignCluster(status)) question->asked.link->Doubt();
        OnAnswer(question, std::move(status));
      });
}

void RegionReader::OnAnswer(const std::shared_ptr<Question>& question, absl::Status status) {
  if (status.ok()) routes_.Learn(question->asked, question->answer);
  std::vector<Question::Call> calls;
  {
    MutexLock lock(mutex_);
    if (last_question_ == question) last_question_ = nullptr;
    calls = std::move(question->calls);
  }
  // The owner may destroy the connection as soon as the last call is done. The context has a
  // reference to the channel, and gRPC cannot destroy a channel on this thread.
  question->context.reset();
  for (Question::Call& call : calls) {
    call.done(question->asked, routes_.CheckAnswer(call.aim, question->asked, status));
  }
}

}  // namespace tinykv
