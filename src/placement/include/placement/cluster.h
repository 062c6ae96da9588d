// The input of the planner and of the balancer: brokers, disks and partitions at one time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/ids.h>

namespace dohle::protocol {
struct DescribeLogDirsResponse;
struct HealthReport;
}  // namespace dohle::protocol

namespace dohle::placement {

inline constexpr std::int64_t kUnknown = -1;
inline constexpr std::int32_t kNoBroker = -1;
inline constexpr std::int32_t kNoDisk = -1;

inline constexpr std::string_view kLeaderRacksSetting = "leader.preferred.racks";

using BrokerIds = std::vector<std::int32_t>;

struct Disk {
  std::string path;
  std::int64_t total_bytes = kUnknown;
  std::int64_t usable_bytes = kUnknown;
  bool is_offline = false;
  bool is_cordoned = false;
  // If several of the broker's disks are directories of one file system, the index of the first of them.
  std::int32_t file_system = kNoDisk;

  [[nodiscard]] bool has_known_size() const { return total_bytes > 0 && usable_bytes >= 0; }
  // The space that no move may use.
  [[nodiscard]] std::int64_t reserve_bytes() const;
};

// A broker that is down keeps its replicas and counts for its rack. A dead one is not expected to return.
enum class Liveness : std::uint8_t { kUp, kDown, kDead };

// The numbers of Produce requests since the broker started, by the upper bound of their duration in microseconds. Empty
// buckets are listed too. Apache Kafka does not report them.
using ProduceLatency = std::map<std::int64_t, std::int64_t>;

struct Broker {
  std::int32_t id = kNoBroker;
  std::optional<std::string> rack;
  Liveness liveness = Liveness::kUp;
  std::int64_t epoch = kUnknown;  // changes with each restart
  bool is_draining = false;
  bool has_lost_disk = false;  // the replicas that are on none of its online disks are not expected to return
  std::string problem;         // why its health rules out new replicas, as a clause; empty if it does not
  std::vector<Disk> disks;     // empty if they are unknown
  std::string why_disks_unknown = "it has not been asked";
  std::int64_t unlisted_replicas = 0;  // on its disks, of topics that Cluster::partitions lacks
  std::optional<ProduceLatency> latency;

  // Why it must not get a replica, such as "broker 4 is down"; empty if it may get one that fits.
  [[nodiscard]] std::string why_no_target() const;
};

struct Replica {
  std::int32_t broker = kNoBroker;
  bool is_in_sync = true;
  bool is_adding = false;  // by a running reassignment
  bool is_removing = false;
  std::int32_t disk = kNoDisk;  // an index into Broker::disks
  std::int64_t bytes = kUnknown;
  std::int32_t future_disk = kNoDisk;  // the destination of a running move between disks
  std::int64_t future_bytes = 0;
};

struct Partition {
  TopicPartition id;
  std::vector<Replica> replicas;  // the preferred leader first
  std::int32_t leader = kNoBroker;
  std::int64_t write_rate = 0;                // bytes per second; 0 if it is unknown
  BrokerIds recently_left;                    // balancing does not move it back to these
  std::int64_t recent_write_rate = kUnknown;  // bytes per second, over the last seconds or the last two observations

  std::vector<std::string> leader_racks = {};  // the topic's kLeaderRacksSetting; empty if any rack may lead
  bool has_unknown_leader_racks = false;       // the setting could not be read

  [[nodiscard]] const Replica* replica_on(std::int32_t broker) const;
  [[nodiscard]] bool is_reassigning() const;
  [[nodiscard]] bool is_moving() const;  // between brokers or disks
  // The replicas once a running reassignment has completed.
  [[nodiscard]] BrokerIds settled_replicas() const;
  // What a new replica has to copy: the local bytes of the leader, or else of the largest replica. May be kUnknown.
  [[nodiscard]] std::int64_t bytes() const;
};

struct Cluster {
  std::vector<Broker> brokers;        // ascending by id; includes every broker that has a replica
  std::vector<Partition> partitions;  // ascending by id

  // Null if there is none.
  [[nodiscard]] const Broker* broker(std::int32_t id) const;
  [[nodiscard]] Broker* broker(std::int32_t id);
  [[nodiscard]] const Partition* partition(const TopicPartition& id) const;
  [[nodiscard]] Partition* partition(const TopicPartition& id);

  // Establishes the order of both lists, and adds the brokers that only replica lists name, as being down.
  void normalize();
  // Sets the disks of a broker and the sizes of its replicas. The response is untrusted.
  void add_log_dirs(std::int32_t broker_id, const protocol::DescribeLogDirsResponse& response);
  // Sets Broker::problem where a report rules out new replicas.
  void add_health(const std::vector<protocol::HealthReport>& reports);
};

// "orders-3"
[[nodiscard]] std::string partition_name(const TopicPartition& id);

}  // namespace dohle::placement
