// One shard of a live process.
#pragma once

#include <memory>
#include <vector>

#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>

#include "event_loop.h"
#include "live_network.h"

namespace dohle::runtime {

class LiveBufferHome final : public BufferHome {
 public:
  explicit LiveBufferHome(EventLoop& loop) : loop_(&loop) {}
  void release_from_foreign(BufferBlock* block) override {
    if (auto* here = EventLoop::here(); here != nullptr) {
      here->send_release(*loop_, block);
    } else {
      loop_->post([block] { release_now(block); });
    }
  }

 private:
  EventLoop* loop_;
};

class LiveShard final : public Shard {
 public:
  LiveShard(std::size_t id, const LiveOptions& options, FileSystem& files, IoThread& resolver)
      : id_(id),
        clock_(make_system_clock()),
        random_(make_system_random()),
        files_(&files),
        poller_(*clock_, options.shards > 1, options.spin),
        loop_(*clock_),
        home_(loop_),
        network_(loop_, resolver) {}
  [[nodiscard]] std::size_t id() const override { return id_; }
  [[nodiscard]] EventLoop& executor() override { return loop_; }
  [[nodiscard]] Clock& clock() override { return *clock_; }
  [[nodiscard]] Random& random() override { return *random_; }
  [[nodiscard]] Network& network() override { return network_; }
  [[nodiscard]] FileSystem& files() override { return *files_; }
  [[nodiscard]] BufferHome& buffers() override { return home_; }
  // For a GuestShard, or for the ShardGroup with the number of this shard.
  [[nodiscard]] Poller& poller() { return poller_; }
  // The wake-ups that its turns have deferred.
  [[nodiscard]] std::vector<Work>& pending_wakes() { return pending_wakes_; }

 private:
  std::size_t id_;
  std::unique_ptr<Clock> clock_;
  std::unique_ptr<Random> random_;
  FileSystem* files_;
  std::vector<Work> pending_wakes_;
  Poller poller_;
  EventLoop loop_;
  LiveBufferHome home_;
  LiveNetwork network_;
};

// The calling thread is this shard's as long as this lives. It may be another's before: a program with two loops, the
// one driven from within the other.
class Inside {
 public:
  explicit Inside(LiveShard& shard) : loop_before_(EventLoop::here()), home_before_(BufferHome::current()) {
    DOHLE_CHECK(loop_before_ != &shard.executor());
    shard.executor().enter();
    BufferHome::set_current(&shard.buffers());
  }
  ~Inside() {
    EventLoop::leave();
    if (loop_before_ != nullptr) loop_before_->enter();
    BufferHome::set_current(home_before_);
  }
  Inside(const Inside&) = delete;
  Inside& operator=(const Inside&) = delete;

 private:
  EventLoop* loop_before_;
  BufferHome* home_before_;
};

}  // namespace dohle::runtime
