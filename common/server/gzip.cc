#include "common/server/gzip.h"

#include <zlib.h>

#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/transport/wire_bytes.h"

namespace tinykv {
namespace {

// No protobuf message begins with this byte, because there is no wire type 7.
constexpr uint8_t kFirstGzipByte = 0x1f;
constexpr size_t kGzipFrameBytes = 18;
constexpr int kGzipWindowBits = 16 + MAX_WBITS;

bool IsGzip(const grpc::ByteBuffer& bytes) {
  if (bytes.Length() < kGzipFrameBytes) return false;
  if (grpc::Slice whole; bytes.TrySingleSlice(&whole).ok()) return *whole.begin() == kFirstGzipByte;
  std::vector<grpc::Slice> pieces;
  if (!bytes.Dump(&pieces).ok()) return false;
  for (const grpc::Slice& piece : pieces) {
    if (piece.size() > 0) return *piece.begin() == kFirstGzipByte;
  }
  return false;
}

}  // namespace

absl::Status Gunzip(grpc::ByteBuffer& bytes, uint64_t bytes_max, MemoryBudget& budget,
                    MemoryBudget::Reservation& memory) {
  if (!IsGzip(bytes)) return absl::OkStatus();
  std::string packed = ToString(bytes);
  // The last four bytes have the size. If they are wrong, inflate() fails.
  uint32_t size = 0;
  for (size_t i = 1; i <= 4; ++i)
    size = size << 8 | static_cast<uint8_t>(packed[packed.size() - i]);
  if (size > bytes_max) {
    return ResourceExhausted("Received message larger than max (", size, " vs. ", bytes_max, ")");
  }
  if (!budget.Reserve(size, nullptr, memory))
    return Unavailable("other requests use up the memory");
  const grpc::Slice expanded(size);
  z_stream stream = {};
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = const_cast<Bytef*>(expanded.begin());
  stream.avail_out = size;
  if (inflateInit2(&stream, kGzipWindowBits) != Z_OK) return Unavailable("zlib has no memory");
  const bool is_whole =
      inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0 && stream.avail_out == 0;
  inflateEnd(&stream);
  if (!is_whole) return InvalidArgument("the request is not valid gzip");
  grpc::ByteBuffer(&expanded, 1).Swap(&bytes);
  return absl::OkStatus();
}

}  // namespace tinykv
