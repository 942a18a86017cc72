// These functions let a server decide how the lines of log.h reach standard error. Without them, a
// log call writes its line itself, and blocks while standard error does.
#pragma once

#include <string>
#include <string_view>

#include "common/base/log.h"

namespace tinykv::log {

// Returns the line that Write() would write now, with its newline.
std::string Line(Level level, std::string_view event, Fields fields);

// Passes all later lines to `output`, which may be called on several threads at once.
void SetOutput(void (*output)(std::string line));

}  // namespace tinykv::log
