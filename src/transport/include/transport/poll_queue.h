// PollQueue: the long polls of one connection that are outstanding at the same time. They are served one after the
// other. A poll that is released stops waiting for data, because something behind it needs its response to leave.
#pragma once

#include <vector>

#include <runtime/future.h>
#include <runtime/sync.h>

namespace dohle::transport {

class PollQueue {
 public:
  // A place at the end of the queue, which outlives it.
  class Place {
   public:
    explicit Place(PollQueue& queue) : queue_(&queue) {
      if (queue.places_.empty()) turn_.set();
      queue.places_.push_back(this);
    }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() {
      std::erase(queue_->places_, this);
      if (!queue_->places_.empty()) queue_->places_.front()->turn_.try_set();
    }

    // Completes when all earlier places are gone. Call it once.
    [[nodiscard]] runtime::Future<> turn() { return turn_.future(); }
    [[nodiscard]] runtime::StopSource& released() { return released_; }

   private:
    PollQueue* queue_;
    runtime::Promise<> turn_;
    runtime::StopSource released_;
  };

  void release_oldest() {
    if (!places_.empty()) places_.front()->released().stop();
  }
  void release_all() {
    for (Place* place : places_) place->released().stop();
  }

 private:
  std::vector<Place*> places_;  // the oldest first
};

}  // namespace dohle::transport
