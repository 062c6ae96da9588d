#include "core/task_context.h"

#include <algorithm>
#include <vector>

#include <base/log.h>
#include <base/streams_late_records.h>
#include <fmt/format.h>

namespace dohle::v1::streams::detail {
namespace {

RecordCollector& required(RecordCollector* collector) {
  if (collector == nullptr) throw TaskFailure{{ErrorCode::kInvalidRequest, "This task cannot write to topics"}};
  return *collector;
}

std::string describe_origin(const Origin& origin) {
  if (origin.topic == nullptr) return "a punctuation";
  return fmt::format("the record at topic {}, partition {}, offset {}", *origin.topic, origin.partition, origin.offset);
}

}  // namespace

void TaskContext::drop(const DropReason& reason, std::string_view where) {
  constexpr std::int64_t kWindowMs = 60'000;
  constexpr std::int64_t kMaxLines = 10;
  ++metrics.dropped_records;
  DropLogWindow& window = drop_log_windows_[reason.index];
  std::int64_t unlogged = 0;
  if (window.records == 0 || now_ms < window.start_ms || now_ms >= add_ms(window.start_ms, kWindowMs)) {
    unlogged = std::exchange(window, {.start_ms = now_ms}).records - kMaxLines;
  }
  if (++window.records > kMaxLines) return;
  std::string details;
  if (reason.index == dropped::kLate.index) {
    details = fmt::format(" (timestamp {}, stream time {})", record->timestamp_ms, stream_time_ms);
  }
  if (unlogged > 0) details += fmt::format("; {} more such records were not logged", unlogged);
  if (window.records == kMaxLines) details += "; further such records are only counted for up to a minute";
  dohle::log::at(reason.level, "streams", "Task {} skips {}{} in {}: {}{}", name(),
                 origin.topic == nullptr ? "a record from " : "", describe_origin(origin), where, reason.cause,
                 details);
}

void TaskContext::report_late(std::string_view cause) {
  const Origin last = std::exchange(last_late_, origin);
  if (origin.topic != nullptr && origin.topic == last.topic && origin.offset == last.offset) return;
  if (!config.late_topic.empty() && collector != nullptr) {
    send_dead_letter(config.late_topic, "LateRecord", cause);
    return;
  }
  std::int64_t& count = processor_times_ms[std::string(StreamsLateRecords::kCountName)];
  count = add_ms(count, 1);
  processor_times_ms[std::string(StreamsLateRecords::kTimeName)] = now_ms;
}

void TaskContext::send(const OutputRecord& output) {
  const Result<> sent = required(collector).send(output);
  if (sent) return;
  Error error = sent.error();
  // Other errors may belong to an earlier record.
  if (error.code != ErrorCode::kMessageTooLarge || !collector->is_too_large(output)) throw TaskFailure{error};
  error.message += "; caused by " + describe_origin(origin);
  // A store must not differ from its changelog.
  if (output.is_changelog) throw TaskFailure{error};
  decide(&ExceptionHandlers::production, config.on_production_error, "ProductionError",
         {.cause = sent.error().message, .output_topic = output.topic}, error);
}

std::int32_t TaskContext::partition_count(std::string_view topic) const {
  const Result<std::int32_t> count = required(collector).partition_count(topic);
  if (!count) throw TaskFailure{count.error()};
  return *count;
}

const std::string* TaskContext::intern(std::string_view topic) {
  const auto found = topics_.find(topic);
  return found != topics_.end() ? &*found : &*topics_.emplace(topic).first;
}

void TaskContext::handle_error(std::string_view node, std::string_view cause) {
  const std::string subject = describe_origin(origin);
  if (node.empty()) {
    decide(&ExceptionHandlers::deserialization, config.on_deserialization_error, "DeserializationError",
           {.cause = cause},
           {ErrorCode::kInvalidRecord, fmt::format("Task {} cannot deserialize {}: {}", name(), subject, cause)});
  } else {
    decide(
        &ExceptionHandlers::processing, config.on_processing_error, "ProcessingError", {.cause = cause, .node = node},
        {ErrorCode::kInvalidRecord, fmt::format("Task {} cannot process {} in {}: {}", name(), subject, node, cause)});
  }
}

void TaskContext::decide(ExceptionHandler ExceptionHandlers::* handler, HandlerResponse policy, std::string_view stage,
                         FailedRecord failed, const Error& error) {
  ++metrics.failed_records;
  if (!config.dead_letter_topic.empty() && collector != nullptr) {
    send_dead_letter(config.dead_letter_topic, stage, failed.cause);
  }
  if (handlers != nullptr && handlers->*handler) {
    failed.task_id = id;
    failed.headers = origin.input != nullptr ? origin.input->headers : record->headers;
    if (origin.topic != nullptr) failed.origin = RecordOrigin{*origin.topic, origin.partition, origin.offset};
    if (origin.input != nullptr) {
      failed.key = origin.input->key;
      failed.value = origin.input->value;
    }
    try {
      policy = (handlers->*handler)(failed);
    } catch (const std::exception& failure) {
      throw TaskFailure{
          {error.code, fmt::format("{}; the exception handler threw: {}", error.message, failure.what())}};
    }
  }
  if (policy != HandlerResponse::kSkip) throw TaskFailure{error};
  ++metrics.dropped_records;
  dohle::log::warn("streams", "{}; skipping it", error.message);
}

// The original bytes, with the headers of KIP-1034.
void TaskContext::send_dead_letter(std::string_view topic, std::string_view stage, std::string_view cause) const {
  constexpr std::size_t kMaxCauseBytes = 8 << 10;  // it may quote the record
  const ConsumerRecord* input = origin.input;
  const std::span<const Header> original = input != nullptr ? input->headers : record->headers;
  const std::string partition = std::to_string(origin.partition);
  const std::string offset = std::to_string(origin.offset);
  std::vector<Header> headers(original.begin(), original.end());
  headers.insert(headers.end(), {{"__streams.errors.exception", stage},
                                 {"__streams.errors.message", cause.substr(0, kMaxCauseBytes)},
                                 {"__streams.errors.topic", origin.topic != nullptr ? Bytes(*origin.topic) : Bytes()},
                                 {"__streams.errors.partition", partition},
                                 {"__streams.errors.offset", offset}});
  const Bytes key = input != nullptr ? input->key : Bytes();
  OutputRecord letter{
      .topic = topic,
      .timestamp_ms = std::max(kNoTimeMs, input != nullptr ? input->timestamp_ms : record->timestamp_ms),
      .key = key,
      .value = input != nullptr ? input->value : Bytes(),
      .headers = headers,
      .partition_key = key};
  if (collector->is_too_large(letter)) {  // the added headers still say where the record is
    letter.key = letter.value = letter.partition_key = {};
    letter.headers = letter.headers.subspan(original.size());
  }
  if (const Result<> sent = collector->send(letter); !sent) throw TaskFailure{sent.error()};
}

}  // namespace dohle::v1::streams::detail
