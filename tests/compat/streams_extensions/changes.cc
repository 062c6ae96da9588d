// changes BOOTSTRAP STATE_DIR PROTOCOL [cleaning]: applications whose topology, group or topics change, all at once.
// With `cleaning`, the cases that need a broker that compacts and deletes segments without delay.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <dohle/producer.h>
#include <dohle/streams/builder.h>
#include <dohle/streams/kafka_streams.h>

namespace {

using namespace dohle::streams;
using namespace std::chrono_literals;
using std::string;

string bootstrap, state_dir, protocol;

#define REQUIRE(condition) \
  if (!(condition)) throw std::runtime_error("line " + std::to_string(__LINE__) + ": " #condition)
#define EVENTUALLY(condition) REQUIRE(eventually([&] { return condition; }))

// The condition need not last: a query fails again during the next rebalance.
bool eventually(const std::function<bool()>& holds) {
  for (int i = 0; i < 1800; ++i) {
    if (holds()) return true;
    std::this_thread::sleep_for(50ms);
  }
  return false;
}

// The output of a command, which must succeed.
string shell(const string& command) {
  FILE* pipe = popen(command.c_str(), "r");
  REQUIRE(pipe != nullptr);
  string output;
  for (int byte = 0; (byte = std::fgetc(pipe)) != EOF;) output += static_cast<char>(byte);
  REQUIRE(pclose(pipe) == 0);
  return output;
}

string tool(const string& name, const string& arguments) {
  return shell("\"$DOHLE\" " + name + " --bootstrap-server " + bootstrap + " " + arguments);
}

// Lines of `key:value`, where an empty value is a tombstone. By default librdkafka places the keys, by their CRC-32.
void write_lines(const string& topic, const string& lines, const string& options = "") {
  shell("printf '" + lines + "\\n' | kcat -P -Z -K : -b " + bootstrap + " -t " + topic + " " + options);
}

// Each is followed by a space.
string keys_in(const string& topic) {
  return shell("kcat -C -e -q -X fetch.wait.max.ms=20 -f '%k ' -b " + bootstrap + " -t " + topic);
}

// A busy broker of Apache Kafka learns of a new or deleted topic seconds after its controller has responded.
bool is_listed(const string& topic) {
  return ("\n" + tool("topics", "--list")).find("\n" + topic + "\n") != string::npos;
}

void create(const string& topic, int partitions = 2) {
  tool("topics", "--create --topic " + topic + " --partitions " + std::to_string(partitions));
  EVENTUALLY(is_listed(topic));
}

void send(const string& topic, int times = 1, const string& value = "k", std::int64_t time_ms = -1) {
  auto producer = dohle::Producer::open({{"bootstrap.servers", bootstrap}});
  REQUIRE(producer);
  dohle::ProducerRecord record{.topic = topic, .key = "k", .value = value};
  if (time_ms >= 0) record.timestamp_ms = time_ms;
  for (int i = 0; i < times; ++i) REQUIRE(producer->send(record).get());
}

KafkaStreams start(const StreamsBuilder& builder, const string& id, dohle::Settings settings = {},
                   const string& instance = "a", Listeners listeners = {}) {
  settings.insert({{"application.id", id + "-" + protocol},
                   {"bootstrap.servers", bootstrap},
                   {"state.dir", state_dir + "/" + instance},
                   {"group.protocol", protocol},
                   {"metadata.max.age.ms", "500"},
                   {"commit.interval.ms", "200"}});
  if (protocol == "classic") settings.emplace("heartbeat.interval.ms", "300");
  auto streams = KafkaStreams::open(builder.build(), settings, std::move(listeners));
  if (!streams) throw std::runtime_error(streams.error().message);
  REQUIRE(streams->start());
  return std::move(*streams);
}

std::int64_t count_of(const KafkaStreams& streams, const string& store = "counts", bool stale = false) {
  return streams.get<string, std::int64_t>(store, "k", {.stale_stores = stale}).value_or(-1).value_or(0);
}

// The result of the next query that succeeds. Queries fail while tasks move.
std::int64_t next_count(const KafkaStreams& streams) {
  std::int64_t count = -1;
  EVENTUALLY((count = count_of(streams)) >= 0);
  return count;
}

bool fails_with(KafkaStreams streams, const string& text) {
  if (!eventually([&] { return streams.state() == State::kError; })) return false;
  const string message = streams.wait().error().message;
  if (message.find(text) == string::npos) throw std::runtime_error(message);
  return true;
}

// With `other`, a stateless source comes first, which changes all generated names and task ids.
StreamsBuilder counter(const string& topic, const string& store, const string& other = "") {
  StreamsBuilder builder;
  if (!other.empty()) builder.stream<string, string>(other).foreach ([](const string&) {});
  builder.stream<string, string>(topic).group_by([](const string& value) { return value; }).count({.name = store});
  return builder;
}

// The example of docs/STREAMS.md. Were the offsets lost, the first records would count twice.
void keeps_offsets_and_state(const string& topic) {
  create(topic);
  create(topic + "2");
  send(topic, 3);
  const dohle::Settings settings = {{"processing.guarantee", "exactly_once_v2"}, {"num.stream.threads", "2"}};
  auto old_version = start(counter(topic, "counts"), "kept", settings);
  EVENTUALLY(count_of(old_version) == 3);
  auto new_version = start(counter(topic, "counts", topic + "2"), "kept", settings, "b");
  send(topic);
  EVENTUALLY(count_of(old_version) == 4);
  REQUIRE(new_version.state() == State::kRebalancing && old_version.close());
  send(topic);
  EVENTUALLY(count_of(new_version) == 5 && new_version.metrics()["records-lag"] == 0);
  // A count that is too high would stay so.
  EVENTUALLY(count_of(new_version) == 5);
  REQUIRE(new_version.close());
  send(topic);
  old_version = start(counter(topic, "counts"), "kept", settings);
  EVENTUALLY(count_of(old_version) == 6);
}

void names_a_store_that_it_cannot_keep(const string& topic) {
  const string generated = "KSTREAM-AGGREGATE-STATE-STORE-0000000003";
  const dohle::Settings settings = {{"group.instance.id", "pod"}};
  create(topic);
  create(topic + "2");
  send(topic, 3);
  auto streams = start(counter(topic, ""), "renamed", settings);
  EVENTUALLY(count_of(streams, generated) == 3);
  REQUIRE(streams.close());
  REQUIRE(fails_with(start(counter(topic, "", topic + "2"), "renamed", settings),
                     "Store " + generated + " cannot be kept"));
  send(topic);
  streams = start(counter(topic, generated, topic + "2"), "renamed", settings);
  EVENTUALLY(count_of(streams, generated) == 4);
  REQUIRE(streams.close());
  const string changelog = "renamed-" + protocol + "-" + generated + "-changelog";
  tool("topics", "--delete --topic " + changelog);
  EVENTUALLY(!is_listed(changelog));
  send(topic);
  streams = start(counter(topic, "counts"), "renamed", settings);
  EVENTUALLY(count_of(streams) == 1);
}

void names_records_that_it_would_leave_behind(const string& topic) {
  const auto version = [&](const string& name) {
    StreamsBuilder builder;
    builder.stream<string, string>(topic).repartition({.name = name}).group_by_key().count({.name = "counts"});
    return builder;
  };
  const dohle::Settings settings = {{"processing.guarantee", "exactly_once_v2"}};
  create(topic);
  send(topic);
  auto streams = start(version("first"), "left", settings);
  EVENTUALLY(count_of(streams) == 1);
  REQUIRE(streams.close());
  // The offsets of the last transaction become visible with its markers, which follow the response to EndTxn.
  EVENTUALLY(!keys_in("left-" + protocol + "-counts-changelog").empty());
  streams = start(version("second"), "left", settings);
  EVENTUALLY(count_of(streams) == 1);
  REQUIRE(streams.close());
  send("left-" + protocol + "-second-repartition");
  REQUIRE(fails_with(start(version("third"), "left", settings), "Records wait in repartition topic"));
}

void skips_what_its_topic_rejects(const string& topic) {
  create(topic, 1);
  tool("topics", "--create --partitions 1 --config max.message.bytes=1000 --topic " + topic + "2");
  // With the key and the batch's header, the second is exactly at the limit.
  for (const int size : {930, 929, 5000, 1}) send(topic, 1, string(size, 'x'));
  StreamsBuilder builder;
  builder.stream<string, string>(topic).to(topic + "2");
  dohle::Settings settings = {{"processing.guarantee", "exactly_once_v2"}};
  REQUIRE(fails_with(start(builder, "large", settings), "topic " + topic + ", partition 0, offset 0"));
  settings["production.exception.handler"] = "skip";
  builder.stream<string, string>(topic + "2").group_by_key().count({.name = "counts"});
  auto streams = start(builder, "large", settings);
  EVENTUALLY(count_of(streams) == 2);
  tool("configs", "--alter --entity-type topics --add-config max.message.bytes=9000 --entity-name " + topic + "2");
  EVENTUALLY((send(topic, 1, string(5000, 'x')), count_of(streams) > 2));
}

void names_the_input_of_a_row_that_its_changelog_rejects(const string& topic) {
  create(topic, 1);
  send(topic, 1, string(5000, 'x'));
  StreamsBuilder builder;
  builder.table<string, string>(topic, {.name = "rows", .log_config = {{"max.message.bytes", "1000"}}});
  REQUIRE(fails_with(start(builder, "large-row"), "topic " + topic + ", partition 0, offset 0"));
}

void reports_a_changelog_that_is_deleted_while_idle(const string& topic) {
  create(topic);
  send(topic);
  auto streams = start(counter(topic, "counts"), "deleted", {{"processing.guarantee", "exactly_once_v2"}});
  EVENTUALLY(count_of(streams) == 1);
  tool("topics", "--delete --topic deleted-" + protocol + "-counts-changelog");
  REQUIRE(fails_with(std::move(streams), "was deleted while the application ran"));
}

void resets_a_store_without_a_changelog(const string& topic) {
  StreamsBuilder builder;
  builder.stream<string, string>(topic).group_by_key().count({.name = "counts", .logging = false});
  create(topic);
  for (const int total : {1, 2}) {
    send(topic);
    auto streams = start(builder, "unlogged");
    EVENTUALLY(count_of(streams) == total);
    REQUIRE(streams.close());
  }
  tool("streams-application-reset", "--application-id unlogged-" + protocol + " --input-topics " + topic);
  send(topic);
  auto streams = start(builder, "unlogged");
  EVENTUALLY(count_of(streams) >= 3);
  REQUIRE(next_count(streams) == 3);
}

// The operator's times were committed with the offsets of the old input.
void emits_no_window_again_for_a_new_input(const string& topic) {
  const std::int64_t start_ms = (std::time(nullptr) / 10 - 10) * 10'000;
  std::atomic<int> results = 0;
  const auto version = [&](const string& input) {
    StreamsBuilder builder;
    builder.stream<string, string>(input)
        .group_by_key()
        .windowed_by(TimeWindows::of_size_with_no_grace(10s))
        .emit_strategy(EmitStrategy::kOnWindowClose)
        .count({.name = "counts", .retention = 1h})
        .to_stream()
        .foreach (
            [&](const Windowed<string>& key, std::int64_t) { results += key.window.start_ms == start_ms ? 1 : 10; });
    return builder;
  };
  const auto send_at = [&](const string& to, std::int64_t ms) { send(to, 1, "k", start_ms + ms); };
  create(topic, 1);
  create(topic + "2", 1);
  send_at(topic, 0);
  send_at(topic, 10'000);
  auto streams = start(version(topic), "moved");
  EVENTUALLY(results == 1);
  REQUIRE(streams.close());
  send_at(topic + "2", 20'000);
  streams = start(version(topic + "2"), "moved");
  EVENTUALLY(results > 10);
  REQUIRE(results == 11);
}

void does_not_count_again_without_offsets(const string& topic) {
  StreamsBuilder builder;
  builder.stream<string, string>(topic).group_by_key().count({.name = "counts"});
  create(topic);
  send(topic, 3);
  auto streams = start(builder, "forgotten");
  EVENTUALLY(count_of(streams) == 3);
  REQUIRE(streams.close());
  const auto delete_group = [] {
    tool(protocol == "classic" ? "consumer-groups" : "streams-groups", "--delete --group forgotten-" + protocol);
  };
  delete_group();
  REQUIRE(fails_with(start(builder, "forgotten"), "has no committed offsets"));
  streams = start(builder, "forgotten", {{"auto.offset.reset", "latest"}});
  EVENTUALLY(count_of(streams) == 3);
  REQUIRE(streams.close());
  delete_group();
  streams = start(builder, "forgotten", {{"upgrade.trusted.names", "counts"}});
  EVENTUALLY(count_of(streams) == 6);
}

// The records that have not been purged from a repartition topic have been counted too.
void needs_the_offsets_of_its_repartition_topics_too(const string& topic) {
  const string group = "partial-" + protocol;
  const string repartition = group + "-counts-repartition";
  const auto open = [&] {
    return start(counter(topic, "counts", topic + "2"), "partial", {{"repartition.purge.interval.ms", "3600000"}});
  };
  const auto skip = [&](const string& input) {
    tool("consumer-groups", "--reset-offsets --to-latest --execute --group " + group + " --topic " + input);
  };
  create(topic);
  create(topic + "2");
  send(topic, 3);
  send(topic + "2");
  auto streams = open();
  EVENTUALLY(count_of(streams) == 3);
  REQUIRE(streams.close());
  tool(protocol == "classic" ? "consumer-groups" : "streams-groups", "--delete --group " + group);
  REQUIRE(fails_with(open(), "without offsets: " + topic + ", " + repartition + "."));
  skip(topic);
  REQUIRE(fails_with(open(), "without offsets: " + repartition + "."));
  skip(repartition);
  send(topic);
  streams = open();
  EVENTUALLY(count_of(streams) >= 4);
  REQUIRE(next_count(streams) == 4);
}

void names_records_that_wait_in_a_removed_buffer(const string& topic) {
  std::atomic<int> results = 0;
  const auto version = [&](std::optional<Duration> limit) {
    StreamsBuilder builder;
    auto rows = builder.table<string, string>(topic, {.name = "rows", .caching = false});
    if (limit) rows = rows.suppress(Suppressed::until_time_limit(*limit, {.max_records = 1}));
    rows.to_stream().foreach ([&](Nullable<string>) { ++results; });
    return builder;
  };
  create(topic, 1);
  write_lines(topic, "a:1\\nb:2");
  auto streams = start(version(1h), "buffered");
  EVENTUALLY(results == 1);
  REQUIRE(streams.close());
  REQUIRE(fails_with(start(version({}), "buffered"), "Records wait in buffer"));
  streams = start(version(0s), "buffered");
  write_lines(topic, "c:3");
  EVENTUALLY(results == 3);
  REQUIRE(streams.close());
  streams = start(version({}), "buffered");
  write_lines(topic, "d:4");
  EVENTUALLY(results == 4);
}

void keeps_no_store_whose_keys_a_repartition_would_move(const string& topic) {
  const auto version = [](const string& input, bool is_repartitioned) {
    StreamsBuilder builder;
    const auto stream = builder.stream<string, string>(input);
    (is_repartitioned ? stream.repartition({.name = "even"}) : stream).group_by_key().count({.name = "counts"});
    return builder;
  };
  for (const string partitioner : {"consistent", "murmur2"}) {
    const string input = topic + partitioner;
    create(input, 3);
    write_lines(input, "a:1\\nb:1\\nc:1\\nd:1\\ne:1\\nk:1", "-X partitioner=" + partitioner);
    auto streams = start(version(input, false), partitioner);
    EVENTUALLY(streams.metrics()["process-total"] == 6);
    REQUIRE(streams.close());
    streams = start(version(input, true), partitioner);
    if (partitioner == "murmur2") {
      EVENTUALLY(count_of(streams) == 1);
    } else {
      REQUIRE(fails_with(std::move(streams), "default partitioner"));
    }
  }
}

string row_of(const KafkaStreams& streams, const string& key) {
  return streams.get<string, string>("rows", key).value_or("unknown").value_or("absent");
}

// Adding partitions moves keys, so two partitions can hold values of the same key.
void loads_a_global_table_in_the_order_of_time(const string& topic) {
  StreamsBuilder builder;
  builder.global_table<string, string>(topic, {.name = "rows"});
  create(topic);
  write_lines(topic, "up:old", "-p 0");
  write_lines(topic, "down:old", "-p 1");
  write_lines(topic, "up:new", "-p 1");
  write_lines(topic, "down:new", "-p 0");
  const auto streams = start(builder, "ordered");
  EVENTUALLY(streams.state() == State::kRunning);
  REQUIRE(row_of(streams, "up") == "new" && row_of(streams, "down") == "new");
}

// Instance "a" is stopped while a row is deleted and its tombstone is compacted away.
void misses_no_tombstone(const string& topic, bool is_global) {
  const dohle::Settings config = {{"cleanup.policy", "compact"},
                                  {"delete.retention.ms", "100"},
                                  {"segment.ms", "100"},
                                  {"min.cleanable.dirty.ratio", "0"}};
  string arguments = "--create --partitions 1 --topic " + topic;
  StreamsBuilder builder;
  if (is_global) {
    builder.global_table<string, string>(topic, {.name = "rows"});
    for (const auto& [name, value] : config) arguments.append(" --config ").append(name).append("=").append(value);
  } else {
    builder.table<string, string>(topic, {.name = "rows", .log_config = config});
  }
  const string changelog = is_global ? topic : topic + "-" + protocol + "-rows-changelog";
  tool("topics", arguments);
  write_lines(topic, "gone:1\\nkept:1");
  auto streams = start(builder, topic);
  EVENTUALLY(row_of(streams, "kept") == "1");
  REQUIRE(streams.close());
  streams = start(builder, topic, {}, "b");
  write_lines(topic, "gone:");
  EVENTUALLY((send(topic), keys_in(changelog).find("gone") == string::npos));
  REQUIRE(streams.close());
  streams = start(builder, topic);
  EVENTUALLY(row_of(streams, "k") == "k");
  REQUIRE(row_of(streams, "gone") == "absent" && row_of(streams, "kept") == "1");
}

void misses_no_tombstone_of_a_changelog(const string& topic) { misses_no_tombstone(topic, false); }
void misses_no_tombstone_of_a_global_table(const string& topic) { misses_no_tombstone(topic, true); }

// The instance runs, but its global thread is held up while a tombstone is written and compacted away.
void rebuilds_a_global_table_that_fell_behind_while_running(const string& topic) {
  std::atomic<bool> is_held = false;
  const auto hold = [&](const Record<string, string>& record, std::int64_t) {
    if (record.key.value_or("") == "hold") {
      is_held = true;
      eventually([&] { return !is_held; });
    }
    return std::int64_t{0};
  };
  StreamsBuilder builder;
  builder.global_table<string, string>(topic, {.name = "rows"}, {.timestamp_extractor = hold});
  tool("topics", "--create --partitions 1 --topic " + topic + " --config cleanup.policy=compact" +
                     " --config delete.retention.ms=100 --config segment.ms=100 --config min.cleanable.dirty.ratio=0");
  write_lines(topic, "gone:1");
  auto streams = start(builder, topic);
  EVENTUALLY(row_of(streams, "gone") == "1");
  write_lines(topic, "hold:1");
  EVENTUALLY(is_held.load());
  std::this_thread::sleep_for(500ms);  // until a fetch that is under way has returned
  write_lines(topic, "gone:\\nhold:");
  EVENTUALLY((send(topic), keys_in(topic).find_first_of("gh") == string::npos));
  write_lines(topic, "last:1");
  is_held = false;
  EVENTUALLY(row_of(streams, "last") == "1");
  REQUIRE(streams.close());
  streams = start(builder, topic);
  EVENTUALLY(row_of(streams, "last") == "1");
  REQUIRE(row_of(streams, "gone") == "absent");
}

void keeps_open_windows_whose_changelog_has_expired(const string& topic) {
  const std::int64_t time_ms = std::time(nullptr) * 1000;
  std::atomic<std::int64_t> result = 0;
  StreamsBuilder builder;
  builder.stream<string, string>(topic)
      .group_by_key()
      .windowed_by(TimeWindows::of_size_with_no_grace(1s))
      .count({.name = "counts"})
      .to_stream()
      .foreach ([&](std::int64_t count) { result = count; });
  const dohle::Settings settings = {{"windowstore.changelog.additional.retention.ms", "0"}};
  create(topic, 1);
  send(topic, 3, "k", time_ms);
  auto streams = start(builder, "expired", settings);
  EVENTUALLY(result == 3);
  REQUIRE(streams.close());
  EVENTUALLY(keys_in("expired-" + protocol + "-counts-changelog").empty());
  send(topic, 1, "k", time_ms);
  for (int attempt = 0; attempt < 2; ++attempt) {
    REQUIRE(fails_with(start(builder, "expired", settings, "b"), "list counts in upgrade.trusted.names"));
  }
  const auto next_result = [&](const dohle::Settings& chosen, const string& instance) {
    result = 0;
    streams = start(builder, "expired", chosen, instance);
    EVENTUALLY(result != 0);
    REQUIRE(streams.close());
    EVENTUALLY(keys_in("expired-" + protocol + "-counts-changelog").empty());
    return result.load();
  };
  REQUIRE(next_result(settings, "a") == 4);
  // Without its state, an instance continues if the loss is accepted, or no record needs the lost window.
  dohle::Settings accepting = settings;
  accepting["upgrade.trusted.names"] = "counts";
  send(topic, 1, "k", time_ms);
  REQUIRE(next_result(accepting, "c") == 1);
  send(topic, 1, "k", time_ms + 1000);
  REQUIRE(next_result(settings, "d") == 1);
}

void switches_the_protocol(const string& topic) {
  create(topic);
  std::int64_t sent = 0;
  for (const char* next : {"streams", "classic", "streams"}) {
    auto streams = start(counter(topic, "counts"), "switched", {{"group.protocol", next}}, next);
    send(topic);
    ++sent;
    EVENTUALLY(count_of(streams) == sent);
    REQUIRE(streams.close());
  }
}

void shares_tasks_and_keeps_standbys(const string& topic) {
  create(topic, 4);
  const auto open = [&](const string& port) {
    return start(counter(topic, "counts"), "shared",
                 {{"num.standby.replicas", "1"}, {"application.server", "localhost:" + port}}, port);
  };
  auto first = open("1");
  send(topic, 3);
  EVENTUALLY(count_of(first) == 3);
  auto second = open("2");
  for (const KafkaStreams* one : {&first, &second}) {
    EVENTUALLY(one->metrics()["active-tasks"] == 4 && one->metrics()["standby-tasks"] == 2);
    EVENTUALLY(count_of(*one, "counts", true) == 3);
  }
  const auto owner = first.query_metadata_for_key("counts", string("k"));
  REQUIRE(owner && owner->standby_hosts.size() == 1);
  REQUIRE(tool("consumer-groups", "--describe --members --group shared-classic").find("-member") != string::npos);
  REQUIRE(tool("topics", "--describe --topic shared-classic-counts-changelog").find("compact") != string::npos);
  KafkaStreams& active = owner->active_host.port == 1 ? first : second;
  KafkaStreams& standby = owner->active_host.port == 1 ? second : first;
  EVENTUALLY(count_of(active) == 3);
  REQUIRE(active.close());
  send(topic);
  EVENTUALLY(count_of(standby) == 4);
}

// Whether the coordinator protects the group's offsets of the topic, as it also does from expiry.
bool is_subscribed(const string& group, const string& topic) {
  const string arguments = "--delete-offsets --group " + group + " --topic " + topic + ":0 2>&1 || true";
  return tool("consumer-groups", arguments).find("subscribed") != string::npos;
}

void follows_a_pattern(const string& topic) {
  StreamsBuilder builder;
  builder.stream<string, string>(TopicPattern(topic + "-.*"))
      .group_by([](const string& value) { return value; })
      .count({.name = "counts"});
  auto streams =
      start(builder, "pattern", {{"processing.guarantee", "exactly_once_v2"}, {"auto.offset.reset", "latest"}});
  EVENTUALLY(streams.state() == State::kRunning);
  create(topic + "-eu", 1);
  send(topic + "-eu", 2);
  EVENTUALLY(count_of(streams) == 2);
  create(topic + "-us", 3);
  send(topic + "-us", 3);
  EVENTUALLY(count_of(streams) == 5);
  EVENTUALLY(is_subscribed("pattern-classic", topic + "-us"));
  tool("topics", "--delete --topic " + topic + "-eu");
  send(topic + "-us");
  EVENTUALLY(count_of(streams) == 6);
  tool("topics", "--alter --partitions 5 --topic " + topic + "-us");
  EVENTUALLY(streams.metrics()["active-tasks"] == 5 + 1 && count_of(streams) == 6);
}

void stops_all_instances(const string& topic) {
  REQUIRE(fails_with(start(counter(topic, "counts"), "stopped"), topic + " is missing"));
  create(topic);
  StreamsBuilder builder;
  builder.stream<string, string>(topic).foreach ([](const string&) { throw std::runtime_error("poison"); });
  const Listeners listeners{.on_error = [](const dohle::Error&) { return ErrorResponse::kShutdownApplication; }};
  KafkaStreams instances[] = {start(builder, "stopped", {}, "a", listeners),
                              start(builder, "stopped", {}, "b", listeners)};
  const auto has_one_task = [](KafkaStreams& streams) {
    if (streams.state() == State::kError) throw std::runtime_error(streams.wait().error().message);
    return streams.metrics()["active-tasks"] == 1;
  };
  EVENTUALLY(has_one_task(instances[0]) && has_one_task(instances[1]));
  send(topic);
  EVENTUALLY(instances[0].state() == State::kError && instances[1].state() == State::kError);
  REQUIRE((instances[0].wait().error().message + instances[1].wait().error().message).find("shutdown") != string::npos);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) return 2;
  bootstrap = argv[1];
  state_dir = argv[2];
  protocol = argv[3];
#define CASE(function) std::pair(#function, &(function))
  std::vector cases = {CASE(keeps_offsets_and_state),
                       CASE(names_a_store_that_it_cannot_keep),
                       CASE(names_records_that_it_would_leave_behind),
                       CASE(skips_what_its_topic_rejects),
                       CASE(reports_a_changelog_that_is_deleted_while_idle),
                       CASE(resets_a_store_without_a_changelog),
                       CASE(emits_no_window_again_for_a_new_input),
                       CASE(names_the_input_of_a_row_that_its_changelog_rejects),
                       CASE(does_not_count_again_without_offsets),
                       CASE(needs_the_offsets_of_its_repartition_topics_too),
                       CASE(names_records_that_wait_in_a_removed_buffer),
                       CASE(keeps_no_store_whose_keys_a_repartition_would_move),
                       CASE(loads_a_global_table_in_the_order_of_time)};
  if (protocol == "streams") cases.push_back(CASE(switches_the_protocol));
  if (protocol == "classic") {
    cases.insert(cases.end(),
                 {CASE(shares_tasks_and_keeps_standbys), CASE(follows_a_pattern), CASE(stops_all_instances)});
  }
  if (argc == 5) {
    cases = {CASE(misses_no_tombstone_of_a_changelog), CASE(misses_no_tombstone_of_a_global_table),
             CASE(rebuilds_a_global_table_that_fell_behind_while_running),
             CASE(keeps_open_windows_whose_changelog_has_expired)};
  }
  const string prefix = argc == 5 ? argv[4] : protocol;
  std::vector<std::future<void>> runs;
  runs.reserve(cases.size());
  for (const auto& [name, run] : cases)
    runs.push_back(std::async(std::launch::async, run, prefix + std::to_string(runs.size()) + "x"));
  for (std::size_t i = 0; i < cases.size(); ++i) {
    try {
      runs[i].get();
      std::printf("ok      %s (%s)\n", cases[i].first, protocol.c_str());
    } catch (const std::exception& failure) {
      std::printf("FAILED  %s (%s): %s\n", cases[i].first, protocol.c_str(), failure.what());
    }
  }
}
