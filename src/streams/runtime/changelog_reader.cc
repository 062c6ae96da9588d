#include "runtime/changelog_reader.h"

#include <algorithm>
#include <utility>

namespace dohle::v1::streams::detail {

ChangelogReader::ChangelogReader(runtime::Shard& shard, Instance& instance, std::size_t thread,
                                 std::function<void()> wake)
    : instance_(instance),
      wake_(std::move(wake)),
      cluster_(shard, instance.client_config(instance.config.restore_consumer.client, thread, "restore-consumer")),
      consumer_(cluster_, instance.config.restore_consumer.own) {
  runtime::spawn(run());
}

runtime::Task<void> ChangelogReader::close() {
  is_closed_ = true;
  has_work_.set();
  consumer_.wakeup();
  cluster_.cut();
  co_await gate_.wait_empty();
  co_await consumer_.close();
  co_await cluster_.close();
}

void ChangelogReader::add(OwnedTask& task) {
  for (Changelog& changelog : task.changelogs) report(sources_[changelog.partition] = {&task, &changelog});
  assign();
  for (const Changelog& changelog : task.changelogs) consumer_.seek(changelog.partition, changelog.next_offset);
  has_work_.set();
}

void ChangelogReader::remove(const OwnedTask& task) {
  if (std::erase_if(sources_, [&](const auto& source) { return source.second.owner == &task; }) > 0) assign();
}

void ChangelogReader::raise_limit(const Partition& source_topic, std::int64_t offset) {
  const auto found = sources_.find(source_topic);
  if (found == sources_.end() || found->second.owner->is_active) return;
  std::int64_t& limit = found->second.changelog->end_offset;
  if (offset <= limit) return;
  limit = offset;
  consumer_.resume({source_topic});
}

void ChangelogReader::report(const Source& source) {
  if (!source.owner->is_active) return;
  const Changelog& changelog = *source.changelog;
  instance_.report({changelog.store->definition().name,
                    {changelog.partition.topic, changelog.partition.partition},
                    changelog.start_offset,
                    changelog.next_offset,
                    changelog.end_offset});
}

// Progress is the consumer's position, which also moves past transaction markers and compacted records.
Result<> ChangelogReader::apply(const PolledRecords& polled) {
  for (auto run : polled.runs()) {
    const Source& source = sources_.at(partition_of(run));
    if (source.changelog->is_source()) {
      run = {run.begin(), std::ranges::lower_bound(run, source.changelog->end_offset, {}, &ConsumerRecord::offset)};
    }
    STREAMS_TRY(source.owner->task->restore(*source.changelog->store, run));
  }
  std::map<TaskId, const OwnedTask*> advanced;
  for (const auto& [partition, position] : consumer_.positions()) {
    const Source& source = sources_.at(partition);
    std::int64_t offset = position.offset;
    if (source.changelog->is_source() && offset > source.changelog->end_offset) {
      offset = source.changelog->end_offset;
      consumer_.pause({partition});
      consumer_.seek(partition, offset);
    }
    if (std::exchange(source.changelog->next_offset, offset) == offset) continue;
    const bool is_at_end = source.changelog->is_source() ? offset == source.changelog->end_offset
                                                         : consumer_.lag(partition).value_or(1) <= 0;
    if (is_at_end) source.changelog->caught_up.advance(cluster_.shard().clock().wall_ms());
    advanced[source.owner->id] = source.owner;
    report(source);
  }
  for (const auto& [id, owner] : advanced) {
    STREAMS_TRY(owner->task->flush());
    STREAMS_TRY(owner->commit_state());
    if (owner->is_active && owner->is_restored()) wake_();
  }
  return {};
}

runtime::Task<void> ChangelogReader::run() {
  constexpr std::int64_t kPollMs = 50;
  const auto pass = gate_.enter();
  while (!is_closed_) {
    if (sources_.empty() || error_) {
      has_work_.reset();
      co_await has_work_.wait();
      continue;
    }
    auto polled = co_await consumer_.poll(kPollMs);
    const Result<> applied = polled ? apply(PolledRecords(std::move(*polled))) : to_error(polled.error());
    if (!applied && !is_closed_) {
      error_ = applied.error();
      wake_();
    }
    co_await runtime::sleep_for({});  // gives the network a turn
  }
}

}  // namespace dohle::v1::streams::detail
