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

enum class HandlerResponse : std::uint8_t {
  kFail,  // fail the task, which reaches Listeners::on_error
  kSkip,  // log the error, count the record as dropped, and continue
};

// What went wrong, and with which input. The views are valid only during the call.
struct FailedRecord {
  std::string_view cause = {};  // the message of the error
  TaskId task_id = {};
  std::optional<RecordOrigin> origin = {};  // of the input record; absent in a punctuation
  Bytes key = {};                           // of the input record; null if it has waited in a cache or buffer since
  Bytes value = {};                         // likewise
  std::span<const Header> headers = {};
  std::string_view node = {};          // of a processing error
  std::string_view output_topic = {};  // of a production error
};

// All stream threads call a handler concurrently. After a failure it may be called again for the same record. If it
// throws, the task fails.
using ExceptionHandler = std::function<HandlerResponse(const FailedRecord&)>;

// A handler that is set overrides the setting of the same name, such as `production.exception.handler`. A dead letter
// is written whatever it returns.
struct ExceptionHandlers {
  // For an input record whose key or value cannot be read, or whose timestamp cannot be extracted.
  ExceptionHandler deserialization = {};
  // For an exception from a function, processor or punctuator, or from a serde at a sink or store. Skipping the record
  // keeps the effects that it had before the failing node.
  ExceptionHandler processing = {};
  // For a result that exceeds `max.request.size` or, without compression, its topic's `max.message.bytes`. Skipping it
  // leaves the other results of its input record in place. A changelog record is never skipped.
  ExceptionHandler production = {};
};

}  // namespace dohle::DOHLE_V1::streams
