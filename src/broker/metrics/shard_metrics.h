// ShardMetrics: what one shard counts while it serves. Plain numbers, touched on that shard only; a scrape comes by and
// reads them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include <base/hash_map.h>
#include <base/ids.h>
#include <protocol/error_code.h>
#include <runtime/clock.h>

#include "metrics/duration_histogram.h"

namespace dohle::broker {

struct TopicTraffic {
  std::uint64_t messages_in = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t appends = 0;  // that succeeded
  std::uint64_t failed_appends = 0;
  std::uint64_t reads = 0;  // including those that failed
  std::uint64_t failed_reads = 0;
  bool has_schema_validation = false;
  std::int64_t schema_violations = 0;
  std::int64_t unchecked_records = 0;
};

struct ApiTraffic {
  std::uint64_t requests = 0;
  DurationHistogram durations;
  std::map<protocol::ErrorCode, std::uint64_t> errors;
};

class ShardMetrics {
 public:
  // Makes room for the rows of handler_table().
  explicit ShardMetrics(std::size_t handlers) : apis_(handlers) {}

  void appended(const TopicId& topic, std::int32_t records, std::uint32_t bytes) {
    TopicTraffic& one = of(topic);
    for (TopicTraffic* const traffic : {&one, &all_}) {
      traffic->messages_in += static_cast<std::uint64_t>(records);
      traffic->bytes_in += bytes;
      ++traffic->appends;
    }
  }
  void fetched(const TopicId& topic, std::uint64_t bytes) {
    for (TopicTraffic* const traffic : {&of(topic), &all_}) {
      traffic->bytes_out += bytes;
      ++traffic->reads;
    }
  }
  void validated(const TopicId& topic, std::int64_t violations, std::int64_t unchecked) {
    TopicTraffic& traffic = of(topic);
    traffic.has_schema_validation = true;
    traffic.schema_violations += violations;
    traffic.unchecked_records += unchecked;
  }
  // As in Kafka, errors that are part of normal operation do not count.
  void partition_failed(const TopicId& topic, protocol::ErrorCode error, std::uint64_t TopicTraffic::* counter) {
    using enum protocol::ErrorCode;
    for (const auto normal : {kNotLeaderOrFollower, kUnknownTopicOrPartition, kUnknownTopicId, kFencedLeaderEpoch,
                              kUnknownLeaderEpoch, kOffsetOutOfRange}) {
      if (error == normal) return;
    }
    ++(of(topic).*counter);
    ++(all_.*counter);
  }
  void served_fetch(bool for_follower) { ++(for_follower ? follower_fetches_ : consumer_fetches_); }
  [[nodiscard]] std::uint64_t fetches(bool of_followers) const { return of_followers ? follower_fetches_ : consumer_fetches_; }
  void rejected_late_request() { ++late_requests_; }
  [[nodiscard]] std::uint64_t late_requests() const { return late_requests_; }
  // `handler` is the index of its row in handler_table().
  void served(std::size_t handler, runtime::Duration time) {
    ++apis_[handler].requests;
    apis_[handler].durations.observe(time);
  }
  void failed(std::size_t handler, protocol::ErrorCode error) { ++apis_[handler].errors[error]; }
  // Topics that are gone are not told any more.
  void forget(const TopicId& topic) {
    last_ = nullptr;
    topics_.erase(topic);
  }

  // Null when nothing has happened to it here.
  [[nodiscard]] const TopicTraffic* find(const TopicId& topic) const {
    const auto* found = topics_.find(topic);
    return found == nullptr ? nullptr : found->get();
  }
  [[nodiscard]] const TopicTraffic& all() const { return all_; }
  [[nodiscard]] const std::vector<ApiTraffic>& apis() const { return apis_; }

 private:
  // Mostly the topic of the call before.
  [[nodiscard]] TopicTraffic& of(const TopicId& topic) {
    if (last_ != nullptr && last_id_ == topic) return *last_;
    auto& found = topics_[topic];
    if (!found) found = std::make_unique<TopicTraffic>();
    last_id_ = topic;
    last_ = found.get();
    return *last_;
  }

  HashMap<TopicId, std::unique_ptr<TopicTraffic>> topics_;
  TopicId last_id_;
  TopicTraffic* last_ = nullptr;
  TopicTraffic all_;
  std::uint64_t consumer_fetches_ = 0;
  std::uint64_t follower_fetches_ = 0;
  std::uint64_t late_requests_ = 0;
  std::vector<ApiTraffic> apis_;
};

}  // namespace dohle::broker
