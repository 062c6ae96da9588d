// For tests: a herder with real threads, whose connectors and Kafka clients are fakes.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <connect/plugins.h>
#include <gtest/gtest.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>

#include "runtime/abandoned_threads.h"
#include "runtime/herder.h"

namespace dohle::connect {

// Waits for up to a minute. The condition need not last.
[[nodiscard]] inline bool eventually(const std::function<bool()>& condition) {
  runtime::Cancellation pause;
  for (int i = 0; i < 12'000; ++i) {
    if (condition()) return true;
    static_cast<void>(pause.wait(std::chrono::milliseconds(5)));
  }
  return false;
}

[[nodiscard]] inline kafka::Future<> ready_future(kafka::Result<> result = {}) {
  struct Ready final : kafka::detail::Outcome<void> {
    bool is_ready() override { return true; }
    kafka::Result<> wait(std::optional<std::chrono::milliseconds> /*at_most*/) override { return {}; }
    bool when_ready(std::function<void()> /*go_on*/) override { return false; }
  };
  auto outcome = std::make_shared<Ready>();
  outcome->value = std::move(result);
  return kafka::Future<>(std::move(outcome));
}

// Has one partition to consume, in-0, and records in order what the tasks and their clients do.
class FakeKafka final : public TaskClients {
 public:
  std::vector<std::string> input;  // set before a task starts
  std::atomic<std::int64_t> committed = 0;
  std::string metadata;  // of `committed`; set before a task starts
  std::atomic<int> commits_to_fail = 0;
  std::atomic<int> empty_polls = 0;  // before the input arrives
  std::atomic<int> open_consumers = 0;
  std::atomic<bool> is_silent = false;   // the brokers do not report end offsets
  std::atomic<bool> rebalances = false;  // at the next poll

  void record(std::string event) {
    const auto hold = monitor_.enter();
    events_.push_back(std::move(event));
  }
  [[nodiscard]] std::vector<std::string> events(std::string_view prefix = "") {
    const auto hold = monitor_.enter();
    std::vector<std::string> out = events_;
    std::erase_if(out, [&](const std::string& event) { return !event.starts_with(prefix); });
    return out;
  }

  std::function<void(const kafka::Settings&)> on_open_producer;  // set before a task starts

  Result<std::unique_ptr<TaskConsumer>> open_consumer(const kafka::Settings& /*settings*/) override {
    return std::make_unique<Consumer>(*this);
  }
  Result<std::unique_ptr<TaskProducer>> open_producer(const kafka::Settings& settings) override {
    if (on_open_producer) on_open_producer(settings);
    return std::make_unique<Producer>(*this);
  }
  Result<> create_topic(const kafka::Settings& /*settings*/, kafka::NewTopic /*topic*/,
                        runtime::Cancellation& /*interruption*/) override {
    return {};
  }

 private:
  class Consumer final : public TaskConsumer {
   public:
    explicit Consumer(FakeKafka& kafka) : kafka_(kafka), position_(std::max<std::int64_t>(kafka.committed, 0)) {
      ++kafka_.open_consumers;
    }
    kafka::Result<> subscribe(std::vector<std::string> /*topics*/, kafka::RebalanceListener listener) override {
      listener_ = std::move(listener);
      return {};
    }
    kafka::Result<> subscribe(std::function<bool(std::string_view)> /*matches*/,
                              kafka::RebalanceListener listener) override {
      listener_ = std::move(listener);
      return {};
    }
    kafka::Result<kafka::Records> poll(std::chrono::milliseconds /*timeout*/) override {
      static_cast<void>(runtime::Cancellation().wait(std::chrono::milliseconds(2)));
      if (kafka_.rebalances.exchange(false)) {
        commit(listener_.revoked({{"in", 0}}));
        position_ = kafka_.committed;
      }
      const auto records = std::make_shared<std::vector<kafka::ConsumerRecord>>();
      if (kafka_.empty_polls > 0) {
        --kafka_.empty_polls;
        return kafka::Records(*records, records);
      }
      for (; position_ < std::ssize(kafka_.input); ++position_) {
        records->push_back(
            {.topic = "in", .offset = position_, .value = kafka_.input[static_cast<std::size_t>(position_)]});
      }
      return kafka::Records(*records, records);
    }
    kafka::Future<> commit(kafka::Offsets offsets) override {
      if (kafka_.commits_to_fail > 0) {
        --kafka_.commits_to_fail;
        return ready_future(kafka::Error{kafka::ErrorCode::kRebalanceInProgress, "rebalancing"});
      }
      for (const auto& [partition, position] : offsets) {
        kafka_.record("commit " + std::to_string(position.offset) + position.metadata);
        kafka_.metadata = position.metadata;
        kafka_.committed = position.offset;
      }
      return ready_future();
    }
    Result<kafka::Offsets> committed(std::vector<kafka::TopicPartition> partitions,
                                     runtime::Cancellation& /*interruption*/) override {
      return kafka::Offsets{{partitions.front(), {.offset = kafka_.committed, .metadata = kafka_.metadata}}};
    }
    void seek(const kafka::TopicPartition& /*partition*/, std::int64_t offset) override { position_ = offset; }
    PartitionOffsets idle_positions() override { return {}; }
    Result<PartitionOffsets> log_starts(const std::vector<kafka::TopicPartition>& partitions) override {
      return PartitionOffsets{{partitions.front(), 0}};
    }
    Result<TopicIdentity> identify(const std::string& topic, runtime::Cancellation& /*interruption*/) override {
      return TopicIdentity{"cluster", topic};
    }
    void update_retentions(const std::vector<kafka::TopicPartition>& /*partitions*/, Retentions& /*known*/) override {}
    std::vector<kafka::TopicPartition> unread() override { return {}; }
    void pause_only(const std::set<kafka::TopicPartition>& /*partitions*/) override {}
    ConsumerLag lag(bool /*confirm*/) override {
      return {.partitions = {{"in", 0}},
              .records = std::ssize(kafka_.input) - position_,
              .is_confirmed = !kafka_.is_silent};
    }
    void close(std::chrono::milliseconds /*timeout*/) override { --kafka_.open_consumers; }

   private:
    FakeKafka& kafka_;
    std::int64_t position_;
    kafka::RebalanceListener listener_;
  };

  // Rejects the value "huge" as too large. Still records what is sent after close(), so that a test sees it.
  class Producer final : public TaskProducer {
   public:
    explicit Producer(FakeKafka& kafka) : kafka_(kafka) {}
    kafka::Result<> send(const kafka::ProducerRecord& record, kafka::Producer::Callback callback) override {
      if (record.value.text() == "huge") return kafka::Error{kafka::ErrorCode::kMessageTooLarge, "too large"};
      kafka_.record("send " + std::string(record.topic) + " " + std::string(record.value.text().substr(0, 20)));
      callback(kafka::RecordMetadata{});
      return {};
    }
    kafka::Future<> flush() override {
      kafka_.record("flush");
      return ready_future();
    }
    kafka::Future<> init_transactions() override { return ready_future(); }
    kafka::Result<> begin_transaction() override {
      kafka_.record("begin");
      return {};
    }
    kafka::Future<> abort_transaction() override { return ready_future(); }
    kafka::Future<> commit_transaction() override {
      kafka_.record("end");
      return ready_future();
    }
    void close(std::chrono::milliseconds /*timeout*/) override {}

   private:
    FakeKafka& kafka_;
  };

  runtime::Monitor monitor_;
  std::vector<std::string> events_;
};

// A connector's class is "sink" or "source"; the hooks say what it does.
class FakeWorkerTest : public testing::Test {
 protected:
  FakeWorkerTest() { current() = this; }
  ~FakeWorkerTest() override {
    release_.cancel();
    if (herder_) herder_->stop();
    EXPECT_TRUE(eventually([] { return !release_abandoned_threads(); }));
  }

  void start_worker(PropertyMap worker = {}) {
    worker.try_emplace("key.converter", "StringConverter");
    worker.try_emplace("value.converter", "StringConverter");
    herder_ = std::make_unique<Herder>(
        HerderOptions{.worker = std::move(worker),
                      .worker_id = "worker:1",
                      .files = *files_,
                      .clock = *clock_,
                      .make_thread = [this](std::string name) { return shards_.make_io_thread(std::move(name)); },
                      .clients = kafka_,
                      .find_plugin = &find_fake});
    configs_ = std::make_unique<MemoryLog>(herder_->config_listener());
    statuses_ = std::make_unique<MemoryLog>(herder_->status_listener());
    offsets_ = std::make_unique<MemoryLog>(herder_->offset_listener());
    herder_->start(*configs_, *statuses_, *offsets_);
  }

  // Creates or changes the connector "c", with one task.
  void put_connector(const std::string& kind, PropertyMap config = {}) {
    config.merge(PropertyMap{{"name", "c"},
                             {"connector.class", kind},
                             {"topics", "in"},
                             {"topic", "out"},
                             {"errors.retry.delay.max.ms", "1"},
                             {"task.restart.max", "0"}});
    ASSERT_TRUE(herder_->put_config("c", config, std::nullopt));
  }

  [[nodiscard]] Status task_status() const {
    Status out;
    herder_->look([&](const Herder::View& view) {
      if (const Status* status = view.statuses.find({"c", 0})) out = *status;
    });
    return out;
  }

  // What the REST API of the task's own worker shows.
  [[nodiscard]] Status live_status() const {
    Status out;
    herder_->look([&](const Herder::View& view) {
      if (const auto run = view.runs.find({"c", 0}); run != view.runs.end()) out = run->second->status();
    });
    return out;
  }
  // For a task's own thread, which may run before the herder lists the task.
  [[nodiscard]] std::string own_state() const {
    std::string state;
    EXPECT_TRUE(eventually([&] {
      state = live_status().state;
      return !state.empty();
    }));
    return state;
  }
  [[nodiscard]] bool becomes(std::string_view health) const {
    return eventually([&] { return live_status().progress.text_at("health") == health; });
  }

  // Blocks a fake until the test releases it, or ends.
  void block() {
    ++blocked_;
    static_cast<void>(release_.wait(std::chrono::minutes(2)));
  }

  std::function<std::unique_ptr<SinkTask>(const TaskContext&)> make_sink_;
  std::function<std::unique_ptr<SourceTask>(const TaskContext&)> make_source_;
  std::function<ConfigErrors(const Config&)> check_ = [](const Config&) { return ConfigErrors(); };
  runtime::Cancellation release_;
  std::atomic<int> blocked_ = 0;
  FakeKafka kafka_;
  runtime::LiveShards shards_;
  std::unique_ptr<runtime::FileSystem> files_ = runtime::make_system_files();
  std::unique_ptr<runtime::Clock> clock_ = runtime::make_system_clock();
  std::unique_ptr<StateLog> configs_;
  std::unique_ptr<StateLog> statuses_;
  std::unique_ptr<StateLog> offsets_;
  std::unique_ptr<Herder> herder_;

 private:
  static FakeWorkerTest*& current() {
    static FakeWorkerTest* test = nullptr;
    return test;
  }
  // The fakes have the settings of the file connectors.
  static Plugin fake_of(std::string_view class_name) {
    Plugin out = *find_plugin(class_name);
    out.needs_permission = false;
    out.check = [](const Config& config) { return current()->check_(config); };
    // NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of a plugin's factory
    out.make_sink = [](TaskContext context) -> Result<std::unique_ptr<SinkTask>> {
      return current()->make_sink_(context);
    };
    // NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of a plugin's factory
    out.make_source = [](TaskContext context) -> Result<std::unique_ptr<SourceTask>> {
      return current()->make_source_(context);
    };
    return out;
  }
  static const Plugin* find_fake(std::string_view kind) {
    static const Plugin kSink = fake_of("FileStreamSink");
    static const Plugin kSource = fake_of("FileStreamSource");
    if (kind == "sink") return &kSink;
    return kind == "source" ? &kSource : nullptr;
  }
};

}  // namespace dohle::connect
