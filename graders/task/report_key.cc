#include "graders/task/report_key.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

constexpr size_t kKeyPageBytes = 4096;

char* key_page = nullptr;

// The libraries are not initialized yet, so this function uses little more than system calls.
void TakeKey(int argc, char** argv, char** /*environment*/) {
  if (argc < 2 || std::strcmp(argv[argc - 2], kKeyFlag) != 0) return;
  const auto socket = static_cast<int>(std::strtol(argv[argc - 1], nullptr, 10));
  void* const page =
      mmap(nullptr, kKeyPageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) std::abort();
  // The parent checks which program this is before it sends the key. After prctl(), it could not.
  char first = 0;
  if (recv(socket, &first, 1, MSG_PEEK) != 1) return;
  prctl(PR_SET_DUMPABLE, 0);  // This closes /proc/PID/mem and ptrace().
  if (recv(socket, page, kKeyPageBytes - 1, MSG_WAITALL) > 0) key_page = static_cast<char*>(page);
  close(socket);
  mprotect(page, kKeyPageBytes, PROT_NONE);
}

[[gnu::used, gnu::section(".preinit_array")]] constinit auto* take_key = TakeKey;

}  // namespace

std::string ReportKeyFor(std::string_view task, uint64_t first_seed, uint64_t seeds) {
  if (key_page == nullptr) return "";
  const std::string order = Concat(task, ' ', first_seed, ' ', seeds, ' ');
  mprotect(key_page, kKeyPageBytes, PROT_READ);
  const bool is_for_this_run = std::strncmp(key_page, order.c_str(), order.size()) == 0;
  if (is_for_this_run) return key_page + order.size();
  munmap(std::exchange(key_page, nullptr), kKeyPageBytes);
  return "";
}

}  // namespace tinykv::grading
