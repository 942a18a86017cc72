// Tasks 4b-sequences and 4c-sequences run every request in every state that two transactions can
// reach. So they cover all sequences of requests, however long.
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/stage4/tasks.h"
#include "graders/stage4/txn_scene.h"

namespace tinykv::grading {
namespace txn_sequence {

Result CheckAll(bool has_all_requests) {
  size_t states = 0;
  size_t runs = 0;
  Exploration shortest;
  for (const TxnScene& scene : AllScenes(has_all_requests)) {
    std::vector<TxnRequest> requests = ReadsOf(scene);
    for (TxnRequest& command : CommandsOf(scene)) requests.push_back(std::move(command));
    Exploration found = Explore(scene, requests);
    states += found.states.size();
    runs += found.states.size() * requests.size();
    if (!found.finding) continue;
    if (found.finding->verdict == Verdict::kNotStarted) return found.finding;
    if (!shortest.finding || found.failed_length < shortest.failed_length) {
      shortest = std::move(found);
    }
  }
  if (!shortest.finding) NoteForReport(Concat(runs, " requests in ", states, " states"));
  return shortest.finding;
}

}  // namespace txn_sequence

Task WriteSequences() {
  return {.id = "4b-sequences", .run = [](uint64_t) { return txn_sequence::CheckAll(false); }};
}

Task AllSequences() {
  return {.id = "4c-sequences", .run = [](uint64_t) { return txn_sequence::CheckAll(true); }};
}

}  // namespace tinykv::grading
