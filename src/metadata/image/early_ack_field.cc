#include <metadata/early_ack_field.h>

#include <algorithm>
#include <cstdint>

#include <base/collections.h>

namespace dohle::metadata {
namespace {

constexpr std::uint32_t kEarlyAckTopicsTag = 10'008;

}  // namespace

void write_early_ack_topics(protocol::Writer& writer, const EarlyAckTopics& list) {
  writer.write(list.version);
  writer.write_bool(list.is_all);
  writer.write(static_cast<std::uint16_t>(list.topics.size()));
  for (const TopicId& topic : list.topics) writer.write_uuid(topic.uuid);
}

EarlyAckTopics parse_early_ack_topics(Reader& reader) {
  EarlyAckTopics list{.version = reader.read<std::int64_t>(), .is_all = reader.read_bool()};
  for (auto left = reader.read<std::uint16_t>(); left > 0 && reader.ok(); --left) {
    list.topics.push_back({reader.read_uuid()});
  }
  if (list.version < 0 || list.topics.size() > EarlyAckTopics::kMaxTopics || !std::ranges::is_sorted(list.topics)) {
    reader.set_failed();
  }
  return list;
}

void add_early_ack_topics(protocol::UnknownTags& tags, const EarlyAckTopics& list) {
  protocol::Writer writer;
  write_early_ack_topics(writer, list);
  tags.push_back({kEarlyAckTopicsTag, Blob::copy_of(writer.bytes())});
}

std::optional<EarlyAckTopics> read_early_ack_topics(const protocol::UnknownTags& tags) {
  const auto* field = find_by(tags, &protocol::UnknownTag::tag, kEarlyAckTopicsTag);
  if (field == nullptr) return std::nullopt;
  Reader reader(field->data.get());
  EarlyAckTopics list = parse_early_ack_topics(reader);
  if (!reader.ok()) return std::nullopt;
  return list;
}

}  // namespace dohle::metadata
