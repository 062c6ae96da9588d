#include <string>

#include <base/base64.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/sasl_world.h"

namespace dohle::security {
namespace {

using testing::HasSubstr;
using State = SaslServerStep::State;
using namespace std::string_literals;
constexpr SaslMechanism kScram = SaslMechanism::kScramSha256;

struct PasswordMechanisms : testing::Test, SaslWorld {
  PasswordMechanisms() {
    add_user(kScram, "anna", "canary");
    start_server({{"sasl.enabled.mechanisms", "PLAIN, SCRAM-SHA-256,SCRAM-SHA-512"},
                  {"listener.name.l.plain.sasl.jaas.config", jaas_of("plain.PlainLoginModule", "user_anna=canary")}})
        .value();
  }
  std::string as(SaslMechanism mechanism, const std::string& user, const std::string& password) {
    make_client(
        {{"sasl.mechanism", std::string(to_string(mechanism))}, {"sasl.username", user}, {"sasl.password", password}})
        .value();
    return outcome();
  }
  // A correct proof over a final message with that start; {0} is the nonce.
  SaslServerStep prove(std::string_view start) {
    const auto exchange = server->begin(kScram);
    const std::string first = step(*exchange, "n,,n=anna,r=abc").response.value();
    const std::string last = fmt::format(fmt::runtime(start), parse_scram_server_first(first)->nonce);
    const ScramKeys keys = derive_scram_keys(scram_hash(kScram), "canary", "salt", 4096);
    const std::string proof = xor_client_signature(scram_hash(kScram), keys.stored_key,
                                                   "n=anna,r=abc," + first + "," + last, keys.client_key);
    return step(*exchange, last + ",p=" + base64_encode(as_bytes(proof)));
  }
};

TEST(Scram, MatchesRfc7677) {
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string first = nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
  const auto last =
      parse_scram_client_final("c=biws," + nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=").value();
  const ScramKeys keys = derive_scram_keys(scram_hash(kScram), "pencil", parse_scram_server_first(first)->salt, 4096);
  const std::string message = "n=user,r=rOprNGfwEbeRWgbNEkqO," + first + "," + last.without_proof;
  EXPECT_EQ(xor_client_signature(scram_hash(kScram), keys.stored_key, message, keys.client_key), last.proof);
  EXPECT_EQ(hmac_of(scram_hash(kScram), keys.server_key, message),
            parse_scram_server_final("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").value());
}

TEST_F(PasswordMechanisms, PlainAcceptsOnlyTheWholePassword) {
  EXPECT_EQ(as(SaslMechanism::kPlain, "anna", "canary"), "anna");
  for (const char* wrong : {"canar", "canaryy", "Canary"}) {
    EXPECT_EQ(as(SaslMechanism::kPlain, "anna", wrong), "server: wrong password for user 'anna'");
  }
  EXPECT_EQ(as(SaslMechanism::kPlain, "a\nb", "x"), "server: unknown user 'a\\nb'");
  EXPECT_EQ(log_in()->error_message, "Authentication failed: Invalid username or password");
}

TEST_F(PasswordMechanisms, ScramWithGeneratedNames) {
  runtime::SeededRandom random(1);
  for (int i = 0; i < 12; ++i) {
    std::string user = "u";
    for (int k = 0; k < 8; ++k) user += "=,2C3D@"[random.below(7)];
    const SaslMechanism mechanism = i % 2 == 0 ? kScram : SaslMechanism::kScramSha512;
    add_user(mechanism, user, user + "\u00fc");
    EXPECT_EQ(as(mechanism, user, user + "\u00fc"), user);
    EXPECT_THAT(as(mechanism, user, user), HasSubstr("wrong password"));
  }
}

TEST_F(PasswordMechanisms, DelegationTokenActsAsItsOwnerUntilItExpires) {
  token = {"anna", delegation_token_hmac("key", "token"), shards.clock().wall_ms() + 60'000};
  const std::string options = "username=token tokenauth=true password=\"" + base64_encode(token->hmac) + '"';
  make_client({{"sasl.mechanism", "SCRAM-SHA-512"}, {"sasl.jaas.config", jaas_of("scram.ScramLoginModule", options)}})
      .value();
  const SaslIdentity identity = log_in().value().identity;
  EXPECT_EQ(identity.user, "anna");
  EXPECT_TRUE(identity.token_authenticated);
  EXPECT_EQ(identity.expires_at_ms, token->expires_at_ms);
  token->hmac = delegation_token_hmac("rotated", "token");
  EXPECT_THAT(outcome(), HasSubstr("wrong password"));
  shards.advance(std::chrono::minutes(1));
  EXPECT_THAT(outcome(), HasSubstr("has expired"));
}

TEST_F(PasswordMechanisms, ScramLoginIsRevokedByDeletionButNotByRotation) {
  constexpr SaslMechanism kMechanism = SaslMechanism::kScramSha512;
  const SaslIdentity identity{.user = "ben"};
  add_user(kMechanism, "ben", "first");
  add_user(SaslMechanism::kScramSha256, "ben", "first");
  EXPECT_FALSE(server->is_revoked(kMechanism, identity));
  add_user(kMechanism, "ben", "second");
  EXPECT_FALSE(server->is_revoked(kMechanism, identity));
  users.erase({kMechanism, "ben"});
  EXPECT_TRUE(server->is_revoked(kMechanism, identity));
  EXPECT_TRUE(server->is_revoked(SaslMechanism::kGssapi, identity)) << "the mechanism is not enabled";
}

TEST_F(PasswordMechanisms, TokenLoginIsRevokedWhenTheTokenExpiresEarlyOrIsRemoved) {
  constexpr SaslMechanism kMechanism = SaslMechanism::kScramSha512;
  token = {"without-password", delegation_token_hmac("key", "token"), shards.clock().wall_ms() + 60'000};
  const std::string options = "username=token tokenauth=true password=\"" + base64_encode(token->hmac) + '"';
  make_client({{"sasl.mechanism", "SCRAM-SHA-512"}, {"sasl.jaas.config", jaas_of("scram.ScramLoginModule", options)}})
      .value();
  const SaslIdentity identity = log_in().value().identity;
  EXPECT_FALSE(server->is_revoked(kMechanism, identity));
  token->expires_at_ms = shards.clock().wall_ms();
  EXPECT_TRUE(server->is_revoked(kMechanism, identity));
  token.reset();
  EXPECT_TRUE(server->is_revoked(kMechanism, identity));
}

TEST_F(PasswordMechanisms, Cve2017x12610RejectsForeignAuthorizationId) {
  EXPECT_EQ(step(*server->begin(SaslMechanism::kPlain), "anna\0anna\0canary"s).identity.user, "anna");
  EXPECT_THAT(step(*server->begin(SaslMechanism::kPlain), "root\0anna\0canary"s).error_message,
              HasSubstr("authorization id"));
  EXPECT_THAT(step(*server->begin(kScram), "n,a=root,n=anna,r=x").error_message, HasSubstr("authorization id"));
}

TEST_F(PasswordMechanisms, Cve2024x56128ChecksNonceAndChannelBinding) {
  EXPECT_EQ(prove("c=biws,r={0}").state, State::kAuthenticated);
  EXPECT_EQ(prove("c=biws,r=abc{0}").state, State::kAuthenticated);  // older librdkafka
  for (const char* start : {"c=biws,r=abc", "c=biws,r=x{0}", "c=biws,r={0}x", "c=eSws,r={0}"}) {
    EXPECT_EQ(prove(start).state, State::kFailed) << start;
  }
}

TEST_F(PasswordMechanisms, UnknownScramUserLooksLikeWrongPassword) {
  const auto salt = [this] {
    return parse_scram_server_first(*step(*server->begin(kScram), "n,,n=bob,r=x").response)->salt;
  };
  EXPECT_EQ(salt(), salt());
  for (const char* user : {"anna", "bob"}) {
    as(kScram, user, "wrong");
    EXPECT_EQ(
        log_in()->error_message,
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256");
  }
}

TEST_F(PasswordMechanisms, Cve2026x10143ClientBoundsIterationsAndChecksTheServer) {
  as(kScram, "anna", "canary");
  for (const std::string iterations : {"1", "2000000000", "99999999999", "4096"}) {
    const auto exchange = client->begin("");
    const std::string nonce = parse_scram_client_first(**step(*exchange, ""))->nonce;
    EXPECT_EQ(step(*exchange, fmt::format("r={}x,s=c2FsdA==,i={}", nonce, iterations)).has_value(),
              iterations == "4096");
    EXPECT_FALSE(step(*exchange, "v=AAAA"));
  }
}

TEST_F(PasswordMechanisms, Cve2026x33558SyntaxErrorsShowNoPassword) {
  for (const char* options :
       {"password=my canary", "password=1canary", "password=\"a\"canary\"", "password=a;canary"}) {
    const auto made =
        make_client({{"sasl.mechanism", "PLAIN"}, {"sasl.jaas.config", jaas_of("plain.PlainLoginModule", options)}});
    ASSERT_FALSE(made);
    EXPECT_THAT(made.error().message,
                testing::AllOf(HasSubstr("sasl.jaas.config: line 1"), testing::Not(HasSubstr("canary"))));
  }
}

TEST_F(PasswordMechanisms, JaasFileFromKafkaOptsWithListenerSectionFirst) {
  const auto section = [](const std::string& name, const std::string& options) {
    return name + " {\r\n" + jaas_of("plain.PlainLoginModule", options) + "\r\n};\r\n";
  };
  shards.files().create_directories("/etc").value();
  runtime::write_file_atomically(shards.files(), "/etc/jaas.conf",
                                 "\xEF\xBB\xBF" + section("KafkaClient", "username=a password=own") +
                                     section("KafkaServer", "user_a=shared") +
                                     section("l.KafkaServer", "username=a password=own user_a=\"${secret}\""))
      .value();
  java = load_java_environment("-Xmx1G  -Dsecret=own\n-Djava.security.auth.login.config=\"/etc/jaas.conf\"",
                               shards.files());
  start_server({{"listener.name.l.sasl.enabled.mechanisms", "PLAIN"}}).value();
  make_client({{"sasl.mechanism", "PLAIN"}}).value();
  EXPECT_EQ(outcome(), "a");
  client =
      std::make_unique<SaslClient>(read_sasl_node_config(lookup_in({}), java, "L", "PLAIN").value(), sasl_runtime());
  EXPECT_EQ(outcome(), "a");
  EXPECT_FALSE(start_server({{"sasl.enabled.mechanisms", "PLAIN"},
                             {"listener.name.l.plain.sasl.server.callback.handler.class", "com.example.Ldap"}}));
  java = load_java_environment("-Djava.security.auth.login.config=/missing", shards.files());
  EXPECT_THAT(make_client({{"sasl.mechanism", "PLAIN"}}).error().message, HasSubstr("/missing"));
}

}  // namespace
}  // namespace dohle::security
