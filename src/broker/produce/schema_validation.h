// SchemaValidation: applies a topic's settings for schema validation to the batches that producers send. One shard.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <base/hash_map.h>
#include <metadata/image.h>
#include <replication/partition.h>
#include <runtime/task.h>
#include <security/record_validator.h>

#include "produce/append_call.h"

namespace dohle::broker {

// False for nearly all topics without validation, at the cost of one search.
[[nodiscard]] inline bool may_validate_schemas(const metadata::ConfigMap& topic_configs) {
  constexpr std::string_view kPrefix = "confluent.";
  const auto first = topic_configs.lower_bound(kPrefix);
  return first != topic_configs.end() && first->first.starts_with(kPrefix);
}

class SchemaValidation {
 public:
  using Rejection = std::optional<AppendOutcome>;

  // `factory` is null in the broker-only program. Invalid settings are logged, and then affect only validated topics.
  SchemaValidation(BrokerShard& here, runtime::Shards& shards, security::RecordValidatorFactory factory);

  // None if the batch may be appended. Call it for a connection's batches to a partition in their order, each after the
  // result of the one before. `partition` and `records` must outlive the task.
  [[nodiscard]] runtime::ValueTask<Rejection> check(replication::Partition& partition, Bytes records);
  // Null if the broker has no registry.
  [[nodiscard]] const security::RecordValidator* validator() const { return validator_ ? validator_->get() : nullptr; }
  [[nodiscard]] runtime::Task<void> close();

 private:
  // Parses the settings of a topic once for each metadata image.
  security::SchemaRules rules_for(replication::Partition& partition);
  runtime::Task<Rejection> await_verdict(runtime::Task<security::SchemaVerdict> verdict, security::ProducedBatch batch,
                                         bool counts_only);
  Rejection apply_verdict(security::SchemaVerdict verdict, const security::ProducedBatch& batch, bool counts_only);
  void log_problem(const security::SchemaVerdict& verdict, const security::ProducedBatch& batch);

  BrokerShard& here_;
  Result<std::unique_ptr<security::RecordValidator>> validator_;
  metadata::ImageRef rules_image_;  // owns the texts that rules_ views
  HashMap<TopicId, security::SchemaRules> rules_;
  HashSet<TopicId> logged_topics_;  // since the interval began
  runtime::MonotonicTime next_log_interval_;
};

}  // namespace dohle::broker
