// This test gives the fuzzer of requests random inputs with few keys and few timestamps, which
// often meet by accident. So it finds what TxnOracle forbids, and needs no libFuzzer.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>

#include "common/base/log.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "proto/fuzz_inputs.pb.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr uint64_t kSeeds = 10'000;
constexpr int kRequestsPerInput = 24;
// With one of these fields, a request would be refused at once.
constexpr std::string_view kUnsetFields[] = {"context", "force", "skip_constraint_check",
                                             "txn_file_chunks"};

class RandomRequests {
 public:
  explicit RandomRequests(uint64_t seed) : random_(seed) {}

  RequestsInput Input() {
    RequestsInput input;
    input.add_rows()->set_key("a");
    while (input.requests_size() < kRequestsPerInput) {
      if (random_.OneIn(3)) AddUnfinishedTransaction(input);
      if (random_.OneIn(4)) AddPessimisticTransaction(input);
      AddAnyRequest(input);
    }
    return input;
  }

 private:
  // Locks two keys, and may commit the primary. Random fields would hardly ever do this.
  void AddUnfinishedTransaction(RequestsInput& input) {
    kvrpcpb::PrewriteRequest& prewrite = *input.add_requests()->mutable_prewrite();
    prewrite.set_start_version(++last_);
    prewrite.set_primary_lock(Key());
    prewrite.set_lock_ttl(random_.OneIn(2) ? 1 : 60'000);
    if (random_.OneIn(2)) prewrite.set_min_commit_ts(last_ + 1);
    for (const std::string& key : {prewrite.primary_lock(), Key()}) {
      if (random_.OneIn(8)) continue;
      kvrpcpb::Mutation& mutation = *prewrite.add_mutations();
      mutation.set_op(random_.OneIn(4) ? kvrpcpb::Del : kvrpcpb::Put);
      mutation.set_key(key);
      mutation.set_value(Concat(last_, std::string(random_.OneIn(2) ? 0 : 260, '.')));
    }
    if (random_.OneIn(4)) {  // A reader tries to pass the locks.
      kvrpcpb::CheckTxnStatusRequest& push = *input.add_requests()->mutable_check_status();
      push.set_primary_key(prewrite.primary_lock());
      push.set_lock_ts(last_);
      push.set_caller_start_ts(last_ + random_.Uniform(3));
    }
    if (random_.OneIn(3)) return;
    kvrpcpb::CommitRequest& commit = *input.add_requests()->mutable_commit();
    commit.set_start_version(last_);
    commit.set_commit_version(++last_);
    commit.add_keys(prewrite.primary_lock());
  }

  // Takes up to two pessimistic locks, and prewrites some keys. Any request may come in between.
  void AddPessimisticTransaction(RequestsInput& input) {
    const uint64_t start = ++last_;
    lockpb::PrewriteRequest prewrite;
    prewrite.set_start_version(start);
    prewrite.set_for_update_ts(start);
    prewrite.set_primary_lock(Key());
    prewrite.set_lock_ttl(random_.OneIn(2) ? 1 : 60'000);
    prewrite.set_try_one_pc(random_.OneIn(4));
    for (const std::string& key : {prewrite.primary_lock(), Key()}) {
      const bool is_locked = !random_.OneIn(4);
      if (is_locked) {
        ClientRequest& request = *input.add_requests();
        request.set_overlaps_next(random_.OneIn(3));
        kvextpb::LockRequest& lock = *request.mutable_lock();
        lock.set_key(key);
        lock.set_start_version(start);
        lock.set_primary_lock(random_.OneIn(8) ? Key() : prewrite.primary_lock());
        lock.set_lock_ttl(prewrite.lock_ttl());
      }
      if (random_.OneIn(2)) AddAnyRequest(input);
      if (random_.OneIn(4)) continue;
      tikvpb::Mutation& mutation = *prewrite.add_mutations();
      mutation.set_key(key);
      mutation.set_value(Concat(start, std::string(random_.OneIn(2) ? 0 : 260, '.')));
      prewrite.add_pessimistic_actions(is_locked ? lockpb::PrewriteRequest::NeedLock
                                                 : lockpb::PrewriteRequest::SkipCheck);
    }
    *input.add_requests()->mutable_tikv_prewrite() = prewrite;
  }

  void AddAnyRequest(RequestsInput& input) {
    ClientRequest& request = *input.add_requests();
    const auto* kinds = ClientRequest::descriptor()->FindOneofByName("kind");
    const FieldDescriptor* kind = nullptr;
    while (kind == nullptr || kind->name().starts_with("raw_") || kind->name() == "query") {
      kind = kinds->field(static_cast<int>(random_.Uniform(kinds->field_count())));
    }
    Fill(*ClientRequest::GetReflection()->MutableMessage(&request, kind));
    if (request.has_tikv_lock()) {
      for (tikvpb::Mutation& mutation : *request.mutable_tikv_lock()->mutable_mutations()) {
        mutation.set_op(tikvpb::PessimisticLock);
      }
    }
    if (random_.OneIn(4)) Fill(*request.mutable_additions());
    request.set_overlaps_next(random_.OneIn(6));
    request.set_is_reader(random_.OneIn(2));
    if (request.has_gc()) request.set_safe_point(std::min(request.gc().safe_point(), last_));
  }

  // Sets most fields of `message`. So fields and requests that are added later are tried, too.
  void Fill(Message& message) {
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message.GetDescriptor()->field(i);
      if (std::ranges::count(kUnsetFields, field->name()) != 0) continue;
      if (field->name() == "for_update_ts" && random_.OneIn(2)) continue;
      const uint64_t count = field->is_repeated() ? random_.Uniform(3) : random_.Uniform(5) > 0;
      for (uint64_t added = 0; added < count; ++added) AddValue(message, field);
    }
  }

  void AddValue(Message& message, const FieldDescriptor* field) {
    const google::protobuf::Reflection& access = *message.GetReflection();
    const bool is_list = field->is_repeated();
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Fill(is_list ? *access.AddMessage(&message, field)
                            : *access.MutableMessage(&message, field));
      case FieldDescriptor::CPPTYPE_STRING:
        return is_list ? access.AddString(&message, field, Key())
                       : access.SetString(&message, field, Key());
      case FieldDescriptor::CPPTYPE_UINT64:
        return is_list ? access.AddUInt64(&message, field, Timestamp())
                       : access.SetUInt64(&message, field, Timestamp());
      case FieldDescriptor::CPPTYPE_UINT32:
        return access.SetUInt32(&message, field, static_cast<uint32_t>(random_.Uniform(3)));
      case FieldDescriptor::CPPTYPE_BOOL:
        return access.SetBool(&message, field, random_.OneIn(2));
      case FieldDescriptor::CPPTYPE_INT64:
        return access.SetInt64(&message, field, static_cast<int64_t>(random_.Uniform(3)) - 1);
      case FieldDescriptor::CPPTYPE_ENUM: {
        const auto value = static_cast<int>(random_.Uniform(field->enum_type()->value_count() + 2));
        return is_list ? access.AddEnumValue(&message, field, value)
                       : access.SetEnumValue(&message, field, value);
      }
      default:
        ADD_FAILURE() << "the test has no values for " << field->full_name();
    }
  }

  std::string Key() { return std::string(1, static_cast<char>('a' + random_.Uniform(3))); }

  // Returns a recent timestamp, or sometimes one in the future.
  uint64_t Timestamp() {
    if (random_.OneIn(10)) return random_.OneIn(2) ? ~uint64_t{0} : kAnHour;
    return last_ + 1 - random_.Uniform(4);
  }

  static constexpr uint64_t kAnHour = uint64_t{3'600'000} << kLogicalBits;
  Random random_;
  uint64_t last_ = 2;  // the last timestamp of a transaction
};

TEST(RandomRequests, KeepVersionsAndOutcomes) {
  log::SetLevel(log::Level::kOff);
  const Fuzzer fuzzer = RequestsFuzzer();
  uint64_t refused = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    // A failure ends the process, after this line.
    std::cerr << "\rseed " << seed << ' ';
    if (!fuzzer.run(RandomRequests(seed).Input().SerializeAsString()).ok()) ++refused;
  }
  EXPECT_GT(refused, 0U);
}

}  // namespace
}  // namespace tinykv::fuzz
