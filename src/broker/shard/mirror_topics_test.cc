// A mirror's appends, through the Produce handler of a cluster of three brokers.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include <protocol/messages/fetch_response.h>
#include <protocol/messages/produce_response.h>
#include <protocol/mirror_produce.h>
#include <records/reader.h>

#include "replica_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

class MirrorTopics : public ::testing::TestWithParam<std::size_t> {
 protected:
  using Batches = std::vector<std::uint8_t>;
  using Values = std::map<std::int64_t, std::string>;
  static constexpr std::int64_t kNow = runtime::ManualClock::kStartWallMs;

  MirrorTopics() : world(3, GetParam()) {
    world.create_topic("t", {1, 2, 3}, {{"mirror.source", "a"}, {"internal.segment.bytes", "300"}});
  }

  // Covers the offsets [first, end). Each record's value is its offset.
  static Batches batch(std::int64_t first, std::int64_t end, std::initializer_list<std::int64_t> offsets,
                       records::BuilderOptions options = {}) {
    options.base_offset = Offset(first);
    records::BatchBuilder builder(options);
    for (const std::int64_t offset : offsets) {
      const std::string value = std::to_string(offset);
      builder.append_at(Offset(offset), kNow, std::nullopt, as_bytes(value));
    }
    builder.override_last_offset(Offset(end - 1));
    Batches out;
    builder.build_onto(out);
    return out;
  }
  static Batches joined(std::initializer_list<Batches> parts) {
    Batches out;
    for (const Batches& part : parts) out.insert(out.end(), part.begin(), part.end());
    return out;
  }
  static Values values(std::initializer_list<std::int64_t> offsets) {
    Values out;
    for (const std::int64_t offset : offsets) out[offset] = std::to_string(offset);
    return out;
  }

  ErrorCode append(const Batches& batches, const std::string& source = "a", const std::string& name = "t") {
    protocol::ProduceRequest request;
    request.acks = protocol::kMirrorAcks;
    request.timeout_ms = 30'000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = name;
    topic.unknown_tags.push_back({protocol::kMirrorSourceTag, Blob::copy_of(as_bytes(source))});
    auto& partition = topic.partition_data.emplace_back();
    partition.records = protocol::Records::view(batches);
    if (moves_log_start) partition.unknown_tags.push_back({protocol::kMovesLogStartTag, {}});
    const auto response = world.call(world.partition(name).leader, request, protocol::kFirstMirrorProduceVersion);
    return protocol::error_code_from(response.responses.at(0).partition_responses.at(0).error_code);
  }

  // What a consumer with read_committed gets from the leader.
  Values read() {
    Values out;
    for (std::int64_t next = log().log_start().value(); next < log().log_end().value();) {
      protocol::FetchRequest request;
      request.isolation_level = 1;
      auto& topic = request.topics.emplace_back();
      topic.topic = "t";
      auto& partition = topic.partitions.emplace_back();
      partition.fetch_offset = next;
      partition.partition_max_bytes = 1 << 20;
      const auto response = world.call(world.partition("t").leader, request, 12);
      const auto& row = response.responses.at(0).partitions.at(0);
      if (!row.records || row.records->empty()) break;
      for (records::BatchCursor cursor(row.records->bytes()); const auto one = cursor.next().value_or(std::nullopt);) {
        EXPECT_TRUE(one->crc_ok() && !one->has_producer_id() && !one->is_transactional());
        EXPECT_TRUE(records::for_each(*one, [&](const records::RecordView& record) -> Result<> {
          out[record.offset.value()] = as_text(*record.value);
          return {};
        }));
        next = one->next_offset().value();
      }
    }
    return out;
  }
  storage::Log& log() { return world.replica(world.partition("t").leader, "t").log(); }

  ReplicaWorld world;
  bool moves_log_start = false;
};

TEST_P(MirrorTopics, KeepsOffsetsAndGapsOnEveryReplica) {
  constexpr std::int64_t kFar = protocol::kMaxMirrorSpan;
  const records::BuilderOptions transactional{.compression = {records::CompressionType::kLz4, std::nullopt},
                                              .producer_id = ProducerId(7),
                                              .producer_epoch = 2,
                                              .base_sequence = 40,
                                              .transactional = true};
  ASSERT_EQ(append(joined({batch(0, 2, {0, 1}), batch(2, 5, {}), batch(5, 9, {6, 7}, transactional)})),
            ErrorCode::kNone);
  ASSERT_EQ(append(batch(9, 9 + kFar, {})), ErrorCode::kNone);
  ASSERT_EQ(append(joined({batch(9 + kFar, 10 + kFar, {9 + kFar}), batch(10 + kFar, 11 + kFar, {})})),
            ErrorCode::kNone);
  for (const std::int32_t broker : {2, 3}) {
    world.stop(broker, runtime::CrashLoss::kUnsynced);
    world.start(broker);
    world.advance(std::chrono::seconds(2));
    world.elect("t", broker);
    world.advance(std::chrono::seconds(2));
    EXPECT_EQ(read(), values({0, 1, 6, 7, 9 + kFar})) << broker;
    EXPECT_EQ(log().last_stable_offset(), Offset(11 + kFar));
    EXPECT_TRUE(log().producer_states().empty());
  }
}

TEST_P(MirrorTopics, AppendsOnlyAtTheLogEnd) {
  ASSERT_EQ(append(batch(0, 2, {0, 1})), ErrorCode::kNone);
  world.elect("t", 2);
  world.advance(std::chrono::seconds(1));
  EXPECT_EQ(append(batch(0, 2, {0, 1})), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(append(batch(1, 3, {1, 2})), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(append(batch(3, 4, {3})), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(append(batch(2, 3, {2})), ErrorCode::kNone);
  EXPECT_EQ(read(), values({0, 1, 2}));
}

TEST_P(MirrorTopics, RejectsOtherWriters) {
  world.create_topic("ordinary", {1, 2, 3});
  EXPECT_EQ(world.produce(1, "t", "x").error, ErrorCode::kPolicyViolation);
  EXPECT_EQ(append(batch(0, 1, {0}), "b"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(append(batch(0, 1, {0}), "a", "ordinary"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(append(batch(0, 1, {0}), "", "ordinary"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(world.produce(1, "t", "x", protocol::kMirrorAcks).error, ErrorCode::kInvalidRequiredAcks);
  EXPECT_EQ(log().log_end(), Offset(0));
}

TEST_P(MirrorTopics, RejectsInvalidBatchesAsAWhole) {
  const Batches good = batch(0, 2, {0, 1});
  Batches corrupt = batch(2, 3, {2}, {.producer_id = ProducerId(7), .producer_epoch = 0, .base_sequence = 0});
  corrupt.back() ^= 1U;
  EXPECT_EQ(append(joined({good, corrupt})), ErrorCode::kCorruptMessage);
  EXPECT_EQ(append(joined({good, Batches(good.begin(), good.end() - 1)})), ErrorCode::kCorruptMessage);
  EXPECT_EQ(append({}), ErrorCode::kCorruptMessage);
  EXPECT_EQ(append(joined({good, batch(3, 4, {3})})), ErrorCode::kInvalidRecord);
  EXPECT_EQ(append(joined({good, batch(2, 3, {5})})), ErrorCode::kInvalidRecord);
  EXPECT_EQ(append(joined({good, batch(2, 3, {}, {.control = true})})), ErrorCode::kInvalidRecord);
  EXPECT_EQ(append(joined({good, batch(2, 2 + protocol::kMaxMirrorSpan, {})})), ErrorCode::kInvalidRecord);
  EXPECT_EQ(log().log_end(), Offset(0));
}

TEST_P(MirrorTopics, MovesTheLogStartOnlyOverAGap) {
  moves_log_start = true;
  ASSERT_EQ(append(batch(0, 500, {})), ErrorCode::kNone);
  EXPECT_EQ(log().log_start(), Offset(500));
  ASSERT_EQ(append(batch(500, 501, {500})), ErrorCode::kNone);
  ASSERT_EQ(append(batch(501, 600, {})), ErrorCode::kNone);
  EXPECT_EQ(log().log_start(), Offset(500));
  EXPECT_EQ(read(), values({500}));
}

INSTANTIATE_TEST_SUITE_P(Shards, MirrorTopics, ::testing::Values(1, 4));

}  // namespace
}  // namespace dohle::broker
