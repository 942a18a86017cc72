// HeldThread is a thread that runs only while another thread waits for it.
//
//   HeldThread reader([&] { value = Read(); });  // Read() calls HeldThread::Hold()
//   reader.Continue();                           // runs the thread until it is held
//   Write();
//   reader.Continue();                           // runs the rest
//
// So a test decides at which moment a thread is interrupted, and for how long. Only one thread runs
// at a time, so equal tests give equal runs.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <semaphore>
#include <thread>

namespace tinykv::grading {

class HeldThread {
 public:
  // The thread begins with the first call of Continue().
  explicit HeldThread(std::function<void()> body);
  // REQUIRES: the thread has ended.
  ~HeldThread();

  HeldThread(const HeldThread&) = delete;
  HeldThread& operator=(const HeldThread&) = delete;

  // Runs the thread until it is held again or ends. Returns false if it has ended.
  bool Continue();

  // Holds the calling thread until the next Continue(). Does nothing if it is no HeldThread.
  static void Hold();

 private:
  void Run(const std::function<void()>& body);

  std::binary_semaphore may_run_{0};
  std::binary_semaphore is_held_{0};
  bool ended_ = false;
  std::thread thread_;
};

// Unobserved hides from ThreadSanitizer what the calling thread does. The order in which held
// threads run would otherwise count as synchronization, and hide the races of the tested code.
class Unobserved {
 public:
  Unobserved();
  ~Unobserved();

  Unobserved(const Unobserved&) = delete;
  Unobserved& operator=(const Unobserved&) = delete;
};

}  // namespace tinykv::grading
