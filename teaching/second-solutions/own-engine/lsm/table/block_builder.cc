#include "lsm/table/block_builder.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/coding.h"

namespace tinykv::lsm {

BlockBuilder::BlockBuilder(int restart_interval) : restart_interval_(restart_interval) {
  TKV_CHECK(restart_interval > 0);
}

void BlockBuilder::Add(std::string_view key, std::string_view value) {
  TKV_CHECK(!finished_);
  if (entries_++ % restart_interval_ == 0) {
    PutFixed32(&restarts_, static_cast<uint32_t>(bytes_.size()));
    previous_key_.clear();
  }
  const size_t shared = std::ranges::mismatch(key, previous_key_).in1 - key.begin();
  PutVarint64(&bytes_, shared);
  PutVarint64(&bytes_, key.size() - shared);
  PutVarint64(&bytes_, value.size());
  bytes_.append(key.substr(shared)).append(value);
  previous_key_.assign(key);
}

std::string_view BlockBuilder::Finish() {
  if (!finished_) {
    bytes_.append(restarts_);
    PutFixed32(&bytes_, static_cast<uint32_t>(restarts_.size() / sizeof(uint32_t)));
    finished_ = true;
  }
  return bytes_;
}

void BlockBuilder::Reset() {
  bytes_.clear();
  restarts_.clear();
  entries_ = 0;
  finished_ = false;
}

}  // namespace tinykv::lsm
