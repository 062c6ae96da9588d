// Append: batches on their way into a log, and what is checked of them before the log is looked at. No I/O.
#pragma once

#include <cstdint>

#include <absl/container/inlined_vector.h>

#include <base/buffer.h>
#include <base/ids.h>
#include <base/result.h>
#include <records/validator.h>
#include <storage/batch_scan.h>
#include <storage/log.h>

#include "producers/producer_state.h"

namespace dohle::storage {

struct Append {
  Slice bytes;
  AppendOrigin origin;
  AppendInfo info;
  ProducerUpdate update;
  TransactionCheck transaction;
  std::int64_t now_ms = 0;  // wall clock
  // The batches were produced just now, so their producers may still retry them. False for copies of older batches.
  bool is_recent = false;
  bool awaits_commit = false;  // see AppendOptions
};

// What the validator is to hold a client's or a coordinator's records against.
[[nodiscard]] records::ValidationConfig validation_config(const LogConfig& config, const AppendOptions& options,
                                                          std::int64_t now_ms, LeaderEpoch epoch, Offset next);
[[nodiscard]] Append append_of_validated(records::Validated&& validated, const AppendOptions& options,
                                         std::int64_t now_ms);

// Batches that bring their offsets, of a leader elsewhere or of raft. Checks what Kafka checks of them, and leaves out
// what is not to be kept, which may be all.
[[nodiscard]] Result<Append> append_of_given(const Slice& records, LeaderEpoch epoch, AppendOrigin origin,
                                             std::int64_t now_ms);

// The batches of one append, which is almost always one.
using BatchPlaces = absl::InlinedVector<BatchPlace, 1>;
// With positions from zero.
[[nodiscard]] Result<> describe_batches(Bytes bytes, BatchPlaces& into);

}  // namespace dohle::storage
