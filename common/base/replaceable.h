#pragma once

// TKV_REPLACEABLE marks the definition of a function with which a program reaches its machine: a
// clock, threads, a disk, signals or a socket. The simulation of whole servers links its own
// definition instead, so it runs the same compiled code as the servers. It also replaces the
// functions that give it smaller limits (limit.h), and access to the stores.
#define TKV_REPLACEABLE [[gnu::weak]]
