// Remote reads on a whole node. The numbers in the tests' comments are those of Kafka's bugs.
#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <protocol/messages/alter_replica_log_dirs_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/fetch_response.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/incremental_alter_configs_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/produce_response.h>
#include <records/builder.h>
#include <storage/log_types.h>
#include <tiering/metadata_cache.h>

#include "node_world.h"
#include "test_keys.h"

namespace dohle::broker {
namespace {

class RemoteReaderTest : public testing::Test {
 protected:
  using ErrorCode = protocol::ErrorCode;
  using Configs = std::map<std::string, std::string>;
  static constexpr std::int64_t kNowMs = runtime::ManualClock::kStartWallMs;
  static constexpr std::size_t kValueBytes = 160;  // four batches fill a segment

  explicit RemoteReaderTest(std::size_t shards = 2) : shard_count_(shards) {}

  void start(int partitions = 1, Configs configs = {}) {
    world_.start();
    configs.insert({{"remote.storage.enable", "true"},
                    {"internal.segment.bytes", "1024"},
                    {"local.retention.bytes", "1"},
                    {"file.delete.delay.ms", "0"}});
    ASSERT_EQ(world_.create_topic("t", partitions, configs), ErrorCode::kNone);
  }
  void write(int count, std::int32_t partition = 0, std::int64_t timestamp_ms = kNowMs) {
    for (int i = 0; i < count; ++i) {
      const BatchSpec spec{.value_bytes = kValueBytes, .timestamp_ms = timestamp_ms + i};
      ASSERT_EQ(world_.produce("t", partition, spec).error, ErrorCode::kNone);
    }
  }
  void settle(int seconds = 6) { world_.shards.advance(std::chrono::seconds(seconds)); }
  void restart() {
    world_.stop();
    world_.start();
  }
  // From `from` to the end or the first error, which is left in `error_`.
  std::vector<std::int64_t> read(std::int64_t from = 0) {
    std::vector<std::int64_t> offsets;
    for (;;) {
      const Fetched fetched = world_.fetch("t", 0, offsets.empty() ? from : offsets.back() + 1);
      error_ = fetched.error;
      if (fetched.base_offsets.empty()) return offsets;
      offsets.insert(offsets.end(), fetched.base_offsets.begin(), fetched.base_offsets.end());
    }
  }
  static std::vector<std::int64_t> offsets_below(std::int64_t end) {
    std::vector<std::int64_t> out;
    while (std::ssize(out) < end) out.push_back(std::ssize(out));
    return out;
  }
  static protocol::FetchRequest fetch_request(int partitions, std::int64_t offset) {
    protocol::FetchRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    for (int partition = 0; partition < partitions; ++partition) {
      auto& row = topic.partitions.emplace_back();
      row.partition = partition;
      row.fetch_offset = offset;
      row.partition_max_bytes = 1 << 20;
    }
    return request;
  }
  std::int64_t offset_at(std::int64_t timestamp, std::int32_t timeout_ms = 0) {
    protocol::ListOffsetsRequest request;
    request.timeout_ms = timeout_ms;
    request.replica_id = -1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().timestamp = timestamp;
    const auto row = world_.call(request, 11).topics.at(0).partitions.at(0);
    error_ = protocol::error_code_from(row.error_code);
    return row.offset;
  }
  ErrorCode configure(std::int8_t type, const std::string& name, const Configs& configs) {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = type;
    resource.resource_name = name;
    for (const auto& [key, value] : configs) {
      auto& config = resource.configs.emplace_back();
      config.name = key;
      config.value = Text(value);
    }
    return protocol::error_code_from(world_.call(request, 1).responses.at(0).error_code);
  }
  std::string key_of(std::int64_t start, std::string_view suffix) {
    for (const auto& [key, object] : world_.bucket.objects) {
      if (key.contains(fmt::format("/{:020}-", start)) && key.ends_with(suffix)) return key;
    }
    return {};
  }
  void on_gets(objects::Fault fault) {
    world_.bucket.faults = [fault](objects::Operation operation, std::string_view) {
      return operation == objects::Operation::kGet ? fault : objects::Fault{};
    };
  }
  // Writes one record in a new transaction, then `later` others, and then the marker.
  std::int64_t run_transaction(bool commits, int later) {
    protocol::FindCoordinatorRequest find;
    find.key_type = 1;
    find.coordinator_keys.emplace_back("x");
    protocol::InitProducerIdRequest init;
    init.transactional_id = Text("x");
    init.transaction_timeout_ms = 60'000;
    protocol::InitProducerIdResponse producer;
    do {
      static_cast<void>(world_.call(find, 4));
      settle(1);
      producer = world_.call(init, 5);
    } while (producer.error_code != 0);
    records::BatchBuilder builder({.producer_id = ProducerId(producer.producer_id),
                                   .producer_epoch = producer.producer_epoch,
                                   .base_sequence = 0,
                                   .transactional = true});
    builder.append(kNowMs, std::nullopt, as_bytes(std::string(kValueBytes, 'x')));
    builder.build_onto(batches_.emplace_back());
    auto produce = world_.produce_request("t", 0, {});
    produce.transactional_id = Text("x");
    produce.topic_data[0].partition_data[0].records = protocol::Records::view(batches_.back());
    const std::int64_t offset = world_.call(produce, 12).responses.at(0).partition_responses.at(0).base_offset;
    write(later);
    protocol::EndTxnRequest end;
    end.transactional_id = Text("x");
    end.producer_id = producer.producer_id;
    end.producer_epoch = producer.producer_epoch;
    end.committed = commits;
    EXPECT_EQ(world_.call(end, 5).error_code, 0);
    settle(1);
    return offset;
  }
  bool is_listed_as_aborted(std::int64_t offset) {
    auto request = fetch_request(1, offset);
    request.isolation_level = 1;
    const auto row = world_.call(request, 12).responses.at(0).partitions.at(0);
    EXPECT_TRUE(row.records && !row.records->empty());
    return std::ranges::any_of(*row.aborted_transactions, [&](const auto& txn) { return txn.first_offset == offset; });
  }

  std::deque<std::vector<std::uint8_t>> batches_;
  std::size_t shard_count_;
  NodeWorld world_{shard_count_,
                   {{"remote.log.storage.url", "s3://bucket/prefix"},
                    {"rlmm.config.remote.log.metadata.topic.num.partitions", "2"},
                    {"rsm.config.chunk.size", "400"},
                    {"remote.log.manager.task.interval.ms", "500"},
                    {"log.retention.check.interval.ms", "1000"},
                    {"metrics.listener", "127.0.0.1:0"},
                    {"transaction.state.log.num.partitions", "1"},
                    {"transaction.state.log.replication.factor", "1"},
                    {"transaction.state.log.min.isr", "1"}}};
  ErrorCode error_ = ErrorCode::kNone;
};

TEST_F(RemoteReaderTest, ReadsCompressedAndEncryptedSegmentsAfterARestart) {
  const tiering::PemPair pair = tiering::make_key_pair();
  ASSERT_TRUE(runtime::write_file_atomically(world_.files(), "/public.pem", pair.public_key));
  ASSERT_TRUE(runtime::write_file_atomically(world_.files(), "/private.pem", pair.private_key));
  for (const auto& [key, value] : Configs{{"compression.enabled", "true"},
                                          {"encryption.enabled", "true"},
                                          {"encryption.key.pair.id", "k"},
                                          {"encryption.key.pairs", "k"},
                                          {"encryption.key.pairs.k.public.key.file", "/public.pem"},
                                          {"encryption.key.pairs.k.private.key.file", "/private.pem"}}) {
    world_.set("rsm.config." + key, value);
  }
  start();
  write(22);
  settle();
  ASSERT_TRUE(key_of(0, ".log").starts_with("prefix/t-"));
  EXPECT_FALSE(world_.bucket.objects[key_of(0, ".log")].bytes.contains("aaaa"));
  auto samples = world_.scrape();
  EXPECT_EQ(samples[R"(kafka_server_brokertopicmetrics_remotelogmetadatacount{topic="t"})"], 5);
  EXPECT_EQ(samples[R"(dohle_log_local_start_offset{topic="t",partition="0"})"], 20);
  restart();
  EXPECT_EQ(read(), offsets_below(22));
}

TEST_F(RemoteReaderTest, FirstUploadWaitsForTheVolumeOfADirectoryStore) {
  world_.set("log.dirs", "/volumes/data");
  world_.set("remote.log.storage.url", "file:///tier");
  ASSERT_TRUE(world_.files().create_directories("/tier"));
  start();
  write(10);
  settle();
  EXPECT_EQ(key_of(0, ".log"), "");
  ASSERT_TRUE(world_.files().open("/tier/.dohle-store", runtime::OpenMode::kCreate));
  settle();
  EXPECT_NE(key_of(0, ".log"), "");
}

TEST_F(RemoteReaderTest, StartReadsOnlyTheMetadataAfterItsSnapshot) {
  start();
  write(42);
  settle();
  restart();
  EXPECT_EQ(read(), offsets_below(42));
  settle();
  EXPECT_EQ(world_.scrape()[R"(kafka_server_brokertopicmetrics_bytesout_total{topic="__remote_log_metadata"})"], 0);
}

TEST_F(RemoteReaderTest, BrokerWithoutASnapshotTakesOneFromTheStore) {
  world_.set("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
  start(4);
  for (int partition = 0; partition < 4; ++partition) write(10, partition);
  settle();
  records::BatchBuilder history({});
  for (int i = 0; i < 1000; ++i) history.append(kNowMs, std::nullopt, as_bytes(std::string_view("\1\2\0", 3)));
  history.build_onto(batches_.emplace_back());
  auto request = world_.produce_request(std::string(tiering::kMetadataTopic), 0, {});
  request.topic_data[0].partition_data[0].records = protocol::Records::view(batches_.back());
  ASSERT_EQ(world_.call(request, 12).responses.at(0).partition_responses.at(0).error_code, 0);
  settle();
  const auto bytes_replayed = [&] {
    world_.stop();
    for (const char* shard : {"0", "1"}) {
      EXPECT_TRUE(world_.files().remove_file(std::string("/data/.dohle-remote-segments-") + shard));
    }
    world_.start();
    for (int partition = 0; partition < 4; ++partition) {
      EXPECT_EQ(world_.fetch("t", partition, 0).base_offsets, offsets_below(4));
    }
    settle();
    return world_.scrape()[R"(kafka_server_brokertopicmetrics_bytesout_total{topic="__remote_log_metadata"})"];
  };
  EXPECT_EQ(bytes_replayed(), 0);

  // As a broker with one shard would have written it.
  auto& stored = world_.bucket.objects;
  const std::string first_key = stored.lower_bound("prefix/__")->first;
  const std::string folder = first_key.substr(0, first_key.rfind('/') + 1);
  tiering::MetadataCache whole;
  for (const char* name : {"2-0.snapshot", "2-1.snapshot"}) {
    auto part =
        tiering::CacheSnapshot::decode_all(as_bytes(stored.extract(folder + name).mapped().bytes), 2).value().at(0);
    part.partitions.merge(whole.partitions);
    whole = std::move(part);
  }
  stored[folder + "1-0.snapshot"].bytes = as_text(Bytes(tiering::CacheSnapshot::encode(whole, 1)));
  EXPECT_EQ(bytes_replayed(), 0);

  for (auto& [key, object] : stored) {
    if (key.starts_with(folder)) object.bytes[20] ^= 1;
  }
  EXPECT_GT(bytes_replayed(), 0);
}

struct Replay {
  int partitions = 0;
  bool is_compressed = false;
  std::size_t batch_bytes = 0;
  std::uint64_t max_percent = 0;
};

// The cache, the chunks and a partition's limit have an eighth of their default sizes.
class ReplayTest : public RemoteReaderTest, public testing::WithParamInterface<Replay> {};

TEST_P(ReplayTest, DownloadsEachByteAboutOnce) {
  constexpr std::uint64_t kChunksPerSegment = 2;
  const Replay replay = GetParam();
  const auto batches = static_cast<std::int64_t>((1 << 20) / (replay.batch_bytes + 100));
  world_.set("rsm.config.chunk.size", "524288");
  world_.set("rsm.config.compression.enabled", replay.is_compressed ? "true" : "false");
  world_.set("remote.log.reader.cache.bytes", "33554432");
  start(replay.partitions, {{"internal.segment.bytes", "1048576"}});
  for (int i = 0; i < (batches + 1) * replay.partitions; ++i) {
    ASSERT_EQ(world_.produce("t", i % replay.partitions, {.value_bytes = replay.batch_bytes}).error, ErrorCode::kNone);
  }
  settle();
  std::uint64_t downloads = 0;
  world_.bucket.faults = [&](objects::Operation operation, std::string_view key) {
    if (operation == objects::Operation::kGet && key.ends_with(".log")) ++downloads;
    return objects::Fault{.delay = std::chrono::milliseconds(20)};
  };
  const std::uint64_t read_before = world_.bucket.bytes_read;
  std::uint64_t received = 0;
  auto request = fetch_request(replay.partitions, 0);
  request.max_bytes = 1'000'000;  // each shard offers that much, so some records are discarded
  auto& rows = request.topics[0].partitions;
  for (auto& row : rows) row.partition_max_bytes = 128 << 10;
  for (int fetches = 0; fetches < 5000 && !rows.empty(); ++fetches) {
    const auto response = world_.call(request, 12);
    for (const auto& part : response.responses.at(0).partitions) {
      if (part.records->empty()) continue;
      const auto row =
          std::ranges::find_if(rows, [&](const auto& each) { return each.partition == part.partition_index; });
      records::BatchCursor cursor(part.records->bytes());
      while (const auto batch = cursor.next().value()) ASSERT_EQ(batch->base_offset().value(), row->fetch_offset++);
      received += part.records->size();
      std::rotate(row, row + 1, rows.end());  // as consumers do
    }
    std::erase_if(rows, [&](const auto& row) { return row.fetch_offset == batches; });
    // The consumer is slower than the store, and sometimes pauses for longer than a result is protected.
    world_.shards.advance(std::chrono::milliseconds(fetches % 50 == 20 ? 7000 : 100));
  }
  world_.bucket.faults = {};
  EXPECT_TRUE(rows.empty());
  // These records compress to less than the manifest and the indexes, so their chunks are counted instead.
  const std::uint64_t percent = replay.is_compressed ? downloads * 100 / (kChunksPerSegment * replay.partitions)
                                                     : (world_.bucket.bytes_read - read_before) * 100 / received;
  RecordProperty("percent", std::to_string(percent));
  EXPECT_GE(percent, 100U);
  EXPECT_LT(percent, replay.max_percent);
  // Discarded records do not count.
  EXPECT_EQ(world_.scrape()[R"(kafka_server_brokertopicmetrics_remotefetchbytes_total{topic="t"})"], received);
}
INSTANTIATE_TEST_SUITE_P(Partitions, ReplayTest,
                         testing::Values(Replay{4, false, 60'000, 110},  // few enough to read ahead
                                         Replay{200, false, 60'000, 120}, Replay{200, true, 60'000, 120},
                                         Replay{40, false, 200'000, 120}));  // batches exceed the partition's limit

TEST_F(RemoteReaderTest, ReadyRecordsDoNotWaitForAHungStore) {
  start(2);
  write(10, 0);
  settle();
  on_gets({.kind = objects::Fault::Kind::kHang});
  write(1, 1);
  const auto began = world_.now();
  const auto response = world_.call(fetch_request(2, 0), 12);
  EXPECT_FALSE(response.responses.at(0).partitions.at(1).records->empty());
  EXPECT_LT(world_.now() - began, std::chrono::milliseconds(50));
}

TEST_F(RemoteReaderTest, MinBytesDelaysOnlyReadsOfTheActiveSegment) {
  start(1, {{"local.retention.bytes", "1000"}});
  write(14);
  settle();
  ASSERT_EQ(offset_at(storage::kEarliestLocalTimestamp), 8);
  for (const std::int64_t offset : {0, 8, 12}) {
    auto request = fetch_request(1, offset);
    request.min_bytes = 5 << 20;
    request.max_wait_ms = 3000;
    const auto began = world_.now();
    EXPECT_FALSE(world_.call(request, 12).responses.at(0).partitions.at(0).records->empty());
    EXPECT_EQ(world_.now() - began > std::chrono::seconds(1), offset == 12) << offset;
  }
}

TEST_F(RemoteReaderTest, DownloadsWaitForMemory) {
  world_.set("remote.log.reader.cache.bytes", "0");  // leaves each shard 8 MiB for reads
  start(40);
  for (int partition = 0; partition < 40; ++partition) write(5, partition);
  settle();
  on_gets({.kind = objects::Fault::Kind::kHang});
  static_cast<void>(world_.call(fetch_request(40, 0), 12));
  EXPECT_EQ(world_.scrape()[R"(kafka_server_brokertopicmetrics_remotefetchrequests_total{topic="t"})"], 6);
}

class RemoteLimitsTest : public RemoteReaderTest, public testing::WithParamInterface<std::size_t> {
 protected:
  RemoteLimitsTest() : RemoteReaderTest(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Shards, RemoteLimitsTest, testing::Values(1, 16));

TEST_P(RemoteLimitsTest, PendingReadsAreLimitedForTheNode) {
  world_.set("remote.log.reader.max.pending.tasks", "5");
  start(40);
  for (int partition = 0; partition < 40; ++partition) write(5, partition);
  settle();
  on_gets({.delay = std::chrono::seconds(1)});
  static_cast<void>(world_.call(fetch_request(40, 0), 12));
  EXPECT_EQ(world_.scrape()["dohle_remote_pending_reads"], 5);
  on_gets({});
  settle();
  for (int partition = 0; partition < 40; ++partition) {
    EXPECT_FALSE(world_.fetch("t", partition, 0).base_offsets.empty()) << partition;
  }
}

TEST_P(RemoteLimitsTest, OnePartitionMayUseTheWholeCacheUntilOthersAreRead) {
  constexpr int kCacheBytes = 64'000;
  world_.set("remote.log.reader.cache.bytes", std::to_string(kCacheBytes));
  start(8);
  for (int partition = 0; partition < 8; ++partition) write(200, partition);
  settle(30);
  ASSERT_EQ(read(), offsets_below(200));
  EXPECT_GT(world_.scrape()["dohle_remote_cache_bytes"], kCacheBytes / 2);
  for (int offset = 0; offset < 200; offset += 4) static_cast<void>(world_.call(fetch_request(8, offset), 12));
  EXPECT_LE(world_.scrape()["dohle_remote_cache_bytes"], kCacheBytes);
}

// 20609
TEST_F(RemoteReaderTest, FutureTimestampDoesNotKeepSegmentsOnDisk) {
  start(1, {{"local.retention.bytes", "-2"},
            {"local.retention.ms", "20000"},
            {"message.timestamp.after.max.ms", "999999999999"}});
  write(10, 0, kNowMs + 999'999'999);
  settle();
  EXPECT_EQ(offset_at(storage::kEarliestLocalTimestamp), 0);
  settle(25);
  EXPECT_EQ(offset_at(storage::kEarliestLocalTimestamp), 10);
  EXPECT_EQ(read(), offsets_below(10));
}

TEST_F(RemoteReaderTest, TimeoutOfListOffsetsReplacesTheBrokers) {
  world_.set("remote.list.offsets.request.timeout.ms", "1000");
  start();
  write(10);
  settle();
  on_gets({.delay = std::chrono::milliseconds(900)});
  const auto began = world_.now();
  EXPECT_EQ(offset_at(kNowMs + 1, 100), -1);
  EXPECT_EQ(error_, ErrorCode::kRequestTimedOut);
  EXPECT_LT(world_.now() - began, std::chrono::milliseconds(200));
  EXPECT_EQ(offset_at(kNowMs + 1, 10'000), 1);
}

TEST_F(RemoteReaderTest, DisablingNeedsDeleteOnDisableInAnySpelling) {
  start(1, {{"remote.storage.enable", "True"}});
  EXPECT_EQ(configure(2, "t", {{"remote.storage.enable", "false"}}), ErrorCode::kInvalidConfig);
}

TEST_F(RemoteReaderTest, DefaultPolicyDoesNotCompactATieredTopic) {
  start();
  ASSERT_EQ(configure(4, "", {{"log.cleanup.policy", "compact"}}), ErrorCode::kNone);
  settle(1);
  write(1);  // a compacted topic rejects a record without a key
}

TEST_F(RemoteReaderTest, OversizedCustomMetadataFailsBeforeTheUpload) {
  world_.set("rsm.config.custom.metadata.fields.include", "OBJECT_KEY");
  world_.set("remote.log.metadata.custom.metadata.max.bytes", "10");
  int puts = 0;
  world_.bucket.faults = [&puts](objects::Operation operation, std::string_view key) {
    if (operation == objects::Operation::kPut && !key.contains("dohle-leases/")) ++puts;
    return objects::Fault();
  };
  start();
  write(6);
  settle();
  world_.bucket.faults = {};
  EXPECT_EQ(puts, 0);
}

TEST_F(RemoteReaderTest, UploadsALargeSegmentInParts) {
  world_.set("rsm.config.chunk.size", "1048576");
  start(1, {{"internal.segment.bytes", "9500000"}});
  for (int i = 0; i < 11; ++i) ASSERT_EQ(world_.produce("t", 0, {.value_bytes = 900'000}).error, ErrorCode::kNone);
  settle();
  EXPECT_EQ(world_.bucket.calls[objects::Operation::kComplete], 1U);
  ASSERT_EQ(offset_at(storage::kEarliestLocalTimestamp), 10);
  // Without read-ahead each of the nine chunks would take one round trip.
  on_gets({.delay = std::chrono::milliseconds(100)});
  const auto began = world_.now();
  const std::uint64_t read_before = world_.bucket.bytes_read;
  EXPECT_EQ(read(), offsets_below(11));
  EXPECT_LT(world_.now() - began, std::chrono::milliseconds(600));
  EXPECT_LT(world_.bucket.bytes_read - read_before, 9'100'000U);
}

TEST_F(RemoteReaderTest, ListOffsetsCoversBothTiers) {
  start();
  write(2);
  settle();
  EXPECT_EQ(offset_at(storage::kLatestTieredTimestamp), -1);
  EXPECT_EQ(offset_at(storage::kEarliestPendingUploadTimestamp), 0);
  write(5, 0, kNowMs + 100);
  write(1, 0, kNowMs + 5000);
  write(14, 0, kNowMs + 200);
  settle();
  EXPECT_EQ(offset_at(storage::kEarliestTimestamp), 0);
  EXPECT_EQ(offset_at(storage::kMaxTimestamp), 7);
  EXPECT_EQ(offset_at(storage::kEarliestLocalTimestamp), 20);
  EXPECT_EQ(offset_at(storage::kLatestTieredTimestamp), 19);
  EXPECT_EQ(offset_at(storage::kEarliestPendingUploadTimestamp), 20);
  EXPECT_EQ(offset_at(kNowMs + 103), 5);
  EXPECT_EQ(offset_at(kNowMs + 5001), -1);
  write(1, 0, kNowMs + 6000);
  EXPECT_EQ(offset_at(kNowMs + 5001), 22);
  EXPECT_EQ(offset_at(storage::kMaxTimestamp), 22);
}

// 15047
TEST_F(RemoteReaderTest, IdleActiveSegmentIsRolledAndUploaded) {
  start(1, {{"local.retention.bytes", "-2"}, {"local.retention.ms", "1000"}});
  write(2);
  settle(10);
  EXPECT_EQ(offset_at(storage::kEarliestLocalTimestamp), 2);
  restart();
  EXPECT_EQ(read(), offsets_below(2));
}

// 17801, 16780
TEST_F(RemoteReaderTest, AbortedTransactionsComeFromLaterSegmentsOfBothTiers) {
  start();
  const std::int64_t remote = run_transaction(false, 13);
  const std::int64_t committed = run_transaction(true, 5);
  const std::int64_t local = run_transaction(false, 9);
  settle();
  ASSERT_GT(offset_at(storage::kEarliestLocalTimestamp), local);
  std::vector<std::string> indexes;
  world_.bucket.faults = [&](objects::Operation, std::string_view key) {
    if (key.ends_with(".indexes")) indexes.emplace_back(key);
    return objects::Fault{};
  };
  EXPECT_TRUE(is_listed_as_aborted(remote));
  EXPECT_EQ(indexes, (std::vector{key_of(0, ".indexes"), key_of(12, ".indexes")}));
  EXPECT_FALSE(is_listed_as_aborted(committed));
  EXPECT_TRUE(is_listed_as_aborted(local));
  world_.bucket.faults = {};
}

TEST_F(RemoteReaderTest, FetchFromTheMiddleOfADownloadListsNoEarlierAbortedTransaction) {
  start(1, {{"internal.segment.bytes", "200000"}});
  const std::int64_t aborted = run_transaction(false, 0);
  const std::int64_t committed = run_transaction(true, 0);
  for (int i = 0; i < 2; ++i) ASSERT_EQ(world_.produce("t", 0, {.value_bytes = 150'000}).error, ErrorCode::kNone);
  settle();
  ASSERT_GT(offset_at(storage::kEarliestLocalTimestamp), committed);
  EXPECT_TRUE(is_listed_as_aborted(aborted));
  auto request = fetch_request(1, committed);
  request.isolation_level = 1;
  const auto row = world_.call(request, 12).responses.at(0).partitions.at(0);
  EXPECT_EQ(records::BatchCursor(row.records->bytes()).next().value()->base_offset().value(), committed);
  EXPECT_TRUE(row.aborted_transactions->empty());
  EXPECT_EQ(world_.scrape()[R"(kafka_server_brokertopicmetrics_remotefetchrequests_total{topic="t"})"], 1);
}

// 15388
TEST_F(RemoteReaderTest, ReadsCrossTheGapsOfAFormerlyCompactedTopic) {
  world_.set("log.cleaner.backoff.ms", "200");
  start(1, {{"remote.storage.enable", "false"}, {"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "0"}});
  for (int i = 0; i < 26; ++i) {
    records::BatchBuilder builder({});
    builder.append(kNowMs, as_bytes(i % 9 == 1 ? std::to_string(i) : "k"), as_bytes(std::string(kValueBytes, 'x')));
    builder.build_onto(batches_.emplace_back());
    auto request = world_.produce_request("t", 0, {});
    request.topic_data[0].partition_data[0].records = protocol::Records::view(batches_.back());
    ASSERT_EQ(world_.call(request, 12).responses.at(0).partition_responses.at(0).error_code, 0);
  }
  settle(20);
  const auto compacted = read();
  ASSERT_LT(compacted.size(), 13U);
  ASSERT_EQ(configure(2, "t", {{"cleanup.policy", "delete"}, {"remote.storage.enable", "true"}}), ErrorCode::kNone);
  settle();
  ASSERT_EQ(offset_at(storage::kEarliestLocalTimestamp), 24);
  EXPECT_EQ(read(), compacted);
}

// 14915, 19462, 19795
TEST_F(RemoteReaderTest, OneFetchServesSeveralPartitionsWithinItsLimit) {
  start(6);
  for (int partition = 0; partition < 6; ++partition) write(6, partition);
  settle();
  on_gets({.delay = std::chrono::milliseconds(100)});
  const auto sizes_with = [&](std::int32_t max_bytes) {
    auto request = fetch_request(6, 0);
    request.max_bytes = max_bytes;
    std::vector<std::size_t> batches;
    const auto response = world_.call(request, 12);
    for (const auto& row : response.responses.at(0).partitions) batches.push_back(row.records->size() / 230);
    return batches;
  };
  // The first fetch returns with the first download, and has started all.
  const auto began = world_.now();
  EXPECT_EQ(std::ranges::max(sizes_with(50 << 20)), 4U);
  world_.shards.advance(std::chrono::milliseconds(200));
  EXPECT_EQ(sizes_with(50 << 20), std::vector<std::size_t>(6, 4));
  EXPECT_LT(world_.now() - began, std::chrono::milliseconds(700));
  EXPECT_EQ(sizes_with(1), (std::vector<std::size_t>{1, 0, 0, 0, 0, 0}));
  auto limited = sizes_with(1400);
  std::ranges::sort(limited);  // shards share the limit in any order
  EXPECT_EQ(limited, (std::vector<std::size_t>{0, 0, 0, 0, 2, 4}));
}

// 19763
TEST_F(RemoteReaderTest, SlowStoreAndTinyCacheStillMakeProgress) {
  world_.set("remote.log.reader.cache.bytes", "2000");
  start();
  write(22);
  settle();
  on_gets({.delay = std::chrono::milliseconds(900)});
  std::int64_t next = 0;
  for (int fetches = 0; fetches < 100 && next < 22; ++fetches) {
    const auto began = world_.now();
    const Fetched fetched = world_.fetch("t", 0, next, 10'000);
    ASSERT_EQ(fetched.error, ErrorCode::kNone);
    ASSERT_LT(world_.now() - began, std::chrono::milliseconds(600));
    next += std::ssize(fetched.base_offsets);
  }
  EXPECT_EQ(next, 22);
  EXPECT_LT(world_.scrape()["dohle_remote_cache_bytes"], 2500);
}

TEST_F(RemoteReaderTest, HungStoreDelaysNeitherLocalWorkNorTheStop) {
  world_.set("remote.list.offsets.request.timeout.ms", "1000");
  start();
  write(10);
  settle();
  on_gets({.kind = objects::Fault::Kind::kHang});
  const auto began = world_.now();
  EXPECT_TRUE(read(0).empty());
  EXPECT_EQ(offset_at(kNowMs), -1);
  EXPECT_EQ(error_, ErrorCode::kRequestTimedOut);
  write(1);
  EXPECT_EQ(read(8).size(), 3U);
  world_.stop();
  EXPECT_LT(world_.now() - began, std::chrono::seconds(4));
}

// 15511
TEST_F(RemoteReaderTest, MissingOrCorruptObjectIsAnErrorUntilItIsRestored) {
  start();
  write(14);
  settle();
  for (const std::string_view suffix : {".log", ".indexes", ".rsm-manifest"}) {
    for (const bool is_missing : {true, false}) {
      const std::string key = key_of(4, suffix);
      const auto saved = world_.bucket.objects[key];
      world_.bucket.objects[key].bytes[suffix == ".log" ? 300 : 2] ^= 1;
      if (is_missing) world_.bucket.objects.erase(key);
      settle(130);  // the cache expires
      const auto offsets = read();
      EXPECT_EQ(offsets, offsets_below(suffix == ".log" && !is_missing ? 5 : 4));
      EXPECT_EQ(error_, ErrorCode::kCorruptMessage);
      world_.bucket.objects[key] = saved;
      EXPECT_EQ(read(), offsets_below(14));
    }
  }
  settle(130);
  on_gets({.kind = objects::Fault::Kind::kReject, .error = Errc::kAuthenticationFailed});
  EXPECT_TRUE(read().empty());
  EXPECT_EQ(error_, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(world_.scrape()[R"(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic="t"})"], 7);
}

TEST_F(RemoteReaderTest, QuotasLimitUploadsAndReads) {
  start();
  ASSERT_EQ(configure(4, "",
                      {{"remote.log.manager.copy.max.bytes.per.second", "460"},
                       {"remote.log.manager.fetch.max.bytes.per.second", "100"}}),
            ErrorCode::kNone);
  write(42);
  settle(10);
  EXPECT_GT(offset_at(storage::kLatestTieredTimestamp), 10);
  EXPECT_LT(offset_at(storage::kLatestTieredTimestamp), 28);
  EXPECT_EQ(read(), offsets_below(4));
  EXPECT_EQ(error_, ErrorCode::kNone);
}

TEST_F(RemoteReaderTest, MoveToAnotherDirectoryCopiesTheLocalTail) {
  world_.set("log.dirs", "/data,/more");
  world_.set("metadata.log.dir", "/data");
  start();
  ASSERT_EQ(world_.produce("t", 0, {.producer_id = 7, .base_sequence = 0}).error, ErrorCode::kNone);
  write(13);
  settle();
  const std::string target = world_.files().exists("/data/t-0") ? "/more" : "/data";
  protocol::AlterReplicaLogDirsRequest request;
  auto& directory = request.dirs.emplace_back();
  directory.path = target;
  auto& topic = directory.topics.emplace_back();
  topic.name = "t";
  topic.partitions = {0};
  ASSERT_EQ(world_.call(request, 2).results.at(0).partitions.at(0).error_code, 0);
  settle();
  ASSERT_TRUE(world_.files().exists(target + "/t-0"));
  restart();
  EXPECT_EQ(read(), offsets_below(14));
  EXPECT_EQ(world_.produce("t", 0, {.producer_id = 7, .base_sequence = 5}).error, ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_F(RemoteReaderTest, BrokerWithoutTieredStorageDoesNotStartWithATieredReplica) {
  start();
  EXPECT_EQ(configure(2, "t", {{"remote.copy.lag.bytes", "2"}}), ErrorCode::kInvalidConfig);
  world_.stop();
  world_.set("remote.log.storage.url", "");
  const auto started = world_.try_start();
  ASSERT_FALSE(started);
  EXPECT_TRUE(started.error().message.starts_with("topic t has remote.storage.enable=true"));
}

}  // namespace
}  // namespace dohle::broker
