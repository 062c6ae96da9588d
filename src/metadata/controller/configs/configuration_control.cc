#include <controller/configs/configuration_control.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <base/topic_name.h>
#include <image/record_builders.h>
#include <lifecycle/registration_parts.h>
#include <metadata/kafka_rollback.h>
#include <metadata/state_topics.h>
#include <protocol/messages/clear_elr_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

constexpr std::string_view kMinInSyncReplicas = "min.insync.replicas";
constexpr std::string_view kUncleanElection = "unclean.leader.election.enable";
constexpr std::string_view kCordonedLogDirs = "cordoned.log.dirs";
constexpr std::size_t kMaxValueLength = 32767;

std::vector<std::string> split_trimmed(std::string_view text) {
  std::vector<std::string> out = split_at_commas(text);
  for (std::string& part : out) part = std::string(trimmed(part, " \t"));
  return out;
}

bool is_broker(const ConfigResource& resource) { return resource.type == ConfigResourceType::kBroker; }

std::optional<std::int32_t> stored_min_isr(const MetadataImage& image, std::string_view broker) {
  const auto* text = find_or_null(image.configs().of(ConfigResourceType::kBroker, broker), kMinInSyncReplicas);
  return text == nullptr ? std::nullopt : parse_number<std::int32_t>(trimmed(*text, " \t"));
}

// Mirrors and restores need their settings, and Kafka 4.4 accepts its own at any metadata.version.
ApiError check_rollback(MetadataVersion version, std::string_view topic_setting) {
  const NewerTopicSetting* setting = find_newer_topic_setting(topic_setting);
  if (version >= kFirstToDropUnknownSettings || setting == nullptr || setting->origin != SettingOrigin::kDohleUser) {
    return {};
  }
  return {ErrorCode::kInvalidConfig,
          fmt::format("{} needs metadata.version {} or later, because an older Apache Kafka release could no longer "
                      "change the topic's settings. If you need no rollback, run kafka-features.sh upgrade first.",
                      topic_setting, kFirstToDropUnknownSettings.name())};
}

}  // namespace

ConfigurationControl::ConfigurationControl(const ConfigValidator& validator, std::int32_t node_id,
                                           std::vector<std::string> unprotected_topics)
    : validator_(validator), node_name_(std::to_string(node_id)), unprotected_topics_(std::move(unprotected_topics)) {}

ApiError ConfigurationControl::check_unprotected(const ControlView& view, std::string_view topic,
                                                 std::string_view action) const {
  const StateTopic* state = find_state_topic(topic);
  if (state == nullptr) return {};
  const auto* stored = find_or_null(view.image.configs().of(ConfigResourceType::kBroker, ""), kUnprotectedTopicsSetting);
  if (std::ranges::count(stored == nullptr ? unprotected_topics_ : list_items(*stored), topic) > 0) return {};
  return {ErrorCode::kPolicyViolation,
          fmt::format("{0} {1} can lose {2}. To do it anyway, first run kafka-configs.sh --bootstrap-server HOST:PORT "
                      "--alter --entity-type brokers --entity-default --add-config {3}={1}",
                      action, topic, state->state, kUnprotectedTopicsSetting)};
}

ApiError ConfigurationControl::check_keeps_state(const ControlView& view, const ConfigResource& topic,
                                                 const Edit& edit) const {
  const StateTopic* state = find_state_topic(topic.name);
  if (state == nullptr) return {};
  // Brokers create __remote_log_metadata with the retention that their files ask for.
  if (!is_internal_topic(topic.name) && view.image.topics().find(topic.name) == nullptr) return {};
  const PropertyMap safe_settings = state->safe_settings();
  const std::string* safe = find_or_null(safe_settings, edit.name);
  if (safe == nullptr) return {};
  const auto is_safe = [safe](std::string_view value) { return trimmed(value, " \t") == *safe; };
  // Without the safe value, a broker of Apache Kafka would use its default.
  if (edit.value ? is_safe(*edit.value) : !is_safe(setting_text(view.image.configs().of(topic), edit.name))) return {};
  return check_unprotected(view, topic.name, fmt::format("Changing the {} of", edit.name));
}

ApiError ConfigurationControl::alter(const ControlView& view, const ConfigResource& resource,
                                     const ConfigChanges& changes, AlterMode mode, bool forwarded,
                                     RecordList& out) const {
  const ConfigMap& current = view.image.configs().of(resource);
  std::vector<Edit> edits;
  for (const auto& [name, change] : changes) {
    const auto at = current.find(name);
    const std::optional<std::string> before = at == current.end() ? std::nullopt : std::optional(at->second);
    std::optional<std::string> after = before;
    switch (change.operation) {
      case ConfigOperation::kSet:
        after = change.value;
        break;
      case ConfigOperation::kDelete:
        after.reset();
        break;
      case ConfigOperation::kAppend:
      case ConfigOperation::kSubtract: {
        if (!validator_.is_list(resource.type, name)) {
          return {ErrorCode::kInvalidConfig,
                  fmt::format("Can't {} to key {} because its type is not LIST.",
                              change.operation == ConfigOperation::kAppend ? "APPEND" : "SUBTRACT", name)};
        }
        if (!change.value) return {ErrorCode::kInvalidRequest, fmt::format("No value to change key {} with.", name)};
        std::vector<std::string> parts =
            split_at_commas(before ? *before : validator_.default_value(resource.type, name).value_or(""));
        std::erase(parts, "");
        for (std::string& part : split_at_commas(*change.value)) {
          if (change.operation == ConfigOperation::kSubtract) {
            if (const auto found = std::ranges::find(parts, part); found != parts.end()) parts.erase(found);
          } else if (std::ranges::find(parts, part) == parts.end()) {
            parts.push_back(std::move(part));
          }
        }
        after = fmt::format("{}", fmt::join(parts, ","));
        break;
      }
      default:
        return {ErrorCode::kInvalidRequest, fmt::format("Unknown operation on key {}.", name)};
    }
    // Brokers reload what a file holds when a setting is written again, so theirs is always written (KAFKA-14136).
    if (after != before || is_broker(resource)) edits.push_back({name, std::move(after)});
  }
  for (const auto& [name, value] : current) {
    if (mode != AlterMode::kReplace || changes.contains(name)) continue;
    // A client that replaces a topic's settings does not know that the controller has added this one.
    const bool is_default_min_isr = resource.type == ConfigResourceType::kTopic && name == kMinInSyncReplicas &&
                                    value == "2" && !has_min_isr_in_file();
    if (!is_default_min_isr) edits.push_back({name, std::nullopt});
  }
  ApiError error = check(view, resource, edits, mode == AlterMode::kCreate, forwarded);
  if (!error.failed()) write(view, resource, edits, out);
  return error;
}

ApiError ConfigurationControl::check_edit(const ControlView& view, const ConfigResource& resource, const Edit& edit,
                                          const ConfigMap& existing, bool forwarded) const {
  if (resource.type == ConfigResourceType::kTopic) {
    if (ApiError error = check_keeps_state(view, resource, edit); error.failed()) return error;
    if (edit.value && !existing.contains(edit.name)) return check_rollback(view.version(), edit.name);
  }
  if (!is_broker(resource)) return {};
  if (edit.name == kMinInSyncReplicas && view.elr_enabled()) {
    if (!resource.name.empty()) {
      return {ErrorCode::kInvalidConfig, "Broker-level min.insync.replicas cannot be altered while ELR is enabled."};
    }
    if (!edit.value) {
      return {ErrorCode::kInvalidConfig, "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."};
    }
  }
  if (edit.name != kCordonedLogDirs) return {};
  if (!view.version().has_cordoned_directories()) {
    return {ErrorCode::kInvalidConfig,
            "The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0"};
  }
  if (forwarded || !edit.value || edit.value->find_first_not_of(" \t") == std::string::npos) return {};
  const auto at = existing.find(kCordonedLogDirs);
  const auto known = at == existing.end() ? std::vector<std::string>{} : split_trimmed(at->second);
  const bool subset = std::ranges::all_of(split_trimmed(*edit.value), [&](const std::string& directory) {
    return std::ranges::find(known, directory) != known.end();
  });
  if (subset) return {};
  return {ErrorCode::kInvalidConfig,
          "When updating cordoned.log.dirs via controllers, the new value must be a subset of the current value."};
}

ApiError ConfigurationControl::check(const ControlView& view, const ConfigResource& resource,
                                     const std::vector<Edit>& edits, bool new_resource, bool forwarded) const {
  const ConfigMap& existing = view.image.configs().of(resource);
  ConfigMap values = existing;
  for (const Edit& edit : edits) {
    if (ApiError error = check_edit(view, resource, edit, existing, forwarded); error.failed()) return error;
    if (!edit.value) {
      values.erase(edit.name);
    } else if (edit.value->size() > kMaxValueLength) {
      return {
          ErrorCode::kInvalidConfig,
          fmt::format("The configuration value cannot be added because it exceeds the maximum value size of {} bytes.",
                      kMaxValueLength)};
    } else {
      values[edit.name] = *edit.value;
    }
  }
  if (ApiError error = validator_.validate(resource, values, existing); error.failed()) return error;
  return new_resource ? ApiError{} : check_exists(view, resource);
}

ApiError ConfigurationControl::check_exists(const ControlView& view, const ConfigResource& resource) const {
  if (resource.type == ConfigResourceType::kTopic && view.image.topics().find(resource.name) == nullptr) {
    return {ErrorCode::kUnknownTopicOrPartition, fmt::format("The topic '{}' does not exist.", resource.name)};
  }
  if (!is_broker(resource) || resource.name.empty()) return {};
  const auto id = parse_number<std::int32_t>(resource.name);
  const ClusterImage& cluster = view.image.cluster();
  if (id && (cluster.brokers.contains(*id) || cluster.controllers.contains(*id) || resource.name == node_name_))
    return {};
  return {ErrorCode::kBrokerIdNotRegistered, fmt::format("No node with id {} found.", resource.name)};
}

void ConfigurationControl::write(const ControlView& view, const ConfigResource& resource,
                                 const std::vector<Edit>& edits, RecordList& out) {
  for (const Edit& edit : edits) out.add(config_record(resource, edit.name, edit.value), 0);
  if (!view.elr_enabled()) return;
  // Who is eligible depends on min.insync.replicas: it is counted anew after any change of it.
  for (const Edit& edit : edits) {
    if (edit.name != kMinInSyncReplicas) continue;
    protocol::ClearElrRecord record;
    if (resource.type == ConfigResourceType::kTopic) record.topic_name = resource.name;
    out.add(record, 0);
  }
}

EffectiveConfig ConfigurationControl::topic_config(const MetadataImage& image, std::string_view topic,
                                                   std::string_view name) const {
  const ConfigsImage& configs = image.configs();
  return validator_.effective(
      name, {configs.of(ConfigResourceType::kTopic, topic), configs.of(ConfigResourceType::kBroker, node_name_),
             configs.of(ConfigResourceType::kBroker, "")});
}

std::vector<EffectiveConfig> ConfigurationControl::new_topic_configs(const MetadataImage& image,
                                                                     const ConfigMap& values) const {
  const ConfigsImage& configs = image.configs();
  return validator_.effective_all(
      {values, configs.of(ConfigResourceType::kBroker, node_name_), configs.of(ConfigResourceType::kBroker, "")});
}

bool ConfigurationControl::unclean_leader_election(const MetadataImage& image, std::string_view topic) const {
  return ascii_lower(topic_config(image, topic, kUncleanElection).value.value_or("false")) == "true";
}

std::int32_t ConfigurationControl::effective_min_isr(const MetadataImage& image, const TopicImage& topic) const {
  const auto text = topic_config(image, topic.name, kMinInSyncReplicas).value.value_or("1");
  std::int32_t value = 1;
  std::from_chars(text.data(), text.data() + text.size(), value);
  const PartitionRegistration* first = topic.find(0);
  return first == nullptr ? value : std::min(value, static_cast<std::int32_t>(first->replicas.size()));
}

bool ConfigurationControl::has_min_isr_in_file() const {
  const ConfigMap none;
  return validator_.effective(kMinInSyncReplicas, {none, none, none}).source != EffectiveConfig().source;
}

std::int32_t ConfigurationControl::file_min_isr(std::int32_t broker, const std::int16_t* reported) const {
  if (reported != nullptr) return std::max<std::int32_t>(*reported, 1);
  log::warn("metadata",
            "Broker {} does not report the min.insync.replicas of its file, which the cluster's default overrides once "
            "eligible leader replicas are enabled. The controller assumes its own value, {}. To store another one, run "
            "kafka-configs.sh --bootstrap-server HOST:PORT --alter --entity-type brokers --entity-default --add-config "
            "min.insync.replicas=N",
            broker, static_min_insync_replicas());
  return static_min_insync_replicas();
}

void ConfigurationControl::add_initial_min_isr(const ControlView& view,
                                               const protocol::BrokerRegistrationRequest& request,
                                               RecordList& out) const {
  if (!view.elr_enabled() || !view.image.cluster().brokers.empty() || stored_min_isr(view.image, "")) return;
  const std::int16_t* reported = nullptr;
  for (const auto& feature : request.features) {
    if (feature.name.get() == kFileMinIsrFeature) reported = &feature.max_supported_version;
  }
  const std::string value = std::to_string(file_min_isr(request.broker_id, reported));
  out.add(config_record({ConfigResourceType::kBroker, ""}, kMinInSyncReplicas, value), 0);
}

void ConfigurationControl::add_elr_safety_records(const ControlView& view, RecordList& out) const {
  const std::optional<std::int32_t> stored = stored_min_isr(view.image, "");
  std::optional<std::int32_t> highest = stored;
  for (const auto& [id, broker] : view.image.cluster().brokers) {
    std::optional<std::int32_t> value = stored_min_isr(view.image, std::to_string(id));
    if (!value && !stored) {
      const VersionRange* reported = find_or_null(broker->features, kFileMinIsrFeature);
      value = file_min_isr(id, reported == nullptr ? nullptr : &reported->max);
    }
    highest = std::max(highest, value);
  }
  if (!highest && static_min_insync_replicas() > 1) highest = static_min_insync_replicas();  // as in a new cluster
  if (highest != stored) {
    out.add(config_record({ConfigResourceType::kBroker, ""}, kMinInSyncReplicas, std::to_string(highest.value_or(1))), 0);
  }
  for (auto [resource, values] : view.image.configs().all()) {
    if (!is_broker(resource) || resource.name.empty() || !values->contains(kMinInSyncReplicas)) continue;
    out.add(config_record(resource, kMinInSyncReplicas, std::nullopt), 0);
  }
}

}  // namespace dohle::metadata
