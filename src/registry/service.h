// Service: a registry on one shard. Reads are answered from memory; changes are decided and written one after the
// other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <base/recent_values.h>
#include <client/cluster.h>
#include <registry/registry_config.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "catalog.h"
#include "reply.h"
#include "topic_log.h"

namespace dohle::registry {

struct RestTraffic {
  // By HTTP status. A series that appeared with its first error would hide that error from rate().
  std::map<int, std::uint64_t> responses{{200, 0}, {500, 0}};
  WindowedStat requests;
  WindowedStat errors;
  RecentValues latency_ms;
  std::vector<const http::Server*> listeners;
};

class Service {
 public:
  using Question = std::function<Checked<std::string>(const Catalog&)>;
  using Change = std::function<Checked<Decision>(const Catalog&)>;

  Service(client::Cluster& cluster, const RegistryConfig& config);

  [[nodiscard]] runtime::Task<client::Answer<>> open(bool waits_for_default_factor) {
    return log_.open(waits_for_default_factor);
  }
  void cut() { log_.cut(); }
  [[nodiscard]] runtime::Task<void> close() { return log_.close(); }
  // What a registry has acknowledged, every other one answers with. `settled` is what never changes once it is there,
  // like the schema of an id: that needs no look at the topic, unless it is missing.
  [[nodiscard]] runtime::Task<Checked<std::string>> ask(Question question, bool settled);
  // `change` may be asked several times, each time with a newer catalog.
  [[nodiscard]] runtime::Task<Checked<std::string>> change(Change change);
  // Takes in what others have written. While Kafka does not answer, what is known has to do.
  [[nodiscard]] runtime::Task<void> refresh();
  // Whether the last refresh reached the end of the topic.
  [[nodiscard]] bool is_current() const { return is_current_; }

  [[nodiscard]] RestTraffic& traffic() { return traffic_; }

  [[nodiscard]] const RegistryConfig& config() const { return config_; }
  [[nodiscard]] client::Cluster& cluster() { return cluster_; }

 private:
  client::Cluster& cluster_;
  const RegistryConfig& config_;
  std::int64_t refresh_not_before_ms_ = 0;
  bool is_current_ = true;
  RestTraffic traffic_;
  Catalog catalog_;
  TopicLog log_;
  runtime::Mutex writing_;
};

}  // namespace dohle::registry
