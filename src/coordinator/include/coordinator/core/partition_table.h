// PartitionTable: the partitions that one shard's coordinator leads, from their election until their last task ends.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include <base/check.h>
#include <base/collections.h>
#include <coordinator/core/partition_runtime.h>

namespace dohle::coordinator {

// `Partition` is a PartitionRuntime. It may extend close() and drained().
template <typename Partition>
class PartitionTable {
 public:
  // Keeps a partition alive after its resignation, and delays stop().
  struct Pin {
    protocol::ErrorCode error;
    std::shared_ptr<Partition> partition;  // may be null if there is an error
    runtime::Gate::Pass pass;

    Partition* operator->() const { return partition.get(); }

    // Fails with `error`, or else is PartitionRuntime::run with operation_error(). The pin must outlive the task.
    template <typename F>
    [[nodiscard]] runtime::Task<DecisionOf<F>> run(F decide) const {
      if (error != protocol::ErrorCode::kNone) co_return std::unexpected(error);
      auto done = co_await partition->run(std::move(decide));
      if (!done) co_return std::unexpected(operation_error(done.error()));
      co_return done;
    }
  };

  ~PartitionTable() { DOHLE_CHECK(partitions_.empty() && gate_.count() == 0); }

  // Starts Partition(id, epoch, args...), unless the partition is already led in this epoch or a later one.
  template <typename... Args>
  bool elect(std::int32_t id, LeaderEpoch epoch, Args&&... args) {
    if (stopped_ || (partitions_.contains(id) && partitions_[id]->epoch() >= epoch)) return false;
    resign(id);
    partitions_[id] = std::make_shared<Partition>(id, epoch, std::forward<Args>(args)...);
    partitions_[id]->start();
    return true;
  }

  // Fails its pending requests with NOT_COORDINATOR. Returns whether the partition was led.
  bool resign(std::int32_t id) {
    const auto node = partitions_.extract(id);
    if (node.empty()) return false;
    node.mapped()->close();
    runtime::spawn(drain(node.mapped(), gate_.enter()));
    return true;
  }

  // Resigns all partitions, and waits for their tasks and for all pins. Must complete before the destructor runs.
  [[nodiscard]] runtime::Task<void> stop() {
    stopped_ = true;
    while (!partitions_.empty()) resign(partitions_.begin()->first);
    co_await gate_.wait_empty();
  }

  // The pin's error is, in Kafka's order: COORDINATOR_NOT_AVAILABLE after stop(), `request_error`, NOT_COORDINATOR.
  [[nodiscard]] Pin pin(std::int32_t id, protocol::ErrorCode request_error = protocol::ErrorCode::kNone) {
    using protocol::ErrorCode;
    if (stopped_) return {ErrorCode::kCoordinatorNotAvailable, nullptr, gate_.enter()};
    if (request_error != ErrorCode::kNone) return {request_error, nullptr, gate_.enter()};
    const auto at = partitions_.find(id);
    if (at == partitions_.end()) return {ErrorCode::kNotCoordinator, nullptr, gate_.enter()};
    return {ErrorCode::kNone, at->second, gate_.enter()};
  }

  // Collects the rows that `add_rows(partition, turn, rows)` appends for each partition that is still led when they
  // are committed. Any other error fails the whole response.
  template <typename Response, typename Rows>
  [[nodiscard]] runtime::Task<Response> list(Rows Response::* rows, auto add_rows) {
    using protocol::ErrorCode;
    if (stopped_) co_return Response{.error_code = number(ErrorCode::kCoordinatorNotAvailable)};
    const auto pass = gate_.enter();
    const auto partitions = map_values(partitions_);  // the map may change during a wait
    Response response;
    for (const auto& partition : partitions) {
      Rows part;
      const auto done = co_await partition->run([&](Turn& turn) { add_rows(*partition, turn, part); });
      if (!done && done.error() == ErrorCode::kNotCoordinator) continue;
      if (!done) co_return Response{.error_code = number(operation_error(done.error()))};
      std::ranges::move(part, std::back_inserter(response.*rows));
    }
    co_return response;
  }

  [[nodiscard]] bool is_active(std::int32_t id) const {
    return partitions_.contains(id) && partitions_.at(id)->state() == PartitionRuntime::State::kActive;
  }
  [[nodiscard]] const std::map<std::int32_t, std::shared_ptr<Partition>>& all() const { return partitions_; }

 private:
  static runtime::Task<void> drain(std::shared_ptr<Partition> partition, [[maybe_unused]] runtime::Gate::Pass pass) {
    co_await partition->drained();
  }

  std::map<std::int32_t, std::shared_ptr<Partition>> partitions_;
  bool stopped_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::coordinator
