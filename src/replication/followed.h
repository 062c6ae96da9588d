// The private types of ReplicaFetcher.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <replication/replica_fetcher.h>
#include <runtime/future.h>

#include "fetch_state.h"

namespace dohle::replication {

// One partition under one leader epoch.
struct ReplicaFetcher::Followed {
  std::shared_ptr<Partition> partition;
  FetchState state;
  std::unique_ptr<runtime::Mutex> appends;  // keeps the rows in order; null before the first
  runtime::MonotonicTime joins_at;          // the earliest time at which it returns to the stream
  int failures = 0;                         // in a row
  std::string logged_reason;                // of these failures

  [[nodiscard]] runtime::Task<runtime::Mutex::Hold> lock_appends() {
    if (appends == nullptr) appends = std::make_unique<runtime::Mutex>();
    return appends->lock();
  }
  void clear_failures() {
    failures = 0;
    logged_reason.clear();
  }
};

// What a piece of work on a partition holds.
struct ReplicaFetcher::Claim {
  std::shared_ptr<Followed> followed;
  FetchState::Ticket ticket{};
};

// The rows of a response or frame that are being appended and flushed.
struct ReplicaFetcher::Round {
  std::size_t missing = 0;
  runtime::Promise<> done;
  // By row, of a frame.
  std::vector<Claim> unflushed;
  PushResults results;

  void finish_row() {
    if (--missing == 0) done.try_set();
  }
  runtime::Task<void> wait(runtime::Executor& executor, runtime::Duration limit) {
    if (missing == 0) co_return;
    if (done.is_set()) done = {};
    const auto timer = executor.start_timer(limit, [this] { done.try_set(); });
    co_await done.future();
    executor.cancel_timer(timer);
  }
};

}  // namespace dohle::replication
