// What the comparison with Java does not cover: types, nulls, serdes, errors, and the options that Java lacks.
#include <map>
#include <optional>
#include <ranges>
#include <stdexcept>
#include <string>
#include <vector>

#include <dohle/streams/builder.h>
#include <dohle/streams/json.h>
#include <dohle/streams/test_driver.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::v1::streams {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Text = std::string;

class Dsl : public ::testing::Test {
 protected:
  void start(const Settings& settings = {}) {
    auto opened = TopologyTestDriver::open(builder_.build(), settings);
    ASSERT_TRUE(opened) << opened.error().message;
    driver_.emplace(std::move(*opened));
  }
  Result<> pipe(const std::optional<Text>& key, const std::optional<Text>& value, std::int64_t time_ms = 0,
                const Text& topic = "in") {
    return driver_->create_input_topic<Text, Text>(topic).pipe_input(key, value, time_ms);
  }
  std::vector<TestRecord<Text, Text>> records(const Text& topic) {
    return *driver_->create_output_topic<Text, Text>(topic).read_records();
  }
  std::vector<Text> output(const Text& topic = "out") {
    std::vector<Text> lines;
    for (const auto& record : records(topic))
      lines.push_back(record.key.value_or("null") + "=" + record.value.value_or("null"));
    return lines;
  }
  static void write_windows(const KTable<Windowed<Text>, std::int64_t>& counts) {
    counts.to_stream()
        .map([](const Windowed<Text>& key, std::int64_t count) {
          return std::pair(key.key + "@" + std::to_string(key.window.start_ms), std::to_string(count));
        })
        .to("out");
  }
  Text mistake() {
    const Result<> valid = builder_.build().validate();
    return valid ? "valid" : valid.error().message;
  }

  StreamsBuilder builder_;
  KStream<Text, Text> input_ = builder_.stream<Text, Text>("in");
  std::optional<TopologyTestDriver> driver_;
};

constexpr TimeWindows kTenMs = {Duration(10), Duration(10)};

TEST_F(Dsl, CountsWordsThatAreViewsOfTheLine) {
  input_
      .flat_map_values([](const Text& line) {
        std::vector<std::string_view> words;
        for (const auto word : std::views::split(line, ' ')) words.emplace_back(word.begin(), word.end());
        return words;
      })
      .group_by([](const auto& /*key*/, std::string_view word) { return Text(word); }, {.name = "words"})
      .count({.name = "counts"})
      .to_stream()
      .to("out");
  start();
  driver_->set_auto_commit(false);
  ASSERT_TRUE(pipe(std::nullopt, "to be or not to be"));
  const auto counts = driver_->create_output_topic<Text, std::int64_t>("out");
  EXPECT_THAT(*counts.read_records(), IsEmpty());
  ASSERT_TRUE(driver_->restart());
  EXPECT_EQ(counts.read_records()->size(), 4);
  ASSERT_TRUE(pipe(std::nullopt, "be"));
  EXPECT_EQ((driver_->get_state_store<KeyValueStore<Text, std::int64_t>>("counts")->get("be")), 3);
  EXPECT_FALSE((driver_->get_state_store<KeyValueStore<Text, Text>>("counts")));
}

TEST_F(Dsl, PassesNullOnlyToNullableParameters) {
  input_.map_values([](const Text& key, const Text& value) { return "<" + key + ">" + value; }).to("mapped");
  input_.filter([](const Text& /*value*/) { return true; }).to("filtered");
  input_.map_values([](Nullable<Text> value) { return value ? "some" : "none"; }).to("out");
  start();
  ASSERT_TRUE(pipe("k", std::nullopt));
  ASSERT_TRUE(pipe(std::nullopt, "v"));
  EXPECT_THAT(output("mapped"), ElementsAre("k=null", "null=<>v"));
  EXPECT_THAT(output("filtered"), ElementsAre("null=v"));
  EXPECT_THAT(output(), ElementsAre("k=none", "null=some"));
  EXPECT_EQ(driver_->dropped_records(), 1);
}

struct AccountId {
  explicit AccountId(Text id) : text(std::move(id)) {}
  Text text;
};

TEST_F(Dsl, DropsANullKeyThatAFunctionCannotTake) {
  const Serde<AccountId> serde([](std::string_view /*topic*/, const AccountId& id) { return id.text; },
                               [](std::string_view /*topic*/, Bytes bytes) { return AccountId(bytes.str()); });
  const auto accounts = builder_.stream<AccountId, Text>("accounts", {.key_serde = serde});
  const auto joiner = [](const AccountId& id, const Text& value, Nullable<Text> /*other*/) { return id.text + value; };
  accounts.map_values([](const AccountId& id, const Text& value) { return id.text + value; }).to("mapped");
  accounts.map_values([](const AccountId& id, Nullable<Text> value) { return id.text + value.value_or("-"); })
      .to("nullable");
  accounts.left_join(builder_.table<AccountId, Text>("table", {.key_serde = serde}), joiner).to("looked-up");
  accounts
      .left_join(builder_.stream<AccountId, Text>("other", {.key_serde = serde}), joiner,
                 JoinWindows::of_time_difference_with_no_grace(Duration(10)))
      .to("joined");
  start();
  ASSERT_TRUE(pipe(std::nullopt, "v", 0, "accounts"));
  EXPECT_EQ(driver_->dropped_records(), 4);
  ASSERT_TRUE(pipe(std::nullopt, std::nullopt, 0, "accounts"));
  ASSERT_TRUE(pipe("k", "v", 0, "accounts"));
  EXPECT_THAT(output("mapped"), ElementsAre("null=null", "k=kv"));
  EXPECT_THAT(output("nullable"), ElementsAre("k=kv"));
  EXPECT_THAT(output("looked-up"), ElementsAre("k=kv"));
  EXPECT_THAT(output("joined"), IsEmpty());
}

template <typename F>
concept FitsMapValues = requires(KStream<Text, Text> stream, F function) { stream.map_values(function); };
template <typename F>
concept FitsLeftJoin =
    requires(KStream<Text, Text> stream, KTable<Text, int> table, F f) { stream.left_join(table, f); };
static_assert(FitsMapValues<int (*)(const Text&)> && !FitsMapValues<int (*)(int)>);
static_assert(FitsLeftJoin<int (*)(const Text&, Nullable<int>)> && !FitsLeftJoin<int (*)(const Text&, int)>);

TEST_F(Dsl, FailureNamesTheRecord) {
  input_.peek([](const Text& value) { (void)std::stoi(value); }, Named("parse")).to("out");
  start();
  ASSERT_TRUE(pipe("k", "1"));
  const Result<> failed = pipe("k", "x");
  ASSERT_FALSE(failed);
  EXPECT_THAT(failed.error().message, HasSubstr("topic in, partition 0, offset 1 in parse: stoi"));
  EXPECT_FALSE(pipe("k", "2"));
  EXPECT_THAT(output(), ElementsAre("k=1"));
}

TEST_F(Dsl, SkipsBadRecordsToTheDeadLetterTopic) {
  builder_.stream<Text, std::int32_t>("numbers")
      .map_values([](std::int32_t number) { return number == 0 ? throw std::range_error("zero") : "ok"; })
      .to("out");
  start({{"deserialization.exception.handler", " Skip "},
         {"processing.exception.handler", "org.apache.kafka.streams.errors.LogAndContinueProcessingExceptionHandler"},
         {"errors.dead.letter.queue.topic.name", "dead"}});
  for (const Text& value : {Text("abc"), Text(4, '\0'), Text("abcd")}) ASSERT_TRUE(pipe("k", value, 5, "numbers"));
  ASSERT_TRUE(pipe("k", "abcd", -1, "numbers"));
  EXPECT_THAT(output(), ElementsAre("k=ok"));
  const auto dead = records("dead");
  ASSERT_EQ(dead.size(), 3);
  EXPECT_EQ(dead[0].value, "abc");
  const std::map<Text, std::optional<Text>> headers(dead[1].headers.begin(), dead[1].headers.end());
  EXPECT_EQ(headers.at("__streams.errors.message"), "zero");
  EXPECT_EQ(headers.at("__streams.errors.topic"), "numbers");
  EXPECT_EQ(headers.at("__streams.errors.partition"), "0");
  EXPECT_EQ(headers.at("__streams.errors.offset"), "1");
}

TEST_F(Dsl, FailureBehindACacheNamesTheRecord) {
  input_.group_by_key().count().to_stream().foreach ([](std::int64_t) { throw std::runtime_error("no"); });
  start();
  driver_->set_auto_commit(false);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(pipe("k", "v"));
  EXPECT_THAT(driver_->commit().error().message, HasSubstr("topic in, partition 0, offset 2"));
}

TEST_F(Dsl, ReportsLateRecords) {
  std::vector<std::int64_t> late;
  write_windows(input_.group_by_key()
                    .windowed_by(kTenMs.advance_by(Duration(5)))
                    .on_late([&late](const Record<Text, Text>& record) { late.push_back(record.timestamp_ms); })
                    .send_late_to("late")
                    .count());
  start();
  for (const int time_ms : {20, 17, 14}) ASSERT_TRUE(pipe("k", std::to_string(time_ms), time_ms));
  EXPECT_THAT(output(), ElementsAre("k@15=1", "k@20=1", "k@15=2"));
  EXPECT_THAT(late, ElementsAre(14));
  EXPECT_THAT(output("late"), ElementsAre("k=14"));
}

TEST_F(Dsl, EmitsFinalResultsOnceAcrossTimeJumpsAndRestarts) {
  write_windows(input_.group_by_key().windowed_by(kTenMs).emit_strategy(EmitStrategy::kOnWindowClose).count());
  start();
  ASSERT_TRUE(pipe("k", "v", 1));
  ASSERT_TRUE(pipe("k", "v", 1'000'000));
  ASSERT_TRUE(driver_->restart());
  ASSERT_TRUE(pipe("k", "v", 1'000'001));
  ASSERT_TRUE(driver_->restart());
  ASSERT_TRUE(pipe("k", "v", 1'000'000'000'000));
  EXPECT_THAT(output(), ElementsAre("k@0=1", "k@1000000=2"));
}

TEST_F(Dsl, ClosesWindowsWhenInputStops) {
  const auto windows = input_.group_by_key().windowed_by(TimeWindows::of_size_with_no_grace(Duration(5000)));
  write_windows(windows.count().suppress(Suppressed::until_window_closes()));
  write_windows(windows.emit_strategy(EmitStrategy::kOnWindowClose).count());
  input_
      .left_join(
          builder_.stream<Text, Text>("other"), [](const Text& left, Nullable<Text>) { return left; },
          JoinWindows::of_time_difference_with_no_grace(Duration(4500)))
      .to("joined");
  start({{"stream.time.idle.ms", "2000"}});
  driver_->set_auto_commit(false);
  ASSERT_TRUE(pipe("k", "v", 100));
  ASSERT_TRUE(driver_->advance_wall_clock_time(Duration(4000)));
  EXPECT_THAT(output(), IsEmpty());
  EXPECT_THAT(output("joined"), IsEmpty());
  ASSERT_TRUE(driver_->advance_wall_clock_time(Duration(1000)));
  EXPECT_THAT(output(), ElementsAre("k@0=1", "k@0=1"));
  EXPECT_THAT(output("joined"), ElementsAre("k=v"));
  ASSERT_TRUE(pipe("k", "late", 200));
  ASSERT_TRUE(driver_->advance_wall_clock_time(Duration(60'000)));
  EXPECT_THAT(output(), IsEmpty());
}

TEST_F(Dsl, IdleTimeDoesNotOvertakeRecordsInABuffer) {
  const auto joined = input_.left_join(
      builder_.stream<Text, Text>("other"), [](const Text& left, Nullable<Text>) { return left; },
      JoinWindows::of_time_difference_with_no_grace(Duration(5000)));
  write_windows(joined.group_by_key().windowed_by(kTenMs).count().suppress(Suppressed::until_window_closes()));
  start({{"stream.time.idle.ms", "100"}});
  ASSERT_TRUE(pipe("k", "v", 100));
  for (int second = 0; second < 10; ++second) ASSERT_TRUE(driver_->advance_wall_clock_time(Duration(1000)));
  EXPECT_THAT(output(), ElementsAre("k@100=1"));
}

TEST_F(Dsl, AClosedWindowStaysClosedAfterARestart) {
  write_windows(input_.group_by_key().windowed_by(kTenMs).count());
  start();
  ASSERT_TRUE(pipe("ahead", "v", 1'800'000));
  ASSERT_TRUE(driver_->restart());
  for (const int time_ms : {1, 2, 3}) ASSERT_TRUE(pipe("k", "v", time_ms));
  EXPECT_THAT(output(), ElementsAre("ahead@1800000=1"));
  EXPECT_EQ(driver_->dropped_records(), 3);
}

TEST_F(Dsl, ACogroupReportsRecordsOfExpiredWindowsAsLate) {
  const auto add = [](const Text&, std::int64_t count) { return count + 1; };
  write_windows(input_.group_by_key()
                    .cogroup<std::int64_t>(add)
                    .cogroup(builder_.stream<Text, Text>("other").group_by_key(), add)
                    .windowed_by(kTenMs)
                    .aggregate([] { return std::int64_t{0}; }));
  start();
  ASSERT_TRUE(pipe("ahead", "v", 1000, "other"));
  for (const int time_ms : {1, 2}) ASSERT_TRUE(pipe("k", "v", time_ms));
  EXPECT_THAT(output(), ElementsAre("ahead@1000=1"));
  EXPECT_EQ(driver_->dropped_records(), 2);
}

TEST_F(Dsl, RestoresWaitingRecords) {
  const auto table = builder_.table<Text, Text>("table", {.name = "versions", .history_retention = Duration(100)});
  const auto concatenate = [](const Text& left, Nullable<Text> right) { return left + right.value_or("-"); };
  input_.left_join(table, concatenate, {.grace_period = Duration(10)}).to("delayed");
  input_.left_join(builder_.stream<Text, Text>("other"), concatenate, JoinWindows{Duration(5), Duration(5)})
      .to("joined");
  input_.to_table().suppress(Suppressed::until_time_limit(Duration(10))).to_stream().to("out");
  start();
  ASSERT_TRUE(pipe("k", "a", 20));
  ASSERT_TRUE(driver_->restart());
  ASSERT_TRUE(pipe("k", "old", 15, "table"));
  ASSERT_TRUE(pipe("k", "new", 25, "table"));
  ASSERT_TRUE(driver_->restart());
  ASSERT_TRUE(pipe("j", "b", 30));
  EXPECT_THAT(output("delayed"), ElementsAre("k=aold"));
  EXPECT_THAT(output("joined"), ElementsAre("k=a-"));
  EXPECT_THAT(output(), ElementsAre("k=a"));
}

TEST_F(Dsl, FailsWhenAStrictBufferIsFull) {
  write_windows(
      input_.group_by_key().windowed_by(kTenMs).count().suppress(Suppressed::until_window_closes({.max_records = 1})));
  start({{"processing.exception.handler", "skip"}});
  ASSERT_TRUE(pipe("a", "v"));
  EXPECT_THAT(pipe("b", "v").error().message, HasSubstr("exceeds its limit"));
}

struct Opaque {};

TEST_F(Dsl, RejectsATypeWithoutSerde) {
  input_.map_values([](const Text&) { return Opaque(); }).to("out", {.name = "writer"});
  EXPECT_THAT(mistake(), HasSubstr("sink 'writer' has no value serde"));
}

TEST_F(Dsl, RejectsDuplicateNames) {
  input_.group_by_key().count({.name = "counts"});
  EXPECT_EQ(mistake(), "valid");
  input_.group_by_key().count({.name = "counts"});
  EXPECT_THAT(mistake(), HasSubstr("store 'counts' is added twice"));
}

TEST_F(Dsl, RejectsWindowsThatOverlapTooMuch) {
  input_.group_by_key().windowed_by(TimeWindows{Duration(kEndOfTimeMs), Duration(1)}).count();
  EXPECT_THAT(mistake(), HasSubstr("at most 100000"));
}

TEST_F(Dsl, RejectsAStreamOfAnotherBuilder) {
  StreamsBuilder other;
  input_.merge(other.stream<Text, Text>("foreign"));
  EXPECT_THAT(mistake(), HasSubstr("another StreamsBuilder"));
}

TEST_F(Dsl, RejectsBadSettings) {
  for (const auto& [name, value] :
       Settings{{"max.task.idle.ms", "soon"}, {"processing.exception.handler", "retry"}, {"application.id", "a b"}}) {
    const auto opened = TopologyTestDriver::open(builder_.build(), {{name, value}});
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().message, HasSubstr(name));
  }
}

struct Item {
  std::int8_t count = 1;
  double price = 0;
  static void json_fields(auto& self, auto& field) {
    field("count", self.count);
    field("price", self.price);
  }
};

struct Order {
  Text customer;
  std::vector<Item> items;
  std::optional<std::uint64_t> coupon;
  std::map<Text, bool> flags;
  static void json_fields(auto& self, auto& field) {
    field("customer", self.customer);
    field("items", self.items);
    field("coupon", self.coupon);
    field("flags", self.flags);
  }
};

TEST_F(Dsl, ReadsAndWritesJson) {
  builder_.stream<Text, Order>("orders")
      .group_by([](const Order& order) { return order.customer; })
      .aggregate([] { return std::vector<Order>(); },
                 [](const Order& order, std::vector<Order> all) {
                   all.push_back(order);
                   return all;
                 },
                 {.value_serde = json_serde<std::vector<Order>>()})
      .to_stream()
      .to("out");
  start();
  ASSERT_TRUE(pipe({}, R"({"customer":"a\"b","other":[1],"items":[{"price":0.1},{"count":-128,"price":"NaN"}],
                           "coupon":18446744073709551615,"flags":{"x":true}})",
                   0, "orders"));
  EXPECT_THAT(output(),
              ElementsAre(R"(a"b=[{"customer":"a\"b","items":[{"count":1,"price":0.1},)"
                          R"({"count":-128,"price":"NaN"}],"coupon":18446744073709551615,"flags":{"x":true}}])"));
  for (const auto& [text, message] : Settings{{R"({"items":[{"count":128}]})", "'count' is not an integer"},
                                              {R"({"items":[{"price":"1"}]})", "'price' is not a number"},
                                              {R"({"coupon":-1})", "'coupon' is not an integer"},
                                              {R"({"customer":null})", "'customer' is not a string"},
                                              {"[]", "not an object"},
                                              {"{", "Not valid JSON"}}) {
    const Result<Order> order = Bytes(text).as<Order>();
    ASSERT_FALSE(order) << text;
    EXPECT_THAT(order.error().message, HasSubstr(message));
  }
}

}  // namespace
}  // namespace dohle::v1::streams
