// cases BOOTSTRAP STATE_DIR REGISTRY CASE: instances and a Producer in one process. test_api.py creates the topics.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <dohle/log.h>
#include <dohle/producer.h>
#include <dohle/streams/builder.h>
#include <dohle/streams/json.h>
#include <dohle/streams/kafka_streams.h>
#include <dohle/streams/registry_serde.h>
#include <dohle/streams/test_driver.h>

namespace {

using namespace dohle::streams;
using namespace std::chrono_literals;
using std::string;

string bootstrap, state_dir, registry;

#define REQUIRE(condition) \
  if (!(condition)) throw std::runtime_error("line " + std::to_string(__LINE__) + ": " #condition)
#define EVENTUALLY(condition) REQUIRE(eventually([&] { return condition; }))

bool eventually(const std::function<bool()>& holds) {
  for (int i = 0; i < 1200; ++i) {
    if (holds()) return true;
    std::this_thread::sleep_for(50ms);
  }
  return false;
}

dohle::Result<KafkaStreams> try_open(const StreamsBuilder& builder, const string& id, const string& instance,
                                     dohle::Settings settings = {}, Listeners listeners = {}) {
  settings.insert({{"application.id", id},
                   {"bootstrap.servers", bootstrap},
                   {"state.dir", state_dir + "/" + instance},
                   {"commit.interval.ms", "100"}});
  return KafkaStreams::open(builder.build(settings), settings, std::move(listeners));
}

KafkaStreams start(const StreamsBuilder& builder, const string& id, const string& instance,
                   dohle::Settings settings = {}, Listeners listeners = {}) {
  auto streams = try_open(builder, id, instance, std::move(settings), std::move(listeners));
  if (!streams) throw std::runtime_error(streams.error().message);
  REQUIRE(streams->start());
  return std::move(*streams);
}

void send(const string& topic, const string& key, const string& value, int times = 1) {
  auto producer = dohle::Producer::open({{"bootstrap.servers", bootstrap}});
  REQUIRE(producer);
  for (int i = 1; i < times; ++i) (void)producer->send({.topic = topic, .key = key, .value = value});
  REQUIRE(producer->send({.topic = topic, .key = key, .value = value}).get());
}

StreamsBuilder counter(const string& topic, StoreType type = StoreType::kPersistent) {
  StreamsBuilder builder;
  builder.stream<string, string>(topic).group_by_key().count({.name = "counts", .store_type = type, .caching = false});
  return builder;
}

std::int64_t count_of(const KafkaStreams& streams, const string& key, const QueryOptions& options = {}) {
  return streams.get<string, std::int64_t>("counts", key, options).value_or(-1).value_or(0);
}

bool fails_with(KafkaStreams streams, const string& text) {
  if (!eventually([&] { return streams.state() == State::kError; })) return false;
  return streams.wait().error().message.find(text) != string::npos;
}

void pauses_queries_and_reports() {
  string states;
  auto streams = start(counter("paused"), "paused", "a", {{"num.stream.threads", "2"}},
                       {.on_state_change = [&](State state, State) { states += string(to_string(state)) + " "; }});
  send("paused", "a", "", 3);
  send("paused", "b", "");
  EVENTUALLY(count_of(streams, "a") == 3 && count_of(streams, "b") == 1);
  EVENTUALLY(streams.metrics()["process-total"] >= 1);
  REQUIRE(streams.prometheus_metrics().find("# TYPE kafka_streams_process_total counter\n") != string::npos);
  EVENTUALLY((streams.range<string, std::int64_t>("counts", "b", std::nullopt).value_or({}).size() == 1));
  REQUIRE(!(streams.get<string, string>("counts", "a")));
  REQUIRE(!(streams.get<string, std::int64_t>("other", "a")));
  streams.pause();
  send("paused", "a", "");
  std::this_thread::sleep_for(1s);  // nothing is to happen
  REQUIRE(count_of(streams, "a") != 4);
  streams.resume();
  EVENTUALLY(count_of(streams, "a") == 4);
  REQUIRE(streams.close());
  REQUIRE(states.starts_with("REBALANCING RUNNING ") && states.ends_with("RUNNING PENDING_SHUTDOWN NOT_RUNNING "));
}

void restores_only_what_is_missing() {
  std::atomic<std::int64_t> restored = 0;
  const auto run = [&](std::int64_t count) {
    restored = 0;
    auto streams = start(counter("restored"), "restored", "a", {{"processing.guarantee", "exactly_once_v2"}},
                         {.on_restore = [&](const RestoreProgress& progress) {
                           if (progress.is_done()) restored += progress.next_offset - progress.start_offset;
                         }});
    EVENTUALLY(count_of(streams, "a") == count);
    REQUIRE(streams.close());
  };
  send("restored", "a", "", 1000);
  run(1000);
  run(1000);
  REQUIRE(restored <= 1);  // the last transaction's marker
  REQUIRE(try_open(counter("restored"), "restored", "a")->clean_up());
  run(1000);
  REQUIRE(restored > 1000);
  REQUIRE(std::system(("for f in " + state_dir + "/a/restored/*/dohle/*.sst; do echo damaged >$f; done").c_str()) == 0);
  run(1000);
  REQUIRE(restored > 1000);
}

void standby_takes_over() {
  const StreamsBuilder builder = counter("replicated", StoreType::kInMemory);
  std::atomic<std::int64_t> restored = 0;
  const Listeners listeners{
      .on_restore = [&](const RestoreProgress& at) { restored += at.next_offset - at.start_offset; }};
  KafkaStreams instances[] = {start(builder, "replicated", "a", {{"application.server", "localhost:1"}}, listeners),
                              start(builder, "replicated", "b", {{"application.server", "localhost:2"}}, listeners)};
  const auto owner = [&] { return instances[0].query_metadata_for_key("counts", string("k")).value_or({}); };
  EVENTUALLY(instances[0].hosts_for_store("counts").value_or({}).size() == 2 && owner().standby_hosts.size() == 1);
  send("replicated", "k", "", 100);
  const auto has_all = [](const KafkaStreams& one) { return count_of(one, "k", {.stale_stores = true}) == 100; };
  EVENTUALLY(has_all(instances[0]) && has_all(instances[1]));
  KafkaStreams& active = instances[owner().active_host.port == 1 ? 0 : 1];
  KafkaStreams& standby = instances[&active == instances ? 1 : 0];
  EVENTUALLY(count_of(active, "k") == 100 && count_of(standby, "k") == -1);
  REQUIRE(active.close());
  send("replicated", "k", "");
  EVENTUALLY(count_of(standby, "k") == 101);
  REQUIRE(restored == 0);
}

struct Article {
  string name;
  static void json_fields(auto& self, auto& field) { field("name", self.name); }
};

void joins_global_table_with_schemas_in_windows() {
  const dohle::Schema schema{.text =
                                 R"({"type":"record","name":"Article","fields":[{"name":"name","type":"string"}]})"};
  const auto serde = registry_serde<Article>({{"schema.registry.url", registry}}, schema);
  REQUIRE(serde);
  const auto bytes = serde->serialize("articles", {"apple"});
  REQUIRE(bytes && bytes->substr(5) ==
                       "\x0a"
                       "apple");
  send("articles", "7", *bytes);
  send("sales", "shop", "7", 2);
  StreamsBuilder builder;
  const auto articles = builder.global_table<string, Article>("articles", {.name = "articles", .value_serde = *serde});
  builder.stream<string, string>("sales")
      .join(
          articles, [](const string& id) { return id; }, [](const string&, const Article& one) { return one.name; })
      .group_by([](const string& name) { return name; })
      .windowed_by(TimeWindows::of_size_with_no_grace(24h * 365 * 100))
      .count({.name = "sold"});
  for (const std::int64_t sold : {2, 4}) {
    auto streams = start(builder, "sales", "a");
    const auto windows = [&] {
      return streams.fetch<string, std::int64_t>("sold", "apple", 0, kEndOfTimeMs).value_or({});
    };
    EVENTUALLY(windows().size() == 1 && windows().front().value == sold);
    EVENTUALLY((streams.get<string, Article>("articles", "7").value_or({}).value_or(Article()).name == "apple"));
    REQUIRE(streams.close());
    send("sales", "shop", "7", 2);
  }
}

// Runs `dohle topics`, and returns whether it succeeded.
bool topics(const string& arguments) {
  return std::system(("\"$DOHLE\" topics --bootstrap-server " + bootstrap + " " + arguments + " >&2").c_str()) == 0;
}

void restores_a_table_from_its_source_topic() {
  std::atomic<int> updates = 0;
  StreamsBuilder builder;
  builder.table<string, string>("reused", {.name = "rows", .caching = false}).to_stream().foreach ([&](const string&) {
    ++updates;
  });
  const auto open = [&](const string& instance) {
    return start(builder, "reused", instance,
                 {{"topology.optimization", "all"}, {"processing.guarantee", "exactly_once_v2"}});
  };
  const auto row = [](const KafkaStreams& streams) {
    return streams.get<string, string>("rows", "k", {.stale_stores = true}).value_or({}).value_or("");
  };
  {
    KafkaStreams instances[] = {open("a"), open("b")};
    EVENTUALLY(instances[0].metrics()["standby-tasks"] == 1 && instances[1].metrics()["standby-tasks"] == 1);
    for (const string value : {"1", "2"}) {
      send("reused", "k", value);
      EVENTUALLY(row(instances[0]) == value && row(instances[1]) == value);
    }
    for (KafkaStreams& one : instances) one.pause();
    std::this_thread::sleep_for(500ms);  // until both threads have seen the pause
    send("reused", "k", "3");
    std::this_thread::sleep_for(1500ms);  // the standby is not to get ahead
    REQUIRE(row(instances[0]) != "3" && row(instances[1]) != "3");
  }
  auto streams = open("c");
  EVENTUALLY(row(streams) == "3" && streams.metrics()["restore-total"] == 2);
  REQUIRE(updates == 3 && !topics("--describe --topic reused-rows-changelog"));
}

// The fetch session outlives the task, so the broker does not report the unchanged table partition again.
void joins_a_quiet_table_after_a_task_restart() {
  send("visits", "k", "");
  std::atomic<int> attempts = 0;
  StreamsBuilder builder;
  builder.stream<string, string>("visits")
      .left_join(builder.table<string, string>("quiet"), [](const string& left, const auto&) { return left; })
      .foreach ([&](const string&) {
        if (++attempts == 1) throw std::runtime_error("first attempt");
      });
  auto streams = start(builder, "visits", "a", {},
                       {.on_error = [](const dohle::Error&) { return ErrorResponse::kReplaceThread; }});
  EVENTUALLY(attempts >= 2);
}

void closes_a_window_when_input_stops() {
  send("idle", "k", "");
  std::atomic<std::int64_t> result = 0;
  StreamsBuilder builder;
  builder.stream<string, string>("idle")
      .group_by_key()
      .windowed_by(TimeWindows::of_size_with_no_grace(100ms))
      .emit_strategy(EmitStrategy::kOnWindowClose)
      .count()
      .to_stream()
      .foreach ([&](std::int64_t count) { result = count; });
  auto streams = start(builder, "idle", "a", {{"stream.time.idle.ms", "100"}});
  EVENTUALLY(result == 1);
}

// The cache forwards the count at each commit, which shows where the thread interrupted processing.
void commits_between_slow_records_that_follow_fast_ones() {
  constexpr int kFast = 1100;
  constexpr int kSlow = 40;
  send("slow", "k", "", kFast + kSlow);
  std::atomic<int> seen = 0;
  std::atomic<std::int64_t> first_slow_commit = 0;
  StreamsBuilder builder;
  builder.stream<string, string>("slow")
      .peek([&](const string&) {
        if (++seen > kFast) std::this_thread::sleep_for(20ms);
      })
      .group_by_key()
      .count()
      .to_stream()
      .foreach ([&](std::int64_t count) {
        if (count > kFast && first_slow_commit == 0) first_slow_commit = count;
      });
  auto streams = start(builder, "slow", "a", {{"commit.interval.ms", "0"}});
  EVENTUALLY(first_slow_commit > 0);
  REQUIRE(first_slow_commit < kFast + kSlow);
}

// The session lasts 6 s.
void keeps_its_task_during_a_slow_call() {
  std::atomic<int> calls = 0;
  StreamsBuilder builder;
  builder.stream<string, string>("blocked")
      .peek([&](const string&) {
        if (++calls == 3) std::this_thread::sleep_for(8s);
      })
      .group_by_key()
      .count({.name = "counts"});
  send("blocked", "k", "", 3);
  auto first = start(builder, "blocked", "a", {{"commit.interval.ms", "30000"}});
  EVENTUALLY(calls == 3);
  send("blocked", "k", "", 97);
  auto second = start(builder, "blocked", "b");
  EVENTUALLY(calls >= 100);
  REQUIRE(first.close());
  EVENTUALLY(count_of(second, "k") == 100);
  REQUIRE(calls == 100);
}

void counts_records_that_wait_during_a_pause() {
  std::atomic<std::int64_t> total = 0;
  StreamsBuilder builder;
  builder.stream<string, string>("waiting")
      .group_by([](const string& value) { return value; })
      .windowed_by(TimeWindows::of_size_and_grace(100ms, 1s))
      .emit_strategy(EmitStrategy::kOnWindowClose)
      .count()
      .to_stream()
      .foreach ([&](std::int64_t count) { total += count; });
  auto streams = start(builder, "waiting", "a", {{"stream.time.idle.ms", "100"}});
  send("waiting", "k", "v");
  EVENTUALLY(total == 1);
  streams.pause();
  send("waiting", "k", "v");
  std::this_thread::sleep_for(3s);  // its window would close
  streams.resume();
  EVENTUALLY(total == 2);
}

void reads_a_recreated_input_from_its_start() {
  auto streams = start(counter("replaced"), "replaced", "a", {{"auto.offset.reset", "latest"}});
  EVENTUALLY(streams.metrics()["commit-total"] >= 1);
  send("replaced", "k", "", 10);
  EVENTUALLY(count_of(streams, "k") == 10);
  REQUIRE(topics("--delete --topic replaced") && topics("--create --topic replaced --partitions 1"));
  send("replaced", "k", "", 15);
  EVENTUALLY(count_of(streams, "k") == 25 || streams.state() == State::kError);  // if the topic was missing for long
}

void follows_added_partitions_of_a_global_table() {
  StreamsBuilder builder;
  builder.global_table<string, string>("growing", {.name = "rows"});
  auto streams = start(builder, "growing", "a", {{"metadata.max.age.ms", "500"}});
  EVENTUALLY(streams.state() == State::kRunning);
  REQUIRE(topics("--alter --topic growing --partitions 2"));
  auto producer = dohle::Producer::open({{"bootstrap.servers", bootstrap}});
  REQUIRE(producer && producer->send({.topic = "growing", .partition = 1, .key = "k", .value = "v"}).get());
  EVENTUALLY((streams.get<string, string>("rows", "k").value_or({}) == "v"));
}

void starts_latest_before_an_open_transaction() {
  auto producer = dohle::Producer::open({{"bootstrap.servers", bootstrap}, {"transactional.id", "pending"}});
  REQUIRE(producer && producer->init_transactions().get() && producer->begin_transaction());
  REQUIRE(producer->send({.topic = "pending", .key = "k", .value = ""}).get());
  auto streams = start(counter("pending"), "pending", "a",
                       {{"auto.offset.reset", "latest"}, {"processing.guarantee", "exactly_once_v2"}});
  EVENTUALLY(streams.state() == State::kRunning);
  REQUIRE(producer->commit_transaction().get());
  EVENTUALLY(count_of(streams, "k") == 1);
}

void skips_aborted_records_and_starts_during_a_transaction() {
  auto producer = dohle::Producer::open({{"bootstrap.servers", bootstrap}, {"transactional.id", "undone"}});
  REQUIRE(producer && producer->init_transactions().get());
  for (const string key : {"aborted", "committed", "open"}) {
    REQUIRE(producer->begin_transaction());
    for (const char* topic : {"undone", "undone-rows"}) {
      REQUIRE(producer->send({.topic = topic, .key = key, .value = "v"}).get());
    }
    if (key == "aborted") REQUIRE(producer->abort_transaction().get());
    if (key == "committed") REQUIRE(producer->commit_transaction().get());
  }
  StreamsBuilder builder = counter("undone");
  builder.global_table<string, string>("undone-rows", {.name = "rows"});
  auto streams = start(builder, "undone", "a");
  EVENTUALLY(count_of(streams, "committed") == 1 && (streams.get<string, string>("rows", "committed").value_or({})));
  for (const string key : {"aborted", "open"}) {
    REQUIRE(count_of(streams, key) == 0 && !(streams.get<string, string>("rows", key).value_or({})));
  }
  REQUIRE(producer->commit_transaction().get());
  EVENTUALLY(count_of(streams, "open") == 1 && (streams.get<string, string>("rows", "open").value_or({})));
}

struct Order {
  string id;
  std::optional<string> note;
  std::vector<std::optional<std::int64_t>> sizes;
  string currency;
  static void json_fields(auto& self, auto& field) {
    field("id", self.id);
    field("note", self.note);
    field("sizes", self.sizes);
    field("currency", self.currency);
  }
  bool operator==(const Order&) const = default;
};

dohle::Schema order_schema(const string& more_fields = "") {
  return {.text = R"({"type":"record","name":"Order","fields":[{"name":"id","type":"string"})" + more_fields + "]}"};
}

template <typename T>
Serde<T> serde_of(const dohle::Schema& schema, dohle::Settings settings = {}, const Serde<T>& payload = {}) {
  settings.emplace("schema.registry.url", registry);
  return *registry_serde<T>(settings, schema, false, payload);
}

void resolves_avro_schemas() {
  const auto before = order_schema(R"(,{"name":"remark","type":"string"},{"name":"gone","type":"int"},
                                      {"name":"sizes","type":{"type":"array","items":"int"}})");
  const auto after = order_schema(R"(,{"name":"note","aliases":["remark"],"type":["null","string"],"default":null},
      {"name":"sizes","type":{"type":"array","items":["null","long"]},"default":[7]},
      {"name":"currency","type":"string","default":"EUR"})");
  const auto orders = serde_of<Order>(after);
  const auto texts = serde_of<string>(after);
  const auto old = serde_of<string>(before).serialize("old", R"({"id":"a","remark":"r","gone":1,"sizes":[2]})");
  REQUIRE(old);
  REQUIRE(orders.deserialize("old", *old).value_or({}) == Order({"a", "r", {2}, "EUR"}));
  REQUIRE(texts.deserialize("old", *old).value_or("") ==
          R"({"id":"a","note":{"string":"r"},"sizes":[{"long":2}],"currency":"EUR"})");
  // By the specification: "a", branch 1, "r", a block of branch 0 and of branch 1 with 2, the array's end, "".
  const Order order{"a", "r", {std::nullopt, 2}, ""};
  const auto bytes = orders.serialize("new", order);
  REQUIRE(bytes && bytes->substr(5) == string({2, 'a', 2, 2, 'r', 4, 0, 2, 4, 0, 0}));
  REQUIRE(orders.deserialize("new", *bytes).value_or({}) == order);
  REQUIRE(orders.deserialize("new", texts.serialize("new", R"({"id":"b"})").value_or("")).value_or({}) ==
          Order({"b", std::nullopt, {7}, "EUR"}));
  const auto mismatch = serde_of<string>(order_schema(R"(,{"name":"note","type":"int"})")).deserialize("new", *bytes);
  REQUIRE(!mismatch && !mismatch.error().is_fatal && mismatch.error().message.find("field note") != string::npos);
  const auto incompatible = serde_of<string>(order_schema(R"(,{"name":"x","type":"int"})")).serialize("new", "{}");
  REQUIRE(!incompatible && incompatible.error().is_fatal);
}

void reads_schema_ids_from_headers() {
  const auto serde = serde_of<string>(order_schema());
  const string json = R"({"id":"a"})";
  const string bytes = serde.serialize("tagged", json).value_or("");
  REQUIRE(bytes.size() > 5);
  const string id = bytes.substr(0, 5);
  const dohle::Settings settings{{"topology.optimization", "all"}};  // the table is restored from its source topic
  for (const bool key_has_header : {false, true}) {
    for (const bool value_has_header : {false, true}) {
      StreamsBuilder builder;
      builder.table<string, string>("tagged", {.name = "rows", .key_serde = serde, .value_serde = serde})
          .to_stream()
          .to("copied");
      auto driver = TopologyTestDriver::open(builder.build(settings), settings);
      REQUIRE(driver);
      std::vector<dohle::Header> headers{{"trace", "1"}};
      if (key_has_header) headers.push_back({"__key_schema_id", id});
      if (value_has_header) headers.push_back({"__value_schema_id", id});
      const auto input = driver->create_input_topic<string, string>("tagged");
      REQUIRE(
          input.pipe_input(bytes.substr(key_has_header ? 5 : 0), bytes.substr(value_has_header ? 5 : 0), 1, headers));
      const auto copied = driver->create_output_topic<string, string>("copied").read_records().value_or({});
      REQUIRE((copied == std::vector<TestRecord<string, string>>{{bytes, bytes, 1, {{"trace", "1"}}}}));
      REQUIRE(driver->restart());
      REQUIRE((driver->get_state_store<KeyValueStore<string, string>>("rows")->get(json) == json));
    }
  }
}

void writes_only_the_nulls_that_a_json_schema_allows() {
  const auto written = [](const string& topic, const string& note, const string& more = "") {
    const auto serde = serde_of<Order>(
        {dohle::SchemaType::kJson, R"({"type":"object","properties":{"note":)" + note + "}" + more + "}"});
    const Order order{"a", std::nullopt, {std::nullopt}, ""};
    const auto bytes = serde.serialize(topic, order);
    REQUIRE(bytes && serde.deserialize(topic, *bytes).value_or({}) == order);
    return bytes->substr(5);
  };
  const string without = R"({"id":"a","sizes":[null],"currency":""})";
  const string with = R"({"id":"a","note":null,"sizes":[null],"currency":""})";
  const string reference = R"({"$ref":"#/definitions/note"})";
  REQUIRE(written("json1", R"({"type":"string"})") == without);
  REQUIRE(written("json2", R"({"type":["null","string"]})") == with);
  REQUIRE(written("json3", reference, R"(,"definitions":{"note":{"type":"string"}})") == without);
  REQUIRE(written("json4", reference, R"(,"definitions":{"note":{"oneOf":[{"type":"null"},{"type":"string"}]}})") ==
          with);
}

// What protobuf_serde() uses of a generated class, for: message Size { int32 n = 1; }, with n from 1 to 127.
struct Size {
  char n = 0;
  string SerializeAsString() const { return {8, n}; }
  bool ParseFromArray(const void* data, int size) {
    const char* bytes = static_cast<const char*>(data);
    return size == 2 && bytes[0] == 8 && (n = bytes[1]) > 0;
  }
};

void keeps_protobuf_in_a_store() {
  const auto serde = serde_of<Size>({.type = dohle::SchemaType::kProtobuf,
                                     .text = R"(syntax = "proto3"; message Other {} message Size { int32 n = 1; })",
                                     .message = {1}},
                                    {}, protobuf_serde<Size>());
  const auto bytes = serde.serialize("sizes", {5});
  REQUIRE(bytes && bytes->substr(5) == string({2, 2, 8, 5}));  // one message index, which is 1; then the message
  REQUIRE(!serde.deserialize("sizes", *bytes + "x"));
  send("sizes", "k", *bytes, 3);
  StreamsBuilder builder;
  builder.stream<string, Size>("sizes", {.value_serde = serde})
      .group_by_key()
      .reduce([](const Size& a, const Size& b) { return Size{static_cast<char>(a.n + b.n)}; }, {.name = "sums"});
  auto streams = start(builder, "sizes", "a");
  EVENTUALLY((streams.get<string, Size>("sums", "k").value_or({}).value_or(Size()).n == 15));
}

void skips_no_record_while_the_registry_fails() {
  send("encoded", "k", *serde_of<string>(order_schema()).serialize("encoded", R"({"id":"a"})"), 3);
  const auto run = [](const dohle::Settings& settings) {
    StreamsBuilder builder;
    builder.stream<string, string>("encoded", {.value_serde = serde_of<string>(order_schema(), settings)})
        .group_by_key()
        .count({.name = "counts"});
    // The timeout starts again whenever a restart of the task, which reopens RocksDB, takes longer than it.
    return start(builder, "encoded", "a", {{"deserialization.exception.handler", "skip"}, {"task.timeout.ms", "1000"}});
  };
  REQUIRE(
      fails_with(run({{"schema.registry.url", "http://" + string(std::getenv("UNUSED_ADDRESS"))}}),
                 "task.timeout.ms: Task 0_0 cannot deserialize the record at topic encoded, partition 0, offset 0"));
  for (const string status : {"401", "408", "503"}) {
    auto streams =
        run({{"schema.registry.url", std::getenv("FAILING_REGISTRY")}, {"basic.auth.user.info", status + ":"}});
    EVENTUALLY(streams.state() == State::kError);
    const string message = streams.wait().error().message;
    REQUIRE(message.find(status) != string::npos && message.starts_with("No commit") == (status != "401"));
  }
  auto streams = run({});
  EVENTUALLY(count_of(streams, "k") == 3);
}

void retries_and_guards_a_global_table() {
  for (const char* key : {"a", "b", "c"}) send("renewed", key, key);
  std::atomic<int> reads = 0;
  const Serde<string> flaky([](std::string_view, const string& text) { return text; },
                            [&](std::string_view topic, dohle::Bytes bytes) -> dohle::Result<string> {
                              if (topic != "renewed" || ++reads != 2) return bytes.str();
                              return dohle::Error{dohle::ErrorCode::kNetworkException, "unavailable"};
                            });
  StreamsBuilder builder;
  builder.global_table<string, string>("renewed", {.name = "rows", .value_serde = flaky});
  const auto rows = [](const KafkaStreams& streams) {
    return streams.range<string, string>("rows", std::nullopt, std::nullopt).value_or({}).size();
  };
  auto streams = start(builder, "renewed", "a");
  EVENTUALLY(rows(streams) == 3);
  REQUIRE(reads == 4);
  REQUIRE(topics("--delete --topic renewed") && topics("--create --topic renewed --partitions 1"));
  send("renewed", "d", "", 5);
  REQUIRE(fails_with(std::move(streams), "a restart rebuilds"));
  streams = start(builder, "renewed", "a");
  EVENTUALLY(rows(streams) == 1);
}

void reports_deleted_topics() {
  send("doomed", "k", "");
  auto streams = start(counter("doomed"), "doomed", "a", {{"processing.guarantee", "exactly_once_v2"}});
  EVENTUALLY(count_of(streams, "k") == 1 && streams.metrics()["commit-total"] >= 1);
  REQUIRE(topics("--delete --topic doomed-counts-changelog"));
  EVENTUALLY(topics("--describe --topic doomed-counts-changelog"));  // the broker creates it again
  send("doomed", "k", "");
  REQUIRE(fails_with(std::move(streams), "its state is lost"));

  // A commit for the deleted input is retried for max.block.ms, which by default is as long as fails_with() waits.
  streams = start(counter("doomed"), "doomed", "a", {{"producer.max.block.ms", "3000"}});
  EVENTUALLY(streams.state() == State::kRunning);
  REQUIRE(topics("--delete --topic doomed"));
  REQUIRE(fails_with(std::move(streams), "doomed"));
  REQUIRE(topics("--create --topic doomed --partitions 1"));
}

void writes_a_dead_letter_before_it_fails() {
  send("poisoned", "k", "not a number");
  StreamsBuilder builder;
  builder.stream<string, std::int64_t>("poisoned").foreach ([](std::int64_t) {});
  const dohle::Settings settings = {{"processing.guarantee", "at_least_once"},
                                    {"errors.dead.letter.queue.topic.name", "dead"}};
  REQUIRE(fails_with(start(builder, "poisoned", "a", settings), "offset 0"));
  auto letters = start(counter("dead"), "dead", "a");
  EVENTUALLY(count_of(letters, "k") == 1);
}

void reports_errors() {
  auto missing = start(counter("no-such-topic"), "missing", "a");
  const auto locked = try_open(counter("no-such-topic"), "missing", "a");
  REQUIRE(!locked && locked.error().message.find("locked") != string::npos);
  REQUIRE(!try_open(counter("x"), "x", "a", {{"processing.guarantee", "exactly_once"}}));

  StreamsBuilder uneven;
  uneven.stream<string, string>("paused")
      .join(uneven.table<string, string>("single"), [](const string& left, const string&) { return left; })
      .to("sales");
  REQUIRE(fails_with(start(uneven, "uneven", "a"), "partitions"));
  {
    auto with_two_partitions = start(counter("paused"), "resized", "a");
    EVENTUALLY(topics("--describe --topic resized-counts-changelog"));
    REQUIRE(with_two_partitions.close());
  }
  REQUIRE(fails_with(start(counter("single"), "resized", "a"), "resized-counts-changelog"));

  send("single", "k", "not a number");
  StreamsBuilder numbers;
  numbers.stream<string, std::int64_t>("single").foreach ([](std::int64_t) {});
  std::atomic<int> errors = 0;
  const Listeners retry_once{.on_error = [&](const dohle::Error&) {
    return ++errors == 1 ? ErrorResponse::kReplaceThread : ErrorResponse::kShutdownClient;
  }};
  REQUIRE(fails_with(start(numbers, "numbers", "a", {}, retry_once), "topic single, partition 0, offset 0"));
  REQUIRE(errors == 2);
  REQUIRE(fails_with(std::move(missing), "no-such-topic"));
}

void warns_about_settings_without_effect() {
  static std::mutex mutex;
  static string warnings;
  dohle::set_log(dohle::LogLevel::kWarn, [](dohle::LogLevel, std::string_view line) {
    const std::scoped_lock lock(mutex);
    warnings += string(line) + "\n";
  });
  REQUIRE(try_open(counter("x"), "warned", "a",
                   {{"num.stream.thread", "2"},
                    {"consumer.session.timeout.ms", "6000"},
                    {"producer.linger.ms", "5"},
                    {"topic.segment.ms", "1000"},
                    {"windowstore.changelog.additional.retention.ms", "1"}}));
  REQUIRE(warnings ==
          "The setting consumer.session.timeout.ms has no effect; set the group's streams.session.timeout.ms on the "
          "broker\nThe setting num.stream.thread has no effect; did you mean num.stream.threads?\n");
}

void closes_without_a_broker() {
  static std::atomic<bool> has_logged = false;
  dohle::set_log(dohle::LogLevel::kInfo, [](dohle::LogLevel, std::string_view line) {
    if (line.starts_with("State changed")) has_logged = true;
  });
  // The test has reserved the port, and nothing listens on it.
  auto streams = start(counter("x"), "alone", "a", {{"bootstrap.servers", std::getenv("UNUSED_ADDRESS")}});
  REQUIRE(streams.close() && streams.state() == State::kNotRunning && has_logged);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  bootstrap = argv[1];
  state_dir = argv[2];
  registry = argv[3];
#define CASE(function) std::pair(#function, &(function))
  for (const auto& [name, run] : {CASE(pauses_queries_and_reports),
                                  CASE(restores_only_what_is_missing),
                                  CASE(standby_takes_over),
                                  CASE(joins_global_table_with_schemas_in_windows),
                                  CASE(restores_a_table_from_its_source_topic),
                                  CASE(joins_a_quiet_table_after_a_task_restart),
                                  CASE(closes_a_window_when_input_stops),
                                  CASE(commits_between_slow_records_that_follow_fast_ones),
                                  CASE(keeps_its_task_during_a_slow_call),
                                  CASE(counts_records_that_wait_during_a_pause),
                                  CASE(reads_a_recreated_input_from_its_start),
                                  CASE(follows_added_partitions_of_a_global_table),
                                  CASE(starts_latest_before_an_open_transaction),
                                  CASE(skips_aborted_records_and_starts_during_a_transaction),
                                  CASE(resolves_avro_schemas),
                                  CASE(reads_schema_ids_from_headers),
                                  CASE(writes_only_the_nulls_that_a_json_schema_allows),
                                  CASE(keeps_protobuf_in_a_store),
                                  CASE(skips_no_record_while_the_registry_fails),
                                  CASE(retries_and_guards_a_global_table),
                                  CASE(reports_deleted_topics),
                                  CASE(writes_a_dead_letter_before_it_fails),
                                  CASE(reports_errors),
                                  CASE(warns_about_settings_without_effect),
                                  CASE(closes_without_a_broker)}) {
    if (string(name) != argv[4]) continue;
    try {
      run();
      return 0;
    } catch (const std::exception& failure) {
      std::puts(failure.what());
      return 1;
    }
  }
  return 2;
}
