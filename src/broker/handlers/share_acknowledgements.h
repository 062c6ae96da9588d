// What ShareFetch and ShareAcknowledge have in common: the checks of the request, acknowledgements, and leader hints.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "handlers/broker_address.h"
#include "handlers/first_places.h"
#include "handlers/handlers.h"
#include "shard/partition_calls.h"
#include "share/in_flight_records.h"
#include "share/share_sessions.h"

namespace dohle::broker {

// The error of the request as a whole, before its session is looked at.
[[nodiscard]] protocol::ErrorCode check_share_member(const RequestContext& ctx, const Access& access,
                                                     const std::optional<Text>& group,
                                                     const std::optional<Text>& member);

// The acknowledgements of one request, by partition.
class ShareAcknowledgements {
 public:
  struct Row {
    TopicIdPartition id;
    std::vector<AcknowledgedRange> ranges{};
    AcknowledgeResult result{};
  };

  // Reads and validates those of `request`. Of a partition that is named twice, the last entry counts.
  template <typename Request>
  void read(const Request& request) {
    FirstPlaces<TopicIdPartition> places;
    for (const auto& topic : request.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicIdPartition id{{topic.topic_id}, partition.partition_index};
        const auto [place, is_first] = places.add(id, rows_.size());
        Row& row = is_first ? rows_.emplace_back(id) : (rows_[place] = Row{id});
        for (const auto& batch : partition.acknowledgement_batches) {
          add_batch(row, batch.first_offset, batch.last_offset, batch.acknowledge_types, request.is_renew_ack);
        }
      }
    }
  }
  void add(Row row) { rows_.push_back(std::move(row)); }

  // Authorizes them and queues them at their partitions, ahead of whatever this shard sends there next. `member`
  // outlives finish(), which must follow.
  void start(RequestContext& ctx, const Access& access, const ShareMember& member, AllShards<ShardShares> shares);
  [[nodiscard]] runtime::Task<void> finish();
  [[nodiscard]] const std::vector<Row>& rows() const { return rows_; }

 private:
  void add_batch(Row& row, std::int64_t first, std::int64_t last, std::span<const std::int8_t> types, bool may_renew);

  std::vector<Row> rows_;
  std::size_t range_count_ = 0;
  std::vector<std::size_t> started_;  // indexes of rows_
  std::optional<PendingCalls<AcknowledgeResult>> pending_;
};

// Builds the rows of a response, grouped by topic.
template <typename Response>
class ShareResponseRows {
 public:
  explicit ShareResponseRows(Response& response) : response_(response) {}

  auto& of(const TopicIdPartition& id) {
    const auto [topic_place, is_new_topic] = topics_.add(id.topic, response_.responses.size());
    if (is_new_topic) response_.responses.emplace_back().topic_id = id.topic.uuid;
    auto& rows = response_.responses[topic_place].partitions;
    const auto [place, is_new] = partitions_.add(id, rows.size());
    if (is_new) rows.emplace_back().partition_index = id.partition;
    return rows[place];
  }

  // With NOT_LEADER_OR_FOLLOWER, the row also names the current leader.
  void set_error(RequestContext& ctx, const TopicIdPartition& id, protocol::ErrorCode error) {
    auto& row = of(id);
    row.error_code = number(error);
    if (error != protocol::ErrorCode::kNotLeaderOrFollower) return;
    const metadata::MetadataImage& image = *ctx.here.image();
    const auto* partition = image.topics().find(id);
    row.current_leader.leader_id = partition == nullptr ? -1 : partition->leader;
    row.current_leader.leader_epoch = partition == nullptr ? -1 : partition->leader_epoch;
    add_leader_endpoint(ctx, row.current_leader.leader_id, response_.node_endpoints);
  }

 private:
  Response& response_;
  FirstPlaces<TopicId> topics_;
  FirstPlaces<TopicIdPartition> partitions_;
};

}  // namespace dohle::broker
