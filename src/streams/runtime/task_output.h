// One of a stream thread's producers, and its open transaction. After any error it accepts nothing more.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <client/producer.h>
#include <runtime/sync.h>

#include "core/record_collector.h"
#include "runtime/client_types.h"
#include "runtime/instance.h"

namespace dohle::v1::streams::detail {

// What a thread keeps when it replaces its output.
struct OutputContext {
  std::set<std::string> partitioned_topics;  // whose partition counts have to be known before processing
  std::function<bool()> may_send;            // whether the thread is known to own its tasks
  std::map<std::string, std::size_t, std::less<>> size_limits;  // max.message.bytes, once a broker has enforced one
};

class TaskOutput final : public RecordCollector {
 public:
  // `context` outlives it.
  TaskOutput(runtime::Shard& shard, const ClientSettings<client::ProducerConfig>& settings, OutputContext& context);

  // Fences the thread's previous producer, and ends the transaction that it left open.
  [[nodiscard]] runtime::Task<Result<>> open();
  // Must be awaited before destruction. May be called again, to wait for the first call.
  [[nodiscard]] runtime::Task<void> close(std::int64_t timeout_ms);

  Result<> send(const OutputRecord& record) override;
  Result<std::int32_t> partition_count(std::string_view topic) override;
  bool is_too_large(const OutputRecord& record) override;

  // Whether records wait for metadata or buffer space. The thread then calls drain() before it processes more.
  [[nodiscard]] bool is_congested() const { return !is_holding_ && !backlog_.empty(); }
  // Keeps the records that follow from the producer, until release() or flush(). close() drops them.
  void hold() { is_holding_ = true; }
  void release();
  [[nodiscard]] std::size_t held_bytes() const { return held_bytes_; }
  [[nodiscard]] runtime::Task<Result<>> drain();
  // Waits until the brokers have acknowledged everything.
  [[nodiscard]] runtime::Task<Result<>> flush();
  [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  [[nodiscard]] bool is_transactional() const { return transactional_id_.has_value(); }
  [[nodiscard]] bool is_in_transaction() const { return is_in_transaction_; }
  [[nodiscard]] runtime::Task<Result<>> commit_transaction(client::Offsets offsets, client::GroupMetadata group);
  // The offset after the last acknowledged record of a changelog; 0 if there is none.
  [[nodiscard]] std::int64_t acknowledged_offset(const Partition& changelog) { return acknowledged_[changelog]; }
  // Fails if the producer knows one of the topics under another id, because it has been re-created.
  [[nodiscard]] Result<> check_topic_ids(const std::map<std::string, dohle::Uuid>& expected);
  void forget(const Partition& changelog) { acknowledged_[changelog] = 0; }
  // Those that it has written to, or tried to.
  [[nodiscard]] std::vector<std::string> topics() const { return map_keys(cluster_.metadata().topics); }
  // Those of them that the brokers last reported as unknown.
  [[nodiscard]] std::vector<std::string> missing_topics() const;
  [[nodiscard]] std::int64_t sent_records() const { return sent_records_; }

 private:
  // A copy of a record. It never moves, since `record` views the rest.
  struct Waiting {
    std::string bytes;
    std::vector<Header> headers;
    OutputRecord record;
  };

  [[nodiscard]] client::Answer<> begin_transaction();
  [[nodiscard]] std::optional<std::string> size_problem(const OutputRecord& record);
  [[nodiscard]] client::ProducerRecord to_producer_record(const OutputRecord& record);
  [[nodiscard]] std::optional<client::Answer<>> try_send(const OutputRecord& record);
  [[nodiscard]] std::int32_t known_partition_count(std::string_view topic);
  void keep(const OutputRecord& record);
  Error fail(std::string_view topic, const client::KafkaError& cause);

  const std::optional<std::string> transactional_id_;
  const std::int64_t max_block_ms_;
  OutputContext& context_;
  client::Cluster cluster_;
  client::Producer producer_;
  std::deque<Waiting> backlog_;
  std::vector<records::Header> headers_;
  std::map<std::string, std::int32_t, std::less<>> partition_counts_;
  std::map<Partition, std::int64_t> acknowledged_;
  std::pair<const Partition, std::int64_t>* last_changelog_ = nullptr;
  std::optional<Error> error_;
  std::int64_t sent_records_ = 0;
  std::size_t held_bytes_ = 0;
  bool is_holding_ = false;
  bool is_in_transaction_ = false;
  bool is_closing_ = false;
  runtime::Event closed_;
};

}  // namespace dohle::v1::streams::detail
