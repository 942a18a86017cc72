// This is the composition root of stage 4: a server for transactions.
//
// If the configuration names a scheduler, the server is one store of a cluster with many regions.
// Otherwise, it is a whole database: it gives out the timestamps itself, and has a single region.
// This region has replicas on all servers that cluster.stores names.
#pragma once

#include "common/server/server_main.h"
#include "stage3-multiraft/server/hooks.h"
#include "stage4-txn/server/txn_hooks.h"

namespace tinykv {

// Stage4Additions are what a program adds to the server of the course.
struct Stage4Additions {
  const ServerAdditions& server = ServerAdditions::None();  // must outlive the program
  txn::TxnHooks::Make make_hooks = [](const txn::TxnHooks::Parts& parts) {
    return std::make_unique<txn::TxnHooks>(parts);
  };
};

ServerProgram Stage4Program(const Stage4Additions& additions = {});

}  // namespace tinykv
