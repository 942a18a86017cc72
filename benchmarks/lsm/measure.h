// These functions measure what this process does, which contains the engine under test.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "benchmarks/lsm/engine.h"
#include "common/base/random.h"
#include "common/env/clock.h"

namespace tinykv::bench {

double Milliseconds(Duration duration);
// Returns the seconds that have passed since `begin`, a time of SystemClock().
double SecondsSince(Duration begin);

// Client is a thread that calls the engine.
struct Client {
  Random random;
  std::unique_ptr<Writer> writer;
};

// Lets `threads` clients repeat `operation` for `duration`. Returns the operations per second of
// all clients together.
double MeasureRate(Engine& engine, int threads, Duration duration,
                   const std::function<void(Client&)>& operation);

// Blocks until the engine's background work is done, because this process needs no processor time
// any more. Returns the time at which it was still busy.
Duration AwaitIdle();

// Returns the bytes that this process has passed to the operating system, including its log.
uint64_t BytesWritten();

// Returns the most memory that this process has used since the last call of ResetPeakMemory().
double PeakMemoryMiB();
void ResetPeakMemory();

// Returns the size of all sorted tables in `folder`.
double TablesMiB(const std::string& folder);

}  // namespace tinykv::bench
