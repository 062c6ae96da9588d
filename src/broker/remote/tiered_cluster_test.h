// Three brokers with a tiered topic, and a fourth with the metadata topic.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <placement/tiering_report.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/describe_log_dirs_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <replication/local_broker.h>
#include <tiering/remote_segment.h>

#include "replica_world.h"

namespace dohle::broker {

class TieredClusterTest : public testing::Test {
 protected:
  using ErrorCode = protocol::ErrorCode;
  using Configs = std::map<std::string, std::string>;
  static constexpr std::chrono::seconds kRound{5};  // long enough for uploads and for local retention

  void create(const std::vector<std::int32_t>& replicas, Configs configs = {}) {
    world_.create_topic(std::string(tiering::kMetadataTopic), {4});
    configs.insert({{"remote.storage.enable", "true"},
                    {"internal.segment.bytes", "1024"},
                    {"local.retention.bytes", "1"},
                    {"file.delete.delay.ms", "0"},
                    {"retention.ms", "-1"}});
    world_.create_topic("t", replicas, configs);
  }
  // Four records fill a segment.
  void write(std::int32_t broker, int count) {
    for (int i = 0; i < count; ++i) {
      written_.push_back(std::to_string(++serial_) + std::string(160, '.'));
      ASSERT_EQ(world_.produce(broker, "t", written_.back()).error, ErrorCode::kNone);
    }
  }
  // Closes one segment of a new tiered topic on `broker`, on the same shard as "t" of broker 1, or on the other.
  void fill_other_topic(std::int32_t broker, bool is_on_same_shard) {
    const auto shard_of = [&](std::int32_t on, const std::string& name) {
      return replication::LocalBroker::shard_of(world_.replica(on, name).id(), 2);
    };
    std::string topic;
    do {
      topic = "u" + std::to_string(++serial_);
      world_.create_topic(topic, {broker}, {{"remote.storage.enable", "true"}, {"internal.segment.bytes", "1024"}});
    } while ((shard_of(broker, topic) == shard_of(1, "t")) != is_on_same_shard);
    for (int i = 0; i < 6; ++i) ASSERT_EQ(world_.produce(broker, topic, written_.back()).error, ErrorCode::kNone);
  }
  void settle() { world_.advance(kRound); }
  storage::Log& log(std::int32_t broker) { return world_.replica(broker, "t").log(); }
  std::int64_t local_start(std::int32_t broker) { return log(broker).local_log_start().value(); }
  void crash(std::int32_t broker) {
    world_.stop(broker, runtime::CrashLoss::kNothing);
    world_.give_up(broker);
  }
  void fail_all_calls(objects::Fault::Kind kind) {
    world_.bucket().faults = [kind](objects::Operation, std::string_view) { return objects::Fault{kind}; };
  }
  std::vector<std::string> files_of_log(std::int32_t broker, std::string_view part) {
    auto files = world_.disk(broker).files_below("/data/t-0");
    std::erase_if(files, [&](const std::string& file) { return !file.contains(part); });
    return files;
  }
  void remove_files(std::int32_t broker, std::string_view part) {
    const auto files = files_of_log(broker, part);
    ASSERT_FALSE(files.empty());
    for (const std::string& file : files) ASSERT_TRUE(world_.disk(broker).remove_file(file));
  }
  void delete_records_before(std::int32_t broker, std::int64_t offset) {
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 5000;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().offset = offset;
    ASSERT_EQ(world_.call(broker, request, 2).topics.at(0).partitions.at(0).error_code, 0);
  }
  placement::TieringReport report(std::int32_t broker) {
    protocol::DescribeLogDirsRequest request;
    placement::add_tiering_report(request.unknown_tags);
    return placement::read_tiering_report(world_.call(broker, request, 4).unknown_tags).value();
  }
  placement::TieringStatus status(std::int32_t broker) { return report(broker)[{"t", 0}]; }
  // Returns how many the broker has accepted.
  std::int64_t delete_unknown_segments(std::int32_t broker) {
    protocol::AlterReplicaLogDirsRequest request;
    placement::add_tiering_report(request.unknown_tags, report(broker));
    const auto accepted = placement::read_tiering_report(world_.call(broker, request, 2).unknown_tags).value();
    return accepted.empty() ? 0 : accepted.begin()->second.unknown_segments;
  }
  // Leaves the objects of two segments without metadata, while other segments hold the same offsets.
  void lose_metadata_and_upload_again() {
    create({1}, {{"local.retention.bytes", "-2"}});
    write(1, 10);
    settle();
    world_.delete_topic(std::string(tiering::kMetadataTopic));
    world_.create_topic(std::string(tiering::kMetadataTopic), {4});
    world_.advance(std::chrono::seconds(45));  // two sweeps
    ASSERT_EQ(objects(), 12U);
  }
  std::size_t objects() {
    const auto is_lease = [](const auto& each) { return each.first.starts_with("dohle-leases/"); };
    return world_.bucket().objects.size() -
           static_cast<std::size_t>(std::ranges::count_if(world_.bucket().objects, is_lease));
  }

  // Broker 4 has the metadata topic.
  ReplicaWorld world_{4,
                      2,
                      {{"remote.log.storage.url", "file:///unused"},
                       {"remote.log.manager.task.interval.ms", "500"},
                       {"remote.log.orphan.sweep.interval.ms", "20000"},
                       {"log.stray.retention.ms", "1000"},
                       {"log.retention.check.interval.ms", "1000"}}};
  std::vector<std::string> written_;
  int serial_ = 0;
};

}  // namespace dohle::broker
