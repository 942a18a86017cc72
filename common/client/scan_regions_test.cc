#include "common/client/scan_regions.h"

#include <gtest/gtest.h>

namespace tinykv {
namespace {

metapb::Region RegionBetween(const std::string& start, const std::string& end) {
  metapb::Region region;
  region.set_start_key(start.empty() ? "" : EncodeBytes(start));
  region.set_end_key(end.empty() ? "" : EncodeBytes(end));
  return region;
}

TEST(ContinueScan, GoesToTheNextRegionOnlyAfterAnEmptyResponse) {
  kvrpcpb::ScanRequest request;
  request.set_start_key("a");
  kvrpcpb::ScanResponse response;
  response.add_pairs()->set_key("b");
  EncodedKeys keys;
  EXPECT_FALSE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
  response.Clear();
  response.set_resume_key("b");
  EXPECT_FALSE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
  response.Clear();
  ASSERT_TRUE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
  EXPECT_EQ(request.start_key(), "m");
  EXPECT_EQ(keys.first, EncodeBytes("m"));
  EXPECT_FALSE(*ContinueScan(RegionBetween("m", ""), response, request, keys));
}

TEST(ContinueScan, StaysWithinTheRangeOfTheRequest) {
  kvrpcpb::ScanRequest request;
  request.set_start_key("c");
  request.set_end_key("m");
  const kvrpcpb::ScanResponse response;
  EncodedKeys keys;
  EXPECT_FALSE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
  EXPECT_TRUE(*ContinueScan(RegionBetween("", "d"), response, request, keys));
}

TEST(ContinueScan, GoesBackwards) {
  kvrpcpb::ScanRequest request;
  request.set_reverse(true);
  request.set_start_key("c");
  const kvrpcpb::ScanResponse response;
  EncodedKeys keys;
  ASSERT_TRUE(*ContinueScan(RegionBetween("m", ""), response, request, keys));
  EXPECT_EQ(request.end_key(), "m");
  EXPECT_EQ(request.start_key(), "c");
  EXPECT_FALSE(*ContinueScan(RegionBetween("c", "m"), response, request, keys));
}

TEST(ContinueScan, DoesNotSkipARegionThatHasRefusedARawScan) {
  for (const auto mode : {kvrpcpb::RawRecords, kvrpcpb::RawPlainBounds}) {
    kvrpcpb::RawScanRequest request;
    request.mutable_context()->set_raw_mode(mode);
    kvrpcpb::RawScanResponse response;
    response.set_error("a table is corrupted");
    EncodedKeys keys;
    EXPECT_FALSE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
    EXPECT_EQ(request.start_key(), "");
    response.Clear();
    EXPECT_TRUE(*ContinueScan(RegionBetween("", "m"), response, request, keys));
  }
}

// Nothing is skipped silently if a store reports nonsense.
TEST(ContinueScan, FailsAtABoundThatIsNoEncodedKey) {
  kvrpcpb::ScanRequest request;
  const kvrpcpb::ScanResponse response;
  EncodedKeys keys;
  metapb::Region region;
  for (const std::string& bound : {std::string("abc"), EncodeBytes("abc") + "timestamp"}) {
    region.set_end_key(bound);
    EXPECT_EQ(ContinueScan(region, response, request, keys).status().code(),
              absl::StatusCode::kDataLoss);
  }
}

}  // namespace
}  // namespace tinykv
