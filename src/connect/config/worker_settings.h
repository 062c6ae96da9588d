// The settings of a worker, by Kafka's names.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <connect/config.h>
#include <http/server.h>
#include <http/url.h>

namespace dohle::connect {

// Those that have to be right for a start.
[[nodiscard]] ConfigKeys worker_keys(bool is_distributed);
// task.shutdown.graceful.timeout.ms
[[nodiscard]] std::chrono::milliseconds task_shutdown_timeout(const PropertyMap& worker);
// Settings that the topic for `what` is made with: "config", "offset" or "status".
[[nodiscard]] PropertyMap settings_of_topic(const PropertyMap& worker, const std::string& what);
// The names of the worker's internal topics. They hold the secrets of connectors, so topics.regex never selects them.
[[nodiscard]] std::vector<std::string> worker_topics(const PropertyMap& worker);
// Those that do nothing here.
[[nodiscard]] std::vector<std::string> worker_settings_without_effect(const PropertyMap& settings);

// KIP-618: a source task writes its records and its offsets in one transaction.
[[nodiscard]] bool has_exactly_once_sources(const PropertyMap& worker);
// The same on every worker of the group, Kafka's included, so that a task fences its predecessor.
[[nodiscard]] std::string transactional_id(const PropertyMap& worker, const std::string& connector, std::int32_t task);

struct RestListeners {
  std::vector<http::Url> urls;
  std::string advertised;      // host:port
  bool is_local_only = false;  // nobody has said otherwise
  bool needs_login = false;    // only rest.advertised.host.name opens it to other machines
  http::ServerOptions options = {};
};
// listeners, rest.advertised.host.name and rest.advertised.port. `host` is this machine's name.
[[nodiscard]] Result<RestListeners> rest_listeners(const PropertyMap& worker, const std::string& host);

}  // namespace dohle::connect
