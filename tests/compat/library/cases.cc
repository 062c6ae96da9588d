// Our own library, as programs use it, against a running node: cases HOST:PORT [CASE]. A line a case, `ok` or `FAILED`.
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <dohle/admin.h>
#include <dohle/consumer.h>
#include <dohle/group.h>
#include <dohle/log.h>
#include <dohle/producer.h>
#include <dohle/serializer.h>
#include <dohle/share_consumer.h>
#include <dohle/transform.h>

#include "silent_server.h"

using std::chrono::milliseconds;
using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

namespace {

std::string servers;

#define CHECK(...)                                                                                        \
  do {                                                                                                    \
    if (!(__VA_ARGS__)) throw std::runtime_error("line " + std::to_string(__LINE__) + ": " #__VA_ARGS__); \
  } while (0)

template <typename T>
T value_of(dohle::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

dohle::Settings with(dohle::Settings settings) {
  settings.emplace("bootstrap.servers", servers);
  return settings;
}
dohle::Producer producer_with(dohle::Settings settings = {}, dohle::ProducerOptions options = {}) {
  return value_of(dohle::Producer::open(with(std::move(settings)), std::move(options)));
}
dohle::Consumer consumer_with(dohle::Settings settings = {}, dohle::ConsumerOptions options = {}) {
  settings.emplace("auto.offset.reset", "earliest");
  return value_of(dohle::Consumer::open(with(std::move(settings)), std::move(options)));
}
dohle::Admin admin() { return value_of(dohle::Admin::open(with({}))); }

void fill(const std::string& topic, int from, int to, dohle::Settings settings = {}, int partition = 0) {
  auto producer = producer_with(std::move(settings));
  int delivered = 0;
  for (int i = from; i < to; ++i) {
    const std::string value = std::to_string(i);
    dohle::ProducerRecord record{.topic = topic, .partition = partition, .key = "k", .value = value};
    record.headers = {{"h", "1"}, {"none", {}}};
    value_of(producer.send(record, [&, i](const auto& stored) { delivered += stored && stored->offset == i; }));
  }
  value_of(producer.flush().get());
  CHECK(delivered == to - from);
}

// Reads until `count` records are there, or 20 s are over.
std::vector<std::string> read(dohle::Consumer& consumer, std::size_t count) {
  std::vector<std::string> values;
  const auto end = Clock::now() + seconds(20);
  while (values.size() < count && Clock::now() < end) {
    for (const auto& record : value_of(consumer.poll(milliseconds(200)).get())) values.push_back(record.value.str());
  }
  return values;
}
std::vector<std::string> numbers(int from, int to) {
  std::vector<std::string> out;
  for (int i = from; i < to; ++i) out.push_back(std::to_string(i));
  return out;
}
template <typename Holds>
bool eventually(Holds holds) {
  const auto end = Clock::now() + seconds(20);
  while (!holds()) {
    if (Clock::now() > end) return false;
  }
  return true;
}

// --- what the other clients do too

void takes_codec(const std::string& codec) {
  const std::string topic = "own-" + codec;
  fill(topic, 0, 1000, {{"compression.type", codec}});
  auto consumer = consumer_with();
  consumer.assign({{topic, 0}});
  int next = 0;
  while (next < 1000) {
    const auto records = value_of(consumer.poll(seconds(10)).get());
    CHECK(!records.empty());
    for (const auto& record : records) {
      CHECK(record.offset == next && record.value.text() == std::to_string(next) && record.key.text() == "k");
      CHECK(record.headers.size() == 2 && record.header("h").text() == "1" && record.header("none").is_null());
      ++next;
    }
  }
  CHECK(value_of(consumer.position({topic, 0}).get()) == 1000);
  CHECK(consumer.lag({topic, 0}) == 0);
  CHECK(consumer.metrics().at("records-consumed-total") == 1000);
}

void resumes_in_a_group() {
  const auto member_reads = [](int from, int to) {
    auto consumer = consumer_with({{"group.id", "own-group"}, {"enable.auto.commit", "false"}});
    value_of(consumer.subscribe({"own-grouped"}));
    CHECK(read(consumer, static_cast<std::size_t>(to - from)) == numbers(from, to));
    value_of(consumer.commit().get());
    CHECK(value_of(consumer.committed({{"own-grouped", 0}}).get()).at({"own-grouped", 0}).offset == to);
    CHECK(consumer.group_metadata().generation > 0);
  };
  fill("own-grouped", 0, 50);
  member_reads(0, 50);
  fill("own-grouped", 50, 60);
  member_reads(50, 60);
}

void finds_offsets() {
  fill("own-offsets", 0, 100);
  auto consumer = consumer_with();
  const dohle::TopicPartition partition{"own-offsets", 0};
  CHECK(value_of(consumer.beginning_offsets({partition}).get()).at(partition) == 0);
  CHECK(value_of(consumer.end_offsets({partition}).get()).at(partition) == 100);
  CHECK(value_of(consumer.offsets_for_times({{partition, 1}}).get()).at(partition).offset == 0);
  const auto tomorrow = 4'000'000'000'000;
  CHECK(value_of(consumer.offsets_for_times({{partition, tomorrow}}).get()).at(partition).offset == -1);
}

void manages_topics() {
  auto admin = ::admin();
  value_of(admin.create_topic({.name = "own-made", .partitions = 2, .configs = {{"retention.ms", "5000"}}}).get());
  const auto again = admin.create_topic({.name = "own-made"}).get();
  CHECK(!again && again.error().code == dohle::ErrorCode::kTopicAlreadyExists && !again.error().message.empty());
  value_of(admin.create_partitions("own-made", 3).get());
  CHECK(value_of(admin.describe_topic("own-made").get()).partitions.size() == 3);
  const dohle::Resource topic{.name = "own-made"};
  value_of(admin.alter_configs(topic, {{"retention.ms", "9000"}, {"segment.ms", "7000"}}).get());
  CHECK(value_of(admin.describe_configs(topic).get()).at("retention.ms").value == "9000");
  value_of(admin.alter_configs(topic, {{"segment.ms", std::nullopt}}).get());
  CHECK(value_of(admin.describe_configs(topic).get()).at("segment.ms").is_default);
  fill("own-made", 0, 10);
  const dohle::TopicPartition partition{"own-made", 0};
  CHECK(value_of(value_of(admin.delete_records({{partition, 4}}).get()).at(partition)) == 4);
  CHECK(value_of(value_of(admin.list_offsets({{partition, dohle::kEarliestOffset}}).get()).at(partition)) == 4);
  value_of(admin.delete_topic("own-made").get());
  const auto names = value_of(admin.list_topics().get());
  CHECK(std::find(names.begin(), names.end(), "own-made") == names.end());
  CHECK(value_of(admin.describe_cluster().get()).nodes.size() == 1);
}

void looks_after_a_cluster() {
  auto admin = ::admin();
  fill("own-cluster", 0, 10);
  const dohle::TopicPartition partition{"own-cluster", 0};
  const auto quorum = value_of(admin.describe_quorum().get());
  CHECK(quorum.voters.size() == 1 && quorum.leader == quorum.voters[0].node && quorum.high_watermark > 0);
  const auto directories = value_of(admin.describe_log_dirs(quorum.leader).get());
  CHECK(directories.size() == 1 && !directories[0].error && directories[0].partitions.at(partition) > 0);
  CHECK(value_of(admin.list_reassignments().get()).empty());
  const auto moved = value_of(admin.alter_reassignments({{partition, std::vector{quorum.leader}}}).get());
  value_of(moved.at(partition));
  const auto elected = value_of(admin.elect_leaders(dohle::Election::kPreferred, {partition}).get());
  CHECK(!elected.at(partition) && elected.at(partition).error().code == dohle::ErrorCode::kElectionNotNeeded);
}

void manages_acls() {
  auto admin = ::admin();
  const dohle::Acl read{.name = "own-",
                        .pattern = dohle::AclPattern::kPrefixed,
                        .principal = "User:own",
                        .operation = dohle::AclOperation::kRead};
  const dohle::Acl invalid{.name = "own", .principal = "own", .operation = dohle::AclOperation::kRead};
  const auto created = value_of(admin.create_acls({read, invalid}).get());
  value_of(created.at(read));
  CHECK(!created.at(invalid) && created.at(invalid).error().code == dohle::ErrorCode::kInvalidRequest);
  CHECK(value_of(admin.describe_acls({.name = "own-topic", .pattern = dohle::AclPattern::kMatch}).get()) ==
        std::vector{read});
  CHECK(value_of(admin.describe_acls({.name = "own-topic"}).get()).empty());
  CHECK(value_of(admin.delete_acls({.principal = "User:own"}).get()) == std::vector{read});
  CHECK(value_of(admin.describe_acls().get()).empty());
}

void manages_groups() {
  fill("own-managed", 0, 10);
  auto consumer = consumer_with({{"group.id", "own-managed-group"}});
  value_of(consumer.subscribe({"own-managed"}));
  CHECK(read(consumer, 10).size() == 10);
  auto admin = ::admin();
  const auto described = value_of(admin.describe_group("own-managed-group").get());
  CHECK(described.state == "Stable" && described.members.size() == 1 && described.members[0].assignment.size() == 1);
  value_of(consumer.close().get());
  const dohle::TopicPartition partition{"own-managed", 0};
  CHECK(value_of(admin.list_group_offsets("own-managed-group").get()).at(partition).offset == 10);
  value_of(value_of(admin.alter_group_offsets("own-managed-group", {{partition, {.offset = 3}}}).get()).at(partition));
  CHECK(value_of(admin.list_group_offsets("own-managed-group").get()).at(partition).offset == 3);
  value_of(value_of(admin.delete_group_offsets("own-managed-group", {partition}).get()).at(partition));
  value_of(admin.delete_group("own-managed-group").get());
  for (const auto& group : value_of(admin.list_groups().get())) CHECK(group.group_id != "own-managed-group");
}

// --- reading

void seeks_and_pauses() {
  fill("own-seek", 0, 20);
  auto consumer = consumer_with();
  const dohle::TopicPartition partition{"own-seek", 0};
  consumer.assign({partition});
  consumer.seek(partition, 15);
  CHECK(read(consumer, 5) == numbers(15, 20));
  consumer.seek_to_beginning();
  consumer.pause({partition});
  CHECK(consumer.paused() == std::vector{partition});
  CHECK(value_of(consumer.poll(milliseconds(300)).get()).empty());
  consumer.resume({partition});
  CHECK(read(consumer, 20) == numbers(0, 20));
  consumer.seek_to_end({partition});
  CHECK(value_of(consumer.position(partition).get()) == 20);
  consumer.seek(partition, 1000);  // out of range: from the beginning again, as auto.offset.reset says
  CHECK(read(consumer, 20) == numbers(0, 20));
}

// What it has done, and not all it was given, is committed when partitions go to another member.
void commits_before_it_lets_go(const std::string& assignor) {
  const std::string topic = "own-shared-" + assignor;
  value_of(admin().create_topic({.name = topic, .partitions = 2}).get());
  for (const int partition : {0, 1}) fill(topic, 0, 10, {}, partition);
  const dohle::Settings settings{{"group.id", topic},
                                 {"enable.auto.commit", "false"},
                                 {"heartbeat.interval.ms", "100"},
                                 {"partition.assignment.strategy", assignor}};
  std::vector<dohle::TopicPartition> gone;  // outlives the consumer, which lets go when it closes too
  auto first = consumer_with(settings);
  value_of(first.subscribe({topic}, {.revoked = [&](const auto& partitions) {
                             gone.insert(gone.end(), partitions.begin(), partitions.end());
                             dohle::Offsets done;
                             for (const auto& partition : partitions) done[partition] = {.offset = 7};
                             return done;
                           }}));
  CHECK(read(first, 20).size() == 20 && first.assignment().size() == 2);
  auto second = consumer_with(settings);
  value_of(second.subscribe({topic}));
  std::vector<std::string> inherited;
  CHECK(eventually([&] {
    (void)value_of(first.poll(milliseconds(20)).get());
    for (const auto& record : value_of(second.poll(milliseconds(20)).get())) inherited.push_back(record.value.str());
    return first.assignment().size() == 1 && second.assignment().size() == 1 && inherited.size() >= 3;
  }));
  CHECK(inherited == numbers(7, 10));
  CHECK(gone.size() == (assignor == "cooperative-sticky" ? 1U : 2U));
}

// A member with a name of its own comes back without a rebalance.
void is_a_static_member() {
  fill("own-static", 0, 5);
  const dohle::Settings settings{{"group.id", "own-static"}, {"group.instance.id", "one"}};
  std::int32_t generation = 0;
  {
    auto consumer = consumer_with(settings);
    value_of(consumer.subscribe({"own-static"}));
    CHECK(read(consumer, 5).size() == 5);
    generation = consumer.group_metadata().generation;
  }
  fill("own-static", 5, 8);
  auto consumer = consumer_with(settings);
  value_of(consumer.subscribe({"own-static"}));
  CHECK(read(consumer, 3) == numbers(5, 8));
  CHECK(consumer.group_metadata().generation == generation);
  const auto removed = value_of(admin().remove_group_members("own-static", {"one", "two"}).get());
  CHECK(removed.at("one") && removed.at("two").error().code == dohle::ErrorCode::kUnknownMemberId);
}

void wakes_up() {
  auto consumer = consumer_with({{"group.id", "own-wake"}});
  value_of(consumer.subscribe([](std::string_view topic) { return topic == "own-none-such"; }));
  auto waiting = consumer.poll(seconds(30));
  const auto start = Clock::now();
  consumer.wakeup();
  CHECK(value_of(waiting.get()).empty() && Clock::now() - start < seconds(10));
}

// --- writing

void partitions_as_it_is_told() {
  value_of(admin().create_topic({.name = "own-partitions", .partitions = 3}).get());
  const auto send = [](dohle::Producer& producer, std::string_view key) {
    return value_of(producer.send({.topic = "own-partitions", .key = key, .value = "v"}).get()).partition.partition;
  };
  auto by_key = producer_with();
  CHECK(send(by_key, "anna") == dohle::partition_for_key("anna", 3) && send(by_key, "anna") == send(by_key, "anna"));
  auto own = producer_with({}, {.partitioner = [](const dohle::PartitionChoice& choice) -> std::optional<std::int32_t> {
                             CHECK(choice.partitions == 3 && choice.available.size() == 3);
                             if (choice.key == dohle::Bytes("last")) return 2;
                             if (choice.key == dohle::Bytes("wrong")) return 7;
                             return std::nullopt;
                           }});
  CHECK(send(own, "last") == 2 && send(own, "anna") == dohle::partition_for_key("anna", 3));
  const auto wrong = own.send({.topic = "own-partitions", .key = "wrong"}).get();
  CHECK(!wrong && wrong.error().message.find("partition 7") != std::string::npos);
  auto in_turn = producer_with({{"partitioner.class", "org.apache.kafka.clients.producer.RoundRobinPartitioner"}});
  std::set<int> seen;
  for (int i = 0; i < 3; ++i) seen.insert(send(in_turn, "anna"));
  CHECK(seen.size() == 3);
  CHECK(value_of(own.partitions_for("own-partitions").get()).size() == 3);
}

// Far more than it may hold at once, in order all the same.
void waits_for_memory() {
  fill("own-memory", 0, 20'000, {{"buffer.memory", "65536"}, {"batch.size", "4096"}});
  auto consumer = consumer_with();
  consumer.assign({{"own-memory", 0}});
  CHECK(read(consumer, 20'000) == numbers(0, 20'000));
}

void goes_through_interceptors() {
  int acknowledged = 0;
  dohle::ProducerInterceptor stamps{
      .on_send = [](dohle::OutgoingRecord& record) { record.headers.emplace_back("trace", "42"); },
      .on_acknowledgement = [&](const auto& stored) { acknowledged += stored.has_value(); }};
  dohle::ProducerInterceptor throws{.on_send = [](dohle::OutgoingRecord&) { throw std::runtime_error("on purpose"); }};
  auto producer = producer_with({}, {.interceptors = {stamps, throws}});
  value_of(producer.send({.topic = "own-intercepted", .value = "v"}).get());
  CHECK(acknowledged == 1);
  std::size_t consumed = 0;
  auto consumer =
      consumer_with({}, {.interceptors = {{.on_consume = [&](const auto& records) { consumed += records.size(); }}}});
  consumer.assign({{"own-intercepted", 0}});
  const auto records = value_of(consumer.poll(seconds(10)).get());
  CHECK(records.size() == 1 && records[0].header("trace").text() == "42" && records[0].key.is_null() && consumed == 1);
}

void speaks_kafkas_forms() {
  CHECK(dohle::serialize(std::int32_t{258}) == std::string("\0\0\1\2", 4));
  CHECK(dohle::serialize(1.0) == std::string("\x3f\xf0\0\0\0\0\0\0", 8));
  CHECK(value_of(dohle::Bytes(dohle::serialize(std::int64_t{-2})).as<std::int64_t>()) == -2);
  CHECK(!dohle::Bytes("abc").as<std::int32_t>() && !dohle::Bytes("").as<bool>());
  const std::string text = "123e4567-e89b-12d3-a456-426614174000";
  CHECK(dohle::serialize(value_of(dohle::Uuid::parse(text))) == text);
  for (const char* bad : {"", "123e4567-e89b-12d3-a456-42661417400", "123e4567-e89b-12d3-a456-42661417400g",
                          "123e4567-e89b-12d3-a456+426614174000", "-1-e4567-e89b-12d3-a456-426614174000"}) {
    CHECK(!dohle::Uuid::parse(bad));
  }
}

// --- transactions

std::vector<std::string> read_all(const std::string& topic, const std::string& isolation, std::size_t count) {
  auto consumer = consumer_with({{"isolation.level", isolation}});
  consumer.assign({{topic, 0}});
  auto values = read(consumer, count);
  for (const auto& record : value_of(consumer.poll(milliseconds(300)).get())) values.push_back(record.value.str());
  return values;
}

void commits_all_or_nothing() {
  const std::string topic = "own-transactions";
  auto producer = producer_with({{"transactional.id", "own"}});
  CHECK(producer.begin_transaction().error().code == dohle::ErrorCode::kInvalidRequest);
  value_of(producer.init_transactions().get());
  const auto send = [&](const char* value) {
    value_of(producer.send({.topic = topic, .partition = 0, .value = value}, {}));
  };
  value_of(producer.begin_transaction());
  send("a");
  send("b");
  value_of(producer.commit_transaction().get());
  value_of(producer.begin_transaction());
  send("undone");
  value_of(producer.flush().get());
  value_of(producer.abort_transaction().get());
  value_of(producer.begin_transaction());
  send("c");
  value_of(
      producer.send_offsets_to_transaction({{{topic, 0}, {.offset = 2}}}, {.group_id = "own-offsets-group"}).get());
  value_of(producer.commit_transaction().get());
  CHECK(read_all(topic, "read_committed", 3) == std::vector<std::string>({"a", "b", "c"}));
  CHECK(read_all(topic, "read_uncommitted", 4) == std::vector<std::string>({"a", "b", "undone", "c"}));
  CHECK(value_of(admin().list_group_offsets("own-offsets-group").get()).at({topic, 0}).offset == 2);
}

void shuts_the_older_one_out() {
  auto older = producer_with({{"transactional.id", "own-fenced"}});
  value_of(older.init_transactions().get());
  value_of(older.begin_transaction());
  value_of(older.send({.topic = "own-fenced", .value = "older"}).get());
  auto newer = producer_with({{"transactional.id", "own-fenced"}});
  value_of(newer.init_transactions().get());
  const auto committed = older.commit_transaction().get();
  CHECK(!committed && committed.error().is_fatal && committed.error().code == dohle::ErrorCode::kProducerFenced);
  value_of(newer.begin_transaction());
  value_of(newer.send({.topic = "own-fenced", .partition = 0, .value = "newer"}).get());
  value_of(newer.commit_transaction().get());
  CHECK(read_all("own-fenced", "read_committed", 1) == std::vector<std::string>({"newer"}));
}

// Two share the work; one of them ends half way.
void transforms_each_record_once() {
  value_of(admin().create_topic({.name = "own-raw", .partitions = 2}).get());
  fill("own-raw", 0, 500, {}, 0);
  fill("own-raw", 0, 500, {}, 1);
  dohle::Transform work{.topics = {"own-raw"}};
  work.each = [](const dohle::ConsumerRecord& record) -> std::vector<dohle::OutgoingRecord> {
    if (record.offset % 2 == 1) return {};
    return {
        {.topic = "own-made-of", .partition = 0, .value = record.value.str() + "/" + std::to_string(record.partition)}};
  };
  const dohle::Settings settings{
      {"group.id", "own-transformers"}, {"max.poll.records", "50"}, {"heartbeat.interval.ms", "100"}};
  auto first = value_of(dohle::Transformer::open(with(settings), work));
  auto second = value_of(dohle::Transformer::open(with(settings), work));
  auto first_ends = first.run();
  auto second_ends = second.run();
  // The one that joins first may process everything before the other has joined.
  const auto has_begun = [](dohle::Transformer& one) { return one.metrics().at("process-total") > 0; };
  CHECK(eventually([&] { return has_begun(first) || has_begun(second); }));
  if (!has_begun(first)) {
    std::swap(first, second);
    std::swap(first_ends, second_ends);
  }
  first.stop();
  value_of(first_ends.get());
  const auto made = read_all("own-made-of", "read_committed", 500);
  CHECK(made.size() == 500 && std::set<std::string>(made.begin(), made.end()).size() == 500);
  second.stop();
  value_of(second_ends.get());
  CHECK(!second.run().get());
}

void says_which_record_was_too_much() {
  fill("own-bad", 0, 3);
  dohle::Transform work{.topics = {"own-bad"}};
  work.all = [](const dohle::Records& records) -> std::vector<dohle::OutgoingRecord> {
    CHECK(records[0].header("h").text() == "1");
    throw std::runtime_error("on purpose");
  };
  dohle::Loop loop;
  auto transformer = value_of(dohle::Transformer::open(with({{"group.id", "own-bad"}}), work, &loop));
  const auto ended = transformer.run().get();
  CHECK(!ended && ended.error().message.find("own-bad-0 from offset 0") != std::string::npos);
  CHECK(ended.error().message.find("on purpose") != std::string::npos);
  CHECK(!dohle::Transformer::open(with({{"group.id", "g"}}), {.topics = {"t"}}));
}

// --- groups whose coordinator assigns (KIP-848)

struct Skipped : std::runtime_error {
  using std::runtime_error::runtime_error;
};

const dohle::Settings kAssigned{{"group.protocol", "consumer"}, {"group.remote.assignor", "range"}};
dohle::Settings assigned(dohle::Settings settings) {
  settings.insert(kAssigned.begin(), kAssigned.end());
  return settings;
}
// A cluster without such groups says so at the first poll().
void need_assigned_groups() {
  auto consumer = consumer_with(assigned({{"group.id", "own-probe"}}));
  value_of(consumer.subscribe({"own-none-such"}));
  for (int i = 0; i < 10; ++i) {
    const auto polled = consumer.poll(milliseconds(100)).get();
    if (!polled && polled.error().code == dohle::ErrorCode::kUnsupportedVersion) throw Skipped(polled.error().message);
    if (consumer.group_metadata().generation >= 0) return;
  }
}

void follows_the_coordinator() {
  need_assigned_groups();
  value_of(admin().create_topic({.name = "own-assigned", .partitions = 2}).get());
  for (const int partition : {0, 1}) fill("own-assigned", 0, 10, {}, partition);
  const dohle::Settings settings = assigned({{"group.id", "own-assigned-group"}});
  std::vector<dohle::TopicPartition> gone;
  auto first = consumer_with(settings);
  value_of(first.subscribe_pattern("own-assi.*", {.revoked = [&](const auto& partitions) {
                                     gone.insert(gone.end(), partitions.begin(), partitions.end());
                                     return dohle::Offsets{};
                                   }}));
  CHECK(read(first, 20).size() == 20 && first.assignment().size() == 2);
  auto second = consumer_with(settings);
  value_of(second.subscribe({"own-assigned"}));
  CHECK(eventually([&] {
    CHECK(value_of(first.poll(milliseconds(20)).get()).empty());
    CHECK(value_of(second.poll(milliseconds(20)).get()).empty());  // the first has committed before it let go
    return first.assignment().size() == 1 && second.assignment().size() == 1;
  }));
  CHECK(gone.size() == 1 && gone == second.assignment());
  value_of(first.close().get());
  CHECK(eventually([&] {
    CHECK(value_of(second.poll(milliseconds(20)).get()).empty());
    return second.assignment().size() == 2;
  }));
  fill("own-assigned", 10, 15, {}, 0);
  CHECK(read(second, 5) == numbers(10, 15));
  value_of(second.commit().get());
}

void transforms_while_assigned() {
  need_assigned_groups();
  fill("own-raw-assigned", 0, 300);
  dohle::Transform work{.topics = {"own-raw-assigned"}};
  work.each = [](const dohle::ConsumerRecord& record) -> std::vector<dohle::OutgoingRecord> {
    return {{.topic = "own-made-assigned", .partition = 0, .value = record.value.str()}};
  };
  auto transformer = value_of(
      dohle::Transformer::open(with(assigned({{"group.id", "own-raw-assigned"}, {"max.poll.records", "20"}})), work));
  auto ended = transformer.run();
  CHECK(read_all("own-made-assigned", "read_committed", 300) == numbers(0, 300));
  transformer.stop();
  value_of(ended.get());
}

// --- loops and threads

dohle::Task<int> copy(dohle::Consumer& in, dohle::Producer& out, int count) {
  int copied = 0;
  while (copied < count) {
    const auto records = co_await in.poll(seconds(1));
    if (!records) co_return -1;
    for (const auto& record : *records) {
      const dohle::ProducerRecord copy{.topic = "own-copy", .partition = 0, .key = record.key, .value = record.value};
      const auto taken = out.send(copy, {});
      if (!taken) co_return -2;
      (void)co_await out.room();
      ++copied;
    }
  }
  const auto flushed = co_await out.flush();
  co_return flushed ? copied : -3;
}

void runs_on_a_loop() {
  fill("own-source", 0, 500);
  dohle::Loop loop;
  auto consumer = consumer_with({}, {.loop = &loop});
  auto producer = producer_with({}, {.loop = &loop});
  consumer.assign({{"own-source", 0}});
  CHECK(loop.run(copy(consumer, producer, 500)) == 500);
  CHECK(value_of(producer.send({.topic = "own-copy", .partition = 0, .value = "v"}).get()).offset == 500);
}

// As in a program with an event loop of its own, which waits for a descriptor.
void is_driven_by_another_loop() {
  dohle::Loop loop;
  auto producer = producer_with({}, {.loop = &loop});
  int stored = 0;
  for (int i = 0; i < 10; ++i) {
    producer.send({.topic = "own-driven", .value = "v"}).then([&](const auto& result) {
      stored += result.has_value();
    });
  }
  loop.work();
  const auto end = Clock::now() + seconds(20);
  int wakes = 0;
  for (; stored < 10 && Clock::now() < end; ++wakes) {
    pollfd descriptor{.fd = loop.descriptor(), .events = POLLIN, .revents = 0};
    CHECK(::poll(&descriptor, 1, 10'000) == 1);
    loop.work();
  }
  CHECK(stored == 10 && wakes < 1000);
}

void keeps_to_itself_in_callbacks() {
  auto producer = producer_with();
  dohle::ErrorCode code = dohle::ErrorCode::kNone;
  value_of(producer.send({.topic = "own-callbacks", .value = "v"}, [&](const auto&) {
    const auto inner = producer.send({.topic = "own-callbacks", .value = "w"}).get();
    if (!inner) code = inner.error().code;
    throw std::runtime_error("on purpose");
  }));
  value_of(producer.flush().get());
  CHECK(code == dohle::ErrorCode::kInvalidRequest);
  CHECK(producer.metrics().at("record-send-total") == 2);
}

// Nobody answers: everything ends in its time all the same.
void ends_in_time() {
  const SilentServer nobody;
  const dohle::Settings settings{{"bootstrap.servers", nobody.address()},
                                 {"max.block.ms", "500"},
                                 {"default.api.timeout.ms", "500"},
                                 {"request.timeout.ms", "400"},
                                 {"delivery.timeout.ms", "1000"},
                                 {"linger.ms", "0"},
                                 {"buffer.memory", "65536"},
                                 {"group.id", "g"}};
  const auto start = Clock::now();
  {
    auto producer = value_of(dohle::Producer::open(settings));
    const auto sent = producer.send({.topic = "t", .value = "v"}).get();
    CHECK(!sent && sent.error().is_retriable());
    dohle::Result<> taken;  // until its memory is full of records that nobody takes
    for (int i = 0; i < 1'000'000 && taken; ++i) taken = producer.send({.topic = "t", .value = "v"}, {});
    CHECK(!taken && taken.error().code == dohle::ErrorCode::kRequestTimedOut);
    auto consumer = value_of(dohle::Consumer::open(settings));
    value_of(consumer.subscribe({"t"}));
    CHECK(value_of(consumer.poll(milliseconds(300)).get()).empty());
    CHECK(!consumer.end_offsets({{"t", 0}}).get());
    CHECK(!value_of(dohle::Admin::open(settings)).list_topics().get());
  }
  CHECK(Clock::now() - start < seconds(10));
  const auto refused = dohle::Producer::open({{"bootstrap.servers", servers}, {"acks", "two"}});
  CHECK(!refused && refused.error().code == dohle::ErrorCode::kInvalidConfig);
}

// --- a group that shares something else

void shares_jobs() {
  struct Worker {
    std::string jobs;
    std::int32_t generation = -1;
    bool leads = false;
    std::optional<dohle::GroupMember> member;
  };
  dohle::Loop loop;
  Worker workers[2];
  const auto join = [&](Worker& worker) {
    dohle::GroupBehaviour behaviour{.protocol_type = "jobs"};
    behaviour.offers = [] { return std::vector<dohle::GroupOffer>{{"halves", "here"}}; };
    behaviour.assign = [](const std::string& protocol, const std::vector<dohle::GroupPeer>& peers) {
      std::map<std::string, std::string> out;
      std::string jobs = "abcd";
      for (const auto& peer : peers) {
        CHECK(protocol == "halves" && peer.metadata == "here");
        const std::size_t share = 4 / peers.size();
        out[peer.member_id] = jobs.substr(0, share);
        jobs.erase(0, share);
      }
      return out;
    };
    behaviour.assigned = [&worker](const dohle::GroupAssignment& given) {
      worker.jobs = given.assignment;
      worker.generation = given.generation;
      worker.leads = given.is_leader;
    };
    const dohle::Settings settings{{"group.id", "own-jobs"}, {"heartbeat.interval.ms", "100"}};
    worker.member.emplace(value_of(dohle::GroupMember::open(with(settings), std::move(behaviour), &loop)));
  };
  const auto until = [&](const std::function<bool()>& holds) {
    for (int i = 0; i < 1000 && !holds(); ++i) (void)loop.sleep(milliseconds(20)).get();
    return holds();
  };
  join(workers[0]);
  CHECK(until([&] { return workers[0].jobs == "abcd"; }) && workers[0].leads);
  join(workers[1]);
  CHECK(until([&] { return workers[0].jobs.size() == 2 && workers[1].jobs.size() == 2; }));
  CHECK(workers[0].jobs != workers[1].jobs && workers[0].generation == workers[1].generation);
  workers[0].member.reset();
  CHECK(until([&] { return workers[1].jobs == "abcd"; }));
}

#include "share_cases.h"

std::string only;  // the case that was asked for

void is(const std::string& name, const std::function<void()>& test) {
  if (!only.empty() && name != only) return;
  try {
    test();
    std::printf("ok      %s\n", name.c_str());
  } catch (const Skipped& skipped) {
    std::printf("SKIPPED: %s: %s\n", name.c_str(), skipped.what());
  } catch (const std::exception& failed) {
    std::printf("FAILED  %s\n        %s\n", name.c_str(), failed.what());
  }
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) return 2;
  servers = argv[1];
  if (argc > 2) only = argv[2];
  for (const char* codec : {"none", "gzip", "snappy", "lz4", "zstd"}) {
    is(std::string("takes ") + codec, [codec] { takes_codec(codec); });
  }
  is("reads and resumes in a group", resumes_in_a_group);
  is("finds offsets", finds_offsets);
  is("manages topics", manages_topics);
  is("looks after a cluster", looks_after_a_cluster);
  is("manages ACLs", manages_acls);
  is("manages groups", manages_groups);
  is("seeks and pauses", seeks_and_pauses);
  for (const char* assignor : {"range", "cooperative-sticky"}) {
    is(std::string("commits before it lets go, ") + assignor, [assignor] { commits_before_it_lets_go(assignor); });
  }
  is("is a static member", is_a_static_member);
  is("wakes up", wakes_up);
  is("partitions as it is told", partitions_as_it_is_told);
  is("waits for memory", waits_for_memory);
  is("goes through interceptors", goes_through_interceptors);
  is("speaks Kafka's forms", speaks_kafkas_forms);
  is("commits all or nothing", commits_all_or_nothing);
  is("shuts the older one out", shuts_the_older_one_out);
  is("transforms each record once", transforms_each_record_once);
  is("says which record was too much", says_which_record_was_too_much);
  is("follows a coordinator that assigns", follows_the_coordinator);
  is("transforms in a group that is assigned", transforms_while_assigned);
  is("runs on a loop", runs_on_a_loop);
  is("is driven by another loop", is_driven_by_another_loop);
  is("keeps to itself in callbacks", keeps_to_itself_in_callbacks);
  is("ends in time", ends_in_time);
  is("shares jobs", shares_jobs);
  is("acknowledges implicitly in a share group", acknowledges_implicitly);
  is("accepts only received records in a share group", accepts_only_received_records);
  is("returns the records of a dropped poll in a share group", returns_records_of_dropped_share_poll);
  is("commits only received records", commits_only_received_records);
  is("acknowledges explicitly in a share group", acknowledges_explicitly);
  is("limits records and skips markers in a share group", limits_records_and_skips_markers);
  is("manages share groups", manages_share_groups);
  return 0;
}
