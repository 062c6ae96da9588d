// no_limit CALL [SETTING VALUE]...: makes one call with milliseconds::max(), for tests/cluster/durations.
// CALL is also the name of the topic and of the group.
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <dohle/consumer.h>
#include <dohle/loop.h>
#include <dohle/producer.h>
#include <dohle/share_consumer.h>
#include <dohle/streams/builder.h>
#include <dohle/streams/kafka_streams.h>
#include <dohle/transform.h>

namespace {

constexpr auto kNoLimit = std::chrono::milliseconds::max();
constexpr std::size_t kRecords = 1000;

void expect(bool condition, const std::string& failure) {
  if (condition) return;
  std::cerr << failure << '\n';
  std::_Exit(1);
}

template <typename T>
dohle::Result<T> checked(dohle::Result<T> result) {
  if (!result) expect(false, result.error().message);
  return result;
}

struct Calls {
  std::string name;
  dohle::Settings settings;

  [[nodiscard]] dohle::Settings with(dohle::Settings more) const {
    more.insert(settings.begin(), settings.end());
    return more;
  }

  // The producer is closed before it has any metadata.
  void produce(const std::string& value) const {
    auto producer = checked(dohle::Producer::open(settings));
    std::vector<dohle::Future<dohle::RecordMetadata>> sent;
    sent.reserve(kRecords);
    while (sent.size() < kRecords) sent.push_back(producer->send({.topic = name, .value = value}));
    (void)checked(producer->close(kNoLimit).get(kNoLimit));
    for (auto& result : sent) (void)checked(result.get());
  }

  static void receive(auto& consumer, const std::string& topic, const std::string& value) {
    (void)checked(consumer.subscribe(std::vector{topic}));
    for (std::size_t count = 0; count < kRecords;) {
      const auto records = checked(consumer.poll(kNoLimit).get(kNoLimit));
      expect(!records->empty(), "poll() did not wait");
      for (const auto& record : *records) expect(record.value.text() == value, "an earlier close() did not commit");
      count += records->size();
    }
  }

  void consume(const std::string& topic, const std::string& value) const {
    auto consumer = checked(dohle::Consumer::open(
        with({{"group.id", topic}, {"auto.offset.reset", "earliest"}, {"isolation.level", "read_committed"}})));
    receive(*consumer, topic, value);
    (void)checked(consumer->close(kNoLimit).get());
  }

  void round_trip(const std::string& value) const {
    produce(value);
    consume(name, value);
  }

  void share(const std::string& value) const {
    produce(value);
    auto consumer = checked(dohle::ShareConsumer::open(with({{"group.id", name}})));
    receive(*consumer, name, value);
    // close() would release the records of the last poll.
    const auto results = checked(consumer->commit_sync(kNoLimit).get());
    expect(!results->empty(), "nothing was committed");
    for (const auto& [partition, result] : *results) (void)checked(result);
    (void)checked(consumer->close(kNoLimit).get());
  }

  void transform(const std::string& value) const {
    produce(value);
    dohle::Transform work{.topics = {name}};
    work.each = [this](const dohle::ConsumerRecord& record) -> std::vector<dohle::OutgoingRecord> {
      return {{.topic = name + ".out", .value = record.value.str()}};
    };
    auto transformer = checked(dohle::Transformer::open(with({{"group.id", name}}), std::move(work)));
    const auto running = transformer->run();
    consume(name + ".out", value);
    (void)checked(transformer->close(kNoLimit).get());
  }

  void stream(const std::string& value) const {
    produce(value);
    dohle::streams::StreamsBuilder builder;
    builder.stream<std::string, std::string>(name).to(name + ".out");
    auto streams = checked(dohle::streams::KafkaStreams::open(builder.build(), with({{"application.id", name}})));
    (void)checked(streams->start());
    consume(name + ".out", value);
    (void)checked(streams->close(kNoLimit));
  }

  void sleep(const std::string& /*value*/) const {
    dohle::Loop loop;
    expect(!loop.sleep(kNoLimit).get(std::chrono::milliseconds(100)), name + " did not wait");
  }
};

}  // namespace

int main(int argc, char** argv) {
  expect(argc > 1, "Usage: no_limit CALL [SETTING VALUE]...");
  Calls calls{argv[1], {}};
  for (int i = 2; i + 1 < argc; i += 2) calls.settings[argv[i]] = argv[i + 1];
  const std::map<std::string, void (Calls::*)(const std::string&) const> cases{
      {"future.get", &Calls::produce},         {"producer.close", &Calls::produce},
      {"consumer.poll", &Calls::round_trip},   {"consumer.close", &Calls::round_trip},
      {"share_consumer.poll", &Calls::share},  {"share_consumer.commit_sync", &Calls::share},
      {"share_consumer.close", &Calls::share}, {"transform.close", &Calls::transform},
      {"kafka_streams.close", &Calls::stream}, {"loop.sleep", &Calls::sleep},
  };
  const auto found = cases.find(calls.name);
  expect(found != cases.end(), "Add a case for " + calls.name);
  // The second round receives the records of the first again, unless that has committed them.
  for (const char* value : {"first", "second"}) (calls.*found->second)(value);
}
