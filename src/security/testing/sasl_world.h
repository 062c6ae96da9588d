// A SASL server and client on one simulated shard, for tests and fuzz targets.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/bytes.h>
#include <runtime/memory/memory_shards.h>
#include <security/sasl_client.h>
#include <security/sasl_server.h>

#include "sasl/scram.h"

namespace dohle::security {

inline std::string jaas_of(const std::string& module, const std::string& options) {
  return "org.apache.kafka.common.security." + module + " required " + options + ";";
}

struct SaslWorld : CredentialStore {
  [[nodiscard]] std::optional<ScramCredential> find_scram(SaslMechanism mechanism,
                                                          std::string_view user) const override {
    const auto found = users.find({mechanism, std::string(user)});
    return found == users.end() ? std::nullopt : std::optional(found->second);
  }
  [[nodiscard]] std::optional<DelegationTokenCredential> find_token(std::string_view id) const override {
    return id == "token" ? token : std::nullopt;
  }
  void add_user(SaslMechanism mechanism, const std::string& user, const std::string& password) {
    const ScramKeys keys = derive_scram_keys(scram_hash(mechanism), password, "salt", 4096);
    users[{mechanism, user}] = {{'s', 'a', 'l', 't'},
                                {keys.stored_key.begin(), keys.stored_key.end()},
                                {keys.server_key.begin(), keys.server_key.end()},
                                4096};
  }
  SaslRuntime sasl_runtime() {
    return {&shards.at(0), [this](std::string name) { return shards.make_io_thread(std::move(name)); }};
  }
  // The listener's name is "L".
  Result<> start_server(const PropertyMap& settings) {
    DOHLE_ASSIGN(auto config, read_sasl_server_config(lookup_in(settings), java, "L"));
    server = std::make_unique<SaslServer>(std::move(config), sasl_runtime(), *this, "salt key");
    return shards.run(0, [this] { return server->start(); });
  }
  Result<> make_client(const PropertyMap& settings) {
    DOHLE_ASSIGN(auto config, read_sasl_client_config(lookup_in(settings), java));
    client = std::make_unique<SaslClient>(std::move(config), sasl_runtime());
    return {};
  }
  SaslServerStep step(SaslServerExchange& exchange, const std::string& message) {
    return shards.run(0, [&] { return exchange.evaluate(message); });
  }
  Result<std::optional<std::string>> step(SaslClientExchange& exchange, const std::string& challenge) {
    return shards.run(0, [&] { return exchange.evaluate(challenge); });
  }
  // The server's last step, or the client's error.
  Result<SaslServerStep> log_in() {
    const auto theirs = server->begin(client->mechanism());
    const auto ours = client->begin("localhost");
    for (SaslServerStep last;;) {
      DOHLE_ASSIGN(const auto message, step(*ours, last.response.value_or("")));
      if (!message) return last;
      last = step(*theirs, *message);
      if (last.state == SaslServerStep::State::kFailed) return last;
    }
  }
  // The user's name, or what went wrong.
  std::string outcome() {
    const auto last = log_in();
    if (!last) return "client: " + last.error().message;
    return last->state == SaslServerStep::State::kAuthenticated ? last->identity.user : "server: " + last->cause;
  }

  runtime::MemoryShards shards{1};
  JavaEnvironment java;
  std::map<std::pair<SaslMechanism, std::string>, ScramCredential> users;
  std::optional<DelegationTokenCredential> token;
  std::unique_ptr<SaslServer> server;
  std::unique_ptr<SaslClient> client;
};

}  // namespace dohle::security
