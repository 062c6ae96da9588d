#include <dohle/share_consumer.h>

#include <algorithm>
#include <utility>

#include <client/cluster.h>
#include <client/share_consumer.h>
#include <client/unused_settings.h>

#include "convert.h"
#include "loop_core.h"
#include "poll_handover.h"

namespace dohle::v1 {

namespace detail {

// The share consumer on its shard.
class OwnShareConsumer final : public Tenant {
 public:
  OwnShareConsumer(runtime::Shard& shard, const client::ClientConfig& client, const client::ShareConsumerConfig& config,
                   AcknowledgementCallback callback)
      : Tenant(shard, client), consumer_(cluster_, config), is_explicit_(config.explicit_acknowledgement) {
    // The consumer copies its callback for each call, and the application's may have state.
    consumer_.set_acknowledgement_callback(
        [this, shared = std::make_shared<AcknowledgementCallback>(std::move(callback))](
            const dohle::TopicPartition& partition, const auto& offsets, const client::Answer<>& outcome) {
          if (!outcome) note_failure(outcome.error(), !*shared);
          if (!*shared) return;
          guarded("An acknowledgement callback", [&] { (*shared)(to_public(partition), offsets, result_of(outcome)); });
        });
  }

  [[nodiscard]] client::ShareConsumer& consumer() { return consumer_; }

  runtime::Task<Result<Records>> poll(std::shared_ptr<Pending<Records>> result, std::int64_t timeout_ms) {
    Records records = last_poll_.withdraw();
    if (records.empty() && last_poll_.reading) consumer_.limit_implicit_accept(processed_count(*last_poll_.reading));
    last_poll_ = {.result = std::move(result)};
    if (records.empty()) {
      auto polled = co_await consumer_.poll(timeout_ms);
      if (!polled) co_return error_of(polled.error());
      records = to_public(std::move(*polled));
    }
    co_return last_poll_.hand_over(std::move(records));
  }

  // For a commit. The application may be in its loop, so the records that it has not reached stay unacknowledged.
  [[nodiscard]] client::ShareConsumer& committing() {
    if (last_poll_.reading) consumer_.limit_implicit_accept(accessed_count(*last_poll_.reading));
    return consumer_;
  }

  // In implicit mode a commit accepts the records of the last poll. That poll has sent all earlier acknowledgements.
  [[nodiscard]] bool may_commit(PollState state) const {
    if (is_explicit_ || state == PollState::kReceived) return true;
    return state == PollState::kDropped && last_poll_.records.empty();
  }

  [[nodiscard]] Result<> close_result() const override { return final_acknowledgements_; }

  runtime::Task<Result<>> unsubscribe() {
    final_acknowledgements_ = {};
    co_await consumer_.unsubscribe();
    static_cast<void>(last_poll_.withdraw());  // they are released
    co_return final_acknowledgements_;
  }

 private:
  runtime::Task<void> end(std::int64_t timeout_ms) override {
    final_acknowledgements_ = {};
    return finish_within(timeout_ms, consumer_.close());
  }

  void note_failure(const client::KafkaError& cause, bool logs) {
    Error error = error_of(cause);
    error.message = "Acknowledgements failed, so their records may be delivered again: " + cause.message;
    if (logs && !is_closing()) log::warn("client", "{}", error.message);
    final_acknowledgements_ = std::move(error);
  }

  client::ShareConsumer consumer_;
  bool is_explicit_;
  LastPoll last_poll_;
  Result<> final_acknowledgements_;
};

class ShareConsumerCore : public PollingCore<OwnShareConsumer> {
 public:
  using PollingCore::PollingCore;

  [[nodiscard]] static bool is_pending(PollState state) {
    return state == PollState::kRunning || state == PollState::kInFuture;
  }
};

}  // namespace detail

using detail::OwnShareConsumer;

Result<ShareConsumer> ShareConsumer::open(const Settings& settings, ShareConsumerOptions options) {
  const auto properties = detail::to_properties(settings);
  const auto client = client::checked_client_config(properties, client::ClientKind::kShareConsumer);
  if (!client) return detail::error_of(client.error());
  const auto config = client::ShareConsumerConfig::from(properties);
  if (!config) return detail::error_of(config.error());
  return ShareConsumer(std::make_shared<detail::ShareConsumerCore>(options.loop, *client, *config,
                                                                   std::move(options.on_acknowledgement)));
}

ShareConsumer::ShareConsumer(std::shared_ptr<detail::ShareConsumerCore> core) : core_(std::move(core)) {}
ShareConsumer::~ShareConsumer() {
  if (core_) core_->close_before_destruction();
}
ShareConsumer::ShareConsumer(ShareConsumer&&) noexcept = default;
ShareConsumer& ShareConsumer::operator=(ShareConsumer&&) noexcept = default;

Result<> ShareConsumer::subscribe(std::vector<std::string> topics) {
  if (core_->is_closing()) return detail::client_closed();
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
  OwnShareConsumer& own = co_await core_->enter();
  co_return co_await own.unsubscribe();
}

Future<Records> ShareConsumer::poll(std::chrono::milliseconds timeout) {
  if (detail::ShareConsumerCore::is_pending(core_->poll_state())) {
    return detail::ready_future<Records>(detail::poll_in_progress());
  }
  return core_->start_poll(timeout.count());
}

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
  const detail::PollState state = core_->poll_state();
  if (detail::ShareConsumerCore::is_pending(state)) co_return detail::poll_in_progress();
  OwnShareConsumer& own = co_await core_->enter();
  if (!own.may_commit(state)) co_return Each<TopicPartition>();
  const std::int64_t timeout_ms = timeout ? timeout->count() : own.api_timeout_ms();
  co_return detail::each_of<void>(co_await own.committing().commit_sync(timeout_ms), 0);
}

void ShareConsumer::commit_async() {
  core_->tell([state = core_->poll_state()](OwnShareConsumer& own) {
    if (!own.is_closing() && own.may_commit(state)) own.committing().commit_async();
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
