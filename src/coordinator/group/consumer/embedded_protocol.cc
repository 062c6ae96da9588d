#include "group/consumer/embedded_protocol.h"

#include <algorithm>

#include <base/reader.h>
#include <protocol/messages/consumer_protocol_assignment.h>
#include <protocol/messages/consumer_protocol_subscription.h>

#include "group/record_bytes.h"

namespace dohle::coordinator {
namespace {

using protocol::ConsumerProtocolAssignment;
using protocol::ConsumerProtocolSubscription;

// Newer versions only add at the end: they are read as the newest that is known.
template <typename Message>
Result<std::int16_t> read_version(Reader& reader) {
  const auto version = reader.read<std::int16_t>();
  if (reader.ok() && version >= Message::kMinVersion) return std::min(version, Message::kMaxVersion);
  return fail(Errc::kMalformed, "no version of the consumer protocol");
}

template <typename Message>
Result<Message> read_message(Bytes bytes) {
  Reader reader(bytes);
  DOHLE_ASSIGN(const auto version, read_version<Message>(reader));
  return Message::decode(reader, version);
}

template <typename Rows>
Partitions by_id(const Rows& rows, const MetadataView& view) {
  Partitions out;
  for (const auto& row : rows) {
    const auto topic = view.find_topic(row.topic.get());
    if (topic) out[topic->id].insert(row.partitions.begin(), row.partitions.end());
  }
  return out;
}

}  // namespace

Result<ClassicSubscription> read_subscription(Bytes metadata, const MetadataView& view) {
  DOHLE_ASSIGN(const auto message, read_message<ConsumerProtocolSubscription>(metadata));
  ClassicSubscription out{.topics = topic_names(message.topics)};
  if (message.rack_id && !message.rack_id->empty()) out.rack = message.rack_id->str();
  out.owned = by_id(message.owned_partitions, view);
  return out;
}

Result<Partitions> read_assignment(Bytes assignment, const MetadataView& view) {
  if (assignment.empty()) return Partitions{};
  DOHLE_ASSIGN(const auto message, read_message<ConsumerProtocolAssignment>(assignment));
  if (message.user_data && !message.user_data->empty()) {
    return fail(Errc::kUnsupported, "the assignment holds data of a custom assignor");
  }
  return by_id(message.assigned_partitions, view);
}

Result<ByteVector> write_assignment(const Partitions& partitions, Bytes metadata, const MetadataView& view) {
  Reader reader(metadata);
  DOHLE_ASSIGN(const auto version, read_version<ConsumerProtocolAssignment>(reader));
  ConsumerProtocolAssignment message;
  for (const auto& [id, numbers] : partitions) {
    const auto topic = view.find_topic(id);
    if (!topic) continue;
    message.assigned_partitions.push_back({.topic = topic->name, .partitions = {numbers.begin(), numbers.end()}});
  }
  return encode_value(message, version);
}

}  // namespace dohle::coordinator
