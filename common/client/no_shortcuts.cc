// This file takes the place of database/client/ in a tree without that folder.
#include "common/client/shortcuts.h"

namespace tinykv {

std::unique_ptr<Shortcuts> Shortcuts::Make(const ClientOptions&, ClusterRoutes&) {
  return std::make_unique<Shortcuts>();
}

}  // namespace tinykv
