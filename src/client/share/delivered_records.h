// DeliveredRecords: the records of a share consumer's last poll, and how the application has acknowledged them. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include <client/consumer.h>

#include "acknowledgements.h"
#include "acquired_records.h"

namespace dohle::client {

class DeliveredRecords {
 public:
  // Never null. Later polls do not change the records.
  [[nodiscard]] std::shared_ptr<const ConsumerRecords> records() const { return records_; }
  [[nodiscard]] std::size_t size() const { return records_->size(); }

  // Forgets the records, after take_acknowledgements() has taken all their acknowledgements.
  void begin_poll();
  // Replaces the records with copies that have no key, value or headers.
  void discard_payloads();
  // As AcquiredRecords::take().
  [[nodiscard]] Answer<> add(AcquiredRecords& acquired, std::size_t max_records);
  // Whether all renewals of records that wait to be delivered again have a result.
  [[nodiscard]] bool renewals_complete() const;
  // Adds the records whose locks were renewed in time, and forgets the others. After renewals_complete().
  void add_renewed();

  // False if there is no such record, or its acknowledgement was taken.
  [[nodiscard]] bool acknowledge(std::string_view topic, std::int32_t partition, std::int64_t offset,
                                 AcknowledgeType type);
  // Until begin_poll(), accept_remaining() applies only to the first `count` records.
  void limit_accept(std::size_t count) { accept_limit_ = count; }
  void accept_remaining();
  void release_remaining();
  // Takes back the renewals that were not taken yet.
  void cancel_renewals();
  [[nodiscard]] bool all_acknowledged() const;
  // Those made since the last call, and those of the offsets that were skipped.
  [[nodiscard]] AcknowledgementList take_acknowledgements();

  [[nodiscard]] std::optional<AcquisitionLock> lock_of(const ConsumerRecord& record) const;

 private:
  // The records [begin, end), which have one source and ascending offsets.
  struct Run {
    ShareSource source;
    std::size_t begin = 0;
    std::size_t end = 0;
    std::vector<AcknowledgedRange> skipped;
  };
  struct State {
    std::optional<AcknowledgeType> type;
    bool taken = false;
  };
  struct Renewal {
    std::shared_ptr<const Acknowledgements> acknowledgements;
    AcquisitionLock lock;  // before the renewal
    std::shared_ptr<const ConsumerRecords> records;
    std::vector<std::size_t> indexes;
  };
  [[nodiscard]] std::optional<std::size_t> find(const Run& run, std::string_view topic, std::int32_t partition,
                                                std::int64_t offset) const;
  void add_run(Run run);

  std::shared_ptr<ConsumerRecords> records_ = std::make_shared<ConsumerRecords>();
  std::vector<State> states_;  // one for each record
  std::size_t accept_limit_ = SIZE_MAX;
  std::vector<Run> runs_;
  std::vector<Renewal> renewals_;
};

}  // namespace dohle::client
