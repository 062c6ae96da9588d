// Tiered storage on three brokers. The numbers in the tests' comments are those of Kafka's bugs.
#include "remote/tiered_cluster_test.h"

#include <fmt/format.h>

namespace dohle::broker {
namespace {

// Aiven's issues 562 and 596
TEST_F(TieredClusterTest, AllReplicasDeleteUploadedSegmentsAndServeThem) {
  create({1, 2, 3});
  write(1, 22);
  settle();
  EXPECT_EQ(objects(), 15U);
  for (const std::int32_t broker : {1, 2, 3}) {
    EXPECT_EQ(local_start(broker), 20);
    EXPECT_EQ(log(broker).log_start(), Offset(0));
    EXPECT_EQ(world_.read(broker, "t"), written_);
  }
}

TEST_F(TieredClusterTest, LeaderReportsSizesAndFailingUploads) {
  create({1, 2});
  write(1, 9);
  settle();
  const placement::TieringStatus healthy = status(1);
  EXPECT_GT(healthy.remote_bytes, 8 * 160);
  EXPECT_EQ(healthy, (placement::TieringStatus{healthy.remote_bytes, 0}));
  EXPECT_EQ(status(2), placement::TieringStatus{});

  fail_all_calls(objects::Fault::Kind::kReject);
  write(1, 8);
  settle();
  EXPECT_EQ(status(1).remote_bytes, healthy.remote_bytes);
  EXPECT_GT(status(1).upload_lag_bytes, 8 * 160);
  EXPECT_NE(status(1).upload_problem, "");

  world_.bucket().faults = {};
  settle();
  EXPECT_GT(status(1).remote_bytes, healthy.remote_bytes);
  EXPECT_EQ(status(1), (placement::TieringStatus{status(1).remote_bytes, 0}));
}

TEST_F(TieredClusterTest, LeaderReportsUploadsThatStandStill) {
  create({1});
  fail_all_calls(objects::Fault::Kind::kHang);
  write(1, 9);
  settle();
  EXPECT_EQ(status(1).upload_problem, "");
  world_.advance(std::chrono::seconds(30));
  EXPECT_NE(status(1).upload_problem, "");
}

TEST_F(TieredClusterTest, SizesAreUnknownWithoutTheMetadataTopic) {
  create({1});
  write(1, 9);
  settle();
  crash(4);
  world_.advance(std::chrono::seconds(40));
  EXPECT_EQ(status(1), (placement::TieringStatus{.upload_problem = "__remote_log_metadata cannot be read"}));
}

TEST_F(TieredClusterTest, NewReplicaCopiesOnlyTheLocalTail) {
  create({1, 2});
  ASSERT_EQ(world_.produce_in_order(1, "t", 0), ErrorCode::kNone);
  written_.emplace_back("in order");
  write(1, 9);
  world_.elect("t", 2);
  write(2, 12);
  settle();
  const auto sent_before = world_.replica_traffic(2).bytes_out;
  world_.assign("t", {1, 2, 3});
  world_.run_until([&] { return world_.partition("t").is_in_sync(3); });
  EXPECT_LE(world_.replica_traffic(2).bytes_out - sent_before, 1024U);

  world_.stop(3, runtime::CrashLoss::kUnsynced);
  world_.start(3);
  EXPECT_FALSE(log(3).has_damage());
  world_.elect("t", 3);
  EXPECT_EQ(log(3).log_start(), Offset(0));
  EXPECT_EQ(log(3).epoch_at(Offset(3)), LeaderEpoch(0));
  EXPECT_EQ(world_.read(3, "t"), written_);
  EXPECT_EQ(world_.produce_in_order(3, "t", 5), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(world_.produce_in_order(3, "t", 1), ErrorCode::kNone);
}

TEST_F(TieredClusterTest, DynamicSettingMakesNewReplicaStartAfterTheUploads) {
  create({1}, {{"local.retention.bytes", "2500"}});
  write(1, 30);
  settle();
  ASSERT_GT(local_start(1), 0);
  ASSERT_LT(local_start(1), 28);
  world_.configure_brokers("follower.fetch.last.tiered.offset.enable", "true");
  const auto sent_before = world_.replica_traffic(1).bytes_out;
  world_.assign("t", {1, 2});
  world_.run_until([&] { return world_.partition("t").is_in_sync(2); });
  EXPECT_LE(world_.replica_traffic(1).bytes_out - sent_before, 1024U);
  EXPECT_GT(local_start(2), local_start(1));
}

TEST_F(TieredClusterTest, NewReplicaSkipsASegmentWithCorruptLeaderEpochs) {
  create({1}, {{"local.retention.bytes", "2500"}});
  write(1, 30);
  settle();
  const std::string last_deleted = fmt::format("/{:020}-", local_start(1) - 4);
  for (auto& [key, object] : world_.bucket().objects) {
    if (key.contains(last_deleted) && key.ends_with(".indexes")) object.bytes.back() = 'x';
  }
  world_.assign("t", {1, 2});
  world_.run_until([&] { return world_.partition("t").is_in_sync(2); });
  EXPECT_EQ(local_start(2), local_start(1) + 4);
}

// 15351, 16146
TEST_F(TieredClusterTest, LocalRetentionIsNotDamageAndKeepsTheLogStart) {
  create({1, 2});
  write(1, 22);
  world_.run_until([&] { return local_start(2) == 20; });
  world_.stop(2, runtime::CrashLoss::kUnsynced);
  world_.start(2);
  EXPECT_FALSE(log(2).has_damage());
  world_.elect("t", 2);
  settle();
  EXPECT_EQ(log(1).log_start(), Offset(0));
  EXPECT_EQ(world_.read(2, "t"), written_);
}

TEST_F(TieredClusterTest, LostOldestLocalSegmentIsRepaired) {
  create({1, 2});
  write(1, 10);
  settle();
  fail_all_calls(objects::Fault::Kind::kReject);
  write(1, 12);
  crash(2);
  remove_files(2, "00008.");
  static_cast<void>(world_.disk(2).remove_file("/data/t-0/.dohle-segments"));
  world_.start(2);
  settle();
  EXPECT_EQ(local_start(2), 8);
  EXPECT_EQ(world_.replica_traffic(2).repaired_offsets, 4U);
  world_.bucket().faults = {};
  EXPECT_EQ(world_.read(2, "t"), written_);
}

TEST_F(TieredClusterTest, LostBookkeepingFilesLoseNoRecords) {
  create({1, 2});
  write(1, 10);
  world_.elect("t", 2);
  write(2, 12);
  settle();
  crash(1);
  remove_files(1, "leader-epoch-checkpoint");
  remove_files(1, ".dohle-local-start");
  world_.start(1);
  world_.run_until([&] { return world_.partition("t").is_in_sync(1); });
  world_.elect("t", 1);
  settle();
  EXPECT_FALSE(log(1).has_damage());
  EXPECT_EQ(log(1).epoch_at(Offset(3)), LeaderEpoch(0));
  EXPECT_EQ(world_.read(1, "t"), written_);
}

// 15241
TEST_F(TieredClusterTest, UncleanElectionBelowTheLocalStartServesTheNewHistory) {
  create({1, 2});
  write(1, 6);
  crash(2);
  write(1, 16);
  settle();
  world_.stop(1, runtime::CrashLoss::kNothing);
  world_.start(2);
  world_.elect_uncleanly("t", 2);
  written_.resize(6);
  write(2, 9);
  settle();
  world_.start(1);
  world_.run_until([&] { return world_.partition("t").is_in_sync(1); });
  write(2, 12);
  settle();
  for (const std::int32_t broker : {1, 2}) {
    EXPECT_GE(local_start(broker), 20);
    EXPECT_EQ(world_.read(broker, "t"), written_);
  }
}

// 17062, 17428, and Aiven's issue 820
TEST_F(TieredClusterTest, NoFaultyUploadReplacesALocalSegment) {
  using Kind = objects::Fault::Kind;
  create({1, 2});
  write(1, 10);
  for (const Kind kind : {Kind::kLoseObject, Kind::kCorrupt, Kind::kReject, Kind::kLoseResponse, Kind::kHang}) {
    for (const std::string_view suffix : {".log", ".indexes", ".rsm-manifest"}) {
      const std::int64_t before = local_start(1);
      world_.bucket().faults = [=](objects::Operation operation, std::string_view key) {
        return objects::Fault{operation == objects::Operation::kPut && key.ends_with(suffix) ? kind : Kind::kNone};
      };
      write(1, 4);
      world_.advance(std::chrono::seconds(2));
      ASSERT_EQ(local_start(1), before);
      ASSERT_EQ(local_start(2), before);
    }
  }
  world_.bucket().faults = {};
  world_.run_until([&] { return local_start(2) == 68 && objects() == 17 * 3; });
  EXPECT_EQ(world_.read(2, "t"), written_);
}

TEST_F(TieredClusterTest, DamagedSegmentIsRepairedBeforeItIsUploaded) {
  create({1, 2}, {{"remote.log.copy.disable", "true"}});
  write(1, 6);
  ASSERT_TRUE(world_.disk(1).flip_bit("/data/t-0/00000000000000000000.log", 400 * 8));
  world_.configure_topic("t", {{"remote.log.copy.disable", "false"}});
  world_.run_until([&] { return local_start(1) == 4 && local_start(2) == 4; });
  EXPECT_EQ(world_.read(2, "t"), written_);
}

TEST_F(TieredClusterTest, MissingProducerSnapshotIsRebuiltForTheUpload) {
  create({1}, {{"remote.log.copy.disable", "true"}});
  ASSERT_EQ(world_.produce_in_order(1, "t", 0), ErrorCode::kNone);
  write(1, 9);
  remove_files(1, ".snapshot");
  world_.configure_topic("t", {{"remote.log.copy.disable", "false"}});
  settle();
  world_.assign("t", {1, 2});
  world_.run_until([&] { return world_.partition("t").is_in_sync(2); });
  EXPECT_GT(local_start(2), 0);
  EXPECT_EQ(log(2).producer_states().size(), 1U);
}

// 15352, and Redpanda's issue 15312
TEST_F(TieredClusterTest, DeleteRecordsRemovesObjectsAfterAnOutage) {
  create({1, 2});
  write(1, 22);
  settle();
  fail_all_calls(objects::Fault::Kind::kReject);
  delete_records_before(1, 9);
  settle();
  EXPECT_EQ(world_.fetch(1, "t", 8).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_TRUE(status(1).delete_problem.starts_with("the store keeps"));
  crash(1);
  world_.bucket().faults = {};
  settle();
  EXPECT_EQ(objects(), 9U);
  EXPECT_EQ(status(2).delete_problem, "");
  EXPECT_GT(world_.fetch(2, "t", 9).bytes, 0U);
}

TEST_F(TieredClusterTest, LogStartIsRecoveredFromRecordedDeletions) {
  create({1});
  write(1, 22);
  settle();
  delete_records_before(1, 8);
  world_.run_until([&] { return objects() == 9; });
  world_.stop(1, runtime::CrashLoss::kUnsynced);
  world_.start(1);
  EXPECT_EQ(world_.fetch(1, "t", 0).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(log(1).log_start(), Offset(8));
}

// 19952
TEST_F(TieredClusterTest, OutageDoesNotKeepSegmentsPastTotalRetention) {
  create({1, 2}, {{"retention.bytes", "3000"}});
  write(1, 10);
  settle();
  fail_all_calls(objects::Fault::Kind::kHang);
  write(1, 40);
  settle();
  for (const std::int32_t broker : {1, 2}) {
    EXPECT_EQ(log(broker).log_start(), Offset(36));
    EXPECT_EQ(log(broker).first_segment_base(), Offset(36));
  }
}

TEST_F(TieredClusterTest, HungStoreDoesNotStopRetentionOnABrokerThatIsFarBehindInTheMetadata) {
  create({1});
  write(1, 22);
  settle();
  world_.stop(1, runtime::CrashLoss::kNothing);
  const std::string ignored_record("\1\2\0", 3);
  for (int i = 0; i < 1000; ++i) {
    ASSERT_EQ(world_.produce(4, std::string(tiering::kMetadataTopic), ignored_record).error, ErrorCode::kNone);
  }
  fail_all_calls(objects::Fault::Kind::kHang);
  world_.configure_topic("t", {{"retention.bytes", "3000"}});
  world_.start(1);
  world_.advance(std::chrono::seconds(15));
  EXPECT_EQ(log(1).log_start(), Offset(8));
}

// 17236
TEST_F(TieredClusterTest, TotalRetentionGovernsLocalSegmentsWhileCopyingIsDisabled) {
  create({1, 2});
  write(1, 10);
  settle();
  world_.configure_topic(
      "t", {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}, {"retention.bytes", "3000"}});
  write(1, 40);
  settle();
  EXPECT_EQ(objects(), 0U);
  for (const std::int32_t broker : {1, 2}) EXPECT_EQ(log(broker).first_segment_base(), Offset(36));
}

TEST_F(TieredClusterTest, DisablingCopiesKeepsRemoteRecordsAndDisablingTieringDeletesThem) {
  create({1, 2});
  write(1, 10);
  settle();
  world_.configure_topic("t", {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}});
  write(1, 10);
  settle();
  EXPECT_EQ(objects(), 6U);
  EXPECT_EQ(world_.read(1, "t"), written_);
  crash(2);
  world_.configure_topic("t", {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  settle();
  world_.start(2);
  EXPECT_FALSE(log(2).has_damage());
  EXPECT_EQ(objects(), 0U);
  EXPECT_EQ(log(1).log_start(), Offset(8));
  EXPECT_EQ(log(2).log_start(), Offset(8));
}

TEST_F(TieredClusterTest, DeletedTopicIsRemovedWithoutItsLeaderAndAfterAnOutage) {
  create({1});
  write(1, 10);
  settle();
  crash(1);
  fail_all_calls(objects::Fault::Kind::kReject);
  world_.delete_topic("t");
  settle();
  world_.stop(4, runtime::CrashLoss::kNothing);
  world_.start(4);
  world_.bucket().faults = {};
  settle();
  EXPECT_EQ(objects(), 0U);
}

TEST_F(TieredClusterTest, DeletedTopicIsRemovedWhileTheMetadataTopicIsRecreated) {
  create({1});
  write(1, 10);
  settle();
  ASSERT_EQ(objects(), 6U);
  world_.delete_topic(std::string(tiering::kMetadataTopic));
  world_.delete_topic("t");
  world_.create_topic(std::string(tiering::kMetadataTopic), {4});
  world_.advance(std::chrono::minutes(5));
  EXPECT_EQ(objects(), 0U);
}

TEST_F(TieredClusterTest, BrokerWithOldMetadataDeletesNothingOfANewTopic) {
  world_.create_topic(std::string(tiering::kMetadataTopic), {4});
  world_.cut_off(4, true);
  world_.create_topic("t", {1}, {{"remote.storage.enable", "true"}, {"internal.segment.bytes", "1024"}});
  write(1, 10);
  world_.advance(std::chrono::seconds(30));
  EXPECT_EQ(objects(), 6U);
}

TEST_F(TieredClusterTest, SweepRemovesOnlyOrphansOfThePartition) {
  create({1});
  write(1, 10);
  settle();
  auto& stored = world_.bucket().objects;
  const std::string key = stored.lower_bound("t-")->first;
  const std::string folder = key.substr(0, key.rfind('/') + 1);
  const std::string name = "00000000000000000004-" + Uuid{5, 6}.to_string() + ".log";
  for (const std::string& other : {folder + name, folder + "notes.txt", "t-" + Uuid{1, 1}.to_string() + "/0/" + name}) {
    stored[other] = stored[key];
  }
  world_.advance(std::chrono::seconds(45));
  EXPECT_FALSE(stored.contains(folder + name));
  EXPECT_EQ(objects(), 8U);
}

// 19425
TEST_F(TieredClusterTest, TieringResumesWhenTheMetadataTopicReturns) {
  create({1});
  world_.stop(4, runtime::CrashLoss::kNothing);
  write(1, 10);
  world_.advance(std::chrono::seconds(30));
  EXPECT_EQ(local_start(1), 0);
  world_.start(4);
  world_.run_until([&] { return local_start(1) == 8; });
}

TEST_F(TieredClusterTest, LostMetadataIsAnErrorUntilItIsRestoredFromTheManifests) {
  create({1, 2});
  write(1, 5);
  world_.elect("t", 2);
  world_.elect("t", 1);
  write(1, 5);
  settle();
  world_.bucket().faults = [](objects::Operation operation, std::string_view) {
    return objects::Fault{operation == objects::Operation::kGet ? objects::Fault::Kind::kReject
                                                                : objects::Fault::Kind::kNone};
  };
  world_.delete_topic(std::string(tiering::kMetadataTopic));
  world_.create_topic(std::string(tiering::kMetadataTopic), {4});
  world_.advance(std::chrono::seconds(45));
  EXPECT_EQ(world_.fetch(1, "t", 0).error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(log(1).log_start(), Offset(0));
  EXPECT_EQ(objects(), 6U);
  world_.bucket().faults = {};
  settle();
  for (const std::int32_t broker : {1, 2}) EXPECT_EQ(world_.read(broker, "t"), written_);
  EXPECT_EQ(objects(), 6U);
}

TEST_F(TieredClusterTest, ObjectsLostAfterTheUploadAreUploadedAgain) {
  create({1, 2}, {{"local.retention.bytes", "-2"}});
  write(1, 18);
  settle();
  auto& stored = world_.bucket().objects;
  std::erase_if(stored, [](const auto& each) {
    return (each.first.contains("00000-") && each.first.ends_with(".log")) ||
           (each.first.contains("00004-") && each.first.ends_with(".rsm-manifest"));
  });
  for (auto& [key, object] : stored) {
    if (key.contains("00008-") && key.ends_with(".log")) object.bytes.pop_back();
  }
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  world_.run_until([&] { return local_start(1) == 16 && local_start(2) == 16; });
  settle();
  for (const std::int32_t broker : {1, 2}) EXPECT_EQ(world_.read(broker, "t"), written_);
  EXPECT_EQ(status(1).delete_problem, "");
  delete_records_before(1, 16);
  settle();
  EXPECT_EQ(objects(), 0U);
}

TEST_F(TieredClusterTest, LeaderWithAllRecordsOnDiskUploadsNothingToTheWrongStore) {
  create({1}, {{"local.retention.bytes", "-2"}});
  write(1, 10);
  settle();
  auto right_store = std::exchange(world_.bucket().objects, {});
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  write(1, 8);
  settle();
  EXPECT_EQ(objects(), 0U);
  EXPECT_EQ(local_start(1), 0);
  EXPECT_TRUE(status(1).upload_problem.starts_with("broker 1 may have the wrong store"));
  world_.bucket().objects = std::move(right_store);
  settle();
  EXPECT_EQ(local_start(1), 16);
  EXPECT_EQ(world_.read(1, "t"), written_);
}

// S3 without s3:ListBucket.
TEST_F(TieredClusterTest, DeniedReadOfAMissingObjectDoesNotConfirmTheStore) {
  create({1});
  write(1, 6);
  settle();
  world_.bucket().objects.clear();
  world_.bucket().faults = [this](objects::Operation operation, std::string_view key) {
    const bool is_denied = operation == objects::Operation::kGet && !world_.bucket().objects.contains(key);
    return objects::Fault{is_denied ? objects::Fault::Kind::kReject : objects::Fault::Kind::kNone,
                          Errc::kPermissionDenied};
  };
  write(1, 4);
  settle();
  EXPECT_EQ(objects(), 0U);
}

TEST_F(TieredClusterTest, EmptyObjectWithTheReportedNameConfirmsAStoreThatHasLostEverything) {
  create({1}, {{"local.retention.bytes", "-2"}});
  write(1, 10);
  settle();
  auto lost = std::exchange(world_.bucket().objects, {});
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  settle();
  const std::string problem = status(1).upload_problem;
  for (const auto& [key, object] : lost) {
    if (problem.contains(key)) world_.bucket().objects[key] = {};
  }
  ASSERT_EQ(objects(), 1U);
  world_.run_until([&] { return local_start(1) == 8; });
  EXPECT_EQ(world_.read(1, "t"), written_);
  // If the operator was mistaken, the segments of the right store are still known.
  world_.bucket().objects = std::move(lost);
  world_.advance(std::chrono::seconds(45));  // two sweeps
  EXPECT_EQ(world_.read(1, "t"), written_);
}

TEST_F(TieredClusterTest, FirstUploadsOfABrokerNeedTheStoreOfTheOtherBrokers) {
  create({1}, {{"local.retention.bytes", "-2"}});
  write(1, 6);
  settle();
  auto right_store = std::exchange(world_.bucket().objects, {});
  for (const bool is_on_same_shard : {true, false}) fill_other_topic(2, is_on_same_shard);
  settle();
  EXPECT_EQ(objects(), 0U);
  world_.bucket().objects = std::move(right_store);
  settle();
  EXPECT_EQ(objects(), 9U);
}

TEST_F(TieredClusterTest, LeaderWhoseStoreHasOnlyItsOwnSegmentsKeepsThemOnDisk) {
  create({1}, {{"local.retention.bytes", "-2"}});
  write(1, 6);
  fill_other_topic(2, false);
  settle();
  // As if both had uploaded their first segment at the same time, to different stores.
  const auto both = world_.bucket().objects;
  ASSERT_EQ(std::erase_if(world_.bucket().objects, [](const auto& each) { return each.first.starts_with('u'); }), 3U);
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  write(1, 4);
  settle();
  EXPECT_EQ(objects(), 3U);
  EXPECT_EQ(local_start(1), 0);
  EXPECT_TRUE(status(1).delete_problem.contains("may have the wrong store"));
  world_.bucket().objects = both;
  settle();
  EXPECT_EQ(local_start(1), 8);
}

TEST_F(TieredClusterTest, FormerLeaderDoesNotConfirmItsStoreWithItsOwnUpload) {
  create({1, 2}, {{"local.retention.bytes", "-2"}});
  write(1, 6);
  fill_other_topic(2, false);
  settle();
  // Broker 1's store after both have uploaded their first segment at the same time, to different stores.
  const auto both = world_.bucket().objects;
  ASSERT_EQ(std::erase_if(world_.bucket().objects, [](const auto& each) { return each.first.starts_with('u'); }), 3U);
  world_.elect("t", 2);
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  settle();
  EXPECT_EQ(local_start(1), 0);
  world_.bucket().objects = both;
  world_.run_until([&] { return local_start(1) == 4; });
}

TEST_F(TieredClusterTest, FormerLeaderRemovesAnUploadThatItsSuccessorHasDeleted) {
  create({1, 2});
  std::string stem;  // of the first upload, whose first object is delayed
  int puts = 0;
  world_.bucket().faults = [&](objects::Operation operation, std::string_view key) {
    if (operation != objects::Operation::kPut) return objects::Fault();
    if (stem.empty() && key.ends_with(".log")) stem = key.substr(0, key.rfind('.'));
    const bool is_first = !stem.empty() && key.starts_with(stem) && ++puts == 1;
    return objects::Fault{.delay = std::chrono::seconds(is_first ? 4 : 0)};
  };
  write(1, 6);
  world_.run_until([&] { return puts == 1; });
  world_.cut_off(1, true);
  world_.elect("t", 2);
  world_.run_until([&] { return puts == 3; });
  world_.cut_off(1, false);
  settle();
  world_.bucket().faults = {};
  EXPECT_FALSE(world_.bucket().objects.contains(stem + ".log"));
  EXPECT_EQ(objects(), 3U);
  EXPECT_EQ(world_.read(2, "t"), written_);
}

TEST_F(TieredClusterTest, LeaderUploadsNothingToAStoreThatLacksTheEarlierSegments) {
  create({1});
  write(1, 10);
  settle();
  auto right_store = std::exchange(world_.bucket().objects, {});
  write(1, 8);
  settle();
  EXPECT_EQ(objects(), 0U);
  EXPECT_EQ(local_start(1), 8);
  EXPECT_TRUE(status(1).upload_problem.starts_with("broker 1 may have the wrong store"));
  world_.bucket().objects = std::move(right_store);
  settle();
  EXPECT_EQ(local_start(1), 16);
  EXPECT_EQ(world_.read(1, "t"), written_);
}

TEST_F(TieredClusterTest, NewPartitionsUploadNothingToAStoreThatLacksTheSegmentsOfOthers) {
  create({1});
  write(1, 6);
  settle();
  world_.bucket().objects.clear();
  fill_other_topic(1, false);
  settle();
  EXPECT_EQ(objects(), 0U);
  delete_records_before(1, 4);  // gives up the lost records
  settle();
  EXPECT_EQ(objects(), 3U);
}

TEST_F(TieredClusterTest, LossOfSomeSegmentsDoesNotStopUploads) {
  create({1});
  write(1, 14);
  settle();
  std::erase_if(world_.bucket().objects, [](const auto& each) { return !each.first.contains("00000-"); });
  write(1, 4);
  settle();
  EXPECT_EQ(local_start(1), 16);
}

TEST_F(TieredClusterTest, FollowerThatSkipsTieredOffsetsSavesWhatTheStoreHasLost) {
  const auto saved_files = [&](std::int32_t broker) {
    auto files = world_.disk(broker).files_below("/data");
    std::erase_if(files, [](const std::string& file) { return !file.ends_with(".truncated"); });
    return files;
  };
  create({1, 2, 3}, {{"local.retention.bytes", "-2"}});
  write(1, 10);
  settle();
  for (const std::int32_t broker : {2, 3}) crash(broker);
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  write(1, 12);
  settle();
  world_.start(2);
  world_.run_until([&] { return world_.partition("t").is_in_sync(2); });
  EXPECT_TRUE(saved_files(2).empty());
  std::erase_if(world_.bucket().objects,
                [](const auto& each) { return each.first.contains("00004-") && each.first.ends_with(".log"); });
  world_.start(3);
  world_.run_until([&] { return world_.partition("t").is_in_sync(3); });
  ASSERT_EQ(saved_files(3).size(), 1U);
  EXPECT_TRUE(saved_files(3)[0].contains("t-0.4-"));
}

TEST_F(TieredClusterTest, SegmentThatWasDueEarlierIsCheckedAgain) {
  create({1}, {{"local.retention.bytes", "-2"}});
  write(1, 6);
  settle();
  // Retention is raised during the last request of the check.
  bool is_checking = false;
  world_.bucket().faults = [&](objects::Operation, std::string_view key) {
    is_checking = is_checking || key.ends_with(".log");
    return objects::Fault{.delay = std::chrono::milliseconds(100)};
  };
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  world_.run_until([&] { return is_checking; });
  world_.configure_topic("t", {{"local.retention.bytes", "-2"}});
  settle();
  world_.bucket().faults = {};
  ASSERT_EQ(local_start(1), 0);
  std::erase_if(world_.bucket().objects, [](const auto& each) { return each.first.ends_with(".log"); });
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  world_.run_until([&] { return local_start(1) == 4; });
  EXPECT_EQ(world_.read(1, "t"), written_);
}

TEST_F(TieredClusterTest, ManifestOfAnotherPartitionIsNotRestored) {
  create({1});
  write(1, 6);
  settle();
  for (auto& [key, object] : world_.bucket().objects) {
    if (key.ends_with(".rsm-manifest")) object.bytes.at(object.bytes.find("\"partition\":0") + 12) = '1';
  }
  world_.delete_topic(std::string(tiering::kMetadataTopic));
  world_.create_topic(std::string(tiering::kMetadataTopic), {4});
  settle();
  EXPECT_EQ(world_.fetch(1, "t", 0).error, ErrorCode::kKafkaStorageError);
}

TEST_F(TieredClusterTest, ReadThatHangsIsReportedUntilTheStoreResponds) {
  create({1});
  write(1, 6);
  settle();
  fail_all_calls(objects::Fault::Kind::kHang);
  EXPECT_EQ(world_.fetch(1, "t", 0).bytes, 0U);
  world_.advance(std::chrono::seconds(31));
  EXPECT_NE(status(1).read_problem, "");
  world_.bucket().faults = {};
  world_.advance(std::chrono::minutes(4));
  EXPECT_EQ(status(1).read_problem, "");
}

TEST_F(TieredClusterTest, ReadProblemEndsWithItsCause) {
  create({1});
  write(1, 6);
  settle();
  fail_all_calls(objects::Fault::Kind::kReject);
  EXPECT_EQ(world_.fetch(1, "t", 0).error, ErrorCode::kKafkaStorageError);
  EXPECT_NE(status(1).read_problem, "");
  world_.bucket().faults = {};
  EXPECT_GT(world_.fetch(1, "t", 0).bytes, 0U);
  EXPECT_EQ(status(1).read_problem, "");

  world_.stop(4, runtime::CrashLoss::kNothing);
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.emplace_back().name = "t";
  request.topics[0].partitions.emplace_back().timestamp = storage::kLatestTieredTimestamp;
  static_cast<void>(world_.call(1, request, 9));
  EXPECT_TRUE(status(1).read_problem.starts_with(tiering::kMetadataTopic));
  world_.start(4);
  world_.advance(std::chrono::seconds(15));
  EXPECT_EQ(status(1).read_problem, "");
}

TEST_F(TieredClusterTest, FollowerKeepsSegmentsThatItCannotFindInTheStore) {
  create({1, 2}, {{"local.retention.bytes", "-2"}});
  write(1, 10);
  settle();
  world_.cut_off(2, true);
  world_.configure_topic("t", {{"local.retention.bytes", "1"}});
  world_.run_until([&] { return local_start(1) == 8; });
  auto elsewhere = std::exchange(world_.bucket().objects, {});
  world_.cut_off(2, false);
  settle();
  EXPECT_EQ(local_start(2), 0);
  EXPECT_TRUE(status(2).delete_problem.starts_with("broker 2 keeps"));
  world_.bucket().objects = std::move(elsewhere);
  settle();
  EXPECT_EQ(status(2).delete_problem, "");
  EXPECT_EQ(local_start(2), 8);
}

TEST_F(TieredClusterTest, OutageDoesNotGrowTheMetadata) {
  create({1});
  fail_all_calls(objects::Fault::Kind::kReject);
  write(1, 6);
  world_.advance(std::chrono::seconds(20));
  EXPECT_LE(world_.replica(4, std::string(tiering::kMetadataTopic)).log().log_end(), Offset(2));
  world_.bucket().faults = {};
  world_.run_until([&] { return local_start(1) == 4 && objects() == 3; });
}

// The broker cannot tell this from a restore of the controllers.
TEST_F(TieredClusterTest, TopicThatIsMissingAtTheStartKeepsItsObjectsUntilAnOperatorDeletesThem) {
  create({1});
  write(1, 10);
  settle();
  for (const std::int32_t broker : {1, 2, 3, 4}) world_.stop(broker, runtime::CrashLoss::kNothing);
  world_.delete_topic("t");
  world_.start(4);
  world_.advance(std::chrono::seconds(30));
  EXPECT_EQ(objects(), 6U);
  EXPECT_EQ(delete_unknown_segments(4), 2);
  settle();
  EXPECT_EQ(objects(), 0U);
  EXPECT_TRUE(report(4).empty());
}

TEST_F(TieredClusterTest, CompleteSegmentsWithoutMetadataStayUntilAnOperatorDeletesThem) {
  lose_metadata_and_upload_again();
  world_.stop(1, runtime::CrashLoss::kNothing);
  world_.start(1);
  settle();
  EXPECT_EQ(status(1).unknown_segments, 2);
  EXPECT_EQ(delete_unknown_segments(1), 2);
  settle();
  EXPECT_EQ(objects(), 6U);
  EXPECT_EQ(status(1).delete_problem, "");
}

TEST_F(TieredClusterTest, SegmentsWithoutMetadataExpire) {
  lose_metadata_and_upload_again();
  world_.configure_topic("t", {{"retention.ms", "1000"}});
  world_.advance(std::chrono::seconds(25));
  EXPECT_EQ(objects(), 0U);
}

TEST_F(TieredClusterTest, DeletionOnDisablingOutlastsItsSettingAnOutageAndTheLeader) {
  create({1, 2});
  write(1, 450);  // more than one batch of deletions
  world_.run_until([&] { return local_start(1) >= 440; });
  fail_all_calls(objects::Fault::Kind::kReject);
  world_.configure_topic("t", {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
  settle();
  world_.configure_topic("t", {{"remote.log.delete.on.disable", "false"}});
  crash(1);
  world_.bucket().faults = {};
  settle();
  EXPECT_EQ(objects(), 0U);
}

}  // namespace
}  // namespace dohle::broker
