// A TxnScene describes two transactions that use the same keys. Explore() finds everything that
// can happen to these keys, whatever the order of the requests.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "graders/stage4/txn_model.h"
#include "graders/stage4/txn_request.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

struct PlannedTxn {
  uint64_t start = 0;
  uint64_t commit = 0;
  kvrpcpb::Op op = kvrpcpb::Op::Put;
  std::string value = {};
  std::vector<std::string> keys = {};
  std::string primary = {};
};

struct TxnScene {
  std::vector<PlannedTxn> txns = {};
  TxnModel begin = {};
  // Whether the requests of part 4c are used too, not only prewrites, commits and gets.
  bool has_all_requests = false;
};

// The requests of a transaction that its clients may send, in any order and repeatedly.
std::vector<TxnRequest> CommandsOf(const TxnScene& scene);
// Gets, and scans if the scene has all requests, at all timestamps at which the result may differ.
std::vector<TxnRequest> ReadsOf(const TxnScene& scene);

// Outcome is what a request does in a state. `next` is the number of the following state.
struct Outcome {
  Answer answer = {};
  size_t next = 0;
};

// ReachedState is a state that some sequence of commands reaches.
struct ReachedState {
  const TxnScene* scene = nullptr;
  TxnModel model = {};
  Content content = {};
  std::vector<const TxnRequest*> path = {};  // the shortest such sequence
  std::vector<Outcome> outcomes = {};        // one for each request
};

struct Exploration {
  std::vector<ReachedState> states = {};  // those with the shortest sequences first
  Result finding = {};                    // of the shortest sequence that breaks a promise
  size_t failed_length = 0;               // the length of this sequence
};
// Sends each request to the student's handlers, in each state that they reach. The arguments must
// outlive the result.
Exploration Explore(const TxnScene& scene, const std::vector<TxnRequest>& requests);

// Returns the scenes of the tasks. Together, they contain each kind of write, primary and secondary
// keys, and commits before and after the start of the other transaction.
std::vector<TxnScene> AllScenes(bool has_all_requests);

// Returns the data at the beginning, and the numbered requests that have led to the state.
std::string ToText(const ReachedState& state);

}  // namespace tinykv::grading
