// changes BOOTSTRAP STATE_DIR PROTOCOL: applications whose topology, group or topics change, all at once.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <future>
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

bool eventually(const std::function<bool()>& holds) {
  for (int i = 0; i < 1800 && !holds(); ++i) std::this_thread::sleep_for(50ms);
  return holds();
}

// The output of a tool of the binary, which must succeed.
string tool(const string& name, const string& arguments) {
  FILE* pipe = popen(("\"$DOHLE\" " + name + " --bootstrap-server " + bootstrap + " " + arguments).c_str(), "r");
  REQUIRE(pipe != nullptr);
  string output;
  for (int byte = 0; (byte = std::fgetc(pipe)) != EOF;) output += static_cast<char>(byte);
  REQUIRE(pclose(pipe) == 0);
  return output;
}

void create(const string& topic, int partitions = 2) {
  tool("topics", "--create --topic " + topic + " --partitions " + std::to_string(partitions));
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
  REQUIRE(count_of(new_version) == 5 && new_version.close());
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
  tool("topics", "--delete --topic renamed-" + protocol + "-" + generated + "-changelog");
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
  REQUIRE(count_of(streams) == 3);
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
  EVENTUALLY(instances[0].metrics()["active-tasks"] == 1 && instances[1].metrics()["active-tasks"] == 1);
  send(topic);
  EVENTUALLY(instances[0].state() == State::kError && instances[1].state() == State::kError);
  REQUIRE((instances[0].wait().error().message + instances[1].wait().error().message).find("shutdown") != string::npos);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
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
                       CASE(emits_no_window_again_for_a_new_input)};
  if (protocol == "streams") cases.push_back(CASE(switches_the_protocol));
  if (protocol == "classic") {
    cases.insert(cases.end(),
                 {CASE(shares_tasks_and_keeps_standbys), CASE(follows_a_pattern), CASE(stops_all_instances)});
  }
  std::vector<std::future<void>> runs;
  runs.reserve(cases.size());
  for (const auto& [name, run] : cases)
    runs.push_back(std::async(std::launch::async, run, protocol + std::to_string(runs.size()) + "x"));
  for (std::size_t i = 0; i < cases.size(); ++i) {
    try {
      runs[i].get();
      std::printf("ok      %s (%s)\n", cases[i].first, protocol.c_str());
    } catch (const std::exception& failure) {
      std::printf("FAILED  %s (%s): %s\n", cases[i].first, protocol.c_str(), failure.what());
    }
  }
}
