// ShareConsumer: reads topics as a work queue, as a member of a share group (KIP-932). Any number of members can read
// one partition. The broker locks each record for one member, and delivers it again unless that member accepts or
// rejects it before the lock expires.
//
//   auto consumer = dohle::ShareConsumer::open({{"bootstrap.servers", "localhost:9092"}, {"group.id", "workers"}});
//   consumer->subscribe({"jobs"});
//   for (;;) {
//     auto records = consumer->poll(1s).get();  // accepts the records of the previous poll
//     if (!records) return report(records.error());
//     for (const auto& record : *records) run(record.value.text());
//   }
//
// Threads: one thread at a time may use a consumer, but any thread may call wakeup(). With ShareConsumerOptions::loop,
// use it on the thread that runs the loop. The callback runs on the consumer's own thread or on the loop, and only
// during poll(), commit_sync(), unsubscribe() and close(). Calls that return a Future do not block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <dohle/consumer.h>
#include <dohle/future.h>
#include <dohle/loop.h>
#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1 {

namespace detail {
class ShareConsumerCore;
}

// Tells the broker how to treat a record that the member acknowledges.
enum class AcknowledgeType : std::int8_t {
  kAccept = 1,   // the record is processed
  kRelease = 2,  // deliver it again, up to the group's share.delivery.count.limit
  kReject = 3,   // never deliver it again; it goes to the group's dead letter topic, if there is one
  kRenew = 4,    // extend its lock; if that succeeds, poll() returns it again before any new record
};

// Receives the outcome of the acknowledgements that one commit or poll sent for one partition. `offsets` ascend, and
// the arguments are valid during the call. After an error the records may be delivered again. The callback must not
// block on the consumer or destroy it. An exception from it is logged and dropped.
using AcknowledgementCallback = std::function<void(const TopicPartition& partition,
                                                   const std::vector<std::int64_t>& offsets, const Result<>& outcome)>;

struct ShareConsumerOptions {
  Loop* loop = nullptr;  // must outlive the consumer; if null, the consumer starts its own thread
  AcknowledgementCallback on_acknowledgement = {};  // optional; commit_sync() also returns its outcomes
};

// A member that does not call poll() for `max.poll.interval.ms` leaves its group, and joins again at the next poll().
// After close(), subscribe(), poll(), commit_sync() and unsubscribe() fail with kInvalidRequest.
// A moved-from consumer can only be
// assigned or destroyed.
class ShareConsumer {
 public:
  // Checks the settings; the consumer connects when it first needs to. Fails with kInvalidConfig for an invalid
  // setting, without a `group.id`, and for settings that apply only to consumer groups, such as `auto.offset.reset`.
  [[nodiscard]] static Result<ShareConsumer> open(const Settings& settings, ShareConsumerOptions options = {});
  // Closes the consumer, with the default timeout of close(). With its own thread, it blocks until then, and aborts the
  // program if it runs on that thread. With a loop, it returns at once and the loop finishes the work.
  ~ShareConsumer();
  ShareConsumer(ShareConsumer&&) noexcept;
  // Closes the consumer that this object held, as the destructor does.
  ShareConsumer& operator=(ShareConsumer&&) noexcept;

  // Replaces the subscription. The next poll() joins the group. Fails with kInvalidTopicException if `topics` is empty
  // or contains an empty name.
  Result<> subscribe(std::vector<std::string> topics);
  // The subscribed topics, sorted and without duplicates.
  [[nodiscard]] std::vector<std::string> subscription() const;
  // Ends a waiting poll(), sends the explicit acknowledgements, releases all other records and leaves the group. The
  // outcomes of the acknowledgements go to the callback, not to the future. The consumer can then subscribe again.
  Future<> unsubscribe();

  // Sends the acknowledgements for the previous poll and returns the next records, or an empty result if `timeout`
  // passes first. With share.acknowledgement.mode=implicit, the default, it accepts the previous records that the
  // program has accessed. It releases the others, and the one at which a loop has stopped, and releases all if an
  // exception has left a loop over the Records or destroyed them.
  //
  // Keys, values and headers are views that stay valid as long as the returned Records or a copy of it. A batch is
  // never split to meet `max.poll.records`, so a result can have more records unless share.acquire.mode=record_limit.
  //
  // A poll is pending until its result is taken from the Future, with get(), then() or co_await. If the Future is
  // dropped instead, the poll is pending until it ends. Its records are not accepted, and the next poll returns them.
  //
  // Fails with kInvalidRequest without a subscription, while another poll is pending, and in explicit mode unless every
  // previous record is acknowledged. A corrupt batch is released, and reported once with kCorruptMessage. Errors of the
  // brokers that retrying does not solve, such as a denied authorization, are returned too. The consumer stays usable
  // after any of them.
  [[nodiscard]] Future<Records> poll(std::chrono::milliseconds timeout);
  // Makes a waiting poll(), or else the next one that would wait, return an empty result. Any thread may call it.
  void wakeup();

  // Sets the acknowledgement of a record of the last poll. The next poll() or commit sends it; until then it can be
  // changed. Success does not mean that the record is still locked: the outcome of the commit reports that. Fails with
  // kInvalidRequest in implicit mode, and with kInvalidRecordState if the last poll did not return the record or its
  // acknowledgement has been sent.
  Result<> acknowledge(const ConsumerRecord& record, AcknowledgeType type = AcknowledgeType::kAccept);
  // Sends the acknowledgements made so far, and waits up to `timeout` (by default `default.api.timeout.ms`) for their
  // outcomes. In implicit mode it first accepts the records of the last poll that the program has accessed so far.
  // Check each entry of the result: there is one for each partition with acknowledgements, and it is kRequestTimedOut
  // if no response came in time. The call itself fails with kInvalidRequest while a poll is pending.
  Future<Each<TopicPartition>> commit_sync(std::optional<std::chrono::milliseconds> timeout = {});
  // Like commit_sync(), but returns at once. The outcomes go to ShareConsumerOptions::on_acknowledgement, during a
  // later call. Does nothing after close(), or in implicit mode while a poll is pending: that poll accepts the
  // previous records, and the application has not received the new ones.
  void commit_async();

  // The lock duration that a broker reported last, or nothing before the first records arrive.
  [[nodiscard]] std::optional<std::chrono::milliseconds> acquisition_lock_timeout() const;
  // The metrics since open(), under Kafka's names, such as "records-consumed-total".
  [[nodiscard]] Metrics metrics() const;
  // Unsubscribes and disconnects. After `timeout` it stops waiting for the brokers. In implicit mode it releases the
  // records of the last poll instead of accepting them, so commit first. Like unsubscribe(), it fails if the last
  // acknowledgements fail. The consumer is closed in any case, and the call may be repeated.
  Future<> close(std::chrono::milliseconds timeout = std::chrono::seconds(30));

 private:
  explicit ShareConsumer(std::shared_ptr<detail::ShareConsumerCore> core);
  std::shared_ptr<detail::ShareConsumerCore> core_;
};

}  // namespace dohle::DOHLE_V1
