#include "group/streams/streams_group.h"

namespace dohle::coordinator::streams {

std::string_view StreamsGroup::state_name() const {
  if (is_empty()) return "Empty";
  if (topology_ == nullptr || topology_->epoch() != details_.validated_topology_epoch) return "NotReady";
  if (epoch() > assignment_epoch()) return "Assigning";
  return is_reconciled() ? "Stable" : "Reconciling";
}

bool StreamsGroup::is_subscribed(std::string_view topic) const {
  return !is_empty() && topology_ != nullptr && topology_->reader_of(topic) != nullptr;
}

const std::set<std::string>& StreamsGroup::holders(const TaskId& task) const {
  static const std::set<std::string> none;
  const auto at = holders_.find(task);
  return at == holders_.end() ? none : at->second;
}

void StreamsGroup::set_topology(std::shared_ptr<const Topology> topology, UndoLog& undo) {
  soft_.configured = nullptr;
  undo.push([this, before = std::exchange(topology_, std::move(topology))] {
    topology_ = before;
    soft_.configured = nullptr;
  });
}

void StreamsGroup::reindex(const Member* before, const Member* after) {
  if (before != nullptr) {
    for (const Tasks* tasks : {&before->assigned, &before->revoking}) {
      for (const auto& [task, holding] : *tasks) {
        auto& ids = holders_[task];
        ids.erase(before->id);
        if (ids.empty()) holders_.erase(task);
      }
    }
    if (after == nullptr) soft_.offsets.erase(before->id);
  }
  if (is_empty()) soft_.shutdown_requested_by.reset();
  if (after == nullptr) return;
  for (const Tasks* tasks : {&after->assigned, &after->revoking}) {
    for (const auto& [task, holding] : *tasks) holders_[task].insert(after->id);
  }
}

std::optional<std::int32_t> StreamsGroup::owned_since(const Member& member, std::string_view topic,
                                                      const Uuid& /*topic_id*/, std::int32_t partition) const {
  const Subtopology* reader = topology_ == nullptr ? nullptr : topology_->reader_of(topic);
  if (reader == nullptr) return std::nullopt;
  const TaskId task{reader->id, partition};
  for (const Tasks* tasks : {&member.assigned, &member.revoking}) {
    if (holds(*tasks, task, Role::kActive)) return tasks->at(task).since_epoch;
  }
  return std::nullopt;
}

}  // namespace dohle::coordinator::streams
