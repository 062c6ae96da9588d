// BatchCleaner: what is left of a batch once its keys have later records. No I/O; any thread, one at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <records/batch.h>
#include <records/codec.h>
#include <records/record.h>
#include <storage/log_config.h>

#include "cleaner/cleaned_transactions.h"
#include "cleaner/key_offsets.h"
#include "producers/producer_state.h"

namespace dohle::storage {

using ActiveProducers = std::map<ProducerId, ProducerEntry>;

class BatchCleaner {
 public:
  struct Setup {
    const KeyOffsets& latest;
    Offset mapped_end;  // `latest` knows the keys of the dirty part up to here
    const ActiveProducers& producers;
    std::int64_t now_ms = 0;
    std::int64_t delete_retention_ms = 0;
    Offset keeps_tombstones_from{kMaxLong};  // and markers, even past their delete horizon
  };
  BatchCleaner(Setup setup, CleanedTransactions& transactions) : setup_(setup), transactions_(transactions) {}

  // Appends to `out` what is left: the batch as it is, one with fewer records or with none, or nothing. A batch without
  // records keeps its place and its producer's number.
  [[nodiscard]] Result<> clean(const records::BatchView& batch, std::vector<std::uint8_t>& out);
  [[nodiscard]] bool has_kept_tombstones() const { return has_kept_tombstones_; }

 private:
  struct Verdict {
    std::vector<bool> kept;  // by record
    std::size_t count = 0;
    bool needs_horizon = false;  // something is to go later, and nothing says when
  };
  [[nodiscard]] Result<Verdict> judge(const records::BatchView& batch);
  // What decides about a record.
  struct Facts {
    Offset offset;
    std::optional<KeyOffsets::Digest> key;
    bool is_tombstone = false;
  };
  [[nodiscard]] bool keeps(const records::BatchView& batch, const Facts& record) const;
  // After a restart the batches that a producer may send again are known by what the log has of them, and its epoch by
  // its last marker, if that is all.
  [[nodiscard]] bool tells_of_producer(const records::BatchView& batch) const;
  [[nodiscard]] bool is_past_horizon(const records::BatchView& batch) const;
  [[nodiscard]] Result<> rebuild(const records::BatchView& batch, const Verdict& verdict,
                                 std::vector<std::uint8_t>& out);

  Setup setup_;
  CleanedTransactions& transactions_;
  records::Decompressor decompressor_;
  std::vector<Facts> facts_;  // of a batch
  bool has_kept_tombstones_ = false;
};

}  // namespace dohle::storage
