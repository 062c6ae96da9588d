#include <client/transformer.h>

#include <utility>

#include <base/log.h>
#include <client/producer.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <runtime/sync.h>
#include <runtime/turn.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int64_t kPollMs = 1'000;
// So long a transaction takes records in before it is committed, if one poll() gave that many.
constexpr std::int64_t kCommitAfterMs = 100;

// Whether an aborted transaction may go better the next time. What is wrong with a record or a permission stays wrong.
bool is_worth_another_try(const KafkaError& error) {
  switch (error.code) {
    case ErrorCode::kTransactionAbortable:
    case ErrorCode::kInvalidTxnState:
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kInvalidProducerIdMapping:
    case ErrorCode::kProducerFenced:
    case ErrorCode::kOutOfOrderSequenceNumber:
    case ErrorCode::kUnknownProducerId:
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kIllegalGeneration:
    case ErrorCode::kStaleMemberEpoch:
    case ErrorCode::kFencedMemberEpoch:
    case ErrorCode::kRebalanceInProgress:
    case ErrorCode::kBrokerNotAvailable:
      return true;
    default:
      return error.is_retriable();
  }
}

ConsumerConfig suited(ConsumerConfig config) {
  config.enable_auto_commit = false;  // offsets are committed with the records that came of them
  config.isolation_level = IsolationLevel::kReadCommitted;
  return config;
}

}  // namespace

class Transformer::Impl {
 public:
  Impl(Cluster& cluster, ConsumerConfig consumer, ProducerConfig producer, bool id_is_own, TransformWork work)
      : cluster_(cluster),
        consumer_(cluster, suited(std::move(consumer))),
        config_(std::move(producer)),
        id_is_own_(id_is_own),
        work_(std::move(work)),
        backoff_(retry_backoff(cluster)) {}

  Task<Answer<>> run() {
    if (work_.matches) {
      consumer_.subscribe(work_.matches);
    } else {
      consumer_.subscribe(work_.topics);
    }
    Answer<> ended;
    while (ended && !stopped_) ended = co_await step();
    if (producer_) co_await producer_->close(config_.max_block_ms);
    co_await consumer_.close();
    co_return ended;
  }

  void stop() {
    stopped_ = true;
    consumer_.wakeup();
  }
  [[nodiscard]] const TransformCounts& counts() const { return counts_; }
  [[nodiscard]] std::vector<TopicPartition> assignment() const { return consumer_.assignment(); }

 private:
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }

  // One poll() and what comes of it.
  Task<Answer<>> step() {
    // No transaction is open while the group may share its partitions anew: that happens inside poll() alone.
    if (auto ready = co_await have_producer(); !ready) co_return co_await recover(std::move(ready).error());
    auto polled = co_await consumer_.poll(kPollMs);
    if (!polled) {
      if (!is_worth_another_try(polled.error())) co_return std::unexpected(std::move(polled).error());
      co_return co_await back_off(polled.error());
    }
    const auto records = std::make_shared<const ConsumerRecords>(std::move(*polled));
    std::size_t done = 0;
    while (done < records->size() && !stopped_) {
      auto taken = co_await transform(records, done);
      if (!taken) co_return co_await recover(std::move(taken).error());
      done += *taken;
      counts_.records += *taken;
      ++counts_.transactions;
      backoff_.reset();
    }
    co_return Answer<>{};
  }

  Task<Answer<>> have_producer() {
    if (!producer_) {
      producer_.emplace(cluster_, config_);
      initialized_ = false;
    }
    if (initialized_) co_return Answer<>{};
    auto initialized = co_await producer_->init_transactions();
    initialized_ = initialized.has_value();
    co_return initialized;
  }

  // One transaction over records from `first` on. How many there were.
  Task<Answer<std::size_t>> transform(std::shared_ptr<const ConsumerRecords> polled, std::size_t first) {
    const ConsumerRecords& records = *polled;
    if (auto begun = producer_->begin_transaction(); !begun) co_return std::unexpected(std::move(begun).error());
    began_ms_ = now_ms();
    const auto count = work_.all ? co_await work_on_all(polled) : co_await work_on_each(records, first);
    if (!count) co_return count;
    Offsets done;
    for (std::size_t i = first; i < first + *count; ++i) {
      done[{std::string(records[i].topic), records[i].partition}] = {records[i].offset + 1, records[i].leader_epoch,
                                                                     ""};
    }
    DOHLE_CO_TRY(co_await producer_->send_offsets(std::move(done), consumer_.group_metadata()));
    DOHLE_CO_TRY(co_await until_known([this] { return producer_->commit_transaction(); }));
    co_return *count;
  }

  Task<Answer<std::size_t>> work_on_all(std::shared_ptr<const ConsumerRecords> records) {
    auto output = work_.all(records);
    if (!output) co_return refused(std::move(output).error());
    if (auto sent = co_await send(*output); !sent) co_return std::unexpected(std::move(sent).error());
    co_return records->size();
  }

  Task<Answer<std::size_t>> work_on_each(const ConsumerRecords& records, std::size_t first) {
    std::size_t next = first;
    do {
      auto output = work_.each(records[next]);
      if (!output) co_return refused(std::move(output).error());
      if (auto sent = co_await send(*output); !sent) co_return std::unexpected(std::move(sent).error());
      ++next;
      co_await runtime::maybe_yield();
    } while (next < records.size() && now_ms() - began_ms_ < kCommitAfterMs && !stopped_);
    co_return next - first;
  }

  // The program's own error: it is not tried again.
  std::unexpected<KafkaError> refused(KafkaError error) {
    is_refused_ = true;
    return std::unexpected(std::move(error));
  }

  Task<Answer<>> send(const TransformWork::Output& output) {
    const auto view = [](const std::optional<std::string>& text) {
      return text ? std::optional(as_bytes(*text)) : std::nullopt;
    };
    std::vector<records::Header> headers;
    for (const TransformedRecord& record : output) {
      headers.clear();
      for (const auto& [key, value] : record.headers) headers.push_back({key, view(value)});
      auto sent = co_await producer_->send(
          {record.topic, record.partition, record.timestamp_ms, view(record.key), view(record.value), headers});
      if (!sent) co_return sent;
    }
    co_return Answer<>{};
  }

  // An end that took too long is asked for again, until it is known.
  template <typename End>
  Task<Answer<>> until_known(End end) {
    for (;;) {
      auto ended = co_await end();
      const bool is_known = ended || ended.error().is_fatal || ended.error().code != ErrorCode::kRequestTimedOut;
      if (is_known || cluster_.closed()) co_return ended;
      log::warn("client",
                "Group {}: the outcome of a transaction is not known yet: {}", group(), ended.error().message);
    }
  }

  // Undoes the open transaction, goes back to what is committed, and says whether to go on.
  Task<Answer<>> recover(KafkaError error) {
    const bool ends = std::exchange(is_refused_, false) || !is_worth_another_try(error);
    if (initialized_) ++counts_.aborted;
    if (!error.is_fatal && initialized_) {
      auto aborted = co_await until_known([this] { return producer_->abort_transaction(); });
      if (!aborted && aborted.error().is_fatal) error = aborted.error();
    }
    if (ends) co_return std::unexpected(std::move(error));
    if (error.is_fatal && is_shut_out(error)) co_return std::unexpected(std::move(error));
    const bool goes_on = initialized_ || error.code == ErrorCode::kRequestTimedOut;
    if (error.is_fatal || !goes_on) {
      co_await producer_->close(0);
      producer_.reset();
    }
    consumer_.rewind();
    co_return co_await back_off(error);
  }

  // Whether another producer has taken the id, and not the coordinator ended a transaction that took too long.
  [[nodiscard]] bool is_shut_out(const KafkaError& error) const {
    return error.code == ErrorCode::kProducerFenced && !id_is_own_ &&
           now_ms() - began_ms_ < config_.transaction_timeout_ms;
  }

  Task<Answer<>> back_off(const KafkaError& error) {
    log::warn("client", "Group {}: reprocessing records: {}", group(), error.message);
    if (cluster_.closed()) co_return std::unexpected(error);
    if (!stopped_) co_await runtime::sleep_for(std::chrono::milliseconds(backoff_.next_ms()), &cluster_.stop());
    co_return Answer<>{};
  }

  [[nodiscard]] std::string group() const { return consumer_.group_metadata().group_id; }

  Cluster& cluster_;
  Consumer consumer_;
  ProducerConfig config_;
  std::optional<Producer> producer_;
  bool initialized_ = false;
  bool id_is_own_;
  TransformWork work_;
  TransformCounts counts_;
  Backoff backoff_;
  std::int64_t began_ms_ = 0;
  bool is_refused_ = false;
  bool stopped_ = false;
};

Transformer::Transformer(Cluster& cluster, ConsumerConfig consumer, ProducerConfig producer, bool id_is_own,
                         TransformWork work)
    : impl_(std::make_unique<Impl>(cluster, std::move(consumer), std::move(producer), id_is_own, std::move(work))) {}
Transformer::~Transformer() = default;
Task<Answer<>> Transformer::run() { return impl_->run(); }
void Transformer::stop() { impl_->stop(); }
const TransformCounts& Transformer::counts() const { return impl_->counts(); }
std::vector<TopicPartition> Transformer::assignment() const { return impl_->assignment(); }

}  // namespace dohle::client
