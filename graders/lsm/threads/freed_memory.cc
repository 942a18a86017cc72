// This file makes reads of freed memory fail visibly in programs without a sanitizer. It replaces
// operator delete by functions that overwrite the memory first.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#include <malloc.h>

#include <cstdlib>
#include <cstring>
#include <new>

namespace {

void OverwriteAndFree(void* memory) {
  if (memory == nullptr) return;
  const size_t bytes = malloc_usable_size(memory);
  std::memset(memory, 0xdd, bytes);
  asm volatile("" : : "r"(memory) : "memory");  // Otherwise, the compiler may omit the memset().
  std::free(memory);
}

}  // namespace

void operator delete(void* memory) noexcept { OverwriteAndFree(memory); }
void operator delete(void* memory, size_t) noexcept { OverwriteAndFree(memory); }
void operator delete(void* memory, std::align_val_t) noexcept { OverwriteAndFree(memory); }
void operator delete(void* memory, size_t, std::align_val_t) noexcept { OverwriteAndFree(memory); }
#endif
