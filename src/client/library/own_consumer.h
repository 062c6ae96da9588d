// OwnConsumer: the shard's side of dohle::Consumer. It orders the application's calls, and keeps records that the
// application has not processed out of automatic commits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <client/consumer.h>
#include <dohle/consumer.h>

#include "loop_core.h"
#include "poll_handover.h"

namespace dohle::v1::detail {

class OwnConsumer final : public Tenant {
 public:
  using Partitions = std::vector<dohle::TopicPartition>;

  OwnConsumer(runtime::Shard& shard, const client::ClientConfig& client, const client::ConsumerConfig& config,
              std::vector<ConsumerInterceptor> interceptors);

  [[nodiscard]] client::Consumer& consumer() { return consumer_; }
  [[nodiscard]] client::RebalanceListener wrap(RebalanceListener listener);
  // Waits while an earlier call is leaving the group, so that calls take effect in their order.
  [[nodiscard]] runtime::Task<void> wait_for_turn();
  // For calls that move the positions of `partitions`.
  [[nodiscard]] client::Consumer& repositioning(const Partitions& partitions);
  [[nodiscard]] Result<> check_assigned(const Partitions& partitions) const;
  // Where poll() will begin again, if the application's last poll is in `state`.
  [[nodiscard]] client::ConsumerPositions to_repeat(PollState state) const;
  // The positions for commit(): without the records that are not received, and those of interrupted polls.
  [[nodiscard]] client::Offsets processed_positions(PollState state) const;
  // An exception has interrupted the processing of the last poll.
  void interrupt();

  runtime::Task<void> subscribe(std::function<void(client::Consumer&)> apply);
  runtime::Task<Result<>> assign(Partitions partitions);
  runtime::Task<Result<>> unsubscribe();
  runtime::Task<Result<Records>> poll(std::shared_ptr<Pending<Records>> result, std::int64_t timeout_ms);
  runtime::Task<Result<>> commit(Offsets offsets);
  [[nodiscard]] Result<> close_result() const override;
  [[nodiscard]] bool is_in_listener() const override { return is_in_listener_; }

 private:
  // A poll that has returned records.
  struct Poll {
    std::shared_ptr<const client::ConsumerRecords> records;
    std::shared_ptr<ReadProgress> reading;
    client::ConsumerPositions progress = {};  // committed since then; offset -1 if it was moved instead

    // Where the records from index `first` on begin, without those that are committed or were sought past.
    [[nodiscard]] client::ConsumerPositions remainder(std::size_t first) const;
    // Whether the application has left it, so that its unprocessed records have to be read again.
    [[nodiscard]] bool is_left() const { return reading->is_interrupted || reading->is_released; }
  };

  runtime::Task<void> end(std::int64_t timeout_ms) override;
  runtime::Task<void> close_in_turn();
  Result<> run_listener(const std::function<void()>& callback);
  [[nodiscard]] std::size_t first_unprocessed(const Poll& poll) const;
  [[nodiscard]] client::ConsumerPositions behind_positions(client::ConsumerPositions starts) const;
  // The lowest remainder of all polls, each from the index `first(poll)`.
  [[nodiscard]] client::ConsumerPositions lowest_remainder(const std::function<std::size_t(const Poll&)>& first) const;
  [[nodiscard]] bool is_unreceived(const Poll& poll, PollState state) const;
  // The records that earlier polls have returned of these partitions no longer affect their positions.
  void forget(const Partitions& partitions);
  void read_again(const client::ConsumerPositions& unprocessed);
  void return_unreceived();
  [[nodiscard]] Result<> return_left();
  void return_unprocessed();

  client::Consumer consumer_;
  std::vector<ConsumerInterceptor> interceptors_;
  runtime::Mutex turn_;
  runtime::Gate commits_;
  bool is_in_listener_ = false;
  bool has_accessed_ = false;  // the program, any record
  Result<> assigned_result_;   // of the listener, for the running poll
  Result<> closing_commit_;    // of commit() calls that end during close()
  LastPoll last_poll_;
  std::vector<Poll> polls_;  // that may have unprocessed records; the oldest comes first
  client::ConsumerPositions logged_repeat_;
};

}  // namespace dohle::v1::detail
