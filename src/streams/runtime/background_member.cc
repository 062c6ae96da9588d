#include "runtime/background_member.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <utility>

#include <base/log.h>

#include "runtime/classic_member.h"
#include "runtime/group_member.h"

namespace dohle::v1::streams::detail {

// The part on the background shard. Only its atomics are used from the thread's shard.
class BackgroundMember::Remote {
 public:
  Remote(runtime::Shard& shard, Instance& instance, std::size_t thread, std::function<void(View)> publish)
      : shard_(shard), instance_(instance), thread_(thread), publish_(std::move(publish)) {}

  std::atomic<std::int64_t> lease_end_ms = 0;
  std::atomic<std::int64_t> progress_at_ms = 0;

  void start() {
    if (stop_.stopped()) return;
    cluster_ =
        std::make_unique<client::Cluster>(shard_, instance_.client_config(instance_.config.admin, thread_, "member"));
    const auto wake = [this] { publish(); };
    if (instance_.config.is_classic) {
      member_ = std::make_unique<ClassicMember>(instance_, thread_, *cluster_, wake);
    } else {
      member_ = std::make_unique<GroupMember>(instance_, thread_, *cluster_, wake);
    }
    member_->start();
    runtime::spawn(watch_thread());
  }

  // The target may have changed, or the member been fenced, since the thread looked.
  void acknowledge(const std::optional<Assignment>& target) {
    if (member_ && target && member_->target() == target) member_->acknowledge();
  }

  void rejoin() {
    ++rejoins_;
    if (!member_) return;
    member_->rejoin();
    publish();
  }

  void disconnect() {
    if (cluster_) cluster_->cut();
  }

  [[nodiscard]] runtime::Task<client::Answer<>> commit(const client::Offsets& offsets) {
    return member_->commit(offsets);
  }

  // `self` keeps it alive. `closed` belongs to `home`.
  runtime::Task<void> close(std::shared_ptr<Remote> /*self*/, runtime::Promise<> closed, runtime::Executor& home) {
    stop_.stop();
    lease_end_ms = 0;
    co_await gate_.wait_empty();
    if (member_) co_await member_->close();
    if (cluster_) co_await cluster_->close();
    member_.reset();
    cluster_.reset();
    home.post([closed = std::move(closed)]() mutable { closed.set(); });
  }

 private:
  void publish() {
    if (stop_.stopped()) return;
    lease_end_ms = member_->lease_end_ms();
    publish_({member_->target(), member_->error(), member_->metadata(), member_->is_waiting(), member_->is_lost(),
              rejoins_});
  }

  runtime::Task<void> watch_thread() {
    const auto pass = gate_.enter();
    const std::int64_t limit_ms = instance_.config.consumer.own.max_poll_interval_ms;
    const std::chrono::milliseconds interval(std::clamp<std::int64_t>(limit_ms / 4, 100, 1000));
    while (co_await runtime::sleep_for(interval, &stop_)) {
      if (shard_.clock().now().ms() - progress_at_ms <= limit_ms || lease_end_ms == 0) continue;
      log::warn("streams", "Thread {} has been blocked for more than max.poll.interval.ms ({}); it gives up its tasks",
                thread_ + 1, limit_ms);
      member_->resign();
      publish();
    }
  }

  runtime::Shard& shard_;
  Instance& instance_;
  const std::size_t thread_;
  const std::function<void(View)> publish_;
  std::unique_ptr<client::Cluster> cluster_;
  std::unique_ptr<Membership> member_;
  std::uint64_t rejoins_ = 0;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

// Each view is posted before the response to close(), so none arrives after the destructor.
BackgroundMember::BackgroundMember(runtime::Shard& shard, runtime::Shard& background, Instance& instance,
                                   std::size_t thread, std::function<void()> wake)
    : shard_(shard),
      background_(background),
      wake_(std::move(wake)),
      remote_(std::make_shared<Remote>(background, instance, thread, [this](View view) {
        shard_.executor().post([this, view = std::move(view)]() mutable { update(std::move(view)); });
      })) {}

void BackgroundMember::post(std::move_only_function<void(Remote&)> work) {
  background_.executor().post([remote = remote_, work = std::move(work)]() mutable { work(*remote); });
}

void BackgroundMember::update(View view) {
  if (view.rejoins != view_.rejoins) return;
  view_ = std::move(view);
  is_acknowledged_ = false;
  wake_();
}

void BackgroundMember::start() {
  note_progress();
  post([](Remote& remote) { remote.start(); });
}

runtime::Task<void> BackgroundMember::close() {
  // Always by message, even on one shard, so that it keeps its order with all others.
  runtime::Promise<> closed;
  auto response = closed.future();
  runtime::spawn_on(background_.executor(), remote_->close(remote_, std::move(closed), shard_.executor()));
  co_await response;
}

void BackgroundMember::acknowledge() {
  if (std::exchange(is_acknowledged_, true)) return;
  post([target = view_.target](Remote& remote) { remote.acknowledge(target); });
}

void BackgroundMember::rejoin() {
  view_ = {.error = view_.error, .rejoins = view_.rejoins + 1};
  note_progress();
  post([](Remote& remote) { remote.rejoin(); });
}

runtime::Task<client::Answer<>> BackgroundMember::commit(client::Offsets offsets) {
  return runtime::submit_to(background_,
                            [remote = remote_, offsets = std::move(offsets)] { return remote->commit(offsets); });
}

bool BackgroundMember::has_lease() const { return shard_.clock().now().ms() < remote_->lease_end_ms; }

void BackgroundMember::note_progress() { remote_->progress_at_ms = shard_.clock().now().ms(); }

void BackgroundMember::disconnect() {
  post([](Remote& remote) { remote.disconnect(); });
}

}  // namespace dohle::v1::streams::detail
