#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string_view>

#include "lsm/iterator.h"
#include "lsm/table/block_reader.h"

namespace tinykv::lsm {

// Returns an iterator over all entries of the blocks that `index` refers to. `index_offset` is the
// offset of the index in the file, which error messages contain. `blocks` and the bytes of `index`
// must outlive the iterator. It leaves out the blocks whose offsets are in `skipped`.
std::unique_ptr<Iterator> NewTableIterator(const BlockReader& blocks, std::string_view index,
                                           uint64_t index_offset, bool fill_cache,
                                           std::set<uint64_t> skipped = {});

}  // namespace tinykv::lsm
