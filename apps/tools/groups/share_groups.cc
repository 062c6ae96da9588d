// kafka-share-groups: list, describe and delete share groups (KIP-932), and reset or delete their offsets.
#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>
#include <client/group_deletion.h>
#include <client/share_admin.h>
#include <fmt/core.h>

#include "cli/table.h"
#include "cli/tool.h"
#include "groups/group_commands.h"
#include "groups/group_json.h"
#include "groups/group_members.h"
#include "tools.h"

namespace dohle::app::share_tool {

using client::ShareGroupDescription;
using group_tool::demand;
using group_tool::print_error;

namespace {

OptionParser parser() {
  std::vector<Option> own = {
      {"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED."},
      {"group", Takes::kText, "group id", "The share group. Can be repeated with --describe and --delete.", true},
      {"all-groups", Takes::kNothing, "", "All share groups."},
      {"topic", Takes::kText, "topic", "A topic; with --reset-offsets also topic:0,1. Can be repeated.", true},
      {"all-topics", Takes::kNothing, "", "With --reset-offsets: all topics for which the group has state."},
      {"describe", Takes::kNothing, "", "Show a group; by default its offsets."},
      {"members", Takes::kNothing, "", "With --describe: the members and their partitions."},
      {"offsets", Takes::kNothing, "", "With --describe: start offsets and lag."},
      {"delete-offsets", Takes::kNothing, "", "Delete the state of one group for topics."},
      {"reset-offsets", Takes::kNothing, "", "Set the start offsets of one group that has no members."},
      {"dry-run", Takes::kNothing, "", "With --reset-offsets: only show the new offsets."},
      {"execute", Takes::kNothing, "", "With --reset-offsets: set them."},
      {"export", Takes::kNothing, "", "With --reset-offsets: print CSV for --from-file."},
      {"to-current", Takes::kNothing, "", "Reset to the current start offset."}};
  return group_tool::parser_for("share", own);
}

Checked<> check_reset(const ParsedOptions& options) {
  if (!options.has("reset-offsets")) return {};
  const auto need = [&](bool condition, std::string_view rule) {
    return demand(options, "reset-offsets", condition, rule);
  };
  DOHLE_TRY(need(options.count({"dry-run", "execute"}) < 2, "only accepts one of [execute] and [dry-run]"));
  DOHLE_TRY(need(options.count({"dry-run", "execute"}) > 0, "takes the option: [execute] or [dry-run]"));
  DOHLE_TRY(need(options.has("group"), "takes the option: [group]"));
  DOHLE_TRY(need(options.count({"topic", "all-topics", "from-file"}) > 0,
                 "takes one of these options: [all-topics], [from-file], [topic]"));
  DOHLE_TRY(at_most_one(options, {"topic", "all-topics", "from-file"}));
  DOHLE_TRY(need(options.count({"from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"}) > 0,
                 "takes one of these options: [from-file], [to-current], [to-datetime], [to-earliest], [to-latest], "
                 "[to-offset]"));
  return group_tool::check_at_most_one_scenario(options);
}

Checked<> check(const ParsedOptions& options) {
  for (const std::string_view name : {"members", "offsets", "state", "verbose"}) {
    if (!options.has(name) || options.has("describe") || (name == "state" && options.has("list"))) continue;
    return complain_with_usage(
        fmt::format("Option(s) [{}] are unavailable given other options on the command line", name));
  }
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  const std::size_t selections = options.count({"group", "all-groups"});
  DOHLE_TRY(demand(options, "describe", selections > 0, "takes one of these options: [all-groups], [group]"));
  DOHLE_TRY(demand(options, "describe", options.count({"members", "offsets", "state"}) < 2,
                   "takes at most one of these options: [members], [offsets], [state]"));
  DOHLE_TRY(demand(options, "describe", !options.text("state"), "does not take a value for [state]"));
  DOHLE_TRY(demand(options, "delete", selections > 0, "takes the options [group] or [all-groups]."));
  DOHLE_TRY(demand(options, "delete", selections < 2, "takes either [group] or [all-groups], not both."));
  DOHLE_TRY(demand(options, "delete", options.count({"topic", "all-topics"}) == 0,
                   "does not take the options [topic] or [all-topics]."));
  DOHLE_TRY(demand(options, "delete-offsets", options.count({"group", "topic"}) == 2,
                   "takes the following options: [group], [topic]"));
  DOHLE_TRY(check_reset(options));
  for (const std::string_view action : {"delete-offsets", "reset-offsets"}) {
    DOHLE_TRY(demand(options, action, options.all("group").size() == 1, "takes only one [group]"));
  }
  DOHLE_TRY(forbid(options, "group", {"all-groups", "list"}));
  DOHLE_TRY(forbid(options, "topic", {"list", "describe"}));
  if (options.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) == 1) return {};
  return complain_with_usage(
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets.");
}

// Partitions with an error are left out with a warning.
Task<Answer<std::map<TopicPartition, client::SharePartitionOffset>>> offsets_of(Admin& admin, std::string group) {
  DOHLE_CO_ASSIGN(const auto listed, co_await client::list_share_group_offsets(admin, std::move(group)));
  std::map<TopicPartition, client::SharePartitionOffset> out;
  for (const auto& [partition, offset] : listed) {
    if (offset) {
      out[partition] = offset->start_offset < 0 ? client::SharePartitionOffset{} : *offset;
    } else {
      fmt::print(stderr, "WARN Skipping {}-{}: {}\n", partition.topic, partition.partition, offset.error().message);
    }
  }
  co_return out;
}

Task<Answer<>> print_offsets(Admin& admin, std::string group, bool verbose) {
  DOHLE_CO_ASSIGN(const auto offsets, co_await offsets_of(admin, group));
  if (offsets.empty()) {
    fmt::print("\nShare group '{}' has no offset information.\n", group);
    co_return Answer<>{};
  }
  TextTable table({growing("GROUP"), growing("TOPIC"), growing("PARTITION", 10), growing("LEADER-EPOCH", 13, verbose),
                   growing("START-OFFSET", 13), TextColumn{"LAG"}});
  for (const auto& [partition, offset] : offsets) {
    table.add(group, partition.topic, partition.partition, number_or_dash(offset.leader_epoch),
              number_or_dash(offset.start_offset), number_or_dash(offset.lag));
  }
  fmt::print("\n{}", table.text());
  co_return Answer<>{};
}

void print_members(const std::string& group, const ShareGroupDescription& described, bool verbose) {
  if (described.members.empty()) return;
  TextTable table({growing("GROUP"), growing("CONSUMER-ID"), growing("HOST"), growing("CLIENT-ID"),
                   growing("#PARTITIONS", 12), growing("MEMBER-EPOCH", 13, verbose), TextColumn{"ASSIGNMENT"}});
  for (const auto& member : described.members) {
    table.add(group, member.member_id, member.host, member.client_id, member.assignment.size(), member.epoch,
              assignment_text(member.assignment));
  }
  fmt::print("\n{}", table.text());
}

void print_state(const std::string& group, const ShareGroupDescription& described, const std::string& coordinator,
                 bool verbose) {
  TextTable table({growing("GROUP"), growing("COORDINATOR (ID)", 25), growing("STATE"),
                   growing("GROUP-EPOCH", 12, verbose), growing("ASSIGNMENT-EPOCH", 17, verbose),
                   TextColumn{"#MEMBERS"}});
  table.add(group, coordinator, described.state, described.group_epoch, described.assignment_epoch,
            described.members.size());
  fmt::print("\n{}", table.text());
}

Task<Answer<>> describe(Admin& admin, const ParsedOptions& options, Names groups) {
  if (options.has("json")) co_return co_await describe_groups_as_json(admin, "share", groups);
  std::map<std::string, ShareGroupDescription> descriptions;
  for (const std::string& group : groups) {
    DOHLE_CO_ASSIGN(descriptions[group], co_await client::describe_share_group(admin, group));
  }
  const bool verbose = options.has("verbose");
  for (const auto& [group, described] : descriptions) {
    if (options.count({"members", "state"}) == 0) {
      DOHLE_CO_TRY(co_await print_offsets(admin, group, verbose));
      continue;
    }
    if (described.state == "Empty") fmt::print(stderr, "\nShare group '{}' has no active members.\n", group);
    if (options.has("members")) {
      print_members(group, described, verbose);
    } else {
      DOHLE_CO_ASSIGN(const std::string coordinator, co_await coordinator_text(admin, described.coordinator));
      print_state(group, described, coordinator, verbose);
    }
  }
  co_return Answer<>{};
}

// DeleteGroups would also delete a group of another type, so each one is looked up in `listed` first.
Task<int> delete_groups(Admin& admin, Names groups, const std::vector<ListRow>& listed) {
  group_tool::DeletionReport report;
  for (const std::string& group : groups) {
    const auto row = std::ranges::find(listed, group, &ListRow::group);
    Answer<> done;
    if (row == listed.end()) {
      done = client::failure(ErrorCode::kGroupIdNotFound, fmt::format("Group '{}' is not a share group.", group));
    } else if (row->state != "Empty") {
      done = client::failure(ErrorCode::kNonEmptyGroup, fmt::format("Share group '{}' is not EMPTY.", group));
    } else {
      done = co_await client::delete_group(admin, group);
    }
    report.add(group, done);
  }
  co_return report.print("share");
}

Task<int> delete_offsets(Admin& admin, std::string group, Names topics) {
  auto outcomes = co_await client::delete_share_group_offsets(admin, std::move(group), topics);
  if (!outcomes) print_error(outcomes.error().message);
  TextTable table({growing("TOPIC"), TextColumn{"STATUS"}});
  int exit_code = 0;
  for (const std::string& topic : std::set(topics.begin(), topics.end())) {
    Answer<> outcome = client::failure(ErrorCode::kUnknownServerError);
    if (!outcomes) outcome = std::unexpected(outcomes.error());
    if (outcomes && outcomes->contains(topic)) outcome = outcomes->at(topic);
    table.add(topic, outcome ? "Successful" : "Error: " + outcome.error().message);
    if (!outcome) exit_code = 1;
  }
  fmt::print("\n{}", table.text());
  co_return exit_code;
}

Task<Answer<PartitionOffsets>> plan_reset(Admin& admin, const ParsedOptions& options, std::string group,
                                          const ResetPlan& file_plan) {
  DOHLE_CO_ASSIGN(Partitions partitions, co_await partitions_of(admin, options.all("topic")));
  std::map<TopicPartition, client::SharePartitionOffset> current;
  if (options.count({"all-topics", "to-current"}) > 0) {
    DOHLE_CO_ASSIGN(current, co_await offsets_of(admin, group));
  }
  if (options.has("all-topics")) partitions = map_keys(current);
  if (!options.has("to-current")) {
    co_return co_await group_tool::new_offsets(admin, options, group, std::move(partitions), file_plan);
  }
  DOHLE_CO_TRY(co_await check_partitions(admin, partitions));
  DOHLE_CO_ASSIGN(auto offsets, co_await offsets_at(admin, std::move(partitions), client::kLatestTimestamp));
  for (auto& [partition, offset] : offsets) {
    if (current[partition].start_offset >= 0) offset = current[partition].start_offset;
  }
  co_return offsets;
}

Task<Answer<PartitionOffsets>> reset_group(Admin& admin, const ParsedOptions& options, std::string group,
                                           const ResetPlan& file_plan) {
  DOHLE_CO_ASSIGN(auto offsets, co_await plan_reset(admin, options, group, file_plan));
  if (!options.has("execute") || offsets.empty()) co_return offsets;
  DOHLE_CO_ASSIGN(const auto altered, co_await client::alter_share_group_offsets(admin, group, offsets));
  for (const auto& [partition, done] : altered) DOHLE_CO_TRY(done);
  co_return offsets;
}

Task<Checked<int>> reset(Admin& admin, const ParsedOptions& options, std::string group, const ResetPlan& file_plan) {
  const auto described = co_await client::describe_share_group(admin, group);
  if (described ? !described->members.empty() : described.error().code != ErrorCode::kGroupIdNotFound) {
    co_return exit_with(described ? fmt::format("Share group '{}' is not empty.", group) : described.error().message);
  }
  if (!described) DOHLE_CO_TRY(co_await require_no_members(admin, group));
  const auto offsets = co_await reset_group(admin, options, group, file_plan);
  if (!offsets) co_return complain(offsets.error().message);
  ResetPlan plan;
  if (!offsets->empty()) plan[group] = *offsets;
  fmt::print("{}", options.has("export") ? reset_csv(plan, true) + "\n" : reset_text(plan));
  co_return 0;
}

Task<Checked<int>> execute(Admin& admin, const ParsedOptions& options, const Names& states,
                           const ResetPlan& file_plan) {
  Names groups = group_tool::named_groups(options);
  if (options.has("reset-offsets")) co_return co_await reset(admin, options, groups.front(), file_plan);
  Answer<std::vector<ListRow>> listed;
  if (options.count({"list", "delete", "all-groups"}) > 0) listed = co_await list_groups(admin, {}, Names(1, "share"));
  if (!listed) co_return complain(listed.error().message);
  if (options.has("all-groups")) groups = to_vector(*listed, &ListRow::group);
  if (options.has("list")) {
    group_tool::print_groups(*listed, options, states);
  } else if (options.has("delete")) {
    co_return co_await delete_groups(admin, std::move(groups), *listed);
  } else if (options.has("delete-offsets")) {
    co_return co_await delete_offsets(admin, groups.front(), options.all("topic"));
  } else {
    DOHLE_CO_TRY(co_await describe(admin, options, std::move(groups)));
  }
  co_return 0;
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const Names states,
               group_tool::choose(options.text("state", ""), "state", "states", {"Dead", "Empty", "Stable"}));
  const auto command = [&](Admin& admin, const ResetPlan& plan) { return execute(admin, options, states, plan); };
  return group_tool::run_group_command(options, "share", 0, command);
}

}  // namespace
}  // namespace dohle::app::share_tool

int dohle::app::run_share_groups(const Arguments& arguments) {
  return run_tool(share_tool::parser(), arguments, share_tool::run);
}
