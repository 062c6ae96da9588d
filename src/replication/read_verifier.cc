#include <replication/read_verifier.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/hash_map.h>
#include <base/mark.h>
#include <runtime/contiguous.h>
#include <storage/damage.h>

namespace dohle::replication {

Result<> keep_valid_batches(storage::Log& log, PartitionRead& read) {
  const auto all = runtime::contiguous(read.records);
  const auto valid_bytes = all ? storage::find_damaged_batch(all->bytes(), log.log_end(), log.latest_epoch()) : 0U;
  if (!valid_bytes) return {};
  DOHLE_MARK("replication.damage_in_a_read");
  log.suspect_damage({read.segment, read.segment.next()});
  if (!all) return fail(Errc::kStorage, all.error().message);
  if (*valid_bytes == 0) return fail(Errc::kCorrupt, "the first batch is damaged");
  read.records = {all->sub(0, *valid_bytes)};
  read.bytes = *valid_bytes;
  read.has_more = true;
  read.next_offset = kNoOffset;
  return {};
}

bool ReadVerifier::is_due(Partition& partition, const ReadRequest& request, const PartitionRead& read,
                          runtime::MonotonicTime now) {
  if (partition.log().has_damage()) return true;
  if (request.follower) {
    // A follower checks every batch itself, and asks for the same offset again after it has rejected one.
    constexpr std::uint64_t kSpread = 1'000'003;
    std::uint64_t key = FixedHash{}(partition.id());
    key = (key * kSpread) + static_cast<std::uint64_t>(request.follower->follower.value());
    key = (key * kSpread) + static_cast<std::uint64_t>(request.from.value());
    if (std::exchange(served_[key % served_.size()], key) == key) return true;
  }
  const double seconds = std::chrono::duration<double>(now - std::exchange(refilled_at_, now)).count();
  budget_bytes_ = std::min(budget_bytes_ + (seconds * kBytesPerSecond), kBytesPerSecond);
  const auto bytes = static_cast<double>(read.bytes);
  if (budget_bytes_ < bytes) return false;
  budget_bytes_ -= bytes;
  return true;
}

}  // namespace dohle::replication
