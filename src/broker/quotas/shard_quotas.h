// ShardQuotas: the client quotas as one shard applies them. What a client uses counts for all shards together.
//
// Whoever is over a quota gets the answer at once, with the time to wait in it, and the connection is not read from
// until that has passed (KIP-219). Without quotas a request costs one look at has_any().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <base/hash_map.h>
#include <metadata/client_quotas.h>
#include <metadata/publisher.h>
#include <runtime/clock.h>
#include <runtime/shard.h>
#include <runtime/task.h>

#include "quotas/client_meters.h"
#include "quotas/quota_window.h"

namespace dohle::broker {

class ShardQuotas {
 public:
  // Of one client: its user's name and its client id.
  struct Client {
    std::string_view user;
    std::string_view client_id;
  };
  // `meters` live on `meters_shard`. All arguments outlive the object.
  ShardQuotas(runtime::Shard& shard, runtime::Shard& meters_shard, ClientMeters& meters, const QuotaWindow& window)
      : shard_(shard), meters_shard_(meters_shard), meters_(meters), window_(window) {}

  void on_metadata_update(const metadata::MetadataUpdate& update);
  [[nodiscard]] bool has_any() const { return quotas_.has_any(); }
  [[nodiscard]] bool has(metadata::QuotaKind kind) const { return quotas_.has(kind); }

  // Counts `amount` and says how long the client has to wait. Both views outlive the task.
  [[nodiscard]] runtime::Task<runtime::Duration> charge(metadata::QuotaKind kind, Client client, double amount);
  struct Admission {
    bool is_admitted = true;
    runtime::Duration throttle{0};
  };
  // Counts the records of a fetch response, unless the client is already over its quota: they must then not be sent.
  // All connections together therefore exceed the quota by at most one response.
  [[nodiscard]] runtime::Task<Admission> admit_fetch(Client client, double bytes);
  // More than this at once could not be had without waiting, however little was used before.
  [[nodiscard]] std::uint64_t most_at_once(metadata::QuotaKind kind, Client client) const;

 private:
  struct Entry {
    double limit = 0;  // 0: none
    ClientMeterRef meter;
  };
  [[nodiscard]] runtime::Task<Entry> entry_of(metadata::QuotaKind kind, Client client);

  runtime::Shard& shard_;
  runtime::Shard& meters_shard_;
  ClientMeters& meters_;
  const QuotaWindow& window_;
  metadata::ClientQuotas quotas_;
  std::uint64_t version_ = 0;            // of quotas_
  HashMap<std::string, Entry> entries_;  // by kind, user and client id
};

}  // namespace dohle::broker
