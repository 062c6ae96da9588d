#include <metadata/delta.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <base/collections.h>
#include <image/partition_records.h>
#include <image/record_builders.h>
#include <image/security_records.h>
#include <metadata/early_ack_field.h>
#include <metadata/features.h>
#include <protocol/metadata_record.h>

namespace dohle::metadata {
namespace {

std::vector<Uuid> sorted(std::vector<Uuid> ids) {
  std::ranges::sort(ids);
  return ids;
}

template <typename Features>
std::map<std::string, VersionRange, std::less<>> ranges_of(const Features& features) {
  std::map<std::string, VersionRange, std::less<>> out;
  for (const auto& f : features) out[f.name.str()] = {f.min_supported_version, f.max_supported_version};
  return out;
}

template <typename... Args>
std::unexpected<Error> misfit(fmt::format_string<Args...> format, Args&&... args) {
  return fail(Errc::kCorrupt, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace

MetadataDelta::MetadataDelta(ImageRef base) : base_(std::move(base)), image_(*base_) {}

ClusterImage& MetadataDelta::cluster() {
  if (!cluster_) {
    cluster_ = std::make_shared<ClusterImage>(*image_.cluster_);
    image_.cluster_ = cluster_;
  }
  return *cluster_;
}

TopicImage* MetadataDelta::touch_topic(const TopicId& id) {
  if (const auto at = touched_.find(id); at != touched_.end()) return at->second.get();
  const TopicImage* known = image_.topics_.find(id);
  if (known == nullptr) return nullptr;
  return touched_.emplace(id, std::make_shared<TopicImage>(*known)).first->second.get();
}

void MetadataDelta::put_partition(TopicImage& topic, std::int32_t id, PartitionRegistration partition) {
  const bool is_first_change = changes_.topics[topic.id].insert(id).second;
  if (const PartitionRegistration* replaced = is_first_change ? nullptr : topic.find(id)) {
    changes_.superseded[{topic.id, id}].push_back(std::make_shared<const PartitionRegistration>(*replaced));
  }
  topic.partitions.set(id, std::make_shared<const PartitionRegistration>(std::move(partition)));
}

void MetadataDelta::clear_elr(TopicImage& topic) {
  const auto partitions = topic.partitions;  // a cheap copy: the loop changes the original
  for (auto [id, partition] : partitions) {
    if (partition->elr.empty() && partition->last_known_elr.empty()) continue;
    PartitionRegistration next = *partition;
    next.elr.clear();
    next.last_known_elr.clear();
    ++next.partition_epoch;
    put_partition(topic, id, std::move(next));
  }
}

ImageRef MetadataDelta::apply(const Provenance& provenance) {
  for (auto& [id, topic] : touched_) image_.topics_.put(std::move(topic));
  touched_.clear();
  cluster_.reset();
  image_.provenance_ = provenance;
  return std::make_shared<const MetadataImage>(image_);
}

// One overload per record type.
struct MetadataDelta::Replay {
  MetadataDelta& delta;
  std::int16_t type;

  MetadataImage& image() const { return delta.image_; }
  MetadataChanges& changes() const { return delta.changes_; }
  SecurityImage& edit_security() const {
    changes().security = true;
    return image().security_;
  }

  Result<> on(const protocol::FeatureLevelRecord& record) const {
    const std::string name = record.name.str();
    // Written by mistake by some versions of Kafka; kraft.version lives in raft's own control records.
    if (name == kKRaftVersionFeature) return {};
    auto next = std::make_shared<FeaturesImage>(*image().features_);
    if (record.feature_level == 0) {
      next->finalized.erase(name);
    } else {
      const auto range = supported_range(name);
      if (!range || record.feature_level < range->min || record.feature_level > kNewestLevelOf(name, *range)) {
        return fail(Errc::kUnsupported,
                    fmt::format("The metadata log needs feature {} at level {}, which this program does not support.",
                                name, record.feature_level));
      }
      next->finalized[name] = record.feature_level;
    }
    image().features_ = std::move(next);
    changes().features = true;
    return {};
  }
  static std::int16_t kNewestLevelOf(std::string_view name, const SupportedRange& range) {
    return name == kMetadataVersionFeature ? kNewestMetadataVersion.level() : range.max;
  }

  Result<> on(const protocol::RegisterBrokerRecord& record) const {
    BrokerRegistration broker;
    broker.id = record.broker_id;
    broker.epoch = record.broker_epoch;
    broker.incarnation_id = record.incarnation_id;
    broker.endpoints = endpoints_of(record.end_points);
    broker.features = ranges_of(record.features);
    if (record.rack) broker.rack = record.rack->str();
    broker.fenced = record.fenced;
    broker.in_controlled_shutdown = record.in_controlled_shutdown;
    broker.is_migrating_zk_broker = record.is_migrating_zk_broker;
    broker.directories = sorted(record.log_dirs);
    if (record.cordoned_log_dirs) broker.cordoned_directories = sorted(*record.cordoned_log_dirs);
    if (auto topics = read_early_ack_topics(record.unknown_tags)) broker.early_ack_topics = std::move(*topics);
    delta.cluster().brokers[broker.id] = std::make_shared<const BrokerRegistration>(std::move(broker));
    changes().brokers.insert(record.broker_id);
    return {};
  }

  // Replaces the registration that a record names with a copy that may be changed.
  Result<BrokerRegistration*> edit_broker(std::int32_t id, std::int64_t epoch) const {
    const BrokerRegistration* known = image().cluster().broker(id);
    if (known == nullptr) return misfit("Record type {} names broker {}, which is not registered.", type, id);
    if (known->epoch != epoch) {
      return misfit("Record type {} names broker {} at epoch {}, but its epoch is {}.", type, id, epoch,
                    known->epoch);
    }
    const auto copy = std::make_shared<BrokerRegistration>(*known);
    delta.cluster().brokers[id] = copy;
    changes().brokers.insert(id);
    return copy.get();
  }

  Result<> on(const protocol::UnregisterBrokerRecord& record) const {
    DOHLE_TRY(edit_broker(record.broker_id, record.broker_epoch));
    delta.cluster().brokers.erase(record.broker_id);
    return {};
  }
  Result<> on(const protocol::FenceBrokerRecord& record) const {
    DOHLE_ASSIGN(auto broker, edit_broker(record.id, record.epoch));
    broker->fenced = true;
    return {};
  }
  Result<> on(const protocol::UnfenceBrokerRecord& record) const {
    DOHLE_ASSIGN(auto broker, edit_broker(record.id, record.epoch));
    broker->fenced = false;
    return {};
  }
  Result<> on(const protocol::BrokerRegistrationChangeRecord& record) const {
    DOHLE_ASSIGN(auto broker, edit_broker(record.broker_id, record.broker_epoch));
    if (record.fenced < -1 || record.fenced > 1 || record.in_controlled_shutdown < 0 ||
        record.in_controlled_shutdown > 1) {
      return misfit("A change of broker {} has an unknown fencing ({}) or shutdown ({}) value.", record.broker_id,
                    record.fenced, record.in_controlled_shutdown);
    }
    if (record.fenced != 0) broker->fenced = record.fenced > 0;
    if (record.in_controlled_shutdown != 0) broker->in_controlled_shutdown = true;
    if (!record.log_dirs.empty()) broker->directories = sorted(record.log_dirs);
    if (record.cordoned_log_dirs) broker->cordoned_directories = sorted(*record.cordoned_log_dirs);
    if (auto topics = read_early_ack_topics(record.unknown_tags)) broker->early_ack_topics = std::move(*topics);
    return {};
  }
  Result<> on(const protocol::RegisterControllerRecord& record) const {
    ControllerRegistration controller;
    controller.id = record.controller_id;
    controller.incarnation_id = record.incarnation_id;
    controller.zk_migration_ready = record.zk_migration_ready;
    controller.endpoints = endpoints_of(record.end_points);
    controller.features = ranges_of(record.features);
    delta.cluster().controllers[controller.id] = std::make_shared<const ControllerRegistration>(std::move(controller));
    changes().controllers = true;
    return {};
  }
  Result<> on(const protocol::UnregisterControllerRecord& record) const {
    if (delta.cluster().controllers.erase(record.controller_id) == 0) {
      return misfit("Controller {} is to be unregistered, but is not registered.", record.controller_id);
    }
    changes().controllers = true;
    return {};
  }

  Result<> on(const protocol::TopicRecord& record) const {
    const TopicId id{record.topic_id};
    if (const TopicImage* known = image().topics_.find(record.name.get()); known != nullptr) {
      return misfit("Topic {} is created twice, as {} and {}.", record.name.get(), known->id.uuid.to_string(),
                    record.topic_id.to_string());
    }
    if (image().topics_.find(id) != nullptr)
      return misfit("Topic id {} is created twice.", record.topic_id.to_string());
    changes().topics.try_emplace(id);
    image().topics_.put(std::make_shared<const TopicImage>(TopicImage{.name = record.name.str(), .id = id}));
    return {};
  }
  Result<> on(const protocol::RemoveTopicRecord& record) const {
    const TopicId id{record.topic_id};
    const TopicImage* topic = delta.touch_topic(id);
    if (topic == nullptr) return misfit("Topic id {} is to be removed, but does not exist.", id.uuid.to_string());
    const ConfigResource resource{ConfigResourceType::kTopic, topic->name};
    if (image().configs_.all().contains(resource)) {
      image().configs_.put(resource, {});
      changes().configs.insert(resource);
    }
    if (delta.base_->topics().find(id) == nullptr) {
      changes().topics.erase(id);
    } else {
      auto& partitions = changes().topics[id];
      for (auto [partition, registration] : topic->partitions) partitions.insert(partition);
    }
    delta.touched_.erase(id);
    image().topics_.remove(id);
    return {};
  }
  Result<> on(const protocol::PartitionRecord& record) const {
    TopicImage* topic = delta.touch_topic(TopicId{record.topic_id});
    if (topic == nullptr) return misfit("A partition is added to unknown topic id {}.", record.topic_id.to_string());
    DOHLE_ASSIGN(PartitionRegistration partition, partition_from_record(record));
    delta.put_partition(*topic, record.partition_id, std::move(partition));
    return {};
  }
  Result<> on(const protocol::PartitionChangeRecord& record) const {
    TopicImage* topic = delta.touch_topic(TopicId{record.topic_id});
    if (topic == nullptr) return misfit("A partition of unknown topic id {} is changed.", record.topic_id.to_string());
    const PartitionRegistration* known = topic->find(record.partition_id);
    if (known == nullptr) return misfit("Unknown partition {}-{} is changed.", topic->name, record.partition_id);
    DOHLE_ASSIGN(PartitionRegistration partition, merge_partition(*known, record));
    delta.put_partition(*topic, record.partition_id, std::move(partition));
    return {};
  }
  Result<> on(const protocol::ClearElrRecord& record) const {
    if (!record.topic_name.empty()) {
      const TopicImage* topic = image().topics_.find(record.topic_name.get());
      if (topic == nullptr) return misfit("The ELR of unknown topic {} is cleared.", record.topic_name.get());
      delta.clear_elr(*delta.touch_topic(topic->id));
      return {};
    }
    const auto topics = image().topics_.by_id();
    for (auto [id, topic] : topics) delta.clear_elr(*delta.touch_topic(id));
    return {};
  }

  Result<> on(const protocol::ConfigRecord& record) const {
    ConfigResource resource{static_cast<ConfigResourceType>(record.resource_type), record.resource_name.str()};
    ConfigMap values = image().configs_.of(resource);
    if (record.value) {
      values[record.name.str()] = record.value->str();
    } else {
      values.erase(record.name.str());
    }
    image().configs_.put(resource, std::move(values));
    changes().configs.insert(std::move(resource));
    return {};
  }
  Result<> on(const protocol::ProducerIdsRecord& record) const {
    if (record.next_producer_id < 0 || record.next_producer_id <= image().producer_ids_.next_producer_id) {
      return misfit("The next producer id goes from {} to {}.", image().producer_ids_.next_producer_id,
                    record.next_producer_id);
    }
    image().producer_ids_.next_producer_id = record.next_producer_id;
    changes().producer_ids = true;
    return {};
  }

  Result<> on(const protocol::ClientQuotaRecord& record) const {
    QuotaKey key;
    for (const auto& part : record.entity) {
      key.entity.emplace_back(part.entity_type.str(),
                              part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt);
    }
    std::ranges::sort(key.entity);
    key.key = record.key.str();
    if (record.remove) {
      edit_security().client_quotas.erase(key);
    } else {
      edit_security().client_quotas.set(std::move(key), record.value);
    }
    return {};
  }
  Result<> on(const protocol::UserScramCredentialRecord& record) const {
    auto credential =
        std::make_shared<const ScramCredential>(to_vector(record.salt.get()), to_vector(record.stored_key.get()),
                                                to_vector(record.server_key.get()), record.iterations);
    edit_security().scram.set({record.mechanism, record.name.str()}, std::move(credential));
    return {};
  }
  Result<> on(const protocol::RemoveUserScramCredentialRecord& record) const {
    edit_security().scram.erase(ScramKey{record.mechanism, record.name.str()});
    return {};
  }
  Result<> on(const protocol::AccessControlEntryRecord& record) const {
    edit_security().acls.add(record.id, acl_of(record, record.pattern_type));
    return {};
  }
  Result<> on(const protocol::RemoveAccessControlEntryRecord& record) const {
    edit_security().acls.remove(record.id);
    return {};
  }
  Result<> on(const protocol::DelegationTokenRecord& record) const {
    edit_security().delegation_tokens.set(record.token_id.str(),
                                          std::make_shared<const DelegationToken>(from_record(record)));
    return {};
  }
  Result<> on(const protocol::RemoveDelegationTokenRecord& record) const {
    edit_security().delegation_tokens.erase(record.token_id.str());
    return {};
  }

  // These leave the image as it is.
  Result<> on(const protocol::NoOpRecord&) const { return {}; }
  Result<> on(const protocol::ZkMigrationStateRecord&) const { return {}; }
  Result<> on(const protocol::BeginTransactionRecord&) const { return {}; }
  Result<> on(const protocol::EndTransactionRecord&) const { return {}; }
  Result<> on(const protocol::AbortTransactionRecord&) const { return {}; }
};

Result<> MetadataDelta::replay(Bytes framed_record) {
  const auto decoded = protocol::decode_metadata_record(framed_record);
  if (!decoded) return fail(decoded.error());
  return std::visit([this](const auto& record) { return Replay{*this, record.kType}.on(record); }, decoded->record);
}

}  // namespace dohle::metadata
