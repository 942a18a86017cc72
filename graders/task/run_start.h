// A run is one call of Guarded(): a seed, a smaller program while shrinking, or a step of a search.
// ./tinykv grade limits the processor time from the start of one run to the start of the next.
#pragma once

namespace tinykv::grading {

// Guarded() calls this function, unless it is null. Each thread has its own.
inline thread_local void (*on_run_start)() = nullptr;

}  // namespace tinykv::grading
