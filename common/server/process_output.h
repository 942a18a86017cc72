// These functions write the standard output and the standard error of a server process. None of
// them blocks for long if the reader stalls (output_queue.h).
//
// Thread-safety: safe.
#pragma once

#include <string>

#include "common/env/clock.h"

namespace tinykv {

class OutputQueue;

// Sends the log through a queue, unless a debugger is attached. Call this once.
void StartOutputQueues();

// Returns the queue of standard error, or null before StartOutputQueues().
const OutputQueue* LogQueue();

// All of the following require that StartOutputQueues() was called.

// Writes a line to standard output, after the earlier lines of the log. Adds the newline.
void PrintLine(const std::string& text);
// Writes a line to standard error, whatever the level of the log is. Adds the newline.
void PrintErrorLine(const std::string& text);

// See OutputQueue::Reopen().
void ReopenOutputFiles();

// Waits until all lines are written, but only for a few seconds. Call this before the process ends.
void FlushOutput();

}  // namespace tinykv
