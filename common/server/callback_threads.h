// The threads that run gRPC's callbacks in a server take turns to poll (polling_turns.h).
//
// gRPC 1.51 runs all callbacks of a process on 2 to 16 threads, which wait in one completion queue.
// It has no setting for them, so the linker's option --wrap redirects their calls to us. This
// works only with the static libraries of gRPC. With shared ones, or with a version that has other
// threads, gRPC runs unchanged.
#pragma once

namespace tinykv {

// Lets another thread poll while the calling one works for a client, so that Raft's messages do not
// wait for that work. It does nothing on a thread that is not gRPC's.
void RelieveCallbackThread();

}  // namespace tinykv
