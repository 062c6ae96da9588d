// A stream thread's view of its group member, which runs on another shard so that a slow function cannot delay its
// heartbeats. All calls are made on the thread's shard. The view follows the member by messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "runtime/membership.h"

namespace dohle::v1::streams::detail {

class BackgroundMember {
 public:
  // `background` may be shared by threads, and must outlive close(). `wake` is called when the view has changed.
  BackgroundMember(runtime::Shard& shard, runtime::Shard& background, Instance& instance, std::size_t thread,
                   std::function<void()> wake);

  // As in Membership.
  void start();
  [[nodiscard]] runtime::Task<void> close();
  [[nodiscard]] const std::optional<Assignment>& target() const { return view_.target; }
  void acknowledge();
  [[nodiscard]] bool is_waiting() const { return view_.is_waiting; }
  [[nodiscard]] bool is_lost() const { return view_.is_lost; }
  void rejoin();
  [[nodiscard]] const std::optional<Error>& error() const { return view_.error; }
  [[nodiscard]] const client::GroupMetadata& metadata() const { return view_.metadata; }
  [[nodiscard]] runtime::Task<client::Answer<>> commit(client::Offsets offsets);

  // Whether a recent heartbeat shows that the coordinator cannot have given the thread's tasks to another member.
  [[nodiscard]] bool has_lease() const;
  // The thread is not blocked. Without a call for max.poll.interval.ms, the member leaves the group.
  void note_progress();
  // Makes everything that waits for the coordinator fail.
  void disconnect();

 private:
  class Remote;
  struct View {
    std::optional<Assignment> target;
    std::optional<Error> error;
    client::GroupMetadata metadata;
    bool is_waiting = true;
    bool is_lost = false;
    std::uint64_t rejoins = 0;  // identifies the membership
  };

  void post(std::move_only_function<void(Remote&)> work);
  void update(View view);

  runtime::Shard& shard_;
  runtime::Shard& background_;
  const std::function<void()> wake_;
  std::shared_ptr<Remote> remote_;
  View view_;
  bool is_acknowledged_ = false;
};

}  // namespace dohle::v1::streams::detail
