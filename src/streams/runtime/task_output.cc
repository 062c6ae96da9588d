#include "runtime/task_output.h"

#include <chrono>
#include <optional>
#include <utility>

#include <base/varint.h>
#include <client/partitioner.h>
#include <fmt/format.h>
#include <records/builder.h>

namespace dohle::v1::streams::detail {
namespace {

std::optional<dohle::Bytes> to_optional(Bytes bytes) {
  return bytes.is_null() ? std::nullopt : std::optional(as_bytes(bytes.text()));
}

// The exact size of an uncompressed batch that holds only `record`.
std::size_t single_batch_bytes(const OutputRecord& record) {
  const auto with_length = [](std::size_t size) { return size + varlong_size(static_cast<std::int64_t>(size)); };
  constexpr std::size_t kAttributesAndDeltas = 3;
  std::size_t bytes = kAttributesAndDeltas + with_length(record.key.size()) + with_length(record.value.size()) +
                      varlong_size(std::ssize(record.headers));
  for (const Header& header : record.headers)
    bytes += with_length(header.key.size()) + with_length(header.value.size());
  return records::kBatchHeaderBytes + with_length(bytes);
}

}  // namespace

TaskOutput::TaskOutput(runtime::Shard& shard, const ClientSettings<client::ProducerConfig>& settings,
                       OutputContext& context)
    : transactional_id_(settings.own.transactional_id),
      max_block_ms_(settings.own.max_block_ms),
      context_(context),
      cluster_(shard, settings.client),
      producer_(cluster_, settings.own) {
  producer_.set_send_condition(context.may_send);
}

runtime::Task<Result<>> TaskOutput::open() {
  if (is_transactional()) {
    STREAMS_CO_TRY(co_await producer_.init_transactions());
  }
  for (const std::string& topic : context_.partitioned_topics) {
    const auto found = co_await cluster_.topic(topic, max_block_ms_, true);
    if (!found) co_return fail(topic, found.error());
    (void)known_partition_count(topic);
  }
  co_return Result<>();
}

runtime::Task<void> TaskOutput::close(std::int64_t timeout_ms) {
  if (std::exchange(is_closing_, true)) {
    co_await closed_.wait();
    co_return;
  }
  if (!error_) error_ = {ErrorCode::kNetworkException, "The producer is closed"};
  runtime::Executor& executor = cluster_.shard().executor();
  const auto timer = executor.start_timer(std::chrono::milliseconds(timeout_ms), [this] { cluster_.cut(); });
  co_await producer_.close(timeout_ms);
  executor.cancel_timer(timer);
  co_await cluster_.close();
  closed_.set();
}

Error TaskOutput::fail(std::string_view topic, const client::KafkaError& cause) {
  if (error_) return *error_;
  error_ = to_error(cause);
  error_->message = fmt::format("Cannot write to {}: {}", topic, cause.message);
  return *error_;
}

// The client forgets a topic when its leader changes, so the last count is kept.
std::int32_t TaskOutput::known_partition_count(std::string_view topic) {
  auto found = partition_counts_.find(topic);
  if (found == partition_counts_.end()) found = partition_counts_.emplace(topic, 0).first;
  const client::TopicInfo* info = cluster_.metadata().topic(topic);
  if (info != nullptr && !info->partitions.empty()) found->second = static_cast<std::int32_t>(info->partitions.size());
  return found->second;
}

// A task cannot wait. For a topic that is chosen per record, it starts again once open() has looked the topic up.
Result<std::int32_t> TaskOutput::partition_count(std::string_view topic) {
  if (const std::int32_t count = known_partition_count(topic); count > 0) return count;
  context_.partitioned_topics.emplace(topic);
  return Error{ErrorCode::kUnknownTopicOrPartition, fmt::format("The partitions of topic {} are not known yet", topic)};
}

client::Answer<> TaskOutput::begin_transaction() {
  if (!is_transactional() || std::exchange(is_in_transaction_, true)) return {};
  return producer_.begin_transaction();
}

client::ProducerRecord TaskOutput::to_producer_record(const OutputRecord& record) {
  headers_.clear();
  for (const Header& header : record.headers) headers_.push_back({header.key, to_optional(header.value)});
  client::ProducerRecord out{record.topic, {}, {}, to_optional(record.key), to_optional(record.value), headers_};
  if (record.partition >= 0) out.partition = record.partition;
  if (record.timestamp_ms >= 0) out.timestamp_ms = record.timestamp_ms;
  return out;
}

std::optional<std::string> TaskOutput::size_problem(const OutputRecord& record) {
  const client::Answer<> checked = producer_.check(to_producer_record(record));
  if (!checked && checked.error().code == protocol::ErrorCode::kMessageTooLarge) return checked.error().message;
  const auto limit = context_.size_limits.find(record.topic);
  if (limit == context_.size_limits.end()) return std::nullopt;
  const std::size_t bytes = single_batch_bytes(record);
  if (bytes <= limit->second) return std::nullopt;
  return fmt::format("The message is {} bytes, and the topic's max.message.bytes is {}", bytes, limit->second);
}

bool TaskOutput::is_too_large(const OutputRecord& record) { return size_problem(record).has_value(); }

// Nothing if the record has to wait.
std::optional<client::Answer<>> TaskOutput::try_send(const OutputRecord& record) {
  client::ProducerRecord out = to_producer_record(record);
  if (!out.partition && !record.partition_key.is_null() && record.partition_key.size() != record.key.size()) {
    const std::int32_t count = known_partition_count(record.topic);
    if (count == 0) return std::nullopt;
    out.partition = client::partition_for_key(as_bytes(record.partition_key.text()), count);
  }
  std::pair<const Partition, std::int64_t>* changelog = nullptr;
  if (record.is_changelog) {
    if (last_changelog_ == nullptr || last_changelog_->first.partition != record.partition ||
        last_changelog_->first.topic != record.topic) {
      last_changelog_ = &*acknowledged_.try_emplace({std::string(record.topic), record.partition}).first;
    }
    changelog = last_changelog_;
  }
  client::Producer::Callback done = [this, changelog](const client::Answer<client::RecordMetadata>& stored) {
    if (!stored) {
      fail(changelog != nullptr ? changelog->first.topic : "an output or repartition topic", stored.error());
    } else if (changelog != nullptr) {
      changelog->second = std::max(changelog->second, stored->offset + 1);
    }
  };
  return producer_.send_now(out, done);
}

void TaskOutput::keep(const OutputRecord& record) {
  Waiting& waiting = backlog_.emplace_back();
  std::size_t size = record.topic.size() + record.key.size() + record.value.size() + record.partition_key.size();
  for (const Header& header : record.headers) size += header.key.size() + header.value.size();
  waiting.bytes.reserve(size);
  if (is_holding_) held_bytes_ += sizeof(Waiting) + size;
  const auto copy = [&](Bytes bytes) {
    if (bytes.is_null()) return bytes;
    waiting.bytes += bytes.text();
    return Bytes(std::string_view(waiting.bytes).substr(waiting.bytes.size() - bytes.size()));
  };
  for (const Header& header : record.headers) waiting.headers.push_back({copy(header.key).text(), copy(header.value)});
  waiting.record = {copy(record.topic).text(), record.partition, record.timestamp_ms,        copy(record.key),
                    copy(record.value),        waiting.headers,  copy(record.partition_key), record.is_changelog};
}

Result<> TaskOutput::send(const OutputRecord& record) {
  if (error_) return *error_;
  // Before the producer sees it, which would fail the transaction.
  if (const auto problem = size_problem(record)) {
    return Error{ErrorCode::kMessageTooLarge, fmt::format("Cannot write to {}: {}", record.topic, *problem)};
  }
  if (const auto begun = begin_transaction(); !begun) return fail(record.topic, begun.error());
  ++sent_records_;
  const auto sent = is_holding_ || !backlog_.empty() ? std::nullopt : try_send(record);
  if (!sent) keep(record);
  if (sent && !*sent) return fail(record.topic, sent->error());
  return {};
}

void TaskOutput::release() {
  is_holding_ = false;
  held_bytes_ = 0;
}

runtime::Task<Result<>> TaskOutput::drain() {
  while (is_congested() && !error_) {
    const OutputRecord& record = backlog_.front().record;
    std::optional<client::Answer<>> outcome = try_send(record);
    const bool is_taken = outcome.has_value();
    if (!is_taken) outcome = co_await producer_.wait_to_send(to_producer_record(record), max_block_ms_);
    if (!*outcome) fail(record.topic, outcome->error());
    if (is_taken) backlog_.pop_front();
  }
  co_return error_ ? Result<>(*error_) : Result<>();
}

runtime::Task<Result<>> TaskOutput::flush() {
  release();
  if (co_await drain()) co_await producer_.flush();
  co_return error_ ? Result<>(*error_) : Result<>();
}

std::vector<std::string> TaskOutput::missing_topics() const {
  std::vector<std::string> names;
  for (const auto& [name, topic] : cluster_.metadata().topics) {
    if (topic.error == protocol::ErrorCode::kUnknownTopicOrPartition) names.push_back(name);
  }
  return names;
}

Result<> TaskOutput::check_topic_ids(const std::map<std::string, dohle::Uuid>& expected) {
  for (const auto& [name, id] : expected) {
    if (!was_recreated(cluster_, name, id)) continue;
    return Error{ErrorCode::kUnknownTopicId, fmt::format("Topic {} has been re-created", name)};
  }
  return {};
}

runtime::Task<Result<>> TaskOutput::commit_transaction(client::Offsets offsets, client::GroupMetadata group) {
  STREAMS_CO_TRY(begin_transaction());
  STREAMS_CO_TRY(co_await producer_.send_offsets(std::move(offsets), std::move(group)));
  STREAMS_CO_TRY(co_await producer_.commit_transaction());
  is_in_transaction_ = false;
  co_return Result<>();
}

}  // namespace dohle::v1::streams::detail
