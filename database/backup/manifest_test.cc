#include "database/backup/manifest.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/strings.h"
#include "common/env/memory_file_system.h"

namespace tinykv::ctl::backup {
namespace {

// If this text can no longer be read, neither can the backups that users have.
constexpr char kManifestOfFormat1[] =
    R"(719b7e56903132cf {"format":1,"kind":"transactions","timestamp":"471474844148695040","clu)"
    R"(ster":"8893397109641607","at":"","base":"6281710a360f4fc1","base_path":"../monday"})"
    "\n"
    R"(9228f69756ae8704 {"cf":"default","first":"a","last":"z\\xff","records":1,"deletions":1,")"
    R"(bytes":303,"tables":[{"cf":"write","bytes":296,"checksum":"a479e16bae52c7f1"},{"cf":"def)"
    R"(ault","bytes":262,"checksum":"91b7d39a6be105b5"}]})"
    "\n"
    R"(e6e7dcfe97f81e05 {"chunks":1})"
    "\n";

absl::StatusOr<Manifest> ManifestOf(const std::string& text) {
  MemoryFileSystem disk(1 << 20);
  EXPECT_TRUE(WriteFileAtomically(disk, "MANIFEST", text).ok());
  return ReadManifest(disk, "MANIFEST");
}

TEST(Manifest, KeepsItsFormat) {
  const auto manifest = ManifestOf(kManifestOfFormat1);
  ASSERT_EQ(manifest.status(), absl::OkStatus());
  EXPECT_TRUE(manifest->encoding.has_transactions);
  EXPECT_EQ(manifest->base_path, "../monday");
  ASSERT_EQ(manifest->chunks.size(), 1u);
  EXPECT_EQ(manifest->chunks[0].last.key, "z\xff");
  EXPECT_EQ(manifest->totals(), (Totals{.records = 1, .deletions = 1, .bytes = 303}));
  EXPECT_EQ(TableName(0, manifest->chunks[0].tables[1].family), "000001.default.sst");

  ManifestLines lines;
  std::string text = lines.Head(*manifest);
  text += lines.Entry(manifest->chunks[0]);
  text += lines.End(*manifest);
  EXPECT_EQ(text, kManifestOfFormat1);
  EXPECT_EQ(lines.id(), manifest->id);
}

TEST(Manifest, IsRefusedInANewerFormat) {
  const std::string head = R"({"format":2})";
  const auto manifest = ManifestOf(Concat(ChecksumText(head), ' ', head, '\n'));
  EXPECT_TRUE(absl::IsFailedPrecondition(manifest.status())) << manifest.status();
}

TEST(Manifest, IsRefusedWithMembersOfOtherTypes) {
  for (const char* head : {"[1]", "7", "{", R"({"format":"1"})", R"({"format":1,"kind":[]})"}) {
    EXPECT_TRUE(absl::IsDataLoss(ManifestOf(Concat(ChecksumText(head), ' ', head, '\n')).status()));
  }
}

}  // namespace
}  // namespace tinykv::ctl::backup
