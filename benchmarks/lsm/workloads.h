// These functions are the workloads of `./tinykv bench lsm`. Each one prepares the data that it
// needs, and reports its results to the Run.
#pragma once

#include <string>
#include <vector>

#include "benchmarks/lsm/run.h"

namespace tinykv::bench {

// write_workloads.cc: all puts are unsynced, except for PutSynced.
void FillInOrder(Run& run);    // puts each record once, from the first to the last
void FillAtRandom(Run& run);   // puts each record once, in random order
void Overwrite(Run& run);      // puts random records that exist
void PutSynced(Run& run);      // puts random records that exist, and waits for the disk
void PutInParallel(Run& run);  // puts random records from several threads
void WriteBatches(Run& run);   // writes to three column families, as the commit of a transaction

// read_workloads.cc: these only read.
void GetAtRandom(Run& run);
void GetHotRecords(Run& run);             // gets records from 1 % of the keys, which are all cached
void GetHotRecordsAtSnapshots(Run& run);  // does the same, with a new snapshot for each get
void GetMissingRecords(Run& run);
void SeekAtRandom(Run& run);  // moves an iterator to a random record, and reads ten from there
void SeekWithNewCursors(Run& run);  // does the same, with a new iterator each time
void CreateCursors(Run& run);
void ScanInOrder(Run& run);
void ScanInReverse(Run& run);

// mixed_workloads.cc
void GetWhileWriting(Run& run);  // gets random records, while another thread overwrites some
void CompactAll(Run& run);
void DeleteRanges(Run& run);
void OpenColdFiles(Run& run);  // "cold" means that the page cache does not contain the files
void GetFromColdFiles(Run& run);
void ScanColdFiles(Run& run);

// Group is a list of workloads that run one after the other in one process.
struct Group {
  std::string name;
  std::vector<Workload> workloads;
};

// Returns the groups for data of normal or large size.
std::vector<Group> Groups(bool is_large);

}  // namespace tinykv::bench
