#include <mirror/describing/cluster_admin.h>

#include <algorithm>

#include <base/ascii.h>
#include <base/collections.h>
#include <client/admin_results.h>
#include <client/share_admin.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_acls_request.h>
#include <protocol/messages/describe_acls_request.h>
#include <protocol/messages/describe_client_quotas_request.h>
#include <protocol/messages/describe_user_scram_credentials_request.h>

namespace dohle::mirror {
namespace {

using client::Answer;
using client::check_items;
using client::outcome_of;
using protocol::ErrorCode;
using runtime::Task;

// A controller rejects a request with more than 10,000.
constexpr std::size_t kMaxAclsPerRequest = 5'000;

SettingOrigin origin_of(std::int8_t config_source) {
  constexpr std::int8_t kTopic = 1;
  constexpr std::int8_t kFile = 4;
  constexpr std::int8_t kDefault = 5;
  constexpr std::int8_t kGroup = 8;
  if (config_source == kTopic || config_source == kGroup) return SettingOrigin::kOwn;
  if (config_source == kFile) return SettingOrigin::kFile;
  return config_source == kDefault ? SettingOrigin::kDefault : SettingOrigin::kCluster;
}

EffectiveSettings settings_in(const auto& configs, bool keeps_all = false) {
  EffectiveSettings settings;
  for (const auto& config : configs) {
    if (config.value ? config.read_only && !keeps_all : !(keeps_all && config.is_sensitive)) continue;
    settings.values[config.name.str()] = config.value ? config.value->str() : std::string(kHiddenValue);
    settings.origins[config.name.str()] = origin_of(config.config_source);
  }
  return settings;
}

}  // namespace

Task<Answer<SettingsByName>> describe_settings(client::Admin& admin, ConfigResource resource,
                                               std::vector<std::string> names, std::optional<std::int32_t> broker,
                                               std::vector<Text> keys) {
  constexpr std::int32_t kMinSegmentBytes = 1 << 20;
  DOHLE_CO_ASSIGN(SettingsByName described,
                  co_await describe_exact_settings(admin, resource, std::move(names), broker, std::move(keys)));
  for (auto& [name, settings] : described) {
    const auto size = settings.values.find("segment.bytes");
    if (size != settings.values.end() &&
        dohle::parse_number<std::int32_t>(size->second).value_or(kMinSegmentBytes) < kMinSegmentBytes) {
      size->second = std::to_string(kMinSegmentBytes);
    }
  }
  co_return described;
}

Task<Answer<SettingsByName>> describe_exact_settings(client::Admin& admin, ConfigResource resource,
                                                     std::vector<std::string> names, std::optional<std::int32_t> broker,
                                                     std::vector<Text> keys) {
  SettingsByName described;
  if (names.empty()) co_return described;
  protocol::DescribeConfigsRequest request;
  for (const std::string& name : names) add_resource(request, resource, name, keys);
  DOHLE_CO_ASSIGN(const auto reply, co_await (broker ? admin.call_node(*broker, request) : admin.call(request)));
  const ErrorCode absent =
      resource == ConfigResource::kTopic ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kInvalidRequest;
  for (const auto& result : reply->results) {
    if (result.error_code == protocol::number(absent) && resource != ConfigResource::kBroker) continue;
    const std::string name = result.resource_name.str();
    if (const Answer<> outcome = outcome_of(result); !outcome)
      co_return client::failure(outcome.error().code, outcome.error().message + " (" + name + ")");
    described[name] = settings_in(result.configs, resource == ConfigResource::kBroker || !keys.empty());
  }
  co_return described;
}

Task<Answer<>> alter_settings(client::Admin& admin, ConfigResource resource,
                              std::map<std::string, SettingChanges> changes) {
  protocol::IncrementalAlterConfigsRequest request;
  for (const auto& [name, settings] : changes) {
    for (const auto& [key, value] : settings) add_updates(request, resource, name, {{key, value}});
  }
  if (request.resources.empty()) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  co_return check_items(reply->responses);
}

Task<Answer<CreatedTopic>> create_topic(client::Admin& admin, NewTopic topic, bool validate_only) {
  protocol::CreateTopicsRequest request;
  request.validate_only = validate_only;
  auto& asked = request.topics.emplace_back();
  asked.name = topic.name;
  asked.num_partitions = std::min(topic.partitions, kMaxPartitionsPerRequest);
  asked.replication_factor = static_cast<std::int16_t>(topic.replicas);
  for (const auto& [key, value] : topic.settings) asked.configs.push_back({key, value});
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  DOHLE_CO_TRY(check_items(reply->topics));
  if (reply->topics.empty() || !reply->topics.front().configs) co_return CreatedTopic{};
  co_return CreatedTopic{reply->topics.front().replication_factor, settings_in(*reply->topics.front().configs)};
}

Task<Answer<>> add_partitions(client::Admin& admin, std::string topic, std::int64_t present, std::int64_t wanted) {
  while (present < wanted) {
    present = std::min(present + kMaxPartitionsPerRequest, wanted);
    protocol::CreatePartitionsRequest request;
    request.timeout_ms = 10'000;
    request.topics.push_back({topic, static_cast<std::int32_t>(present), std::nullopt});
    DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
    // Another client, or an attempt whose response was lost, may have added them.
    Answer<> added = check_items(reply->results);
    if (!added && added.error().code != ErrorCode::kInvalidPartitions) co_return added;
  }
  co_return Answer<>{};
}

Task<Answer<ReplicationFactors>> describe_replication_factors(client::Admin& admin, std::vector<std::string> topics) {
  ReplicationFactors factors;
  bool has_several = false;
  const auto count = [&](const std::string& topic, std::size_t replicas) {
    factors[topic] = std::min(find_or(factors, topic, INT32_MAX), static_cast<std::int32_t>(replicas));
    has_several |= replicas > 1;
  };
  const auto count_listed = [&] {
    for (const std::string& name : topics) {
      const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
      if (topic == nullptr) continue;
      for (const client::PartitionInfo& partition : topic->partitions) count(name, partition.replicas.size());
    }
  };
  count_listed();
  if (has_several) {
    DOHLE_CO_ASSIGN(const auto moves, co_await admin.list_reassignments());
    for (const auto& [key, move] : moves) {
      const std::size_t moving = std::min(std::max(move.adding.size(), move.removing.size()), move.replicas.size());
      if (factors.contains(key.topic)) count(key.topic, move.replicas.size() - moving);
    }
    // A move may have ended after the first metadata.
    DOHLE_CO_TRY(co_await admin.refresh_metadata(topics));
    count_listed();
  }
  co_return factors;
}

Task<std::map<TopicPartition, std::int64_t>> describe_partition_sizes(client::Admin& admin) {
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  std::map<TopicPartition, std::int64_t> sizes;
  auto brokers = (co_await admin.brokers()).value_or(std::vector<std::int32_t>{});
  for (const auto answers = co_await admin.describe_log_dirs(std::move(brokers), request);
       const auto& [broker, reply] : answers) {
    if (!reply) continue;
    for (const auto& directory : reply->body.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          const auto* info = admin.cluster().metadata().partition(topic.name.get(), partition.partition_index);
          if (info != nullptr && info->leader == broker && !partition.is_future_key)
            sizes[{topic.name.str(), partition.partition_index}] = partition.partition_size;
        }
      }
    }
  }
  co_return sizes;
}

Task<GroupList> list_groups(client::Admin& admin) {
  GroupList list;
  for (const auto answers = co_await admin.list_groups({}); const auto& [broker, reply] : answers) {
    if (!reply || reply->body.error_code != 0) {
      list.errors[broker] = reply ? client::failure(reply->body.error_code).error() : reply.error();
      continue;
    }
    for (const auto& group : reply->body.groups) {
      const std::string_view state = group.group_state.get();
      list.groups[group.group_id.str()] = {group.group_type.get() == "share", state != "Empty" && state != "Dead"};
    }
  }
  co_return list;
}

Task<ListedGroupOffsets> list_group_offsets(client::Admin& admin, std::string group, bool is_share_group,
                                            bool require_stable) {
  if (!is_share_group) co_return co_await admin.list_group_offsets(std::move(group), std::nullopt, require_stable);
  client::PerPartition<client::CommittedOffset> offsets;
  const auto listed = co_await client::list_share_group_offsets(admin, std::move(group));
  if (!listed && listed.error().code == ErrorCode::kGroupIdNotFound) co_return offsets;
  DOHLE_CO_TRY(listed);
  for (const auto& [partition, share] : *listed) {
    if (share) offsets[partition]->offset = share->start_offset;
    if (!share) offsets[partition] = std::unexpected(share.error());
  }
  co_return offsets;
}

Answer<client::Offsets> offsets_in(const ListedGroupOffsets& listed) {
  if (!listed) return std::unexpected(listed.error());
  client::Offsets offsets;
  for (const auto& [partition, committed] : *listed) {
    DOHLE_TRY(committed);
    if (committed->offset >= 0) offsets[partition] = *committed;
  }
  return offsets;
}

Task<Answer<>> alter_group_offsets(client::Admin& admin, std::string group, bool is_share_group,
                                   client::Offsets offsets) {
  std::map<TopicPartition, std::int64_t> starts;
  for (const auto& [partition, start] : offsets) starts[partition] = start.offset;
  auto alteration = is_share_group ? client::alter_share_group_offsets(admin, group, std::move(starts))
                                   : admin.alter_group_offsets(group, std::move(offsets));
  DOHLE_CO_ASSIGN(const auto outcomes, co_await std::move(alteration));
  for (const auto& [partition, outcome] : outcomes) DOHLE_CO_TRY(outcome);
  co_return Answer<>{};
}

Task<Answer<std::set<security::Acl>>> list_acls(client::Admin& admin) {
  constexpr std::int8_t kAny = 1;
  const protocol::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(request));
  DOHLE_CO_TRY(outcome_of(reply.body));
  std::set<security::Acl> acls;
  for (const auto& resource : reply->resources) {
    for (const auto& acl : resource.acls) {
      acls.insert({static_cast<security::AclResource>(resource.resource_type), resource.resource_name.str(),
                   static_cast<security::AclPattern>(resource.pattern_type), acl.principal.str(), acl.host.str(),
                   static_cast<security::AclOperation>(acl.operation),
                   static_cast<security::AclPermission>(acl.permission_type)});
    }
  }
  co_return acls;
}

Task<Answer<>> create_acls(client::Admin& admin, std::set<security::Acl> acls) {
  protocol::CreateAclsRequest request;
  for (std::size_t left = acls.size(); const security::Acl& acl : acls) {
    request.creations.push_back({std::to_underlying(acl.resource), acl.name, std::to_underlying(acl.pattern),
                                 acl.principal, acl.host, std::to_underlying(acl.operation),
                                 std::to_underlying(acl.permission)});
    if (--left % kMaxAclsPerRequest != 0) continue;
    DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::exchange(request, {})));
    DOHLE_CO_TRY(check_items(reply->results));
  }
  co_return Answer<>{};
}

Task<Answer<>> delete_acls(client::Admin& admin, std::set<security::Acl> acls) {
  protocol::DeleteAclsRequest request;
  for (std::size_t left = acls.size(); const security::Acl& acl : acls) {
    request.filters.push_back({std::to_underlying(acl.resource), acl.name, std::to_underlying(acl.pattern),
                               acl.principal, acl.host, std::to_underlying(acl.operation),
                               std::to_underlying(acl.permission)});
    if (--left % kMaxAclsPerRequest != 0) continue;
    DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::exchange(request, {})));
    DOHLE_CO_TRY(check_items(reply->filter_results));
    for (const auto& result : reply->filter_results) DOHLE_CO_TRY(check_items(result.matching_acls));
  }
  co_return Answer<>{};
}

Task<Answer<Quotas>> list_quotas(client::Admin& admin) {
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(protocol::DescribeClientQuotasRequest{}));
  DOHLE_CO_TRY(outcome_of(reply.body));
  Quotas quotas;
  if (!reply->entries) co_return quotas;
  for (const auto& entry : *reply->entries) {
    QuotaEntity entity;
    for (const auto& part : entry.entity)
      entity[part.entity_type.str()] = part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
    for (const auto& quota : entry.values) quotas[{entity, quota.key.str()}] = quota.value;
  }
  co_return quotas;
}

Task<Answer<>> set_quotas(client::Admin& admin, Quotas quotas) {
  if (quotas.empty()) co_return Answer<>{};
  protocol::AlterClientQuotasRequest request;
  for (const QuotaEntity* previous = nullptr; const auto& [key, value] : quotas) {
    if (previous == nullptr || *previous != key.first) {
      auto& entry = request.entries.emplace_back();
      for (const auto& [type, name] : key.first)
        entry.entity.push_back({Text(type), name ? std::optional(Text(*name)) : std::nullopt});
    }
    request.entries.back().ops.push_back({Text(key.second), value, false});
    previous = &key.first;
  }
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  co_return check_items(reply->entries);
}

Task<Answer<ScramUsers>> list_scram_users(client::Admin& admin) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.reset();
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  DOHLE_CO_TRY(outcome_of(reply.body));
  ScramUsers users;
  for (const auto& result : reply->results) {
    for (const auto& info : result.credential_infos)
      users.emplace(result.user.str(), info.mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512");
  }
  co_return users;
}

}  // namespace dohle::mirror
