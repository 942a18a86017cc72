// A Merger joins neighbouring regions of a store. The course has none.
//
// Thread-safety: none. It belongs to the store's actor.
#pragma once

#include <functional>
#include <memory>

#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/store_options.h"

namespace tinykv::raftstore {

class RegionLife;
class Store;
struct LifeServices;

class Merger {
 public:
  virtual ~Merger() = default;

  // Handles a change of the peer's region.
  virtual void OnChange(const Peer& peer) = 0;
  // These are like the methods of RegionLife.
  virtual bool Intercept(Incoming& incoming) = 0;
  virtual void Tick() = 0;
  virtual absl::Status EndTurn() = 0;
};

// Creates the merger of a store that has loaded its peers.
using MakeMerger =
    std::function<std::unique_ptr<Merger>(Store&, const StoreOptions&, RegionLife&, LifeServices)>;

}  // namespace tinykv::raftstore
