// This file replaces the C functions of gRPC with which a client makes calls; grpc/grpc.h describes
// them. gRPC's stubs and all of our clients run unchanged on top of it.
#include <cstddef>
#include <cstring>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <grpc/byte_buffer.h>
#include <grpc/grpc.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/client_callback.h>

#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

struct Channel {
  Process& process;
  std::string address;
  Network::Timeouts timeouts;
  std::shared_ptr<Connection> connection = nullptr;
};

struct ClientCall {
  std::shared_ptr<Call> call;
  int references = 1;
  std::vector<std::vector<std::max_align_t>> arena = {};
};

Channel& Of(grpc_channel* channel) { return *reinterpret_cast<Channel*>(channel); }
ClientCall& Of(grpc_call* call) { return *reinterpret_cast<ClientCall*>(call); }

std::string StringOf(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

// Returns a setting of a channel, or gRPC's default for all that we use.
Duration TimeIn(const grpc_channel_args& arguments, const char* name) {
  for (const grpc_arg& argument : std::span(arguments.args, arguments.num_args)) {
    if (std::strcmp(argument.key, name) == 0)
      return std::chrono::milliseconds(argument.value.integer);
  }
  return std::chrono::seconds(20);
}

// The deadline is on the clock of __wrap_gpr_now(). The call is cancelled then.
grpc_call* NewCall(Channel& channel, std::string path, gpr_timespec deadline) {
  Network& network = channel.process.network();
  if (channel.connection == nullptr || channel.connection->is_broken()) {
    channel.connection = network.Connect(channel.process, channel.address, channel.timeouts);
  }
  auto call = std::make_shared<Call>(channel.connection, std::move(path));
  if (deadline.tv_sec != gpr_inf_future(GPR_CLOCK_MONOTONIC).tv_sec) {
    const Duration end = std::chrono::seconds(deadline.tv_sec) + Duration(deadline.tv_nsec);
    network.world().After(end - SystemClock().Now(), [weak = std::weak_ptr(call)] {
      if (const auto late = weak.lock()) {
        late->Cancel({grpc::StatusCode::DEADLINE_EXCEEDED, "Deadline Exceeded"});
      }
    });
  }
  return reinterpret_cast<grpc_call*>(new ClientCall{std::move(call)});
}

// This has the tags for which threads wait in a blocking call, with their results once known.
std::map<void*, std::optional<bool>>& AwaitedTags() {
  static std::map<void*, std::optional<bool>> tags;
  return tags;
}

// Batch reports its tag when all of its operations are done.
class Batch {
 public:
  Batch(Process& process, void* tag, size_t operations)
      : process_(process), tag_(tag), open_(operations + 1) {}

  // Must be called for each operation, and once when all have started.
  void Done(bool ok = true) {
    ok_ = ok_ && ok;
    if (--open_ > 0) return;
    process_.CallBack([tag = tag_, result = ok_] {
      if (const auto awaited = AwaitedTags().find(tag); awaited != AwaitedTags().end()) {
        awaited->second = result;
        return Thread::NotifyAll(tag);
      }
      auto* const callback = static_cast<grpc_completion_queue_functor*>(tag);
      callback->functor_run(callback, result);
    });
  }

 private:
  Process& process_;
  void* const tag_;
  size_t open_;
  bool ok_ = true;
};

Call::Metadata MetadataOf(const grpc_op& operation) {
  const auto& sent = operation.data.send_initial_metadata;
  Call::Metadata metadata;
  for (const grpc_metadata& field : std::span(sent.metadata, sent.count)) {
    metadata.emplace(StringOf(field.key), StringOf(field.value));
  }
  return metadata;
}

std::string MessageIn(const grpc_byte_buffer& buffer) {
  const grpc_slice_buffer& slices = buffer.data.raw.slice_buffer;
  if (slices.count == 1) return StringOf(slices.slices[0]);
  std::string message;
  for (const grpc_slice& slice : std::span(slices.slices, slices.count)) message += StringOf(slice);
  return message;
}

grpc_byte_buffer* BufferWith(const std::string& message) {
  grpc_slice slice = grpc_slice_from_copied_buffer(message.data(), message.size());
  grpc_byte_buffer* const buffer = grpc_raw_byte_buffer_create(&slice, 1);
  grpc_slice_unref(slice);
  return buffer;
}

void StartOperation(Call& call, const grpc_op& operation, const std::shared_ptr<Batch>& batch) {
  switch (operation.op) {
    case GRPC_OP_SEND_INITIAL_METADATA:
      call.Begin(MetadataOf(operation));
      return batch->Done();
    case GRPC_OP_SEND_MESSAGE:
      return call.Write(Connection::kClient, MessageIn(*operation.data.send_message.send_message),
                        [batch](bool ok) { batch->Done(ok); });
    case GRPC_OP_SEND_CLOSE_FROM_CLIENT:
      call.EndWrites();
      return batch->Done();
    case GRPC_OP_RECV_INITIAL_METADATA:
      return call.AwaitAcceptance([batch] { batch->Done(); });
    case GRPC_OP_RECV_MESSAGE:
      return call.Read(Connection::kClient, [batch, to = operation.data.recv_message.recv_message](
                                                const std::optional<std::string>& message) {
        *to = message ? BufferWith(*message) : nullptr;
        batch->Done();
      });
    case GRPC_OP_RECV_STATUS_ON_CLIENT:
      return call.AwaitStatus(
          [batch, to = operation.data.recv_status_on_client](const grpc::Status& status) {
            *to.status = static_cast<grpc_status_code>(status.error_code());
            *to.status_details = grpc_slice_from_copied_string(status.error_message().c_str());
            batch->Done();
          });
    default:
      TKV_CHECK(false && "only a server has the other operations");
  }
}

// gRPC starts idle threads for the callbacks of its first channel, and joins them after its last
// one. That would take real time, so one channel stays.
void KeepGrpcRunning() {
  static bool is_kept = false;
  if (std::exchange(is_kept, true)) return;
  struct Kept {
    grpc::GenericStub stub{
        grpc::CreateChannel(Network::AddressOf(1), grpc::InsecureChannelCredentials())};
    grpc::ClientContext context;
    grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> reactor;
  };
  Kept& kept = *std::make_unique<Kept>().release();
  kept.stub.PrepareBidiStreamingCall(&kept.context, "/never/Started", {}, &kept.reactor);
}

}  // namespace
}  // namespace tinykv::simulation

using tinykv::simulation::Of;
using tinykv::simulation::Process;
namespace simulation = tinykv::simulation;

// NOLINTNEXTLINE(readability-identifier-naming): the linker chooses the name.
extern "C" gpr_timespec __wrap_gpr_now(gpr_clock_type type) {
  return gpr_time_from_nanos(tinykv::SystemClock().Now().count(), type);
}

grpc_channel* grpc_channel_create(const char* target, grpc_channel_credentials* /*credentials*/,
                                  const grpc_channel_args* arguments) {
  simulation::KeepGrpcRunning();
  const auto time = [&](const char* name) { return simulation::TimeIn(*arguments, name); };
  const simulation::Network::Timeouts timeouts = {
      .connect = time(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS),
      .silence = time(GRPC_ARG_KEEPALIVE_TIME_MS) + time(GRPC_ARG_KEEPALIVE_TIMEOUT_MS)};
  return reinterpret_cast<grpc_channel*>(
      new simulation::Channel{Process::Current(), target, timeouts});
}

void grpc_channel_destroy(grpc_channel* channel) {
  const std::unique_ptr<simulation::Channel> gone(&Of(channel));
  if (gone->connection != nullptr) gone->connection->Close(simulation::Connection::kClient);
}

void* grpc_channel_register_call(grpc_channel* /*channel*/, const char* method,
                                 const char* /*host*/, void* /*reserved*/) {
  return const_cast<char*>(method);  // The stubs keep their names.
}

grpc_call* grpc_channel_create_registered_call(grpc_channel* channel, grpc_call* /*parent*/,
                                               uint32_t /*mask*/, grpc_completion_queue* /*queue*/,
                                               void* method, gpr_timespec deadline,
                                               void* /*reserved*/) {
  return simulation::NewCall(Of(channel), static_cast<const char*>(method), deadline);
}

grpc_call* grpc_channel_create_call(grpc_channel* channel, grpc_call* /*parent*/, uint32_t /*mask*/,
                                    grpc_completion_queue* /*queue*/, grpc_slice method,
                                    const grpc_slice* /*host*/, gpr_timespec deadline,
                                    void* /*reserved*/) {
  return simulation::NewCall(Of(channel), simulation::StringOf(method), deadline);
}

void grpc_census_call_set_context(grpc_call* /*call*/, census_context* /*context*/) {}

void* grpc_call_arena_alloc(grpc_call* call, size_t size) {
  return Of(call).arena.emplace_back(size / sizeof(std::max_align_t) + 1).data();
}

grpc_call_error grpc_call_start_batch(grpc_call* call, const grpc_op* operations, size_t count,
                                      void* tag, void* /*reserved*/) {
  simulation::Call& started = *Of(call).call;
  const auto batch = std::make_shared<simulation::Batch>(started.client(), tag, count);
  for (const grpc_op& operation : std::span(operations, count)) {
    simulation::StartOperation(started, operation, batch);
  }
  batch->Done();
  return GRPC_CALL_OK;
}

grpc_event grpc_completion_queue_pluck(grpc_completion_queue* /*queue*/, void* tag,
                                       gpr_timespec /*deadline*/, void* /*reserved*/) {
  const auto awaited = simulation::AwaitedTags().try_emplace(tag).first;
  while (!awaited->second) simulation::Thread::Wait(tag);
  const bool ok = *simulation::AwaitedTags().extract(awaited).mapped();
  return {.type = GRPC_OP_COMPLETE, .success = ok, .tag = tag};
}

grpc_call_error grpc_call_cancel(grpc_call* call, void* /*reserved*/) {
  Of(call).call->Cancel(grpc::Status::CANCELLED);
  return GRPC_CALL_OK;
}

void grpc_call_ref(grpc_call* call) { ++Of(call).references; }

void grpc_call_unref(grpc_call* call) {
  if (--Of(call).references > 0) return;
  grpc_call_cancel(call, nullptr);
  delete &Of(call);
}

// The next two methods would use gRPC's own threads and calls.

void grpc::internal::ClientReactor::InternalScheduleOnDone(grpc::Status status) {
  Process::Current().CallBack([this, status] { OnDone(status); });
}

bool grpc::internal::ClientReactor::InternalTrailersOnly(const grpc_call* call) const {
  return !Of(const_cast<grpc_call*>(call)).call->is_accepted();
}
