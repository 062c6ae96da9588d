#include "runtime/thread_output.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "runtime/task_offsets.h"

namespace dohle::v1::streams::detail {
namespace {

// Changelog records wait for the commit, which keeps transactions short. Beyond this they are sent as they come.
constexpr std::size_t kStreamAfterBytes = std::size_t{1} << 20U;
constexpr std::size_t kMaxHeldBytes = std::size_t{8} << 20U;

}  // namespace

ThreadOutput::ThreadOutput(runtime::Shard& shard, const Instance& instance, std::size_t thread, OutputContext& context)
    : shard_(shard), instance_(instance), thread_(thread), context_(context) {
  const StreamsConfig& config = instance.config;
  main_ = make_producer(config.is_exactly_once, false);
  const auto has_changelog = [](const auto& store) { return store.second.logging; };
  if (config.is_exactly_once || std::ranges::none_of(instance.plan->graph.stores(), has_changelog)) return;
  separate_ = make_producer(config.fences_changelogs, true);
}

std::shared_ptr<TaskOutput> ThreadOutput::make_producer(bool is_transactional, bool is_for_changelogs) const {
  ClientSettings<client::ProducerConfig> settings = instance_.config.producer;
  settings.client =
      instance_.client_config(settings.client, thread_, is_for_changelogs ? "changelog-producer" : "producer");
  if (is_transactional) {
    constexpr std::int32_t kMaxIdempotentRequests = 5;
    client::ProducerConfig& own = settings.own;
    own.transactional_id =
        fmt::format("{}-{}-{}", instance_.plan->application_id, instance_.directory.process_id(), thread_ + 1);
    own.acks = -1;
    own.enable_idempotence = true;
    own.retries = std::max<std::int64_t>(own.retries, 1);
    own.max_in_flight_requests_per_connection =
        std::min(own.max_in_flight_requests_per_connection, kMaxIdempotentRequests);
  }
  return std::make_shared<TaskOutput>(shard_, settings, context_);
}

runtime::Task<Result<>> ThreadOutput::open() {
  if (separate_) STREAMS_CO_TRY(co_await main_->open());
  const Result<> opened = co_await changelogs().open();
  // The producer has an error of its own if it was closed, or a topic could not be looked up.
  if (opened || changelogs().error()) co_return opened;
  Error error = opened.error();
  const std::string need =
      error.code == ErrorCode::kTransactionalIdAuthorizationFailed
          ? fmt::format("the ACL Write on the transactional ids with the prefix '{}-'", instance_.plan->application_id)
          : "a transaction coordinator";
  error.message = fmt::format(
      "Writing in transactions needs {}. processing.guarantee=at_least_once with state.changelog.fencing=false writes "
      "without them, at the risk of duplicates and wrong state after a failure. The cause: {}",
      need, error.message);
  co_return error;
}

runtime::Task<void> ThreadOutput::close(std::int64_t timeout_ms) {
  if (const auto producer = separate_) co_await producer->close(timeout_ms);
  co_await main_->close(timeout_ms);
}

void ThreadOutput::begin_slice(bool is_slow) {
  is_slow_ = is_slow;
  if (is_slow) main_->hold();
  if (separate_ && !streaming_since_ms_) separate_->hold();
  if (main_->is_in_transaction() && !streaming_since_ms_) streaming_since_ms_ = now_ms();
}

bool ThreadOutput::should_stream_changelogs() const {
  return separate_ && separate_->is_transactional() && !is_slow_ && separate_->held_bytes() > kStreamAfterBytes;
}

bool ThreadOutput::is_congested() const {
  const auto needs_drain = [](const TaskOutput& producer) { return producer.is_congested() || producer.error(); };
  return needs_drain(*main_) || needs_drain(changelogs()) || should_stream_changelogs() ||
         (is_slow_ && !main_->is_transactional());
}

runtime::Task<Result<>> ThreadOutput::drain() {
  Result<> result;
  if (is_slow_) result = co_await flush_results();
  if (should_stream_changelogs()) {
    streaming_since_ms_ = now_ms();
    separate_->release();
  }
  if (result) result = co_await main_->drain();
  if (result && separate_) result = co_await separate_->drain();
  co_return result;
}

bool ThreadOutput::wants_commit() const {
  const std::int64_t max_open_ms = instance_.config.producer.own.transaction_timeout_ms / 3;
  return changelogs().held_bytes() > kMaxHeldBytes ||
         (streaming_since_ms_ && now_ms() - *streaming_since_ms_ > max_open_ms);
}

runtime::Task<Result<>> ThreadOutput::flush_results() {
  if (main_->is_transactional()) co_return Result<>();
  co_return co_await main_->flush();
}

runtime::Task<Result<>> ThreadOutput::flush() {
  streaming_since_ms_.reset();
  if (const Result<> sent = co_await main_->flush(); !sent || !separate_) co_return sent;
  co_return co_await separate_->flush();
}

runtime::Task<bool> ThreadOutput::learn_size_limits(client::Admin& admin) {
  // The limit applies after compression, so no size before it is known to be too large.
  if (instance_.config.producer.own.compression.type != records::CompressionType::kNone) co_return false;
  const auto known = context_.size_limits;
  std::vector<std::string> topics = main_->topics();
  for (std::string& topic : changelogs().topics()) {
    if (std::ranges::count(topics, topic) == 0) topics.push_back(std::move(topic));
  }
  for (const auto answers = co_await topic_settings(admin, std::move(topics), "max.message.bytes");
       const auto& [topic, bytes] : answers) {
    context_.size_limits[topic] = static_cast<std::size_t>(bytes);
  }
  co_return context_.size_limits != known;
}

std::int64_t ThreadOutput::sent_records() const {
  return main_->sent_records() + (separate_ ? separate_->sent_records() : 0);
}

}  // namespace dohle::v1::streams::detail
