// SinkRun: takes records of topics to a sink, as a member of the group connect-NAME.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "api/clients.h"
#include "api/resuming_sink.h"
#include "runtime/sink_offsets.h"
#include "runtime/sink_positions.h"
#include "runtime/task_run.h"
#include "runtime/timestamp_merge.h"

namespace dohle::connect {

class SinkRun {
 public:
  explicit SinkRun(TaskRun& run) : run_(run) {}
  // Until the task is to end, or cannot go on.
  [[nodiscard]] Result<> run();

 private:
  // The consumer's thread sets its state.
  struct BackgroundCommit {
    enum class State : std::uint8_t { kPending, kSucceeded, kFailed };
    kafka::Offsets offsets;
    std::atomic<State> state = State::kPending;
  };

  [[nodiscard]] Result<> open();
  [[nodiscard]] Result<> subscribe();
  [[nodiscard]] Result<> poll_until_stopped();
  // Polls once. Whatever was not delivered comes again with the next poll.
  [[nodiscard]] Result<> poll_and_deliver();
  [[nodiscard]] Result<> close_revoked_partitions();
  // Gives a ResumingSink the committed metadata of the partitions that it has not seen since their assignment.
  [[nodiscard]] Result<> resume_partitions(RecordSpan records);
  // Delivers a batch of bounded size from the front of `left`, and removes what was delivered.
  [[nodiscard]] Result<> deliver(RecordSpan& left);
  // `places` has the index in `left` of each converted record.
  [[nodiscard]] Result<> put_one_by_one(RecordSpan& left, const std::vector<std::size_t>& places,
                                        std::vector<SinkRecord> converted);
  // Lets a buffering task write what is due.
  [[nodiscard]] Result<> flush_buffers();
  // Nothing: a transform drops it. `stage` is where it could not go on.
  [[nodiscard]] Result<std::optional<SinkRecord>> convert(const kafka::ConsumerRecord& record, Stage& stage);
  [[nodiscard]] Result<Record> read(const kafka::ConsumerRecord& record, Stage& stage);
  // Of a record that cannot be taken: whether the task may go on without it.
  [[nodiscard]] Result<> give_up(const kafka::ConsumerRecord& record, const Stage& stage, const Error& why);
  [[nodiscard]] Result<> send_dead_letter(const kafka::OutgoingRecord& letter);
  // The next poll gives these again.
  void go_back(RecordSpan records);
  // Removes the first `count` records from `left`.
  void note_delivered(RecordSpan& left, std::size_t count);
  // Makes positions committable that the task has reached without a record.
  void accept_positions(const PartitionOffsets& positions);
  void skip_empty_offsets();
  // Fails if records were deleted before the task read them, unless the settings accept that.
  [[nodiscard]] Result<> check_gap();
  void measure_lag();
  // `held` were polled and are not delivered.
  void report_health(RecordSpan held, std::string trouble);
  // Whether the task has not yet written the records that it held when it last failed.
  [[nodiscard]] bool may_fail_again(const BufferedOffsets& buffered) const;
  // Includes those of a commit that has failed or is pending.
  [[nodiscard]] kafka::Offsets uncommitted_offsets();
  // Starts a commit, unless one is pending.
  void commit();
  void close_clients(std::chrono::milliseconds timeout);

  TaskRun& run_;
  std::unique_ptr<SinkTask> task_;
  ResumingSink* resuming_ = nullptr;  // the same, if it is one
  Pipeline pipeline_;
  std::unique_ptr<TaskProducer> letters_;  // for dead letters
  std::unique_ptr<TaskConsumer> consumer_;
  SinkOffsets offsets_;
  std::optional<SinkPositions> positions_;
  runtime::MonotonicTime next_skip_;
  TimestampMerge merge_;
  std::vector<kafka::TopicPartition> revoked_;  // during the last poll
  // Skipped records that may be polled again: topic, partition and offset.
  std::set<std::tuple<std::string, std::int32_t, std::int64_t>> given_up_;
  runtime::MonotonicTime last_commit_;
  std::shared_ptr<BackgroundCommit> pending_commit_;  // may be null
  ConsumerLag lag_;
  runtime::MonotonicTime next_measurement_;
  runtime::MonotonicTime next_confirmation_;
  std::optional<runtime::MonotonicTime> confirmed_at_;  // of `lag_`, by the brokers
  std::int64_t last_timestamp_ms_ = -1;                 // of the record that was delivered last
  std::string trouble_;  // of the last poll
  bool has_written_ = false;                            // a buffering task has written records
};

}  // namespace dohle::connect
