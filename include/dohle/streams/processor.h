// The Processor API: nodes that you write yourself, with stores and timers.
//
//   class Counter : public Processor<std::string, std::string, std::string, std::int64_t> {
//     void init() override { counts_ = context().get_state_store<KeyValueStore<std::string, std::int64_t>>("counts"); }
//     void process(const Record<std::string, std::string>& record) override {
//       if (!record.key) return;
//       const std::int64_t count = counts_.get(*record.key).value_or(0) + 1;
//       counts_.put(*record.key, count);
//       forward(record.key, count);
//     }
//     KeyValueStore<std::string, std::int64_t> counts_;
//   };
//
// Each task has its own instance and calls it from one thread at a time. A std::exception from process() or a
// punctuator fails the record, and `processing.exception.handler` decides whether it is skipped. An exception of
// another type, or any from init(), always fails the task; one from close() is logged. forward() and the stores throw
// too, to end a failed task: do not swallow their exceptions with catch (...).
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <dohle/streams/record.h>
#include <dohle/streams/stores.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// A task runs one sub-topology on one partition of its source topics. In a KafkaStreams, both numbers are -1 for the
// task of the global stores.
struct TaskId {
  std::int32_t subtopology = 0;
  std::int32_t partition = 0;
  // As Kafka writes it: "0_3".
  [[nodiscard]] std::string to_string() const { return std::to_string(subtopology) + "_" + std::to_string(partition); }
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

// Where the record being processed was read.
struct RecordOrigin {
  std::string_view topic;  // copy it to keep it beyond the current call
  std::int32_t partition = -1;
  std::int64_t offset = -1;
};

// The clock of a punctuator. Stream time advances only when a record is processed. It is committed, so a task that
// restarts does not repeat the stream-time calls that were due before its last commit.
enum class PunctuationType : std::uint8_t {
  kStreamTime,     // by the highest timestamp processed; after the first record, then at multiples of the interval
  kWallClockTime,  // by the system clock; first after one interval
};

// A scheduled punctuator. Destroying this object does not cancel it.
class Cancellable {
 public:
  Cancellable() = default;
  // For the library.
  explicit Cancellable(std::shared_ptr<bool> is_cancelled) : is_cancelled_(std::move(is_cancelled)) {}
  // Stops further calls. Call it on the task's thread, from the processor or a punctuator. It does nothing if the
  // object was default-constructed or is already cancelled.
  void cancel() {
    if (is_cancelled_) *is_cancelled_ = true;
  }

 private:
  std::shared_ptr<bool> is_cancelled_;
};

// A processor's access to its task. The task owns it. Use it only from that processor's init(), process(), close() and
// punctuators.
class ProcessorContext {
 public:
  // The `application.id`.
  [[nodiscard]] virtual const std::string& application_id() const = 0;
  // The task that runs this processor.
  [[nodiscard]] virtual TaskId task_id() const = 0;
  // The input record that caused the current one; after a repartition topic, the record in that topic. Absent in
  // init(), close() and punctuators, and for records that a punctuator forwarded.
  [[nodiscard]] virtual std::optional<RecordOrigin> record_metadata() const = 0;
  // The highest timestamp that the task has processed, including that of the current record, or -1 if there is none.
  [[nodiscard]] virtual std::int64_t current_stream_time_ms() const = 0;
  // The wall clock, as the task last read it. It does not advance during a call. In a TopologyTestDriver it is the
  // driver's clock.
  [[nodiscard]] virtual std::int64_t current_system_time_ms() const = 0;
  // Requests a commit after the current record, and returns without waiting for it.
  virtual void commit() = 0;
  // Calls `punctuator` with the current time of the chosen clock every `interval`, on the task's thread between
  // records. Missed calls are skipped. With `start_ms`, the calls are due at that time plus multiples of the interval.
  // Schedules are not stored and end with the task, so create them in init(). Throws if `interval` is less than 1 ms or
  // `start_ms` is negative.
  Cancellable schedule(Duration interval, PunctuationType type, std::function<void(std::int64_t)> punctuator,
                       std::optional<std::int64_t> start_ms = {}) {
    return add_schedule(interval.count(), type, std::move(punctuator), start_ms);
  }
  // Returns a store that is connected to this processor, or a global one, which only its own processor can write. That
  // processor can use no other store. `Store` is a handle such as KeyValueStore<K, V>. If there is no such store, or
  // its kind or types differ, the call throws and the task fails with kStreamsInvalidTopology.
  template <typename Store>
  [[nodiscard]] Store get_state_store(std::string_view name) {
    return Store(find_store(name, Store::kSignature));
  }

 protected:
  ~ProcessorContext() = default;

 private:
  virtual Cancellable add_schedule(std::int64_t interval_ms, PunctuationType type,
                                   std::function<void(std::int64_t)> punctuator,
                                   std::optional<std::int64_t> start_ms) = 0;
  virtual std::shared_ptr<detail::RawStore> find_store(std::string_view name, const detail::StoreSignature& type) = 0;
};

// What forward() changes in the record being processed. The views need to be valid only until forward() returns.
struct ForwardOptions {
  std::optional<std::int64_t> timestamp_ms = {};  // must not be negative
  std::optional<std::span<const Header>> headers = {};
  std::string_view child = {};  // the name of one child; by default all
};

namespace detail {

class RawContext : public ProcessorContext {
 public:
  virtual void forward_as(const void* key, const void* value, const ForwardOptions& options) = 0;

 protected:
  ~RawContext() = default;
};

class RawProcessor {
 public:
  virtual ~RawProcessor() = default;
  virtual void attach(RawContext& context) = 0;
  virtual void process_raw(const RawRecord& record) = 0;
  // The task is idle, and assumes that stream time has reached `time_ms`.
  virtual void advance_time(std::int64_t /*time_ms*/) {}
  virtual void close() {}
};
using ProcessorFactory = std::function<std::unique_ptr<RawProcessor>()>;

template <typename KIn, typename VIn, typename KOut, typename VOut>
class TypedProcessor : public RawProcessor {
 public:
  using InputKey = KIn;
  using InputValue = VIn;
  using OutputKey = KOut;
  using OutputValue = VOut;

  // Called once before the first record, when the stores have been restored. It must not forward records.
  virtual void init() {}
  // Called for each record, including those with a null key or value. Copy what is needed after the call.
  virtual void process(const Record<KIn, VIn>& record) = 0;
  // Called once when the task closes, also after a failure, unless init() threw or was not called. No commit follows,
  // so it must not forward records or write to stores.
  void close() override {}

 protected:
  // Available from init() on.
  [[nodiscard]] ProcessorContext& context() const { return *context_; }
  // For the library.
  [[nodiscard]] RawContext& raw_context() const { return *context_; }

 private:
  void attach(RawContext& context) final {
    context_ = &context;
    init();
  }
  void process_raw(const RawRecord& record) final { process(typed<KIn, VIn>(record)); }

  RawContext* context_ = nullptr;
};

// The processor class that a supplier returns in a std::unique_ptr.
template <typename Supplier>
using Supplied = typename std::invoke_result_t<const Supplier&>::element_type;

}  // namespace detail

// Derive from it and override process(), and init() and close() if needed. context() is available from init() on.
//
// The topology takes a supplier: a function that returns a new instance in a std::unique_ptr, never null. Stream
// threads call it, possibly concurrently, each time a task starts. The task owns the instance. After a rebalance or an
// error, a new instance replaces it, so keep in stores whatever has to survive that.
template <typename KIn, typename VIn, typename KOut = KIn, typename VOut = VIn>
class Processor : public detail::TypedProcessor<KIn, VIn, KOut, VOut> {
 protected:
  // Passes a record to the children, which process it before the call returns. Key and value may be null. The record
  // has the timestamp and headers of the record being processed; from a punctuator, it has the time of the punctuation
  // and no headers. Throws if called from init() or close(), for a negative timestamp, and for an unknown child. A
  // child's exception goes to the exception handler, not to the caller: if the handler skips the record, the call
  // returns normally.
  void forward(NullableArgument<KOut> key, NullableArgument<VOut> value, const ForwardOptions& options = {}) {
    this->raw_context().forward_as(key.get(), value.get(), options);
  }
};

// A processor that keeps the key, so that its output needs no repartitioning: for KStream::process_values(). It is
// otherwise used like a Processor.
template <typename K, typename VIn, typename VOut = VIn>
class FixedKeyProcessor : public detail::TypedProcessor<K, VIn, K, VOut> {
 public:
  // For the library.
  static constexpr bool kKeepsKey = true;

 protected:
  // Like Processor::forward(), under the key of `input`. Pass the record that process() received: another key is not
  // detected, and is not repartitioned.
  void forward(const Record<K, VIn>& input, NullableArgument<VOut> value, const ForwardOptions& options = {}) {
    this->raw_context().forward_as(input.key.get(), value.get(), options);
  }
};

}  // namespace dohle::DOHLE_V1::streams
