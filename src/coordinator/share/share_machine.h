// ShareMachine: the state of the share partitions in one partition of __share_group_state (KIP-932). No I/O.
//
// Two epochs fence writers. The group coordinator raises the state epoch when it initializes a share partition, and the
// leader of the data partition raises the leader epoch when it reads the state. State changes only by replay.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include <coordinator/core/state_machine.h>
#include <coordinator/group/metadata_view.h>
#include <coordinator/share/share_coordinator_config.h>
#include <coordinator/share/state_messages.h>

#include "share/share_records.h"

namespace dohle::coordinator {

class ShareMachine final : public StateMachine {
 public:
  using Initialize = protocol::InitializeShareGroupStateRequest;
  using Read = protocol::ReadShareGroupStateRequest;
  using Write = protocol::WriteShareGroupStateRequest;
  using Delete = protocol::DeleteShareGroupStateRequest;
  using ReadSummary = protocol::ReadShareGroupStateSummaryRequest;

  // `prune` is called periodically with a committed offset; the records before it are no longer needed. `metadata` must
  // outlive this object.
  ShareMachine(const ShareCoordinatorConfig& config, const MetadataView& metadata, std::function<void(Offset)> prune)
      : config_(config), metadata_(metadata), prune_(std::move(prune)) {}

  // One partition of a request. A result with an error adds no record.
  [[nodiscard]] StateResult<Initialize> decide(Turn& turn, const SharePartitionKey& key,
                                               const StateInput<Initialize>& input) const;
  [[nodiscard]] StateResult<Read> decide(Turn& turn, const SharePartitionKey& key, const StateInput<Read>& input) const;
  [[nodiscard]] StateResult<Write> decide(Turn& turn, const SharePartitionKey& key,
                                          const StateInput<Write>& input) const;
  [[nodiscard]] StateResult<Delete> decide(Turn& turn, const SharePartitionKey& key,
                                           const StateInput<Delete>& input) const;
  [[nodiscard]] StateResult<ReadSummary> decide(Turn& turn, const SharePartitionKey& key,
                                                const StateInput<ReadSummary>& input) const;

  // The truncation of the data partition that the state predates. A new leader's first read ends that.
  [[nodiscard]] std::optional<LogTruncation> pending_truncation(const SharePartitionKey& key) const;
  // Forgets the offsets from `end` on, which now belong to other records, if a truncation is still pending.
  void truncate(Turn& turn, const SharePartitionKey& key, std::int64_t end) const;

  // Remembers deleted topics, also while loading, until remove_deleted_topics() has committed their tombstones.
  void topics_deleted(std::span<const Uuid> topic_ids) { deleted_topics_.insert(topic_ids.begin(), topic_ids.end()); }
  void remove_deleted_topics(Turn& turn);

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] std::vector<ShareProgress> progress() const;
  // Replaying the log from this offset restores the state of all share partitions.
  [[nodiscard]] Offset first_needed_offset() const;

  // StateMachine
  [[nodiscard]] Result<> replay(const ReplayedRecord& record, UndoLog& undo) override;
  void on_loaded(Turn& turn) override;

 private:
  struct Entry {
    ShareState state;
    // The highest in any record. Initializing resets the leader epoch in `state`, but does not unfence old leaders.
    std::int32_t max_leader_epoch = 0;
    std::int32_t max_state_epoch = 0;
    std::int32_t updates = 0;  // since the last snapshot that was due to their number
    Offset first_needed{0};    // of the last snapshot
  };
  // The preconditions of a request.
  struct Checks {
    std::optional<std::int32_t> leader_epoch;
    std::optional<std::int32_t> state_epoch;
    bool must_be_initialized = false;
  };

  // The result of a request that fails them.
  template <typename Request>
  [[nodiscard]] std::optional<StateResult<Request>> check(const SharePartitionKey& key, const Entry* entry,
                                                          Checks checks) const;
  // The record for `update`: a ShareUpdate, or a ShareSnapshot that includes it when one is due.
  [[nodiscard]] CoordinatorRecord record_for(const Turn& turn, const SharePartitionKey& key, const Entry& entry,
                                             ShareState update) const;
  [[nodiscard]] Entry replayed(const Entry* previous, ShareRecord::Type type, ShareState state, Offset offset) const;
  void snapshot_cold_partitions(Turn& turn) const;

  const ShareCoordinatorConfig config_;
  const MetadataView& metadata_;
  std::function<void(Offset)> prune_;
  std::map<SharePartitionKey, Entry> entries_;
  Offset last_tombstone_{0};
  std::set<Uuid> deleted_topics_;
};

}  // namespace dohle::coordinator
