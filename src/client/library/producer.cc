#include <dohle/producer.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include <base/log.h>
#include <client/cluster.h>
#include <client/partitioner.h>
#include <client/producer.h>
#include <client/producer_config.h>
#include <client/record_queue.h>
#include <client/unused_settings.h>
#include <fmt/core.h>

#include "convert.h"
#include "loop_core.h"

namespace dohle::v1 {

namespace detail {

using runtime::Task;
using Delivery = client::Producer::Callback;

namespace {

// A producer that sends much is not woken for each record: it looks again after this time.
constexpr auto kGatherTime = std::chrono::milliseconds(1);
// So much is taken without waiting for that.
constexpr std::size_t kMuch = std::size_t{256} << 10U;

// The result views `record` and `headers`.
client::ProducerRecord own_view(const ProducerRecord& record, std::vector<records::Header>& headers) {
  const auto view = [](const Bytes& bytes) {
    return bytes.is_null() ? std::nullopt : std::optional(as_bytes(bytes.text()));
  };
  headers.reserve(record.headers.size());
  for (const Header& header : record.headers) headers.push_back({header.key, view(header.value)});
  return {record.topic, record.partition, record.timestamp_ms, view(record.key), view(record.value), headers};
}

}  // namespace

// Carries every send() from the application's threads to the shard, including those that have failed at once.
struct Intake {
  runtime::Monitor monitor;
  client::RecordQueue records;
  std::size_t rejected = 0;
  client::KafkaError first_rejection;
  std::size_t backlog_bytes = 0;  // of the producer; written only on the shard
  bool is_looked_after = false;   // the shard will look by itself
  bool is_urgent = false;         // it was told to look at once
  bool closed = false;

  [[nodiscard]] std::size_t waiting_bytes() const { return records.bytes() + backlog_bytes; }
};

// Counts the failed records whose results the application has not received. Thread-safe.
class UnreadFailures {
 public:
  // `result` is that of the record's Future, before it is set; null if there is none.
  void add(const Error& cause, Pending<RecordMetadata>* result) {
    const auto hold = monitor_.enter();
    last_cause_ = cause.message;
    if (result != nullptr) return result->count_while_unread(count_);
    ++*count_;
  }

  // Reports them once.
  Result<> take() {
    const auto hold = monitor_.enter();
    const std::uint64_t count = *count_;
    if (count == 0) return {};
    count_ = std::make_shared<std::atomic<std::uint64_t>>();
    return Error{ErrorCode::kUnknownServerError,
                 fmt::format("{} of the records were not delivered; the last cause: {}", count, last_cause_)};
  }

 private:
  runtime::Monitor monitor_;
  std::shared_ptr<std::atomic<std::uint64_t>> count_ = std::make_shared<std::atomic<std::uint64_t>>();
  std::string last_cause_;
};

// The producer on its shard.
class OwnProducer final : public Tenant {
 public:
  OwnProducer(runtime::Shard& shard, const client::ClientConfig& client, const client::ProducerConfig& config,
              client::Producer::Partitioner partitioner)
      : Tenant(shard, client), producer_(cluster_, config), config_(config) {
    producer_.set_partitioner(std::move(partitioner));
    producer_.on_progress([this] { note_progress(); });
  }

  [[nodiscard]] Intake& intake() { return *intake_; }
  [[nodiscard]] UnreadFailures& unread_failures() { return unread_failures_; }
  [[nodiscard]] client::Producer& producer() { return producer_; }
  [[nodiscard]] std::int64_t patience_ms() const override { return config_.delivery_timeout_ms; }
  [[nodiscard]] Result<> close_result() const override;

  // Passes the intake to the producer. A call that must follow the earlier calls of send() does this first.
  void collect();
  // The same, now and then, as long as there is something.
  void look_after();
  // Done when no record waits for memory, and less than `limit` bytes wait for metadata.
  Task<void> room(std::size_t limit);

  [[nodiscard]] Result<> begin_transaction();
  // Records or offsets are being added to the open transaction, if there is one.
  void note_write() {
    if (transaction_ == Transaction::kEmpty) transaction_ = Transaction::kWritten;
  }
  Task<Result<>> commit_transaction();
  Task<Result<>> abort_transaction();

 private:
  // What the program has asked for. A transaction that close() aborts keeps its state.
  enum class Transaction : std::uint8_t { kNone, kEmpty, kWritten, kCommitRequested };

  Task<void> end(std::int64_t timeout_ms) override;
  void note_progress();
  void log_failures();
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }

  UnreadFailures unread_failures_;
  client::Producer producer_;
  client::ProducerConfig config_;
  std::unique_ptr<Intake> intake_ = std::make_unique<Intake>();
  runtime::Event went_on_;
  bool looks_ = false;
  std::uint64_t failed_before_close_ = 0;
  bool close_timed_out_ = false;
  Result<> unread_at_close_;
  std::uint64_t logged_failures_ = 0;
  runtime::TimerId log_timer_ = runtime::kNoTimer;  // failures are only counted while it runs
  Transaction transaction_ = Transaction::kNone;
};

// For programs that ignore the results of send().
void OwnProducer::log_failures() {
  const std::uint64_t failed = producer_.failed_records() - logged_failures_;
  if (failed == 0) return;
  logged_failures_ += failed;
  log::warn("client", "The producer failed to deliver {} of its records: {}", failed, producer_.last_failure().message);
}

void OwnProducer::note_progress() {
  if (const std::size_t bytes = producer_.backlog_bytes(); bytes != intake_->backlog_bytes) {
    const auto hold = intake_->monitor.enter();
    intake_->backlog_bytes = bytes;
    intake_->monitor.notify();
  }
  went_on_.set();
  went_on_.reset();
  if (producer_.failed_records() == logged_failures_ || log_timer_ != runtime::kNoTimer || is_closing()) return;
  log_failures();
  log_timer_ = cluster_.shard().executor().start_timer(std::chrono::minutes(1), [this] {
    log_timer_ = runtime::kNoTimer;
    note_progress();
  });
}

Result<> OwnProducer::begin_transaction() {
  if (is_closing()) return client_closed();
  collect();
  const auto begun = producer_.begin_transaction();
  if (begun) transaction_ = Transaction::kEmpty;
  return result_of(begun);
}

Task<Result<>> OwnProducer::commit_transaction() {
  collect();
  if (transaction_ == Transaction::kWritten) transaction_ = Transaction::kCommitRequested;
  const auto committed = co_await producer_.commit_transaction();
  if (committed) transaction_ = Transaction::kNone;
  co_return result_of(committed);
}

Task<Result<>> OwnProducer::abort_transaction() {
  collect();
  const auto aborted = co_await producer_.abort_transaction();
  if (aborted) (void)unread_failures_.take();  // the program has given up these records
  if (aborted || transaction_ != Transaction::kCommitRequested) transaction_ = Transaction::kNone;
  co_return result_of(aborted);
}

Result<> OwnProducer::close_result() const {
  if (transaction_ == Transaction::kWritten) {
    return Error{ErrorCode::kInvalidTxnState,
                 "The producer was closed with an open transaction, whose records and offsets are discarded"};
  }
  if (transaction_ == Transaction::kCommitRequested) {
    return Error{ErrorCode::kInvalidTxnState,
                 "The producer was closed before commit_transaction() had succeeded; the transaction may be aborted"};
  }
  const std::uint64_t failed = producer_.failed_records() - failed_before_close_;
  if (failed == 0) return unread_at_close_;
  return Error{close_timed_out_ ? ErrorCode::kRequestTimedOut : ErrorCode::kUnknownServerError,
               fmt::format("The producer was closed with {} of its records undelivered; {}", failed,
                           close_timed_out_ ? "the timeout expired" : producer_.last_failure().message)};
}

void OwnProducer::collect() {
  client::RecordQueue records;
  {
    const auto hold = intake_->monitor.enter();
    if (intake_->rejected > 0 || !intake_->records.empty()) note_write();
    if (intake_->rejected > 0) producer_.reject(intake_->first_rejection, std::exchange(intake_->rejected, 0));
    if (!intake_->records.empty()) records = std::exchange(intake_->records, producer_.spare_queue());
    intake_->backlog_bytes += records.bytes();
    intake_->is_urgent = false;
  }
  producer_.submit(std::move(records));
  note_progress();
}

void OwnProducer::look_after() {
  if (is_closing()) return;
  // Otherwise the records would only wait in many small queues instead of one.
  if (!producer_.waits_for_memory()) collect();
  if (std::exchange(looks_, true)) return;
  cluster_.shard().executor().start_timer(kGatherTime, [this, pass = gate().enter()] {
    looks_ = false;
    {
      const auto hold = intake_->monitor.enter();
      if (intake_->records.empty() && intake_->rejected == 0) {
        intake_->is_looked_after = false;
        return;
      }
    }
    look_after();
  });
}

Task<void> OwnProducer::room(std::size_t limit) {
  collect();
  while (producer_.waits_for_memory() || producer_.backlog_bytes() >= limit) co_await went_on_.wait();
}

Task<void> OwnProducer::end(std::int64_t timeout_ms) {
  {
    const auto hold = intake_->monitor.enter();
    failed_before_close_ = producer_.failed_records() + intake_->rejected;
    intake_->closed = true;
    intake_->monitor.notify();
  }
  collect();
  cluster_.shard().executor().cancel_timer(log_timer_);
  log_failures();
  const std::int64_t deadline_ms = runtime::deadline_ms(now_ms(), timeout_ms);
  co_await finish_within(timeout_ms, producer_.close(timeout_ms));
  close_timed_out_ = now_ms() >= deadline_ms;
  unread_at_close_ = unread_failures_.take();
}

using Interceptors = std::vector<ProducerInterceptor>;

// The program's side.
class ProducerCore : public ClientCore<OwnProducer> {
 public:
  ProducerCore(const Loop* loop, const client::ClientConfig& client, const client::ProducerConfig& config,
               client::Producer::Partitioner partitioner, Interceptors interceptors)
      : ClientCore(loop, client, config, std::move(partitioner)),
        config_(config),
        interceptors_(std::make_shared<const Interceptors>(std::move(interceptors))) {}

  Result<> send(const ProducerRecord& record, Delivery callback) {
    if (interceptors_->empty()) return put(record, std::move(callback));
    OutgoingRecord changed = copy_of(record);
    for (const auto& interceptor : *interceptors_) {
      if (interceptor.on_send) guarded("An interceptor", [&] { interceptor.on_send(changed); });
    }
    Result<> taken = put(view_of(changed),
                         [interceptors = interceptors_, callback = std::move(callback)](const auto& answer) mutable {
                           acknowledge(*interceptors, result_of(answer));
                           if (callback) callback(answer);
                         });
    if (!taken) loop().post([interceptors = interceptors_, taken] { acknowledge(*interceptors, taken.error()); });
    return taken;
  }

  [[nodiscard]] Result<> check_size(const ProducerRecord& record) const {
    std::vector<records::Header> headers;
    return detail::result_of(client::check_size(config_, own_view(record, headers)));
  }

  // Whether a record would be taken without waiting.
  [[nodiscard]] bool has_room() {
    const auto hold = intake_->monitor.enter();
    return !is_closing() && intake_->waiting_bytes() < limit() &&
           (loop().guest().has_thread() || intake_->records.bytes() < kMuch);
  }

  Future<> room() {
    const std::size_t max_bytes = limit();
    OwnProducer& own = co_await enter();
    co_await own.room(max_bytes);
    co_return {};
  }

  [[nodiscard]] static Result<RecordMetadata> result_of(const client::Answer<client::RecordMetadata>& answer) {
    if (!answer) return error_of(answer.error());
    return RecordMetadata{to_public(answer->partition), answer->offset, answer->timestamp_ms};
  }

 private:
  static OutgoingRecord copy_of(const ProducerRecord& record) {
    const auto copy = [](const Bytes& bytes) { return bytes.is_null() ? std::nullopt : std::optional(bytes.str()); };
    OutgoingRecord out{std::string(record.topic), record.partition,   record.timestamp_ms,
                       copy(record.key),          copy(record.value), {}};
    for (const Header& header : record.headers) out.headers.emplace_back(header.key, copy(header.value));
    return out;
  }
  static ProducerRecord view_of(const OutgoingRecord& record) {
    const auto view = [](const std::optional<std::string>& text) { return text ? Bytes(*text) : Bytes(); };
    ProducerRecord out{record.topic, record.partition, record.timestamp_ms, view(record.key), view(record.value), {}};
    for (const auto& [key, value] : record.headers) out.headers.push_back({key, view(value)});
    return out;
  }
  static void acknowledge(const Interceptors& interceptors, const Result<RecordMetadata>& result) {
    for (const auto& interceptor : interceptors) {
      if (interceptor.on_acknowledgement) guarded("An interceptor", [&] { interceptor.on_acknowledgement(result); });
    }
  }

  [[nodiscard]] std::size_t limit() const { return std::max<std::size_t>(config_.buffer_memory / 4, 1); }

  Result<> put(const ProducerRecord& given, Delivery callback) {
    const std::int64_t sent_ms = clock_->now().ms();
    std::vector<records::Header> headers;
    const client::ProducerRecord record = own_view(given, headers);
    client::Answer<> accepted = client::check_size(config_, record);
    bool wakes = false;
    {
      const auto hold = intake_->monitor.enter();
      if (accepted && intake_->waiting_bytes() >= limit()) accepted = wait_for_room(sent_ms);
      if (intake_->closed) {
        if (!std::exchange(has_logged_closed_, true)) log::warn("client", "send() failed: The producer is closed");
        return Error{ErrorCode::kInvalidRequest, "The producer is closed"};
      }
      if (accepted) {
        intake_->records.push(record, sent_ms, std::move(callback));
      } else if (intake_->rejected++ == 0) {
        intake_->first_rejection = accepted.error();
      }
      wakes = !std::exchange(intake_->is_looked_after, true);
      const bool is_due = intake_->records.bytes() > kMuch || config_.linger_ms == 0;
      if (!wakes && !intake_->is_urgent && is_due) wakes = intake_->is_urgent = true;
    }
    if (wakes) loop().post([own = own()] { own->look_after(); });
    return detail::result_of(accepted);
  }

  // Inside the monitor. The thread that runs the producer cannot wait for it.
  client::Answer<> wait_for_room(std::int64_t sent_ms) {
    if (!loop().guest().has_thread() || loop().guest().is_here()) return {};
    const std::int64_t deadline_ms = runtime::deadline_ms(sent_ms, config_.max_block_ms);
    while (intake_->waiting_bytes() >= limit() && !intake_->closed) {
      const std::int64_t left_ms = deadline_ms - clock_->now().ms();
      if (left_ms <= 0) {
        return client::failure(protocol::ErrorCode::kRequestTimedOut,
                               "No room for the record within max.block.ms: buffer.memory is exhausted");
      }
      intake_->monitor.wait(std::chrono::milliseconds(left_ms));
    }
    return {};
  }

  const runtime::Clock* clock_ = &loop().shard().clock();
  bool has_logged_closed_ = false;  // guarded by the intake's monitor
  Intake* intake_ = &own()->intake();
  client::ProducerConfig config_;
  std::shared_ptr<const Interceptors> interceptors_;  // records under way need them
};

namespace {

client::Producer::Partitioner partitioner_of(Partitioner chosen) {
  if (!chosen) return {};
  return [chosen = std::move(chosen)](const client::ProducerRecord& record, const client::TopicInfo& topic) {
    std::vector<std::int32_t> available;
    for (const auto& partition : topic.partitions) {
      if (partition.leader != client::kNoNode) available.push_back(partition.index);
    }
    std::optional<std::int32_t> partition;
    guarded("The partitioner", [&] {
      partition = chosen({record.topic, view_of(record.key), view_of(record.value),
                          static_cast<std::int32_t>(topic.partitions.size()), available});
    });
    return partition;
  };
}

}  // namespace
}  // namespace detail

using detail::OwnProducer;

std::int32_t partition_for_key(Bytes key, std::int32_t partitions) {
  return client::partition_for_key(as_bytes(key.text()), static_cast<std::size_t>(std::max(partitions, 1)));
}

Result<Producer> Producer::open(const Settings& settings, ProducerOptions options) {
  const auto properties = detail::to_properties(settings);
  const auto client = client::checked_client_config(properties, client::ClientKind::kProducer);
  if (!client) return detail::error_of(client.error());
  const auto config = client::ProducerConfig::for_application(properties);
  if (!config) return detail::error_of(config.error());
  auto partitioner = detail::partitioner_of(std::move(options.partitioner));
  return Producer(std::make_shared<detail::ProducerCore>(options.loop, *client, *config, std::move(partitioner),
                                                         std::move(options.interceptors)));
}

Producer::Producer(std::shared_ptr<detail::ProducerCore> core) : core_(std::move(core)) {}
Producer::~Producer() {
  if (core_) core_->close_before_destruction();
}
Producer::Producer(Producer&&) noexcept = default;
Producer& Producer::operator=(Producer&&) noexcept = default;

Future<RecordMetadata> Producer::send(const ProducerRecord& record) {
  auto pending = std::make_shared<detail::Pending<RecordMetadata>>(core_->loop().weak_from_this());
  detail::UnreadFailures* const unread = &core_->own()->unread_failures();
  auto finish = [pending, unread](Result<RecordMetadata> result) {
    if (!result) unread->add(result.error(), pending.get());
    pending->set(std::move(result));
  };
  const auto taken =
      core_->send(record, [finish](const auto& answer) { finish(detail::ProducerCore::result_of(answer)); });
  if (!taken) finish(taken.error());
  return Future<RecordMetadata>(std::move(pending));
}

Result<> Producer::send(const ProducerRecord& record, Callback callback) {
  if (!callback) {
    return core_->send(record, [unread = &core_->own()->unread_failures()](const auto& answer) {
      if (!answer) unread->add(detail::error_of(answer.error()), nullptr);
    });
  }
  return core_->send(record, [callback = std::move(callback)](const auto& answer) {
    detail::guarded("A delivery callback", [&] { callback(detail::ProducerCore::result_of(answer)); });
  });
}

Result<> Producer::check_size(const ProducerRecord& record) const { return core_->check_size(record); }

Future<> Producer::room() { return core_->has_room() ? detail::ready_future<void>({}) : core_->room(); }

Future<> Producer::flush() {
  OwnProducer& own = co_await core_->enter();
  own.collect();
  co_await own.producer().flush();
  co_return own.unread_failures().take();
}

Future<std::vector<PartitionInfo>> Producer::partitions_for(std::string topic) {
  OwnProducer& own = co_await core_->enter();
  co_return co_await detail::partitions_of(own.cluster(), std::move(topic));
}

Future<> Producer::init_transactions() {
  OwnProducer& own = co_await core_->enter();
  co_return detail::result_of(co_await own.producer().init_transactions());
}

Result<> Producer::begin_transaction() {
  return core_->ask([](OwnProducer& own) { return own.begin_transaction(); });
}
Future<> Producer::send_offsets_to_transaction(Offsets offsets, GroupMetadata group) {
  OwnProducer& own = co_await core_->enter();
  own.collect();
  if (!offsets.empty()) own.note_write();
  client::GroupMetadata member{group.group_id, group.generation, group.member_id, group.group_instance_id};
  co_return detail::result_of(co_await own.producer().send_offsets(detail::to_own(offsets), std::move(member)));
}
Future<> Producer::commit_transaction() {
  OwnProducer& own = co_await core_->enter();
  co_return co_await own.commit_transaction();
}
Future<> Producer::abort_transaction() {
  OwnProducer& own = co_await core_->enter();
  co_return co_await own.abort_transaction();
}

Metrics Producer::metrics() const {
  return core_->ask([](OwnProducer& own) { return own.producer().metrics(); });
}
Future<> Producer::close(std::chrono::milliseconds timeout) { return core_->close(timeout); }

}  // namespace dohle::v1
