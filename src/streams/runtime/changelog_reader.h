// Restores a stream thread's tasks and keeps its standbys up to date, in the background on the thread's shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include <client/consumer.h>
#include <runtime/sync.h>

#include "runtime/owned_task.h"

namespace dohle::v1::streams::detail {

class ChangelogReader {
 public:
  // `wake` is called when an active task is restored, and after an error.
  ChangelogReader(runtime::Shard& shard, Instance& instance, std::size_t thread, std::function<void()> wake);
  // Must be awaited before destruction.
  [[nodiscard]] runtime::Task<void> close();

  // `task` must be removed before it starts or closes.
  void add(OwnedTask& task);
  void remove(const OwnedTask& task);
  // Lets a standby read a source topic further, up to a newer committed offset.
  void raise_limit(const Partition& source_topic, std::int64_t offset);
  // After an error nothing is read until reset(), which the thread calls when it has closed the tasks.
  [[nodiscard]] const std::optional<Error>& error() const { return error_; }
  void reset() { error_.reset(); }

 private:
  struct Source {
    OwnedTask* owner;
    Changelog* changelog;
  };

  runtime::Task<void> run();
  [[nodiscard]] Result<> apply(const PolledRecords& polled);
  void report(const Source& source);
  void assign() { consumer_.assign(map_keys(sources_)); }

  Instance& instance_;
  const std::function<void()> wake_;
  client::Cluster cluster_;
  client::Consumer consumer_;
  std::map<Partition, Source> sources_;
  std::optional<Error> error_;
  runtime::Event has_work_;
  runtime::Gate gate_;
  bool is_closed_ = false;
};

}  // namespace dohle::v1::streams::detail
