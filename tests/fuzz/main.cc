// This file connects one fuzzer to libFuzzer, which has the main function. TINYKV_FUZZER is the
// name of a function in fuzzer.h.
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <string>
#include <string_view>

#include "common/base/log.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/mutator.h"

extern "C" size_t LLVMFuzzerMutate(uint8_t* data, size_t size, size_t size_max);

// An actor lets other threads run before each turn. A fuzzer has none, so save the system call.
extern "C" int sched_yield() noexcept { return 0; }

namespace tinykv::fuzz {
namespace {

const Fuzzer& TheFuzzer() {
  static const Fuzzer fuzzer = TINYKV_FUZZER();
  return fuzzer;
}

// Decodes as much of the input as is valid.
google::protobuf::Message& Decoded(const uint8_t* data, size_t size,
                                   google::protobuf::Arena& arena) {
  google::protobuf::Message& input = *TheFuzzer().empty_input.New(&arena);
  input.ParseFromArray(data, static_cast<int>(size));
  return input;
}

// Returns the size of the encoded input, or 0 if it does not fit.
size_t Encode(const google::protobuf::Message& input, uint8_t* out, size_t size_max) {
  if (!input.SerializeToArray(out, static_cast<int>(size_max))) return 0;
  return static_cast<size_t>(input.GetCachedSize());
}

void MutateBytes(std::string& bytes) {
  const size_t size = bytes.size();
  bytes.resize(size + 16);
  bytes.resize(LLVMFuzzerMutate(reinterpret_cast<uint8_t*>(bytes.data()), size, bytes.size()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const bool is_verbose = std::getenv("TINYKV_FUZZ_VERBOSE") != nullptr;
  if (is_verbose) {
    google::protobuf::Arena arena;
    std::cerr << Decoded(data, size, arena).DebugString();
  } else {
    log::SetLevel(log::Level::kOff);
#if GOOGLE_PROTOBUF_VERSION < 4000000  // Later versions log through Abseil.
    google::protobuf::SetLogHandler(nullptr);
#endif
  }
  const absl::Status status = TheFuzzer().run({reinterpret_cast<const char*>(data), size});
  if (is_verbose) std::cerr << status << '\n';
  return 0;
}

extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size, size_t size_max,
                                          unsigned seed) {
  google::protobuf::Arena arena;
  google::protobuf::Message& input = Decoded(data, size, arena);
  Random random(seed);
  Mutate(input, random, MutateBytes);
  return Encode(input, data, size_max);
}

extern "C" size_t LLVMFuzzerCustomCrossOver(const uint8_t* data, size_t size, const uint8_t* other,
                                            size_t other_size, uint8_t* out, size_t size_max,
                                            unsigned seed) {
  google::protobuf::Arena arena;
  google::protobuf::Message& input = Decoded(data, size, arena);
  Random random(seed);
  // libFuzzer calls this as often as the mutator, but small changes find more.
  if (random.OneIn(4)) {
    CopyPart(Decoded(other, other_size, arena), input, random);
  } else {
    Mutate(input, random, MutateBytes);
  }
  return Encode(input, out, size_max);
}

}  // namespace tinykv::fuzz
