// The rewrites of `topology.optimization`. Their results must be Java's, since instances share the internal topics.
#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

#include "dsl/build_graph.h"

namespace dohle::v1::streams::detail {
namespace {

using Role = Step::Role;

// The repartitions that one step makes necessary.
struct KeyChange {
  Step* step;
  std::vector<Step*> repartitions = {};
};

// Depth first, beginning with `step` itself.
Step* find_upstream(Step& step, const std::function<bool(const Step&)>& matches) {
  if (matches(step)) return &step;
  for (Step* parent : step.parents) {
    if (Step* found = find_upstream(*parent, matches)) return found;
  }
  return nullptr;
}

// The child of `ancestor` through which `step` descends from it; null if it does not.
Step* child_toward(const Step& ancestor, Step& step) {
  return find_upstream(step, [&](const Step& one) { return std::ranges::count(one.parents, &ancestor) > 0; });
}

void replace_parent(Step& child, const Step* old_parent, const std::vector<Step*>& new_parents) {
  if (std::erase(child.parents, old_parent) == 0) return;
  for (Step* parent : new_parents) {
    if (std::ranges::count(child.parents, parent) == 0) child.parents.push_back(parent);
  }
}

// A repartition cannot move above a change of the value.
std::vector<KeyChange> find_key_changes(std::deque<Step>& steps) {
  std::vector<KeyChange> changes;
  for (Step& step : steps) {
    if (step.role == Role::kChangesKey) changes.push_back({&step});
    if (step.role != Role::kRepartition) continue;
    const Step* cause = find_upstream(
        step, [](const Step& one) { return one.role == Role::kChangesKey || one.role == Role::kChangesValue; });
    const auto change = std::ranges::find(changes, cause, &KeyChange::step);
    if (change != changes.end()) change->repartitions.push_back(&step);
  }
  return changes;
}

// A merge takes the place of the key changes above it, if all their repartitions are below it.
std::vector<KeyChange> moved_to_merges(std::vector<KeyChange> changes, std::deque<Step>& steps) {
  std::vector<KeyChange> merges;
  std::vector<const Step*> replaced;
  for (Step& step : steps) {
    if (step.role != Role::kMerge) continue;
    std::vector<Step*>& gathered = merges.emplace_back(KeyChange{&step}).repartitions;
    const auto is_below = [&](Step* repartition) { return child_toward(step, *repartition) != nullptr; };
    for (const KeyChange& change : changes) {
      if (child_toward(*change.step, step) == nullptr || !std::ranges::all_of(change.repartitions, is_below)) continue;
      gathered.insert(gathered.end(), change.repartitions.begin(), change.repartitions.end());
      replaced.push_back(change.step);
    }
  }
  std::erase_if(changes, [&](const KeyChange& change) { return std::ranges::count(replaced, change.step) > 0; });
  changes.insert(changes.end(), merges.begin(), merges.end());
  return changes;
}

Result<> merge_repartitions_of(const KeyChange& change, StepGraph& graph) {
  const Step& first = *change.repartitions.front();
  Step& merged =
      graph.steps.emplace_back(Step{.name = first.topic + "-source",
                                    .parents = {},
                                    .write = repartition_writer(first.topic + "-filter", first.topic + "-sink", {}),
                                    .order = change.step->order,
                                    .key = first.key,
                                    .value = first.value,
                                    .topic = first.topic});
  for (Step* repartition : change.repartitions) {
    Step* child = child_toward(*change.step, *repartition);
    // Java also moves a repartition above process() and global joins, which may change the types.
    if (child == nullptr || *repartition->key.id != *change.step->key.id ||
        *repartition->value.id != *change.step->value.id) {
      return Error{ErrorCode::kStreamsInvalidTopology,
                   fmt::format("merge.repartition.topics cannot move topic '{}' to '{}'; call repartition() there",
                               repartition->topic, change.step->name)};
    }
    merged.key = inherit(merged.key, repartition->key);
    merged.value = inherit(merged.value, repartition->value);
    merged.keeps_null_keys = merged.keeps_null_keys || child->keeps_null_keys;
    replace_parent(*child, change.step, {&merged});
    const std::vector<Step*> parents = std::exchange(repartition->parents, {});
    for (Step& step : graph.steps) replace_parent(step, repartition, parents);
    repartition->write = nullptr;
    for (std::set<std::string>& sources : graph.copartitioned) {
      if (sources.erase(repartition->name) > 0) sources.insert(merged.name);
    }
  }
  merged.parents = {change.step};
  return {};
}

}  // namespace

Result<> merge_repartitions(StepGraph& graph) {
  for (const KeyChange& change : moved_to_merges(find_key_changes(graph.steps), graph.steps)) {
    if (change.repartitions.empty()) continue;
    STREAMS_TRY(merge_repartitions_of(change, graph));
  }
  return {};
}

void use_single_store_self_joins(StepGraph& graph) {
  for (Step& step : graph.steps) {
    if (!step.write_self_join || step.parents.front()->parents != step.parents.back()->parents) continue;
    step.parents.back()->write = nullptr;
    step.parents.pop_back();
    step.write = step.write_self_join;
  }
}

}  // namespace dohle::v1::streams::detail
