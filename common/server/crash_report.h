// A server that crashes writes the waiting lines of its log, and then the signal and a stack trace:
//
//   *** crashed with SIGSEGV in the thread "commands"; stack:
//       #0 +0x4f21a7 tinykv::txn::PendingCommits::WaitForAll()
//
// An offset with a plus sign is what addr2line needs. The process then ends by the same signal, so
// it can leave a core file. If standard error is blocked, it ends without a report.
#pragma once

namespace tinykv {

// Reports fatal signals, failed checks and uncaught exceptions from now on. This includes stack
// overflows of the calling thread and of all threads that are started later, also by libraries.
// Sanitizers keep their own reports.
void InstallCrashReport();

}  // namespace tinykv
