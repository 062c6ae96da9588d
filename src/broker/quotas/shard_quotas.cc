#include "quotas/shard_quotas.h"

#include <algorithm>
#include <chrono>
#include <limits>

namespace dohle::broker {
namespace {

using metadata::QuotaKind;
using runtime::Duration;

// Clients that a shard remembers; with more it begins anew.
constexpr std::size_t kMostEntries = 10'000;

std::string name_of(QuotaKind kind, ShardQuotas::Client client) {
  std::string out(1, static_cast<char>('0' + static_cast<int>(kind)));
  out.append(client.user).append(1, '\n').append(client.client_id);
  return out;
}

// Rounds to the protocol's milliseconds, and updates the metrics.
Duration record_throttle(ClientMeter& meter, Duration pause) {
  const auto pause_ms = std::chrono::round<std::chrono::milliseconds>(pause);
  if (pause_ms.count() == 0) return Duration(0);
  meter.throttles.fetch_add(1, std::memory_order_relaxed);
  meter.throttled_ms.fetch_add(pause_ms.count(), std::memory_order_relaxed);
  return pause_ms;
}

}  // namespace

void ShardQuotas::on_metadata_update(const metadata::MetadataUpdate& update) {
  if (!update.changes->security) return;
  quotas_ = metadata::ClientQuotas(update.image->security());
  entries_.clear();
  ++version_;
}

runtime::Task<ShardQuotas::Entry> ShardQuotas::entry_of(QuotaKind kind, Client client) {
  const std::string name = name_of(kind, client);
  if (const Entry* known = entries_.find(name)) co_return *known;
  const std::uint64_t version = version_;
  Entry entry;
  if (auto quota = quotas_.find(kind, client.user, client.client_id)) {
    entry.limit = quota->limit;
    const MeterKey key{kind, std::move(quota->user), std::move(quota->client_id)};
    const auto now = shard_.clock().now();
    entry.meter =
        co_await runtime::submit_to(meters_shard_, [this, &key, now] { return meters_.find_or_make(key, now); });
  }
  if (version == version_) {
    if (entries_.size() >= kMostEntries) entries_.clear();
    entries_[name] = entry;
  }
  co_return entry;
}

runtime::Task<Duration> ShardQuotas::charge(QuotaKind kind, Client client, double amount) {
  if (!has(kind)) co_return Duration(0);
  const Entry entry = co_await entry_of(kind, client);
  if (!entry.meter) co_return Duration(0);
  const auto now = shard_.clock().now();
  ClientMeter& meter = *entry.meter;
  // Each connection can add one more request to a debt. Kafka forgets what leaves its window, and so throttles a client
  // at N times its quota for N - 1 windows. This weight gives the same equilibrium, instead of a debt without bound.
  const auto debt = static_cast<double>(meter.use.excess(now, Duration(0)).count());
  const auto window = static_cast<double>(std::max<Duration>(window_.burst(), window_.size).count());
  // The throttle for request time is capped, so its debt is too.
  const Duration max_debt = kind == QuotaKind::kRequest ? window_.burst() * 2 : Duration::max();
  meter.use.try_add(debt > window ? amount * window / debt : amount, entry.limit, now, max_debt);
  meter.amount.fetch_add(amount, std::memory_order_relaxed);
  Duration pause = meter.use.excess(now, window_.burst());
  // As in Kafka, who computes too much is not held back for longer than this.
  if (kind == QuotaKind::kRequest) pause = std::min<Duration>(pause, window_.size);
  co_return record_throttle(meter, pause);
}

runtime::Task<ShardQuotas::Admission> ShardQuotas::admit_fetch(Client client, double bytes) {
  constexpr std::uint32_t kMaxJitterMs = 100;
  const Entry entry = co_await entry_of(QuotaKind::kFetch, client);
  if (!entry.meter) co_return Admission{};
  const auto now = shard_.clock().now();
  ClientMeter& meter = *entry.meter;
  const bool is_admitted = meter.use.try_add(bytes, entry.limit, now, window_.burst());
  if (is_admitted) meter.amount.fetch_add(bytes, std::memory_order_relaxed);
  Duration pause = meter.use.excess(now, window_.burst());
  // Without jitter, throttled connections return in the same order each time, and the first one takes the whole quota.
  if (pause > Duration(0)) {
    pause = pause + Duration(std::chrono::milliseconds(1 + shard_.random().below(kMaxJitterMs)));
  }
  co_return Admission{is_admitted, record_throttle(meter, pause)};
}

std::uint64_t ShardQuotas::most_at_once(QuotaKind kind, Client client) const {
  constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();
  if (!has(kind)) return kNoLimit;
  const Entry* known = entries_.find(name_of(kind, client));
  double limit = known == nullptr ? 0 : known->limit;
  if (known == nullptr) {
    const auto quota = quotas_.find(kind, client.user, client.client_id);
    if (quota) limit = quota->limit;
  }
  if (limit <= 0) return kNoLimit;
  const double most = limit * std::chrono::duration<double>(window_.burst()).count();
  return most >= 0x1p62 ? kNoLimit : static_cast<std::uint64_t>(most);
}

}  // namespace dohle::broker
