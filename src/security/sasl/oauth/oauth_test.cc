// OAUTHBEARER against an identity provider on loopback.
#include <atomic>
#include <cstdlib>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include <base/base64.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <http/server.h>
#include <openssl/pem.h>
#include <runtime/live/guest_shard.h>

#include "sasl/oauth/bearer_message.h"
#include "sasl/oauth/json_web_key.h"
#include "testing/sasl_world.h"

namespace dohle::security {
namespace {

using testing::HasSubstr;

struct SigningKey {
  explicit SigningKey(const std::string& key_id) : id(key_id) {
    EVP_PKEY* key = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256");
    BIO* out = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
    pem.resize(BIO_ctrl_pending(out));
    BIO_read(out, pem.data(), static_cast<int>(pem.size()));
    std::vector<std::uint8_t> point(65);
    EVP_PKEY_get_octet_string_param(key, "pub", point.data(), point.size(), nullptr);
    Json jwk = Json::object().add("kty", "EC").add("crv", "P-256").add("kid", key_id).add("use", "sig");
    jwk.add("x", base64url_encode(Bytes(point).subspan(1, 32))).add("y", base64url_encode(Bytes(point).last(32)));
    jwks = Json::object().add("keys", Json::array({jwk})).dump();
    BIO_free(out);
    EVP_PKEY_free(key);
  }
  [[nodiscard]] std::string sign(const Json& claims) const {
    return sign_jwt(Json::object().add("alg", "ES256").add("kid", id), claims, pem, "").value();
  }
  std::string id, pem, jwks;
};

struct OAuth : testing::Test, SaslWorld {
  OAuth() {
    provider.run([this] {
      http::Routes routes;
      routes.add("GET", "/keys", [this](const http::Request& request) { return respond(request, &jwks); });
      routes.add("POST", "/token", [this](const http::Request& request) { return respond(request, &token_response); });
      web = std::make_unique<http::Server>(provider.shard(), std::move(routes));
      const char* ports = std::getenv("DOHLE_PORTS");
      const auto port = static_cast<std::uint16_t>(ports != nullptr ? std::stoi(ports) : 0);
      url = "http://127.0.0.1:" + std::to_string(web->listen({"127.0.0.1", port}).value());
    });
    java.properties = {{"org.apache.kafka.sasl.oauthbearer.allowed.urls", url + "/keys, " + url + "/token,file:///s/f"},
                       {"org.apache.kafka.sasl.oauthbearer.allowed.files", "/s/f"}};
    listener["sasl.oauthbearer.jwks.endpoint.url"] = url + "/keys";
    start_server(listener).value();
  }
  ~OAuth() override {
    provider.run([this] { runtime::spawn(stop()); });
    while (!has_stopped) provider.run([] {});
    provider.run([this] { web.reset(); });
  }
  runtime::Task<void> stop() {
    co_await web->stop();
    has_stopped = true;
  }
  runtime::Task<http::Response> respond(const http::Request& request, const std::string* body) {
    ++requests;
    last_request = request;
    co_return http::Response::text(status, *body);
  }
  Json claims(const std::string& changes = "{}") {
    const std::int64_t now = shards.clock().wall_ms() / 1000;
    Json out =
        Json::object().add("sub", "anna").add("iss", "idp").add("aud", "kafka").add("iat", now).add("exp", now + 3600);
    const Json parsed = parse_json(changes).value();
    for (const auto& member : parsed.members()) out.add(member.name, member.value);
    out.drop_repeated();
    return out;
  }
  std::string present(const std::string& jwt) {
    const SaslServerStep first =
        step(*server->begin(SaslMechanism::kOAuthBearer), format_bearer_message(jwt, {{"a", "b"}}));
    return first.identity.user + first.cause;
  }
  void issue() {
    provider.run([this] { token_response = Json::object().add("access_token", key.sign(claims())).dump(); });
  }
  void write(const std::string& content) {
    shards.files().create_directories("/s").value();
    runtime::write_file_atomically(shards.files(), "/s/f", content).value();
  }
  Result<> configure_client(PropertyMap settings) {
    settings.insert({{"sasl.mechanism", "OAUTHBEARER"}, {"sasl.oauthbearer.token.endpoint.url", url + "/token"}});
    return make_client(settings);
  }

  SigningKey key{"one"};
  std::string jwks = key.jwks, token_response, url;
  PropertyMap listener = {{"sasl.enabled.mechanisms", "OAUTHBEARER"},
                          {"listener.name.l.sasl.oauthbearer.expected.audience", "other, kafka"},
                          {"listener.name.l.oauthbearer.sasl.oauthbearer.expected.issuer", "idp"}};
  http::Request last_request;
  std::atomic<int> requests = 0, status = 200;
  std::atomic<bool> has_stopped = false;
  std::unique_ptr<http::Server> web;
  runtime::GuestShard provider{runtime::GuestShard::Drive::kByOwnThread};
};

TEST_F(OAuth, Cve2026x33557RejectsForgedAndForeignTokens) {
  EXPECT_EQ(present(key.sign(claims(R"({"aud":["x","kafka"]})"))), "anna");
  EXPECT_THAT(present(jwt_signing_input(Json::object().add("alg", "none"), claims()) + "."), HasSubstr("not accepted"));
  const std::string input = jwt_signing_input(Json::object().add("alg", "HS256").add("kid", "one"), claims());
  EXPECT_THAT(present(input + "." + base64url_encode(as_bytes(hmac_of(HashAlgorithm::kSha256, jwks, input)))),
              HasSubstr("not accepted"));
  const Json header = Json::object().add("alg", "ES256").add("jku", url + "/keys");
  EXPECT_THAT(present(*sign_jwt(header, claims(), SigningKey("one").pem, "")), HasSubstr("signature is invalid"));
  for (const char* change : {R"({"iss":"x"})", R"({"aud":"x"})", R"({"aud":null})", R"({"exp":null})", R"({"nbf":8e9})",
                             R"({"sub":" "})", R"({"iat":"x"})", R"({"exp":1800000000000})"}) {
    EXPECT_THAT(present(key.sign(claims(change))), HasSubstr("the token")) << change;
  }
  const std::string jwt = key.sign(claims());
  EXPECT_EQ(requests, 1);
  shards.advance(std::chrono::seconds(3620));
  EXPECT_EQ(present(jwt), "anna");
  shards.advance(std::chrono::seconds(10));
  EXPECT_THAT(present(jwt), HasSubstr("expired"));
}

TEST_F(OAuth, Cve2026x110985AcceptsUnsignedTokensOnlyByName) {
  configure_client(
      {{"sasl.jaas.config", jaas_of("oauthbearer.OAuthBearerLoginModule", "unsecuredLoginStringClaim_sub=bob")}})
      .value();
  EXPECT_EQ(log_in()->error_message, R"({"status":"invalid_token"})");
  for (const auto& [name, value] : listener) {
    PropertyMap incomplete = listener;
    incomplete.erase(name);
    EXPECT_FALSE(start_server(incomplete)) << name;
  }
  listener["listener.name.l.oauthbearer.sasl.server.callback.handler.class"] =
      "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
  start_server(listener).value();
  EXPECT_EQ(outcome(), "bob");
}

TEST_F(OAuth, Cve2025x27817ReadsOnlyAllowedUrls) {
  write(key.sign(claims()) + "\r\n");
  EXPECT_THAT(configure_client({{"sasl.oauthbearer.token.endpoint.url", "file:///s/g"}}).error().message,
              HasSubstr("allowed.urls"));
  configure_client({{"sasl.oauthbearer.token.endpoint.url", "file:///s/f"}}).value();
  EXPECT_EQ(outcome(), "anna");
}

TEST_F(OAuth, FollowsKeyRotationWithFewRequestsAndSurvivesAnOutage) {
  const SigningKey next("two");
  shards.advance(std::chrono::seconds(10));
  for (int i = 0; i < 5; ++i) EXPECT_THAT(present(next.sign(claims())), HasSubstr("no ES256 key"));
  EXPECT_EQ(requests, 2);
  provider.run([&] { jwks = next.jwks; });
  shards.advance(std::chrono::seconds(5));
  EXPECT_EQ(present(next.sign(claims())), "anna");
  EXPECT_THAT(present(key.sign(claims())), HasSubstr("no ES256 key"));
  status = 503;
  shards.advance(std::chrono::hours(2));
  EXPECT_EQ(present(next.sign(claims())), "anna");
  EXPECT_TRUE(
      step(*server->begin(SaslMechanism::kOAuthBearer), format_bearer_message(key.sign(claims()), {})).is_retriable);
  EXPECT_THAT(start_server(listener).error().message, HasSubstr("HTTP status 503"));
}

TEST_F(OAuth, EmptyKeySetWithdrawsKeysButOtherResponsesDoNot) {
  for (const auto& [response, keeps_keys] : {std::pair("{}", true),
                                             {R"({"keys":7})", true},
                                             {"<html>", true},
                                             {R"({"keys":[]})", false},
                                             {R"({"keys":[{"kty":"oct"}]})", false}}) {
    provider.run([&] { jwks = key.jwks; });
    start_server(listener).value();
    provider.run([&] { jwks = response; });
    shards.advance(std::chrono::hours(1));
    EXPECT_EQ(present(key.sign(claims())) == "anna", keeps_keys) << response;
  }
}

TEST_F(OAuth, KeysExpireAfterTenFailedRefreshIntervals) {
  status = 503;
  shards.advance(std::chrono::minutes(599));
  EXPECT_EQ(present(key.sign(claims())), "anna");
  shards.advance(std::chrono::minutes(1));
  EXPECT_THAT(present(key.sign(claims())), HasSubstr("HTTP status 503"));
  status = 200;
  shards.advance(std::chrono::seconds(5));
  EXPECT_EQ(present(key.sign(claims())), "anna");
}

TEST_F(OAuth, ShardsShareTheKeysThatOneHasLoaded) {
  const auto config = read_sasl_server_config(lookup_in(listener), java, "L").value();
  SaslServer first(config, sasl_runtime(), *this, "");
  shards.run(0, [&] { return first.start(); }).value();
  status = 503;
  server = std::make_unique<SaslServer>(config, sasl_runtime(), *this, "");
  EXPECT_EQ(present(key.sign(claims())), "anna");
}

TEST_F(OAuth, RejectsAmbiguousTokens) {
  const auto sign = [this](const std::string& header, const SigningKey& signer) {
    return sign_jwt(parse_json(header).value().add("alg", "ES256"), claims(), signer.pem, "").value();
  };
  const SigningKey second("two");
  provider.run([&] { jwks = jwks.substr(0, jwks.size() - 2) + "," + second.jwks.substr(second.jwks.find('[') + 1); });
  start_server(listener).value();
  EXPECT_EQ(present(second.sign(claims(R"({"nbf":null})"))), "anna");
  EXPECT_EQ(present(sign("{}", key)), "anna");
  EXPECT_THAT(present(sign("{}", second)), HasSubstr("signature is invalid"));
  EXPECT_THAT(present(sign(R"({"kid":""})", key)), HasSubstr("no ES256 key"));
  EXPECT_THAT(present(sign(R"({"kid":1})", key)), HasSubstr("not a string"));
  EXPECT_THAT(present(sign(R"({"cty":"JWT"})", key)), HasSubstr("nested"));
  EXPECT_THAT(present(key.sign(claims().add("sub", "admin"))), HasSubstr("repeats a name"));
}

TEST_F(OAuth, LimitsTokenSize) {
  EXPECT_EQ(present(key.sign(claims().add("padding", std::string(700'000, 'x')))), "anna");
  EXPECT_THAT(present(key.sign(claims().add("padding", std::string(800'000, 'x')))), HasSubstr("longer than 1048576"));
}

TEST_F(OAuth, ClientCredentialsAreCachedAndRefreshed) {
  issue();
  configure_client(
      {{"sasl.jaas.config", jaas_of("oauthbearer.OAuthBearerLoginModule", "clientId=a clientSecret=b scope=s")}})
      .value();
  EXPECT_EQ(outcome(), "anna");
  EXPECT_EQ(outcome(), "anna");
  EXPECT_EQ(requests, 2);
  EXPECT_EQ(last_request.body + *last_request.find_header("Authorization"),
            "grant_type=client_credentials&scope=sBasic YTpi");
  status = 503;
  shards.advance(std::chrono::seconds(3100));
  EXPECT_EQ(outcome(), "anna");
  EXPECT_EQ(requests, 3);
  shards.advance(std::chrono::seconds(600));
  EXPECT_EQ(log_in().error().code, Errc::kClosed);
  status = 200;
  issue();
  shards.advance(std::chrono::seconds(1));
  EXPECT_EQ(outcome(), "anna");
}

TEST_F(OAuth, JwtBearerGrantSendsSignedAssertion) {
  issue();
  write(key.pem);
  configure_client(
      {{"sasl.oauthbearer.jwt.retriever.class", "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever"},
       {"sasl.oauthbearer.assertion.private.key.file", "/s/f"},
       {"sasl.oauthbearer.assertion.algorithm", "ES256"},
       {"sasl.oauthbearer.assertion.claim.iss", "me"}})
      .value();
  EXPECT_EQ(outcome(), "anna");
  const Jwt assertion = parse_jwt(last_request.body.substr(last_request.body.rfind('=') + 1)).value();
  EXPECT_TRUE(verify_jwt_signature(assertion, parse_jwks(jwks).value()));
  EXPECT_EQ(assertion.claims.text_of("iss"), "me");
}

struct StrimziOAuth : OAuth {
  Result<> start_validator(const std::string& options) {
    listener["listener.name.l.oauthbearer.sasl.server.callback.handler.class"] =
        "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";
    listener["listener.name.l.oauthbearer.sasl.jaas.config"] =
        jaas_of("oauthbearer.OAuthBearerLoginModule",
                "oauth.jwks.endpoint.uri=\"" + url +
                    "/keys\" oauth.valid.issuer.uri=idp oauth.check.access.token.type=false " + options);
    return start_server(listener);
  }
  [[nodiscard]] std::string login_entry(const std::string& options) const {
    return jaas_of("oauthbearer.OAuthBearerLoginModule",
                   "oauth.client.id=a oauth.token.endpoint.uri=\"" + url + "/token\" " + options);
  }
  Result<> configure_login(const std::string& options) {
    return configure_client(
        {{"sasl.login.callback.handler.class", "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"},
         {"sasl.jaas.config", login_entry(options)}});
  }
};

TEST_F(StrimziOAuth, RejectsOptionsThatItCannotApply) {
  for (const char* options :
       {"oauth.custom.claim.check=x", R"(oauth.custom.claim.check="")", R"(oauth.custom.claim.check="@..a")",
        R"(oauth.custom.claim.check="@.a[*] == 1")", R"j(oauth.custom.claim.check="@.a.length() > 1")j",
        R"(oauth.custom.claim.check="!@.a == 1")", R"(oauth.custom.claim.check="@.a&&@.b")", "oauth.check.audience=on",
        "oauth.check.audience=true", "oauth.fallback.username.claim=a", "oauth.username.prefix=a",
        "oauth.introspection.endpoint.uri=a", R"(oauth.jwks.expiry.seconds="10")"}) {
    EXPECT_FALSE(start_validator(options)) << options;
  }
}

TEST_F(StrimziOAuth, NeedsAKeyIdAndReadsAQuotedExpiry) {
  start_validator("").value();
  EXPECT_THAT(present(sign_jwt(Json::object().add("alg", "ES256"), claims(), key.pem, "").value()),
              HasSubstr("no ES256 key"));
  EXPECT_EQ(present(key.sign(claims(R"({"exp":"4000000000"})"))), "anna");
  EXPECT_THAT(present(key.sign(claims(R"({"exp":"1"})"))), HasSubstr("expired"));
  EXPECT_THAT(present(key.sign(claims(R"({"exp":1800000000000})"))), HasSubstr("in seconds"));
}

TEST_F(StrimziOAuth, RefreshedKeysOutlastAnOutageAfterAnIdleHour) {
  start_validator("").value();
  std::vector<Expiry> expiries;
  const auto refresh = [&] { return shards.run(0, [&] { return server->refresh(expiries); }); };
  for (int interval = 0; interval < 12; ++interval) shards.advance(refresh());
  EXPECT_EQ(requests, 13);
  EXPECT_GT(expiries.back().warn_at_ms, shards.clock().wall_ms());
  status = 503;
  EXPECT_EQ(refresh(), std::chrono::seconds(5));
  EXPECT_LE(expiries.back().warn_at_ms, shards.clock().wall_ms());
  EXPECT_NEAR(static_cast<double>(expiries.back().expires_at_ms - shards.clock().wall_ms()), 60'000, 1000);
  EXPECT_EQ(present(key.sign(claims())), "anna");
}

TEST_F(StrimziOAuth, KeysExpireAndTheStartMayPrecedeTheIssuer) {
  status = 503;
  start_validator("oauth.fail.fast=false").value();
  EXPECT_THAT(present(key.sign(claims())), HasSubstr("HTTP status 503"));
  status = 200;
  shards.advance(std::chrono::seconds(1));
  EXPECT_EQ(present(key.sign(claims())), "anna");
  status = 503;
  shards.advance(std::chrono::seconds(359));
  EXPECT_EQ(present(key.sign(claims())), "anna");
  shards.advance(std::chrono::seconds(1));
  EXPECT_THAT(present(key.sign(claims())), HasSubstr("HTTP status 503"));
}

TEST_F(StrimziOAuth, LogsInWithEachGrantAndNoAllowedList) {
  java.properties.clear();
  java.oauth_variables = {{"OAUTH_SCOPE", "s"}};
  start_validator("oauth.username.claim=aud").value();
  issue();
  write("from-file\n");
  for (const auto& [options, form, authorization] :
       {std::tuple(R"(oauth.client.secret="b:")", "client_credentials&scope=s", "Basic YTpiJTNB"),
        {R"(oauth.refresh.token.location="/s/f")", "refresh_token&scope=s&client_id=a&refresh_token=from-file", ""},
        {"oauth.password.grant.username=u oauth.password.grant.password=p", "password&scope=s&username=u&password=p",
         "Basic YTo="},
        {"oauth.client.assertion=x oauth.client.assertion.type=t",
         "client_credentials&scope=s&client_id=a&client_assertion_type=t&client_assertion=x", ""}}) {
    configure_login(options).value();
    EXPECT_EQ(outcome(), "kafka");
    EXPECT_EQ(last_request.body, std::string("grant_type=") + form);
    const auto header = last_request.find_header("Authorization");
    EXPECT_EQ(header ? *header : "", authorization);
  }
}

TEST_F(StrimziOAuth, Cve2025x27817ConnectorsNeedTheAllowedLists) {
  java.properties.clear();
  java.trusted_jaas_settings = login_entry("oauth.client.secret=worker");
  EXPECT_TRUE(configure_login("oauth.client.secret=worker"));
  EXPECT_THAT(configure_login("oauth.client.secret=b").error().message, HasSubstr("allowed.urls"));
  EXPECT_THAT(configure_login(R"(oauth.access.token.location="/s/f")").error().message, HasSubstr("allowed.files"));
}

}  // namespace
}  // namespace dohle::security
