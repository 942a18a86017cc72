// NotifySystemd tells systemd how far the start of a unit with Type=notify has come.
#pragma once

#include <string_view>

namespace tinykv {

// Sends lines such as "READY=1", which sd_notify(3) lists, and a `status` for `systemctl status`.
// Does nothing if systemd has not started this process. Logs its errors.
void NotifySystemd(std::string_view lines, std::string_view status);

}  // namespace tinykv
