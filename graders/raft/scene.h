// A Scene is one run of a task that ./tinykv play can show step by step. The task announces each
// step before it performs it, and has a function that lists what there is to see.
//
// Only raft-play has a Spectator. In a grader, each call tests one pointer and does nothing else.
// The playground shows the last scene of a seed, so a task must end with the run that has failed.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "graders/raft/raft_group.h"

namespace tinykv::grading {

// Picture collects the state after a step.
class Picture {
 public:
  virtual ~Picture() = default;

  virtual void Add(const RaftGroup& group) = 0;
  virtual void Add(const raft::RaftCore& core) = 0;
  virtual void Add(const raft::RaftLog& log) = 0;
  virtual void Add(const raft::Progress& progress) = 0;
  virtual void Add(const RaftDisk& disk) = 0;
  virtual void Add(const raft::Ready& ready) = 0;
  // Adds a message that was sent in this step, and that the task does not deliver.
  virtual void Add(const raft::Message& message) = 0;

  // Row is something that only the task knows, such as a count or the log that it expects.
  struct Row {
    std::string name = {};
    std::string facts = {};
    const std::vector<raft::Entry>* entries = nullptr;  // null if the row has no log
    raft::Index compacted = 0;                          // entries up to here are left out
    raft::Index committed = 0;
  };
  virtual void AddRow(const Row& row) = 0;
};

// SceneMove is a step as a line of a script (raft_script.h).
struct SceneMove {
  // The command is empty if scripts lack the step. "group" stands for the lines that create the
  // members in the picture of this step.
  std::string_view command = {};
  const raft::Message* message = nullptr;  // If it is not null, its pattern follows the command.
};

class Spectator {
 public:
  using Painter = std::function<void(Picture&)>;

  // Returns the spectator of this process, which is null in a grader.
  static Spectator*& Current() {
    static Spectator* current = nullptr;
    return current;
  }

  virtual ~Spectator() = default;

  virtual void BeginScene() = 0;
  virtual void BeginStep(absl::FunctionRef<std::string()> text, const SceneMove& move) = 0;
  // Does nothing if the step has ended already.
  virtual void EndStep(const Painter& painter) = 0;
};

class Scene {
 public:
  // Everything that `painter` reads must outlive the scene.
  explicit Scene(Spectator::Painter painter) : painter_(std::move(painter)) {
    if (IsWatched()) Spectator::Current()->BeginScene();
  }
  ~Scene() { EndStep(); }

  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  static bool IsWatched() { return Spectator::Current() != nullptr; }

  // Ends the last step, and announces the next one.
  void Step(absl::FunctionRef<std::string()> text, const SceneMove& move = {}) const {
    if (!IsWatched()) return;
    EndStep();
    Spectator::Current()->BeginStep(text, move);
  }
  void Step(std::string_view text, const SceneMove& move = {}) const {
    Step([text] { return std::string(text); }, move);
  }

  // Takes the picture of the last step now. A task needs this only if it changes something in the
  // picture before it announces the next step.
  void EndStep() const {
    if (IsWatched()) Spectator::Current()->EndStep(painter_);
  }

 private:
  const Spectator::Painter painter_;
};

}  // namespace tinykv::grading
