// The settings of the REST proxy, by Confluent's names where it has them. docs/REST-PROXY.md describes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <client/client_config.h>
#include <client/consumer_config.h>
#include <client/producer_config.h>
#include <http/server.h>
#include <http/url.h>
#include <serde/subject_name.h>

namespace dohle::rest {

// Which routes are served, and how often.
struct AccessConfig {
  bool serves_v2 = true;
  bool serves_v3 = true;
  std::vector<std::string> allowlist;
  std::vector<std::string> blocklist;
  bool limits_requests = false;
  std::int32_t permits_per_second = 50;
  std::int32_t v3_permits_per_second = 50;
  std::int32_t default_cost = 1;
  std::map<std::string, std::int32_t, std::less<>> costs;  // by route name
  bool limits_v3_produce = false;
  std::int64_t v3_records_per_second = 10'000;
  std::int64_t v3_bytes_per_second = 10'000'000;
};

// The settings of one kind of Kafka client: client.*, overridden by those with its own prefix.
struct ClientSettings {
  PropertyMap properties;
  client::ClientConfig connection;
};

struct ProxyConfig {
  PropertyMap settings;  // all of them
  std::vector<http::Url> listeners;
  std::vector<http::Url> advertised_listeners;
  std::string host_name;
  std::string id;
  http::ServerOptions http;
  AccessConfig access;
  std::vector<http::Url> peers;
  bool propagates_login = false;
  bool propagates_passwords = false;
  bool propagates_tokens = false;
  std::string user_claim;  // empty if it is not known
  std::size_t max_users = 1000;

  ClientSettings admin_client;
  ClientSettings producer_client;
  ClientSettings consumer_client;
  client::ProducerConfig producer;
  client::ConsumerConfig consumer;  // without a group id

  std::string registry_url = "http://localhost:8081";
  std::string registry_login;
  bool registers_schemas = true;
  serde::SubjectNameStrategy key_strategy = serde::SubjectNameStrategy::kTopicName;
  serde::SubjectNameStrategy value_strategy = serde::SubjectNameStrategy::kTopicName;

  bool has_extra_fields = true;  // in v2 responses: those that Confluent's lack
  bool compresses_responses = true;
  std::size_t max_batch_entries = 10;
  std::size_t max_v3_record_bytes = 0;  // of its JSON
  std::int64_t max_stream_duration_ms = 86'400'000;
  std::int64_t poll_timeout_ms = 1000;
  std::int64_t poll_min_bytes = -1;
  std::int64_t poll_max_bytes = 64 << 20;
  std::int64_t instance_timeout_ms = 300'000;
  std::size_t max_instances = 2000;
  std::size_t memory_limit_bytes = 128U << 20U;

  std::vector<std::string> warnings;  // about settings that have no effect

  // Of the JSON of a key or value, which is larger than its bytes.
  [[nodiscard]] std::size_t max_field_bytes() const { return 2 * producer.max_request_size; }

  // A poll ends with the record that brings its JSON to this size.
  [[nodiscard]] std::size_t max_response_bytes() const { return memory_limit_bytes / 64; }

  // Blocks while it reads the files of the clients' TLS and SASL settings. kInvalidConfig names the setting.
  [[nodiscard]] static Result<ProxyConfig> from(const PropertyMap& settings);
};

}  // namespace dohle::rest
