#include "common/security/tls_copy.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>

#include "common/base/status.h"

namespace tinykv {
namespace {

// Makes `descriptor` refer to a new file with `text`. It keeps its number unless it is -1.
absl::Status PutIntoMemoryFile(const std::string& text, int& descriptor) {
  const int file = memfd_create("tls", MFD_CLOEXEC);
  if (file < 0) return ErrnoStatus("create", "a file in memory", errno);
  const bool is_written = write(file, text.data(), text.size()) == std::ssize(text);
  if (is_written && descriptor < 0) {
    descriptor = file;
    return absl::OkStatus();
  }
  const bool is_replaced = is_written && dup3(file, descriptor, O_CLOEXEC) >= 0;
  const int error = errno;
  close(file);
  return is_replaced ? absl::OkStatus() : ErrnoStatus("write", "a file in memory", error);
}

}  // namespace

absl::StatusOr<std::unique_ptr<TlsCopy>> TlsCopy::Create(const TlsFiles& contents) {
  std::unique_ptr<TlsCopy> copy(new TlsCopy());
  TKV_RETURN_IF_ERROR(copy->Replace(contents));
  TKV_RETURN_IF_ERROR(ReadTlsFiles(copy->paths()).status());
  return copy;
}

TlsCopy::~TlsCopy() {
  for (const int descriptor : {ca_, pair_}) {
    if (descriptor >= 0) close(descriptor);
  }
}

TlsFiles TlsCopy::paths() const {
  const std::string pair = Concat("/proc/self/fd/", pair_);
  return {.ca = Concat("/proc/self/fd/", ca_), .certificate = pair, .key = pair};
}

absl::Status TlsCopy::Replace(const TlsFiles& contents) {
  TKV_RETURN_IF_ERROR(PutIntoMemoryFile(contents.ca, ca_));
  // Readers of PEM skip the blocks that they do not look for.
  return PutIntoMemoryFile(Concat(contents.key, "\n", contents.certificate), pair_);
}

}  // namespace tinykv
