#include "group/classic_messages.h"

#include <concepts>
#include <ranges>
#include <stdexcept>
#include <utility>

#include <base/crc32c.h>
#include <base/reader.h>
#include <client/requests.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/consumer_protocol_assignment.h>
#include <protocol/messages/consumer_protocol_subscription.h>
#include <protocol/writer.h>
#include <boost/pfr.hpp>

#include "core/wire.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr std::int8_t kClassicFormat = 1;
constexpr std::int16_t kEnvelopeVersion = 0;

template <typename T>
using WireInteger = std::conditional_t<std::same_as<T, bool>, std::uint8_t, T>;

static_assert(boost::pfr::tuple_size_v<HostInfo> == 2 && boost::pfr::tuple_size_v<TaskId> == 2,
              "a new field of a public struct must not change the format");
static_assert(boost::pfr::tuple_size_v<MemberTasks> == 4 && boost::pfr::tuple_size_v<AssignedTasks> == 3);

template <typename T>
void append_field(std::string& out, const T& field) {
  if constexpr (std::integral<T>) {
    append_number<WireInteger<T>>(out, field);
  } else if constexpr (std::same_as<T, std::string>) {
    append_sized(out, field);
  } else if constexpr (std::same_as<T, PartitionCounts::value_type>) {
    append_field(out, field.first);
    append_field(out, field.second);
  } else if constexpr (std::ranges::range<T>) {
    append_number(out, static_cast<std::int32_t>(field.size()));
    for (const auto& item : field) append_field(out, item);
  } else {
    boost::pfr::for_each_field(field, [&](const auto& member) { append_field(out, member); });
  }
}

template <typename T>
T read_field(FieldReader& fields) {
  if constexpr (std::integral<T>) {
    return fields.number<WireInteger<T>>();
  } else if constexpr (std::same_as<T, std::string>) {
    return fields.sized().str();
  } else if constexpr (std::same_as<T, PartitionCounts::value_type>) {
    return {read_field<std::string>(fields), read_field<std::int32_t>(fields)};
  } else if constexpr (std::ranges::range<T>) {
    T items;
    for (auto count = fields.number<std::int32_t>(); count > 0; --count) {
      items.insert(items.end(), read_field<typename T::value_type>(fields));
    }
    return items;
  } else {
    T object;
    boost::pfr::for_each_field(object, [&]<typename Member>(Member& member) { member = read_field<Member>(fields); });
    return object;
  }
}

template <typename Envelope, typename Message>
std::vector<std::uint8_t> wrap(Envelope envelope, const Message& message) {
  std::string user_data(1, kClassicFormat);
  append_field(user_data, message);
  envelope.user_data = Blob(std::vector<std::uint8_t>(user_data.begin(), user_data.end()));
  protocol::Writer writer;
  writer.write(kEnvelopeVersion);
  envelope.encode(writer, kEnvelopeVersion);
  const dohle::Bytes bytes = writer.bytes();
  return {bytes.begin(), bytes.end()};
}

template <typename Envelope, typename Message>
std::optional<Message> unwrap(dohle::Bytes bytes) {
  dohle::Reader reader(bytes);
  if (reader.read<std::int16_t>() < 0 || !reader.ok()) return std::nullopt;
  const auto envelope = Envelope::decode(reader, kEnvelopeVersion);
  if (!envelope || !envelope->user_data) return std::nullopt;
  try {
    FieldReader fields(as_text(envelope->user_data->get()));
    if (fields.number<std::int8_t>() != kClassicFormat) return std::nullopt;
    return read_field<Message>(fields);
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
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
  // The coordinator lets the offsets of all other topics expire.
  protocol::ConsumerProtocolSubscription envelope;
  for (const Subtopology& subtopology : plan.subtopologies) {
    if (subtopology.is_global) continue;
    for (std::string& topic : input_topics_of(subtopology)) envelope.topics.emplace_back(std::move(topic));
  }
  return wrap(std::move(envelope), subscription);
}

std::vector<std::uint8_t> encode(const ClassicAssignment& assignment, const TopologyPlan& plan) {
  protocol::ConsumerProtocolAssignment envelope;
  for (const TopicPartition& input : input_partitions(plan, assignment.partitions, assignment.tasks.active)) {
    client::topic_entry(envelope.assigned_partitions, input.topic).partitions.push_back(input.partition);
  }
  return wrap(std::move(envelope), assignment);
}

std::optional<ClassicSubscription> decode_classic_subscription(dohle::Bytes bytes) {
  return unwrap<protocol::ConsumerProtocolSubscription, ClassicSubscription>(bytes);
}

std::optional<ClassicAssignment> decode_classic_assignment(dohle::Bytes bytes) {
  return unwrap<protocol::ConsumerProtocolAssignment, ClassicAssignment>(bytes);
}

}  // namespace dohle::v1::streams::detail
