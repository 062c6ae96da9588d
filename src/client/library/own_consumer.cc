#include "own_consumer.h"

#include <algorithm>
#include <exception>
#include <ranges>
#include <span>
#include <string>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/scoped_value.h>
#include <dohle/record_iterator.h>
#include <fmt/core.h>

#include "convert.h"

namespace dohle::v1::detail {

using runtime::Task;

OwnConsumer::OwnConsumer(runtime::Shard& shard, const client::ClientConfig& client,
                         const client::ConsumerConfig& config, std::vector<ConsumerInterceptor> interceptors)
    : Tenant(shard, client), consumer_(cluster_, config), interceptors_(std::move(interceptors)) {
  consumer_.limit_auto_commits(
      [this] { return lowest_remainder([this](const Poll& poll) { return first_unprocessed(poll); }); });
}

Result<> OwnConsumer::run_listener(const std::function<void()>& callback) {
  const ScopedValue in_listener(is_in_listener_, true);
  Error error{ErrorCode::kUnknownServerError, "A rebalance listener threw an exception: "};
  try {
    callback();
    return {};
  } catch (const std::exception& thrown) {
    error.message += thrown.what();
  } catch (...) {
    error.message += "its type is unknown";
  }
  log::error("client", "{}", error.message);
  return error;
}

client::RebalanceListener OwnConsumer::wrap(RebalanceListener listener) {
  client::RebalanceListener out;
  out.assigned = [this, assigned = std::move(listener.assigned)](const Partitions& partitions) {
    forget(partitions);
    if (!assigned) return;
    const Result<> result = run_listener([&] { assigned(to_public(partitions)); });
    if (result) return;
    // Its seeks may be missing.
    assigned_result_ = Error{result.error().code, result.error().message + "; seek before the next poll(), or close"};
    consumer_.wakeup();
  };
  if (listener.lost) {
    out.lost = [this, lost = std::move(listener.lost)](const Partitions& partitions) {
      (void)run_listener([&] { lost(to_public(partitions)); });
    };
  }
  if (listener.revoked) {
    out.done_so_far = [this, revoked = std::move(listener.revoked)](const Partitions& partitions) {
      Offsets offsets;
      (void)run_listener([&] { offsets = revoked(to_public(partitions)); });
      return to_own(offsets);
    };
  }
  return out;
}

Task<void> OwnConsumer::wait_for_turn() {
  if (turn_.is_held() && !is_in_listener_) (void)co_await turn_.lock();
}

Result<> OwnConsumer::check_assigned(const Partitions& partitions) const {
  for (const auto& partition : partitions) {
    if (consumer_.is_assigned(partition)) continue;
    return Error{ErrorCode::kUnknownTopicOrPartition,
                 fmt::format("Partition {}-{} is not assigned{}", partition.topic, partition.partition,
                             consumer_.is_subscribed() ? "; RebalanceListener::assigned is called when it is" : "")};
  }
  return {};
}

client::ConsumerPositions OwnConsumer::Poll::remainder(std::size_t first) const {
  client::ConsumerPositions out;
  for (const client::ConsumerRecord& record : std::span(*records).subspan(first)) {
    const dohle::TopicPartition partition{std::string(record.topic), record.partition};
    const auto reached = progress.find(partition);
    const auto next = reached == progress.end() ? records->position_before(record) : reached->second;
    if (next.offset >= 0 && next.offset <= record.offset) out.try_emplace(partition, next);
  }
  return out;
}

// A program that commits by itself decides which records it needs.
std::size_t OwnConsumer::first_unprocessed(const Poll& poll) const {
  const bool is_tracked = poll.reading->is_interrupted || consumer_.auto_commits_positions();
  return is_tracked ? processed_count(*poll.reading) : poll.records->size();
}

// A partition may have been revoked, or moved back by a truncation.
client::ConsumerPositions OwnConsumer::behind_positions(client::ConsumerPositions starts) const {
  if (starts.empty()) return starts;
  const client::Offsets positions = consumer_.positions();
  std::erase_if(starts, [&](const auto& next) { return find_or(positions, next.first).offset <= next.second.offset; });
  return starts;
}

client::ConsumerPositions OwnConsumer::lowest_remainder(const std::function<std::size_t(const Poll&)>& first) const {
  client::ConsumerPositions out;
  for (const Poll& poll : polls_) out.merge(poll.remainder(first(poll)));
  return behind_positions(std::move(out));
}

bool OwnConsumer::is_unreceived(const Poll& poll, PollState state) const {
  return state != PollState::kReceived && poll.reading == last_poll_.reading;
}

client::ConsumerPositions OwnConsumer::to_repeat(PollState state) const {
  return lowest_remainder([&](const Poll& poll) -> std::size_t {
    if (is_unreceived(poll, state)) return 0;
    return poll.is_left() ? first_unprocessed(poll) : poll.records->size();
  });
}

client::Offsets OwnConsumer::processed_positions(PollState state) const {
  const client::ConsumerPositions excluded = lowest_remainder([&](const Poll& poll) -> std::size_t {
    return is_unreceived(poll, state) || poll.reading->is_interrupted ? 0 : poll.records->size();
  });
  client::Offsets out = consumer_.positions();
  for (const auto& [partition, next] : excluded) out[partition] = {next.offset, next.leader_epoch, ""};
  return out;
}

void OwnConsumer::forget(const Partitions& partitions) {
  for (Poll& poll : polls_) {
    for (const auto& partition : partitions) poll.progress[partition] = {};
  }
}

client::Consumer& OwnConsumer::repositioning(const Partitions& partitions) {
  return_unreceived();
  forget(partitions);
  return consumer_;
}

void OwnConsumer::interrupt() {
  const bool is_taken = last_poll_.result && last_poll_.result->is_taken;
  for (const Poll& poll : polls_ | std::views::reverse) {
    if (is_unreceived(poll, is_taken ? PollState::kReceived : PollState::kInFuture)) continue;
    poll.reading->is_interrupted = true;
    return;
  }
}

// A record that always fails is logged once.
void OwnConsumer::read_again(const client::ConsumerPositions& unprocessed) {
  if (unprocessed.empty()) return;
  consumer_.give_back(unprocessed);
  for (const auto& [partition, next] : unprocessed) {
    if (std::exchange(logged_repeat_[partition], next).offset == next.offset) continue;
    log::warn("client", "The program has not finished the records of a poll, so {}-{} is read again from offset {}",
              partition.topic, partition.partition, next.offset);
  }
}

void OwnConsumer::return_unreceived() {
  if (last_poll_.withdraw().empty() || polls_.empty() || polls_.back().reading != last_poll_.reading) return;
  polls_.back().progress.clear();
  consumer_.give_back(polls_.back().remainder(0));
  polls_.pop_back();
}

// Records that still exist may be waiting for another thread, so they only hold back the automatic commits.
// A program that only counts records cannot be told from one that drops them unread. A commit would lose the records of
// the second, and a silent repeat would falsify the count of the first.
Result<> OwnConsumer::return_left() {
  client::ConsumerPositions unprocessed;
  bool is_counted = false;
  std::vector<Poll> kept;
  for (Poll& poll : polls_) {
    for (const auto& [partition, next] : unprocessed) poll.progress[partition] = {};  // they are returned again too
    const bool is_left = poll.is_left();
    const std::size_t first = first_unprocessed(poll);
    has_accessed_ = has_accessed_ || has_accessed_any(*poll.reading);
    if (is_left) {
      is_counted = is_counted || (poll.reading->is_counted && !poll.reading->is_interrupted);
      unprocessed.merge(poll.remainder(first));
    } else if (first < poll.records->size() || &poll == &polls_.back()) {
      kept.push_back(std::move(poll));
    }
  }
  polls_ = std::move(kept);
  unprocessed = behind_positions(std::move(unprocessed));
  read_again(unprocessed);
  if (unprocessed.empty() || !is_counted || has_accessed_) return {};
  return Error{ErrorCode::kInvalidRequest,
               "The program has called size() on the records of a poll, but has accessed none. Automatic commits do "
               "not include them, so the next poll() returns them again. To skip records, call commit() after each "
               "poll, or set enable.auto.commit=false"};
}

// The record at which the program has stopped may have failed, even if an earlier loop has accessed all.
void OwnConsumer::return_unprocessed() {
  return_unreceived();
  const client::ConsumerPositions unprocessed = lowest_remainder([this](const Poll& poll) {
    const auto latest = static_cast<std::size_t>(poll.reading->latest);
    return std::min(first_unprocessed(poll), poll.reading->is_untracked ? poll.records->size() : latest);
  });
  polls_.clear();
  if (consumer_.auto_commits_positions()) return read_again(unprocessed);
  consumer_.give_back(unprocessed);  // the listener may commit
}

Task<void> OwnConsumer::subscribe(std::function<void(client::Consumer&)> apply) {
  const auto pass = gate().enter();
  const auto turn = co_await turn_.lock();
  if (is_in_listener_) co_await runtime::yield();  // this replaces the listener
  apply(consumer_);
}

Task<Result<>> OwnConsumer::assign(Partitions partitions) {
  if (is_in_listener_) {
    co_return Error{ErrorCode::kInvalidRequest,
                    "A rebalance listener cannot assign partitions; the consumer does that"};
  }
  const auto turn = co_await turn_.lock();
  const bool was_subscribed = consumer_.is_subscribed();
  Partitions added = partitions;
  std::erase_if(added, [this](const auto& partition) { return consumer_.is_assigned(partition); });
  repositioning(added).assign(std::move(partitions));
  if (was_subscribed) co_await consumer_.leave_group();
  co_return Result<>();
}

Task<Result<>> OwnConsumer::unsubscribe() {
  const auto turn = co_await turn_.lock();
  co_await commits_.wait_empty();
  return_unprocessed();
  co_await consumer_.unsubscribe();
  co_return result_of(consumer_.final_commit());
}

Task<Result<Records>> OwnConsumer::poll(std::shared_ptr<Pending<Records>> result, std::int64_t timeout_ms) {
  co_await wait_for_turn();
  return_unreceived();
  const Result<> returned = return_left();
  last_poll_ = {.result = std::move(result)};
  if (!returned) co_return returned.error();
  auto polled = co_await consumer_.poll(timeout_ms);
  if (!polled) co_return error_of(polled.error());
  forget(consumer_.take_recreated());
  const Result<> assigned = std::exchange(assigned_result_, {});
  if (polled->empty()) co_return assigned ? Result<Records>(Records()) : assigned.error();
  Poll poll{.records = std::make_shared<const client::ConsumerRecords>(std::move(*polled)), .reading = nullptr};
  if (!assigned) {
    consumer_.give_back(poll.remainder(0));
    co_return assigned.error();
  }
  Records tracked = last_poll_.hand_over(to_public(poll.records));
  poll.reading = last_poll_.reading;
  polls_.push_back(std::move(poll));
  for (const auto& interceptor : interceptors_) {
    if (interceptor.on_consume) guarded("An interceptor", [&] { interceptor.on_consume(Records(last_poll_.records)); });
  }
  co_return tracked;
}

Task<Result<>> OwnConsumer::commit(Offsets offsets) {
  const auto pass = commits_.enter();
  for (const auto& [partition, next] : offsets) {
    // committed() returns -1 for a partition without an offset, and programs pass that back.
    if (next.offset < -1) co_return Error{ErrorCode::kInvalidRequest, "A committed offset must not be negative"};
  }
  for (const auto& [partition, next] : offsets) {
    if (next.offset < 0) continue;
    for (Poll& poll : polls_) poll.progress[to_own(partition)] = {next.offset, next.leader_epoch};
  }
  const auto committed = co_await consumer_.commit(to_own(offsets));
  if (!committed && is_closing()) closing_commit_ = result_of(committed);
  if (!committed) co_return error_of(committed.error());
  for (const auto& interceptor : interceptors_) {
    if (interceptor.on_commit) guarded("An interceptor", [&] { interceptor.on_commit(offsets); });
  }
  co_return Result<>();
}

Task<void> OwnConsumer::end(std::int64_t timeout_ms) { return finish_within(timeout_ms, close_in_turn()); }

Task<void> OwnConsumer::close_in_turn() {
  const auto turn = co_await turn_.lock();
  consumer_.wakeup();
  co_await commits_.wait_empty();
  return_unprocessed();
  co_await consumer_.close();
  co_await commits_.wait_empty();  // of the listener
}

Result<> OwnConsumer::close_result() const {
  return closing_commit_ ? result_of(consumer_.final_commit()) : closing_commit_;
}

}  // namespace dohle::v1::detail
