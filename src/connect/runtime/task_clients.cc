#include "runtime/task_clients.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>
#include <runtime/live/monitor.h>

#include "api/topic_creation.h"

namespace dohle::connect {
namespace {

// State written by the consumer's callbacks, on its own thread.
struct Subscription {
  std::atomic<bool> has_joined = false;
  std::atomic<bool> has_rebalanced = false;
  runtime::Monitor monitor;  // guards `topic`
  std::string topic;         // any one that is subscribed

  [[nodiscard]] std::string any_topic() {
    const auto hold = monitor.enter();
    return topic;
  }
};

class KafkaTaskConsumer final : public TaskConsumer {
 public:
  // The consumer's interceptor calls `after_records`, if it is set, at the end of a poll that has records.
  KafkaTaskConsumer(kafka::Consumer consumer, kafka::Settings settings,
                    std::shared_ptr<std::function<void()>> after_records)
      : consumer_(std::move(consumer)), settings_(std::move(settings)), after_records_(std::move(after_records)) {}

  kafka::Result<> subscribe(std::vector<std::string> topics, kafka::RebalanceListener listener) override {
    if (!topics.empty()) subscription_->topic = topics.front();
    topics_ = topics;
    return consumer_.subscribe(std::move(topics), watching_membership(std::move(listener)));
  }
  kafka::Result<> subscribe(std::function<bool(std::string_view)> matches, kafka::RebalanceListener listener) override {
    auto noting_matches = [state = subscription_, matches = std::move(matches)](std::string_view topic) {
      if (!matches(topic)) return false;
      const auto hold = state->monitor.enter();
      state->topic = topic;
      return true;
    };
    return consumer_.subscribe(std::move(noting_matches), watching_membership(std::move(listener)));
  }
  kafka::Result<kafka::Records> poll(std::chrono::milliseconds timeout) override {
    unread_.reset();
    auto records = consumer_.poll(timeout).get();
    if (subscription_->has_rebalanced.exchange(false)) paused_.reset();
    return records;
  }
  kafka::Future<> commit(kafka::Offsets offsets) override { return consumer_.commit(std::move(offsets)); }
  Result<kafka::Offsets> committed(std::vector<kafka::TopicPartition> partitions,
                                   runtime::Cancellation& interruption) override {
    return wait_for(consumer_.committed(std::move(partitions)), interruption);
  }
  void seek(const kafka::TopicPartition& partition, std::int64_t offset) override {
    const auto assigned = consumer_.assignment();
    if (std::ranges::find(assigned, partition) != assigned.end()) consumer_.seek(partition, offset);
  }
  std::vector<kafka::TopicPartition> unread() override {
    // From here, each lag() waits for the consumer's thread. So later polls find the partitions on that thread.
    if (!*after_records_) *after_records_ = [this] { unread_ = find_unread(); };
    return unread_ ? *unread_ : find_unread();
  }
  void pause_only(const std::set<kafka::TopicPartition>& partitions) override {
    if (paused_ == partitions) return;
    std::vector<kafka::TopicPartition> paused;
    std::vector<kafka::TopicPartition> resumed;
    for (auto& partition : consumer_.assignment()) {
      (partitions.contains(partition) ? paused : resumed).push_back(std::move(partition));
    }
    paused_ = partitions;
    consumer_.pause(std::move(paused));
    consumer_.resume(std::move(resumed));
  }
  ConsumerLag lag(bool confirm) override {
    ConsumerLag out{.partitions = consumer_.assignment(), .records = 0};
    if (out.partitions.empty()) return lag_without_partitions(confirm);
    if (confirm) look_for_missing_topic(out.partitions);
    if (!missing_topic_.empty()) {
      out.warning = out.unknown_because = fmt::format("The topic {} does not exist", missing_topic_);
    }
    if (end_request_ && end_request_->is_ready()) {
      end_offsets_.clear();
      const EndResults ends = std::exchange(end_request_, std::nullopt)->get().value_or(EndResults());
      for (const auto& [partition, end] : ends) {
        if (end) end_offsets_[partition] = *end;
      }
      out.is_confirmed =
          std::ranges::all_of(out.partitions, [this](const auto& one) { return end_offsets_.contains(one); });
    }
    if (confirm && !end_request_ && open_admin()) {
      // The consumer's end offsets would hide the records behind an open transaction.
      PartitionOffsets latest;
      for (const auto& partition : out.partitions) latest[partition] = -1;
      end_request_ = admin_->list_offsets(std::move(latest));
    }
    for (const auto& partition : out.partitions) {
      const std::optional<std::int64_t> behind = lag_of(partition);
      if (behind && out.records) *out.records += std::max<std::int64_t>(*behind, 0);
      if (behind) continue;
      out.records.reset();
      out.unknown_because =
          fmt::format("The leader of {}-{} has not responded yet", partition.topic, partition.partition);
    }
    return out;
  }
  PartitionOffsets idle_positions() override {
    PartitionOffsets out;
    for (const kafka::TopicPartition& partition : consumer_.assignment()) {
      if (consumer_.lag(partition) != 0) continue;
      const auto position = consumer_.position(partition).get(std::chrono::seconds(1));
      if (!position) break;
      out[partition] = *position;
    }
    return out;
  }
  // On the consumer's connection, the request would wait behind a fetch.
  Result<PartitionOffsets> log_starts(const std::vector<kafka::TopicPartition>& partitions) override {
    if (!open_admin()) return fail(Errc::kInvalidConfig, "the consumer's settings are not valid for an admin client");
    PartitionOffsets out;
    for (const kafka::TopicPartition& partition : partitions) out[partition] = kEarliestOffset;
    DOHLE_ASSIGN(const auto starts, to_result(admin_->list_offsets(out).get(std::chrono::seconds(2))));
    for (const auto& [partition, start] : starts) {
      if (!start) return fail(Errc::kTimedOut, "log start offsets cannot be read: " + start.error().message);
      out[partition] = *start;
    }
    return out;
  }
  Result<TopicIdentity> identify(const std::string& topic, runtime::Cancellation& interruption) override {
    auto request = describe(topic);
    if (!request) return fail(Errc::kInvalidConfig, "the consumer's settings are not valid for an admin client");
    DOHLE_ASSIGN(const auto cluster, wait_for(admin_->describe_cluster(), interruption));
    const auto described = request->get(std::chrono::seconds(5));
    if (!described && described.error().code != kafka::ErrorCode::kUnknownTopicOrPartition) {
      return fail(error_of(described.error()));
    }
    return TopicIdentity{cluster.cluster_id, described ? described->id : "",
                         described ? described->partitions.size() : 0};
  }
  void update_retentions(const std::vector<kafka::TopicPartition>& partitions, Retentions& known) override {
    constexpr std::chrono::seconds kTimeout(1);
    const auto starts = consumer_.beginning_offsets(partitions).get(kTimeout);
    std::map<std::string, std::map<std::string, kafka::ConfigEntry>> topics;
    for (const kafka::TopicPartition& partition : partitions) {
      Retention& retention = known[partition];
      if (starts && starts->contains(partition)) retention.log_start = starts->at(partition);
      if (!admin_ || denied_configs_.contains(partition.topic)) continue;
      auto& configs = topics[partition.topic];
      if (configs.empty()) {
        auto read = admin_->describe_configs({.name = partition.topic}).get(kTimeout);
        if (!read && read.error().code != kafka::ErrorCode::kTopicAuthorizationFailed) return;
        if (!read) {
          denied_configs_.insert(partition.topic);
          continue;
        }
        configs = std::move(*read);
      }
      const auto limit = [&configs](const char* name) -> std::int64_t {
        if (configs["cleanup.policy"].value == "compact") return -1;
        return parse_number<std::int64_t>(configs[name].value.value_or("")).value_or(-1);
      };
      retention.ms = limit("retention.ms");
      retention.bytes = limit("retention.bytes");
    }
  }
  void close(std::chrono::milliseconds timeout) override { static_cast<void>(consumer_.close(timeout).get()); }

 private:
  [[nodiscard]] std::vector<kafka::TopicPartition> find_unread() const {
    std::vector<kafka::TopicPartition> out = consumer_.assignment();
    std::erase_if(out, [this](const auto& partition) { return consumer_.lag(partition).value_or(1) <= 0; });
    return out;
  }

  kafka::RebalanceListener watching_membership(kafka::RebalanceListener listener) {
    listener.assigned = [state = subscription_](const auto& /*partitions*/) {
      state->has_joined = true;
      state->has_rebalanced = true;
    };
    const auto after_leaving = [this](auto callback) {
      return [state = subscription_, callback = std::move(callback)](const auto& partitions) {
        state->has_joined = false;
        return callback(partitions);
      };
    };
    listener.revoked = after_leaving(std::move(listener.revoked));
    listener.lost = after_leaving(std::move(listener.lost));
    return listener;
  }

  bool open_admin() {
    if (admin_) return true;
    auto opened = kafka::Admin::open(settings_);
    if (opened) admin_ = std::move(*opened);
    return admin_.has_value();
  }

  // The consumer's partitions_for() would create the topic.
  std::optional<kafka::Future<kafka::TopicDescription>> describe(const std::string& topic) {
    if (!open_admin()) return std::nullopt;
    return admin_->describe_topic(topic);
  }

  // Asks about one topic at a time, and stays with one that is missing.
  void look_for_missing_topic(const std::vector<kafka::TopicPartition>& assigned) {
    if (topics_.empty() || (existence_request_ && !existence_request_->is_ready())) return;
    if (existence_request_) {
      const auto described = std::exchange(existence_request_, std::nullopt)->get();
      const bool is_missing = !described && described.error().code == kafka::ErrorCode::kUnknownTopicOrPartition;
      missing_topic_ = is_missing ? topics_[next_topic_] : "";
      if (missing_topic_.empty()) next_topic_ = (next_topic_ + 1) % topics_.size();
    }
    for (std::size_t left = topics_.size(); left > 0; --left, next_topic_ = (next_topic_ + 1) % topics_.size()) {
      if (std::ranges::count(assigned, topics_[next_topic_], &kafka::TopicPartition::topic) > 0) continue;
      existence_request_ = describe(topics_[next_topic_]);
      return;
    }
    missing_topic_.clear();
  }

  // The end offset of the last fetch is old if fetches do not work, so a listed one counts until it is reached.
  std::optional<std::int64_t> lag_of(const kafka::TopicPartition& partition) {
    const std::optional<std::int64_t> fetched = consumer_.lag(partition);
    const auto end = end_offsets_.find(partition);
    if (!fetched || *fetched > 0 || end == end_offsets_.end()) return fetched;
    const auto position = consumer_.position(partition).get(std::chrono::seconds(1));
    if (!position) return std::nullopt;
    if (*position < end->second) return end->second - *position;
    end_offsets_.erase(end);
    return 0;
  }

  // A member without partitions has nothing to do if its topics exist.
  ConsumerLag lag_without_partitions(bool confirm) {
    if (!subscription_->has_joined) return {.unknown_because = "The task has not joined its consumer group yet"};
    ConsumerLag out;
    if (topic_request_ && topic_request_->is_ready()) {
      out.is_confirmed = has_topic_ = std::exchange(topic_request_, std::nullopt)->get().has_value();
    }
    const std::string topic = subscription_->any_topic();
    if (confirm && !topic_request_ && !topic.empty()) topic_request_ = describe(topic);
    if (has_topic_) out.records = 0;
    if (!has_topic_) out.unknown_because = "No partition is assigned to the task; its topics may not exist";
    return out;
  }

  kafka::Consumer consumer_;
  kafka::Settings settings_;
  std::shared_ptr<std::function<void()>> after_records_;
  std::optional<kafka::Admin> admin_;  // opened when first needed
  std::shared_ptr<Subscription> subscription_ = std::make_shared<Subscription>();
  std::set<std::string> denied_configs_;  // topics; asking again would fill the audit log
  std::vector<std::string> topics_;       // that the subscription names
  std::size_t next_topic_ = 0;            // of `existence_request_`
  std::optional<kafka::Future<kafka::TopicDescription>> existence_request_;
  std::string missing_topic_;
  bool has_topic_ = false;
  std::optional<kafka::Future<kafka::TopicDescription>> topic_request_;
  using EndResults = kafka::Each<kafka::TopicPartition, std::int64_t>;
  std::optional<kafka::Future<EndResults>> end_request_;
  PartitionOffsets end_offsets_;
  std::optional<std::set<kafka::TopicPartition>> paused_;     // by pause_only(), since the last rebalance
  std::optional<std::vector<kafka::TopicPartition>> unread_;  // at the end of the last poll, if it had records
};

class KafkaTaskProducer final : public TaskProducer {
 public:
  explicit KafkaTaskProducer(kafka::Producer producer) : producer_(std::move(producer)) {}

  kafka::Result<> send(const kafka::ProducerRecord& record, kafka::Producer::Callback callback) override {
    // send() would fail the transaction, but errors.tolerance decides about such a record.
    if (auto fits = producer_.check_size(record); !fits) return fits;
    return producer_.send(record, std::move(callback));
  }
  kafka::Future<> flush() override { return producer_.flush(); }
  kafka::Future<> init_transactions() override { return producer_.init_transactions(); }
  kafka::Result<> begin_transaction() override { return producer_.begin_transaction(); }
  kafka::Future<> commit_transaction() override { return producer_.commit_transaction(); }
  kafka::Future<> abort_transaction() override { return producer_.abort_transaction(); }
  void close(std::chrono::milliseconds timeout) override { static_cast<void>(producer_.close(timeout).get()); }

 private:
  kafka::Producer producer_;
};

class KafkaTaskClients final : public TaskClients {
 public:
  Result<std::unique_ptr<TaskConsumer>> open_consumer(const kafka::Settings& settings) override {
    const auto after_records = std::make_shared<std::function<void()>>();
    const auto on_consume = [after_records](const kafka::Records& /*records*/) {
      if (*after_records) (*after_records)();
    };
    auto consumer = kafka::Consumer::open(settings, {.interceptors = {{.on_consume = on_consume}}});
    if (!consumer) return fail(Errc::kInvalidConfig, consumer.error().message);
    return std::make_unique<KafkaTaskConsumer>(std::move(*consumer), settings, after_records);
  }

  Result<std::unique_ptr<TaskProducer>> open_producer(const kafka::Settings& settings) override {
    DOHLE_ASSIGN(auto producer, open_client<kafka::Producer>(settings));
    return std::make_unique<KafkaTaskProducer>(std::move(producer));
  }

  Result<> create_topic(const kafka::Settings& settings, kafka::NewTopic topic,
                        runtime::Cancellation& interruption) override {
    DOHLE_ASSIGN(auto admin, open_client<kafka::Admin>(settings));
    return ensure_topic(admin, topic, interruption);
  }
};

}  // namespace

TaskClients& kafka_clients() {
  static KafkaTaskClients clients;
  return clients;
}

}  // namespace dohle::connect
