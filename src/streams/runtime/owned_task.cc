#include "runtime/owned_task.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <fmt/format.h>

#include "task/commit_metadata.h"

namespace dohle::v1::streams::detail {
namespace {

// Such a store records the input offsets that it reflects, since nothing else shows whether it is up to date.
bool is_unlogged(const StateStore& store) { return !store.definition().has_changelog(); }

std::string input_offset_name(const StateStore& store, dohle::Uuid input) {
  return store.definition().name + "/" + input.to_string();
}

// False if the store holds input that is read again, because the application has been reset.
bool check_unlogged_store(const OwnedTask& owned, const StateStore& store) {
  const TaskOffsets& known = **owned.offsets;
  for (const auto& [input, start] : known.inputs) {
    const auto stored = owned.state->committed_offset(input_offset_name(store, known.input_ids.at(input.topic)));
    const auto committed = known.committed.find({input.topic, input.partition});
    const bool is_reset = committed == known.committed.end() || committed->second.metadata.empty();
    if (is_reset && stored.value_or(0) > start) {
      log::warn("streams",
                "Store {} of task {} has no changelog, and the offsets of topic {} have been reset; "
                "discarding its state",
                store.definition().name, owned.id.to_string(), input.topic);
      return false;
    }
    if (is_reset || stored.value_or(0) == start) continue;
    log::warn("streams",
              "Store {} of task {} has no changelog, and its state on this instance {}; it continues at offset {} of "
              "topic {}",
              store.definition().name, owned.id.to_string(),
              stored ? fmt::format("is that of offset {}", *stored) : "is missing or of unknown age", start,
              input.topic);
  }
  return true;
}

// A commit stores the offset after its last changelog record, which is that of the transaction's marker.
bool lacks_only_a_marker(const Instance& instance, const StoreDefinition& store, std::int64_t offset,
                         OffsetRange range) {
  return store.logging && (instance.config.is_exactly_once || instance.config.fences_changelogs) &&
         offset == range.end - 1;
}

// Empties the stores that may have missed tombstones, so that they are restored from the beginning.
Result<> clear_outdated_stores(const OwnedTask& owned, const Instance& instance) {
  const TaskOffsets& known = **owned.offsets;
  for (const std::string& name : known.plan->subtopologies[owned.id.subtopology].stores) {
    StoreDefinition store = known.plan->graph.stores().at(name);
    if (!store.has_changelog() || store.kind == StoreKind::kSuppressionBuffer) continue;
    store.partition = owned.id.partition;
    STREAMS_ASSIGN(ByteStore * rows, owned.state->open(store));
    const std::string topic = known.plan->changelog_topic(name);
    const OffsetRange range = known.changelogs.at({topic, owned.id.partition});
    const std::int64_t offset = owned.state->committed_offset(name).value_or(range.end);
    if (offset >= range.end || lacks_only_a_marker(instance, store, offset, range)) continue;
    if (store.has_windows() && range.start > 0) continue;  // it may have open windows that the changelog has deleted
    const CatchUpTime empty(known.tombstone_retention_ms.at(topic), known.wall_ms);
    CatchUpTime caught_up = empty;
    caught_up.load(*owned.state, name);
    if (!caught_up.may_miss_tombstones(known.wall_ms)) continue;
    STREAMS_TRY(clear_outdated_store(*rows, name, topic));
    std::map<std::string, std::int64_t> next_offsets = {{name, range.start}};
    empty.save(name, next_offsets);
    STREAMS_TRY(owned.state->commit(next_offsets));
  }
  return {};
}

// Where the restore of a store begins. Nothing if its local state does not fit the changelog.
std::optional<Changelog> locate_in_changelog(const OwnedTask& owned, const Instance& instance, StateStore& store) {
  const TaskOffsets& known = **owned.offsets;
  const StoreDefinition& definition = store.definition();
  const Partition partition{store.changelog_topic(), owned.id.partition};
  const OffsetRange range = known.changelogs.at(partition);
  // A suppression buffer keeps nothing in the backend.
  const bool is_buffer = definition.kind == StoreKind::kSuppressionBuffer;
  const std::optional<std::int64_t> stored = is_buffer ? std::nullopt : owned.state->committed_offset(definition.name);
  std::int64_t offset = stored.value_or(range.start);
  if (lacks_only_a_marker(instance, definition, offset, range)) offset = std::max(offset, range.start);
  if (!range.contains(offset)) {
    log::warn("streams", "Store {} of task {} is at offset {}, outside its changelog; rebuilding it", definition.name,
              owned.id.to_string(), offset);
    return std::nullopt;
  }
  CatchUpTime caught_up(known.tombstone_retention_ms.at(partition.topic), known.wall_ms);
  caught_up.load(*owned.state, definition.name);
  return Changelog{&store, partition, offset, offset, range.end, caught_up};
}

}  // namespace

Result<> OwnedTask::open(Instance& instance) {
  const TaskOffsets& known = **offsets;
  // The stores of a running instance do not change, so a changelog has another topic id.
  if (instance.directory.take_change(id.to_string(), known.fingerprint)) {
    return Error{ErrorCode::kInconsistentTopicId,
                 fmt::format("A changelog of task {} was deleted while the application ran, so its state is lost. A "
                             "restart continues without that state; reset the application to compute it again",
                             id.to_string()),
                 true};
  }
  state = instance.directory.acquire(id.to_string(), known.fingerprint);
  if (!state) return {};
  STREAMS_TRY(clear_outdated_stores(*this, instance));
  // A standby learns the time later, from the commits of the active task.
  const TaskEnvironment environment{
      .backend = state.get(),
      .global_backend = instance.global_backend,
      .budget = &instance.budget,
      .has_upstream = !upstream_of(*known.plan, id.subtopology).empty(),
      .retention_time_ms = is_active ? retention_time_of(known.committed).value_or(kEndOfTimeMs) : kNoTimeMs};
  STREAMS_ASSIGN(task, Task::open(known.plan, id, std::span(&id.subtopology, 1), instance.config.task, environment));
  const auto start_again = [&] {
    Result<> deleted = close(instance, StateDirectory::Release::kInvalid);
    phase = Phase::kLookingUp;
    return deleted;
  };
  for (StateStore* store : task->stores()) {
    if (is_unlogged(*store)) {
      if (!check_unlogged_store(*this, *store)) return start_again();
      continue;
    }
    std::optional<Changelog> changelog = locate_in_changelog(*this, instance, *store);
    if (!changelog) return start_again();
    changelogs.push_back(std::move(*changelog));
  }
  for (const std::string& topic : task->input_topics()) inputs.push_back({topic, id.partition});
  phase = Phase::kRestoring;
  return {};
}

bool OwnedTask::is_restored() const {
  return std::ranges::all_of(changelogs, [](const Changelog& one) { return one.next_offset >= one.end_offset; });
}

// Most often no later record needs those windows, as in a partition that has been silent, so the task still starts.
void OwnedTask::mark_expired_stores(const Instance& instance) const {
  const TaskOffsets& known = **offsets;
  for (const InternalTopic& topic : known.plan->subtopologies[id.subtopology].changelog_topics) {
    const auto found = std::ranges::find(task->stores(), topic.name, &StateStore::changelog_topic);
    if (found == task->stores().end() || !(*found)->definition().has_windows()) continue;
    if (known.changelogs.at({topic.name, id.partition}).start == 0 || topic.has_explicit_retention) continue;
    if (std::ranges::count(instance.config.trusted_names, (*found)->definition().name) > 0) continue;
    const std::int64_t retention_ms = setting_integer(find_or(topic.config, "retention.ms")).value_or(0);
    (*found)->mark_expired(std::min(task->stream_time_ms(), subtract_ms(known.wall_ms, retention_ms)));
  }
}

Result<> OwnedTask::commit_state(const client::Offsets& consumed) const {
  std::map<std::string, std::int64_t> next_offsets;
  for (const Changelog& changelog : changelogs) {
    next_offsets[changelog.store->definition().name] = changelog.next_offset;
    changelog.caught_up.save(changelog.store->definition().name, next_offsets);
  }
  for (const StateStore* store : task->stores()) {
    // A suppression buffer keeps nothing in the backend.
    if (!is_unlogged(*store) || store->definition().kind == StoreKind::kSuppressionBuffer) continue;
    for (const Partition& input : inputs) {
      if (!consumed.contains(input)) continue;
      next_offsets[input_offset_name(*store, (*offsets)->input_ids.at(input.topic))] = consumed.at(input).offset;
    }
  }
  return state->commit(next_offsets);
}

Result<> OwnedTask::close(Instance& instance, StateDirectory::Release how) {
  phase = Phase::kClosed;
  changelogs.clear();
  inputs.clear();
  if (!state) return {};
  Result<> result;
  if (task && how == StateDirectory::Release::kCommitted) {
    result = state->checkpoint();
    // What a processor writes while it closes belongs to no commit.
    task->mark_committed();
    task->close();
    if (!result || task->is_commit_needed()) how = StateDirectory::Release::kUncommitted;
  }
  task.reset();
  Result<> released = instance.directory.release(id.to_string(), std::move(state), how);
  return result ? released : result;
}

}  // namespace dohle::v1::streams::detail
