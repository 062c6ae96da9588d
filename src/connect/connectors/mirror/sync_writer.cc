#include "connectors/mirror/sync_writer.h"

#include <array>
#include <span>

#include <fmt/format.h>

namespace dohle::connect::mm2 {

void SyncWriter::write(mirror::PartitionCopy& partition, const mirror::OffsetRun& run) {
  client::Producer::Callback on_done = [this, &partition](const client::Answer<client::RecordMetadata>& sent) {
    error_ = sent ? "" : fmt::format("Failed to write to {}: {}", topic_, sent.error().message);
    unacknowledged_rounds_ = 0;
    if (!sent) partition.on_sync_lost();
  };
  const KeyAndValue sync = encode(OffsetSync{partition.source(), run});
  const std::string length = std::to_string(run.length);
  const SourcePosition& position = partition.position();
  const std::string target_id = position.target_id.is_zero() ? "" : position.target_id.to_string();
  const std::string foreign = encode(position.foreign);
  const std::string inherited = encode(position.inherited);
  const std::array<records::Header, 5> headers{{{kRunLengthHeader, as_bytes(length)},
                                                {kTargetIdHeader, as_bytes(target_id)},
                                                {kForeignHeader, as_bytes(foreign)},
                                                {kInheritedHeader, as_bytes(inherited)},
                                                {kReplacesHeader, std::nullopt}}};
  // Copying never waits for a sync.
  const auto taken = producer_.send_now({.topic = topic_,
                                         .partition = 0,
                                         .key = as_bytes(sync.key),
                                         .value = as_bytes(sync.value),
                                         .headers = std::span(headers).first(run.replaces ? 5 : 4)},
                                        on_done);
  if (taken && *taken) return;
  partition.on_sync_lost();
  error_ = fmt::format("Failed to write to {}: {}", topic_,
                       taken ? taken->error().message : "the producer has no metadata or no buffer space");
}

void SyncWriter::check_acknowledgements() {
  if (producer_.unsettled() > 0 && ++unacknowledged_rounds_ > 1 && error_.empty())
    error_ = fmt::format("Writes to {} have not been acknowledged", topic_);
}

}  // namespace dohle::connect::mm2
