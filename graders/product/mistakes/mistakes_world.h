// MistakesWorld is a RegionsWorld with the checks of the product, and with an operator. The
// operator makes mistakes, and then follows docs/recovery.md. Machines crash and links fail
// meanwhile.
//
// Beyond the rules of a RegionsWorld, these must hold:
// 1. No id and no timestamp is given out twice.
// 2. No acknowledged write is lost, except in the ranges that a recovery has listed.
// 3. An old copy of a store and a removed store never take part in Raft, and end. No other store
// ends.
// 4. A store that the others cannot reach gets no vote.
//
// The operator keeps within the limits that docs/recovery.md names: the other stores remember a
// later check-in than that of an old copy, all members of the scheduler are equally old, and no new
// store starts while an empty scheduler may be cut off.
//
// Thread-safety: none.
#pragma once

#include <iosfwd>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "graders/check/linearizability.h"
#include "graders/cluster/regions_world.h"
#include "graders/product/mistakes/checked_store.h"
#include "stage3-multiraft/product/checks/registrar.h"
#include "stage3-multiraft/product/recovery/rebuild.h"

namespace tinykv::grading {

struct Mistake {
  enum class Kind : uint8_t {
    kOldStore,       // A store starts from an old copy of its disk.
    kOldScheduler,   // The scheduler does so.
    kOldMachine,     // Both do so at the same time.
    kLostScheduler,  // The scheduler starts with empty disks.
    kLostStores,     // Two stores are given up, and return later.
    kWrongAddress,   // A store joins that no other one can reach.
    kWrongClock,     // The scheduler's clock is a day ahead for a while.
  };
  Kind kind = Kind::kOldStore;
  std::vector<WorldFault> faults = {};  // begin with the mistake
};

struct MistakesPlan {
  RegionsPlan regions = {};  // Its last stores are spare machines.
  uint64_t first_stores = 3;
  std::vector<Mistake> mistakes = {};
};

rc::Gen<MistakesPlan> AnyMistakesPlan();
std::ostream& operator<<(std::ostream& out, const MistakesPlan& plan);

class MistakesWorld final : public RegionsWorld {
 public:
  MistakesWorld(const MistakesPlan& plan, bool keep_trace);
  ~MistakesWorld() override;

  // Returns how many ranges the recoveries have listed.
  size_t listed_ranges() const { return losses_.size(); }

 private:
  class Guard;
  using Files = std::map<std::string, std::string>;
  using Copies = std::map<uint64_t, Files>;  // by machine
  // Loss is a range in which the writes that were called until `until` may be gone.
  struct Loss {
    metapb::Region keys;
    check::Moment until = 0;
  };

  std::unique_ptr<sim::Process> StartStore(sim::Machine& machine, const StoreSetup& setup) override;
  uint64_t NewId() override;
  Result RunFaultyTime() override;
  Result CheckClients() override;

  // Passes a request of the machine `from` to the registrar of the leading scheduler, if any.
  template <typename Request, typename Response>
  void Tell(uint64_t from, scheduler::Answer<Response> (care::Registrar::*call)(const Request&),
            Request request, std::function<void(const Response&)> answered);
  // Makes the call until it succeeds. Returns nothing if this takes too long.
  std::optional<carepb::ExamineResponse> Examine();
  std::optional<carepb::RecoverResponse> Recover(const carepb::RecoverRequest& request);
  template <typename Request, typename Response>
  std::optional<Response> Insist(
      scheduler::Answer<Response> (care::Registrar::*call)(const Request&), const Request& request);
  void AskForIds();
  void OnEnd(uint64_t store, const absl::Status& why);
  // Returns null while the store does not work.
  const CheckedStore* Checked(uint64_t store);
  // Runs until `holds` returns true. Otherwise notes a finding about `what`, and returns false.
  bool Await(std::string_view what, absl::FunctionRef<bool()> holds);
  void Note(const std::string& text) { world_.trace().AddNote(world_.clock().Now(), 0, text); }

  // ---- mistakes_world_operator.cc ----
  void Make(const Mistake& mistake);
  void StartFromOldCopies(const Mistake& mistake, bool of_store, bool of_scheduler);
  void LoseScheduler(const Mistake& mistake);
  void LoseStores(const Mistake& mistake);
  void JoinWithWrongAddress(const Mistake& mistake);
  void SetWrongClock(const Mistake& mistake);
  // These follow the manual.
  void RecoverStores(const std::set<uint64_t>& lost);
  bool TryToRecoverStores(const std::set<uint64_t>& lost);
  void Rebuild(uint64_t store, carepb::RebuildRequest order);
  // Returns whether each key has a leader and three voters, and all stores have format level 2.
  bool IsWell();
  void BeginFaults(const Mistake& mistake);
  void Halt(uint64_t node);
  void Restart(uint64_t node);
  void Retire(uint64_t store);
  void Revive(uint64_t store);
  uint64_t AddSpare();
  uint64_t AnyStore();
  Files CopyOf(uint64_t node);
  void PutBack(uint64_t node, const Files& files);

  const MistakesPlan mistakes_;
  std::vector<uint64_t> members_;  // the machines of the scheduler
  Copies empty_schedulers_;
  std::map<const scheduler::Scheduler*, care::Registrar*> registrars_;  // never iterated
  std::map<uint64_t, CheckedStore*> checked_;
  uint64_t next_spare_;
  std::set<uint64_t> unwanted_;  // stores that must end
  std::set<uint64_t> ids_;       // all that the scheduler has given to this world
  std::vector<uint64_t> unused_ids_;
  std::vector<Loss> losses_;
  bool was_clock_ahead_ = false;
  bool takes_ids_ = true;  // as a new store does
};

}  // namespace tinykv::grading
