// Producer: sends records. It gathers them into batches, and goes on trying until a broker has stored them, each once
// and in order, or delivery.timeout.ms is over.
//
//   auto producer = dohle::Producer::open({{"bootstrap.servers", "localhost:9092"}});
//   auto stored = producer->send({.topic = "orders", .key = "anna", .value = "two apples"}).get();
//
// Threads: a producer without a loop may be used from any number of threads; its callbacks run in a thread of its own.
// One on a loop is used, and calls back, in the thread that runs the loop. An exception that leaves a callback is
// logged and goes no further.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <dohle/future.h>
#include <dohle/loop.h>
#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

namespace detail {
class ProducerCore;
}

// What a partitioner is asked.
struct PartitionChoice {
  std::string_view topic;
  Bytes key;
  Bytes value;
  std::int32_t partitions = 0;              // their numbers are 0 to partitions - 1
  std::span<const std::int32_t> available;  // those that have a leader now
};
// The partition of a record that names none. Nothing: as if there were no partitioner, by the key or whichever is next.
using Partitioner = std::function<std::optional<std::int32_t>(const PartitionChoice&)>;

// The default partition of a key, as in Java's client. librdkafka's default differs: partitioner=consistent_random.
[[nodiscard]] std::int32_t partition_for_key(Bytes key, std::int32_t partitions);

// A record with memory of its own: on its way through interceptors, which may change it, or out of a Transformer.
struct OutgoingRecord {
  std::string topic = {};
  std::optional<std::int32_t> partition = {};
  std::optional<std::int64_t> timestamp_ms = {};
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
};
struct ProducerInterceptor {
  std::function<void(OutgoingRecord&)> on_send = {};                           // inside send()
  std::function<void(const Result<RecordMetadata>&)> on_acknowledgement = {};  // before the record's own callback
};

struct ProducerOptions {
  Loop* loop = nullptr;  // outlives the producer; none: a thread of its own
  Partitioner partitioner = {};
  std::vector<ProducerInterceptor> interceptors = {};
};

class Producer {
 public:
  // Connects when it is first needed. Fails when a setting makes no sense.
  [[nodiscard]] static Result<Producer> open(const Settings& settings, ProducerOptions options = {});
  // Closes: sends what it has taken, for at most delivery.timeout.ms.
  ~Producer();
  Producer(Producer&&) noexcept;
  Producer& operator=(Producer&&) noexcept;

  // Takes the record. The Future has its result within delivery.timeout.ms of this call. While buffer.memory is used up
  // this blocks, for at most max.block.ms, unless it is called on the loop: see room(). A record that fails for any
  // reason is logged, and makes its transaction fail. A max.block.ms above delivery.timeout.ms is added to the deadline.
  Future<RecordMetadata> send(const ProducerRecord& record);
  // The same for many records: cheaper, and `callback`, which may be empty, is told. Not called when this fails.
  using Callback = std::function<void(const Result<RecordMetadata>&)>;
  Result<> send(const ProducerRecord& record, Callback callback);
  // Fails with kMessageTooLarge if the record, as it is before any interceptor, exceeds max.request.size. Unlike send(),
  // this does not affect the open transaction.
  [[nodiscard]] Result<> check_size(const ProducerRecord& record) const;

  // Done when buffer.memory has room again: on a loop, await this between records.
  [[nodiscard]] Future<> room();
  // Done when everything sent before has its fate. Nothing lingers meanwhile. Fails if records have failed since the
  // last flush() or abort whose results the program has not received, from a Future or in a callback.
  Future<> flush();
  [[nodiscard]] Future<std::vector<PartitionInfo>> partitions_for(std::string topic);
  [[nodiscard]] Metrics metrics() const;

  // --- Transactions, with the setting transactional.id: records and offsets that count together or not at all, for
  // readers with isolation.level=read_committed. dohle/transform.h has the usual loop ready made.
  //
  // After an error with `is_fatal` the producer is of no use any more. After any other, abort_transaction() undoes what
  // is open, and the next may begin. Each call takes at most max.block.ms; one that fails with kRequestTimedOut may be
  // made again, and goes on.

  // First of all, and once: shuts out any other producer with this transactional.id, and ends what it left open.
  Future<> init_transactions();
  Result<> begin_transaction();
  // Commits a group's offsets with the transaction: of each partition that after the last record that is done.
  // `group` is Consumer::group_metadata(), and keeps a consumer out that the group has gone on without.
  Future<> send_offsets_to_transaction(Offsets offsets, GroupMetadata group);
  // Done when all that was sent is stored and counts. It fails if any send() of the transaction has failed, or if
  // send_offsets_to_transaction() has not succeeded.
  Future<> commit_transaction();
  Future<> abort_transaction();

  // Sends what it has taken, gives up what is left after `timeout`, and ends. Nothing is taken after this. An open
  // transaction is aborted. Fails with kInvalidTxnState if that transaction has records or offsets, or if its commit
  // has not succeeded. Also fails if a record that was still pending is not delivered, with kRequestTimedOut if the
  // time ran out, and whenever flush() would fail. The producer is closed in any case.
  Future<> close(std::chrono::milliseconds timeout = std::chrono::minutes(2));

 private:
  explicit Producer(std::shared_ptr<detail::ProducerCore> core);
  std::shared_ptr<detail::ProducerCore> core_;
};

}  // namespace dohle::DOHLE_V1
