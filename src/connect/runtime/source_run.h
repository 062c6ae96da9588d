// SourceRun: takes what a source reads to its topics, and keeps how far that went.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/clients.h"
#include "api/rewinding_source.h"
#include "runtime/poll_acks.h"
#include "runtime/task_run.h"

namespace dohle::connect {

class SourceRun {
 public:
  explicit SourceRun(TaskRun& run) : run_(run) {}
  // Until the task is to end, or cannot go on.
  [[nodiscard]] Result<> run();

 private:
  [[nodiscard]] Result<> open();
  [[nodiscard]] Result<> poll_until_stopped();
  void close();
  // Sends them, and returns when the task may be polled again.
  [[nodiscard]] Result<> store(std::vector<SourceRecord> records);
  // Waits until at most `max_polls` are in flight. Each poll that the brokers have is finished.
  [[nodiscard]] Result<> settle(std::size_t max_polls);
  [[nodiscard]] Result<> finish_oldest_poll();
  // Has the task read again from the rejected records of the oldest poll.
  void rewind();
  void keep_offsets();
  void report_health(const std::string& trouble);
  // What goes wrong with a single record. It is there where dead letters are kept, which need it.
  using Original = std::shared_ptr<const SourceRecord>;
  struct Refused {
    Original record;
    Stage stage;
    Error why;
    bool is_too_large = false;
    std::string topic = {};
  };
  // A record after its transforms, if there are any.
  struct RecordView {
    const std::string& topic;
    std::optional<std::int32_t> partition;
    std::optional<std::int64_t> timestamp_ms;
    const SchemaAndValue& key;
    const SchemaAndValue& value;
    const std::vector<Header>& headers;
  };
  // May move key, value and headers out of it. `stage` is where it could not go on.
  [[nodiscard]] Result<> send(SourceRecord& record, Stage& stage);
  [[nodiscard]] Result<> convert_and_send(const RecordView& record, Stage& stage);
  // The result points into `data` or `storage`.
  [[nodiscard]] Result<kafka::Bytes> convert(Converter& converter, const SchemaAndValue& data, std::string_view topic,
                                             std::string& storage);
  // True if the record follows one of its partition that could not be sent.
  [[nodiscard]] bool skip_if_stopped(const SourceRecord& record);
  // Rejects the record that is being sent.
  void stop_partition(const SourceRecord& record, const Stage& stage, const Error& why);
  // Whether the task may go on without the record.
  [[nodiscard]] Result<> give_up(const Refused& refused);
  // Those that brokers will never take.
  [[nodiscard]] Result<> give_up_refused();
  void send_letter(const Refused& refused);
  // Aborts the transaction if the task is to rewind, and otherwise commits it.
  [[nodiscard]] Result<> end_transaction();
  // With the offsets, in one transaction.
  [[nodiscard]] Result<> commit();
  // Topics that the connector has made with settings of its own.
  [[nodiscard]] Result<> prepare(const std::string& topic);

  // What callbacks of the producer leave, in its thread.
  struct Fates {
    runtime::Monitor monitor;
    std::optional<Error> first_error;
    std::vector<Refused> refused;
    bool rewinds = false;  // set before the first record is sent

    [[nodiscard]] Result<> result();
  };
  // A callback holds only a pointer to its poll and an index, which std::function stores without an allocation. So a
  // poll stays in place until its acks are complete or the producer is destroyed.
  struct Poll {
    Poll(Fates& task_fates, std::size_t size) : fates(task_fates), acks(size), sources(size) {}
    void acknowledge(std::size_t index, const kafka::Result<kafka::RecordMetadata>& stored);

    struct Source {
      const std::string* topic = nullptr;  // in `topics_`
      Original original;
    };
    Fates& fates;
    PollAcks acks;
    std::vector<Source> sources;                   // by record, for the report of a failure
    std::vector<std::pair<Value, Value>> offsets;  // the last one of each partition of the source
    std::vector<RewindingSource::Rejection> rejections;  // under the monitor of `fates` until the acks are complete
    // Topics and partitions with a record that could not be sent. No later record goes there until this poll ends.
    std::vector<std::pair<std::string, std::optional<std::int32_t>>> stopped;
    std::size_t records = 0;
    std::size_t bytes = 0;
  };

  TaskRun& run_;
  std::unique_ptr<SourceTask> task_;
  RewindingSource* rewinding_ = nullptr;  // task_, if it can rewind and records are not to be skipped
  Pipeline pipeline_;
  std::unique_ptr<Converter> json_;  // for dead letters
  std::size_t passed_over_ = 0;      // of the records at hand
  std::set<std::string> topics_;  // that were used
  const std::string* last_topic_ = nullptr;
  std::deque<Poll> in_flight_;
  std::size_t active_records_ = 0;  // of the polls in flight that used the producer
  std::size_t stopped_partitions_ = 0;  // of all polls in flight
  std::size_t sending_ = 0;  // the index of the record in the newest poll
  // By the partition as JSON. With several polls in flight they are written a few times a second.
  std::map<std::string, std::pair<Value, Value>> unkept_offsets_;
  runtime::MonotonicTime offsets_due_;
  bool is_exactly_once_ = false;
  std::shared_ptr<Fates> fates_ = std::make_shared<Fates>();
  std::unique_ptr<TaskProducer> producer_;  // last: its callbacks use the members above until its destructor returns
};

}  // namespace dohle::connect
