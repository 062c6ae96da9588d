// v3: the configs of topics, of brokers, and of all brokers.
#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <fmt/format.h>

#include "api/cluster_queries.h"
#include "api/v3_resource.h"

namespace dohle::rest {
namespace {

std::string_view config_source_name(std::int8_t source) {
  constexpr std::array<std::string_view, 7> kNames{"UNKNOWN",
                                                   "DYNAMIC_TOPIC_CONFIG",
                                                   "DYNAMIC_BROKER_CONFIG",
                                                   "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                                   "STATIC_BROKER_CONFIG",
                                                   "DEFAULT_CONFIG",
                                                   "DYNAMIC_BROKER_LOGGER_CONFIG"};
  return source > 0 && source < std::ssize(kNames) ? kNames.at(static_cast<std::size_t>(source)) : kNames.front();
}

// The resources that the path names. The empty name stands for the defaults of all brokers.
runtime::Task<Outcome<std::vector<std::string>>> config_resources(const Call& call) {
  std::vector<std::string> names;
  if (call.route.path.contains("/broker-configs")) co_return std::vector{std::string()};
  if (config_scope(call) == ConfigScope::kTopic) {
    DOHLE_CO_ASSIGN(const auto metadata, co_await describe_topics(call, kUnknownTopicOrPartition));
    for (const auto& topic : metadata->topics) {
      if (!topic.is_internal || !call.topic.empty()) names.push_back(topic.name.value_or("").str());
    }
    co_return names;
  }
  DOHLE_CO_ASSIGN(const std::vector<std::int32_t> brokers, co_await call.admin().brokers());
  for (const std::int32_t broker : brokers) {
    if (call.broker < 0 || call.broker == broker) names.push_back(std::to_string(broker));
  }
  if (names.empty()) co_return reject(kNotFound, fmt::format("There is no broker {}", call.broker));
  co_return names;
}

Json config_item(const DescribedConfig& config) {
  Json synonyms = Json::array();
  for (const auto& synonym : config.synonyms) {
    synonyms.add(Json::object({{"name", synonym.name.get()},
                               {"value", nullable_text(synonym.value)},
                               {"source", config_source_name(synonym.source)}}));
  }
  const std::string_view source = config_source_name(config.config_source);
  return Json::object({{"name", config.name.get()},
                       {"value", nullable_text(config.value)},
                       {"is_default", source == "DEFAULT_CONFIG"},
                       {"is_read_only", config.read_only},
                       {"is_sensitive", config.is_sensitive},
                       {"source", source},
                       {"synonyms", std::move(synonyms)}});
}

runtime::Task<Outcome<>> list_configs(const Call& call, ItemVisitor visit) {
  constexpr std::size_t kNamesPerRequest = 200;  // so that other requests are served in between
  DOHLE_CO_ASSIGN(const std::vector<std::string> names, co_await config_resources(call));
  const auto add = [&](std::string_view resource, const DescribedConfig& config) {
    Json::Member owner{"topic_name", resource};
    if (config_scope(call) == ConfigScope::kBroker) {
      const auto broker = parse_number<std::int32_t>(resource);
      owner = broker ? Json::Member{"broker_id", *broker} : Json::Member{"config_type", "BROKER"};
    }
    Json item = config_item(config);
    item.add(std::move(owner.name), std::move(owner.value));
    visit(item);
  };
  for (std::size_t first = 0; first < names.size(); first += kNamesPerRequest) {
    const auto some = std::span(names).subspan(first, std::min(kNamesPerRequest, names.size() - first));
    DOHLE_CO_TRY(co_await visit_configs(call, to_vector(some), add));
  }
  co_return Outcome<>();
}

// One config with PUT or DELETE, or several with POST.
Handled alter_configs(Call& call) {
  DOHLE_CO_ASSIGN(const std::vector<std::string> names, co_await config_resources(call));
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = call.body.member("validate_only").as_bool();
  add_updates(request, config_scope(call), names.front(), config_changes(call));
  const auto altered = co_await client::alter_configs(call.admin(), std::move(request));
  if (altered) co_return Payload();
  ApiError error(altered.error());
  // Kafka has one error code for an invalid value and an unknown name.
  if (!call.topic.empty() && error.code == kRejectedByKafka) {
    std::vector<protocol::ConfigUpdate> unknown = config_changes(call);
    const auto remove = [&unknown](std::string_view /*topic*/, const DescribedConfig& config) {
      std::erase_if(unknown, [&config](const auto& change) { return change.key == config.name.get(); });
    };
    const Outcome<> listed = co_await visit_configs(call, names, remove);
    if (listed && !unknown.empty()) error.code = kNotFound;
  }
  co_return std::unexpected(std::move(error));
}

void add_config_routes(RouteTable& routes, const std::string& path, const Resource& resource,
                       const std::string& family) {
  const std::string one = path + "/{name}";
  routes.insert(
      routes.end(),
      {list_route(path, family + ".list", "List configs", resource),
       item_route(one, family + ".get", "Get a config", resource),
       change_route("PUT", one, family + ".update", "Set a config", alter_configs, 204, R"({"value?": "scalar"})"),
       change_route("DELETE", one, family + ".delete", "Reset a config to its default", alter_configs, 204),
       change_route("POST", path + ":alter", family + ".alter", "Set or reset several configs", alter_configs, 204,
                    R"({"data": [{"name": "string", "value?": "scalar", "operation?": "SET|DELETE"}],
                   "validate_only?": "boolean"})")});
}

}  // namespace

RouteTable v3_config_routes() {
  const std::string members = R"("name": "string", "value?": "string", "is_default": "boolean",
      "is_read_only": "boolean", "is_sensitive": "boolean", "source": "string",
      "synonyms": [{"name": "string", "value?": "string", "source": "string"}], )";
  static const Resource topic{"KafkaTopicConfig", list_configs, "/topics/{topic_name}/configs/{name}",
                              "/topic={topic_name}/config={name}", members + R"("topic_name": "string")"};
  static const Resource broker{"KafkaBrokerConfig", list_configs, "/brokers/{broker_id}/configs/{name}",
                               "/broker={broker_id}/config={name}", members + R"("broker_id": "int32")"};
  static const Resource cluster{"KafkaClusterConfig", list_configs, "/broker-configs/{name}", "/broker-config={name}",
                                members + R"("config_type": "string")"};
  RouteTable routes{
      list_route("/topics/-/configs", "api.v3.topic-configs.list", "List all topics' configs", topic),
      list_route("/brokers/-/configs", "api.v3.brokers-configs.list", "List all brokers' configs", broker)};
  add_config_routes(routes, "/topics/{topic}/configs", topic, "api.v3.topic-configs");
  add_config_routes(routes, "/brokers/{broker}/configs", broker, "api.v3.broker-configs");
  add_config_routes(routes, "/broker-configs", cluster, "api.v3.cluster-configs");
  return routes;
}

}  // namespace dohle::rest
