#include "tools/tinykv/soak/load_generator/timestamp_probe.h"

#include <gtest/gtest.h>

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <memory>
#include <optional>
#include <string>

#include "common/base/strings.h"

namespace tinykv::soak {
namespace {

// ToyOracle is a scheduler that gives out the timestamps that a test wants.
class ToyOracle final : public schedulerpb::Scheduler::Service {
 public:
  ToyOracle() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
  }

  std::string address() const { return Concat("127.0.0.1:", port_); }

  // Gives out the same timestamps again and again.
  void StandStill() {
    MutexLock lock(mutex_);
    step_ = 0;
  }
  // Refuses the next requests, like a scheduler that does not lead.
  void Refuse(int requests) {
    MutexLock lock(mutex_);
    refusals_ = requests;
  }
  int refusals_left() {
    MutexLock lock(mutex_);
    return refusals_;
  }

  grpc::Status Tso(grpc::ServerContext*,
                   grpc::ServerReaderWriter<schedulerpb::TsoResponse, schedulerpb::TsoRequest>*
                       stream) override {
    schedulerpb::TsoRequest request;
    while (stream->Read(&request)) {
      MutexLock lock(mutex_);
      if (refusals_ > 0) {
        --refusals_;
        return {grpc::StatusCode::UNAVAILABLE, "this scheduler is not the leader"};
      }
      physical_ += step_;
      schedulerpb::TsoResponse response;
      response.set_count(request.count());
      response.mutable_timestamp()->set_physical(physical_);
      stream->Write(response);
    }
    return grpc::Status::OK;
  }

 private:
  int port_ = 0;
  Mutex mutex_;
  int64_t physical_ ABSL_GUARDED_BY(mutex_) = 1;
  int64_t step_ ABSL_GUARDED_BY(mutex_) = 1;
  int refusals_ ABSL_GUARDED_BY(mutex_) = 0;
  std::unique_ptr<grpc::Server> server_;
};

class Timestamp : public testing::Test {
 protected:
  void SetUp() override {
    probe_ = std::make_unique<TimestampProbe>(TimestampProbe::Options{
        .address = oracle_.address(), .checker = &checker_, .on_answer = [this](const auto& wrong) {
          MutexLock lock(mutex_);
          answer_ = wrong.value_or("");
          answered_.NotifyAll();
        }});
    probe_->Start(*executor_);
  }
  void TearDown() override { executor_.reset(); }

  // Blocks until there is an answer. Returns why it is impossible, or "" if it is correct.
  std::string Next() {
    MutexLock lock(mutex_);
    answer_.reset();
    while (!answer_) answered_.Wait(mutex_);
    return *answer_;
  }

  ToyOracle oracle_;
  TimestampChecker checker_;
  Mutex mutex_;
  CondVar answered_;
  std::optional<std::string> answer_;
  std::unique_ptr<TimestampProbe> probe_;
  std::unique_ptr<Executor> executor_ = MakeThreadExecutor({.threads = 1});
};

TEST_F(Timestamp, ThatIncreasesIsAccepted) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Next(), "");
}

TEST_F(Timestamp, ThatIsRepeatedIsFound) {
  EXPECT_EQ(Next(), "");
  oracle_.StandStill();
  std::string wrong;
  while (wrong.empty()) wrong = Next();
  EXPECT_NE(wrong.find(oracle_.address()), std::string::npos) << wrong;
}

TEST_F(Timestamp, IsRequestedAgainAfterARefusal) {
  oracle_.Refuse(3);
  while (oracle_.refusals_left() > 0) EXPECT_EQ(Next(), "");
  EXPECT_EQ(Next(), "");
}

}  // namespace
}  // namespace tinykv::soak
