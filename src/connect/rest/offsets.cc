#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>

#include "api/source_identity.h"
#include "config/resolved_config.h"
#include "data/json_members.h"
#include "rest/java_requests.h"
#include "rest/rest_face.h"
#include "runtime/sink_positions.h"

namespace dohle::connect {
namespace {

// Of a sink's, which may be texts too.
std::optional<std::int64_t> number_or_text_at(const Value& json, std::string_view key) {
  const auto number = parse_number<std::int64_t>(json.text_at(key));
  return number ? number : json_integer(json, key);
}

Result<kafka::Admin> open_rest_admin(kafka::Settings settings) {
  settings.try_emplace("default.api.timeout.ms", "10000");
  settings.try_emplace("request.timeout.ms", "5000");
  return open_client<kafka::Admin>(settings);
}

struct SinkGroup {
  std::string id;
  std::vector<kafka::Settings> logins;  // for the cluster that has the group, in the order in which they are tried
};

SinkGroup sink_group(const PropertyMap& worker, const std::string& connector, const ResolvedConfig& config) {
  const kafka::Settings consumer = client_settings(worker, "consumer", config.values());
  const bool has_own_cluster = config.values().contains("consumer.override.bootstrap.servers");
  SinkGroup out{sink_group_id(consumer, connector), {}};
  const auto add = [&out](const kafka::Settings& login) {
    if (std::ranges::count(out.logins, login) == 0) out.logins.push_back(login);
  };
  // Kafka's workers use only the first of these.
  if (config.values().contains("admin.override.bootstrap.servers") == has_own_cluster)
    add(client_settings(worker, "admin", config.values()));
  if (!has_own_cluster) add(client_settings(worker, "admin"));
  add(consumer);
  return out;
}

// Makes a call with the first login that is authorized for it. `operation` names the ACL that it needs on the group.
template <typename Call>
Result<> with_admin(const SinkGroup& group, std::string_view operation, const Call& call) {
  for (const kafka::Settings& login : group.logins) {
    DOHLE_ASSIGN(kafka::Admin client, open_rest_admin(login));
    const std::optional<kafka::Error> error = call(client);
    if (!error) return {};
    if (error->code != kafka::ErrorCode::kGroupAuthorizationFailed &&
        error->code != kafka::ErrorCode::kTopicAuthorizationFailed)
      return fail(error_of(*error));
  }
  return fail(Errc::kPermissionDenied,
              fmt::format("The login of the sink or of the worker needs the ACL {} on the group "
                          "{}, and Read on the sink's topics",
                          operation, group.id));
}

constexpr runtime::Duration kBetweenTries = std::chrono::milliseconds(100);
constexpr int kMostTries = 150;

std::optional<kafka::Error> first_error(const kafka::Result<kafka::Each<kafka::TopicPartition>>& done) {
  if (!done) return done.error();
  for (const auto& [partition, one] : *done) {
    if (!one) return one.error();
  }
  return std::nullopt;
}

// Consumers on other workers may be leaving their group yet.
template <typename Call>
std::optional<kafka::Error> once_group_is_empty(const Call& call) {
  using enum kafka::ErrorCode;
  runtime::Cancellation pause;
  for (int tries = 0;; ++tries) {
    auto error = first_error(call());
    if (!error) return {};
    const bool has_members =
        error->code == kUnknownMemberId || error->code == kNonEmptyGroup || error->code == kGroupSubscribedToTopic;
    if (!has_members || tries == kMostTries) return error;
    static_cast<void>(pause.wait(kBetweenTries));
  }
}

// Lets a sink continue with the topics that `altered` names, or with all if it is empty, as they are now.
Result<> acknowledge_topics(Herder& herder, const std::string& connector, const OffsetList& altered) {
  OffsetList entries = herder.offsets().all(connector);
  const auto topic_of = [](const auto& entry) { return entry.first.text_at("kafka_topic"); };
  std::erase_if(entries, [&](const auto& entry) {
    return topic_of(entry).empty() || (!altered.empty() && std::ranges::count(altered, topic_of(entry), topic_of) == 0);
  });
  for (auto& [partition, entry] : entries) entry = acknowledged_entry(entry);
  return entries.empty() ? Result<>() : herder.put_offsets(connector, entries);
}

Result<kafka::Offsets> read_group_offsets(const SinkGroup& group) {
  kafka::Offsets out;
  DOHLE_TRY(with_admin(group, "Describe", [&](kafka::Admin& client) -> std::optional<kafka::Error> {
    const auto offsets = client.list_group_offsets(group.id).get();
    if (!offsets) return offsets.error();
    out = *offsets;
    return std::nullopt;
  }));
  return out;
}

// Raises a sink's offsets in the topics that `altered` names to the log start offsets, which accepts the gaps.
Result<> skip_deleted_records(const SinkGroup& group, const OffsetList& altered) {
  DOHLE_ASSIGN(kafka::Offsets committed, read_group_offsets(group));
  const auto topic_of = [](const auto& entry) { return entry.first.text_at("kafka_topic"); };
  PartitionOffsets wanted;
  for (const auto& [partition, position] : committed) {
    if (std::ranges::count(altered, partition.topic, topic_of) > 0) wanted[partition] = kEarliestOffset;
  }
  if (wanted.empty()) return {};
  return with_admin(group, "Read", [&](kafka::Admin& client) -> std::optional<kafka::Error> {
    const auto starts = client.list_offsets(wanted).get();
    if (!starts) return starts.error();
    kafka::Offsets raised;
    for (const auto& [partition, start] : *starts) {
      if (!start && start.error().code == kafka::ErrorCode::kTopicAuthorizationFailed) return start.error();
      if (start && *start > committed[partition].offset) raised[partition] = {.offset = *start};
    }
    if (raised.empty()) return std::nullopt;
    return once_group_is_empty([&] { return client.alter_group_offsets(group.id, raised).get(); });
  });
}

Result<OffsetList> list_sink_offsets(const SinkGroup& group) {
  OffsetList out;
  DOHLE_ASSIGN(const auto offsets, read_group_offsets(group));
  for (const auto& [partition, committed] : offsets) {
    out.emplace_back(object({{"kafka_topic", partition.topic}, {"kafka_partition", partition.partition}}),
                     object({{"kafka_offset", committed.offset}}));
  }
  return out;
}

Result<> write_sink_offsets(const SinkGroup& group, const OffsetList& offsets) {
  DOHLE_ASSIGN(const SinkOffsetChanges changes, read_sink_offsets(offsets));
  if (!changes.altered.empty()) {
    DOHLE_TRY(with_admin(group, "Read", [&](kafka::Admin& client) {
      return once_group_is_empty([&] { return client.alter_group_offsets(group.id, changes.altered).get(); });
    }));
  }
  if (!changes.deleted.empty()) {
    DOHLE_TRY(with_admin(group, "Delete", [&](kafka::Admin& client) {
      return once_group_is_empty([&] { return client.delete_group_offsets(group.id, changes.deleted).get(); });
    }));
  }
  return {};
}

}  // namespace

Result<OffsetList> read_offsets(const std::string& body) {
  DOHLE_ASSIGN(const Value json, parse_json(body));
  const Value::List& list = json_items(json_member(json, "offsets"));
  if (list.empty()) return fail(Errc::kMalformed, "\"offsets\" must be a list of partitions and offsets");
  OffsetList out;
  for (const Value& one : list) {
    const Value& partition = json_member(one, "partition");
    const Value& offset = json_member(one, "offset");
    // As with Kafka's workers, one without an offset is forgotten.
    if (partition.as<Value::Map>() == nullptr || (!offset.is_null() && offset.as<Value::Map>() == nullptr)) {
      return fail(Errc::kMalformed,
                  "each of \"offsets\" must have an object \"partition\", and an object or null as \"offset\"");
    }
    out.emplace_back(partition, offset);
    // The operator declares that this position is valid in the source as it is now.
    if (auto* members = out.back().second.as<Value::Map>()) {
      std::erase_if(*members, [](const Value::Entry& member) { return member.key == Value(kSourceIdentity); });
    }
  }
  return out;
}

Result<> check_source_offsets(std::string_view class_name, const OffsetList& offsets) {
  if (class_name != "org.apache.kafka.connect.file.FileStreamSourceConnector") return {};
  for (const auto& [partition, offset] : offsets) {
    if (offset.is_null()) continue;
    if (partition.text_at("filename").empty())
      return fail(Errc::kMalformed, R"("partition" of this connector must have "filename")");
    if (json_integer(offset, "position").value_or(-1) < 0)
      return fail(Errc::kMalformed, R"("offset" of this connector must have "position", a non-negative integer)");
  }
  return {};
}

Result<SinkOffsetChanges> read_sink_offsets(const OffsetList& offsets) {
  SinkOffsetChanges changes;
  for (const auto& [partition, offset] : offsets) {
    const auto number = number_or_text_at(partition, "kafka_partition");
    const std::string_view topic = partition.text_at("kafka_topic");
    const auto place = number_or_text_at(offset, "kafka_offset");
    if (topic.empty() || !number || (!place && !offset.is_null())) {
      return fail(Errc::kMalformed,
                  "a sink's partition must have kafka_topic and kafka_partition, its offset kafka_offset");
    }
    if (!std::in_range<std::int32_t>(*number)) return fail(Errc::kMalformed, "kafka_partition must fit 32 bits");
    const kafka::TopicPartition id{std::string(topic), static_cast<std::int32_t>(*number)};
    if (place) {
      changes.altered[id] = {.offset = *place};
    } else {
      changes.deleted.push_back(id);
    }
  }
  return changes;
}

Result<kafka::Admin> RestFace::admin() const {
  return open_rest_admin(client_settings(herder_.options().worker, "admin"));
}

Reply RestFace::show_offsets(const http::Request& request) {
  const auto connector = find(name_of(request));
  if (!connector) return no_connector(name_of(request));
  const PropertyMap& config = connector->config;
  if (runs_in_java(config, plugin_of(config))) return list_java_offsets(config, herder_.options().look_up);
  const std::string name = name_of(request);
  const ResolvedConfig resolved(config, herder_.options().look_up);
  const auto offsets = type_of(config) == "source"
                           ? herder_.offsets().all(name)
                           : list_sink_offsets(sink_group(herder_.options().worker, name, resolved));
  if (!offsets) return refusal(500, resolved.concealed(offsets.error().message));
  Value::List out;
  for (const auto& [partition, offset] : *offsets)
    out.emplace_back(object({{"partition", partition}, {"offset", offset}}));
  return {.body = object({{"offsets", std::move(out)}})};
}

// A stopped connector's tasks have a moment to end, and what they store last must not come after what people say.
Result<> RestFace::wait_for_end(const std::string& name) const {
  const auto is_running = [&] {
    return std::ranges::any_of(herder_.running(), [&](const TaskId& id) { return id.connector == name; });
  };
  runtime::Cancellation pause;
  for (int tries = 0; is_running(); ++tries) {
    if (tries == kMostTries) return fail(Errc::kTimedOut, "The tasks of " + name + " have not stopped yet");
    static_cast<void>(pause.wait(kBetweenTries));
  }
  return {};
}

Reply RestFace::change_offsets(const http::Request& request) {
  const std::string name = name_of(request);
  const ConnectorLocks::Hold lock(locks_, name);
  const auto connector = find(name);
  if (!connector) return no_connector(name);
  if (connector->target != TargetState::kStopped)
    return refusal(400, "Offsets can be changed only while the connector is stopped: PUT stop first");
  const bool deletes_all = request.method == "DELETE";
  const auto altered = deletes_all ? OffsetList() : read_offsets(request.body);
  if (!altered) return refusal(400, "The body cannot be read: " + altered.error().message);
  const bool is_source = type_of(connector->config) == "source";
  const Plugin* plugin = plugin_of(connector->config);
  const auto checked = check_source_offsets(plugin == nullptr ? "" : plugin->class_name, *altered);
  if (!checked) return refusal(400, checked.error().message);
  if (const auto ended = wait_for_end(name); !ended) return refusal(500, ended.error().message);

  const ResolvedConfig resolved(connector->config, herder_.options().look_up);
  const SinkGroup group = sink_group(herder_.options().worker, name, resolved);
  const std::string outcome = deletes_all ? "deleted" : "altered";
  Reply reply{.body = object({{"message", "The offsets of the connector have been " + outcome}})};
  if (runs_in_java(connector->config, plugin)) {
    const Value body = deletes_all ? Value() : *parse_json(request.body);
    reply = modify_java_offsets(connector->config, herder_.options().look_up, body);
  } else {
    auto offsets = altered;
    if (deletes_all) offsets = is_source ? herder_.offsets().all(name) : list_sink_offsets(group);
    if (!offsets) return refusal(500, resolved.concealed(offsets.error().message));
    if (deletes_all) std::ranges::fill(*offsets | std::views::values, Value());
    const auto done = is_source ? herder_.put_offsets(name, *offsets) : write_sink_offsets(group, *offsets);
    if (!done) return refusal(done.error().code == Errc::kMalformed ? 400 : 500, resolved.concealed(done.error().message));
  }
  if (is_source || reply.status != 200) return reply;
  // The offsets are altered in any case. If this fails, the task reports its gap again.
  static_cast<void>(skip_deleted_records(group, *altered));
  const auto acknowledged = acknowledge_topics(herder_, name, *altered);
  return acknowledged ? reply : refusal(500, acknowledged.error().message);
}

}  // namespace dohle::connect
