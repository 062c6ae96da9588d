#include <dohle/consumer.h>

#include <exception>
#include <map>
#include <utility>

#include <client/cluster.h>
#include <client/consumer.h>
#include <client/consumer_config.h>
#include <client/unused_settings.h>

#include "convert.h"
#include "loop_core.h"
#include "own_consumer.h"
#include "poll_handover.h"

namespace dohle::v1 {

namespace detail {

class ConsumerCore : public PollingCore<OwnConsumer> {
 public:
  ConsumerCore(ConsumerOptions options, const client::ClientConfig& client, const client::ConsumerConfig& config)
      : PollingCore(options.loop, client, config, std::move(options.interceptors)), config_(config) {}
  [[nodiscard]] const client::ConsumerConfig& config() const { return config_; }
  ~ConsumerCore() { note_exception(); }

  // Call it on the application's thread, before the final commit.
  void note_exception() {
    if (std::uncaught_exceptions() > 0 || std::current_exception()) tell([](OwnConsumer& own) { own.interrupt(); });
  }

  // `apply(client::Consumer&, client::RebalanceListener)` runs on the shard.
  template <typename F>
  Result<> subscribe(RebalanceListener listener, F apply) {
    if (is_closing()) return client_closed();
    if (!config_.group_id) {
      return Error{ErrorCode::kInvalidGroupId, "To subscribe, group.id must be set; assign() needs none"};
    }
    tell([listener = std::move(listener), apply = std::move(apply)](OwnConsumer& own) {
      runtime::spawn(own.subscribe([apply, wrapped = own.wrap(listener)](auto& consumer) { apply(consumer, wrapped); }));
    });
    return {};
  }

  // Runs `apply` on the shard, after the earlier calls have taken effect.
  Future<> change(std::function<Result<>(OwnConsumer&)> apply, const char* call = __builtin_FUNCTION()) {
    OwnConsumer& own = co_await enter(call);
    co_await own.wait_for_turn();
    co_return apply(own);
  }

 private:
  client::ConsumerConfig config_;
};

}  // namespace detail

using detail::OwnConsumer;

Result<Consumer> Consumer::open(const Settings& settings, ConsumerOptions options) {
  const auto properties = detail::to_properties(settings);
  const auto client = client::checked_client_config(properties, client::ClientKind::kConsumer);
  if (!client) return detail::error_of(client.error());
  const auto config = client::ConsumerConfig::from(properties);
  if (!config) return detail::error_of(config.error());
  return Consumer(std::make_shared<detail::ConsumerCore>(std::move(options), *client, *config));
}

Consumer::Consumer(std::shared_ptr<detail::ConsumerCore> core) : core_(std::move(core)) {}
Consumer::~Consumer() {
  if (!core_) return;
  core_->note_exception();
  core_->close_before_destruction();
}
Consumer::Consumer(Consumer&&) noexcept = default;
Consumer& Consumer::operator=(Consumer&&) noexcept = default;

Result<> Consumer::subscribe(std::vector<std::string> topics, RebalanceListener listener) {
  return core_->subscribe(std::move(listener), [topics = std::move(topics)](auto& consumer, const auto& wrapped) {
    consumer.subscribe(topics, wrapped);
  });
}

Result<> Consumer::subscribe(std::function<bool(std::string_view)> matches, RebalanceListener listener) {
  if (!matches) return Error{ErrorCode::kInvalidRequest, "The predicate of a subscription must not be empty"};
  return core_->subscribe(std::move(listener), [matches = std::move(matches)](auto& consumer, const auto& wrapped) {
    consumer.subscribe(detail::guarded_pattern(matches), wrapped);
  });
}

Result<> Consumer::subscribe_pattern(std::string pattern, RebalanceListener listener) {
  if (!core_->config().uses_consumer_protocol) {
    return Error{ErrorCode::kInvalidRequest, "Patterns of the coordinator need group.protocol=consumer"};
  }
  return core_->subscribe(std::move(listener), [pattern = std::move(pattern)](auto& consumer, const auto& wrapped) {
    consumer.subscribe_pattern(pattern, wrapped);
  });
}

Future<> Consumer::assign(std::vector<TopicPartition> partitions) {
  OwnConsumer& own = co_await core_->enter();
  co_return co_await own.assign(detail::to_own(partitions));
}

Future<> Consumer::unsubscribe() {
  core_->note_exception();
  OwnConsumer& own = co_await core_->enter();
  co_return co_await own.unsubscribe();
}

std::vector<TopicPartition> Consumer::assignment() const {
  return core_->ask([](OwnConsumer& own) { return detail::to_public(own.consumer().assignment()); });
}

Future<> Consumer::enforce_rebalance(std::string reason) {
  const bool is_classic = !core_->config().uses_consumer_protocol;
  return core_->change([is_classic, reason = std::move(reason)](OwnConsumer& own) -> Result<> {
    if (!is_classic || !own.consumer().is_subscribed()) {
      return Error{ErrorCode::kInvalidRequest, "Only a subscriber with group.protocol=classic can start a rebalance"};
    }
    own.consumer().enforce_rebalance(reason);
    return {};
  });
}

Future<Records> Consumer::poll(std::chrono::milliseconds timeout) {
  if (core_->poll_state() == detail::PollState::kRunning)
    return detail::ready_future<Records>(detail::poll_in_progress());
  return core_->start_poll(timeout.count());
}
void Consumer::wakeup() {
  core_->loop().post([own = core_->own()] { own->consumer().wakeup(); });
}

Future<> Consumer::seek(TopicPartition partition, std::int64_t offset) {
  return core_->change([key = detail::to_own(partition), offset](OwnConsumer& own) -> Result<> {
    if (offset < 0) {
      return Error{ErrorCode::kInvalidRequest, "The offset is negative; use seek_to_beginning() or seek_to_end()"};
    }
    own.repositioning({key}).seek(key, offset);
    return own.check_assigned({key});
  });
}

namespace {
auto seek_with(void (client::Consumer::*seek)(const OwnConsumer::Partitions&), OwnConsumer::Partitions named) {
  return [seek, named = std::move(named)](OwnConsumer& own) -> Result<> {
    const auto partitions = named.empty() ? own.consumer().assignment() : named;
    if (partitions.empty()) return Error{ErrorCode::kUnknownTopicOrPartition, "No partition is assigned"};
    (own.repositioning(partitions).*seek)(partitions);
    return own.check_assigned(partitions);
  };
}
}  // namespace

Future<> Consumer::seek_to_beginning(std::vector<TopicPartition> partitions) {
  return core_->change(seek_with(&client::Consumer::seek_to_beginning, detail::to_own(partitions)));
}
Future<> Consumer::seek_to_end(std::vector<TopicPartition> partitions) {
  return core_->change(seek_with(&client::Consumer::seek_to_end, detail::to_own(partitions)));
}
Future<> Consumer::rewind() {
  return core_->change([](OwnConsumer& own) {
    own.repositioning(own.consumer().assignment()).rewind();
    return Result<>();
  });
}

Future<std::int64_t> Consumer::position(TopicPartition partition) {
  const detail::PollState state = core_->poll_state();
  OwnConsumer& own = co_await core_->enter();
  co_await own.wait_for_turn();
  const dohle::TopicPartition key = detail::to_own(partition);
  DOHLE_CO_ASSIGN(const std::int64_t position, co_await own.consumer().position(key, own.api_timeout_ms()));
  const client::ConsumerPositions repeated = own.to_repeat(state);
  co_return repeated.contains(key) ? repeated.at(key).offset : position;
}

Future<> Consumer::pause(std::vector<TopicPartition> partitions) {
  return core_->change([keys = detail::to_own(partitions)](OwnConsumer& own) {
    own.consumer().pause(keys);
    return own.check_assigned(keys);
  });
}
Future<> Consumer::resume(std::vector<TopicPartition> partitions) {
  return core_->change([keys = detail::to_own(partitions)](OwnConsumer& own) {
    own.consumer().resume(keys);
    return own.check_assigned(keys);
  });
}

std::vector<TopicPartition> Consumer::paused() const {
  return core_->ask([](OwnConsumer& own) { return detail::to_public(own.consumer().paused()); });
}
std::optional<std::int64_t> Consumer::lag(const TopicPartition& partition) const {
  return core_->ask([&](OwnConsumer& own) { return own.consumer().lag(detail::to_own(partition)); });
}

Result<> Consumer::store_offsets(const Offsets& offsets) {
  return core_->ask([&](OwnConsumer& own) -> Result<> {
    // A listener may still store offsets during close().
    if (own.is_closed()) return detail::client_closed();
    return detail::result_of(own.consumer().store_offsets(detail::to_own(offsets)));
  });
}

Result<> Consumer::store_offset(const ConsumerRecord& record) {
  Offsets offsets;
  CommittedOffset& next = offsets[{std::string(record.topic), record.partition}];
  next.offset = record.offset + 1;
  next.leader_epoch = record.leader_epoch;
  return store_offsets(offsets);
}

Future<> Consumer::commit() {
  const bool commits_positions = core_->config().enable_auto_offset_store;
  const detail::PollState state = core_->poll_state();
  OwnConsumer& own = co_await core_->enter_to_commit();
  co_await own.wait_for_turn();
  Offsets offsets;
  for (const auto& [partition, offset] :
       commits_positions ? own.processed_positions(state) : own.consumer().stored_offsets()) {
    offsets[detail::to_public(partition)] = detail::to_public(offset);
  }
  co_return co_await own.commit(std::move(offsets));
}

Future<> Consumer::commit(Offsets offsets) {
  OwnConsumer& own = co_await core_->enter_to_commit();
  co_await own.wait_for_turn();
  co_return co_await own.commit(std::move(offsets));
}

Future<Offsets> Consumer::committed(std::vector<TopicPartition> partitions) {
  if (!core_->config().group_id) co_return Error{ErrorCode::kInvalidGroupId, "Committed offsets need a group.id"};
  OwnConsumer& own = co_await core_->enter();
  DOHLE_CO_ASSIGN(const auto committed, co_await own.consumer().committed(detail::to_own(partitions)));
  co_return detail::all_of<CommittedOffset>(committed, [](const auto& offset) { return detail::to_public(offset); });
}

namespace {

// Of one of the special timestamps.
Future<std::map<TopicPartition, std::int64_t>> offsets_at(detail::ConsumerCore& core,
                                                          const std::vector<TopicPartition>& partitions,
                                                          std::int64_t timestamp) {
  std::map<dohle::TopicPartition, std::int64_t> timestamps;
  for (const auto& partition : partitions) timestamps[detail::to_own(partition)] = timestamp;
  OwnConsumer& own = co_await core.enter();
  const auto found = co_await own.consumer().offsets_for(std::move(timestamps));
  co_return detail::all_of<std::int64_t>(found, [](const client::ListedOffset& listed) { return listed.offset; });
}

}  // namespace

Future<std::map<TopicPartition, OffsetAndTimestamp>> Consumer::offsets_for_times(
    std::map<TopicPartition, std::int64_t> timestamps) {
  OwnConsumer& own = co_await core_->enter();
  const auto found = co_await own.consumer().offsets_for(detail::with_own_keys(timestamps));
  co_return detail::all_of<OffsetAndTimestamp>(found, [](const client::ListedOffset& listed) {
    return OffsetAndTimestamp{listed.offset, listed.timestamp, listed.leader_epoch};
  });
}
Future<std::map<TopicPartition, std::int64_t>> Consumer::beginning_offsets(std::vector<TopicPartition> partitions) {
  return offsets_at(*core_, partitions, client::kEarliestTimestamp);
}
Future<std::map<TopicPartition, std::int64_t>> Consumer::end_offsets(std::vector<TopicPartition> partitions) {
  return offsets_at(*core_, partitions, client::kLatestTimestamp);
}

Future<std::vector<PartitionInfo>> Consumer::partitions_for(std::string topic) {
  OwnConsumer& own = co_await core_->enter();
  co_return co_await detail::partitions_of(own.cluster(), std::move(topic));
}
GroupMetadata Consumer::group_metadata() const {
  const auto group = core_->ask([](OwnConsumer& own) { return own.consumer().group_metadata(); });
  return {group.group_id, group.generation, group.member_id, group.group_instance_id};
}

Metrics Consumer::metrics() const {
  return core_->ask([](OwnConsumer& own) { return own.consumer().metrics(); });
}
Future<> Consumer::close(std::chrono::milliseconds timeout) {
  core_->note_exception();
  return core_->close(timeout);
}

}  // namespace dohle::v1
