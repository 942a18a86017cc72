// A fuzzer passes one input to a part of TinyKV. The input is a message of a .proto file in this
// folder. If it reveals a bug, the process ends: a check fails, or a sanitizer reports an error.
//
// libFuzzer calls the fuzzers with new inputs (main.cc), and corpus_test.cc calls them with the
// inputs in corpus/.
#pragma once

#include <google/protobuf/arena.h>
#include <google/protobuf/message.h>

#include <functional>
#include <string_view>

#include "absl/status/status.h"
#include "common/base/status.h"

namespace tinykv::fuzz {

struct Fuzzer {
  const google::protobuf::Message& empty_input;
  // Runs an encoded input. Returns an error with which TinyKV has refused a part of it, if any.
  std::function<absl::Status(std::string_view encoded)> run;
};

template <typename Input>
Fuzzer MakeFuzzer(absl::Status (*run)(const Input&)) {
  return {Input::default_instance(), [run](std::string_view encoded) {
            google::protobuf::Arena arena;
            Input& input = *Input::default_instance().New(&arena);
            if (input.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()))) {
              return run(input);
            }
            return InvalidArgument("the input is not a ", input.GetTypeName());
          }};
}

Fuzzer BatchesFuzzer();
Fuzzer ConfigFuzzer();
Fuzzer LogFuzzer();
Fuzzer ManifestFuzzer();
Fuzzer RaftFuzzer();
Fuzzer RequestsFuzzer();
Fuzzer SchedulerFuzzer();
Fuzzer StoreFuzzer();
Fuzzer TableFuzzer();

}  // namespace tinykv::fuzz
