// The S3 sink on a store in memory. tests/compat/connect_s3 has a real server.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <connect/json_text.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/seeded_random.h>

#include "api/resuming_sink.h"
#include "config/resolved_config.h"
#include "connectors/s3/bucket_settings.h"
#include "connectors/s3/object_partitioner.h"
#include "connectors/s3/s3_settings.h"
#include "connectors/s3/s3_sink.h"
#include "memory_store.h"

namespace dohle::connect {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;
using testing::Pair;

constexpr std::int64_t kNewYear2021Ms = 1'609'459'200'000;

Config s3_config(PropertyMap values) {
  values.merge(PropertyMap{{"s3.bucket.name", "b"},
                           {"flush.size", "2"},
                           {"timezone", "UTC"},
                           {"format.class", "io.confluent.connect.s3.format.json.JsonFormat"}});
  if (const auto name = values.find("partitioner.class"); name != values.end()) {
    name->second = "io.confluent.connect.storage.partitioner." + name->second + "Partitioner";
  }
  return {s3_keys(), ResolvedConfig(values, {}).values()};
}

SinkRecord s3_record(std::int64_t offset, Value value, SchemaRef schema = {}) {
  return {.topic = "t",
          .partition = 3,
          .offset = offset,
          .timestamp_ms = kNewYear2021Ms + offset * 1000,
          .value = {std::move(schema), std::move(value)},
          .original_topic = "t",
          .original_partition = 3};
}

class S3SinkTest : public testing::Test {
 protected:
  S3SinkTest() { bucket_.min_part_bytes = 1; }

  std::unique_ptr<SinkTask> make_task(PropertyMap values) {
    auto store = std::make_unique<BlockingStore>(objects::make_memory_store(bucket_, clock_));
    return make_s3_task(configs_.emplace_back(s3_config(std::move(values))), clock_, std::move(store)).value();
  }
  void start(PropertyMap values, std::string_view metadata = {}) {
    task_ = make_task(std::move(values));
    dynamic_cast<ResumingSink&>(*task_).resume({"t", 3}, metadata, "id");
  }
  // As the runtime does it. Only task_ can commit.
  Result<> flush(SinkTask& task) {
    std::optional<std::int64_t> confirmed;
    for (auto before = task.first_buffered_offsets(); !before.empty();) {
      const std::string metadata = dynamic_cast<ResumingSink&>(task).commit_metadata({"t", 3});
      if (task.awaits_ownership_check() || confirmed != before.begin()->second || metadata != metadata_) {
        if (&task != task_.get()) return fail(Errc::kTimedOut, "fenced");
        confirmed = committed_ = before.begin()->second;
        metadata_ = metadata;
      }
      DOHLE_TRY(task.flush_due());
      const bool is_idle = std::exchange(before, task.first_buffered_offsets()) == task.first_buffered_offsets();
      if (is_idle && !task.awaits_ownership_check()) break;
    }
    return {};
  }
  Result<> flush() { return flush(*task_); }
  [[nodiscard]] PropertyMap stored() const {
    PropertyMap out;
    for (const auto& [key, one] : bucket_.objects) out.emplace(key, one.bytes);
    return out;
  }
  [[nodiscard]] std::string all_bytes() const {
    std::string out;
    for (const auto& [key, one] : bucket_.objects) out += one.bytes;
    return out;
  }
  // A new task writes the numbers from 0 as one object, which a predecessor has announced.
  Result<> write_object(int count, const std::string& part_size = "1000") {
    deposed_.push_back(std::move(task_));
    start({{"flush.size", std::to_string(count)}, {"s3.part.size", part_size}}, "ends=100");
    for (int n = 0; n < count; ++n) DOHLE_TRY(task_->put({s3_record(n, n)}));
    return flush();
  }
  void write(const std::vector<SinkRecord>& records) {
    const Result<> put = task_->put(records);
    ASSERT_TRUE(put) << put.error().message;
    ASSERT_TRUE(flush());
  }

  objects::MemoryBucket bucket_;
  runtime::ManualClock clock_;
  std::deque<Config> configs_;
  std::vector<std::unique_ptr<SinkTask>> deposed_;
  std::unique_ptr<SinkTask> task_;
  std::int64_t committed_ = 0;
  std::string metadata_;  // of that commit
};

TEST_F(S3SinkTest, NamesObjectsAfterTheirFirstOffset) {
  start({});
  write({s3_record(7, object({{"a", 1}})), s3_record(8, "text"), s3_record(9, 2.5)});
  EXPECT_THAT(stored(), ElementsAre(Pair("topics/t/partition=3/t+3+0000000007.json", "{\"a\":1}\n\"text\"\n")));
  EXPECT_EQ(committed_, 9);
}

TEST_F(S3SinkTest, BuffersNothingOfAPutThatFails) {
  start({{"partitioner.class", "Field"}, {"partition.field.name", "k"}});
  for (const Value& bad : {Value(), object({{"other", 1}}), object({{"k", 1.5}}), object({{"k", "a/../b"}}),
                           object({{"k", std::string(1000, 'x')}})}) {
    const Result<> put = task_->put({s3_record(0, object({{"k", 1}})), s3_record(1, bad)});
    ASSERT_FALSE(put);
    EXPECT_EQ(put.error().code, Errc::kMalformed);
    EXPECT_THAT(put.error().message, HasSubstr("t-3, offset 1"));
    EXPECT_TRUE(task_->first_buffered_offsets().empty());
  }
}

TEST_F(S3SinkTest, RotatesByRecordTimeAndBySchedule) {
  start({{"flush.size", "100"},
         {"partitioner.class", "Daily"},
         {"timestamp.extractor", "Record"},
         {"rotate.interval.ms", "2000"},
         {"rotate.schedule.interval.ms", "60000"}});
  clock_.set_wall_ms(kNewYear2021Ms + 59'000);
  write({s3_record(0, 0), s3_record(1, 1), s3_record(2, 2)});
  EXPECT_THAT(stored(), ElementsAre(Pair("topics/t/year=2021/month=01/day=01/t+3+0000000000.json", "0\n1\n")));
  clock_.advance(std::chrono::seconds(1));
  ASSERT_TRUE(flush());
  EXPECT_EQ(bucket_.objects.size(), 2U);
}

TEST_F(S3SinkTest, UploadsLargeObjectsInPartsAndAbortsOnRevocation) {
  start({{"format.class", "io.confluent.connect.s3.format.bytearray.ByteArrayFormat"},
         {"format.bytearray.separator", "\r\n"},
         {"s3.part.size", "100000"}});
  const std::string large(250'000, 'x');
  write({s3_record(0, Value::Octets{large})});
  EXPECT_EQ(bucket_.calls[objects::Operation::kAppend], 2U);
  write({s3_record(1, Value::Octets{"y"}), s3_record(2, Value::Octets{large})});
  EXPECT_TRUE(stored().at("topics/t/partition=3/t+3+0000000000.bin") == large + "\r\ny\r\n");
  EXPECT_EQ(bucket_.open_uploads, 1U);
  task_->close({"t", 3});
  EXPECT_EQ(bucket_.open_uploads, 0U);
}

TEST_F(S3SinkTest, WritesKeysHeadersAndTombstones) {
  const std::string json = "io.confluent.connect.s3.format.json.JsonFormat";
  start({{"store.kafka.keys", "true"},
         {"store.kafka.headers", "true"},
         {"keys.format.class", json},
         {"headers.format.class", json},
         {"behavior.on.null.values", "write"},
         {"topics.dir", ""},
         {"filename.offset.zero.pad.width", "0"}});
  std::vector<SinkRecord> records{s3_record(0, 1), s3_record(1, {})};
  for (SinkRecord& record : records) {
    record.key.value = "k";
    record.headers = {{"h", {schema_of(Type::kInt32), 5}}};
  }
  write(records);
  EXPECT_THAT(stored(),
              ElementsAre(Pair("t/partition=3/t+3+0.headers.json", R"({"headers":[{"key":"h","value":"5"}]})"
                                                                   "\n"),
                          Key("t/partition=3/t+3+0.json"), Key("t/partition=3/t+3+0.keys.json"),
                          Key("t/tombstone/t+3+1.headers.json"), Pair("t/tombstone/t+3+1.keys.json", "\"k\"\n")));
}

TEST_F(S3SinkTest, RotatesOrProjectsWhenTheSchemaChanges) {
  const auto v1 = std::make_shared<const Schema>(
      Schema{.type = Type::kStruct, .version = 1, .fields = {{"a", schema_of(Type::kInt32)}}});
  const auto v2 = std::make_shared<const Schema>(
      Schema{.type = Type::kStruct,
             .version = 2,
             .fields = {{"a", schema_of(Type::kInt32)}, {"b", schema_of(Type::kString, true)}}});
  const std::vector<SinkRecord> records{s3_record(0, Value::Struct{{1, "x"}}, v2), s3_record(1, Value::Struct{{2}}, v1),
                                        s3_record(2, Value::Struct{{3, "y"}}, v2)};
  const auto contents = [&](const char* compatibility) {
    bucket_.objects.clear();
    start({{"schema.compatibility", compatibility}});
    write(records);
    std::string out;
    for (const auto& [key, text] : stored()) out += text + "|";
    std::erase_if(out, [](char c) { return c == '"' || c == '\n'; });
    return out;
  };
  EXPECT_EQ(contents("NONE"), "{a:1,b:x}|{a:2}|");
  EXPECT_EQ(contents("BACKWARD"), "{a:1,b:x}{a:2,b:null}|");
  EXPECT_EQ(contents("FORWARD"), "{a:1,b:x}|{a:2}{a:3}|");
}

// Batches end at other records after each crash, because they are rotated by the clock.
TEST_F(S3SinkTest, StoresEachRecordExactlyOnceThroughCrashes) {
  constexpr std::int64_t kRecords = 60;
  const PropertyMap settings{{"flush.size", "7"},
                             {"partitioner.class", "Field"},
                             {"partition.field.name", "k"},
                             {"rotate.schedule.interval.ms", "1000"}};
  for (unsigned seed = 0; seed < 40; ++seed) {
    std::mt19937 random(seed);
    runtime::SeededRandom faults(seed);
    bucket_.objects.clear();
    bucket_.faults = objects::random_faults({.throttle = 40, .lose_response = 80}, faults);
    committed_ = 0;
    start(settings);
    for (std::int64_t next = 0; next < kRecords || !task_->first_buffered_offsets().empty();) {
      for (auto count = random() % 12; count > 0 && next < kRecords; --count, ++next) {
        ASSERT_TRUE(task_->put({s3_record(next, object({{"k", next * next % 7}, {"n", next}}))}));
      }
      clock_.advance(std::chrono::milliseconds(random() % 900));
      if (flush() || random() % 2 == 0) continue;
      start(settings, metadata_);
      next = committed_;
    }
    bucket_.faults = {};
    const std::string all = all_bytes();
    ASSERT_EQ(std::ranges::count(all, '\n'), kRecords) << "seed " << seed;
    for (std::int64_t n = 0; n < kRecords; ++n)
      ASSERT_TRUE(all.contains(fmt::format("\"n\":{}}}", n))) << "seed " << seed;
  }
}

// A task may find the objects of predecessors. One of its requests is delayed until its successor has written.
TEST_F(S3SinkTest, DeposedTaskCannotReplaceTheObjectOfItsSuccessor) {
  const std::vector<std::vector<int>> histories{{}, {2}, {3}, {2, 2}, {3, 3}, {2, 3}, {3, 2}};
  const auto check = [&](const std::vector<int>& history, int deposed, int successor, int delayed, const char* part) {
    bucket_.objects.clear();
    deposed_.clear();
    for (const int count : history) ASSERT_TRUE(write_object(count));
    int requests = 0;
    bucket_.faults = [&](objects::Operation /*operation*/, std::string_view /*key*/) {
      if (requests++ == delayed) EXPECT_TRUE(write_object(successor));
      return objects::Fault();
    };
    static_cast<void>(write_object(deposed, part));
    bucket_.faults = {};
    if (requests > delayed) EXPECT_EQ(all_bytes(), successor == 2 ? "0\n1\n" : "0\n1\n2\n");
  };
  for (const auto& history : histories) {
    for (int delayed = 0; delayed < 8; ++delayed) {
      SCOPED_TRACE(fmt::format("after {}, request {}", fmt::join(history, ","), delayed));
      for (const char* part_size : {"1000", "3"}) {
        check(history, 2, 3, delayed, part_size);
        check(history, 3, 2, delayed, part_size);
      }
    }
  }
}

// Tasks with different batches are deposed at a random upload, which takes effect after all others.
TEST_F(S3SinkTest, LateWritesLoseNothingWithoutConditions) {
  constexpr std::int64_t kRecords = 40;
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    bucket_.objects.clear();
    committed_ = 0;
    metadata_.clear();
    PropertyMap late;
    std::string last_key;
    for (bool is_done = false; !is_done;) {
      start({{"flush.size", std::to_string(1 + random() % 12)},
             {"enable.conditional.writes", "false"},
             {"partitioner.class", "Field"},
             {"partition.field.name", "k"}},
            metadata_);
      const auto before = bucket_.objects;
      bucket_.faults = [&](objects::Operation /*operation*/, std::string_view key) {
        last_key = key;
        return random() % 4 == 0 ? objects::Fault{objects::Fault::Kind::kLoseResponse, Errc::kClosed}
                                 : objects::Fault();
      };
      for (std::int64_t n = committed_; n < kRecords + 12; ++n) {
        ASSERT_TRUE(task_->put({s3_record(n, object({{"k", n * n % 3}, {"n", n}}))}));
      }
      is_done = flush().has_value();
      if (is_done) continue;
      late.emplace(last_key, bucket_.objects.extract(last_key).mapped().bytes);
      if (before.contains(last_key)) bucket_.objects.emplace(last_key, before.at(last_key));
    }
    for (const auto& [key, bytes] : late) bucket_.objects[key].bytes = bytes;
    const std::string all = all_bytes();
    for (std::int64_t n = 0; n < kRecords; ++n)
      ASSERT_TRUE(all.contains(fmt::format("\"n\":{}}}", n))) << "seed " << seed;
  }
}

TEST_F(S3SinkTest, NewSinkDoesNotReplaceObjects) {
  start({});
  write({s3_record(0, 0), s3_record(1, 1)});
  metadata_.clear();
  for (int attempt = 0; attempt < 3; ++attempt) {
    start({{"flush.size", "1"}}, metadata_);
    ASSERT_TRUE(task_->put({s3_record(0, 0)}));
    const Result<> flushed = flush();
    ASSERT_FALSE(flushed);
    EXPECT_THAT(flushed.error().message, HasSubstr("enable.conditional.writes=false replaces"));
  }
  EXPECT_EQ(all_bytes(), "0\n1\n");
  start({{"enable.conditional.writes", "false"}}, metadata_);
  write({s3_record(0, 5), s3_record(1, 6)});
  EXPECT_EQ(all_bytes(), "5\n6\n");
}

TEST_F(S3SinkTest, RepeatsAnAnnouncedUploadAtOnce) {
  start({{"flush.size", "100"}}, "ends=-1,x,,2,4");
  write({s3_record(0, 0), s3_record(1, 1)});
  EXPECT_EQ(metadata_, "ends=2,4");
  write({s3_record(2, 2), s3_record(7, 7)});
  EXPECT_EQ(all_bytes(), "0\n1\n2\n");
  EXPECT_EQ(metadata_, "");
}

TEST_F(S3SinkTest, RotatesInsteadOfProjectingToHugeDefaults) {
  const auto list_of = [](std::int32_t version, std::vector<Field> fields) {
    return std::make_shared<const Schema>(
        Schema{.type = Type::kArray,
               .version = version,
               .values = std::make_shared<const Schema>(Schema{.type = Type::kStruct, .fields = std::move(fields)})});
  };
  const auto text =
      std::make_shared<const Schema>(Schema{.type = Type::kString, .default_value = std::string(100'000, 'x')});
  start({{"schema.compatibility", "BACKWARD"}});
  write({s3_record(0, Value::List(), list_of(2, {{"d", text}})),
         s3_record(1, Value::List(2000, Value::Struct()), list_of(1, {}))});
  EXPECT_TRUE(all_bytes() == "[]\n");
}

TEST_F(S3SinkTest, ReplacesObjectsWithoutPermissionToReadThem) {
  ASSERT_TRUE(write_object(2));
  bucket_.faults = [](objects::Operation operation, std::string_view /*key*/) {
    if (operation != objects::Operation::kHead) return objects::Fault();
    return objects::Fault{objects::Fault::Kind::kReject, Errc::kPermissionDenied};
  };
  ASSERT_TRUE(write_object(3));
  EXPECT_EQ(all_bytes(), "0\n1\n2\n");
}

TEST_F(S3SinkTest, WritesToAServerWithoutConditions) {
  bucket_.faults = [this](objects::Operation operation, std::string_view /*key*/) {
    if (bucket_.calls[operation] > 1) return objects::Fault();
    return objects::Fault{objects::Fault::Kind::kReject, Errc::kUnsupported};
  };
  ASSERT_TRUE(write_object(2));
  EXPECT_EQ(all_bytes(), "0\n1\n");
}

TEST_F(S3SinkTest, WritesParquetOnlyOfStructs) {
  const std::string format = "io.confluent.connect.s3.format.parquet.ParquetFormat";
  start({{"format.class", format}, {"flush.size", "1"}, {"store.kafka.keys", "true"}, {"keys.format.class", format}});
  const auto row = std::make_shared<const Schema>(
      Schema{.type = Type::kStruct, .optional = true, .fields = {{"not-avro", schema_of(Type::kString)}}});
  const auto put = [&](Value value, const SchemaRef& schema) {
    SinkRecord record = s3_record(0, std::move(value), schema);
    record.key = {schema_of(Type::kString), "k"};
    const Result<> result = task_->put({record});
    return result ? "" : result.error().message;
  };
  EXPECT_THAT(put(object({{"a", 1}}), {}), HasSubstr("needs a schema"));
  EXPECT_THAT(put("text", schema_of(Type::kString)), HasSubstr("needs a struct"));
  EXPECT_THAT(put(Value::Struct{{"\xFF"}}, row), HasSubstr("not-avro: the string is not UTF-8"));
  EXPECT_EQ(put(Value::Struct{{"a"}}, row), "");
  ASSERT_TRUE(flush());
  EXPECT_THAT(stored(), ElementsAre(Key("topics/t/partition=3/t+3+0000000000.keys.snappy.parquet"),
                                    Key("topics/t/partition=3/t+3+0000000000.snappy.parquet")));
}

TEST(ObjectPartitioner, ChoosesConfluentsDirectories) {
  const auto directory = [](PropertyMap values, const char* json) {
    const auto partitioner = ObjectPartitioner::make(s3_config(std::move(values)));
    if (!partitioner) return partitioner.error().message;
    const auto place = partitioner->place_of(s3_record(0, parse_json(json).value()), kNewYear2021Ms - 1);
    return place ? place->directory : place.error().message;
  };
  EXPECT_EQ(directory({{"partitioner.class", "Field"}, {"partition.field.name", "a.b,c,d"}},
                      R"({"a":{"b":"x"},"c":true,"d":null})"),
            "topics/t/a.b=x/c=true/d=null");
  EXPECT_EQ(directory({{"partitioner.class", "Hourly"}}, "1"), "topics/t/year=2021/month=01/day=01/hour=00");
  EXPECT_EQ(directory({{"partitioner.class", "Hourly"}, {"timestamp.extractor", "Wallclock"}}, "1"),
            "topics/t/year=2020/month=12/day=31/hour=23");
  const PropertyMap by_field{{"partitioner.class", "TimeBased"},
                             {"path.format", "YYYY-MM-dd'T'HHmm/xxxx-'w'ww/"},
                             {"partition.duration.ms", "900000"},
                             {"timezone", "Asia/Kolkata"},
                             {"timestamp.extractor", "RecordField"}};
  EXPECT_EQ(directory(by_field, R"({"timestamp":"2021-01-01T01:20:00.5+01:00"})"), "topics/t/2021-01-01T0545/2020-w53");
  EXPECT_EQ(directory(by_field, R"({"timestamp":1609459200000})"), "topics/t/2021-01-01T0530/2020-w53");
  for (const char* json : {R"({"timestamp":"infinite-future"})", R"({"timestamp":9223372036854775807})", "{}"}) {
    EXPECT_THAT(directory(by_field, json), HasSubstr("timestamp.field"));
  }
  EXPECT_THAT(directory({{"partitioner.class", "Daily"}, {"timezone", "Mars"}}, "1"), HasSubstr("timezone is 'Mars'"));
  EXPECT_THAT(
      directory({{"partitioner.class", "TimeBased"}, {"partition.duration.ms", "1"}, {"path.format", "part=YYYY"}},
                "1"),
      HasSubstr("the letter p"));
}

TEST(S3Settings, SelectTheCredentials) {
  using enum security::CredentialsSource;
  const auto options = [](const char* provider, PropertyMap values = {}) {
    values.emplace("s3.credentials.provider.class", provider);
    return s3_options(s3_config(std::move(values)));
  };
  EXPECT_EQ(s3_options(s3_config({}))->credentials.source, kDefaultChain);
  EXPECT_EQ(options("com.amazonaws.auth.profile.ProfileCredentialsProvider")->credentials.source, kProfile);
  EXPECT_EQ(options("com.amazonaws.auth.InstanceProfileCredentialsProvider")->credentials.source, kInstance);
  EXPECT_THAT(options("com.example.Provider").error().message, HasSubstr("supported"));
  const char* const assumes = "io.confluent.connect.s3.auth.AwsAssumeRoleCredentialsProvider";
  EXPECT_THAT(options(assumes).error().message, HasSubstr("sts.role.arn is required"));
  const auto role = options(
      assumes,
      {{"s3.credentials.provider.sts.role.arn", "r"}, {"aws.access.key.id", "k"}, {"aws.secret.access.key", "s"}});
  EXPECT_EQ(role->credentials.source, kStatic);
  EXPECT_EQ(role->credentials.role->arn, "r");
  EXPECT_FALSE(options(assumes, {{"aws.access.key.id", "k"}}));
  EXPECT_EQ(s3_options(s3_config({{"s3.region", "x.example/"}})).error().key, "s3.region");
}

TEST(S3Settings, RejectWhatWouldBeIgnored) {
  EXPECT_TRUE(check_s3_settings(s3_config({})).empty());
  for (const auto& [key, value] : PropertyMap{{"s3.sse.kms.key.id", "k"},
                                              {"s3.sse.customer.key", "k"},
                                              {"behavior.on.null.values", "write"},
                                              {"s3.compression.level", "10"}}) {
    EXPECT_THAT(check_s3_settings(s3_config({{key, value}})), ElementsAre(testing::Field(&ConfigError::key, key)));
  }
}

}  // namespace
}  // namespace dohle::connect
