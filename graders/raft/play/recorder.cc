#include "graders/raft/play/recorder.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <iostream>
#include <new>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/play/scene_picture.h"
#include "graders/raft/play/selector.h"
#include "graders/raft/scene.h"

namespace tinykv::grading {
namespace {

using Json = nlohmann::json;

// A long scene keeps this many steps at its beginning, and as many at its end.
constexpr uint64_t kStepsAtEachEnd = 500;
// So many steps may use so much processor time.
constexpr uint64_t kStepsPerTimeout = 16;
constexpr int kTimeoutSeconds = 5;

// Place says how far a task has come.
struct Place {
  uint64_t seed = 0;
  uint64_t scene = 0;  // The first scene of each seed is 1.
  uint64_t step = 0;   // The first step of each scene is 1.

  bool operator==(const Place&) const = default;
};

// Outcome is in memory that the child shares with its parent.
struct Outcome {
  Place last = {};
  bool has_verdict = false;
  bool has_passed = false;
};

// Channels writes the lines of the answer, and decides whether the student's output is kept.
class Channels {
 public:
  explicit Channels(std::FILE* out) : out_(out) {}

  bool is_open() const { return errors_ >= 0 && nowhere_ >= 0; }

  void Write(const Json& line) const {
    const std::string text = line.dump(-1, ' ', false, Json::error_handler_t::replace) + '\n';
    std::fwrite(text.data(), 1, text.size(), out_);
    std::fflush(out_);
  }

  void KeepOutput(bool keeps) const {
    for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) dup2(keeps ? errors_ : nowhere_, fd);
  }

 private:
  std::FILE* const out_;
  const int errors_ = dup(STDERR_FILENO);
  const int nowhere_ = open("/dev/null", O_WRONLY);
};

// Counter keeps the place of the task up to date, and ends an endless loop.
class Counter : public Spectator {
 public:
  explicit Counter(Place& place) : place_(place) {}

  void BeginScene() override {
    place_ = {.seed = place_.seed, .scene = place_.scene + 1};
    RestartTimer();
  }

  void BeginStep(absl::FunctionRef<std::string()> /*text*/, const SceneMove& /*move*/) override {
    if (++place_.step % kStepsPerTimeout == 0) RestartTimer();
  }

  void EndStep(const Painter& /*painter*/) override {}

  Result Run(const Task& task, uint64_t seed) {
    place_ = {.seed = seed};
    RestartTimer();
    Current() = this;
    Result finding = Guarded([&] { return task.run(seed); });
    Current() = nullptr;
    return finding;
  }

 private:
  static void RestartTimer() {
    const itimerval timer = {.it_interval = {},
                             .it_value = {.tv_sec = kTimeoutSeconds, .tv_usec = 0}};
    setitimer(ITIMER_PROF, &timer, nullptr);
  }

  Place& place_;
};

// Recorder writes the steps of the scene that ends at `last`.
class Recorder final : public Counter {
 public:
  Recorder(Place& place, const Place& last, const Channels& channels)
      : Counter(place), now_(place), last_(last), channels_(channels) {}

  void BeginStep(absl::FunctionRef<std::string()> text, const SceneMove& move) override {
    Counter::BeginStep(text, move);
    if (now_.scene != last_.scene || now_.step > last_.step) return;
    const uint64_t later = last_.step - now_.step;
    if (now_.step > kStepsAtEachEnd && later > kStepsAtEachEnd) return;
    const uint64_t skipped = now_.step - 1 - std::exchange(written_, now_.step);
    Json step = {{"text", skipped == 0 ? text() : Concat("… ", skipped + 1, " steps …")}};
    is_setup_ = move.command == "group";
    if (skipped == 0 && !is_setup_ && !move.command.empty()) step["script"] = ScriptOf(move);
    channels_.Write(step);
    is_in_step_ = true;
    channels_.KeepOutput(true);
    std::cerr << Concat('\x1e', ++marks_, '\n');
  }

  void EndStep(const Painter& painter) override {
    if (!std::exchange(is_in_step_, false)) return;
    channels_.KeepOutput(false);
    // If the state is too broken to be read, the step has no picture. The finding says why.
    Guarded([&]() -> Result {
      const ScenePicture picture = PictureOf(painter, is_setup_);
      has_stray_messages_ = picture.has_stray_messages;
      Json line = {{"frame", picture.frame}};
      if (!picture.setup.empty()) line["script"] = picture.setup;
      channels_.Write(line);
      return std::nullopt;
    });
  }

 private:
  std::vector<std::string> ScriptOf(const SceneMove& move) const {
    std::string line(move.command);
    if (move.message != nullptr) line += ' ' + FullPatternOf(*move.message, move.command == "send");
    if (has_stray_messages_) return {"drop all", line};
    return {line};
  }

  const Place& now_;
  const Place last_;
  const Channels& channels_;
  uint64_t written_ = 0;  // the last step that was written
  uint64_t marks_ = 0;    // the number of steps that were written
  bool is_in_step_ = false;
  bool is_setup_ = false;
  bool has_stray_messages_ = false;
};

// Runs the seeds until one fails, and writes the verdict. As in the graders, a seed that reaches an
// open hole counts only if no other one fails.
void FindFailure(const Task& task, const Seeds& seeds, const Channels& channels, Outcome& outcome) {
  Counter counter(outcome.last);
  Result finding;
  std::optional<uint64_t> first_waiting;
  for (uint64_t i = 0; i < seeds.count && !finding; ++i) {
    finding = counter.Run(task, seeds.first + i);
    if (!finding || finding->verdict != Verdict::kNotStarted) continue;
    first_waiting = first_waiting.value_or(seeds.first + i);
    finding.reset();
  }
  if (!finding && first_waiting) finding = counter.Run(task, *first_waiting);
  Json line = {{"verdict", finding ? NameOf(finding->verdict) : "passed"}};
  if (finding) line.update({{"seed", outcome.last.seed}, {"sentence", finding->sentence}});
  channels.Write(line);
  outcome.has_verdict = true;
  outcome.has_passed = !finding;
}

absl::Status SystemError() {
  return absl::InternalError(Concat("cannot start the task: ", std::strerror(errno)));
}

}  // namespace

absl::Status RecordFailure(const Task& task, const Seeds& seeds, std::FILE* out) {
  const Channels channels(out);
  void* shared =
      mmap(nullptr, sizeof(Outcome), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (!channels.is_open() || shared == MAP_FAILED) return SystemError();
  Outcome& outcome = *new (shared) Outcome();
  channels.KeepOutput(false);
  const pid_t child = fork();
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    FindFailure(task, seeds, channels, outcome);
    _exit(0);
  }
  int status = 0;
  if (child < 0 || waitpid(child, &status, 0) < 0) return SystemError();
  if (outcome.has_passed) return absl::OkStatus();
  if (!outcome.has_verdict) {
    channels.Write({{"seed", outcome.last.seed},
                    {"status", WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status)}});
  }
  Place place;
  const Result again = Recorder(place, outcome.last, channels).Run(task, outcome.last.seed);
  channels.Write({{"is_repeated", again && place == outcome.last}});
  return absl::OkStatus();
}

}  // namespace tinykv::grading
