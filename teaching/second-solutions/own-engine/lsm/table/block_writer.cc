#include "lsm/table/block_writer.h"

#include <zstd.h>

#include "common/base/check.h"
#include "common/base/coding.h"
#include "common/base/status.h"
#include "lsm/format/checksum.h"

namespace tinykv::lsm {

void BlockWriter::FreeCompressor::operator()(ZSTD_CCtx_s* compressor) const {
  ZSTD_freeCCtx(compressor);
}

BlockWriter::~BlockWriter() = default;

BlockWriter::BlockWriter(WritableFile& file, int zstd_level)
    : file_(file),
      zstd_level_(zstd_level),
      compressor_(zstd_level == 0 ? nullptr : ZSTD_createCCtx()) {}

absl::StatusOr<BlockHandle> BlockWriter::Write(std::string_view block) {
  constexpr size_t kPendingBytesMax = 256 << 10;
  TKV_RETURN_IF_ERROR(error_);
  TKV_CHECK(block.size() <= kBlockBytesMax);
  const size_t begin = pending_.size();
  const bool compressed = AppendCompressed(block);
  if (!compressed) pending_.append(block);
  const BlockHandle handle{written_ + begin, pending_.size() - begin};
  pending_.push_back(
      static_cast<char>(compressed ? BlockCompression::kZstd : BlockCompression::kNone));
  PutFixed32(&pending_, static_cast<uint32_t>(block.size()));
  PutFixed64(&pending_, Checksum(std::string_view(pending_).substr(begin), handle.offset));
  if (pending_.size() >= kPendingBytesMax) TKV_RETURN_IF_ERROR(WritePending());
  return handle;
}

absl::Status BlockWriter::Finish(const Footer& footer) {
  TKV_RETURN_IF_ERROR(error_);
  pending_.append(EncodeFooter(footer, offset()));
  TKV_RETURN_IF_ERROR(WritePending());
  return error_ = file_.Sync();
}

bool BlockWriter::AppendCompressed(std::string_view block) {
  if (compressor_ == nullptr) return false;
  const size_t begin = pending_.size();
  const size_t room = ZSTD_compressBound(block.size());
  pending_.resize(begin + room);
  const size_t size = ZSTD_compressCCtx(compressor_.get(), pending_.data() + begin, room,
                                        block.data(), block.size(), zstd_level_);
  const bool worth_it = !ZSTD_isError(size) && size * 8 <= block.size() * 7;
  pending_.resize(begin + (worth_it ? size : 0));
  return worth_it;
}

absl::Status BlockWriter::WritePending() {
  error_ = file_.Append(pending_);
  written_ += pending_.size();
  pending_.clear();
  return error_;
}

}  // namespace tinykv::lsm
