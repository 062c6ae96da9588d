// transact: transactions of the second version (KIP-890), one after the other.
//
//   topic= partitions=4 records=100 (of a transaction, over all partitions) bytes=100 producers=4 seconds=5
//
// A request here is a transaction: a Produce with a batch for each partition, then EndTxn. Its latency ends with the
// answer to that. Where the markers of the one before are still being written, the broker asks for patience.
#include <deque>

#include <protocol/error_code.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/find_coordinator_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/produce_request.h>
#include <records/batch.h>

#include "batches.h"
#include "loads.h"
#include "report.h"

namespace dohle::load {
namespace {

using protocol::ErrorCode;

constexpr std::int16_t kProduceWithImplicitPartitions = 12;
constexpr std::int16_t kEndTxnVersion = 5;
constexpr auto kRetryAfter = std::chrono::milliseconds(20);  // as Kafka's clients wait for the markers

struct Producer {
  std::string transactional_id;
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::vector<Batch> batches;  // one for each partition
  Frame produce;
  Frame end;
  bool is_ending = false;
  Time began;
  std::optional<Time> retry_at;
};

class Transactions final : public Load {
 public:
  Transactions(const Options& options, const Endpoint& broker)
      : topic_(options.required("topic")),
        partitions_(static_cast<int>(options.number("partitions", 4))),
        records_(static_cast<int>(options.number("records", 100))),
        duration_(options.duration("seconds", 5)),
        wires_(*this, broker, static_cast<int>(options.number("producers", 4))) {
    const auto bytes = static_cast<int>(options.number("bytes", 100));
    options.check_all_used();
    if (partitions_ == 0 || records_ % partitions_ != 0) give_up("records= has to be a multiple of partitions=");
    for (int i = 0; i < wires_.size(); ++i) {
      Producer& producer = producers_.emplace_back();
      producer.transactional_id = topic_ + "-" + std::to_string(i);
      for (int p = 0; p < partitions_; ++p) {
        producer.batches.push_back(make_batch(records_ / partitions_, bytes, records::CompressionType::kNone, false,
                                              static_cast<std::uint32_t>(i * partitions_ + p), true));
      }
      begin(producer, broker);
    }
  }

  void run() {
    report_.ready();
    const auto start = now();
    end_ = start + duration_;
    for (int i = 0; i < wires_.size(); ++i) produce(wires_.at(i));
    while (open_ > 0) {
      wires_.turn(now() + std::chrono::milliseconds(5));
      for (int i = 0; i < wires_.size(); ++i) {
        if (of(wires_.at(i)).retry_at.value_or(Time::max()) <= now()) send(wires_.at(i));
      }
    }
    report_.note("retries", retries_);
    report_.print(now() - start);
  }

  void answered(Wire& wire, Bytes bytes) override { of(wire).is_ending ? ended(wire, bytes) : produced(wire, bytes); }
  void sent(Wire& /*wire*/) override {}

 private:
  Producer& of(const Wire& wire) { return producers_[static_cast<std::size_t>(wire.index())]; }

  static void begin(Producer& producer, const Endpoint& broker) {
    protocol::InitProducerIdRequest request;
    request.transactional_id = Text(producer.transactional_id);
    request.transaction_timeout_ms = 60'000;
    protocol::FindCoordinatorRequest where;  // which makes the topic of the coordinators
    where.key = Text(producer.transactional_id);
    where.key_type = 1;
    Caller caller(broker);
    for (const auto until = now() + std::chrono::seconds(30);; pause_for(std::chrono::milliseconds(50))) {
      if (caller.call(where, 2).error_code != 0 && now() < until) continue;
      const auto answer = caller.call(request, 4);
      if (answer.error_code != 0 && now() < until) continue;
      check_error(answer.error_code, "InitProducerId");
      producer.id = answer.producer_id;
      producer.epoch = answer.producer_epoch;
      return;
    }
  }

  void produce(Wire& wire) {
    Producer& producer = of(wire);
    ++open_;
    producer.began = now();
    producer.is_ending = false;
    protocol::ProduceRequest request;
    request.transactional_id = Text(producer.transactional_id);
    request.acks = -1;
    request.timeout_ms = 30'000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = Text(topic_);
    for (int p = 0; p < partitions_; ++p) {
      Frame& batch = producer.batches[static_cast<std::size_t>(p)].bytes;
      records::set_producer_state(batch, ProducerId(producer.id), producer.epoch, 0);
      auto& partition = topic.partition_data.emplace_back();
      partition.index = p;
      partition.records = protocol::Records::view(batch);
    }
    producer.produce = make_frame(request, kProduceWithImplicitPartitions);
    send(wire);
  }

  void produced(Wire& wire, Bytes bytes) {
    const auto answer = parse_answer<protocol::ProduceResponse>(bytes, kProduceWithImplicitPartitions);
    for (const auto& partition : answer.responses.at(0).partition_responses) {
      if (wants_patience(wire, partition.error_code)) return;
      check_error(partition.error_code, "Produce");
    }
    Producer& producer = of(wire);
    protocol::EndTxnRequest request;
    request.transactional_id = Text(producer.transactional_id);
    request.producer_id = producer.id;
    request.producer_epoch = producer.epoch;
    request.committed = true;
    producer.end = make_frame(request, kEndTxnVersion);
    producer.is_ending = true;
    send(wire);
  }

  void ended(Wire& wire, Bytes bytes) {
    const auto answer = parse_answer<protocol::EndTxnResponse>(bytes, kEndTxnVersion);
    if (wants_patience(wire, answer.error_code)) return;
    check_error(answer.error_code, "EndTxn");
    Producer& producer = of(wire);
    producer.id = answer.producer_id;
    producer.epoch = answer.producer_epoch;
    report_.add_latency(now() - producer.began);
    --open_;
    if (now() < end_) produce(wire);
  }

  [[nodiscard]] bool wants_patience(Wire& wire, std::int16_t error) {
    if (protocol::error_code_from(error) != ErrorCode::kConcurrentTransactions) return false;
    ++retries_;
    of(wire).retry_at = now() + kRetryAfter;
    return true;
  }

  void send(Wire& wire) {
    Producer& producer = of(wire);
    producer.retry_at.reset();
    wire.send(producer.is_ending ? producer.end : producer.produce);
  }

  std::string topic_;
  int partitions_;
  int records_;
  Duration duration_;
  Wires wires_;
  std::deque<Producer> producers_;
  int open_ = 0;
  int retries_ = 0;
  Time end_;
  Report report_;
};

}  // namespace

void transact(const Options& options) { Transactions(options, options.broker()).run(); }

}  // namespace dohle::load
