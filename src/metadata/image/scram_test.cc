#include <metadata/scram.h>

#include <gtest/gtest.h>

#include <base/base64.h>

namespace dohle::metadata {
namespace {

// RFC 7677's example: user "user", password "pencil".
TEST(Scram, KeepsWhatTheStandardSays) {
  const auto salt = base64_decode("W22ZaJ0SNY7soEsUEjb6gQ==").value();
  const auto salted = salt_password(ScramMechanism::kSha256, "pencil", salt, 4096);
  const auto credential = make_credential(ScramMechanism::kSha256, salted, salt, 4096);
  EXPECT_EQ(base64_encode(credential.stored_key), "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=");
  EXPECT_EQ(base64_encode(credential.server_key), "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
  EXPECT_EQ(make_credential(ScramMechanism::kSha512, salted, salt, 4096).stored_key.size(), 64U);
}

TEST(Scram, HasTwoMechanisms) {
  EXPECT_EQ(scram_name(1), "SCRAM-SHA-256");
  EXPECT_EQ(scram_name(2), "SCRAM-SHA-512");
  EXPECT_EQ(scram_name(0), std::nullopt);
  EXPECT_EQ(scram_named("SCRAM-SHA-512"), ScramMechanism::kSha512);
  EXPECT_EQ(scram_named("SCRAM-SHA-1"), std::nullopt);
}

}  // namespace
}  // namespace dohle::metadata
