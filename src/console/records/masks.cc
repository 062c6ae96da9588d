#include "records/masks.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <set>
#include <string>
#include <utility>

#include <base/ascii.h>
#include <base/property_lists.h>
#include <base/trim.h>
#include <re2/re2.h>

#include "records/json_text.h"

namespace dohle::console {
namespace {

using StepKind = PathStep::Kind;

bool applies_to(const MaskConfig& mask, std::string_view topic) {
  return re2::RE2::FullMatch({topic.data(), topic.size()}, re2::RE2(mask.topics));
}

std::string folded_name(std::string_view name) {
  std::string out = ascii_lower(name);
  std::erase_if(out, [](char c) { return c == '_' || c == '-'; });
  return out;
}

// The ways in which a path may have led to a value. Bit N is set if N steps can have been taken.
class PathPositions {
 public:
  explicit PathPositions(PathSteps steps, std::uint64_t taken = 1) : steps_(steps), taken_(taken) {
    skip(StepKind::kAnyDepth);
  }

  [[nodiscard]] bool empty() const { return taken_ == 0; }
  [[nodiscard]] bool has(std::size_t count) const { return (taken_ >> count & 1U) != 0; }
  [[nodiscard]] bool is_at_end() const { return has(steps_.size()); }
  void merge(const PathPositions& other) { taken_ |= other.taken_; }

  // Adds the positions after steps of this kind, and after `**`, which then stand for no level.
  void skip(StepKind kind) {
    for (std::size_t at = 0; at < steps_.size(); ++at) {
      if (has(at) && (steps_[at].kind == kind || steps_[at].kind == StepKind::kAnyDepth)) taken_ |= bit(at + 1);
    }
  }

  // A step that names a member applies to each item.
  [[nodiscard]] PathPositions in_item(std::size_t index) const {
    std::uint64_t next = 0;
    for (std::size_t at = 0; at < steps_.size(); ++at) {
      const PathStep& step = steps_[at];
      if (!has(at) || (step.kind == StepKind::kItem && step.index != index)) continue;
      next |= bit(step.selects_items() ? at + 1 : at);
    }
    return PathPositions(steps_, next);
  }

  [[nodiscard]] PathPositions in_member(std::string_view name) const {
    PathPositions next = in_whole_name(name);
    if (!name.contains('.')) return next;
    PathPositions nested = *this;
    for (const auto part : std::views::split(name, '.')) {
      if (nested.empty() || nested.is_at_end()) break;
      nested = nested.in_whole_name(std::string_view(part.begin(), part.end()));
    }
    next.merge(nested);
    return next;
  }

 private:
  static std::uint64_t bit(std::size_t count) { return std::uint64_t{1} << count; }

  [[nodiscard]] PathPositions in_whole_name(std::string_view name) const {
    std::uint64_t next = 0;
    for (std::size_t at = 0; at < steps_.size(); ++at) {
      const PathStep& step = steps_[at];
      if (!has(at) || step.selects_items()) continue;
      if (step.kind == StepKind::kMember && folded_name(step.name) != folded_name(name)) continue;
      next |= bit(step.kind == StepKind::kAnyDepth ? at : at + 1);
    }
    return PathPositions(steps_, next);
  }

  PathSteps steps_;  // at most 32
  std::uint64_t taken_;
};

// `is_embedded`: the value was parsed from a string. Its own strings are not parsed, which limits the recursion.
Json masked_value(const Json& value, PathPositions positions, const DeclaredNames& declared, bool& has_matched,
                  bool is_embedded = false) {
  if (positions.empty()) return value;
  if (value.is_array()) positions.skip(StepKind::kAnyMember);  // `*` also stands for an item
  if (positions.is_at_end() || (value.is_string() && looks_like_json(value.as_string()))) {
    has_matched = has_matched || positions.is_at_end();
    if (!has_matched && !is_embedded)
      masked_value(parse_json(value.as_string()).value_or(Json()), positions, declared, has_matched, true);
    return kMaskText;
  }
  if (!value.is_array() && !value.is_object()) return value;
  Json out = value.is_array() ? Json::array() : Json::object();
  for (const Json& item : value.items())
    out.add(masked_value(item, positions.in_item(out.items().size()), declared, has_matched, is_embedded));
  const bool is_envelope = value.find("schema") != nullptr;
  for (const auto& [name, member] : value.members()) {
    PathPositions next = positions.in_member(name);
    for (auto [alias, end] = declared.equal_range(name); alias != end; ++alias)
      next.merge(positions.in_member(alias->second));
    if (is_envelope && name == "payload") next.merge(positions);
    out.add(name, masked_value(member, next, declared, has_matched, is_embedded));
  }
  return out;
}

// Empty if the settings do not name them: for a source, a pattern or a config provider.
std::vector<std::string> input_topics(const Json& config) {
  const std::string topics = config.text_of("topics");
  if (!config.text_of("connector.class").contains("Sink") || topics.contains("${")) return {};
  return list_items(topics);
}

bool reads_only_unmasked_topics(const Json& config, std::span<const MaskConfig> masks) {
  const std::vector<std::string> topics = input_topics(config);
  const auto is_masked = [masks](const std::string& topic) {
    return std::ranges::any_of(masks, [&topic](const MaskConfig& mask) { return applies_to(mask, topic); });
  };
  return !topics.empty() && std::ranges::none_of(topics, is_masked);
}

// `topic`, and those whose records reach it as dead letters, also through other dead letter topics. Nothing if they
// can be any topics.
std::optional<std::set<std::string>> origins_of(std::string_view topic, const Json& connectors) {
  std::set<std::string> origins{std::string(topic)};
  for (std::size_t known = 0; std::exchange(known, origins.size()) < origins.size();) {
    for (const auto& [name, entry] : connectors.members()) {
      const Json& config = entry.member("info").member("config");
      if (!origins.contains(std::string(trimmed(config.text_of("errors.deadletterqueue.topic.name"))))) continue;
      const std::vector<std::string> inputs = input_topics(config);
      if (inputs.empty()) return std::nullopt;
      origins.insert(inputs.begin(), inputs.end());
    }
  }
  return origins;
}

}  // namespace

bool FieldMask::covers(std::span<const records::Header> headers) const {
  // Of Connect, share groups, Kafka Streams and Spring.
  static constexpr auto kOriginHeaders = std::to_array<std::string_view>(
      {"__connect.errors.topic", "__dlq.errors.topic", "__streams.errors.topic", "kafka_dlt-original-topic"});
  return origins == nullptr || std::ranges::any_of(headers, [this](const records::Header& header) {
           if (!header.value || std::ranges::count(kOriginHeaders, header.key) == 0) return false;
           const std::string_view topic = as_text(*header.value);
           return re2::RE2::FullMatch({topic.data(), topic.size()}, *origins);
         });
}

std::vector<FieldMask> masks_of_topic(std::span<const MaskConfig> masks, std::string_view topic,
                                      const std::optional<Json>& connectors, MaskUsage& usage) {
  const auto origins = connectors ? origins_of(topic, *connectors) : std::nullopt;
  std::vector<FieldMask> fields;
  for (const MaskConfig& mask : masks) {
    const auto pattern = std::make_shared<const re2::RE2>(mask.topics);
    const auto is_masked = [&pattern](const std::string& name) { return re2::RE2::FullMatch(name, *pattern); };
    const bool covers_topic = !origins || std::ranges::any_of(*origins, is_masked);
    for (const std::string& field : mask.fields) {
      fields.push_back({.path = parse_field_path(field, PathUse::kMask).value(),
                        .usage = is_masked(std::string(topic)) ? &usage[{mask.name, field}] : nullptr,
                        .origins = covers_topic ? nullptr : pattern});
    }
  }
  return fields;
}

bool is_error_header(std::string_view name) {
  const bool is_context =
      name.starts_with("__connect.errors.") || name.starts_with("__streams.errors.") || name.starts_with("kafka_dlt-");
  return is_context && (name.ends_with("message") || name.ends_with("stacktrace"));
}

std::vector<PathSteps> steps_below(PathSteps steps, std::string_view name) {
  const PathPositions positions = PathPositions(steps).in_member(name);
  std::vector<PathSteps> rests;
  for (std::size_t count = 0; count <= steps.size(); ++count) {
    if (positions.has(count)) rests.push_back(steps.subspan(count));
  }
  return rests;
}

Json with_mask(const Json& value, PathSteps steps, const DeclaredNames& declared, bool& has_matched) {
  return masked_value(value, PathPositions(steps), declared, has_matched);
}

Json with_hidden_errors(const Json& status) {
  constexpr std::array<std::string_view, 4> kTexts{"trace", "warning", "waits_for", "health_reason"};
  constexpr std::string_view kReplacement = "[hidden] It may quote a masked field; see the worker's log.";
  if (status.is_array()) return Json::array_of(status.items(), with_hidden_errors);
  if (!status.is_object()) return status;
  Json out = Json::object();
  for (const auto& [name, value] : status.members()) {
    const bool is_text = value.is_string() && !value.as_string().empty() && std::ranges::count(kTexts, name) > 0;
    if (is_text) {
      out.add(name, kReplacement);
    } else {
      out.add(name, name == "config" ? value : with_hidden_errors(value));
    }
  }
  return out;
}

Json with_masked_errors(const Json& response, const Json& config, std::span<const MaskConfig> masks) {
  if (masks.empty() || reads_only_unmasked_topics(config, masks)) return response;
  if (!response.is_object()) return with_hidden_errors(response);
  Json out = Json::object();
  for (const auto& [name, entry] : response.members()) {
    const Json* own = entry.member("info").find("config");
    const bool is_settings = name == "config" && entry.find("status") == nullptr;  // a connector may have that name
    const bool is_shown = is_settings || (own != nullptr && reads_only_unmasked_topics(*own, masks));
    out.add(name, is_shown ? entry : with_hidden_errors(entry));
  }
  return out;
}

bool is_connect_config(const std::optional<Bytes>& key, const std::optional<Bytes>& value) {
  if (!key || !value) return false;
  const std::string_view name = as_text(*key);
  if (name == "session-key") return as_text(*value).contains("\"algorithm\"");
  if (name.starts_with("status-connector-") || name.starts_with("status-task-"))
    return as_text(*value).contains("\"trace\"");
  return (name.starts_with("connector-") || name.starts_with("task-")) && as_text(*value).contains("\"properties\"");
}

}  // namespace dohle::console
