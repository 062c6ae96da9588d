#include <mirror/topic_limits.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::mirror {
namespace {

constexpr std::array<std::string_view, 2> kAcceptanceLimits{"max.message.bytes", "message.timestamp.after.max.ms"};
constexpr std::array<std::string_view, 2> kRetentionLimits{"retention.ms", "retention.bytes"};
constexpr std::array<std::string_view, 2> kCompactionLimits{"delete.retention.ms", "min.compaction.lag.ms"};
// The second is that of Kafka 3.
constexpr std::array<std::string_view, 2> kAgeLimits{"message.timestamp.before.max.ms",
                                                     "message.timestamp.difference.max.ms"};
constexpr std::array<std::string_view, 2> kSchemaValidations{"confluent.key.schema.validation",
                                                             "confluent.value.schema.validation"};

std::int64_t limit_in(const PropertyMap& topic, std::string_view key) {
  const std::int64_t limit = parse_number<std::int64_t>(setting_text(topic, key)).value_or(-1);
  return limit < 0 ? INT64_MAX : limit;
}

bool has_cleanup(const PropertyMap& topic, std::string_view kind) {
  return setting_text(topic, "cleanup.policy").contains(kind);
}

}  // namespace

std::string Shortfall::describe() const {
  std::string_view harm = "deletes records that its source keeps";
  if (effect == Effect::kRejects) harm = "rejects records that its source accepts";
  if (effect == Effect::kRejectsOld) harm = "rejects older records";
  if (effect == Effect::kChangesTimestamps) harm = "replaces the timestamps of records";
  return fmt::format("{}={}, so it {} (it needs {}{})", key, present, harm, needed,
                     cause.empty() ? "" : ", because " + cause);
}

bool is_topic_limit(std::string_view key) {
  return key == "cleanup.policy" || std::ranges::count(kAcceptanceLimits, key) > 0 ||
         std::ranges::count(kRetentionLimits, key) > 0 || std::ranges::count(kCompactionLimits, key) > 0;
}

std::vector<Shortfall> find_shortfalls(const PropertyMap& copy, const PropertyMap& source) {
  using enum Shortfall::Effect;
  std::vector<Shortfall> shortfalls;
  const auto add = [&](std::string_view key, std::string_view needed, Shortfall::Effect effect) {
    shortfalls.push_back({std::string(key), std::string(setting_text(copy, key)), std::string(needed), effect});
  };
  const auto compare = [&](const auto& keys, Shortfall::Effect effect) {
    for (const std::string_view key : keys) {
      if (source.contains(key) && limit_in(copy, key) < limit_in(source, key))
        add(key, setting_text(source, key), effect);
    }
  };
  const bool expires = has_cleanup(copy, "delete") && std::ranges::any_of(kRetentionLimits, [&](std::string_view key) {
                         return limit_in(copy, key) < INT64_MAX;
                       });
  const bool has_wrong_policy =
      (has_cleanup(copy, "compact") && !has_cleanup(source, "compact")) || (expires && !has_cleanup(source, "delete"));
  if (has_wrong_policy) add("cleanup.policy", setting_text(source, "cleanup.policy"), kDeletes);
  // Also what will apply once the policy is corrected.
  const PropertyMap& policy = has_wrong_policy ? source : copy;
  if (has_cleanup(policy, "delete") && has_cleanup(source, "delete")) compare(kRetentionLimits, kDeletes);
  if (has_cleanup(policy, "compact")) compare(kCompactionLimits, kDeletes);
  compare(kAcceptanceLimits, kRejects);
  // The source applied its own limit when a record was new, so no finite one is enough.
  for (const std::string_view key : kAgeLimits) {
    if (limit_in(copy, key) < INT64_MAX) add(key, std::to_string(INT64_MAX), kRejectsOld);
  }
  // Records may be older than the source's validation, and their schemas may reach the target after them.
  for (const std::string_view key : kSchemaValidations) {
    if (ascii_lower(setting_text(copy, key)) == "true" && setting_text(copy, "schema.validation.mode") != "count") {
      add(key, "false", kRejectsOld);
    }
  }
  if (setting_text(copy, "message.timestamp.type") == "LogAppendTime") {
    add("message.timestamp.type", "CreateTime", kChangesTimestamps);
  }
  return shortfalls;
}

std::optional<Shortfall> find_early_expiry(const PropertyMap& copy, const PropertyMap& source, std::int64_t lead_ms) {
  const std::int64_t retention_ms = limit_in(source, "retention.ms");
  const std::int64_t surplus_ms = std::max<std::int64_t>(limit_in(copy, "retention.ms") - retention_ms, 0);
  if (!has_cleanup(copy, "delete") || lead_ms - surplus_ms <= std::max(kToleratedLeadMs, retention_ms / 10))
    return std::nullopt;
  return Shortfall{"retention.ms", std::string(setting_text(copy, "retention.ms")),
                   std::to_string(retention_ms + lead_ms), Shortfall::Effect::kDeletes,
                   fmt::format("its transactional records are up to {} ms older than their commits", lead_ms)};
}

}  // namespace dohle::mirror
