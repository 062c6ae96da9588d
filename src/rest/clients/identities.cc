#include "clients/identities.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <utility>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/property_lists.h>
#include <base/text_encoding.h>
#include <base/topic_name.h>
#include <client/security_config.h>
#include <fmt/format.h>
#include <security/acl.h>
#include <security/openid.h>

namespace dohle::rest {

using runtime::Task;

namespace {

constexpr std::int64_t kLoginLifeMs = 300'000;
// A broker reports a topic as unknown while it creates it.
constexpr std::int64_t kTopicCreationMs = 2'000;

client::ClientConfig with_sasl(const ClientSettings& client, std::shared_ptr<const security::SaslClientConfig> sasl) {
  auto security = std::make_shared<client::SecurityConfig>(*client.connection.security);
  security->sasl = std::move(sasl);
  client::ClientConfig config = client.connection;
  config.security = std::move(security);
  return config;
}

// The same TLS settings and SASL mechanism, with another login.
Outcome<client::ClientConfig> with_login(const ClientSettings& client, const std::string& user,
                                         const std::string& password) {
  const auto setting = [&](std::string_view name) -> std::optional<std::string> {
    if (name == "sasl.mechanism") return std::string(setting_text(client.properties, name));
    if (name == "sasl.username") return user;
    return name == "sasl.password" ? std::optional(password) : std::nullopt;
  };
  auto sasl = security::read_sasl_client_config(setting, {});
  if (!sasl) return reject(kNotAuthenticated, "The user name or password is empty or invalid");
  return with_sasl(client, std::move(*sasl));
}

client::ProducerConfig shared_by_callers(client::ProducerConfig config) {
  config.missing_topic_timeout_ms = kTopicCreationMs;
  config.isolates_invalid_records = true;
  return config;
}

bool is_connected(const client::Cluster& cluster) {
  return std::ranges::any_of(cluster.metadata().nodes | std::views::keys,
                             [&cluster](std::int32_t node) { return cluster.is_connected(node); });
}

Task<void> close_identity(std::shared_ptr<Identity> identity, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  co_await identity->close();
}

}  // namespace

Identity::Identity(runtime::Shard& shard, Connections connections, const client::ProducerConfig& producer,
                   std::string user, std::string owner)
    : user_(std::move(user)),
      owner_(std::move(owner)),
      consumer_connection_(std::move(connections.consumer)),
      admin_cluster_(shard, std::move(connections.admin)),
      producer_cluster_(shard, std::move(connections.producer)),
      admin_(admin_cluster_),
      producer_(producer_cluster_, shared_by_callers(producer)) {}

Task<Outcome<std::int32_t>> Identity::partition_count(std::string topic, std::int32_t wanted_partition,
                                                      bool may_create) {
  client::Cluster& cluster = producer_cluster_;
  const client::TopicInfo* info = cluster.metadata().topic_with_partition(topic, wanted_partition);
  if (info != nullptr) co_return static_cast<std::int32_t>(info->partitions.size());
  const std::int64_t deadline_ms = cluster.now().ms() + (may_create ? kTopicCreationMs : 0);
  while (is_valid_topic_name(topic)) {
    const auto refresh = [&] { return cluster.refresh_metadata(std::vector{topic}, may_create); };
    DOHLE_CO_TRY(co_await cluster.retry(cluster.config().default_api_timeout_ms, refresh));
    info = cluster.metadata().topic(topic);
    const auto code = info == nullptr ? protocol::ErrorCode::kUnknownTopicOrPartition : info->error;
    if (code == protocol::ErrorCode::kNone) co_return static_cast<std::int32_t>(info->partitions.size());
    cluster.forget_topic(topic);
    const bool is_late = cluster.now().ms() >= deadline_ms;
    if (is_late && code == protocol::ErrorCode::kUnknownTopicOrPartition) break;
    if (is_late || !protocol::is_retriable(code)) co_return client::failure(code);
    co_await runtime::sleep_for(std::chrono::milliseconds(50), &cluster.stop());
  }
  co_return reject(kTopicNotFound, fmt::format("The topic {} does not exist", topic));
}

Task<Outcome<>> Identity::check_partition(TopicPartition partition) {
  DOHLE_CO_ASSIGN(const std::int32_t count, co_await partition_count(partition.topic, partition.partition, false));
  if (partition.partition >= 0 && partition.partition < count) co_return Outcome<>();
  co_return reject(kPartitionNotFound,
                   fmt::format("The topic {} has no partition {}", partition.topic, partition.partition));
}

Task<Outcome<>> Identity::check_write_access(std::string topic, bool may_create) {
  constexpr std::int32_t kWriteBit = 1 << std::to_underlying(security::AclOperation::kWrite);
  DOHLE_CO_TRY(co_await partition_count(topic, 0, may_create));
  client::Admin producer_admin(producer_cluster_);
  const std::vector<std::string> topics{topic};
  const std::int64_t deadline_ms = producer_cluster_.now().ms() + kTopicCreationMs;
  for (;;) {
    DOHLE_CO_ASSIGN(const auto reply, co_await producer_admin.describe_topics(topics));
    if (reply->topics.empty()) co_return reject(kKafkaError, "The broker's response has no topic");
    const auto code = protocol::error_code_from(reply->topics.front().error_code);
    if (code == protocol::ErrorCode::kNone) {
      const std::int32_t operations = reply->topics.front().topic_authorized_operations;
      // A broker may not report them. The proxy's own user has no rights to gain from that.
      if ((operations & kWriteBit) != 0 || (operations == INT32_MIN && user_.empty())) co_return Outcome<>();
      co_return reject(kNotAuthorized, fmt::format("Not authorized to write to the topic {}", topic));
    }
    if (!protocol::is_retriable(code) || producer_cluster_.now().ms() >= deadline_ms) co_return client::failure(code);
    // Either the topic was deleted, or this broker has not learned about it yet.
    co_await runtime::sleep_for(std::chrono::milliseconds(50), &producer_cluster_.stop());
    DOHLE_CO_TRY(co_await producer_cluster_.refresh_metadata(topics, may_create));
    DOHLE_CO_TRY(co_await partition_count(topic, 0, may_create));
  }
}

Task<void> Identity::close() {
  admin_cluster_.cut();
  producer_cluster_.cut();
  co_await producer_.close(0);
  co_await producer_cluster_.close();
  co_await admin_cluster_.close();
}

Identities::Identities(runtime::Shard& shard, const ProxyConfig& config) : shard_(shard), config_(config) {
  const Identity::Connections connections{config.admin_client.connection, config.producer_client.connection,
                                          config.consumer_client.connection};
  if (!config.propagates_login) own_ = std::make_shared<Identity>(shard, connections, config.producer, "", "");
}

Outcome<Identities::Login> Identities::password_login(std::string_view credentials) {
  const auto decoded = base64_decode(credentials);
  const std::string login(decoded ? as_text(*decoded) : "");
  const std::size_t colon = login.find(':');
  // A zero byte would separate the fields of SASL PLAIN.
  if (colon == std::string::npos || login.contains('\0') || valid_utf8_size(login) != login.size()) {
    return reject(kNotAuthenticated, "Log in with a Kafka user and its password, using basic authentication");
  }
  const std::string user(trimmed_setting(std::string_view(login).substr(0, colon)));
  const std::string password = login.substr(colon + 1);
  Identity::Connections connections;
  DOHLE_ASSIGN(connections.admin, with_login(config_.admin_client, user, password));
  DOHLE_ASSIGN(connections.producer, with_login(config_.producer_client, user, password));
  DOHLE_ASSIGN(connections.consumer, with_login(config_.consumer_client, user, password));
  return Login{std::make_shared<Identity>(shard_, std::move(connections), config_.producer, user, user),
               shard_.clock().now().ms() + kLoginLifeMs};
}

Outcome<Identities::Login> Identities::token_login(std::string_view credentials) {
  DOHLE_ASSIGN(const BearerToken token, parse_bearer_token(credentials, config_.user_claim));
  const std::int64_t life_ms = std::min(kLoginLifeMs, token.expires_ms - shard_.clock().wall_ms());
  if (life_ms <= 0) return reject(kNotAuthenticated, "The bearer token has expired");
  std::shared_ptr<BearerToken>& newest = consumer_tokens_[token.owner];
  if (newest == nullptr) newest = std::make_shared<BearerToken>(BearerToken{"", "", "", 0});
  const auto own = security::bearer_token_login([text = token.text] { return text; });
  Identity::Connections connections{
      with_sasl(config_.admin_client, own), with_sasl(config_.producer_client, own),
      with_sasl(config_.consumer_client, security::bearer_token_login([newest] { return newest->text; }))};
  return Login{std::make_shared<Identity>(shard_, std::move(connections), config_.producer, token.user, token.owner),
               shard_.clock().now().ms() + life_ms, false, token, newest};
}

Outcome<Identities::Login> Identities::create(std::string_view authorization) {
  const std::string scheme = ascii_lower(authorization.substr(0, authorization.find(' ')));
  const bool is_token = scheme == "bearer" && config_.propagates_tokens;
  if (!is_token && (scheme != "basic" || !config_.propagates_passwords)) {
    if (!config_.propagates_passwords) return reject(kNotAuthenticated, "Log in with a bearer token");
    return reject(kNotAuthenticated,
                  fmt::format("Log in with a Kafka user and its password, using basic authentication{}",
                              config_.propagates_tokens ? ", or with a bearer token" : ""));
  }
  if (open_.size() >= config_.max_users) {
    // A caller that sends a new token with each request must not lock out the others. Only `logins_` and `open_`
    // refer to an idle identity.
    auto idle = logins_ | std::views::filter([](const auto& entry) { return entry.second.identity.use_count() == 2; });
    const auto oldest = std::ranges::min_element(idle, {}, [](const auto& entry) { return entry.second.expires_ms; });
    if (oldest == idle.end()) return reject(kUnavailable, "The proxy has reached login.propagation.max.users");
    logins_.erase(oldest.base());
    close_unused();
  }
  const std::string_view credentials = trimmed_setting(authorization.substr(scheme.size()));
  return is_token ? token_login(credentials) : password_login(credentials);
}

void Identities::close_unused() {
  const std::int64_t now_ms = shard_.clock().now().ms();
  std::erase_if(logins_, [now_ms](const auto& entry) { return entry.second.expires_ms <= now_ms; });
  std::erase_if(consumer_tokens_, [](const auto& entry) { return entry.second.use_count() == 1; });
  std::erase_if(open_, [this](const std::shared_ptr<Identity>& identity) {
    if (identity.use_count() > 1) return false;
    runtime::spawn(close_identity(identity, closing_.enter()));
    return true;
  });
  shard_.executor().cancel_timer(cleanup_timer_);
  if (!open_.empty())
    cleanup_timer_ = shard_.executor().start_timer(std::chrono::seconds(1), [this] { close_unused(); });
}

Task<Outcome<std::shared_ptr<Identity>>> Identities::find(const http::Request& request) {
  if (own_ != nullptr) co_return own_;
  const std::string* header = request.find_header("Authorization");
  const std::string authorization = header == nullptr ? "" : *header;
  const auto known = logins_.find(authorization);
  if (known == logins_.end() || known->second.expires_ms <= shard_.clock().now().ms()) {
    if (is_closed_) co_return reject(kUnavailable, "The proxy is shutting down");
    close_unused();
    DOHLE_CO_ASSIGN(Login created, create(authorization));
    open_.push_back(created.identity);
    close_unused();  // starts its timer
    logins_[authorization] = std::move(created);
  }
  const Login login = logins_.at(authorization);
  // Brokers close the connections of a deleted user, so the verdict holds only while the identity is connected.
  client::Admin& admin = login.identity->admin();
  if (login.is_verified && is_connected(admin.cluster())) co_return login.identity;
  // A login that was verified gets one attempt, and is not rejected because of an outage.
  const std::vector<std::string> no_topics;
  auto check = login.is_verified ? admin.cluster().refresh_metadata(no_topics) : admin.refresh_metadata(no_topics);
  const auto checked = co_await std::move(check);
  const bool is_rejected = !checked && (!login.is_verified || checked.error().is_authentication_failure());
  if (const auto entry = logins_.find(authorization);
      entry != logins_.end() && entry->second.identity == login.identity) {
    entry->second.is_verified = true;
    if (is_rejected) logins_.erase(entry);
  }
  if (is_rejected) co_return std::unexpected(checked.error());
  if (login.token && login.token->expires_ms >= login.consumer_token->expires_ms) *login.consumer_token = *login.token;
  co_return login.identity;
}

Task<Outcome<>> Identities::check_again(const http::Request& request) {
  const auto found = co_await find(request);
  if (!found && found.error().code == kNotAuthenticated) co_return std::unexpected(found.error());
  co_return Outcome<>();
}

Task<void> Identities::close() {
  is_closed_ = true;
  shard_.executor().cancel_timer(cleanup_timer_);
  logins_.clear();
  if (own_ != nullptr) open_.push_back(own_);
  for (const auto& identity : std::exchange(open_, {})) runtime::spawn(close_identity(identity, closing_.enter()));
  co_await closing_.wait_empty();
}

}  // namespace dohle::rest
