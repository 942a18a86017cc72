#include "benchmarks/apps/delay.h"

#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <linux/if_tun.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <iostream>

#include "absl/cleanup/cleanup.h"
#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

constexpr char kTunPath[] = "/dev/net/tun";
constexpr size_t kPacketBytesMax = 1 << 16;
constexpr size_t kPacketsMax = 8192;  // Further packets wait in the queue of the device.
constexpr size_t kBusyPackets = 12;
constexpr Duration kStep = std::chrono::microseconds(200);

struct Packet {
  Duration due;
  std::string bytes;
};

// Waits for `time`, or until `tun` has a packet, unless it is -1. Returns false if the input ends.
absl::StatusOr<bool> WaitForPacket(int tun, Duration time) {
  const timespec timeout = {.tv_sec = time / std::chrono::seconds(1),
                            .tv_nsec = time / std::chrono::nanoseconds(1) % 1'000'000'000};
  std::array<pollfd, 2> files = {pollfd{STDIN_FILENO, POLLIN, 0}, pollfd{tun, POLLIN, 0}};
  if (ppoll(files.data(), files.size(), &timeout, nullptr) < 0 && errno != EINTR) {
    return ErrnoStatus("poll", kTunPath, errno);
  }
  return files[0].revents == 0;
}

// A wake-up for each packet would take processor time from the systems that send many. So a busy
// relay works in steps. On average, a packet then waits half a step to be read, and half a step to
// be written, which counts for its delay.
absl::Status Relay(int tun, Duration delay) {
  const Clock& clock = SystemClock();
  std::deque<Packet> packets;
  std::string buffer(kPacketBytesMax, '\0');
  while (true) {
    const bool is_busy = packets.size() >= kBusyPackets;
    Duration wait = is_busy ? kStep : std::chrono::seconds(1);
    if (!is_busy && !packets.empty()) {
      wait = std::max(packets.front().due - clock.Now(), Duration::zero());
    }
    TKV_ASSIGN_OR_RETURN(const bool goes_on, WaitForPacket(is_busy ? -1 : tun, wait));
    if (!goes_on) return absl::OkStatus();
    const Duration now = clock.Now();
    while (packets.size() < kPacketsMax) {
      const ssize_t size = read(tun, buffer.data(), buffer.size());
      if (size < 0 && errno == EAGAIN) break;
      if (size < 0) return ErrnoStatus("read", kTunPath, errno);
      packets.push_back({now + (is_busy ? delay - kStep : delay), buffer.substr(0, size)});
    }
    for (; !packets.empty() && packets.front().due <= now; packets.pop_front()) {
      const std::string& bytes = packets.front().bytes;
      if (write(tun, bytes.data(), bytes.size()) < 0) return ErrnoStatus("write", kTunPath, errno);
    }
  }
}

}  // namespace

absl::Status DelayPackets(const std::string& device, Duration delay) {
  if (if_nametoindex(device.c_str()) == 0) return NotFound("there is no device ", Quote(device));
  const int tun = open(kTunPath, O_RDWR | O_CLOEXEC | O_NONBLOCK);
  if (tun < 0) return ErrnoStatus("open", kTunPath, errno);
  const absl::Cleanup close_tun = [tun] { close(tun); };
  ifreq request = {};
  request.ifr_flags = IFF_TUN | IFF_NO_PI;
  device.copy(request.ifr_name, IFNAMSIZ - 1);
  if (ioctl(tun, TUNSETIFF, &request) < 0) return ErrnoStatus("attach", device, errno);
  // Without a high priority, which only root gets, busy processors make the delay longer.
  const sched_param priority = {.sched_priority = 1};
  const bool is_urgent = sched_setscheduler(0, SCHED_FIFO, &priority) == 0;
  prctl(PR_SET_TIMERSLACK, 1);
  std::cout << (is_urgent ? "ok real-time" : "ok normal") << std::endl;
  return Relay(tun, delay);
}

}  // namespace tinykv::bench::apps
