// A stream thread's membership in its group, whichever the protocol. The thread uses it through a BackgroundMember.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <client/admin.h>
#include <dohle/streams/processor.h>
#include <runtime/sync.h>

#include "runtime/instance.h"

namespace dohle::v1::streams::detail {

struct Assignment {
  std::shared_ptr<const TopologyPlan> plan;  // the same object for as long as its patterns match the same topics
  std::set<TaskId> active = {};
  std::set<TaskId> standby = {};  // and warm-up tasks, which run the same way
  friend bool operator==(const Assignment&, const Assignment&) = default;
};

class Membership {
 public:
  // `wake` is called when there is something for the thread to do.
  Membership(Instance& instance, std::size_t thread, client::Cluster& cluster, std::function<void()> wake);
  virtual ~Membership() = default;

  void start() { runtime::spawn(run()); }
  // Stops the heartbeats and leaves the group. Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

  // What the thread is to run; absent until it has joined.
  [[nodiscard]] const std::optional<Assignment>& target() const { return target_; }
  // Reports that the thread runs target(), and nothing else.
  virtual void acknowledge() = 0;
  // Whether the group has topics to create, or an assignment to compute.
  [[nodiscard]] virtual bool is_waiting() const = 0;
  // The member has been fenced. It joins again when the thread has closed its tasks and calls rejoin().
  [[nodiscard]] bool is_lost() const { return is_lost_; }
  void rejoin();
  // Leaves the group, after which is_lost() holds. The lease ends at once.
  void resign();
  // Until this monotonic time the coordinator cannot have expired the member's session. 0 if it is not a member.
  [[nodiscard]] std::int64_t lease_end_ms() const { return must_resign_ ? 0 : lease_end_ms_; }
  // The application cannot run.
  [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  [[nodiscard]] const client::GroupMetadata& metadata() const { return metadata_; }
  // Without a transaction.
  [[nodiscard]] runtime::Task<client::Answer<>> commit(const client::Offsets& offsets);

 protected:
  // Until `is_closed_` or `error_`. It holds a pass of `gate_`.
  virtual runtime::Task<void> run() = 0;
  // After run() has ended.
  virtual runtime::Task<void> leave_for_good() = 0;

  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  [[nodiscard]] const std::string& group_id() const { return metadata_.group_id; }
  // Ends the current sleep(), or prevents the next one.
  void interrupt();
  runtime::Task<void> sleep(std::int64_t duration_ms);
  void mark_lost();
  void fail_to_join(ErrorCode code, std::string_view cause);
  // For a join that is rejected until other members have left. Fails after task.timeout.ms.
  void wait_to_join(ErrorCode code, std::string_view cause);

  Instance& instance_;
  client::Cluster& cluster_;
  const std::function<void()> wake_;
  // Survives a crash, so that the restarted thread gets its tasks back without waiting for the session to expire. The
  // lock on the state directory proves that its previous holder is gone.
  const std::string thread_id_;
  client::GroupMetadata metadata_;
  std::optional<Assignment> target_;
  std::optional<Error> error_;
  std::int64_t lease_end_ms_ = 0;
  std::optional<std::int64_t> rejected_since_ms_;  // to be reset by a successful join
  bool is_lost_ = false;
  bool must_resign_ = false;
  bool is_closed_ = false;
  runtime::Gate gate_;

 private:
  runtime::Task<client::Answer<>> commit_once(const client::Offsets& offsets);

  bool is_interrupted_ = false;
  bool has_warned_ = false;
  runtime::StopSource* sleep_ = nullptr;
};

}  // namespace dohle::v1::streams::detail
