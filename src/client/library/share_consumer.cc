#include <dohle/share_consumer.h>

#include <algorithm>
#include <utility>

#include <client/cluster.h>
#include <client/share_consumer.h>

#include "convert.h"
#include "loop_core.h"
#include "polled.h"

namespace dohle::v1 {

namespace detail {

// The share consumer on its shard.
class OwnShareConsumer final : public Tenant {
 public:
  OwnShareConsumer(runtime::Shard& shard, const client::ClientConfig& client, const client::ShareConsumerConfig& config,
                   AcknowledgementCallback callback)
      : cluster_(shard, client), consumer_(cluster_, config), is_explicit_(config.explicit_acknowledgement) {
    if (!callback) return;
    // The consumer copies its callback for each call, and the application's may have state.
    consumer_.set_acknowledgement_callback(
        [shared = std::make_shared<AcknowledgementCallback>(std::move(callback))](
            const dohle::TopicPartition& partition, const auto& offsets, const client::Answer<>& outcome) {
          guarded("An acknowledgement callback", [&] { (*shared)(to_public(partition), offsets, result_of(outcome)); });
        });
  }

  [[nodiscard]] client::ShareConsumer& consumer() { return consumer_; }
  [[nodiscard]] bool is_explicit() const { return is_explicit_; }
  [[nodiscard]] std::int64_t patience_ms() const override { return kCloseTimeoutMs; }

  runtime::Task<Result<Records>> poll(std::int64_t timeout_ms) {
    auto polled = co_await consumer_.poll(timeout_ms);
    if (!polled) co_return error_of(polled.error());
    co_return to_public(std::move(*polled));
  }

  runtime::Task<Result<Each<TopicPartition>>> commit(std::optional<std::chrono::milliseconds> timeout) {
    const std::int64_t timeout_ms = timeout ? timeout->count() : cluster_.config().default_api_timeout_ms;
    co_return each_of<void>(co_await consumer_.commit_sync(timeout_ms), 0);
  }

  runtime::Task<Result<>> unsubscribe() {
    co_await consumer_.unsubscribe();
    co_return Result<>();
  }

 private:
  static constexpr std::int64_t kCloseTimeoutMs = 30'000;

  runtime::Task<void> end(std::int64_t timeout_ms) override {
    runtime::Executor& executor = cluster_.shard().executor();
    const auto timer = executor.start_timer(std::chrono::milliseconds(timeout_ms), [this] { cluster_.cut(); });
    co_await consumer_.close();
    executor.cancel_timer(timer);
    co_await cluster_.close();
  }

  client::Cluster cluster_;
  client::ShareConsumer consumer_;
  bool is_explicit_;
};

// In implicit mode, a commit or poll accepts the records of the last poll, so it must not run before the application
// has taken them. That is checked on the calling thread: the shard may have finished the poll long before.
class ShareConsumerCore : public ClientCore<OwnShareConsumer> {
 public:
  using ClientCore::ClientCore;

  [[nodiscard]] bool has_pending_poll() {
    const auto hold = monitor_.enter();
    const auto poll = last_poll_.lock();
    return poll != nullptr && !poll->is_taken;
  }

  [[nodiscard]] Future<Records> poll(std::int64_t timeout_ms) {
    if (has_pending_poll()) return reject<Records>("Another poll() of this consumer is in progress");
    auto pending = std::make_shared<Pending<Records>>(loop().weak_from_this());
    {
      const auto hold = monitor_.enter();
      last_poll_ = pending;
    }
    return launch<Records>(std::move(pending), [timeout_ms](OwnShareConsumer& own) { return own.poll(timeout_ms); });
  }

  [[nodiscard]] Future<Each<TopicPartition>> commit(std::optional<std::chrono::milliseconds> timeout) {
    if (has_pending_poll()) return reject<Each<TopicPartition>>("A poll() of this consumer is under way");
    return launch<Each<TopicPartition>>([timeout](OwnShareConsumer& own) { return own.commit(timeout); });
  }

 private:
  template <typename T>
  [[nodiscard]] Future<T> reject(const char* message) {
    auto pending = std::make_shared<Pending<T>>(loop().weak_from_this());
    pending->set(Error{ErrorCode::kInvalidRequest, message});
    return Future<T>(std::move(pending));
  }

  runtime::Monitor monitor_;  // the acknowledgement callback may commit from the consumer's thread
  std::weak_ptr<Pending<Records>> last_poll_;
};

}  // namespace detail

using detail::OwnShareConsumer;

Result<ShareConsumer> ShareConsumer::open(const Settings& settings, ShareConsumerOptions options) {
  const auto properties = detail::to_properties(settings);
  const auto client = client::ClientConfig::from(properties);
  if (!client) return detail::error_of(client.error());
  const auto config = client::ShareConsumerConfig::from(properties);
  if (!config) return detail::error_of(config.error());
  const auto make = [&](runtime::Shard& shard) {
    return std::make_shared<OwnShareConsumer>(shard, *client, *config, std::move(options.on_acknowledgement));
  };
  return ShareConsumer(std::make_shared<detail::ShareConsumerCore>(detail::LoopCore::of(options.loop), make));
}

ShareConsumer::ShareConsumer(std::shared_ptr<detail::ShareConsumerCore> core) : core_(std::move(core)) {}
ShareConsumer::~ShareConsumer() = default;
ShareConsumer::ShareConsumer(ShareConsumer&&) noexcept = default;
ShareConsumer& ShareConsumer::operator=(ShareConsumer&&) noexcept = default;

Result<> ShareConsumer::subscribe(std::vector<std::string> topics) {
  if (topics.empty() || std::ranges::any_of(topics, &std::string::empty)) {
    return Error{ErrorCode::kInvalidTopicException, "A subscription needs at least one topic, and no empty name"};
  }
  core_->tell(
      [topics = std::move(topics)](OwnShareConsumer& own) mutable { own.consumer().subscribe(std::move(topics)); });
  return {};
}

std::vector<std::string> ShareConsumer::subscription() const {
  return core_->ask([](OwnShareConsumer& own) { return own.consumer().subscription(); });
}

Future<> ShareConsumer::unsubscribe() {
  return core_->launch<void>([](OwnShareConsumer& own) { return own.unsubscribe(); });
}

Future<Records> ShareConsumer::poll(std::chrono::milliseconds timeout) { return core_->poll(timeout.count()); }

void ShareConsumer::wakeup() {
  core_->loop().post([own = core_->own()] { own->consumer().wakeup(); });
}

Result<> ShareConsumer::acknowledge(const ConsumerRecord& record, AcknowledgeType type) {
  return core_->ask([&](OwnShareConsumer& own) {
    return detail::result_of(own.consumer().acknowledge(record.topic, record.partition, record.offset,
                                                        static_cast<client::AcknowledgeType>(type)));
  });
}

Future<Each<TopicPartition>> ShareConsumer::commit_sync(std::optional<std::chrono::milliseconds> timeout) {
  return core_->commit(timeout);
}

void ShareConsumer::commit_async() {
  core_->tell([is_polling = core_->has_pending_poll()](OwnShareConsumer& own) {
    if (!own.is_closing() && (!is_polling || own.is_explicit())) own.consumer().commit_async();
  });
}

std::optional<std::chrono::milliseconds> ShareConsumer::acquisition_lock_timeout() const {
  const auto ms = core_->ask([](OwnShareConsumer& own) { return own.consumer().acquisition_lock_timeout_ms(); });
  return ms ? std::optional(std::chrono::milliseconds(*ms)) : std::nullopt;
}

Metrics ShareConsumer::metrics() const {
  return core_->ask([](OwnShareConsumer& own) { return own.consumer().metrics(); });
}

Future<> ShareConsumer::close(std::chrono::milliseconds timeout) { return core_->close(timeout); }

}  // namespace dohle::v1
