#include "common/storage/txn_records.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "common/base/strings.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kStart = 0x0102030405060708;

// These bytes are on the disks of our users. If this test fails, docs/formats/mvcc.md says what to
// do.
TEST(Records, HaveTheDocumentedBytes) {
  EXPECT_EQ(Escape(Encode(VersionKey{.key = "a", .timestamp = 1})),
            R"(a\x00\x00\x00\x00\x00\x00\x00\xf8\xff\xff\xff\xff\xff\xff\xff\xfe)");
  EXPECT_EQ(Escape(Encode(WriteRecord{.kind = RecordKind::kDelete, .start = kStart})),
            R"(\x02\x01\x02\x03\x04\x05\x06\x07\x08)");
  EXPECT_EQ(Escape(Encode(WriteRecord{.start = kStart, .short_value = "x"})),
            R"(\x01\x01\x02\x03\x04\x05\x06\x07\x08v\x01x)");
  EXPECT_EQ(Escape(Encode(LockRecord{
                .kind = RecordKind::kLock, .start = kStart, .ttl_ms = 3000, .primary = "pk"})),
            R"(\x04\x01\x02\x03\x04\x05\x06\x07\x08\x00\x00\x00\x00\x00\x00\x0b\xb8\x02pk)");
  EXPECT_EQ(Escape(Encode(LockRecord{.start = kStart, .primary = "p", .short_value = ""})),
            R"(\x01\x01\x02\x03\x04\x05\x06\x07\x08\x00\x00\x00\x00\x00\x00\x00\x00\x01pv\x00)");
}

TEST(Records, AreDecoded) {
  const VersionKey version{.key = std::string("a\0b", 3), .timestamp = kStart};
  EXPECT_EQ(*DecodeVersionKey(Encode(version)), version);
  // An empty short value is not the same as none.
  for (const WriteRecord& write :
       {WriteRecord{.kind = RecordKind::kRollback, .start = kStart},
        WriteRecord{.start = kStart, .short_value = ""},
        WriteRecord{.start = kStart, .short_value = std::string(kShortValueBytesMax, 'v')}}) {
    EXPECT_EQ(*DecodeWrite(Encode(write)), write);
  }
  const LockRecord lock{.start = kStart, .ttl_ms = 7, .primary = "pk", .short_value = "value"};
  EXPECT_EQ(*DecodeLock(Encode(lock)), lock);
}

TEST(Records, KeepTheOptionalFieldsOfALock) {
  LockRecord lock{.kind = RecordKind::kLock, .start = kStart, .primary = "pk"};
  const std::string plain = Encode(lock);
  lock.min_commit_ts = 1;
  lock.txn_size = 2;
  lock.for_update_ts = 3;
  const std::string zeros(7, '\0');
  const std::string bytes = plain + 'm' + zeros + "\1s" + zeros + "\2f" + zeros + '\3';
  EXPECT_EQ(Encode(lock), bytes);
  EXPECT_EQ(*DecodeLock(bytes), lock);
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock(plain + 'm' + zeros).status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock('\1' + bytes.substr(1)).status()));  // a pessimistic put
}

TEST(Records, KeepTheSecondariesOfAnAsyncLock) {
  LockRecord lock{.start = kStart, .primary = "pk", .min_commit_ts = 1};
  const std::string plain = Encode(lock);
  lock.is_async = true;
  EXPECT_EQ(Encode(lock), plain + 'a' + '\0');
  lock.secondaries = {"x", "yz"};
  lock.short_value = "w";
  const std::string bytes = plain + "a\2\1x\2yzv\1w";
  EXPECT_EQ(Encode(lock), bytes);
  EXPECT_EQ(*DecodeLock(bytes), lock);
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock(plain + "a\2\1x").status()));
  lock.min_commit_ts = 0;
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock(Encode(lock)).status()));
}

// Every proper beginning of a record is damaged, and so is a record with more bytes or an unknown
// kind.
TEST(Records, RefuseDamagedBytes) {
  const std::string write = Encode(WriteRecord{.start = kStart, .short_value = "value"});
  const std::string lock = Encode(LockRecord{.start = kStart, .primary = "pk", .short_value = "v"});
  const size_t write_without_value = 9;
  const size_t lock_without_value = lock.size() - 3;
  for (size_t size = 0; size < write.size(); ++size) {
    if (size == write_without_value) continue;
    EXPECT_TRUE(absl::IsDataLoss(DecodeWrite(write.substr(0, size)).status())) << size;
  }
  for (size_t size = 0; size < lock.size(); ++size) {
    if (size == lock_without_value) continue;
    EXPECT_TRUE(absl::IsDataLoss(DecodeLock(lock.substr(0, size)).status())) << size;
  }
  EXPECT_TRUE(absl::IsDataLoss(DecodeWrite(write + "x").status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock(lock + "x").status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeWrite("\x05" + write.substr(1)).status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeLock("\x03" + lock.substr(1)).status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeVersionKey("a").status()));
}

}  // namespace
}  // namespace tinykv::txn
