// What the balancer learns from a series of observations. Only RecentMoves is stored: after a failover the other
// timers restart.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <placement/settings.h>

namespace dohle::placement {

// For how long brokers and disks have been down, and which brokers have restarted.
class BrokerHistory {
 public:
  // Marks dead and draining brokers and lost disks. Returns why no move may start, as a clause; empty if one may.
  [[nodiscard]] std::string observe(Cluster& cluster, const Settings& settings, std::int64_t now_ms);

 private:
  struct Record {
    std::int64_t epoch = kUnknown;
    std::int64_t down_since_ms = kUnknown;
    std::int64_t disk_offline_since_ms = kUnknown;
    std::int64_t returned_at_ms = kUnknown;  // while it catches up after a restart
    std::int64_t unsettled_at_ms = kUnknown;
  };
  static void update(Record& record, Broker& broker, bool is_lagging, const Settings& settings, std::int64_t now_ms);

  std::map<std::int32_t, Record> records_;
};

// The write rates of partitions, from the growth of their logs, which any broker reports.
class WriteRates {
 public:
  // Sets Partition::recent_write_rate, and write_rate once the partition has been observed for some minutes.
  void observe(Cluster& cluster, std::int64_t now_ms);

 private:
  // Both sums decay, so that recent growth counts most.
  struct Growth {
    double bytes = 0;
    double observed_ms = 0;

    void add(std::int64_t grown_bytes, double elapsed_ms, double decay);
    [[nodiscard]] std::int64_t rate() const;
  };
  struct Record {
    TopicPartition id;
    std::int32_t leader = kNoBroker;
    std::int64_t bytes = kUnknown;
    Growth lasting;
    Growth recent;
  };
  std::vector<Record> records_;  // ascending by id
  std::int64_t observed_at_ms_ = 0;
};

// The space of removed replicas, which a broker frees only after file.delete.delay.ms. It shows as a fall in a disk's
// replicas and their bytes without a fall in its used space.
class PendingDeletions {
 public:
  // Of a file system.
  struct Usage {
    std::int64_t replicas = 0;
    std::int64_t log_bytes = 0;
    std::int64_t used_bytes = 0;
  };

  void observe(const Cluster& cluster, std::int64_t now_ms);
  // Space that has not been freed within five minutes no longer counts.
  [[nodiscard]] std::int64_t bytes_on(std::int32_t broker, const Disk& disk) const;

 private:
  struct Record {
    std::int64_t epoch = kUnknown;
    std::int32_t file_system = kNoDisk;
    Usage usage;
    std::deque<std::pair<std::int64_t, std::int64_t>> pending;  // time, bytes; the oldest first

    void update(const Usage& now, std::int64_t now_ms);
  };
  std::map<std::pair<std::int32_t, std::string>, Record> records_;  // by broker and path
};

// The replicas that have left a broker in the last hour, and that balancing therefore does not move back.
class RecentMoves {
 public:
  // Takes over a predecessor's text(), which is untrusted. All its moves count as made at the time of the newest.
  void load(std::string_view text, std::int64_t now_ms, std::int64_t wall_ms);
  void add(const TopicPartition& partition, std::int32_t broker, std::int64_t now_ms, std::int64_t wall_ms);
  // Sets Partition::recently_left.
  void observe(Cluster& cluster, std::int64_t now_ms);
  // The value of kRecentMovesSetting, with as many of the newest moves as fit; empty if there is none.
  [[nodiscard]] std::string text() const;

 private:
  struct Entry {
    TopicPartition partition;
    std::int32_t broker = kNoBroker;
    std::int64_t at_ms = 0;
  };
  std::deque<Entry> entries_;  // the newest first
  std::int64_t newest_wall_ms_ = 0;
};

// The throttle: halved while the p99 latency of Produce is much higher than without moves, and raised again in
// steps. The latency at the lowest rate counts as that without moves, so a rise with another cause does not keep the
// rate low.
class Pace {
 public:
  // `busy` are the brokers that have had a part in the balancer's moves since the last call. While
  // `is_starving`, the rate rises whatever the latency.
  void observe(const Cluster& cluster, const std::set<std::int32_t>& busy, bool is_starving);
  [[nodiscard]] std::int64_t rate(std::int64_t max_rate) const;
  [[nodiscard]] bool is_slowed() const { return steps_ < kSteps; }

 private:
  static constexpr std::int64_t kSteps = 16;
  struct Record {
    ProduceLatency totals;
    std::map<std::int64_t, double> usual;  // the latest requests without moves
  };
  std::map<std::int32_t, Record> records_;
  std::int64_t steps_ = kSteps;
};

// The time left, from the progress of the last minute.
class Forecast {
 public:
  // Returns seconds, or kUnknown without measured progress.
  [[nodiscard]] std::int64_t observe(std::int64_t bytes_left, std::int64_t now_ms);
  void reset() { samples_.clear(); }

 private:
  std::deque<std::pair<std::int64_t, std::int64_t>> samples_;  // time, bytes left
};

}  // namespace dohle::placement
