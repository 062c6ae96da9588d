// SinkOffsets: which offsets a sink task may commit. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "api/clients.h"

namespace dohle::connect {

// For each partition, the first offset that the task has buffered and not yet written.
using BufferedOffsets = std::map<SinkPartition, std::int64_t>;

class SinkOffsets {
 public:
  // The task has accepted the partition's records below `next_offset`.
  void accept(const kafka::TopicPartition& partition, std::int64_t next_offset) { accepted_[partition] = next_offset; }
  // Of the last accepted record. It goes with later commits, so that the next consumer detects a truncation.
  void set_leader_epoch(const kafka::TopicPartition& partition, std::int32_t epoch) { epochs_[partition] = epoch; }
  // Goes with all later commits of the partition. A change makes its offset unconfirmed.
  void set_metadata(const kafka::TopicPartition& partition, const std::string& metadata);
  [[nodiscard]] bool has_metadata(const kafka::TopicPartition& partition) const {
    return metadata_.contains(partition);
  }
  // Makes the accepted offsets committable, as far as they are not buffered.
  void update(const BufferedOffsets& buffered);
  // An offset stays among these until its commit has succeeded.
  [[nodiscard]] kafka::Offsets committable() const { return with_metadata(committable_); }
  // For an earlier result of committable(). A partition that has advanced since then stays committable.
  void mark_committed(const kafka::Offsets& committed);
  // The buffered offsets that are not known to be committed.
  [[nodiscard]] kafka::Offsets unconfirmed(const BufferedOffsets& buffered) const;
  void confirm(const kafka::Offsets& committed);
  // How many offsets are accepted but still buffered.
  [[nodiscard]] std::int64_t count(const BufferedOffsets& buffered) const;
  // Makes all buffered offsets unconfirmed again.
  void forget_confirmations() { confirmed_.clear(); }
  // The partition was revoked or lost.
  void forget(const kafka::TopicPartition& partition);

 private:
  [[nodiscard]] kafka::Offsets with_metadata(kafka::Offsets offsets) const;

  std::map<kafka::TopicPartition, std::string> metadata_;
  std::map<kafka::TopicPartition, std::int32_t> epochs_;
  std::map<kafka::TopicPartition, std::int64_t> accepted_;
  std::map<kafka::TopicPartition, std::optional<std::int64_t>> confirmed_;
  kafka::Offsets committable_;
};

}  // namespace dohle::connect
