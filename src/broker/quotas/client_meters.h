// ClientMeters: what the clients with a quota have used of it, of all shards together. Lives on shard 0; the meters are
// used from every shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <metadata/client_quotas.h>
#include <runtime/clock.h>

#include "metrics/samples.h"

namespace dohle::broker {

struct ClientMeter {
  metadata::QuotaUse use;
  // For the metrics.
  std::atomic<double> amount{0};
  std::atomic<std::int64_t> throttles{0};
  std::atomic<std::int64_t> throttled_ms{0};
};
using ClientMeterRef = std::shared_ptr<ClientMeter>;

// Who shares a meter.
struct MeterKey {
  metadata::QuotaKind kind = metadata::QuotaKind::kProduce;
  std::string user;
  std::string client_id;
  friend auto operator<=>(const MeterKey&, const MeterKey&) = default;
};

class ClientMeters {
 public:
  [[nodiscard]] ClientMeterRef find_or_make(const MeterKey& key, runtime::MonotonicTime now);
  // Rates and throttle times since some seconds ago, under Kafka's names.
  void add_samples(runtime::MonotonicTime now, Samples& out);

 private:
  struct Reading {
    runtime::MonotonicTime at;
    double amount = 0;
    std::int64_t throttles = 0;
    std::int64_t throttled_ms = 0;
  };
  struct Row {
    ClientMeterRef meter;
    Reading before;
    Reading last;
    runtime::MonotonicTime used;  // as far as the metrics know
  };
  static Reading read(const ClientMeter& meter, runtime::MonotonicTime now);
  void forget_idle(runtime::MonotonicTime now);

  std::map<MeterKey, Row> rows_;
  std::size_t look_at_ = 1000;  // with so many, those that are idle are looked for
};

}  // namespace dohle::broker
