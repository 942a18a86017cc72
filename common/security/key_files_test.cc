#include "common/security/key_files.h"

#include <gtest/gtest.h>

#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/security/certificates_test_util.h"

namespace tinykv {
namespace {

TEST(KeyFiles, NameTheFileThatIsWrong) {
  const TestAuthority authority;
  const TlsFiles ann = authority.Issue("ann");
  const TlsFiles bob = authority.Issue("bob");
  const auto mistake = [](const TlsFiles& paths) {
    return std::string(MessageOf(ReadTlsFiles(paths).status()));
  };
  EXPECT_EQ(mistake(ann), "");
  EXPECT_EQ(mistake({.ca = ann.ca}), "");
  EXPECT_TRUE(Contains(mistake({.ca = ann.key}), ann.key + " has no certificate"));
  EXPECT_TRUE(Contains(mistake({ann.ca, bob.key, ann.key}), bob.key + " has no certificate"));
  EXPECT_TRUE(Contains(mistake({ann.ca, ann.certificate, ann.ca}), ann.ca + " has no private key"));
  EXPECT_TRUE(Contains(mistake({ann.ca, ann.certificate, bob.key}), bob.key + " does not belong"));
  EXPECT_TRUE(Contains(mistake({ann.ca, ann.certificate, bob.key + "x"}), bob.key + "x"));
}

TEST(KeyFiles, HaveOneLongWordAsAToken) {
  const TestAuthority files;
  EXPECT_EQ(*ReadToken(files.Write("token", "0123456789abcdef\r\n")), "0123456789abcdef");
  for (const char* wrong :
       {"", "\n", "0123456789abcde\n", "0123456789 abcdef", "0123456789\nabcdef"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ReadToken(files.Write("token", wrong)).status())) << wrong;
  }
}

}  // namespace
}  // namespace tinykv
