#include "group/classic_messages.h"

#include <set>
#include <stdexcept>
#include <utility>

#include <base/crc32c.h>
#include <base/reader.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/consumer_protocol_assignment.h>
#include <protocol/messages/consumer_protocol_subscription.h>
#include <protocol/writer.h>

#include "core/wire.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int8_t kClassicFormat = 1;
constexpr std::int16_t kEnvelopeVersion = 0;

void append_tasks(std::string& out, const std::set<TaskId>& tasks) {
  append_number(out, static_cast<std::int32_t>(tasks.size()));
  for (const TaskId task : tasks) {
    append_number(out, task.subtopology);
    append_number(out, task.partition);
  }
}

void append_assigned(std::string& out, const AssignedTasks& tasks) {
  append_tasks(out, tasks.active);
  append_tasks(out, tasks.standby);
  append_number<std::int8_t>(out, tasks.must_rejoin ? 1 : 0);
}

void append_host(std::string& out, const HostInfo& server) {
  append_sized(out, server.host);
  append_number(out, server.port);
}

std::set<TaskId> read_tasks(FieldReader& fields) {
  std::set<TaskId> tasks;
  for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
    tasks.insert(TaskId{fields.number<std::int32_t>(), fields.number<std::int32_t>()});
  }
  return tasks;
}

AssignedTasks read_assigned(FieldReader& fields) {
  return {read_tasks(fields), read_tasks(fields), fields.number<std::int8_t>() != 0};
}

HostInfo read_host(FieldReader& fields) { return {fields.sized().str(), fields.number<std::uint16_t>()}; }

template <typename Envelope>
std::vector<std::uint8_t> wrap(Envelope envelope, std::string_view user_data) {
  envelope.user_data = Blob(std::vector<std::uint8_t>(user_data.begin(), user_data.end()));
  protocol::Writer writer;
  writer.write(kEnvelopeVersion);
  envelope.encode(writer, kEnvelopeVersion);
  const dohle::Bytes bytes = writer.bytes();
  return {bytes.begin(), bytes.end()};
}

template <typename Envelope, typename Message>
std::optional<Message> unwrap(dohle::Bytes bytes, Message (*read)(FieldReader&)) {
  dohle::Reader reader(bytes);
  if (reader.read<std::int16_t>() < 0 || !reader.ok()) return std::nullopt;
  const auto envelope = Envelope::decode(reader, kEnvelopeVersion);
  if (!envelope || !envelope->user_data) return std::nullopt;
  try {
    FieldReader fields(as_text(envelope->user_data->get()));
    if (fields.number<std::int8_t>() != kClassicFormat) return std::nullopt;
    return read(fields);
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

ClassicSubscription read_subscription(FieldReader& fields) {
  return {fields.number<std::uint64_t>(),
          read_host(fields),
          fields.number<std::int8_t>() != 0,
          {fields.sized().str(), read_tasks(fields), read_tasks(fields), read_tasks(fields)}};
}

ClassicAssignment read_assignment(FieldReader& fields) {
  ClassicAssignment out{fields.number<std::uint64_t>(), fields.number<std::int16_t>(), fields.sized().str()};
  for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
    const std::string topic = fields.sized().str();
    out.partitions[topic] = fields.number<std::int32_t>();
  }
  out.tasks = read_assigned(fields);
  for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
    out.hosts.push_back({read_host(fields), read_assigned(fields)});
  }
  return out;
}

}  // namespace

std::string classic_protocol_name(const TopologyPlan& plan) {
  std::string text;
  for (const Subtopology& subtopology : plan.subtopologies) {
    if (subtopology.is_global) continue;
    text += fmt::format("{}:", subtopology.id);
    for (const std::size_t node : subtopology.nodes) text += plan.graph.nodes()[node].source.pattern.value_or("");
    text += fmt::format("{}>{};", fmt::join(subtopology.source_topics, ","),
                        fmt::join(subtopology.repartition_sink_topics, ","));
    for (const auto* topics : {&subtopology.repartition_source_topics, &subtopology.changelog_topics}) {
      for (const InternalTopic& topic : *topics) text += fmt::format("{}={},", topic.name, topic.partitions);
    }
  }
  return fmt::format("dohle-streams-{}-{:08x}", kClassicFormat, crc32c(as_bytes(text)));
}

std::vector<std::uint8_t> encode(const ClassicSubscription& subscription, const TopologyPlan& plan) {
  std::string out;
  append_number(out, kClassicFormat);
  append_number(out, subscription.join_id);
  append_host(out, subscription.server);
  append_number<std::int8_t>(out, subscription.stops_application ? 1 : 0);
  const MemberTasks& tasks = subscription.tasks;
  append_sized(out, tasks.process_id);
  for (const auto* list : {&tasks.active, &tasks.standby, &tasks.stored}) append_tasks(out, *list);
  // The coordinator lets the offsets of all other topics expire.
  protocol::ConsumerProtocolSubscription envelope;
  for (const Subtopology& subtopology : plan.subtopologies) {
    if (subtopology.is_global) continue;
    for (std::string& topic : input_topics_of(subtopology)) envelope.topics.emplace_back(std::move(topic));
  }
  return wrap(std::move(envelope), out);
}

std::vector<std::uint8_t> encode(const ClassicAssignment& assignment, const TopologyPlan& plan) {
  std::string out;
  append_number(out, kClassicFormat);
  append_number(out, assignment.join_id);
  append_number(out, assignment.error_code);
  append_sized(out, assignment.error_message);
  append_number(out, static_cast<std::int32_t>(assignment.partitions.size()));
  for (const auto& [topic, count] : assignment.partitions) {
    append_sized(out, topic);
    append_number(out, count);
  }
  append_assigned(out, assignment.tasks);
  append_number(out, static_cast<std::int32_t>(assignment.hosts.size()));
  for (const HostedTasks& host : assignment.hosts) {
    append_host(out, host.server);
    append_assigned(out, host.tasks);
  }
  protocol::ConsumerProtocolAssignment envelope;
  auto& rows = envelope.assigned_partitions;
  for (const TopicPartition& input : input_partitions(plan, assignment.partitions, assignment.tasks.active)) {
    if (rows.empty() || rows.back().topic.get() != input.topic) rows.emplace_back().topic = Text(input.topic);
    rows.back().partitions.push_back(input.partition);
  }
  return wrap(std::move(envelope), out);
}

std::optional<ClassicSubscription> decode_classic_subscription(dohle::Bytes bytes) {
  return unwrap<protocol::ConsumerProtocolSubscription>(bytes, read_subscription);
}

std::optional<ClassicAssignment> decode_classic_assignment(dohle::Bytes bytes) {
  return unwrap<protocol::ConsumerProtocolAssignment>(bytes, read_assignment);
}

}  // namespace dohle::v1::streams::detail
