// TopicLog: the topic _schemas as one log that several registries write. Who wants to write takes the turn first:
//
// 1. It asks for a producer id under a transactional id that all share. The coordinator raises its epoch each time.
// 2. It appends a NOOP with that epoch. From there on the partition's leader refuses batches of all earlier epochs.
// 3. When epochs are used up there is a new producer id, and the old one could go on. So it looks for other producers,
//    makes sure with the coordinator that its own id is the current one, and ends the others by the highest epoch.
// 4. It replays up to its NOOP, and so knows everything that was ever accepted before.
// 5. It decides and appends. If another has taken the turn since, the append is refused, nothing was written, and it
//    begins again: what it then replays has the other's records.
//
// Who sees another's NOOP at the end of the log lets it write first, or two would take the turn from each other for
// ever.
//
// So no decision is stored that did not see all before it, and no id is given to two schemas. The turn lasts until
// somebody else takes it, which also shows in the log itself.
//
// While there is no transaction coordinator, as on a cluster too small for __transaction_state, step 1 gets a new
// idempotent producer id instead, and step 3 fences every other producer with that producer's next epoch. Each writer
// appends its NOOP before it looks for others, so of any two, of either kind, the later one fences the earlier one.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include <client/admin.h>
#include <client/cluster.h>
#include <client/consumer.h>
#include <registry/registry_config.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "topic_records.h"

namespace dohle::registry {

// Whether the error means that another registry has fenced this one.
[[nodiscard]] bool is_lost_turn(protocol::ErrorCode code);

class TopicLog {
 public:
  using Apply = std::function<void(Bytes key, std::optional<Bytes> value)>;

  // `apply` gets each record once, in order; `restart` is called when all begins anew because the topic was replaced.
  TopicLog(client::Cluster& cluster, const RegistryConfig& config, Apply apply, std::function<void()> restart);

  // Makes the topic if there is none, and reads all that is in it. Repeats while it may help.
  // With `waits_for_default_factor`, fewer brokers than default.replication.factor give kNotEnoughReplicas.
  [[nodiscard]] runtime::Task<client::Answer<>> open(bool waits_for_default_factor);
  // Waits until what the topic has had at the time of the call is applied.
  [[nodiscard]] runtime::Task<client::Answer<>> catch_up(std::int64_t timeout_ms);

  [[nodiscard]] bool has_turn() const { return turn_ && cluster_.now().ms() < turn_->expires_ms; }
  [[nodiscard]] runtime::Task<client::Answer<>> take_turn(std::int64_t timeout_ms);
  // With the turn: appends all or nothing, and waits until it is applied here. False: another has taken the turn, and
  // nothing was written.
  [[nodiscard]] runtime::Task<client::Answer<bool>> append(const std::vector<TopicRecord>& records,
                                                           std::int64_t timeout_ms);
  // Lets everything that waits fail. Before close().
  void cut();
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Turn {
    ProducerId producer_id;
    std::int16_t epoch = 0;
    std::int32_t next_sequence = 0;
    std::int64_t end = 0;  // of the log, as far as this registry has seen to it
    bool is_coordinated = true;
    std::int64_t expires_ms = std::numeric_limits<std::int64_t>::max();
  };

  [[nodiscard]] runtime::Task<client::Answer<>> find_or_create_topic(bool waits_for_default_factor);
  [[nodiscard]] runtime::Task<client::Answer<>> create_topic(bool waits_for_default_factor);
  [[nodiscard]] runtime::Task<client::Answer<>> check_compacted();
  [[nodiscard]] runtime::Task<void> follow(runtime::Gate::Pass pass);
  void take(const client::ConsumerRecords& records);
  [[nodiscard]] runtime::Task<client::Answer<>> wait_for(std::int64_t offset, std::int64_t timeout_ms);
  [[nodiscard]] runtime::Task<client::Answer<std::int64_t>> end_offset(std::int64_t timeout_ms);
  // The offset of the first record; repeats for `timeout_ms` with the same batch, which is stored once.
  [[nodiscard]] runtime::Task<client::Answer<std::int64_t>> produce(Slice batch, std::int64_t timeout_ms);
  [[nodiscard]] runtime::Task<client::Answer<std::int64_t>> produce_once(Slice batch, std::int64_t timeout_ms);
  [[nodiscard]] Slice make_batch(const Turn& turn, const std::vector<TopicRecord>& records,
                                 std::string_view mark) const;
  // A producer id with a new epoch; with `current`, only if that is still the last one that was given.
  [[nodiscard]] runtime::Task<client::Answer<Turn>> next_epoch(std::optional<Turn> current);
  // Step 1, with the coordinator if there is one.
  [[nodiscard]] runtime::Task<client::Answer<Turn>> new_producer();
  // Other producers of the partition that can still write, with their epochs. `own` has appended its NOOP.
  [[nodiscard]] runtime::Task<client::Answer<std::vector<Turn>>> others(Turn own, std::int64_t timeout_ms);
  // Step 3. Returns the producer to go on with.
  [[nodiscard]] runtime::Task<client::Answer<Turn>> fence(std::vector<Turn> producers, Turn own,
                                                          std::int64_t timeout_ms);
  [[nodiscard]] runtime::Task<client::Answer<std::int64_t>> append_noop(const Turn& turn, std::int64_t timeout_ms);

  client::Cluster& cluster_;
  client::Admin admin_;
  const RegistryConfig& config_;
  TopicPartition partition_;
  std::string transactional_id_;
  Apply apply_;
  std::function<void()> restart_;
  client::Cluster reading_;  // a fetch that waits would hold back what else is asked on its connection
  client::Consumer consumer_;
  std::int64_t applied_ = 0;  // the offset after the last record that was applied
  std::int64_t foreign_noop_ =
      -1;  // the offset of the last record, if it is one that another registry took its turn with
  std::vector<runtime::StopSource*> waiting_;
  std::optional<Turn> turn_;
  std::string mark_;        // of the last own append
  bool mark_seen_ = false;  // it was applied
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::registry
