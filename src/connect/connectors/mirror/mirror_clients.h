// MirrorClients: a task's connections to both clusters, on a shard that works while the task waits for it. Used on the
// task's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <client/cluster.h>
#include <connect/connector.h>
#include <runtime/live/guest_shard.h>

#include "connectors/mirror/replication_policy.h"

namespace dohle::connect::mm2 {

// When periodic work is due next.
class Schedule {
 public:
  // Due at once. With a negative interval it never is, unless `runs_once`.
  explicit Schedule(std::int64_t interval_ms, bool runs_once = false)
      : interval_ms_(interval_ms), next_ms_(interval_ms >= 0 || runs_once ? 0 : INT64_MAX) {}
  [[nodiscard]] bool is_due(std::int64_t now_ms) const { return now_ms >= next_ms_; }
  void done(std::int64_t now_ms) { next_ms_ = interval_ms_ < 0 ? INT64_MAX : now_ms + interval_ms_; }
  void make_due() { next_ms_ = 0; }
  void make_due_if_enabled() { next_ms_ = interval_ms_ < 0 ? next_ms_ : 0; }

 private:
  std::int64_t interval_ms_;
  std::int64_t next_ms_;
};

class MirrorClients {
 public:
  explicit MirrorClients(const TaskContext& context) : config_(context.config), interruption_(context.interruption) {}
  // Consumers and producers on the connections have been closed.
  ~MirrorClients();
  MirrorClients(const MirrorClients&) = delete;
  MirrorClients& operator=(const MirrorClients&) = delete;

  // With the settings of client_properties(). It connects when it is first used. Called on the shard.
  [[nodiscard]] Result<client::Admin> connect(std::string_view side, std::string_view kind);
  // With these settings; `side` is for messages.
  [[nodiscard]] Result<client::Cluster*> connect(std::string_view side, PropertyMap properties);
  // Lets everything that waits for a broker fail. Called on the shard.
  void cut();
  [[nodiscard]] std::int64_t now_ms() { return guest_.shard().clock().now().ms(); }

  // Runs the task that `start` returns to its end. If the connector's task is interrupted, its requests fail after a
  // short time.
  template <typename Start>
  auto run(Start start) {
    using Value = typename decltype(start())::value_type;
    std::optional<Value> result;
    guest_.run([&] { runtime::spawn(keep(start(), &result)); });
    work_until([&result] { return result.has_value(); });
    return std::move(*result);
  }
  // For what does not wait.
  void on_shard(runtime::Work work) { guest_.run(std::move(work)); }

 private:
  template <typename Value>
  static runtime::Task<void> keep(runtime::Task<Value> task, std::optional<Value>* result) {
    result->emplace(co_await std::move(task));
  }
  void work_until(const std::function<bool()>& is_done);
  [[nodiscard]] runtime::Task<runtime::Unit> close();

  const Config& config_;
  runtime::Cancellation& interruption_;
  runtime::GuestShard guest_{runtime::GuestShard::Drive::kByCaller};
  std::vector<std::unique_ptr<client::Cluster>> clusters_;
};

// "Failed to ACTION: cause". It is worth another try, since all that a cluster rejects can be put right while the
// mirror runs; the task's status shows it meanwhile.
[[nodiscard]] std::unexpected<Error> failed_to(std::string_view action, const client::KafkaError& cause);
[[nodiscard]] Result<> result_of(const client::Answer<>& outcome, std::string_view action);

// For a task whose `Result<> open()` connects it.
template <typename MirrorTask>
[[nodiscard]] Result<std::unique_ptr<SourceTask>> make_task(TaskContext context) {
  DOHLE_ASSIGN(ReplicationPolicy policy, ReplicationPolicy::from(context.config));
  auto task = std::make_unique<MirrorTask>(std::move(context), std::move(policy));
  DOHLE_TRY(task->open());
  return task;
}

// Which of `tasks` tasks works on a partition. It does not change as topics come and go.
[[nodiscard]] std::size_t task_of(std::string_view name, std::int32_t partition, std::size_t tasks);

}  // namespace dohle::connect::mm2
