// The bytes of EarlyAckTopics (docs/development/PROTOCOL.md).
#pragma once

#include <optional>

#include <base/reader.h>
#include <metadata/early_ack_topics.h>
#include <protocol/message.h>
#include <protocol/writer.h>

namespace dohle::metadata {

void write_early_ack_topics(protocol::Writer& writer, const EarlyAckTopics& list);
// Fails `reader` if the list is malformed.
[[nodiscard]] EarlyAckTopics parse_early_ack_topics(Reader& reader);

// As a tagged field of RegisterBrokerRecord and BrokerRegistrationChangeRecord.
void add_early_ack_topics(protocol::UnknownTags& tags, const EarlyAckTopics& list);
// Returns nothing if the field is missing or malformed.
[[nodiscard]] std::optional<EarlyAckTopics> read_early_ack_topics(const protocol::UnknownTags& tags);

}  // namespace dohle::metadata
