#include <replication/throttled_replicas.h>

#include <algorithm>
#include <string>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/trim.h>

namespace dohle::replication {

using metadata::ConfigMap;
using metadata::ConfigResourceType;

bool ThrottledReplicas::contains(const ByTopic& topics, const TopicIdPartition& id) {
  const Partitions* found = topics.find(id.topic);
  return found != nullptr && (found->all || std::ranges::find(found->some, id.partition) != found->some.end());
}

// "*", or "partition:broker,...". The controller has checked it.
void ThrottledReplicas::set(ByTopic& topics, const TopicId& topic, std::string_view value) const {
  topics.erase(topic);
  Partitions out;
  while (!value.empty()) {
    const auto comma = std::min(value.find(','), value.size());
    const std::string_view one = trimmed(value.substr(0, comma), " \t");
    value.remove_prefix(std::min(comma + 1, value.size()));
    out.all = out.all || one == "*";
    const auto colon = std::min(one.find(':'), one.size());
    const auto partition = parse_number<std::int32_t>(one.substr(0, colon));
    const auto broker = parse_number<std::int32_t>(one.substr(std::min(colon + 1, one.size())));
    if (partition && broker == self_.value()) out.some.push_back(*partition);
  }
  if (out.all || !out.some.empty()) topics.try_emplace(topic, std::move(out));
}

void ThrottledReplicas::on_metadata_update(const metadata::MetadataUpdate& update) {
  for (const auto& resource : update.changes->configs) {
    if (resource.type != ConfigResourceType::kTopic) continue;
    const auto* topic = update.image->topics().find(resource.name);
    if (topic == nullptr) continue;
    const ConfigMap& configs = update.image->configs().of(resource);
    set(as_leader_, topic->id, find_or(configs, "leader.replication.throttled.replicas"));
    set(as_follower_, topic->id, find_or(configs, "follower.replication.throttled.replicas"));
  }
  for (const auto& [topic, partitions] : update.changes->topics) {
    if (update.image->topics().find(topic) != nullptr) continue;
    as_leader_.erase(topic);
    as_follower_.erase(topic);
  }
}

void set_replication_rates(const metadata::MetadataImage& image, BrokerId self, ReplicationQuotas& quotas,
                           runtime::MonotonicTime now) {
  const ConfigMap& own = image.configs().of(ConfigResourceType::kBroker, std::to_string(self.value()));
  const ConfigMap& everybody = image.configs().of(ConfigResourceType::kBroker, "");
  const auto apply = [&](ReplicationQuota& quota, std::string_view name) {
    const auto value = parse_number<std::int64_t>(find_or(own.contains(name) ? own : everybody, name));
    quota.set_rate(value.value_or(ReplicationQuota::kUnlimited), now);
    quota.discard_credit(now);
  };
  apply(quotas.leader, "leader.replication.throttled.rate");
  apply(quotas.follower, "follower.replication.throttled.rate");
  apply(quotas.directories, "replica.alter.log.dirs.io.max.bytes.per.second");
}

}  // namespace dohle::replication
