#include <connect/mirror_promotion.h>

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>
#include <mirror/forwarding/batch_forwarder.h>
#include <mirror/preserving/topic_links.h>
#include <protocol/mirror_produce.h>

#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect {
namespace {

static_assert(kMaxFailOverGap <= mirror::kMaxGapBatchOffsets);

// One attempt. It fails retriably while the leader has not seen the fence, or the mirror's last batches are in flight.
runtime::Task<client::Answer<>> append_fail_over_gap(client::Admin& admin, mirror::Destination to, std::int64_t gap) {
  using protocol::ErrorCode;
  const auto ends = co_await admin.list_offsets({{to.partition, client::kLatestTimestamp}});
  DOHLE_CO_ASSIGN(const client::ListedOffset end, ends.at(to.partition));
  const client::PartitionInfo* info = admin.cluster().metadata().partition(to.partition.topic, to.partition.partition);
  if (info == nullptr || info->leader == client::kNoNode) co_return client::failure(ErrorCode::kLeaderNotAvailable);
  protocol::ProduceRequest request;
  request.acks = protocol::kMirrorAcks;
  request.timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  auto& partition = request.topic_data.emplace_back(mirror::topic_data_of(to)).partition_data.emplace_back();
  partition.index = to.partition.partition;
  partition.records = protocol::Records(runtime::Fragments{mirror::gap_batch(end.offset, end.offset + gap)});
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.cluster().send(info->leader, std::move(request)));
  const auto stored = mirror::response_for(reply.body, to);
  if (stored) co_return client::Answer<>{};
  const ErrorCode code = stored.error().code;
  const bool is_early = code == ErrorCode::kPolicyViolation || code == ErrorCode::kOffsetOutOfRange;
  co_return client::failure(is_early ? ErrorCode::kRequestTimedOut : code, stored.error().message);
}

runtime::Task<client::Answer<>> promote_link(client::Admin& admin, std::string name, std::int64_t gap) {
  DOHLE_CO_ASSIGN(const mirror::LinkedTopics links, co_await mirror::describe_links(admin, {name}));
  const client::TopicInfo* known = admin.cluster().metadata().topic(name);
  if (known == nullptr || !links.contains(name))
    co_return client::failure(protocol::ErrorCode::kUnknownTopicOrPartition);
  const client::TopicInfo topic = *known;
  std::string source = links.at(name).mirror_source;
  if (source.empty()) co_return client::Answer<>{};
  if (source.ends_with(mirror::kFailingOverSuffix)) source.resize(source.size() - mirror::kFailingOverSuffix.size());
  if (gap > 0) {
    const std::string fenced = source + std::string(mirror::kFailingOverSuffix);
    DOHLE_CO_TRY(co_await mirror::set_link(admin, name, fenced, links.at(name).promoted_from));
    for (const client::PartitionInfo& partition : topic.partitions) {
      const mirror::Destination to{{name, partition.index}, topic.id, fenced};
      const auto attempt = [&] { return append_fail_over_gap(admin, to, gap); };
      DOHLE_CO_TRY(co_await admin.cluster().retry(admin.cluster().config().default_api_timeout_ms, attempt));
    }
  }
  co_return co_await mirror::set_link(admin, name, "", source);
}

runtime::Task<client::Answer<>> check_settings(client::Admin& admin, const DeferredSettings& settings) {
  const std::vector<std::string> topics = map_keys(settings);
  std::vector<Text> keys;
  for (const auto& [topic, changes] : settings) {
    for (const auto& [key, value] : changes) {
      if (std::ranges::count(keys, key, &Text::get) == 0) keys.emplace_back(key);
    }
  }
  DOHLE_CO_ASSIGN(const auto brokers, co_await admin.brokers());
  for (const std::int32_t broker : brokers) {
    DOHLE_CO_ASSIGN(auto described,
                    co_await mirror::describe_settings(admin, mirror::ConfigResource::kTopic, topics, broker, keys));
    for (const auto& [topic, changes] : settings) {
      PropertyMap& values = described[topic].values;
      const auto is_set = [&values](const auto& change) { return values[change.first] == change.second.value_or(""); };
      if (std::ranges::all_of(changes, is_set)) continue;
      co_return client::failure(protocol::ErrorCode::kRequestTimedOut,
                                fmt::format("Broker {} still has the old settings of {}", broker, topic));
    }
  }
  co_return client::Answer<>{};
}

runtime::Task<Result<>> await_settings(client::Admin& target, DeferredSettings settings) {
  const auto seen = co_await target.cluster().retry(target.cluster().config().default_api_timeout_ms,
                                                    [&] { return check_settings(target, settings); });
  co_return mm2::result_of(seen, "confirm the promotion");
}

}  // namespace

runtime::Task<Result<>> apply_deferred_settings(client::Admin& target, DeferredSettings settings) {
  DOHLE_CO_TRY(mm2::result_of(co_await mirror::alter_settings(target, mirror::ConfigResource::kTopic, settings),
                              "change the settings of the copies"));
  co_return co_await await_settings(target, std::move(settings));
}

runtime::Task<Result<MirrorTopics>> list_mirror_topics(client::Admin& target, MirrorTopicSelection selection) {
  // No topic's name begins with one of these aliases, so none is left out as a copy that has come back.
  selection.filters.insert({{"source.cluster.alias", "<source>"},
                            {"target.cluster.alias", "<target>"},
                            {"heartbeats.replication.enabled", "false"},
                            {"migration.enabled", "true"}});
  DOHLE_CO_ASSIGN(const auto policy, mm2::ReplicationPolicy::from(Config(mm2::mirror_keys(), selection.filters)));
  DOHLE_CO_ASSIGN(auto names, co_await mm2::list_selected_topics(target, policy, "the target"));
  const auto links = co_await mirror::describe_links(target, std::move(names));
  if (!links) co_return mm2::failed_to("read the settings of the topics", links.error());
  const auto is_selected = [&selection](const std::string& link) {
    return !link.empty() && (!selection.source_cluster || link.starts_with(*selection.source_cluster + "/"));
  };
  MirrorTopics topics;
  for (const auto& [name, link] : *links) {
    if (is_selected(link.mirror_source)) topics.mirrored.push_back(name);
    if (link.mirror_source.empty() && is_selected(link.promoted_from)) topics.promoted.push_back(name);
  }
  co_return topics;
}

runtime::Task<Result<>> promote_mirror_topic(client::Admin& target, std::string topic, std::int64_t gap) {
  const auto promoted = co_await promote_link(target, topic, gap);
  co_return mm2::result_of(promoted, "promote " + topic);
}

runtime::Task<Result<>> await_promotion(client::Admin& target, const std::vector<std::string>& topics) {
  DeferredSettings unlinked;
  for (const std::string& topic : topics) unlinked[topic].emplace(protocol::kMirrorSourceConfig, std::nullopt);
  return await_settings(target, std::move(unlinked));
}

}  // namespace dohle::connect
