#include "graders/lsm/threads/held_thread.h"

#include <utility>

#include "common/base/check.h"

#ifdef __SANITIZE_THREAD__
extern "C" {
void AnnotateIgnoreReadsBegin(const char* file, int line);
void AnnotateIgnoreReadsEnd(const char* file, int line);
void AnnotateIgnoreWritesBegin(const char* file, int line);
void AnnotateIgnoreWritesEnd(const char* file, int line);
void AnnotateIgnoreSyncBegin(const char* file, int line);
void AnnotateIgnoreSyncEnd(const char* file, int line);
}
#endif

namespace tinykv::grading {
namespace {

thread_local HeldThread* current_thread = nullptr;

}  // namespace

#ifdef __SANITIZE_THREAD__
Unobserved::Unobserved() {
  AnnotateIgnoreReadsBegin(__FILE__, __LINE__);
  AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
  AnnotateIgnoreSyncBegin(__FILE__, __LINE__);
}
Unobserved::~Unobserved() {
  AnnotateIgnoreSyncEnd(__FILE__, __LINE__);
  AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
  AnnotateIgnoreReadsEnd(__FILE__, __LINE__);
}
#else
Unobserved::Unobserved() = default;
Unobserved::~Unobserved() = default;
#endif

HeldThread::HeldThread(std::function<void()> body)
    : thread_([this, body = std::move(body)] { Run(body); }) {}

HeldThread::~HeldThread() {
  TKV_CHECK(ended_ && "a held thread ends before its object");
  thread_.join();
}

void HeldThread::Run(const std::function<void()>& body) {
  current_thread = this;
  {
    const Unobserved unobserved;
    may_run_.acquire();
  }
  body();
  const Unobserved unobserved;
  ended_ = true;
  is_held_.release();
}

bool HeldThread::Continue() {
  TKV_CHECK(!ended_);
  const Unobserved unobserved;
  may_run_.release();
  is_held_.acquire();
  return !ended_;
}

void HeldThread::Hold() {
  if (current_thread == nullptr) return;
  const Unobserved unobserved;
  current_thread->is_held_.release();
  current_thread->may_run_.acquire();
}

}  // namespace tinykv::grading
