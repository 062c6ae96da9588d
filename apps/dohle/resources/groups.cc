// dohle groups: lists, shows, resets, marks and deletes consumer, share and streams groups.
#include <string>
#include <utility>

#include <base/ascii.h>
#include <console/group_marks.h>
#include <fmt/core.h>

#include "dohle/command.h"
#include "dohle/resources/noun.h"
#include "tools/cli/time_options.h"
#include "tools/groups/group_json.h"
#include "tools/groups/group_queries.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

Task<Checked<>> list_all_groups(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto rows, co_await list_groups(*call.admin, {}, {}));
  call.print(group_list_json(rows));
  co_return Checked<>{};
}

Task<Checked<>> show_group(const VerbCall& call) {
  DOHLE_CO_ASSIGN(const auto rows, co_await list_groups(*call.admin, {}, {}));
  const ListRow* row = find_by(rows, &ListRow::group, call.operand());
  if (row == nullptr)
    co_return complain(fmt::format("The group {} does not exist, or you may not describe it.", call.operand()));
  const std::string kind = row->type == "Share" || row->type == "Streams" ? ascii_lower(row->type) : "consumer";
  DOHLE_CO_ASSIGN(Json group, co_await describe_group_json(*call.admin, kind, row->group));
  call.print(group.add("type", row->type));
  co_return Checked<>{};
}

Task<Checked<>> reset_group(const VerbCall& call) {
  const std::string to = call.options.text("to", "");
  auto timestamp = parse_point_in_time_ms(to, call.admin->cluster().shard().clock().wall_ms());
  // ListOffsets gives negative timestamps other meanings.
  if (timestamp && *timestamp < 0) timestamp = 0;
  if (to == "earliest") timestamp = client::kEarliestTimestamp;
  if (to == "latest") timestamp = client::kLatestTimestamp;
  if (!timestamp)
    co_return complain("Pass --to with earliest, latest, an age such as 2h, or a time such as 2027-01-31T09:30:00Z.");
  auto declared = edit_of({call.operand()}, apply::group_owner, Intent::kAlter);
  declared.edit->resets[call.operand()] = {*timestamp, call.options.all("topic")};
  co_return co_await change(call, std::move(declared));
}

Task<Checked<>> set_group_mark(const VerbCall& call) {
  console::MarkRequest request{.group = call.operand(), .mark = call.options.text("as", "")};
  if (request.mark.empty()) co_return complain("Pass --as with batch, retired or none.");
  if (call.options.has("max-lag")) {
    request.max_lag_ms = parse_short_duration_ms(call.options.text("max-lag", ""));
    if (request.max_lag_ms.value_or(0) <= 0) co_return complain("--max-lag takes a duration such as 90m or 8d.");
  }
  DOHLE_CO_TRY(co_await console::mark_group(*call.admin, request));
  call.print(Json::object({{"group", request.group}, {"mark", request.mark}}),
             request.mark == "none" ? fmt::format("The group {} has no mark.", request.group)
                                    : fmt::format("The group {} is marked as {}.", request.group, request.mark));
  co_return Checked<>{};
}

Task<Checked<>> delete_groups(const VerbCall& call) {
  return change(call, edit_of(call.options.operands(), apply::group_owner, Intent::kDelete));
}

}  // namespace

int manage_groups(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages consumer, share and streams groups. Only a group without members can be reset or deleted.",
       .options = {{"to", Takes::kText, "earliest|latest|2h",
                    "Where to continue: an end of the log, an age or a time."},
                   {"topic", Takes::kText, "TOPIC", "Reset it for this topic, instead of its own. May be repeated.",
                    true},
                   {"as", Takes::kText, "batch|retired|none", "It runs on a schedule, or is not meant to run again."},
                   {"max-lag", Takes::kText, "DURATION", "How far a batch group may be behind; 2d by default."}},
       .verbs = {{{"list", "", "List the groups."}, list_all_groups},
                 {{"show", "GROUP", "Show its members, offsets and lag."}, show_group},
                 {{"reset", "GROUP", "Move its offsets, as --to says.", {"to", "topic"}}, reset_group, kPlanned},
                 {{"mark", "GROUP", "Tell `dohle status` and the console how to judge its lag.", {"as", "max-lag"}},
                  set_group_mark},
                 {{"delete", "GROUP...", "Delete groups with their offsets."}, delete_groups, kPlanned}},
       .kafka_tool = run_groups},
      arguments);
}

}  // namespace dohle::app
