#include "produce/schema_validation.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/ascii.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <records/batch.h>

#include "shard/broker_shard.h"
#include "shard/mirror_topics.h"

namespace dohle::broker {
namespace {

using security::ProducedBatch;
using security::SchemaVerdict;

Result<std::unique_ptr<security::RecordValidator>> open_validator(BrokerShard& here, runtime::Shards& shards,
                                                                  security::RecordValidatorFactory factory) {
  const config::ServerConfig& config = here.broker().config().from_file();
  const config::TextMap& texts = config.originals();
  const std::string url(setting_text(texts, "confluent.schema.registry.url"));
  if (url.empty() || !config.is_broker()) {
    return fail(Errc::kInvalidConfig, "the broker has no confluent.schema.registry.url");
  }
  PropertyMap settings{{"schema.registry.url", url}};
  settings.emplace("basic.auth.credentials.source",
                   setting_text(texts, "confluent.basic.auth.credentials.source", "URL"));
  settings.emplace("basic.auth.user.info", setting_text(texts, "confluent.basic.auth.user.info"));
  for (const auto& [name, value] : settings_under(texts, "confluent.ssl.")) {
    settings.emplace("schema.registry.ssl." + name, value);
  }
  auto validator = factory != nullptr ? factory(shards, here.index(), settings)
                                      : fail(Errc::kUnsupported, "the broker-only program does not include it");
  if (validator) return validator;
  if (here.index() == 0) log::warn("validation", "Schema validation is unavailable: {}", validator.error().message);
  return fail(Errc::kInvalidConfig, "the broker cannot use confluent.schema.registry.url; its startup log says why");
}

security::SchemaRules rules_of(const metadata::ConfigMap& topic) {
  const auto is_on = [&topic](std::string_view name) { return ascii_lower(setting_text(topic, name)) == "true"; };
  constexpr std::string_view kDefaultStrategy = "TopicNameStrategy";
  security::SchemaRules rules;
  if (is_on("confluent.key.schema.validation")) {
    rules.key_strategy = setting_text(topic, "confluent.key.subject.name.strategy", kDefaultStrategy);
  }
  if (is_on("confluent.value.schema.validation")) {
    rules.value_strategy = setting_text(topic, "confluent.value.subject.name.strategy", kDefaultStrategy);
  }
  rules.checks_payload = is_on("schema.validation.payload");
  rules.counts_only = setting_text(topic, "schema.validation.mode") == "count";
  return rules;
}

AppendOutcome rejection_for(SchemaVerdict verdict) {
  AppendOutcome out;
  if (verdict.violations.empty()) {
    // Kafka uses this code too when a check before the append fails temporarily: every producer retries it.
    out.error = protocol::ErrorCode::kNotEnoughReplicas;
    out.error_message = "The records cannot be validated now: " + verdict.unchecked_reason;
    return out;
  }
  const security::SchemaViolation& first = verdict.violations.front();
  out.error = protocol::ErrorCode::kInvalidRecord;
  out.error_message = fmt::format("Record {} of the batch failed schema validation. {}", first.index, first.reason);
  for (auto& violation : verdict.violations)
    out.record_errors.push_back({violation.index, std::move(violation.reason)});
  return out;
}

}  // namespace

SchemaValidation::SchemaValidation(BrokerShard& here, runtime::Shards& shards, security::RecordValidatorFactory factory)
    : here_(here), validator_(open_validator(here, shards, factory)) {}

security::SchemaRules SchemaValidation::rules_for(replication::Partition& partition) {
  if (rules_image_ != here_.image()) {
    rules_.clear();
    rules_image_ = here_.image();
  }
  const security::SchemaRules* const cached = rules_.find(partition.id().topic);
  auto rules = cached != nullptr ? *cached : rules_of(topic_configs_of(*rules_image_, partition.topic()));
  if (cached == nullptr) rules_[partition.id().topic] = rules;
  // A record is decompressed into memory as a whole.
  constexpr std::int32_t kRecordBytes = 8 << 20;
  const storage::LogConfig& log = partition.log().config();
  rules.max_record_bytes = static_cast<std::size_t>(
      std::min(log.max_decompressed_message_bytes, std::max(kRecordBytes, log.max_message_bytes)));
  return rules;
}

runtime::ValueTask<SchemaValidation::Rejection> SchemaValidation::check(replication::Partition& partition,
                                                                        Bytes records) {
  const auto rules = rules_for(partition);
  const auto parsed = records::BatchView::parse(records);
  // The log rejects what is not a batch of format 2.
  if ((rules.key_strategy.empty() && rules.value_strategy.empty()) || !parsed || !parsed->is_v2()) return Rejection();
  const ProducedBatch batch{partition.topic(), partition.id(), partition.leader_epoch(), records};
  if (!validator_) {
    return apply_verdict({.unchecked_records = std::max(parsed->record_count().value_or(0), 1),
                          .unchecked_reason = validator_.error().message},
                         batch, rules.counts_only);
  }
  auto verdict = (*validator_)->validate(batch, rules);
  if (verdict.is_ready()) return apply_verdict(verdict.take_value(), batch, rules.counts_only);
  return await_verdict(verdict.take_task(), batch, rules.counts_only);
}

runtime::Task<SchemaValidation::Rejection> SchemaValidation::await_verdict(runtime::Task<SchemaVerdict> verdict,
                                                                           ProducedBatch batch, bool counts_only) {
  co_return apply_verdict(co_await std::move(verdict), batch, counts_only);
}

SchemaValidation::Rejection SchemaValidation::apply_verdict(SchemaVerdict verdict, const ProducedBatch& batch,
                                                            bool counts_only) {
  if (verdict.is_behind_rejection) {
    // The batch is behind a rejected one of a transaction. With this error and no log start offset, librdkafka aborts
    // with a new epoch, and Java's producer retries with the sequence numbers that it has corrected.
    AppendOutcome out;
    out.error = protocol::ErrorCode::kUnknownProducerId;
    out.error_message = "An earlier batch of this producer failed schema validation";
    return out;
  }
  const bool is_valid = verdict.invalid_records == 0 && verdict.unchecked_records == 0;
  // The log rejects a damaged batch with an error that producers retry.
  if (!is_valid && !records::BatchView::parse(batch.bytes)->crc_ok()) return std::nullopt;
  here_.metrics().validated(batch.partition.topic, verdict.invalid_records,
                            counts_only ? verdict.unchecked_records : 0);
  if (is_valid) return std::nullopt;
  log_problem(verdict, batch);
  if (counts_only) return std::nullopt;
  return rejection_for(std::move(verdict));
}

void SchemaValidation::log_problem(const SchemaVerdict& verdict, const ProducedBatch& batch) {
  if (const auto now = here_.shard().clock().now(); now >= next_log_interval_) {
    logged_topics_.clear();
    next_log_interval_ = now + std::chrono::minutes(1);
  }
  if (!logged_topics_.insert(batch.partition.topic)) return;
  if (verdict.violations.empty()) {
    log::warn("validation", "Records for the topic {} cannot be validated: {}", batch.topic, verdict.unchecked_reason);
  } else {
    log::warn("validation", "A record for {}-{} failed schema validation. {}", batch.topic, batch.partition.partition,
              verdict.violations.front().reason);
  }
}

runtime::Task<void> SchemaValidation::close() {
  if (validator_) co_await (*validator_)->close();
}

}  // namespace dohle::broker
