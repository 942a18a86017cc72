// The descriptor limit says how many files and connections this process may have open at the same
// time.
//
// The data files, the status page and the connections to other stores need descriptors too.
// Incoming connections therefore cannot use the last quarter of them, so clients with too many
// connections cannot stop the storage engine.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>

namespace tinykv {

// Raises the soft limit to the hard limit and returns the new limit.
uint64_t RaiseDescriptorLimit();

// Returns whether an incoming connection may keep its new `descriptor`. The kernel always assigns
// the lowest free number, so the number shows how many descriptors are in use.
bool IsForConnections(int descriptor);

struct DescriptorUse {
  uint64_t used = 0;   // At least so many are open.
  uint64_t limit = 0;  // With so many, incoming connections are refused.
};
DescriptorUse ReadDescriptorUse();

// Returns whether there is a descriptor for the next incoming connection.
bool HasDescriptorForConnection();

}  // namespace tinykv
