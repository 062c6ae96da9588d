// The Kafka clients that serve requests: those of the proxy's own user, or of each caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <client/admin.h>
#include <client/producer.h>
#include <rest/proxy_config.h>
#include <runtime/sync.h>

#include "core/bearer_token.h"
#include "core/outcome.h"

namespace dohle::rest {

// One Kafka user. Connections are opened on first use.
class Identity {
 public:
  struct Connections {
    client::ClientConfig admin;
    client::ClientConfig producer;
    client::ClientConfig consumer;
  };
  Identity(runtime::Shard& shard, Connections connections, const client::ProducerConfig& producer, std::string user,
           std::string owner);

  // The caller's name; empty for the proxy's own user.
  [[nodiscard]] const std::string& user() const { return user_; }
  // The key of the caller's instances. It may contain a secret.
  [[nodiscard]] const std::string& owner() const { return owner_; }
  [[nodiscard]] client::Admin& admin() { return admin_; }
  [[nodiscard]] client::Producer& producer() { return producer_; }
  // Each consumer has its own connections, because a fetch or a rebalance blocks them.
  [[nodiscard]] const client::ClientConfig& consumer_connection() const { return consumer_connection_; }

  // From cached metadata, unless that lacks `wanted_partition`. Fails with kTopicNotFound.
  [[nodiscard]] runtime::Task<Outcome<std::int32_t>> partition_count(std::string topic, std::int32_t wanted_partition,
                                                                     bool may_create);
  // Fails with kTopicNotFound or kPartitionNotFound.
  [[nodiscard]] runtime::Task<Outcome<>> check_partition(TopicPartition partition);
  // Asks a broker, without a cache, whether the producer may write to the topic. Fails with kNotAuthorized or
  // kTopicNotFound.
  [[nodiscard]] runtime::Task<Outcome<>> check_write_access(std::string topic, bool may_create);
  void forget_topic(std::string_view topic) { producer_cluster_.forget_topic(topic); }

  // Calls in progress fail. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

 private:
  std::string user_;
  std::string owner_;
  client::ClientConfig consumer_connection_;
  client::Cluster admin_cluster_;
  client::Cluster producer_cluster_;
  client::Admin admin_;
  client::Producer producer_;
};

class Identities {
 public:
  // `config` outlives this object.
  Identities(runtime::Shard& shard, const ProxyConfig& config);

  // With login.propagation.enable, Kafka checks the request's login. A deleted user is rejected within seconds, and a
  // changed password within a few minutes.
  [[nodiscard]] runtime::Task<Outcome<std::shared_ptr<Identity>>> find(const http::Request& request);
  // For an open stream. Fails only with kNotAuthenticated, so that a stream survives an outage of Kafka.
  [[nodiscard]] runtime::Task<Outcome<>> check_again(const http::Request& request);
  // Of callers.
  [[nodiscard]] std::size_t size() const { return open_.size(); }
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Login {
    std::shared_ptr<Identity> identity;
    std::int64_t expires_ms = 0;
    bool is_verified = false;
    std::optional<BearerToken> token = {};
    // The owner's newest verified token. Consumers log in with it, so that they outlive the token that created them.
    std::shared_ptr<BearerToken> consumer_token = nullptr;
  };
  [[nodiscard]] Outcome<Login> create(std::string_view authorization);
  [[nodiscard]] Outcome<Login> password_login(std::string_view credentials);
  [[nodiscard]] Outcome<Login> token_login(std::string_view credentials);
  void close_unused();

  runtime::Shard& shard_;
  const ProxyConfig& config_;
  std::shared_ptr<Identity> own_;
  std::map<std::string, Login> logins_;                                  // by Authorization header
  std::map<std::string, std::shared_ptr<BearerToken>> consumer_tokens_;  // by owner
  std::vector<std::shared_ptr<Identity>> open_;
  runtime::TimerId cleanup_timer_ = runtime::kNoTimer;
  bool is_closed_ = false;
  runtime::Gate closing_;
};

}  // namespace dohle::rest
