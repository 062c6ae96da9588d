#include "reassignment/reassign_partitions_wait.h"

#include <algorithm>
#include <chrono>

#include <fmt/core.h>
#include <protocol/messages/elect_leaders_request.h>
#include <protocol/messages/elect_leaders_response.h>

#include "reassignment/reassign_partitions_actions.h"
#include "reassignment/reassign_partitions_progress.h"

namespace dohle::app {

using client::Admin;
using runtime::Task;

namespace {

constexpr std::int64_t kFirstLookMs = 250;
constexpr std::int64_t kLaterLooksMs = 5'000;

// How much the newcomers among the replicas have still to get.
Task<Checked<std::uint64_t>> bytes_to_copy(Admin& admin, const Ongoing& ongoing) {
  std::set<std::int32_t> brokers;
  std::map<std::string, std::vector<std::int32_t>> topics;
  for (const auto& [partition, reassignment] : ongoing) {
    topics[partition.topic].push_back(partition.partition);
    for (const std::int32_t broker : reassignment.replicas) {
      if (admin.cluster().metadata().nodes.contains(broker)) brokers.insert(broker);
    }
  }
  protocol::DescribeLogDirsRequest request;
  request.topics.emplace();
  for (auto& [name, indexes] : topics) request.topics->push_back({Text(name), std::move(indexes), {}});
  ReplicaSizes sizes;
  for (const auto& [broker, answer] : co_await admin.describe_log_dirs({brokers.begin(), brokers.end()}, request)) {
    if (!answer) co_return failed(answer.error());
    for (const auto& directory : answer->body.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.is_future_key) continue;
          sizes[{broker, {topic.name.str(), partition.partition_index}}] = partition.partition_size;
        }
      }
    }
  }
  co_return missing_bytes(ongoing, sizes);
}

Task<Checked<>> wait_for_end(Admin& admin, const std::vector<TopicPartition>& partitions) {
  client::Backoff pause(kFirstLookMs, kLaterLooksMs, admin.cluster().shard().random());
  std::string shown;
  for (;;) {
    const auto ongoing = co_await admin.list_reassignments(partitions);
    if (!ongoing) co_return failed(ongoing.error());
    if (ongoing->empty()) co_return Checked<>{};
    DOHLE_CO_ASSIGN(const auto bytes, co_await bytes_to_copy(admin, *ongoing));
    const std::string line = progress_line(partitions.size() - ongoing->size(), partitions.size(), bytes);
    if (line != shown) fmt::print("{}\n", line);
    std::fflush(stdout);
    shown = line;
    co_await runtime::sleep_for(std::chrono::milliseconds(pause.next_ms()), &admin.cluster().stop());
  }
}

// The plan says who should lead; the controller would come to it in some minutes.
Task<void> elect_preferred(Admin& admin, const std::vector<TopicPartition>& partitions) {
  protocol::ElectLeadersRequest request;
  request.timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  request.topic_partitions.emplace();
  for (const TopicPartition& partition : partitions) {
    auto& topics = *request.topic_partitions;
    if (topics.empty() || topics.back().topic.get() != partition.topic)
      topics.emplace_back().topic = Text(partition.topic);
    topics.back().partitions.push_back(partition.partition);
  }
  static_cast<void>(co_await admin.call(std::move(request)));
}

}  // namespace

Task<Checked<Assignment>> settled_assignment(Admin& admin, const Ongoing& ongoing) {
  if (auto refreshed = co_await admin.refresh_metadata(); !refreshed) co_return failed(refreshed.error());
  Assignment out;
  for (const auto& [name, topic] : admin.cluster().metadata().topics) {
    for (const auto& partition : topic.partitions) out[{name, partition.index}] = partition.replicas;
  }
  for (const auto& [partition, reassignment] : ongoing) {
    const auto found = out.find(partition);
    if (found == out.end()) continue;
    found->second = reassignment.replicas;
    std::erase_if(found->second, [&](std::int32_t broker) {
      return std::ranges::find(reassignment.removing, broker) != reassignment.removing.end();
    });
  }
  co_return out;
}

Task<Checked<>> finish_reassignment(Admin& admin, const ParsedOptions& options, const std::set<std::string>& topics,
                                    const std::vector<TopicPartition>& partitions) {
  if (!partitions.empty()) {
    if (auto ended = co_await wait_for_end(admin, partitions); !ended) co_return ended;
    co_await elect_preferred(admin, partitions);
    fmt::print("{} of {} partitions reassigned\n", partitions.size(), partitions.size());
  }
  if (options.has("throttle")) co_return co_await clear_throttles(admin, {}, topics);
  co_return Checked<>{};
}

}  // namespace dohle::app
