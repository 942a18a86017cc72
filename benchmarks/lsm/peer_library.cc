#include "benchmarks/lsm/peer_library.h"

#include <dlfcn.h>

#include <utility>

namespace tinykv::bench {

PeerLibrary::PeerLibrary(const std::string& file, std::string prefix)
    : prefix_(std::move(prefix)), handle_(dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL)) {
  if (handle_ == nullptr) Fail(dlerror());
}

PeerLibrary::Function PeerLibrary::operator[](const std::string& name) const {
  void* const address = dlsym(handle_, (prefix_ + name).c_str());
  if (address == nullptr) Fail(dlerror());
  return {address};
}

}  // namespace tinykv::bench
