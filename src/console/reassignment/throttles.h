// Throttles: the replication throttles of the reassignments that the console has started in one cluster, for all its
// users. A forgotten throttle slows down every later recovery of a replica, so the settings return to their earlier
// values as soon as no reassignment is running.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <client/admin.h>
#include <client/replica_throttle.h>

#include "core/requests.h"

namespace dohle::console {

class Throttles {
 public:
  // Held from set() until the reassignment has been started.
  [[nodiscard]] runtime::Task<runtime::Mutex::Hold> lock() { return mutex_.lock(); }
  // Brokers that are down are left out. `admin` becomes the owner: its principal has the rights to undo the change.
  [[nodiscard]] runtime::Task<client::Answer<>> set(client::Admin& admin, client::Moves moves,
                                                    std::int64_t bytes_per_second);
  [[nodiscard]] bool is_owned_by(const client::Admin& admin) const { return owner_ == &admin; }
  // Does nothing unless `admin` is the owner. A retriable failure is retried by the next call.
  [[nodiscard]] runtime::Task<void> restore_if_finished(client::Admin& admin);
  // 0 if there is no throttle.
  [[nodiscard]] std::int64_t bytes_per_second() const { return bytes_per_second_; }

 private:
  using Resource = std::pair<ConfigScope, std::string>;
  using Settings = std::map<Resource, std::map<std::string, std::optional<std::string>>>;

  // The values that are set on the resources themselves, for the keys of `wanted`.
  [[nodiscard]] static runtime::Task<client::Answer<Settings>> read(client::Admin& admin, Settings wanted);
  [[nodiscard]] static runtime::Task<client::Answer<>> write(client::Admin& admin, const Settings& settings);
  [[nodiscard]] runtime::Task<client::Answer<>> restore(client::Admin& admin);

  const client::Admin* owner_ = nullptr;
  Settings earlier_;
  std::int64_t bytes_per_second_ = 0;
  runtime::Mutex mutex_;
};

}  // namespace dohle::console
