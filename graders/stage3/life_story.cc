#include "graders/stage3/life_story.h"

#include <utility>

#include "graders/stage3/lone_store.h"

namespace tinykv::grading {

ClusterHistory DrawStoryHistory(const DrawnProgram& program, std::vector<std::string>& done) {
  using enum HistoryEvent::Kind;
  return DrawHistory(program, done,
                     {{0, kSplit},
                      {0, kChangeHere},
                      {1, kChangeHere},
                      {1, kChangeHere},
                      {1, kChangeElsewhere},
                      {1, kChangeHere},
                      {1, kChangeHere}});
}

std::vector<raft_serverpb::RaftMessage> DrawStory(Random& random, const ClusterHistory& history) {
  const uint64_t store = history.store;
  const std::vector<RegionMoment>& old = history.regions.begin()->second.moments;
  // The store has a new peer of this region at the moments 0, 2 and 5.
  const std::vector<RegionMoment>& young = history.regions.rbegin()->second.moments;
  const auto envelope = [store](const RegionMoment& known, const RegionMoment& receiver) {
    return EnvelopeOf(known.region, MemberOn(known.region, store + 1),
                      MemberOn(receiver.region, store));
  };
  const auto tombstone = [&](const RegionMoment& known, const RegionMoment& receiver) {
    raft_serverpb::RaftMessage message = envelope(known, receiver);
    message.set_is_tombstone(true);
    return message;
  };
  const auto tell = [&](const RegionMoment& known, raft::Term term, raft::MessageBody body) {
    raft_serverpb::RaftMessage message = envelope(known, known);
    if (term > kHistoryTerm) *message.mutable_from_peer() = MemberOn(known.region, store + 2);
    message.set_start_key(known.region.start_key());
    message.set_end_key(known.region.end_key());
    return With(message, term, std::move(body));
  };
  const auto append = [](const RegionMoment& next) {
    return raft::Append{
        .previous = raft::kBootstrapEntry, .entries = {next.entry}, .commit = next.entry.index};
  };
  const raft::RequestVote request = {.last = {.index = 100, .term = kHistoryTerm},
                                     .by_leader = true};
  raft_serverpb::RaftMessage question = envelope(young[1], young[0]);
  *question.mutable_asking_peer() = question.from_peer();
  return {tell(young[0], kHistoryTerm + 1, request),
          tell(young[0], kHistoryTerm, raft::HeartbeatResponse{}),
          tell(old[0], kHistoryTerm, append(old[1])),
          random.OneIn(3) ? tombstone(old[2], old[0]) : tombstone(young[1], young[0]),
          tell(young[0], kHistoryTerm + 1, append(young[1])),
          tombstone(young[1], young[0]),
          random.OneIn(2) ? question : tell(young[2], kHistoryTerm + 3, request),
          tell(young[2], kHistoryTerm + 3, request),
          tombstone(young[3], young[0]),
          tell(young[2], kHistoryTerm, raft::Heartbeat{}),
          tell(young[5], kHistoryTerm + 2, request),
          tell(young[2], kHistoryTerm, raft::Heartbeat{}),
          tell(young[5], kHistoryTerm, raft::Heartbeat{})};
}

}  // namespace tinykv::grading
