// These are the commands of tinykv-ctl.
//
// With --json, each command prints one object per line. Keys and values are escaped as
// text_format.h says, even if --raw is given, and then once more as JSON strings. After an error,
// the object has the members "error" and "code":
//   {"error":"…","code":"UNAVAILABLE"}
#pragma once

#include "clients/ctl/arguments.h"
#include "clients/ctl/key_access.h"
#include "clients/ctl/session.h"

namespace tinykv::ctl {

// Runs a command that returns an absl::Status or an absl::StatusOr<ExitCode>, and prints its error.
template <auto kCommand>
ExitCode Checked(Session& session, const Arguments& arguments) {
  const auto result = kCommand(session, arguments);
  if constexpr (requires { result.value(); }) {
    return result.ok() ? *result : session.Fail(result.status());
  } else {
    return result.ok() ? ExitCode::kOk : session.Fail(result);
  }
}

// ---- key_commands.cc: one key or a short range ----

// Prints {"key":"a","found":true,"value":"1"}. With --value-file, "value" is omitted. If the key
// does not exist, prints "found":false without a "value" and returns kNotFound.
absl::StatusOr<ExitCode> RunGet(Session& session, const Arguments& arguments);

// These commands print {"key":"a","committed":"466857811845120001"}, with the commit timestamp.
// If the key does not have the expected value, they print {"key":"a","ok":false,"value":"1"},
// without "value" if the key does not exist, and return kNotFound.
// With a range, delete prints {"deleted":3,"ok":true}.
absl::StatusOr<ExitCode> RunPut(Session& session, const Arguments& arguments);
absl::StatusOr<ExitCode> RunDelete(Session& session, const Arguments& arguments);

// The three commands above also print the column family of raw keys, as in
//   {"key":"a","cf":"default","found":true,"value":"1"}
//   {"key":"a","cf":"default","ok":true}

// Prints {"key":"a","value":"1"} for each pair. Returns kOk even if there are no pairs.
absl::StatusOr<ExitCode> RunScan(Session& session, const Arguments& arguments);

// Prints {"key":"a","found":true,"ttl_seconds":30}. 0 means that the key never expires. Returns
// kNotFound if the key does not exist.
absl::StatusOr<ExitCode> RunTtl(Session& session, const Arguments& arguments);

// ---- watch_command.cc ----

// Prints the changes of a range until it is interrupted. It waits while the cluster is not
// available. With --json, prints an object for each change, without "value" if the key was deleted:
//   {"timestamp":"466857811845120001","key":"a","value":"1"}
// After some changes, and once a second, it prints up to which timestamp the output is complete:
//   {"complete":"466857811845120007"}
absl::Status RunWatch(Session& session, const Arguments& arguments);

// ---- txn_session.cc ----

// Starts an interactive session, which ignores --json.
ExitCode RunTxnSession(Session& session, const Arguments& arguments);

// ---- record_commands.cc: the records of transactions ----

// Shows the lock and the write records of a key, the newest one first. With --json, prints:
//   {"record":"lock","primary":"a","ttl_ms":3000,"kind":"put","start":"4668…","value":"1"}
//   {"record":"write","timestamp":"4668…","kind":"put","start":"4668…","value":"1"}
absl::Status RunMvcc(Session& session, const Arguments& arguments);

// Shows locks, and the states of their transactions: "running", "expired", "rolled back", or
// "committed at 18:03:15.123". With --json, prints:
//   {"key":"a","kind":"put","start":"4668…","ttl_ms":3000,"primary":"a","transaction":"running"}
absl::Status RunLocks(Session& session, const Arguments& arguments);

// ---- sql_commands.cc ----

// Lists the tables of a SQL server, or shows the indexes, regions and rows of one table. With
// --json, prints objects like these:
//   {"table":"shop.orders","id":45,"columns":2,"indexes":1}
//   {"index":"by_item","columns":["item"],"unique":false,"ready":true}
//   {"region":2,"leader":1,"stores":[1,4,5],"contains":["index by_item","rows"]}
//   {"key":"t\\x80…","values":{"id":1,"item":"pen"}}
absl::Status RunTable(Session& session, const Arguments& arguments);

// ---- transfer_commands.cc: whole files of keys and values (text_format.h) ----
//
// Load and dump end with a summary, as text on standard error, or as JSON on standard output:
//   {"records":3,"bytes":30,"seconds":0.1}
// `records` counts the records that the store has acknowledged (load) or returned (dump). `bytes`
// is the length of the lines that were read or written. An error is added to the same object.

// Returns a line like "loaded 12,345 records (1.2 MB) in 3.4 s, 3,631/s".
std::string TransferText(std::string_view verb, uint64_t records, uint64_t bytes, double seconds);

// Checks a whole file (load/pair_file.h), and then puts its records. After a failed put, it starts
// no more puts, waits for those in flight, and reports how many records were acknowledged.
ExitCode RunLoad(Session& session, const Arguments& arguments);

// Writes every pair of a range to a file, or to the file behind a link. After an error, the file is
// as it was before. A dump to standard output cannot use --json.
ExitCode RunDump(Session& session, const Arguments& arguments);

// Does the same with the pages that `scan` returns for the range. `left_out` says what they lack.
ExitCode DumpPages(Session& session, const Arguments& arguments,
                   absl::FunctionRef<absl::StatusOr<KeyAccess::PageSource>(const KeySpan&)> scan,
                   const std::string& left_out);

// ---- cluster_commands.cc: a whole cluster ----

// Shows the state of each store. Returns kNotFound if a store does not answer or has stopped, or if
// a region has no leader. Prints one object for each store:
//   {"store":1,"address":"127.0.0.1:20161","answers":true,"stopped":"","peers":[PEER…]}
//   {"store":2,"address":"127.0.0.1:20162","answers":false,"error":"…","code":"UNAVAILABLE"}
// PEER is an object like this:
//   {"region":1,"start":"","end":"","version":1,"conf_ver":1,"role":"follower","term":2,
//    "first_index":1,"last_index":9,"committed":9,"applied":9,"lag":0}
// Then it prints one object for each region. "leader" is 0 if no store leads the region:
//   {"region":1,"leader":3,"term":2}
absl::StatusOr<ExitCode> RunCluster(Session& session, const Arguments& arguments);

// Makes a backup of the region on the disk of its leader. Prints:
//   {"store":2,"directory":"DATA/backups/monday","applied":1234,"bytes":5678}
ExitCode RunBackup(Session& session, const Arguments& arguments);

// ---- check_command.cc ----

// Makes all stores verify their tables, and waits for the results. Returns kNotFound if a store has
// found damage or does not answer. Prints one object for each store:
//   {"store":1,"address":"127.0.0.1:20161","checked":true,"bytes":5678,
//    "damaged":[{"file":"kv/000012.sst","what":"offset 0: …","repaired":false}]}
//   {"store":2,"address":"127.0.0.1:20162","checked":false,"error":"…","code":"UNAVAILABLE"}
absl::StatusOr<ExitCode> RunCheck(Session& session, const Arguments& arguments);

// ---- region_show.cc ----

// Shows a region, and the state of its peer on each store. Returns kNotFound if it has no leader or
// lacks a peer. With --json, prints one object. "leader" is 0 if no store leads the region:
//   {"region":1,"start":"","end":"m","version":2,"conf_ver":3,"leader":2,"term":6,"peers":[PEER…]}
// PEER is an object like one of these. "peer" is 0 if the peer was removed, but not deleted yet:
//   {"store":2,"address":"127.0.0.1:20162","peer":5,"trouble":"","role":"leader","term":6,
//    "first_index":1,"last_index":9,"committed":9,"applied":9,"lag":0}
//   {"store":3,"address":"127.0.0.1:20163","peer":6,"trouble":"does not answer: …"}
absl::StatusOr<ExitCode> RunRegionShow(Session& session, const Arguments& arguments);

// ---- region_commands.cc: the regions of a cluster ----

// Draws the key space, with one line for each region. Returns kNotFound if a key has no region, or
// a region has no leader or lacks a peer. With --json, prints one object for each region, in the
// order of the keys. "leader" is 0 if no store leads the region:
//   {"region":1,"start":"","end":"m","version":2,"conf_ver":3,"leader":2,"peers":[PEER…]}
// PEER is an object like this:
//   {"store":3,"missing":false,"lag":0}
absl::StatusOr<ExitCode> RunRegionList(Session& session, const Arguments& arguments);

// These commands change a region. They print {"region":1,"ok":true}.
ExitCode RunRegionSplit(Session& session, const Arguments& arguments);
ExitCode RunRegionTransfer(Session& session, const Arguments& arguments);
ExitCode RunRegionAddPeer(Session& session, const Arguments& arguments);
ExitCode RunRegionRemovePeer(Session& session, const Arguments& arguments);
// Asks the scheduler for a move, and prints the same. Does not wait for the move.
ExitCode RunRegionMove(Session& session, const Arguments& arguments);

// ---- store_commands.cc: the stores of a cluster with a scheduler ----

// Show all stores, or one of them, as the scheduler sees them. With --json, print one object for
// each store. "reported" is false until the store has sent a report to the current scheduler:
//   {"store":1000,"address":"127.0.0.1:20161","location":"","state":"up","reported":true,
//    "regions":3,"leaders":1,"data_bytes":9,"free_bytes":70,"disk_bytes":90,"silent_seconds":2}
absl::Status RunStoreList(Session& session, const Arguments& arguments);
absl::Status RunStoreShow(Session& session, const Arguments& arguments);

// These commands change the state of a store. They print {"store":1000,"ok":true}.
ExitCode RunStoreOffline(Session& session, const Arguments& arguments);
ExitCode RunStoreOnline(Session& session, const Arguments& arguments);
ExitCode RunStoreRemove(Session& session, const Arguments& arguments);

// ---- scheduler_commands.cc: the scheduler ----

// Shows what the scheduler is changing. With --json, prints one object for each region:
//   {"region":7,"goal":"add a peer on store 1004"}
absl::Status RunOperatorList(Session& session, const Arguments& arguments);

// Shows the state of each member of the scheduler. Returns kNotFound if a member does not answer or
// none leads. With --json, prints objects like these:
//   {"member":1,"address":"127.0.0.1:2379","trouble":"","role":"leader","term":6,"applied":9,
//    "lag":0}
//   {"member":2,"address":"127.0.0.1:2389","trouble":"does not answer: …"}
absl::StatusOr<ExitCode> RunSchedulerMembers(Session& session, const Arguments& arguments);

// Shows the settings of the cluster, after changing one if the user wants that. Prints
// {"cluster":1,"replicas":3}.
absl::Status RunSchedulerConfig(Session& session, const Arguments& arguments);

// Explains a timestamp, by default a new one. Prints:
//   {"timestamp":"466857811845120001","time":"2026-12-23 18:03:15.123 UTC","counter":1}
absl::Status RunTso(Session& session, const Arguments& arguments);

}  // namespace tinykv::ctl
