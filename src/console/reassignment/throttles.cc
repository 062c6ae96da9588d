#include "reassignment/throttles.h"

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>

namespace dohle::console {

using client::Answer;
using runtime::Task;

Task<Answer<Throttles::Settings>> Throttles::read(client::Admin& admin, Settings wanted) {
  constexpr std::int8_t kTopicSource = 1;
  constexpr std::int8_t kBrokerSource = 2;
  protocol::DescribeConfigsRequest request;
  for (auto& [resource, values] : wanted) {
    for (auto& [key, value] : values) value.reset();
    add_resource(request, resource.first, resource.second,
                 to_vector(values, [](const auto& entry) { return Text(entry.first); }));
  }
  const auto add = [&](const auto& result, const auto& config) {
    const auto found = wanted.find({static_cast<ConfigScope>(result.resource_type), result.resource_name.str()});
    const bool is_set = config.value && (config.config_source == kTopicSource || config.config_source == kBrokerSource);
    if (is_set && found != wanted.end()) found->second[config.name.str()] = config.value->str();
  };
  DOHLE_CO_TRY(co_await for_each_config(admin, std::move(request), add));
  co_return wanted;
}

Task<Answer<>> Throttles::write(client::Admin& admin, const Settings& settings) {
  protocol::IncrementalAlterConfigsRequest request;
  for (const auto& [resource, values] : settings) {
    for (const auto& [key, value] : values) add_updates(request, resource.first, resource.second, {{key, value}});
  }
  return alter_configs(admin, std::move(request));
}

Task<Answer<>> Throttles::set(client::Admin& admin, client::Moves moves, std::int64_t bytes_per_second) {
  Settings settings;
  for (const auto& [topic, replicas] : client::throttled_replicas(moves)) {
    auto& values = settings[{ConfigScope::kTopic, topic}];
    values[std::string(client::kLeaderReplicas)] = replicas.leaders;
    values[std::string(client::kFollowerReplicas)] = replicas.followers;
  }
  for (const std::int32_t broker : client::brokers_of(moves)) {
    if (!admin.cluster().metadata().nodes.contains(broker)) continue;
    for (const std::string_view key : {client::kLeaderRate, client::kFollowerRate}) {
      settings[{ConfigScope::kBroker, std::to_string(broker)}][std::string(key)] = std::to_string(bytes_per_second);
    }
  }
  DOHLE_CO_ASSIGN(Settings current, co_await read(admin, settings));
  earlier_.merge(current);                 // keeps the values from before the first throttle
  if (owner_ == nullptr) owner_ = &admin;  // a failed write may have changed some of the resources
  DOHLE_CO_TRY(co_await write(admin, settings));
  owner_ = &admin;
  bytes_per_second_ = bytes_per_second;
  co_return Answer<>{};
}

Task<Answer<>> Throttles::restore(client::Admin& admin) {
  DOHLE_CO_ASSIGN(const auto running, co_await admin.list_reassignments());
  if (!running.empty()) co_return Answer<>{};
  const client::ClusterMetadata& metadata = admin.cluster().metadata();
  Settings reachable;
  Settings down;
  for (const auto& entry : earlier_) {
    const auto& [type, name] = entry.first;
    if (type == ConfigScope::kBroker) {
      (metadata.nodes.contains(parse_number<std::int32_t>(name).value_or(-1)) ? reachable : down).insert(entry);
    } else if (metadata.topic(name) != nullptr) {
      reachable.insert(entry);
    }
  }
  DOHLE_CO_TRY(co_await write(admin, reachable));
  earlier_ = std::move(down);
  bytes_per_second_ = 0;
  co_return Answer<>{};
}

Task<void> Throttles::restore_if_finished(client::Admin& admin) {
  if (!is_owned_by(admin) || mutex_.is_held()) co_return;
  const auto hold = co_await mutex_.lock();
  const auto restored = co_await restore(admin);
  if (!restored) log::warn("console", "Failed to remove replication throttles: {}", restored.error().message);
  if (!restored && !restored.error().is_retriable()) earlier_.clear();
  if (!earlier_.empty()) co_return;
  owner_ = nullptr;
  bytes_per_second_ = 0;
}

}  // namespace dohle::console
