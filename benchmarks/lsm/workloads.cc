#include "benchmarks/lsm/workloads.h"

namespace tinykv::bench {
namespace {

// The number in the name of a workload is its number of threads.
const std::vector<Workload> kWrites = {
    {"fillseq", FillInOrder},     {"fillrandom", FillAtRandom}, {"overwrite", Overwrite},
    {"fillsync-1", PutSynced, 1}, {"fillsync-8", PutSynced, 8}, {"fillrandom-4", PutInParallel, 4},
    {"batch", WriteBatches}};

const std::vector<Workload> kReads = {{"readrandom-1", GetAtRandom, 1},
                                      {"readrandom-2", GetAtRandom, 2},
                                      {"readhot-1", GetHotRecords, 1},
                                      {"readhot-2", GetHotRecords, 2},
                                      {"readsnapshot-2", GetHotRecordsAtSnapshots, 2},
                                      {"readmissing", GetMissingRecords},
                                      {"seekrandom", SeekAtRandom},
                                      {"seeknew", SeekWithNewCursors},
                                      {"newiterator", CreateCursors},
                                      {"readseq", ScanInOrder},
                                      {"readreverse", ScanInReverse}};

const std::vector<Workload> kMixed = {{"readwhilewriting", GetWhileWriting},
                                      {"compactall", CompactAll},
                                      {"deleterange", DeleteRanges}};

const std::vector<Workload> kLarge = {{"fillrandom", FillAtRandom},
                                      {"overwrite", Overwrite},
                                      {"opencold", OpenColdFiles},
                                      {"readcold", GetFromColdFiles},
                                      {"readseqcold", ScanColdFiles}};

std::vector<Workload> Join(std::vector<Workload> first, const std::vector<Workload>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

}  // namespace

std::vector<Group> Groups(bool is_large) {
  if (is_large) return {{"large", Join(kLarge, kReads)}};
  return {{"write", kWrites}, {"read", Join(kReads, kMixed)}};
}

}  // namespace tinykv::bench
