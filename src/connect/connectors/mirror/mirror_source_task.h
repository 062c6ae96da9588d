// The task of MirrorSourceConnector. mirror_source.cc finds topics and positions, and measures the lag. Records reach
// the target in one of two ways: mirror_source_batches.cc forwards whole batches, and mirror_source_records.cc hands
// single records to the worker, for its transforms, converters and transactions.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <client/partition_reader.h>
#include <mirror/forwarding/batch_forwarder.h>
#include <mirror/log_bounds.h>
#include <mirror/preserving/topic_links.h>

#include "api/rewinding_source.h"
#include "api/sensors.h"
#include "connectors/mirror/duplicate_check.h"
#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_records.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/sync_writer.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect::mm2 {

// Of a partition whose batches the task forwards. With single records, only `retry_ms` and `rejection` are used.
struct ForwardingState {
  // The position after the last batch that the target has acknowledged. Only this one is stored.
  std::int64_t next = -1;
  std::int32_t leader_epoch = -1;
  bool replaces = false;

  std::size_t unreported_records = 0;
  std::int64_t synced_end = 0;  // if offsets are kept: as far as the last offset sync went
  bool is_started = false;
  bool is_throttled = false;       // paused until the target has caught up
  bool expects_log_start = false;  // nothing has been copied, so offsets that the source has deleted are no loss
  std::optional<std::int64_t> retry_ms = {};  // set while it is halted
  std::string rejection = {};                 // why the target does not take its next record
  std::string divergence = {};                // why it cannot continue at the end of its copy
};

struct CopiedPartition {
  TopicPartition source;
  std::string remote_topic;
  SourcePosition position;  // after the last record that was polled
  mirror::RunTracker* tracker = nullptr;
  bool is_assigned = false;
  bool is_paused = false;  // until its position has been found or validated
  // It is also paused until the records that its copy has from position.target_end on have been inspected.
  bool awaits_inspection = false;
  bool has_history = false;   // records have been copied into this copy before
  bool rereads_last = false;  // the consumer starts one record early, to learn its leader epoch
  std::int64_t last_timestamp_ms = -1;
  // After a rejection it is polled alone: one record, then two, and so on. So a retry repeats no other record.
  std::size_t probe_records = 0;
  bool awaits_marker = false;  // position.target_end does not count the marker of the task's last transaction
  int inspection_delays = 0;
  std::uint64_t fetches_before = 0;  // what these brought does not fit its position
  std::int64_t measured_offset = -1;
  std::int64_t measured_end = INT64_MAX;
  std::int64_t progressed_ms = 0;  // when it last advanced, or had no lag
  ForwardingState forwarding = {};
  std::string metric_labels = {};  // set on first use

  [[nodiscard]] bool awaits_position() const { return is_assigned && is_paused && !awaits_inspection; }
};

struct PolledRecord {
  CopiedPartition* partition;  // null if the record is to have no offset sync
  std::int64_t offset = 0;
  bool replaces = false;
  std::int32_t leader_epoch = -1;
  std::int64_t timestamp_ms = -1;
};

struct PollInFlight {
  std::vector<PolledRecord> records;
  std::size_t bytes = 0;
  std::int64_t sent_ms = 0;
};

class MirrorSourceTask final : public RewindingSource {
 public:
  MirrorSourceTask(TaskContext context, ReplicationPolicy policy);
  MirrorSourceTask(const MirrorSourceTask&) = delete;
  MirrorSourceTask& operator=(const MirrorSourceTask&) = delete;
  ~MirrorSourceTask() override {
    clients_.run([this] { return close(); });
  }

  Result<> open() {
    Result<> opened;
    clients_.on_shard([&] { opened = connect(); });
    return opened;
  }
  Result<std::vector<SourceRecord>> poll() override {
    return clients_.run([this] { return forwarder_ ? read_batches() : read(); });
  }
  std::vector<SourceRecord> drain() override {
    return clients_.run([this] { return drain_batches(); });
  }
  [[nodiscard]] std::size_t max_polls_in_flight() const override { return kMaxPollsInFlight + 1; }
  void note_transactions() override { is_transactional_ = true; }
  [[nodiscard]] std::vector<Value> rewind(std::span<const Rejection> rejections) override;
  void stored(std::span<const std::int64_t> offsets) override;
  [[nodiscard]] SourceHealth health() const override;

 private:
  // After this time, a missing response or acknowledgement is reported.
  static constexpr std::int64_t kStallMs = 4'000;
  static constexpr std::int64_t kHaltMs = 3'000;
  static constexpr std::int64_t kActivityWindowMs = 3'000;
  static constexpr std::size_t kMaxPollsInFlight = 256;

  Result<> connect();
  Result<> connect_duplicate_check();
  [[nodiscard]] DuplicateCheck::History history_of(const std::string& name, const TopicSync::Topic& topic) const;
  runtime::Task<std::vector<SourceRecord>> store_marks();
  [[nodiscard]] bool has_unstored_marks() const { return !unmarked_.empty() || !unstored_warnings_.empty(); }
  void log_active_topics();
  runtime::Task<runtime::Unit> close();
  runtime::Task<void> maintain(runtime::Gate::Pass pass);
  runtime::Task<Result<>> discover();
  runtime::Task<void> copy_metadata();
  void assign(const TopicSync::Topics& topics);
  void resume(CopiedPartition& partition, const SourcePosition& previous, bool was_assigned);
  void note_omitted_topics();
  runtime::Task<Result<>> inspect_copies();
  [[nodiscard]] bool is_ready_for_inspection(const CopiedPartition& partition) const;
  runtime::Task<client::Answer<>> inspect_copy(CopiedPartition& partition, mirror::LogBounds original,
                                               mirror::LogBounds copy);
  void end_inspection(CopiedPartition& partition);
  [[nodiscard]] bool tracks_foreign_records() const { return syncs_ && !keeps_offsets_ && !has_router_; }
  void note_rejection(CopiedPartition& partition, const std::string& cause);
  void add_foreign(CopiedPartition& partition, const mirror::ForeignRange& range);
  runtime::Task<Result<>> find_start_offsets();
  runtime::Task<Result<>> validate_positions();
  void seek(CopiedPartition& partition);
  void follow_consumer();
  runtime::Task<void> report_deleted_records();
  runtime::Task<Result<>> measure();
  void record_metric(Sensor sensor, CopiedPartition& partition, std::int64_t value);
  void record_age(Sensor sensor, CopiedPartition& partition, std::int64_t timestamp_ms);
  void record_backlog();
  runtime::Task<Result<>> check_open_transactions(std::map<TopicPartition, std::int64_t> stalled);
  [[nodiscard]] bool may_poll() const;
  runtime::Task<Result<>> fetch(std::int64_t wait_ms);
  runtime::Task<Result<std::vector<SourceRecord>>> read();
  // False if the poll has to end before the next record.
  [[nodiscard]] bool take_fetched(std::vector<SourceRecord>& records, PollInFlight& poll, std::size_t max_bytes);
  [[nodiscard]] bool take_record(CopiedPartition& partition, std::vector<SourceRecord>& records, PollInFlight& poll);
  void rewind_to(std::size_t index, const std::string& cause);
  void note_stored(CopiedPartition& partition, const PolledRecord& record, std::int64_t target_offset);
  [[nodiscard]] CopiedPartition* current_partition(const TopicPartition& key);
  void advance(CopiedPartition& partition, std::int64_t offset);
  [[nodiscard]] std::int64_t now_ms() const { return context_.clock.now().ms(); }
  [[nodiscard]] bool awaits_acknowledgements() const {
    if (forwarder_) return forwarder_->stall(kStallMs).has_value();
    return !in_flight_.empty() && now_ms() - in_flight_.front().sent_ms > kStallMs;
  }
  void fill(SourceRecord& out, const client::ConsumerRecord& record, const CopiedPartition& partition) const;
  [[nodiscard]] Value source_partition(const TopicPartition& partition) const {
    return object({{"cluster", policy_.source()}, {"partition", partition.partition}, {"topic", partition.topic}});
  }
  // The key of a stored offset which says that a topic has passed the duplicate check.
  [[nodiscard]] Value check_mark(const std::string& topic) const {
    return object({{"checked_topic", topic}, {"cluster", policy_.source()}});
  }
  // Reports a loss until the operator acknowledges it. No position is stored before the warning.
  void warn(const std::string& topic, std::string text);
  void load_warnings();
  [[nodiscard]] bool is_stored(const StoredWarning& warning) const {
    return !context_.stored_offset(encode(warning, policy_.source())).is_null();
  }
  void warn_of_deletion(CopiedPartition& partition, std::int64_t first, std::int64_t end);

  // mirror_source_batches.cc
  Result<> connect_forwarder();
  runtime::Task<Result<std::vector<SourceRecord>>> read_batches();
  runtime::Task<std::vector<SourceRecord>> drain_batches();
  void start_forwarding(CopiedPartition& partition, std::unique_ptr<mirror::BatchPacker> packer);
  void stop_forwarding(CopiedPartition& partition);
  void halt(CopiedPartition& partition, std::int64_t retry_ms);
  void forward(client::FetchedBatches fetched);
  void follow_reader();
  void on_forwarded(const TopicPartition& key, const mirror::OutgoingBatch& batch, std::int64_t base_offset);
  void on_dropped(const TopicPartition& key, const std::string& rejection, bool may_be_written);
  [[nodiscard]] std::vector<SourceRecord> take_forwarded();
  void write_identity_syncs();
  runtime::Task<void> restart_halted();
  runtime::Task<void> resume_at_end_of_copies(std::map<TopicPartition, bool> halted);
  [[nodiscard]] std::string forwarding_trouble() const;
  runtime::Task<Result<>> link(TopicSync::Topics& topics);
  runtime::Task<Result<>> copy_acl_patterns();
  runtime::Task<void> copy_share_groups();

  TaskContext context_;
  ReplicationPolicy policy_;
  MirrorClients clients_;
  const SchemaRef bytes_ = schema_of(Type::kBytes, true);
  client::Cluster* consumer_cluster_ = nullptr;
  std::optional<client::Admin> source_;
  std::optional<client::Admin> target_;
  std::optional<client::Admin> syncs_cluster_;
  std::optional<client::PartitionReader> consumer_;
  client::ConsumerConfig configured_;  // the consumer's settings as the user gave them
  const bool has_router_;
  const bool keeps_offsets_ = context_.config.flag("offsets.preserved");
  std::optional<TopicSync> topic_sync_;
  std::optional<DuplicateCheck> duplicate_check_;
  std::optional<SyncWriter> syncs_;
  Schedule discovery_{interval_ms(context_.config, "refresh.topics"), true};
  // One task does these for all.
  Schedule config_sync_{context_.task == 0 ? interval_ms(context_.config, "sync.topic.configs") : -1};
  Schedule acl_sync_{context_.task == 0 ? interval_ms(context_.config, "sync.topic.acls") : -1};
  Schedule share_sync_{context_.task == 0 && keeps_offsets_ ? interval_ms(context_.config, "sync.group.offsets") : -1};

  // Set if the task writes batches to the target itself. Its polls then have only offsets.
  std::optional<mirror::BatchForwarder> forwarder_;
  std::string forwarder_id_;                     // its client.id
  std::size_t max_forwarded_bytes_ = 0;          // that are not acknowledged
  std::vector<client::FetchedBatches> batches_;  // polled, and not forwarded yet
  mirror::LinkedTopics links_;                   // the mirror topics, if offsets are kept

  TopicSync::Topics topics_;
  std::map<TopicPartition, CopiedPartition> partitions_;  // never erased: records in flight point here
  client::ConsumerRecords fetched_;
  std::uint64_t fetches_ = 0;
  std::size_t taken_ = 0;  // of `fetched_`
  bool is_transactional_ = false;
  bool is_pipelined_ = false;  // the runtime polls while records are in flight
  std::deque<PollInFlight> in_flight_;
  std::size_t bytes_in_flight_ = 0;
  std::set<TopicPartition> unstored_;  // their positions have changed without a record
  TopicSync::Topics unmarked_;         // have passed the duplicate check, but their marks have not been read back
  Schedule mark_write_{kStallMs};
  int mark_attempts_ = 0;
  std::set<std::string> active_topics_;  // that have grown in the current window
  Schedule activity_window_{context_.config.flag("log.active.topics.enabled") ? kActivityWindowMs : -1};
  std::string logged_active_topics_;
  SourceHealth measured_;
  std::int64_t measured_ms_ = 0;
  std::string read_error_;  // since the last maintenance
  std::set<StoredWarning> warnings_;
  std::set<StoredWarning> unstored_warnings_;  // those of them that have not been read back
  std::string last_warning_;
  std::set<std::string> logged_omissions_;
  // These last as long as their cause.
  std::string config_warning_;
  std::string acl_warning_;
  std::string topic_warning_;
  std::string omission_warning_;
  std::string share_warning_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::connect::mm2
