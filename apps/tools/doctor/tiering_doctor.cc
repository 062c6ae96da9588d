#include "doctor/tiering_doctor.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/quantity_text.h>
#include <fmt/format.h>
#include <placement/tiering_report.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/describe_configs_request.h>
#include <protocol/messages/describe_log_dirs_request.h>

#include "cli/admin_calls.h"
#include "doctor/diagnosis.h"

namespace dohle::app {
namespace {

// What one broker reports.
struct BrokerTiering {
  std::map<TopicPartition, std::int64_t> local_bytes;
  placement::TieringReport partitions;
  std::string failure;  // why there is no report
};
using TieringByBroker = std::map<std::int32_t, BrokerTiering>;

// The partitions or topics, by cause.
struct TieringFindings {
  std::map<std::string, std::vector<std::string>> problems;
  std::map<std::string, std::vector<std::string>> unknown;
};

// Unknown if one of its terms is.
class SizeSum {
 public:
  void add(std::int64_t term) {
    is_known_ = is_known_ && term >= 0;
    bytes_ += static_cast<std::uint64_t>(term);
  }
  [[nodiscard]] std::string text() const {
    return is_known_ ? size_text(static_cast<std::int64_t>(bytes_)) : "unknown";
  }

 private:
  bool is_known_ = true;
  std::uint64_t bytes_ = 0;
};

runtime::Task<BrokerTiering> read_broker_tiering(client::Cluster& cluster, std::int32_t broker) {
  protocol::DescribeLogDirsRequest request{.topics = std::nullopt};
  placement::add_tiering_report(request.unknown_tags);
  const auto reply = check_reply(co_await cluster.send(broker, std::move(request)));
  if (!reply)
    co_return BrokerTiering{.failure =
                                fmt::format("DescribeLogDirs failed on broker {}: {}", broker, reply.error().message)};
  BrokerTiering found;
  for (const auto& directory : reply->body.results) {
    for (const auto& topic : directory.topics) {
      for (const auto& log : topic.partitions) {
        if (!log.is_future_key) found.local_bytes[{topic.name.str(), log.partition_index}] = log.partition_size;
      }
    }
  }
  auto report = placement::read_tiering_report(reply->body.unknown_tags);
  if (report) found.partitions = std::move(*report);
  if (!report) found.failure = fmt::format("broker {} does not report it; it may be Apache Kafka", broker);
  co_return found;
}

runtime::Task<client::Answer<std::set<std::string>>> find_tiered_topics(client::Admin& admin,
                                                                        std::optional<std::string> only,
                                                                        TieringFindings& findings) {
  protocol::DescribeConfigsRequest request;
  for (const auto& [name, topic] : admin.cluster().metadata().topics) {
    if (only && name != *only) continue;
    add_resource(request, ConfigScope::kTopic, name, {"remote.storage.enable"});
  }
  if (only && request.resources.empty()) findings.unknown["it does not exist, or is not visible"].push_back(*only);
  std::set<std::string> tiered;
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(std::move(request)));
  for (const auto& result : reply->results) {
    if (result.error_code != 0) {
      findings.unknown["DescribeConfigs failed: " + client::failure(result.error_code).error().message].push_back(
          result.resource_name.str());
    }
    const auto is_true = [](const auto& config) { return config.value && ascii_lower(config.value->str()) == "true"; };
    if (std::ranges::any_of(result.configs, is_true)) tiered.insert(result.resource_name.str());
  }
  co_return tiered;
}

// Returns the topic's line.
std::string examine_tiered_topic(const client::ClusterMetadata& metadata, const std::string& name,
                                 TieringByBroker& brokers, TieringFindings& findings) {
  SizeSum local;
  SizeSum remote;
  SizeSum lag;
  for (std::int32_t index = 0; const client::PartitionInfo& info : metadata.topics.at(name).partitions) {
    const TopicPartition partition{name, index++};
    const std::string label = name_of(partition);
    const std::int32_t leader_id = metadata.leader_of(info);
    BrokerTiering& leader = brokers[leader_id];
    const placement::TieringStatus status = leader.partitions[partition];
    local.add(leader.local_bytes.try_emplace(partition, -1).first->second);
    remote.add(status.remote_bytes);
    lag.add(status.upload_lag_bytes);
    if (!status.upload_problem.empty()) {
      findings.problems["not uploaded: " + status.upload_problem].push_back(label);
    } else if (leader_id < 0) {
      findings.problems["not uploaded: there is no leader"].push_back(label);
    } else if (status.remote_bytes < 0) {
      findings.unknown[leader.failure.empty() ? "the leader has not read the segment metadata yet" : leader.failure]
          .push_back(label);
    }
    for (const std::int32_t replica : info.replicas) {
      const placement::TieringStatus& own = brokers[replica].partitions[partition];
      if (!own.read_problem.empty()) findings.problems["not readable: " + own.read_problem].push_back(label);
      if (!own.delete_problem.empty()) findings.problems["not deleted: " + own.delete_problem].push_back(label);
    }
  }
  return fmt::format("{}: local {}, remote {}, upload lag {}", name, local.text(), remote.text(), lag.text());
}

void print_causes(std::string_view title, const std::map<std::string, std::vector<std::string>>& causes) {
  constexpr std::size_t kMaxCauses = 20;
  if (!causes.empty()) fmt::print("{}:\n", title);
  for (std::size_t printed = 0; const auto& [cause, names] : causes) {
    if (printed++ == kMaxCauses) return fmt::print("  and {} more\n", causes.size() - kMaxCauses);
    fmt::print("  {}{}: {}\n", names.front(), names.size() > 1 ? fmt::format(" and {} more", names.size() - 1) : "",
               cause);
  }
}

}  // namespace

runtime::Task<int> diagnose_tiered_storage(client::Admin& admin, std::optional<std::string> topic) {
  TieringFindings findings;
  const auto refreshed = co_await admin.refresh_metadata();
  const client::ClusterMetadata metadata = admin.cluster().metadata();
  const auto tiered =
      refreshed ? co_await find_tiered_topics(admin, topic, findings) : std::unexpected(refreshed.error());
  if (!tiered) {
    fmt::print("problems with tiered storage: unknown ({})\n", tiered.error().message);
    co_return 1;
  }
  TieringByBroker brokers;
  for (const auto& entry : metadata.nodes) {
    BrokerTiering found = co_await read_broker_tiering(admin.cluster(), entry.first);
    brokers[entry.first] = std::move(found);
  }
  fmt::print("tiered topics that this user may describe: {}\n", tiered->size());
  for (const std::string& name : *tiered) {
    if (metadata.topics.contains(name)) fmt::print("  {}\n", examine_tiered_topic(metadata, name, brokers, findings));
  }
  std::set<std::string> with_unknown_segments;
  for (const auto& [broker, reported] : brokers) {
    for (const auto& [partition, status] : reported.partitions) {
      if (status.unknown_segments == 0 || partition.topic != topic.value_or(partition.topic)) continue;
      with_unknown_segments.insert(partition.topic);
      if (tiered->contains(partition.topic)) continue;
      findings.problems["not deleted: " + status.delete_problem].push_back(name_of(partition));
    }
  }
  print_causes("problems", findings.problems);
  print_causes("unknown", findings.unknown);
  for (const std::string& name : with_unknown_segments) {
    fmt::print("to delete those segments for good: --tiered-storage --topic {} --delete-unknown-segments\n", name);
  }
  const bool is_good = findings.problems.empty() && findings.unknown.empty();
  const std::string_view bad = findings.problems.empty() ? "unknown" : "yes";
  if (!is_good || !tiered->empty()) fmt::print("problems with tiered storage: {}\n", is_good ? "none reported" : bad);
  co_return is_good ? 0 : 1;
}

runtime::Task<int> delete_unknown_segments(client::Admin& admin, std::string topic) {
  std::vector<std::string> failures;
  if (const auto refreshed = co_await admin.refresh_metadata(); !refreshed)
    failures.push_back(refreshed.error().message);
  const client::ClusterMetadata metadata = admin.cluster().metadata();
  std::int64_t count = 0;
  for (const auto& entry : metadata.nodes) {
    BrokerTiering found = co_await read_broker_tiering(admin.cluster(), entry.first);
    if (!found.failure.empty()) failures.push_back(found.failure);
    std::erase_if(found.partitions,
                  [&](const auto& each) { return each.first.topic != topic || each.second.unknown_segments == 0; });
    if (found.partitions.empty()) continue;
    protocol::AlterReplicaLogDirsRequest request;
    placement::add_tiering_report(request.unknown_tags, found.partitions);
    const auto reply = co_await admin.cluster().send(entry.first, std::move(request));
    const auto accepted = reply ? placement::read_tiering_report(reply->body.unknown_tags) : std::nullopt;
    if (!accepted) {
      failures.push_back(fmt::format("AlterReplicaLogDirs failed on broker {}: {}", entry.first,
                                     reply ? "it needs Alter on the cluster" : reply.error().message));
    }
    for (const auto& row : accepted.value_or(placement::TieringReport())) count += row.second.unknown_segments;
  }
  fmt::print("unknown segments of {} that are being deleted: {}\n", topic, count);
  for (const std::string& failure : failures) fmt::print("  {}\n", failure);
  co_return failures.empty() ? 0 : 1;
}

}  // namespace dohle::app
