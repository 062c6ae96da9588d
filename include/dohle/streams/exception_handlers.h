// Callbacks that decide about a record that has failed, for Topology::set_exception_handlers().
//
//   topology.set_exception_handlers({.production = [](const FailedRecord& failed) {
//     return failed.output_topic == "previews" ? HandlerResponse::kSkip : HandlerResponse::kFail;
//   }});
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include <dohle/record.h>
#include <dohle/streams/processor.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// The result of an ExceptionHandler. A failed task reports kInvalidRecord, or kMessageTooLarge for a production error.
enum class HandlerResponse : std::uint8_t {
  kFail,  // fail the task, which reaches Listeners::on_error
  kSkip,  // log the error, count the record as dropped, and continue
};

// What went wrong, and with which input. The views are valid only during the call. For a result that is emitted because
// a window closes (EmitStrategy::kOnWindowClose, or an unmatched record of a join), the input is the record that
// advanced stream time, as in Java.
struct FailedRecord {
  std::string_view cause = {};  // the message of the error
  TaskId task_id = {};
  std::optional<RecordOrigin> origin = {};  // of the input record; absent in a punctuation
  Bytes key = {};                           // as in the input topic; null in a punctuation, or after a cache or buffer
  Bytes value = {};                         // null in the same cases as `key`
  std::span<const Header> headers = {};     // of the input record; after a cache or buffer, of the buffered one
  std::string_view node = {};               // the name of the node that failed; empty unless it is a processing error
  std::string_view output_topic = {};       // empty unless it is a production error
};

// Runs on the thread of the task that failed, so several threads may call it concurrently. After a failure it may be
// called again for the same record. If it throws, the task fails.
using ExceptionHandler = std::function<HandlerResponse(const FailedRecord&)>;

// A handler that is set overrides the setting of the same name, such as `production.exception.handler`. If
// `errors.dead.letter.queue.topic.name` is set, a dead letter is written whatever the handler returns, except for a
// record of a global store.
struct ExceptionHandlers {
  // For an input record whose key or value cannot be read, or whose timestamp cannot be extracted.
  ExceptionHandler deserialization = {};
  // For a std::exception from a function, processor or punctuator, or from a serde at a sink or store; an exception of
  // another type always fails the task. Skipping ends only the work of the failing node: earlier writes and results
  // remain, and the other children of its parent still receive the record.
  ExceptionHandler processing = {};
  // For a result that exceeds `max.request.size` or, without compression, its topic's `max.message.bytes`. Skipping it
  // leaves the other results of its input record in place. A changelog record is never skipped.
  ExceptionHandler production = {};
};

}  // namespace dohle::DOHLE_V1::streams
