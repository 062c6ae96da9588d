// All that a stream thread writes. After any error it is replaced, which drops or aborts what is not committed.
//
// With exactly_once_v2 everything is part of a transaction. With at_least_once the changelogs and the offsets are, and
// a second producer sends the other records at once. The coordinator rejects the offsets of a fenced member, so that
// member's changelog records are aborted; and a changelog forgets a buffered record only after its result is durable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "runtime/task_output.h"

namespace dohle::v1::streams::detail {

class ThreadOutput final : public RecordCollector {
 public:
  // `context` outlives it.
  ThreadOutput(runtime::Shard& shard, const Instance& instance, std::size_t thread, OutputContext& context);

  // Fences the thread's previous producer, and ends the transaction that it left open.
  [[nodiscard]] runtime::Task<Result<>> open();
  // Must be awaited before destruction. May be called again, to wait for the first call.
  [[nodiscard]] runtime::Task<void> close(std::int64_t timeout_ms);

  Result<> send(const OutputRecord& record) override {
    return (record.is_changelog ? changelogs() : *main_).send(record);
  }
  Result<std::int32_t> partition_count(std::string_view topic) override { return main_->partition_count(topic); }
  bool is_too_large(const OutputRecord& record) override { return main_->is_too_large(record); }

  // Before each slice of records. While the thread's functions are slow, no transaction is open on the brokers and no
  // batch waits in a producer when they run, so that neither can time out.
  void begin_slice(bool is_slow);
  // Whether the thread has to call drain() before it processes more.
  [[nodiscard]] bool is_congested() const;
  [[nodiscard]] runtime::Task<Result<>> drain();
  // Whether too much is held back, or a transaction has been open for a third of its timeout.
  [[nodiscard]] bool wants_commit() const;
  // Waits until the brokers have acknowledged all records that are not part of a transaction or changelog.
  [[nodiscard]] runtime::Task<Result<>> flush_results();
  // The same for all records.
  [[nodiscard]] runtime::Task<Result<>> flush();

  // After a broker has rejected a record for its size: looks up the limits of the topics, so that the next output can
  // reject the record in send(). False if it has learned nothing.
  [[nodiscard]] runtime::Task<bool> learn_size_limits(client::Admin& admin);

  [[nodiscard]] bool is_in_transaction() const { return changelogs().is_in_transaction(); }
  // The producer that writes the changelogs. If it is transactional, it also commits the offsets.
  [[nodiscard]] TaskOutput& changelogs() const { return separate_ ? *separate_ : *main_; }
  [[nodiscard]] std::int64_t sent_records() const;
  [[nodiscard]] std::vector<std::string> missing_topics() const { return main_->missing_topics(); }

 private:
  [[nodiscard]] std::shared_ptr<TaskOutput> make_producer(bool is_transactional, bool is_for_changelogs) const;
  [[nodiscard]] bool should_stream_changelogs() const;
  [[nodiscard]] std::int64_t now_ms() const { return shard_.clock().now().ms(); }

  runtime::Shard& shard_;
  const Instance& instance_;
  const std::size_t thread_;
  OutputContext& context_;
  std::shared_ptr<TaskOutput> main_;
  std::shared_ptr<TaskOutput> separate_;  // with at_least_once, if there are changelogs
  std::optional<std::int64_t> streaming_since_ms_;
  bool is_slow_ = false;
};

}  // namespace dohle::v1::streams::detail
