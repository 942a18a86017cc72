// PeerLibrary is the shared library of LevelDB or RocksDB. The benchmark loads it at run time, so
// it can be built without them.
//
// Both libraries have a C API: leveldb/c.h and rocksdb/c.h. RocksDB began as a copy of LevelDB, so
// many functions differ only in the prefix of their names. The types of the API are opaque structs,
// to which we point with void*.
//
// Thread-safety: safe.
#pragma once

#include <string>

#include "benchmarks/lsm/engine.h"

namespace tinykv::bench {

class PeerLibrary {
 public:
  // Loads `file`, whose functions begin with `prefix`. Ends the process if this fails.
  PeerLibrary(const std::string& file, std::string prefix);

  // Function is an address that converts to a pointer to a function of any type.
  struct Function {
    void* address;
    template <typename Pointer>
    operator Pointer() const {  // NOLINT(google-explicit-constructor)
      return reinterpret_cast<Pointer>(address);
    }
  };

  // Returns the function with this name, without the prefix. Ends the process if there is none.
  Function operator[](const std::string& name) const;

  // Calls a function. The arguments must have exactly the types of its parameters.
  template <typename Result, typename... Arguments>
  Result Call(const std::string& name, Arguments... arguments) const {
    Result (*const function)(Arguments...) = (*this)[name];
    return function(arguments...);
  }

 private:
  const std::string prefix_;
  void* const handle_;
};

// PeerError receives the error message of one call. Its destructor ends the process if there is
// one. Example: write(db, options, batch, PeerError().out());
class PeerError {
 public:
  PeerError() = default;
  ~PeerError() {
    if (message_ != nullptr) Fail(message_);
  }

  PeerError(const PeerError&) = delete;
  PeerError& operator=(const PeerError&) = delete;

  char** out() { return &message_; }

 private:
  char* message_ = nullptr;
};

}  // namespace tinykv::bench
