// These functions create the transactions and reads with which RunLoad() measures stage 4 and etcd.
// All arguments must outlive the calls.
#pragma once

#include <cstdint>

#include "benchmarks/calls.h"
#include "benchmarks/load.h"
#include "benchmarks/unary_client.h"
#include "common/client/txn/database.h"

namespace tinykv::bench {

// These functions return transactions through the client library.
// Each transaction writes the next `count` keys. The values are valid balances of accounts.
StartCall FillCalls(Database& database, const CallOptions& options, uint32_t count);
// Each transaction reads a random key.
StartCall ReadCalls(Database& database, const CallOptions& options);
// Each transaction reads a random key and writes it.
StartCall ReadWriteCalls(Database& database, const CallOptions& options);
// The keys are accounts. Each transaction moves money from one to another. If there is only one
// account, it changes this one.
StartCall TransferCalls(Database& database, const CallOptions& options);

// These functions return single requests for committed data. If options.regions is set, the
// requests name their region.
StartCall KvGetCalls(UnaryClient& client, const CallOptions& options);
// Each scan starts at a random key and returns `rows` rows.
StartCall KvScanCalls(UnaryClient& client, const CallOptions& options, uint32_t rows);

// Returns transactions of etcd that do the same as ReadWriteCalls(): a read, and then a write that
// fails if the key has changed since the read.
StartCall EtcdReadWriteCalls(UnaryClient& client, const CallOptions& options);

}  // namespace tinykv::bench
