// A Role says what a caller may do. Each role includes the ones before it.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace tinykv {

enum class Role {
  kNone,
  kRead,   // may read data, and see the state of the cluster
  kWrite,  // may also change data
  kAdmin,  // may also make backups, and change the cluster
  kStore,  // may also take part in Raft; only stores and schedulers have this role
};

inline std::string_view NameOf(Role role) {
  constexpr std::array kNames = {"none", "read", "write", "admin", "store"};
  return kNames[static_cast<size_t>(role)];
}

}  // namespace tinykv
