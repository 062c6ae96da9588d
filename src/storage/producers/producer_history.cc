#include "producers/producer_history.h"

#include <algorithm>
#include <limits>

#include <base/mark.h>

#include "segment/sound_batches.h"

namespace dohle::storage {

Result<ProducerState> ProducerHistory::state_at(Offset upto, Offset from) {
  DOHLE_ASSIGN(ProducerState state, snapshot_before(upto, from));
  DOHLE_TRY(replay(state, upto, std::numeric_limits<std::uint64_t>::max()));
  return state;
}

Result<ProducerState> ProducerHistory::snapshot_before(Offset upto, Offset from) {
  ProducerState state(expiration_ms_);
  DOHLE_ASSIGN(const bool found, snapshots_.load_newest(upto, now_ms_, state));
  if (!found) state.set_end(from);
  if (found) DOHLE_TRY(recall_batches(state));
  return state;
}

Result<bool> ProducerHistory::replay(ProducerState& state, Offset upto, std::uint64_t max_bytes) {
  for (auto at = segments_.floor(state.end()); state.end() < upto && at != segments_.end() && at->first < upto; ++at) {
    DOHLE_TRY(replay_into(state, *at->second, upto, max_bytes));
    if (max_bytes == 0) return false;
  }
  state.set_end(upto);
  return true;
}

// A snapshot of Apache Kafka or release 1.2 has only the last batch of each producer. The earlier ones, which a client
// may also retry, are taken from the last MiB of the log. Reading it also reports corruption there.
Result<> ProducerHistory::recall_batches(ProducerState& state) {
  constexpr std::uint64_t kRecallBytes = 1U << 20U;
  if (state.producers().empty() || segments_.empty() || state.end() <= segments_.first().base()) return {};
  std::map<ProducerId, ProducerEntry> read;
  auto at = segments_.floor(state.end().prev());
  std::uint64_t bytes = at->second->size();
  while (bytes < kRecallBytes && at->first > segments_.first().base()) {
    at = segments_.floor(at->first.prev());
    bytes += at->second->size();
  }
  for (; at != segments_.end() && at->first < state.end(); ++at) {
    DOHLE_TRY(recall_from(*at->second, bytes > kRecallBytes ? bytes - kRecallBytes : 0, state.end(), read));
    bytes = 0;
  }
  if (!read.empty()) DOHLE_MARK("storage.window_recalled");
  state.recall(read);
  return {};
}

// A batch that has rotted tells nothing; what lies behind it does.
Result<> ProducerHistory::recall_from(Segment& segment, std::uint64_t position, Offset upto,
                                      std::map<ProducerId, ProducerEntry>& read) {
  DOHLE_ASSIGN(const std::uint64_t from, batch_boundary(segment, position));
  return each_sound_batch(
      segment, from,
      [&](const records::BatchView& batch) -> Result<bool> {
        if (batch.base_offset() >= upto) return false;
        if (batch.has_producer_id() && !batch.is_control()) {
          read[batch.producer_id()].add(batch.producer_epoch(), ProducerBatch::of(batch));
        }
        return true;
      },
      [&](std::uint64_t at, Offset next, bool /*more*/) { tell_damaged_batch(segment, at, next); });
}

// Where a batch begins that lies at or a little before `position`.
Result<std::uint64_t> ProducerHistory::batch_boundary(Segment& segment, std::uint64_t position) {
  if (position == 0) return 0;
  DOHLE_ASSIGN(const OffsetIndexEntry last, segment.offset_index().last());
  std::int64_t low = segment.base().value();
  std::int64_t high = std::max(last.offset, segment.base()).value() + 1;
  std::uint64_t found = 0;
  while (low < high) {
    const std::int64_t middle = low + (high - low) / 2;
    const auto batch = segment.find(Offset(middle));
    if (!batch && batch.error().code != Errc::kCorrupt) return fail(batch.error());
    if (!batch || !*batch || (*batch)->position > position) {
      high = middle;
    } else {
      found = (*batch)->position;
      low = std::max(middle, (*batch)->last_offset.value()) + 1;
    }
  }
  return found;
}

Result<> ProducerHistory::replay_into(ProducerState& state, Segment& segment, Offset upto, std::uint64_t& bytes_left) {
  const Offset from = state.end();
  const auto first = segment.find(from);
  if (!first && first.error().code != Errc::kCorrupt) return fail(first.error());
  if (first && !*first) return {};
  const std::int64_t written_ms = segment.written_ms().value_or(-1);
  return each_sound_batch(
      segment, first ? (*first)->position : 0,
      [&](const records::BatchView& batch) -> Result<bool> {
        if (batch.last_offset() >= upto) return false;  // a truncation removes the whole batch
        if (batch.last_offset() < from) return true;
        DOHLE_TRY(state.replay(batch, written_ms));
        state.set_end(batch.next_offset());
        bytes_left -= std::min<std::uint64_t>(bytes_left, batch.size_bytes());
        return bytes_left > 0;
      },
      [](std::uint64_t /*at*/, Offset /*next*/, bool /*more*/) {});
}

}  // namespace dohle::storage
