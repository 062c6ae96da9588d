// The task of MirrorSourceConnector: connects a mirror::Copier to the worker. mirror_source.cc finds topics and
// measures the lag. Either the copier forwards whole batches (mirror_source_batches.cc), or the worker gets single
// records for its transforms, converters and transactions (mirror_source_records.cc).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <mirror/copying/copier.h>
#include <mirror/expired_prefix.h>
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

// A partition's statistics. Its state and position are in `copy`.
struct CopiedPartition {
  mirror::PartitionCopy* copy = nullptr;
  std::int64_t last_timestamp_ms = -1;
  // After a rejection it is polled alone: one record, then two, and so on. So a retry repeats no other record.
  std::size_t probe_records = 0;
  std::size_t unreported_records = 0;  // that were forwarded
  std::int64_t measured_offset = -1;
  std::int64_t measured_end = INT64_MAX;
  std::int64_t progressed_ms = 0;  // when it last advanced, or had no lag
  std::string metric_labels = {};  // set on first use
  mirror::MarkerLead lead = {};
  std::int64_t checked_lead_ms = 0;

  [[nodiscard]] bool has_unchecked_lead() const { return lead.ms - checked_lead_ms > mirror::kToleratedLeadMs; }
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

struct PeriodicWork {
  Schedule schedule;
  std::string warning = {};  // why the last run failed
  std::optional<Errc> error = {};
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
    return clients_.run([this] { return forwarder_ != nullptr ? read_batches() : read(); });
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
  static constexpr std::int64_t kActivityWindowMs = 3'000;
  static constexpr std::int64_t kExpiryCheckMs = 5'000;
  static constexpr std::size_t kMaxPollsInFlight = 256;

  Result<> connect();
  Result<> connect_duplicate_check();
  [[nodiscard]] DuplicateCheck::History history_of(const std::string& name, const TopicSync::Topic& topic) const;
  runtime::Task<std::vector<SourceRecord>> store_marks();
  [[nodiscard]] bool has_unstored_marks() const {
    return !unmarked_.empty() || !unstored_warnings_.empty() || !created_acls_.is_stored();
  }
  void measure_lead(const TopicPartition& key, Bytes batches);
  runtime::Task<void> check_expiry();
  void log_active_topics();
  runtime::Task<runtime::Unit> close();
  runtime::Task<void> maintain(runtime::Gate::Pass pass);
  runtime::Task<Result<>> discover();
  runtime::Task<void> copy_metadata();
  void finish(PeriodicWork& work, const Result<>& outcome);
  [[nodiscard]] Schedule first_task_schedule(std::string_view name, bool is_needed = true) const {
    return Schedule(context_.task == 0 && is_needed ? interval_ms(context_.config, name) : -1);
  }
  void assign(const TopicSync::Topics& topics);
  void on_assigned(mirror::PartitionCopy& copy);
  void note_omitted_topics();
  void write_pending_syncs();
  [[nodiscard]] std::string trouble_of(const Result<>& outcome);
  runtime::Task<Result<>> measure();
  void validate_again(mirror::PartitionCopy& copy);
  void record_metric(Sensor sensor, CopiedPartition& partition, std::int64_t value);
  void record_age(Sensor sensor, CopiedPartition& partition, std::int64_t timestamp_ms);
  void record_backlog();
  runtime::Task<Result<>> check_open_transactions(std::map<TopicPartition, std::int64_t> stalled);
  Result<> check_read(const client::KafkaError& error);
  runtime::Task<Result<>> fetch(std::int64_t wait_ms);
  runtime::Task<Result<std::vector<SourceRecord>>> read();
  // False if the poll has to end before the next record.
  [[nodiscard]] bool take_fetched(std::vector<SourceRecord>& records, PollInFlight& poll, std::size_t max_bytes);
  [[nodiscard]] bool take_record(CopiedPartition& partition, std::vector<SourceRecord>& records, PollInFlight& poll);
  void rewind_to(std::size_t index, const std::string& cause);
  [[nodiscard]] std::int64_t now_ms() const { return context_.clock.now().ms(); }
  [[nodiscard]] bool awaits_acknowledgements() const {
    if (forwarder_ != nullptr) return forwarder_->stall(kStallMs).has_value();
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

  // mirror_source_batches.cc
  Result<> connect_forwarder(mirror::Copier::Options& options);
  runtime::Task<Result<std::vector<SourceRecord>>> read_batches();
  runtime::Task<std::vector<SourceRecord>> drain_batches();
  void on_forwarded(mirror::PartitionCopy& copy, const mirror::OutgoingBatch& batch);
  [[nodiscard]] std::vector<SourceRecord> take_forwarded();
  runtime::Task<Result<>> link(TopicSync::Topics& topics);

  TaskContext context_;
  ReplicationPolicy policy_;
  MirrorClients clients_;
  const SchemaRef bytes_ = schema_of(Type::kBytes, true);
  std::optional<client::Admin> source_;
  std::optional<client::Admin> target_;
  std::optional<client::Admin> syncs_cluster_;
  std::optional<mirror::Copier> copier_;
  client::ConsumerConfig configured_;  // the consumer's settings as the user gave them
  const bool has_router_;
  const bool keeps_offsets_ = context_.config.flag("offsets.preserved");
  const bool is_migration_ = context_.config.flag("migration.enabled");
  const std::int64_t max_unsynced_records_ = context_.config.number("offset.lag.max");
  std::optional<TopicSync> topic_sync_;
  CreatedAcls created_acls_{context_, policy_.source()};
  std::optional<DuplicateCheck> duplicate_check_;
  std::optional<SyncWriter> syncs_;
  Schedule discovery_{interval_ms(context_.config, "refresh.topics"), true};
  PeriodicWork expiry_check_{Schedule(keeps_offsets_ ? -1 : kExpiryCheckMs)};
  // One task does these for all.
  PeriodicWork config_sync_{first_task_schedule("sync.topic.configs")};
  PeriodicWork acl_sync_{first_task_schedule(is_migration_ ? "sync.topic.configs" : "sync.topic.acls")};
  PeriodicWork share_sync_{first_task_schedule("sync.group.offsets", keeps_offsets_)};

  // Set if the task writes batches to the target itself. Its polls then have only offsets.
  mirror::BatchForwarder* forwarder_ = nullptr;
  std::string forwarder_id_;             // its client.id
  std::size_t max_forwarded_bytes_ = 0;  // that are not acknowledged
  mirror::LinkedTopics links_;           // the mirror topics, if offsets are kept

  TopicSync::Topics topics_;
  std::map<TopicPartition, CopiedPartition> partitions_;  // never erased: records in flight point here
  client::ConsumerRecords fetched_;
  std::size_t taken_ = 0;  // of `fetched_`
  bool is_transactional_ = false;
  bool is_pipelined_ = false;  // the runtime polls while records are in flight
  std::deque<PollInFlight> in_flight_;
  std::size_t bytes_in_flight_ = 0;
  TopicSync::Topics unmarked_;  // have passed the duplicate check, but their marks have not been read back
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
  std::string topic_warning_;
  std::string omission_warning_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::connect::mm2
