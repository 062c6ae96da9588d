// ConsumerProtocol: how consumers share partitions: subscriptions out, an assignor's decision in.
#pragma once

#include <string>
#include <vector>

#include <client/assignor.h>
#include <client/cluster.h>
#include <client/consumer_config.h>
#include <client/group_protocol.h>

namespace dohle::client {

class ConsumerProtocol final : public GroupProtocol {
 public:
  // Both outlive it.
  ConsumerProtocol(Cluster& cluster, const ConsumerConfig& config) : cluster_(cluster), config_(config) {}

  // What the next join says; `owned` is what the member has, or had before it let go.
  void subscribe(std::vector<std::string> topics, std::vector<TopicPartition> owned);

  [[nodiscard]] std::string_view type() const override { return "consumer"; }
  [[nodiscard]] std::vector<Offer> offers(std::int32_t generation) override;
  [[nodiscard]] runtime::Task<Answer<Assignments>> lead(std::string protocol, std::vector<Member> members) override;

  // The topics of all members, which this one watches over as leader; none for a follower.
  [[nodiscard]] const std::vector<std::string>& led_topics() const { return led_topics_; }
  // Whether one of them has appeared since it was assigned, or another number of partitions.
  [[nodiscard]] bool led_topics_changed() const;

 private:
  [[nodiscard]] PartitionCounts count_partitions() const;

  Cluster& cluster_;
  const ConsumerConfig& config_;
  std::vector<std::string> topics_;
  std::vector<TopicPartition> owned_;
  std::vector<std::string> led_topics_;
  PartitionCounts assigned_counts_;  // of those that existed
};

}  // namespace dohle::client
