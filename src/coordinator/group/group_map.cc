#include "group/group_map.h"

#include <utility>

#include <fmt/format.h>

namespace dohle::coordinator {

using protocol::ErrorCode;

Group* GroupMap::find_any(std::string_view group_id) const {
  const auto at = groups_.find(group_id);
  return at == groups_.end() ? nullptr : at->second.get();
}

std::string GroupMap::not_found_message(std::string_view group_id, GroupType type) const {
  if (find_any(group_id) == nullptr) return fmt::format("Group {} not found.", group_id);
  return fmt::format("Group {} is not a {} group.", group_id, to_string(type));
}

void GroupMap::insert(std::unique_ptr<Group> group, UndoLog& undo) {
  auto* classic = group->type() == GroupType::kClassic ? static_cast<ClassicGroup*>(group.get()) : nullptr;
  std::string id = group->id();
  undo.put(groups_, std::move(id), std::move(group));
  if (classic != nullptr) undo.push([classic] { classic->fail_all_parked(ErrorCode::kCoordinatorNotAvailable); });
}

void GroupMap::remove(std::string_view group_id, GroupType type, UndoLog& undo) {
  const auto at = groups_.find(group_id);
  if (at == groups_.end() || at->second->type() != type) return;
  undo.push([this, node = groups_.extract(at)]() mutable { groups_.insert(std::move(node)); });
}

}  // namespace dohle::coordinator
