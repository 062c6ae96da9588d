// ShareFetch and ShareAcknowledge on a whole node in memory.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <protocol/messages/alter_share_group_offsets_request.h>
#include <protocol/messages/api_versions_request.h>
#include <protocol/messages/broker_heartbeat_request.h>
#include <protocol/messages/broker_registration_request.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_records_request.h>
#include <protocol/messages/delete_share_group_state_request.h>
#include <protocol/messages/describe_share_group_offsets_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/initialize_share_group_state_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/read_share_group_state_summary_request.h>
#include <protocol/messages/share_acknowledge_request.h>
#include <protocol/messages/share_fetch_request.h>
#include <protocol/messages/share_group_describe_request.h>
#include <records/batch.h>
#include <security/acl.h>

#include "node_world.h"
#include "share/in_flight_records.h"
#include "share/request_limits.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;
using namespace std::chrono_literals;

// Member N uses connection N + 1.
class ShareFetch : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::int32_t kPartitions = 6;
  static constexpr std::int16_t kVersion = 2;

  ShareFetch()
      : world(GetParam(), {{"metrics.listener", "127.0.0.1:0"},
                           {"share.coordinator.state.topic.num.partitions", "2"},
                           {"share.coordinator.state.topic.replication.factor", "1"},
                           {"share.coordinator.state.topic.min.isr", "1"},
                           {"errors.deadletterqueue.auto.create.topics.enable", "true"},
                           {"group.share.max.size", "8"},
                           {"group.share.max.share.sessions", "8"}}) {
    world.start();
    EXPECT_EQ(world.create_topic("t", kPartitions), ErrorCode::kNone);
    protocol::MetadataRequest metadata;
    metadata.topics.emplace().emplace_back().name = Text("t");
    topic_id = world.call(metadata, 12).topics.at(0).topic_id;
    set_group_config("share.auto.offset.reset", "earliest");
    protocol::FindCoordinatorRequest find;
    find.key_type = 2;
    find.coordinator_keys.emplace_back(fmt::format("g:{}:0", topic_id.to_string()));
    static_cast<void>(world.call(find, 6));
    pass(1s);
    initialize(1, -1);
  }

  void pass(runtime::Duration time) {
    world.shards.run(0, [time] { return runtime::sleep_for(time); });
  }

  void set_group_config(const char* name, const char* value) {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 32;
    resource.resource_name = "g";
    resource.configs.push_back({.name = name, .value = Text(value)});
    ASSERT_EQ(world.call(request, 1).responses.at(0).error_code, 0);
  }

  // Initializes the share state, as the group coordinator does for a new subscription or an offset reset.
  void initialize(std::int32_t state_epoch, std::int64_t start_offset) {
    for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
      protocol::InitializeShareGroupStateRequest request;
      request.group_id = "g";
      request.topics.push_back({.topic_id = topic_id});
      request.topics[0].partitions.push_back(
          {.partition = partition, .state_epoch = state_epoch, .start_offset = start_offset});
      ASSERT_EQ(world.call(request, 0).results.at(0).partitions.at(0).error_code, 0);
    }
  }

  ShareFetchRequest fetch_request(std::size_t member, std::int32_t max_records = 500) {
    ShareFetchRequest request;
    request.group_id = Text("g");
    request.member_id = Text(std::to_string(member));
    request.share_session_epoch = epochs[member]++;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.max_records = request.batch_size = max_records;
    request.topics.push_back({.topic_id = topic_id});
    for (std::int32_t i = 0; i < kPartitions; ++i) request.topics[0].partitions.push_back({.partition_index = i});
    return request;
  }

  // "partition:first-last*delivery count" for each range, or "partition:ERROR".
  static std::string describe(const ShareFetchResponse& response) {
    if (response.error_code != 0) return std::string(name(protocol::error_code_from(response.error_code)));
    std::string out;
    for (const auto& topic : response.responses) {
      for (const auto& row : topic.partitions) {
        if (row.error_code != 0) {
          out += fmt::format(" {}:{}", row.partition_index, name(protocol::error_code_from(row.error_code)));
        }
        for (const auto& range : row.acquired_records) {
          out += fmt::format(" {}:{}-{}*{}", row.partition_index, range.first_offset, range.last_offset,
                             range.delivery_count);
        }
      }
    }
    return out.empty() ? out : out.substr(1);
  }

  std::string fetch(std::size_t member, std::int32_t max_records = 500) {
    return describe(world.call(fetch_request(member, max_records), kVersion, member + 1));
  }

  void start_poll(std::size_t member, std::int32_t min_bytes = 1) {
    auto request = fetch_request(member, 1);
    request.max_wait_ms = 20'000;
    request.min_bytes = min_bytes;
    world.start_call(request, kVersion, member + 1,
                     [this](const ShareFetchResponse& response) { polled.push_back(describe(response)); });
    pass(100ms);
  }

  ErrorCode acknowledge(std::size_t member, std::int64_t first, std::int64_t last, AcknowledgeType type) {
    protocol::ShareAcknowledgeRequest request;
    request.group_id = Text("g");
    request.member_id = Text(std::to_string(member));
    request.share_session_epoch = epochs[member]++;
    request.is_renew_ack = type == AcknowledgeType::kRenew;
    request.topics.push_back({.topic_id = topic_id});
    request.topics[0].partitions.emplace_back().acknowledgement_batches.push_back(
        {.first_offset = first, .last_offset = last, .acknowledge_types = {std::to_underlying(type)}});
    const auto response = world.call(request, kVersion, member + 1);
    return protocol::error_code_from(response.responses.at(0).partitions.at(0).error_code);
  }

  void close_session(std::size_t member) {
    epochs[member] = -1;
    EXPECT_EQ(fetch(member), "");
  }

  void restart() {
    world.stop();
    world.start();
    epochs.clear();
    pass(1s);
  }

  void delete_records(std::int64_t before) {
    protocol::DeleteRecordsRequest request;
    request.topics.push_back({.name = "t"});
    request.topics[0].partitions.push_back({.partition_index = 0, .offset = before});
    ASSERT_EQ(world.call(request, 2).topics.at(0).partitions.at(0).error_code, 0);
  }

  // Gives the group a dead letter topic that no principal may write to.
  void deny_dead_letters() {
    world.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    world.set("allow.everyone.if.no.acl.found", "true");
    restart();
    set_group_config("errors.deadletterqueue.topic.name", "dlq.g");
    set_group_config("errors.deadletterqueue.copy.record.enable", "true");
    ASSERT_EQ(world.create_topic("dlq.g", 1, {{"errors.deadletterqueue.group.enable", "true"}}), ErrorCode::kNone);
    allow_on_dead_letter_topic(security::AclOperation::kRead);
  }

  void allow_on_dead_letter_topic(security::AclOperation operation) {
    protocol::CreateAclsRequest request;
    request.creations.push_back({.resource_type = 2,
                                 .resource_name = "dlq.g",
                                 .principal = "User:*",
                                 .host = "*",
                                 .operation = static_cast<std::int8_t>(operation),
                                 .permission_type = 3});
    ASSERT_EQ(world.call(request, 3).results.at(0).error_code, 0);
    pass(3s);
  }

  // The group has consumed ten records and has no session, and a dead letter keeps its partition loaded.
  void leave_with_a_waiting_dead_letter() {
    deny_dead_letters();
    world.produce("t", 0, {.records = 10});
    EXPECT_EQ(fetch(0), "0:0-9*1");
    EXPECT_EQ(acknowledge(0, 0, 8, AcknowledgeType::kAccept), ErrorCode::kNone);
    EXPECT_EQ(acknowledge(0, 9, 9, AcknowledgeType::kReject), ErrorCode::kNone);
    close_session(0);
    pass(1s);
  }

  // Produces the first record of partition 0, and releases it five times.
  void release_up_to_the_default_limit() {
    world.produce("t", 0);
    for (int count = 1; count <= 5; ++count) {
      EXPECT_EQ(fetch(0), fmt::format("0:0-0*{}", count));
      EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::kRelease), ErrorCode::kNone);
    }
  }

  // Creates a group whose partitions start at ten times their number.
  void create_group(const char* group, const char* topic, std::int32_t partitions) {
    protocol::FindCoordinatorRequest find;
    find.coordinator_keys.emplace_back(group);
    static_cast<void>(world.call(find, 6));
    pass(1s);
    protocol::AlterShareGroupOffsetsRequest request;
    request.group_id = group;
    request.topics.push_back({.topic_name = topic});
    for (std::int32_t i = 0; i < partitions; ++i) {
      request.topics[0].partitions.push_back({.partition_index = i, .start_offset = i * std::int64_t{10}});
    }
    ASSERT_EQ(world.call(request, 0).error_code, 0);
  }

  NodeWorld world;
  Uuid topic_id;
  std::map<std::size_t, std::int32_t> epochs;
  std::vector<std::string> polled;
};
INSTANTIATE_TEST_SUITE_P(Shards, ShareFetch, ::testing::Values(1, 4));

TEST_P(ShareFetch, MembersShareAPartitionAndKeepTheirProgressOverARestart) {
  for (int i = 0; i < 3; ++i) world.produce("t", 0, {.records = 10});
  EXPECT_EQ(fetch(0, 10), "0:0-9*1");
  EXPECT_EQ(fetch(1, 10), "0:10-19*1");
  EXPECT_EQ(acknowledge(0, 10, 19, AcknowledgeType::kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(1, 10, 20, AcknowledgeType::kAccept), ErrorCode::kInvalidRequest);
  EXPECT_EQ(acknowledge(1, 10, 19, AcknowledgeType::kAccept), ErrorCode::kNone);
  EXPECT_EQ(acknowledge(0, 0, 4, AcknowledgeType::kRelease), ErrorCode::kNone);
  restart();  // closes the connections first, which releases the rest
  EXPECT_EQ(fetch(0), "0:0-9*2 0:20-29*1");
}

TEST_P(ShareFetch, SendsOnlyTheAcquiredBatchesAndCopiesNothing) {
  for (int i = 0; i < 40; ++i) world.produce("t", 0, {.records = 10, .value_bytes = 2000});
  const std::size_t batch_bytes = world.fetch("t", 0, 0, 0, 1).bytes;
  const std::uint64_t copied = world.copied_bytes();
  for (const char* expected : {"0:0-149*1", "0:150-299*1"}) {
    const auto response = world.call(fetch_request(0, 150), kVersion, 1);
    ASSERT_EQ(describe(response), expected);
    std::uint64_t bytes = 0;
    for (const auto& row : response.responses.at(0).partitions) bytes += row.records.size();
    EXPECT_EQ(bytes, 15 * batch_bytes);
  }
  EXPECT_LT(world.copied_bytes() - copied, batch_bytes);
}

TEST_P(ShareFetch, ServesEachPartitionInTurnWhenEveryFetchIsCommitted) {
  EXPECT_EQ(fetch(0), "");
  for (int i = 0; i < 2 * kPartitions; ++i) world.produce("t", i % kPartitions);
  protocol::ShareAcknowledgeRequest commit;
  commit.group_id = Text("g");
  commit.member_id = Text("0");
  for (int i = 1; i <= kPartitions; ++i) {
    EXPECT_EQ(fetch(0, 1), fmt::format("{}:0-0*1", i % kPartitions));
    commit.share_session_epoch = epochs[0]++;
    ASSERT_EQ(world.call(commit, kVersion, 1).error_code, 0);
  }
}

TEST_P(ShareFetch, LocksExpireUnlessRenewed) {
  world.produce("t", 0, {.records = 2});
  EXPECT_EQ(fetch(0), "0:0-1*1");
  pass(20s);
  EXPECT_EQ(acknowledge(0, 1, 1, AcknowledgeType::kRenew), ErrorCode::kNone);
  start_poll(1);
  pass(11s);
  EXPECT_EQ(polled, std::vector<std::string>{"0:0-0*2"});
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(0, 1, 1, AcknowledgeType::kAccept), ErrorCode::kNone);
}

TEST_P(ShareFetch, EveryRecordWakesOneWaitingMember) {
  for (std::size_t member = 0; member < 8; ++member) start_poll(member);
  std::vector<std::shared_ptr<std::optional<Produced>>> produced;
  produced.reserve(7);
  for (int i = 0; i < 7; ++i) produced.push_back(world.start_produce("t", i % 3));
  pass(1s);
  std::ranges::sort(polled);
  EXPECT_EQ(polled,
            (std::vector<std::string>{"0:0-0*1", "0:1-1*1", "0:2-2*1", "1:0-0*1", "1:1-1*1", "2:0-0*1", "2:1-1*1"}));
  EXPECT_EQ(fetch(8), "SHARE_SESSION_LIMIT_REACHED");
  world.stop();  // with a waiting fetch
}

TEST_P(ShareFetch, WaitsForMinBytesOverAllPartitionsWithoutAcquiring) {
  start_poll(0, 1500);
  world.produce("t", 1, {.value_bytes = 1000});
  pass(1s);
  EXPECT_TRUE(polled.empty());
  world.produce("t", 2, {.value_bytes = 1000});
  pass(1s);
  ASSERT_EQ(polled.size(), 1);
  EXPECT_TRUE(polled[0].ends_with(":0-0*1")) << polled[0];
}

TEST_P(ShareFetch, ClosingASessionOrItsConnectionReleasesRecords) {
  world.produce("t", 0);
  EXPECT_EQ(fetch(0), "0:0-0*1");
  EXPECT_EQ(fetch(1), "");
  close_session(0);
  EXPECT_EQ(fetch(1), "0:0-0*2");
  start_poll(1);
  world.shards.run(0, [this] { return world.connection(2).close(); });
  EXPECT_EQ(fetch(2), "0:0-0*3");
  epochs[0] = 1;
  EXPECT_EQ(fetch(0), "SHARE_SESSION_NOT_FOUND");
  epochs[2] = 7;
  EXPECT_EQ(fetch(2), "INVALID_SHARE_SESSION_EPOCH");
}

TEST_P(ShareFetch, PoisonRecordExhaustsNoAttemptsOfOtherPartitions) {
  constexpr std::int64_t kRecords = 4;
  set_group_config("share.delivery.count.limit", "5");
  for (std::int32_t i = 0; i < kPartitions; ++i) world.produce("t", i, {.records = kRecords});
  pass(1s);
  std::int64_t accepted = 0;
  std::int16_t poison_deliveries = 0;
  // A member that receives the first record of partition 2 acknowledges nothing; otherwise it accepts everything.
  for (int round = 0; round < 100; ++round) {
    const auto response = world.call(fetch_request(0), kVersion, 1);
    bool is_poisoned = false;
    std::int64_t count = 0;
    protocol::ShareAcknowledgeRequest request;
    request.group_id = Text("g");
    request.member_id = Text("0");
    request.topics.push_back({.topic_id = topic_id});
    for (const auto& topic : response.responses) {
      for (const auto& row : topic.partitions) {
        if (row.acquired_records.empty()) continue;
        auto& acknowledged = request.topics[0].partitions.emplace_back();
        acknowledged.partition_index = row.partition_index;
        for (const auto& range : row.acquired_records) {
          acknowledged.acknowledgement_batches.push_back(
              {.first_offset = range.first_offset, .last_offset = range.last_offset, .acknowledge_types = {1}});
          count += range.last_offset - range.first_offset + 1;
          if (row.partition_index != 2 || range.first_offset != 0) continue;
          is_poisoned = true;
          poison_deliveries = range.delivery_count;
        }
      }
    }
    if (is_poisoned) {
      pass(31s);
    } else if (count > 0) {
      request.share_session_epoch = epochs[0]++;
      ASSERT_EQ(world.call(request, kVersion, 1).error_code, 0);
      accepted += count;
    }
  }
  EXPECT_EQ(poison_deliveries, 5);
  EXPECT_EQ(accepted, (kPartitions * kRecords) - 1);
}

TEST_P(ShareFetch, KeepsARecordAtTheDefaultLimitUntilItIsRejected) {
  release_up_to_the_default_limit();
  world.produce("t", 0);
  EXPECT_EQ(fetch(0), "0:1-1*1");
  EXPECT_EQ(acknowledge(0, 1, 1, AcknowledgeType::kAccept), ErrorCode::kNone);
  start_poll(0);
  EXPECT_TRUE(polled.empty());
  pass(1s);
  EXPECT_EQ(polled, std::vector<std::string>{"0:0-0*6"});
  EXPECT_EQ(world.scrape().at("dohle_share_deliveries_beyond_limit_total"), 1);
  pass(31s);  // the lock expires
  restart();
  start_poll(0);
  pass(2s);
  EXPECT_EQ(polled, (std::vector<std::string>{"0:0-0*6", "0:0-0*7"}));
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::kReject), ErrorCode::kNone);
  pass(70s);
  EXPECT_EQ(fetch(0), "");
}

TEST_P(ShareFetch, DiscardsARecordAtAnExplicitLimitOfTheBroker) {
  world.set("group.share.delivery.count.limit", "5");
  restart();
  release_up_to_the_default_limit();
  pass(70s);
  EXPECT_EQ(fetch(0), "");
}

TEST_P(ShareFetch, StuckRecordGoesToADeadLetterTopicThatIsNamedLater) {
  release_up_to_the_default_limit();
  set_group_config("errors.deadletterqueue.topic.name", "dlq.g");
  pass(2s);
  EXPECT_EQ(fetch(0), "0:0-0*6");
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::kRelease), ErrorCode::kNone);
  pass(3s);
  EXPECT_EQ(world.fetch("dlq.g", 0, 0).high_watermark, 1);
  EXPECT_EQ(fetch(0), "");
}

TEST_P(ShareFetch, FollowsAnOffsetReset) {
  world.produce("t", 0, {.records = 10});
  EXPECT_EQ(fetch(0), "0:0-9*1");
  EXPECT_EQ(acknowledge(0, 0, 9, AcknowledgeType::kAccept), ErrorCode::kNone);
  close_session(0);
  initialize(2, 4);
  EXPECT_EQ(fetch(0), "0:4-9*1");
  initialize(3, 8);
  EXPECT_EQ(acknowledge(0, 4, 9, AcknowledgeType::kAccept), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(fetch(0), "0:8-9*1");
}

TEST_P(ShareFetch, StartsAtTheFirstRecordAfterAResetToANegativeOffset) {
  set_group_config("share.auto.offset.reset", "latest");
  world.produce("t", 0, {.records = 10});
  delete_records(3);
  initialize(2, -5);
  EXPECT_EQ(fetch(0), "0:3-9*1");
  EXPECT_EQ(acknowledge(0, 3, 9, AcknowledgeType::kAccept), ErrorCode::kNone);
  restart();
  EXPECT_EQ(fetch(0), "");
}

TEST_P(ShareFetch, StoresALatestStartOffsetBeforeItDelivers) {
  set_group_config("share.auto.offset.reset", "latest");
  world.produce("t", 0);
  EXPECT_EQ(fetch(0), "");
  world.produce("t", 0);
  EXPECT_EQ(fetch(0), "0:1-1*1");
  protocol::ReadShareGroupStateSummaryRequest request;
  request.group_id = "g";
  request.topics.push_back({.topic_id = topic_id});
  request.topics[0].partitions.emplace_back();
  EXPECT_EQ(world.call(request, 1).results.at(0).partitions.at(0).start_offset, 1);
}

TEST_P(ShareFetch, KeepsALatestStartOffsetWithoutADelivery) {
  set_group_config("share.auto.offset.reset", "latest");
  world.produce("t", 0);
  auto request = fetch_request(0);
  request.max_wait_ms = 0;  // the session ends while the partitions load
  EXPECT_EQ(describe(world.call(request, kVersion, 1)), "");
  close_session(0);
  pass(1s);
  world.produce("t", 0);
  restart();
  EXPECT_EQ(fetch(0), "0:1-1*1");
}

TEST_P(ShareFetch, StartsByDuration) {
  set_group_config("share.auto.offset.reset", "by_duration:PT1H");
  const std::int64_t now_ms = runtime::ManualClock::kStartWallMs;
  world.produce("t", 0, {.timestamp_ms = now_ms - 7'200'000});
  EXPECT_TRUE(fetch(0).starts_with("0:OFFSET_NOT_AVAILABLE"));
  world.produce("t", 0, {.timestamp_ms = now_ms});
  EXPECT_TRUE(fetch(0).contains("0:1-1*1"));
}

TEST_P(ShareFetch, SkipsDeletedRecordsAndReportsADeletedTopic) {
  world.produce("t", 0, {.records = 10});
  EXPECT_EQ(fetch(0), "0:0-9*1");
  EXPECT_EQ(acknowledge(0, 0, 7, AcknowledgeType::kRelease), ErrorCode::kNone);
  delete_records(5);
  EXPECT_EQ(fetch(1), "0:5-7*2");
  start_poll(2);
  EXPECT_EQ(world.delete_topic("t"), ErrorCode::kNone);
  pass(1s);
  ASSERT_EQ(polled.size(), 1);
  EXPECT_TRUE(polled[0].contains("UNKNOWN_TOPIC_OR_PARTITION")) << polled[0];
}

TEST_P(ShareFetch, SkipsNoRecordsBecauseOfCorruptOffsetsInABatchHeader) {
  for (int i = 0; i < 10; ++i) world.produce("t", 0, {.records = 10});
  restart();  // empties the tail cache
  const std::size_t batch_bytes = world.fetch("t", 0, 0, 0, 1).bytes;
  const std::string segment = "/data/t-0/00000000000000000000.log";
  constexpr std::size_t kBaseOffsetLowByte = records::layout::kBaseOffset + 7;
  constexpr std::size_t kDeltaLowByte = records::layout::kLastOffsetDelta + 3;
  std::int32_t state_epoch = 1;
  // Batch 1 then overlaps later batches, and batch 9 ends beyond the log.
  for (const std::size_t batch : {1U, 9U}) {
    for (const std::size_t byte : {kBaseOffsetLowByte, kDeltaLowByte}) {
      const auto first = static_cast<std::int64_t>(batch * 10);
      const std::uint64_t bit = (((batch * batch_bytes) + byte) * 8) + 5;  // adds 32
      initialize(++state_epoch, first - 10);
      ASSERT_TRUE(world.files().flip_bit(segment, bit));
      EXPECT_EQ(fetch(0, 20), fmt::format("0:{}-{}*1", first - 10, first - 1));
      EXPECT_EQ(fetch(0, 10), "0:CORRUPT_MESSAGE");
      ASSERT_TRUE(world.files().flip_bit(segment, bit));
      EXPECT_EQ(fetch(0, 10), fmt::format("0:{}-{}*1", first, first + 9));
      close_session(0);
      pass(1s);
    }
  }
}

TEST_P(ShareFetch, WritesDeadLettersAfterTheLastMemberHasLeft) {
  set_group_config("errors.deadletterqueue.topic.name", "dlq.g");
  set_group_config("errors.deadletterqueue.copy.record.enable", "true");
  for (int i = 0; i < 4; ++i) world.produce("t", 0, {.value_bytes = 600'000});
  EXPECT_EQ(fetch(0), "0:0-3*1");
  EXPECT_EQ(acknowledge(0, 0, 2, AcknowledgeType::kReject), ErrorCode::kNone);
  close_session(0);
  pass(2s);
  const Fetched letters = world.fetch("dlq.g", 0, 0, 0, 10 << 20);
  EXPECT_EQ(letters.high_watermark, 3);
  EXPECT_GT(letters.bytes, 1'800'000);
  EXPECT_EQ(world.scrape().at("kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total"), 3);
  EXPECT_EQ(fetch(0), "0:3-3*2");
}

TEST_P(ShareFetch, DeadLettersWaitForAnAclOnTheSameBroker) {
  leave_with_a_waiting_dead_letter();
  EXPECT_EQ(world.fetch("dlq.g", 0, 0).high_watermark, 0);
  allow_on_dead_letter_topic(security::AclOperation::kWrite);
  EXPECT_EQ(world.fetch("dlq.g", 0, 0).high_watermark, 1);
}

TEST_P(ShareFetch, DeadLettersWaitUntilTheirTopicExistsAndAcceptsThem) {
  world.set("errors.deadletterqueue.auto.create.topics.enable", "false");
  restart();
  set_group_config("errors.deadletterqueue.topic.name", "dlq.g");
  world.produce("t", 0, {.records = 2});
  EXPECT_EQ(fetch(0), "0:0-1*1");
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::kReject), ErrorCode::kNone);
  pass(3s);
  // A compacted topic rejects a letter without a key.
  ASSERT_EQ(
      world.create_topic("dlq.g", 1, {{"errors.deadletterqueue.group.enable", "true"}, {"cleanup.policy", "compact"}}),
      ErrorCode::kNone);
  pass(3s);
  ASSERT_EQ(world.create_topic("dlq.h", 1, {{"errors.deadletterqueue.group.enable", "true"}}), ErrorCode::kNone);
  set_group_config("errors.deadletterqueue.topic.name", "dlq.h");
  pass(3s);
  EXPECT_EQ(world.fetch("dlq.h", 0, 0).high_watermark, 1);

  set_group_config("errors.deadletterqueue.topic.name", "dlq.missing");
  EXPECT_EQ(acknowledge(0, 1, 1, AcknowledgeType::kReject), ErrorCode::kNone);
  pass(3s);
  EXPECT_EQ(world.scrape().at("dohle_share_dead_letters_discarded_total"), 0);
  set_group_config("errors.deadletterqueue.topic.name", "");
  pass(3s);
  EXPECT_EQ(world.scrape().at("dohle_share_dead_letters_discarded_total"), 1);
}

TEST_P(ShareFetch, FollowsAnOffsetResetWhileADeadLetterWaits) {
  leave_with_a_waiting_dead_letter();
  initialize(2, 4);
  EXPECT_EQ(fetch(0), "0:4-9*1");
}

TEST_P(ShareFetch, FollowsARecreatedGroupWhileADeadLetterWaits) {
  leave_with_a_waiting_dead_letter();
  protocol::DeleteShareGroupStateRequest request;
  request.group_id = "g";
  request.topics.push_back({.topic_id = topic_id});
  request.topics[0].partitions.emplace_back();
  ASSERT_EQ(world.call(request, 0).results.at(0).partitions.at(0).error_code, 0);
  initialize(1, -1);
  EXPECT_EQ(fetch(0), "0:0-9*1");
}

TEST_P(ShareFetch, WritesDeadLettersOfRecordsThatHaveLeftTheLog) {
  deny_dead_letters();
  for (int i = 0; i < 3; ++i) world.produce("t", 0, {.records = 10});
  EXPECT_EQ(fetch(0, 10), "0:0-9*1");
  EXPECT_EQ(acknowledge(0, 5, 5, AcknowledgeType::kReject), ErrorCode::kNone);
  delete_records(20);
  EXPECT_EQ(fetch(1), "0:20-29*1");
  EXPECT_EQ(acknowledge(0, 6, 6, AcknowledgeType::kReject), ErrorCode::kNone);
  close_session(0);
  EXPECT_EQ(fetch(1), "");
  allow_on_dead_letter_topic(security::AclOperation::kWrite);
  EXPECT_EQ(world.fetch("dlq.g", 0, 0).high_watermark, 2);
  EXPECT_EQ(world.scrape().at(
                R"(kafka_server_sharepartitionmetrics_inflightmessagecount{group="g",topic="t",partition="0"})"),
            10);
}

TEST_P(ShareFetch, UnloadsPartitionsWheneverTheLastConnectionCloses) {
  for (std::size_t member = 0; member < 40; ++member) {
    world.start_call(fetch_request(member), kVersion, member + 1, [](const ShareFetchResponse&) {});
    std::size_t steps = 0;
    world.shards.run_until([&] { return ++steps > member; });
    world.shards.run(0, [&] { return world.connection(member + 1).close(); });
    pass(100ms);
    const auto is_of_partition = [](const auto& sample) { return sample.first.contains("inflightmessagecount"); };
    ASSERT_FALSE(std::ranges::any_of(world.scrape(), is_of_partition)) << "closed after " << member << " steps";
  }
}

TEST_P(ShareFetch, DescribesARepeatedGroupOnce) {
  create_group("other", "t", kPartitions);
  protocol::ShareGroupDescribeRequest groups;
  groups.group_ids = {"other", "absent", "other", "absent"};
  std::map<std::string, int> rows;
  const auto described = world.call(groups, 1);
  for (const auto& group : described.groups) ++rows[group.group_id.str()];
  EXPECT_EQ(rows, (std::map<std::string, int>{{"absent", 2}, {"other", 1}}));

  protocol::DescribeShareGroupOffsetsRequest offsets;
  offsets.groups.assign(3, {.group_id = "other", .topics = std::nullopt});
  const auto response = world.call(offsets, 1);
  ASSERT_EQ(response.groups.size(), 1);
  EXPECT_EQ(response.groups[0].topics.at(0).partitions.size(), kPartitions);
}

TEST_P(ShareFetch, DescribesMorePartitionsThanAreReadAtOnce) {
  constexpr auto kCount = static_cast<std::int32_t>(kMaxConcurrentStateCalls) + 1;
  ASSERT_EQ(world.create_topic("wide", kCount), ErrorCode::kNone);
  create_group("other", "wide", kCount);
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = "other"});
  auto& topic = request.groups[0].topics.emplace().emplace_back();
  topic.topic_name = "wide";
  for (std::int32_t i = 0; i < kCount + 2; ++i) topic.partitions.push_back(i);
  const auto response = world.call(request, 1);
  std::int32_t next = 0;
  for (const auto& row : response.groups.at(0).topics.at(0).partitions) {
    EXPECT_EQ(row.partition_index, next);
    EXPECT_EQ(row.start_offset, next < kCount ? next * 10 : -1);
    ++next;
  }
  EXPECT_EQ(next, kCount + 2);
}

TEST_P(ShareFetch, RejectsRequestsWithTooManyPartitions) {
  constexpr auto kInvalid = std::to_underlying(ErrorCode::kInvalidRequest);
  const auto oversized = [](auto request) {
    request.group_id = Text("g");
    if constexpr (requires { request.member_id; }) request.member_id = Text("0");
    request.topics.emplace_back().partitions.resize(kMaxPartitionsPerShareRequest + 1);
    request.topics.resize(20'000);  // padding: the decoder allows memory in proportion to a request's size
    return request;
  };
  EXPECT_EQ(world.call(oversized(ShareFetchRequest()), kVersion).error_code, kInvalid);
  EXPECT_EQ(world.call(oversized(protocol::ShareAcknowledgeRequest()), kVersion).error_code, kInvalid);
  EXPECT_EQ(world.call(oversized(protocol::AlterShareGroupOffsetsRequest()), 0).error_code, kInvalid);
  const auto deleted = world.call(oversized(protocol::DeleteShareGroupStateRequest()), 0);
  EXPECT_EQ(deleted.results.at(0).partitions.at(0).error_code, kInvalid);

  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = "g"});
  auto& topic = request.groups[0].topics.emplace().emplace_back();
  topic.topic_name = "t";
  topic.partitions.resize((kMaxPartitionsPerShareRequest / 2) + 1);
  request.groups.push_back(request.groups[0]);
  const auto described = world.call(request, 1);
  EXPECT_EQ(described.groups.at(0).error_code, 0);
  EXPECT_EQ(described.groups.at(1).error_code, kInvalid);
}

// Makes broker 2, at whose address nothing listens, the leader of __share_group_state.
void add_unreachable_share_coordinator(NodeWorld& world) {
  constexpr std::size_t kToController = 9;
  world.connection(kToController, "CONTROLLER");
  protocol::BrokerRegistrationRequest registration;
  registration.broker_id = 2;
  registration.cluster_id = *world.call(protocol::MetadataRequest(), 12).cluster_id;
  registration.listeners.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 1});
  protocol::ApiVersionsRequest versions;
  versions.client_software_name = versions.client_software_version = "1";
  const auto supported = world.call(versions, 4);
  for (const auto& feature : supported.supported_features) {
    registration.features.push_back({.name = feature.name,
                                     .min_supported_version = feature.min_version,
                                     .max_supported_version = feature.max_version});
  }
  registration.incarnation_id = *Uuid::parse("AAAAAAAAAAEAAAAAAAAAAQ");
  registration.log_dirs = {registration.incarnation_id};
  const auto registered = world.call(registration, 4, kToController);
  ASSERT_EQ(registered.error_code, 0);
  protocol::BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = 2;
  heartbeat.broker_epoch = heartbeat.current_metadata_offset = registered.broker_epoch;
  ASSERT_FALSE(world.call(heartbeat, 1, kToController).is_fenced);

  protocol::CreateTopicsRequest create;
  auto& topic = create.topics.emplace_back();
  topic.name = "__share_group_state";
  topic.num_partitions = topic.replication_factor = -1;
  topic.assignments.push_back({.partition_index = 0, .broker_ids = {2}});
  ASSERT_EQ(world.call(create, 7).topics.at(0).error_code, 0);
}

TEST(UnreachableShareCoordinator, DelaysFetchesButNotTheOffsetsOfUnknownPartitions) {
  NodeWorld world(1, {{"broker.session.timeout.ms", "600000"}, {"share.coordinator.state.topic.num.partitions", "1"}});
  world.start();
  ASSERT_EQ(world.create_topic("t", 1), ErrorCode::kNone);
  ASSERT_NO_FATAL_FAILURE(add_unreachable_share_coordinator(world));

  protocol::DescribeShareGroupOffsetsRequest describe;
  describe.groups.push_back({.group_id = "g"});
  describe.groups[0].topics.emplace().push_back({.topic_name = "t", .partitions = {7}});
  const auto before = world.now();
  const auto described = world.call(describe, 1).groups.at(0).topics.at(0);
  EXPECT_EQ(described.partitions.at(0).start_offset, -1);
  EXPECT_LT(world.now() - before, 1s);

  ShareFetchRequest request;
  request.group_id = Text("g");
  request.member_id = Text("0");
  request.max_wait_ms = 20'000;
  request.max_records = request.batch_size = 1;
  request.topics.push_back({.topic_id = described.topic_id});
  request.topics[0].partitions.emplace_back();
  const auto response = world.call(request, 2);
  EXPECT_EQ(response.error_code, 0);
  EXPECT_TRUE(response.responses.empty());
  EXPECT_GE(world.now() - before, 20s);
}

}  // namespace
}  // namespace dohle::broker
