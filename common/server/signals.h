// These functions handle the signals that operators and process managers send to a server:
//
//   SIGTERM, SIGINT, SIGQUIT   are the stop signals; see WaitForStopSignal() in server_main.h.
//   SIGHUP, SIGUSR1            open the log again, if it is a file.
//   SIGUSR2                    does nothing.
//
// A second stop signal ends the process at once, like a crash. But wrappers and process groups
// often deliver one signal twice. So after a second signal within a second of the first, the
// orderly stop gets ten more seconds.
#pragma once

namespace tinykv {

// Blocks these signals. Threads that are started later inherit this. Also turns the signals for a
// closed pipe and for a file that is too large into errors. REQUIRES: no other thread runs yet.
void BlockSignals();

// Starts the thread that receives the signals.
// REQUIRES: BlockSignals() and StartOutputQueues() were called.
void StartSignalThread();

// Ends the process as the signal would without a handler. A signal handler may call this.
[[noreturn]] void EndBySignal(int number);

}  // namespace tinykv
