#include "share/dead_letter_writer.h"

#include <array>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/produce_request.h>
#include <records/builder.h>
#include <records/reader.h>
#include <runtime/contiguous.h>

#include "fetch/partition_reader.h"
#include "shard/partition_calls.h"
#include "share/share_settings.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::uint32_t kDeadLetterReadBytes = 256U << 10U;
constexpr std::chrono::minutes kFailureLogInterval{1};
// So many failures in a row are usual while a topic is created or its leader moves.
constexpr std::uint64_t kQuietTransientFailures = 10;

// Fills one batch with the first of some dead letters, in order.
class DeadLetterBatch {
 public:
  DeadLetterBatch(const DeadLetterRoute& route, std::span<const DeadLetter> letters, std::size_t max_bytes,
                  std::int64_t timestamp_ms)
      : route_(route), letters_(letters), max_bytes_(max_bytes), timestamp_ms_(timestamp_ms), builder_({}) {}

  [[nodiscard]] std::size_t size() const { return added_; }
  [[nodiscard]] bool is_complete() const { return is_full_ || added_ == letters_.size(); }
  [[nodiscard]] Slice build() { return builder_.build(); }

  // Adds the letters below `end` without key and value.
  void add_without_record(std::int64_t end) {
    while (!is_complete() && letters_[added_].offset < end) add(std::nullopt, std::nullopt);
  }

  // Adds the letters whose records are in `batch`, and those before them, whose records no longer exist.
  void add_from(const records::BatchView& batch) {
    if (is_complete() || batch.last_offset().value() < letters_[added_].offset) return;
    records::RecordReader reader(batch);
    while (!is_complete() && letters_[added_].offset <= batch.last_offset().value() && reader.next().value_or(false)) {
      const records::RecordView& record = reader.record();
      add_without_record(record.offset.value());
      if (!is_complete() && letters_[added_].offset == record.offset.value()) add(record.key, record.value);
    }
    add_without_record(batch.next_offset().value());
  }

 private:
  void add(std::optional<Bytes> key, std::optional<Bytes> value) {
    const DeadLetter& letter = letters_[added_];
    const std::string partition = std::to_string(route_.source.partition);
    const std::string offset = std::to_string(letter.offset);
    const std::string count = std::to_string(letter.delivery_count);
    // Consumers of the topic tell the two causes apart by these values, which are therefore Kafka's.
    const std::string_view cause =
        letter.is_rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
    const std::array<records::Header, 6> headers{{{"__dlq.errors.topic", as_bytes(route_.source_topic)},
                                                  {"__dlq.errors.partition", as_bytes(partition)},
                                                  {"__dlq.errors.offset", as_bytes(offset)},
                                                  {"__dlq.errors.group", as_bytes(route_.group)},
                                                  {"__dlq.errors.delivery.count", as_bytes(count)},
                                                  {"__dlq.errors.message", as_bytes(cause)}}};
    if (builder_.uncompressed_bytes() + records::BatchBuilder::max_record_bytes(key, value, headers) > max_bytes_) {
      is_full_ = added_ > 0;
      if (is_full_) return;
      key = value = std::nullopt;  // too large for the topic; the headers still say where it is
    }
    builder_.append(timestamp_ms_, key, value, headers);
    ++added_;
  }

  const DeadLetterRoute& route_;
  std::span<const DeadLetter> letters_;
  std::size_t max_bytes_;
  std::int64_t timestamp_ms_;
  records::BatchBuilder builder_;
  std::size_t added_ = 0;
  bool is_full_ = false;
};

// Adds as many letters as one read of the source covers; none if the source cannot be read now.
Task<void> copy_dead_records(BrokerShard* here, TopicIdPartition source, std::int64_t first, DeadLetterBatch* out) {
  const auto leader = here->leader_of(source);
  if (!leader) co_return;
  if (const std::int64_t start = (*leader)->log().log_start().value(); first < start) {
    out->add_without_record(start);
    co_return;
  }
  const ReadItem item{.id = source, .read = {.from = Offset(first), .max_bytes = kDeadLetterReadBytes}};
  const auto outcomes = co_await read_partitions(*here, {&item, 1}, {.bytes = kDeadLetterReadBytes});
  const ReadOutcome& read = outcomes.front();
  const bool is_gone = read.error == ErrorCode::kOffsetOutOfRange || read.error == ErrorCode::kCorruptMessage;
  // The high watermark of a new leader may not have reached the record yet.
  if (!is_gone && (read.error != ErrorCode::kNone || (read.at_end && read.log_end.value() > first))) co_return;
  if (read.bytes == 0 && read.available > 0) co_return;  // still being downloaded
  if (const auto bytes = runtime::contiguous(read.records)) {
    records::BatchCursor cursor(bytes->bytes());
    for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) out->add_from(**batch);
  }
  out->add_without_record(first + 1);
}

bool is_transient_produce_error(ErrorCode error) {
  return protocol::is_retriable(error) || error == ErrorCode::kUnknownServerError ||
         error == ErrorCode::kBrokerNotAvailable;
}

}  // namespace

std::size_t DeadLetterWriter::max_batch_bytes(const std::string& topic) const {
  using metadata::ConfigResourceType;
  const auto& configs = here_.image()->configs();
  const config::NodeConfig& node = here_.broker().config();
  auto values = node.topic_under(configs.of(ConfigResourceType::kBroker, ""),
                                 configs.of(ConfigResourceType::kBroker, std::to_string(here_.broker().id().value())),
                                 configs.of(ConfigResourceType::kTopic, topic));
  if (!values) values = node.topic({});
  return static_cast<std::size_t>(values->get_int("max.message.bytes"));
}

void DeadLetterWriter::note_failure(const DeadLetterRoute& route, std::string_view reason, bool is_transient) {
  ++counts_.failed_writes;
  const auto now = here_.shard().clock().now();
  if (now < next_failure_log_) return;
  next_failure_log_ = now + kFailureLogInterval;
  log::at(is_transient ? log::Level::kWarn : log::Level::kError, "broker",
          "The dead letters of share group {} wait for topic '{}': {}. To archive them without a dead letter, "
          "delete the group's errors.deadletterqueue.topic.name",
          route.group, route.topic, reason);
}

Task<std::size_t> DeadLetterWriter::write(DeadLetterRoute route, std::span<const DeadLetter> letters) {
  if (route.topic.empty()) {
    log::warn("broker", "Share group {} archives {} records of {}-{} from offset {}: its dead letter topic was unset",
              route.group, letters.size(), route.source_topic, route.source.partition, letters.front().offset);
    counts_.discarded += letters.size();
    co_return letters.size();
  }
  const config::Values& server = here_.broker().config().from_file().values();
  const auto problem = dead_letter_topic_problem(server, *here_.image(), here_.broker().id().value(), route.topic);
  if (!problem.empty()) {
    note_failure(route, problem);
    co_return 0;
  }
  ErrorCode error = ErrorCode::kNone;
  if (here_.image()->topics().find(route.topic) == nullptr) {
    error = co_await create_topic(route.topic);
    if (error == ErrorCode::kNone) co_return 0;
  } else {
    DeadLetterBatch batch(route, letters, max_batch_bytes(route.topic), here_.shard().clock().wall_ms());
    if (route.copies_record) {
      co_await copy_dead_records(&here_, route.source, letters.front().offset, &batch);
    } else {
      batch.add_without_record(letters.back().offset + 1);
    }
    if (batch.size() == 0) co_return 0;
    letters = letters.first(batch.size());
    error = co_await produce(route.topic, route.source.partition, batch.build());
  }
  if (error == ErrorCode::kNone) {
    DOHLE_MARK("share.dead_letter_written");
    counts_.written += letters.size();
    transient_failures_ = 0;
    co_return letters.size();
  }
  if (is_transient_produce_error(error) && ++transient_failures_ < kQuietTransientFailures) {
    ++counts_.failed_writes;
  } else {
    note_failure(route, protocol::name(error), is_transient_produce_error(error));
  }
  co_return 0;
}

Task<ErrorCode> DeadLetterWriter::create_topic(std::string topic) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = here_.broker().settings().request_timeout_ms;
  auto& created = request.topics.emplace_back();
  created.name = Text::view(topic);
  created.num_partitions = -1;
  created.replication_factor = -1;
  created.configs.push_back({.name = "errors.deadletterqueue.group.enable", .value = Text("true")});
  created.configs.push_back({.name = "message.timestamp.type", .value = Text("CreateTime")});
  metadata::ControllerRequestContext sender;
  sender.api_version = protocol::CreateTopicsRequest::kMaxVersion;
  sender.from_this_node = true;
  const auto response = co_await here_.broker().controller().send(request, std::move(sender));
  if (!response || response->topics.empty()) co_return ErrorCode::kRequestTimedOut;
  const ErrorCode error = protocol::error_code_from(response->topics.front().error_code);
  if (error == ErrorCode::kInvalidReplicationFactor) co_return ErrorCode::kBrokerNotAvailable;  // some are down
  co_return error == ErrorCode::kTopicAlreadyExists ? ErrorCode::kNone : error;
}

Task<ErrorCode> DeadLetterWriter::produce(std::string topic, std::int32_t source_partition, Slice batch) {
  const metadata::ImageRef image = here_.image();
  const auto* known = image->topics().find(topic);
  if (known == nullptr || known->partitions.size() == 0) co_return ErrorCode::kUnknownTopicOrPartition;
  const TopicIdPartition id{known->id, source_partition % static_cast<std::int32_t>(known->partitions.size())};
  const auto* registration = known->find(id.partition);
  if (registration == nullptr || !registration->has_leader()) co_return ErrorCode::kLeaderNotAvailable;
  const std::int32_t timeout_ms = here_.broker().settings().request_timeout_ms;
  // ACLs apply to the principal of a connection, and must not depend on which broker leads the partition.
  if (registration->leader == here_.broker().id().value() && !authorizer_.is_enabled()) {
    std::vector<AppendItem> items;
    items.push_back({.id = id, .records = batch.share(), .acks = -1, .timeout_ms = timeout_ms, .connection = this});
    const auto outcomes =
        co_await call_partitions(here_, std::move(items), &append_on_partition, slow_appends_, validations_);
    co_return outcomes.front().error;
  }
  const auto peer = peers_.to(registration->leader);
  if (peer == nullptr) co_return ErrorCode::kLeaderNotAvailable;
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = timeout_ms;
  auto& data = request.topic_data.emplace_back();
  data.name = Text::view(topic);
  data.topic_id = id.topic.uuid;
  data.partition_data.push_back({.index = id.partition, .records = protocol::Records::view(batch.bytes())});
  const auto reply = co_await peer->call(request, std::chrono::milliseconds(timeout_ms));
  if (!reply || reply->message.responses.empty() || reply->message.responses.front().partition_responses.empty()) {
    co_return ErrorCode::kNetworkException;
  }
  co_return protocol::error_code_from(reply->message.responses.front().partition_responses.front().error_code);
}

}  // namespace dohle::broker
