// A picture of a scene (scene.h) is a frame (frame.h) with these further fields:
//
//   "rows": [{"name": "disk", "facts": "…", "log": […], "commit": 3, "compacted": 1}]
//   "unlisted": 12    the number of messages in flight that "flight" lacks
//
// Only some rows have a log, and empty lists are missing. Running members have "facts", too.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "graders/raft/scene.h"

namespace tinykv::grading {

struct ScenePicture {
  nlohmann::json frame = {};
  // These lines of a script create the members as they are, if they were asked for.
  std::vector<std::string> setup = {};
  // The frame has messages that the task will not deliver, so a script must drop them.
  bool has_stray_messages = false;
};

// Returns what `painter` shows. The accessors of the student's code may throw.
ScenePicture PictureOf(const Spectator::Painter& painter, bool with_setup);

}  // namespace tinykv::grading
