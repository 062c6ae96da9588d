// ConfigurationControl: what AlterConfigs and IncrementalAlterConfigs do to the settings of topics, brokers, client
// metrics and groups. Sans-I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <controller/core/control_view.h>
#include <controller/core/record_list.h>
#include <protocol/messages/broker_registration_request.h>

namespace dohle::metadata {

// Kafka's AlterConfigOp.OpType.
enum class ConfigOperation : std::int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

struct ConfigChange {
  ConfigOperation operation = ConfigOperation::kSet;
  std::optional<std::string> value;
};
using ConfigChanges = std::map<std::string, ConfigChange, std::less<>>;  // by setting

// kReplace also removes the settings that are not named. With kCreate, the resource need not exist.
enum class AlterMode : std::uint8_t { kIncremental, kReplace, kCreate };

class ConfigurationControl {
 public:
  // `unprotected_topics` is the unprotected.internal.topics of the controller's file.
  ConfigurationControl(const ConfigValidator& validator, std::int32_t node_id,
                       std::vector<std::string> unprotected_topics = {});

  // Appends the records of one resource to `out`, or appends nothing and fails. `forwarded` requests have been checked
  // by the broker already.
  [[nodiscard]] ApiError alter(const ControlView& view, const ConfigResource& resource, const ConfigChanges& changes,
                               AlterMode mode, bool forwarded, RecordList& out) const;

  // POLICY_VIOLATION for a topic with the brokers' own state, unless unprotected.internal.topics lists it. `action`
  // begins the message, as in "Deleting".
  [[nodiscard]] ApiError check_unprotected(const ControlView& view, std::string_view topic,
                                           std::string_view action) const;

  [[nodiscard]] EffectiveConfig topic_config(const MetadataImage& image, std::string_view topic,
                                             std::string_view name) const;
  // As a topic that is created with `values` would have them.
  [[nodiscard]] std::vector<EffectiveConfig> new_topic_configs(const MetadataImage& image,
                                                               const ConfigMap& values) const;
  [[nodiscard]] bool unclean_leader_election(const MetadataImage& image, std::string_view topic) const;
  // min.insync.replicas, capped by the number of replicas.
  [[nodiscard]] std::int32_t effective_min_isr(const MetadataImage& image, const TopicImage& topic) const;
  // The ELR needs one min.insync.replicas for the whole cluster. When the feature is enabled, this stores the highest
  // value that is in effect on any broker, and removes those of single brokers.
  void add_elr_safety_records(const ControlView& view, RecordList& out) const;
  // Before the record of a registration. A new cluster with the ELR takes the value from its first broker's file,
  // unless the first controller has stored one above 1.
  void add_initial_min_isr(const ControlView& view, const protocol::BrokerRegistrationRequest& request,
                           RecordList& out) const;
  [[nodiscard]] std::int32_t static_min_insync_replicas() const { return validator_.static_min_insync_replicas(); }
  [[nodiscard]] bool has_min_isr_in_file() const;

 private:
  struct Edit {
    std::string name;
    std::optional<std::string> value;
  };
  [[nodiscard]] ApiError check(const ControlView& view, const ConfigResource& resource, const std::vector<Edit>& edits,
                               bool new_resource, bool forwarded) const;
  [[nodiscard]] ApiError check_edit(const ControlView& view, const ConfigResource& resource, const Edit& edit,
                                    const ConfigMap& existing, bool forwarded) const;
  [[nodiscard]] ApiError check_keeps_state(const ControlView& view, const ConfigResource& topic,
                                           const Edit& edit) const;
  [[nodiscard]] ApiError check_exists(const ControlView& view, const ConfigResource& resource) const;
  // `reported` is from the broker's registration, and null if that has no value.
  [[nodiscard]] std::int32_t file_min_isr(std::int32_t broker, const std::int16_t* reported) const;
  static void write(const ControlView& view, const ConfigResource& resource, const std::vector<Edit>& edits,
                    RecordList& out);

  const ConfigValidator& validator_;
  std::string node_name_;
  std::vector<std::string> unprotected_topics_;
};

}  // namespace dohle::metadata
