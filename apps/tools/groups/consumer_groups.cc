// kafka-consumer-groups: list and describe groups, delete them or their offsets, set their offsets anew.
#include <algorithm>
#include <cstdio>
#include <set>

#include <base/collections.h>
#include <client/group_deletion.h>
#include <coordinator/group/subscription_pattern.h>
#include <fmt/core.h>
#include <runtime/clock.h>

#include "cli/tool.h"
#include "groups/group_commands.h"
#include "groups/group_json.h"
#include "groups/group_members.h"
#include "groups/group_queries.h"
#include "groups/group_text.h"
#include "groups/group_times.h"
#include "tools.h"

namespace dohle::app {

using group_tool::demand;

namespace {

const std::vector<std::string_view> kActions = {"list", "describe", "delete", "reset-offsets", "delete-offsets"};

constexpr std::int64_t kTimesSeconds = 10;

OptionParser parser() {
  std::vector<Option> own = {
      {"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED, except for --validate-regex."},
      {"group", Takes::kText, "group id", "The group. Can be repeated.", true},
      {"all-groups", Takes::kNothing, "", "All consumer groups."},
      {"topic", Takes::kText, "topic", "The topic, or topic:0,1 for some of its partitions. Can be repeated.", true},
      {"all-topics", Takes::kNothing, "", "All topics the group has offsets for."},
      {"describe", Takes::kNothing, "", "Describe a group: its offsets and lag."},
      {"reset-offsets", Takes::kNothing, "",
       "Set offsets of a group without members: one of --to-datetime, --by-duration, --to-earliest, --to-latest, "
       "--shift-by, --from-file, --to-current, --to-offset, for --topic or --all-topics."},
      {"delete-offsets", Takes::kNothing, "", "Delete the offsets of a group for topics."},
      {"dry-run", Takes::kNothing, "", "With --reset-offsets: only show what would be set. The default."},
      {"execute", Takes::kNothing, "", "With --reset-offsets: commit the new offsets."},
      {"export", Takes::kNothing, "", "With --reset-offsets: show it as CSV for --from-file."},
      {"by-duration", Takes::kText, "duration", "Reset to this long ago, as PnDTnHnMnS"},
      {"to-current", Takes::kNothing, "", "Reset to the committed offset."},
      {"shift-by", Takes::kLong, "number-of-offsets", "Shift by this many offsets, backwards when negative."},
      {"members", Takes::kNothing, "", "With --describe: the members."},
      {"offsets", Takes::kNothing, "", "With --describe: offsets and lag. The default."},
      {"times", Takes::kOptionalText, "seconds",
       "With --describe: the age of the first unread records and the time to catch up, sampled for this many seconds. "
       "(default: 10) Kafka's tool does not have it."},
      {"type", Takes::kOptionalText, "", "With --list: types, or groups of them."},
      {"validate-regex", Takes::kText, "regex", "Check that a regular expression is valid."}};
  return group_tool::parser_for("consumer", own);
}

Checked<> require_groups(const ParsedOptions& options, std::string_view action) {
  const bool has_groups = options.count({"group", "all-groups"}) > 0;
  return demand(options, action, has_groups, "takes one of these options: [group], [all-groups]");
}

Checked<> check_describe(const ParsedOptions& options) {
  DOHLE_TRY(require_groups(options, "describe"));
  DOHLE_TRY(demand(options, "describe", options.count({"members", "offsets", "state"}) < 2,
                   "takes at most one of these options: [members], [offsets], [state]"));
  DOHLE_TRY(demand(options, "describe", !options.text("state"), "does not take a value for [state]"));
  const std::int64_t seconds = parse_number(options.text("times", "1")).value_or(0);
  return demand(options, "times", seconds > 0, "takes a number of seconds, 1 or more");
}

Checked<> check_reset(const ParsedOptions& options) {
  DOHLE_TRY(demand(options, "reset-offsets", options.count({"dry-run", "execute"}) < 2,
                   "only accepts one of [execute] and [dry-run]"));
  if (options.count({"dry-run", "execute"}) == 0) {
    std::fputs(
        "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will "
        "require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you "
        "are scripting this command and want to keep the current default behavior without prompting.\n",
        stderr);
  }
  DOHLE_TRY(require_groups(options, "reset-offsets"));
  DOHLE_TRY(group_tool::check_at_most_one_scenario(options));
  if (options.count({"all-topics", "topic", "from-file"}) == 0) {
    return complain_with_usage("One of the reset scopes should be defined: --all-topics, --topic.");
  }
  return group_tool::require_scenario(options);
}

Checked<> check(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  if (options.has("describe")) DOHLE_TRY(check_describe(options));
  DOHLE_TRY(require_groups(options, "delete"));
  if (options.count({"delete", "topic"}) == 2) {
    return complain_with_usage("The consumer does not support topic-specific offset deletion from a consumer group.");
  }
  DOHLE_TRY(demand(options, "delete-offsets", options.count({"group", "topic"}) == 2,
                   "takes the following options: [group], [topic]"));
  if (options.has("reset-offsets")) DOHLE_TRY(check_reset(options));
  DOHLE_TRY(forbid(options, "group", {"all-groups", "list"}));
  DOHLE_TRY(forbid(options, "topic", {"list", "describe"}));
  if (!options.has("describe")) {
    for (const std::string_view only : {"members", "offsets", "verbose", "times"}) {
      if (options.has(only)) {
        return complain_with_usage(fmt::format("Option(s) [{}] are unavailable given other options", only));
      }
    }
  }
  if (options.count(kActions) != 1) {
    return complain_with_usage(
        "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets, "
        "--validate-regex");
  }
  return {};
}

Task<Answer<Names>> groups_of(Admin& admin, const ParsedOptions& options) {
  if (!options.has("all-groups")) {
    Names names = group_tool::named_groups(options);
    std::ranges::sort(names);
    co_return names;
  }
  DOHLE_CO_ASSIGN(const auto rows, co_await list_consumer_groups(admin, {}, {}));
  co_return to_vector(rows, &ListRow::group);
}

Task<Answer<int>> list(Admin& admin, const ParsedOptions& options, Names states, Names types) {
  DOHLE_CO_ASSIGN(const auto rows, co_await list_consumer_groups(admin, std::move(states), std::move(types)));
  if (options.has("json")) {
    print_groups_as_json(rows);
  } else if (options.count({"state", "type"}) > 0) {
    fmt::print("{}", list_text(rows, options.has("type"), options.has("state")));
  } else {
    for (const ListRow& row : rows) fmt::print("{}\n", row.group);
  }
  co_return 0;
}

// Says what a group's state means for its table; false when there is nothing to show.
bool say_state(const DescribedGroup& group, std::size_t rows) {
  if (group.state == "Dead") {
    group_tool::print_error("Consumer group '" + group.id + "' does not exist.");
  } else if (group.state == "Empty") {
    fmt::print(stderr, "\nConsumer group '{}' has no active members.\n", group.id);
  } else if (group.state != "Stable") {
    fmt::print(stderr, "\nWarning: Consumer group '{}' is rebalancing.\n", group.id);
  }
  return group.state != "Dead" && rows > 0;
}

Task<Answer<std::vector<OffsetRow>>> offset_rows(Admin& admin, const DescribedGroup& group) {
  DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group.id));
  auto members = group.members;
  std::ranges::sort(members, [](const DescribedMember& a, const DescribedMember& b) {
    return a.assignment.size() != b.assignment.size() ? a.assignment.size() > b.assignment.size() : a.id < b.id;
  });
  std::set<TopicPartition> assigned;
  std::vector<OffsetRow> rows;
  for (auto& member : members) {
    std::ranges::sort(member.assignment);
    for (const auto& partition : member.assignment) {
      assigned.insert(partition);
      rows.push_back({.group = group.id,
                      .partition = partition,
                      .consumer_id = member.id,
                      .host = member.host,
                      .client_id = member.client_id});
    }
  }
  for (const auto& [partition, offset] : committed) {
    if (!assigned.contains(partition)) rows.push_back({.group = group.id, .partition = partition});
  }
  const PartitionOffsets ends = co_await available_log_ends(admin, to_vector(rows, &OffsetRow::partition));
  for (OffsetRow& row : rows) {
    if (const auto found = committed.find(row.partition); found != committed.end()) {
      row.offset = found->second.offset;
      if (found->second.leader_epoch >= 0) row.leader_epoch = found->second.leader_epoch;
    }
    if (const auto* end = find_or_null(ends, row.partition)) row.log_end = *end;
  }
  co_return rows;
}

Task<Answer<int>> describe(Admin& admin, const ParsedOptions& options, Names names) {
  if (options.has("json")) {
    DOHLE_CO_TRY(co_await describe_groups_as_json(admin, "consumer", names));
    co_return 0;
  }
  std::vector<DescribedGroup> groups;
  for (const std::string& name : names) {
    DOHLE_CO_ASSIGN(groups.emplace_back(), co_await describe_group(admin, name));
  }
  if (options.has("times")) {
    const std::int64_t seconds = options.number("times", kTimesSeconds);
    DOHLE_CO_ASSIGN(const auto rows, co_await group_times(admin, names, seconds));
    fmt::print("{}", times_text(rows, seconds, admin.cluster().shard().clock().wall_ms()));
    co_return 0;
  }
  const bool verbose = options.has("verbose");
  for (const DescribedGroup& group : groups) {
    std::fflush(stdout);
    if (options.has("state")) {
      if (say_state(group, 1)) fmt::print("{}", state_text(group, verbose));
    } else if (options.has("members")) {
      static_cast<void>(say_state(group, group.members.size()));
      fmt::print("{}", members_text(group, verbose));
    } else {
      DOHLE_CO_ASSIGN(const auto rows, co_await offset_rows(admin, group));
      if (say_state(group, rows.size())) fmt::print("{}", offsets_text(rows, verbose));
    }
  }
  co_return 0;
}

Task<int> remove(Admin& admin, Names names) {
  group_tool::DeletionReport report;
  for (const std::string& name : names) report.add(name, co_await client::delete_group(admin, name));
  co_return report.print("consumer");
}

// Returns nothing if the reset is rejected, after printing the reason.
Task<Answer<std::optional<PartitionOffsets>>> reset_group(Admin& admin, const ParsedOptions& options, std::string group,
                                                          const ResetPlan& file_plan) {
  const auto described = co_await describe_group(admin, group);
  if (!described && described.error().code != ErrorCode::kGroupIdNotFound) {
    co_return std::unexpected(described.error());
  }
  if (!described) DOHLE_CO_TRY(co_await require_no_members(admin, group));
  if (described && described->state != "Empty" && described->state != "Dead") {
    group_tool::print_error(fmt::format("Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                            group, described->state));
    co_return std::nullopt;
  }
  Partitions partitions;
  if (options.has("all-topics")) {
    DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group));
    if (!described && committed.empty()) {
      group_tool::print_error(fmt::format("Consumer group '{}' does not exist, so it has no topics to reset.", group));
      co_return std::nullopt;
    }
    for (const auto& [partition, offset] : committed) partitions.push_back(partition);
  } else {
    DOHLE_CO_ASSIGN(partitions, co_await partitions_of(admin, options.all("topic")));
  }
  co_return co_await group_tool::reset_offsets(admin, options, std::move(group), std::move(partitions), file_plan);
}

Task<Answer<int>> reset(Admin& admin, const ParsedOptions& options, Names names, const ResetPlan& file_plan) {
  ResetPlan plan;
  int exit_code = 0;
  for (const std::string& name : names) {
    const auto offsets = co_await reset_group(admin, options, name, file_plan);
    if (!offsets && offsets.error().code == ErrorCode::kInvalidRequest) {
      fmt::print(stderr, "{}\n{}", offsets.error().message, parser().usage());
      co_return 1;
    }
    DOHLE_CO_TRY(offsets);
    plan[name] = offsets->value_or(PartitionOffsets());
    if (!offsets->has_value()) exit_code = 1;
  }
  if (options.has("export")) {
    fmt::print("{}\n", reset_csv(plan, options.all("group").size() == 1));
  } else {
    fmt::print("{}", reset_text(plan));
  }
  co_return exit_code;
}

Task<Answer<int>> act_on_groups(Admin& admin, const ParsedOptions& options, const ResetPlan& file_plan) {
  if (options.has("delete-offsets")) {
    co_return co_await group_tool::delete_offsets(admin, options.text("group", ""), options.all("topic"));
  }
  DOHLE_CO_ASSIGN(const Names names, co_await groups_of(admin, options));
  if (options.has("describe")) co_return co_await describe(admin, options, names);
  if (options.has("delete")) co_return co_await remove(admin, names);
  co_return co_await reset(admin, options, names, file_plan);
}

int validate_regex(const std::string& text) {
  if (const auto error = coordinator::subscription_pattern_error(text)) {
    fmt::print("The regular expression `{}` is invalid: {}.\n", text, *error);
  } else {
    fmt::print("The regular expression `{}` is valid.\n", text);
  }
  return 0;
}

Checked<int> run(const ParsedOptions& options) {
  if (const auto regex = options.text("validate-regex")) return validate_regex(*regex);
  DOHLE_TRY(check(options));
  std::vector<std::string> states;
  std::vector<std::string> types;
  if (options.has("list")) {
    DOHLE_ASSIGN(states, group_tool::choose(options.text("state", ""), "state", "states",
                                            {"Assigning", "CompletingRebalance", "Dead", "Empty", "PreparingRebalance",
                                             "Reconciling", "Stable"}));
    DOHLE_ASSIGN(types, group_tool::choose(options.text("type", ""), "types", "types", {"Classic", "Consumer"}));
  }
  const auto execute = [&](Admin& admin, const ResetPlan& file_plan) -> Task<Checked<int>> {
    auto action = options.has("list") ? list(admin, options, states, types) : act_on_groups(admin, options, file_plan);
    const Answer<int> code = co_await std::move(action);
    // Partition errors that the tool detects itself are printed without an exception name.
    if (!code && code.error().code == ErrorCode::kUnknownTopicOrPartition) co_return complain(code.error().message);
    co_return code;
  };
  return group_tool::run_group_command(options, "consumer", 0, execute);
}

}  // namespace

int run_consumer_groups(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
