// GroupMap: the groups of one partition. An id belongs to one group, of any type. Additions and removals can be undone.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <coordinator/core/undo_log.h>

#include "group/classic_group.h"
#include "group/group.h"
#include "group/group_error.h"

namespace dohle::coordinator {

class GroupMap {
 public:
  using Groups = std::map<std::string, std::unique_ptr<Group>, std::less<>>;

  [[nodiscard]] const Groups& all() const { return groups_; }
  template <typename G>
  [[nodiscard]] std::vector<G*> all_of() const {
    std::vector<G*> out;
    for (const auto& [id, group] : groups_) {
      if (group->type() == G::kType) out.push_back(static_cast<G*>(group.get()));
    }
    return out;
  }

  // These return null if there is no such group, or if it has another type.
  [[nodiscard]] Group* find_any(std::string_view group_id) const;
  template <typename G>
  [[nodiscard]] G* find_as(std::string_view group_id) const {
    Group* group = find_any(group_id);
    return group != nullptr && group->type() == G::kType ? static_cast<G*>(group) : nullptr;
  }
  [[nodiscard]] ClassicGroup* find(std::string_view group_id) const { return find_as<ClassicGroup>(group_id); }
  // The message of GROUP_ID_NOT_FOUND for a request that needs a group of `type`.
  [[nodiscard]] std::string not_found_message(std::string_view group_id, GroupType type) const;
  // A row for each id: `owner.describe(group)`, or GROUP_ID_NOT_FOUND.
  template <typename G>
  [[nodiscard]] auto describe(const std::vector<std::string>& group_ids, const auto& owner) const {
    std::vector<decltype(owner.describe(std::declval<G&>()))> rows;
    for (const std::string& id : group_ids) {
      if (const G* group = find_as<G>(id)) {
        rows.push_back(owner.describe(*group));
      } else {
        rows.push_back({.error_code = number(protocol::ErrorCode::kGroupIdNotFound),
                        .error_message = not_found_message(id, G::kType),
                        .group_id = id});
      }
    }
    return rows;
  }
  // The group, or GROUP_ID_NOT_FOUND.
  template <typename G>
  [[nodiscard]] GroupResult<G*> require(std::string_view group_id) const {
    if (G* group = find_as<G>(group_id)) return group;
    return refuse(protocol::ErrorCode::kGroupIdNotFound, not_found_message(group_id, G::kType));
  }

  // Replaces any group with the same id. If this is undone, requests parked in the new group fail with
  // COORDINATOR_NOT_AVAILABLE.
  template <typename G>
  G& put(std::unique_ptr<G> group, UndoLog& undo) {
    G& placed = *group;
    insert(std::move(group), undo);
    return placed;
  }
  // Has no effect on a group of another type.
  void remove(std::string_view group_id, GroupType type, UndoLog& undo);

 private:
  void insert(std::unique_ptr<Group> group, UndoLog& undo);

  Groups groups_;
};

}  // namespace dohle::coordinator
