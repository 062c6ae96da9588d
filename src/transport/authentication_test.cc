// TLS and SASL between Peer and Server, in memory.
#include <gtest/gtest.h>

#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <protocol/messages/sasl_authenticate_request.h>
#include <runtime/memory/memory_shards.h>
#include <runtime/start_all.h>
#include <security/principal_mapper.h>
#include <security/sasl_client.h>
#include <security/sasl_server.h>
#include <tls/tls_context.h>
#include <transport/peer.h>
#include <transport/server.h>

#include "echo.h"
#include "test_authority.h"

namespace dohle::transport {
namespace {

using protocol::HeartbeatRequest;
using std::chrono::seconds;

// Records who sent each Heartbeat, and its generation.
class RecordingSink final : public RequestSink {
 public:
  runtime::Task<void> handle(std::unique_ptr<Request> request) override {
    const auto& header = request->header();
    protocol::Writer writer;
    protocol::ResponseHeader{.correlation_id = header.correlation_id}.encode(writer, header.api_key,
                                                                             header.api_version);
    if (header.api_key == HeartbeatRequest::kApiKey) {
      Reader body(request->body());
      generations.push_back(HeartbeatRequest::decode(body, header.api_version)->generation_id);
      principal = request->connection().principal;
      testing_echo::prefer(request->connection(), generations.size() % shards);
      protocol::HeartbeatResponse{}.encode(writer, header.api_version);
    } else {
      protocol::ApiVersionsResponse response;
      response.api_keys = {{HeartbeatRequest::kApiKey, 0, 3},
                           {protocol::SaslAuthenticateRequest::kApiKey, 0, sasl_version}};
      response.encode(writer, header.api_version);
    }
    request->respond(writer.finish_frame());
    co_return;
  }
  std::int16_t sasl_version = 2;
  std::size_t shards = 1;  // each Heartbeat prefers the next one
  std::string principal;
  std::vector<std::int32_t> generations;
};

class AuthenticationTest : public testing::Test, public security::CredentialStore {
 protected:
  explicit AuthenticationTest(std::size_t shard_count = 1) : shards(shard_count) { sink.shards = shard_count; }

  [[nodiscard]] std::optional<security::ScramCredential> find_scram(security::SaslMechanism,
                                                                    std::string_view) const override {
    return {};
  }
  [[nodiscard]] std::optional<security::DelegationTokenCredential> find_token(std::string_view) const override {
    return {};
  }

  [[nodiscard]] security::SettingLookup plain_settings(const std::string& options) const {
    return [options, max_reauth_ms = reauth_ms](std::string_view name) -> std::optional<std::string> {
      if (name.ends_with("sasl.jaas.config"))
        return "org.apache.kafka.common.security.plain.PlainLoginModule required " + options + ";";
      if (name == "sasl.mechanism" || name == "sasl.enabled.mechanisms") return "PLAIN";
      return name == "connections.max.reauth.ms" ? std::optional(max_reauth_ms) : std::nullopt;
    };
  }
  // Without `users`, TLS alone.
  std::shared_ptr<ListenerSecurity> listener_with(const std::string& users) {
    auto settings = authority.issue();
    settings["ssl.client.auth"] = "requested";
    auto out = std::make_shared<ListenerSecurity>(
        tls::TlsContext::load(settings, tls::TlsRole::kServer, shards.files()).value());
    out->user_of_subject = [](std::string_view subject) {
      return security::PrincipalMapper::parse("RULE:CN=(a.*)/$1/")->map(subject);
    };
    if (users.empty()) return out;
    for (std::size_t id = 0; id < shards.size(); ++id) {
      out->sasl[id] = std::make_shared<security::SaslServer>(
          security::read_sasl_server_config(plain_settings(users), {}, "L").value(),
          security::SaslRuntime{&shards.at(id), {}}, *this, "key");
    }
    return out;
  }
  void listen(const std::string& users) {
    const auto scope = shards.enter(0);
    listener = std::make_shared<Reloadable<ListenerSecurity>>(listener_with(users));
    server = std::make_unique<Server>(shards, [this](std::size_t) -> RequestSink& { return sink; }, ServerOptions{});
    port = server->listen({.name = "L", .security = listener}).value();
  }
  // Without `settings`, plaintext.
  void connect(const PropertyMap& settings, const std::string& password = "") {
    if (peer) shards.run(0, [this] { return peer->close(); });
    const auto scope = shards.enter(0);
    auto client = std::make_shared<ClientSecurity>(
        tls::TlsContext::load(settings, tls::TlsRole::kClient, shards.files()).value());
    if (!password.empty()) {
      client->sasl[0] = std::make_shared<security::SaslClient>(
          security::read_sasl_client_config(plain_settings("username=alice password=" + password), {}).value(),
          security::SaslRuntime{&shards.at(0), {}});
    }
    peer = std::make_shared<Peer>(
        shards.at(0), runtime::Endpoint{"localhost", port},
        ClientOptions{.security = settings.empty() ? nullptr : std::make_shared<Reloadable<ClientSecurity>>(client)});
  }
  runtime::Task<Errc> heartbeat() {
    HeartbeatRequest request;
    request.generation_id = sent++;
    const auto reply = co_await peer->call(request, seconds(5));
    co_return reply ? kServed : reply.error().code;
  }
  Errc call() {
    return shards.run(0, [this] { return heartbeat(); });
  }
  static runtime::Task<std::vector<Errc>> all_of(std::vector<runtime::Task<Errc>> calls) {
    co_return co_await runtime::start_all(std::move(calls));
  }
  std::string reauth_ms = "10000";
  AuthenticationCounts counts() { return server->counts_on(0).authentications["L"]; }
  void TearDown() override {
    if (peer) shards.run(0, [this] { return peer->close(); });
    shards.run(0, [this] { return server->stop(); });
    const auto scope = shards.enter(0);
    peer.reset();
  }

  static constexpr Errc kServed = Errc::kInternal;
  runtime::MemoryShards shards;
  tls::TestAuthority authority{"ca"};
  RecordingSink sink;
  std::shared_ptr<Reloadable<ListenerSecurity>> listener;
  std::unique_ptr<Server> server;
  std::uint16_t port = 0;
  std::shared_ptr<Peer> peer;
  std::int32_t sent = 0;
};

TEST_F(AuthenticationTest, PrincipalComesFromTheCertificate) {
  listen("");
  connect(authority.trust());
  ASSERT_EQ(call(), kServed);
  EXPECT_EQ(sink.principal, "User:ANONYMOUS");
  connect(authority.issue({{{"CN", "alice"}}}));
  ASSERT_EQ(call(), kServed);
  EXPECT_EQ(sink.principal, "User:alice");
  connect(authority.issue({{{"CN", "unmapped"}}}));
  EXPECT_NE(call(), kServed);
  connect({});
  EXPECT_EQ(call(), Errc::kWrongProtocol);
  EXPECT_EQ(counts().failed, 2);
}

TEST_F(AuthenticationTest, OnlyTheRightPasswordIsServed) {
  listen("user_alice=secret");
  connect(authority.trust(), "wrong");
  EXPECT_EQ(call(), Errc::kAuthenticationFailed);
  connect(authority.issue({{{"CN", "admin"}}}));
  EXPECT_EQ(call(), Errc::kClosed);
  EXPECT_TRUE(sink.generations.empty());
  connect(authority.issue({{{"CN", "admin"}}}), "secret");
  EXPECT_EQ(call(), kServed);
  EXPECT_EQ(sink.principal, "User:alice");
}

TEST_F(AuthenticationTest, RequestsKeepTheirOrderAcrossReauthentications) {
  listen("user_alice=secret");
  connect(authority.trust(), "secret");
  ASSERT_EQ(call(), kServed);
  for (int round = 0; round < 50; ++round) {
    shards.advance(std::chrono::milliseconds(shards.random().below(12'000)));
    std::vector<runtime::Task<Errc>> calls;
    while (calls.size() < 5) calls.push_back(heartbeat());
    EXPECT_EQ(shards.run(0, [&] { return all_of(std::move(calls)); }), std::vector(5, kServed));
  }
  EXPECT_TRUE(std::ranges::is_sorted(sink.generations));
  EXPECT_EQ(counts().successful, 1);
  EXPECT_GT(counts().successful_reauthentications, 10);
}

TEST_F(AuthenticationTest, RemovedUserIsDisconnectedButAChangedPasswordIsNot) {
  reauth_ms = "0";
  listen("user_alice=secret");
  connect(authority.trust(), "secret");
  ASSERT_EQ(call(), kServed);
  listener->replace(listener_with("user_alice=next"));
  shards.advance(seconds(60));
  EXPECT_EQ(call(), kServed);
  listener->replace(std::make_shared<ListenerSecurity>());  // a closed listener
  shards.advance(seconds(60));
  EXPECT_EQ(call(), kServed);
  listener->replace(listener_with("user_bob=secret"));
  shards.advance(seconds(6));
  EXPECT_EQ(counts().expired, 1);
  EXPECT_NE(call(), kServed);
}

TEST_F(AuthenticationTest, OldPasswordIsServedOnlyUntilTheSessionEnds) {
  listen("user_alice=secret");
  connect(authority.trust(), "secret");
  ASSERT_EQ(call(), kServed);
  listener->replace(listener_with("user_alice=next"));
  EXPECT_EQ(call(), kServed);
  shards.advance(seconds(11));
  EXPECT_NE(call(), kServed);
  EXPECT_EQ(call(), Errc::kAuthenticationFailed);
  EXPECT_EQ(counts().failed_reauthentications, 1);
}

class MovingAuthenticationTest : public AuthenticationTest {
 protected:
  MovingAuthenticationTest() : AuthenticationTest(2) {}
};

TEST_F(MovingAuthenticationTest, SessionAndItsExpiryMoveWithTheConnection) {
  listen("user_alice=secret");
  connect(authority.trust(), "secret");
  for (int round = 0; round < 50; ++round) {
    ASSERT_EQ(call(), kServed);
    ASSERT_EQ(sink.principal, "User:alice");
    shards.advance(std::chrono::milliseconds(shards.random().below(6'000)));
  }
  EXPECT_EQ(counts().successful, 1);
  EXPECT_GT(server->counts_on(1).moves, 10);
  EXPECT_GT(server->counts_on(1).authentications["L"].successful_reauthentications, 0);
  listener->replace(listener_with("user_alice=next"));
  shards.advance(seconds(11));
  EXPECT_NE(call(), kServed);
}

TEST_F(AuthenticationTest, ClientThatCannotReauthenticateIsDisconnected) {
  sink.sasl_version = 0;
  listen("user_alice=secret");
  connect(authority.trust(), "secret");
  ASSERT_EQ(call(), kServed);
  shards.advance(seconds(11));
  EXPECT_EQ(call(), Errc::kClosed);
  EXPECT_EQ(counts().expired, 1);
  EXPECT_EQ(counts().successful_without_reauthentication, 1);
}

TEST_F(AuthenticationTest, StalledHandshakeIsClosed) {
  listen("");
  testing_echo::RawClient raw(shards, 0);
  ASSERT_TRUE(raw.connect(port));
  raw.send("\x16\x03");
  shards.advance(seconds(25));
  EXPECT_FALSE(raw.is_at_end());
  shards.advance(seconds(10));
  EXPECT_TRUE(raw.is_at_end());
}

}  // namespace
}  // namespace dohle::transport
