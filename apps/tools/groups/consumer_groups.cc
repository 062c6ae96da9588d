// kafka-consumer-groups: list and describe groups, delete them or their offsets, set their offsets anew.
#include <algorithm>
#include <cstdio>
#include <set>

#include <coordinator/group/subscription_pattern.h>
#include <fmt/core.h>
#include <runtime/clock.h>

#include "cli/tool.h"
#include "groups/group_commands.h"
#include "groups/group_queries.h"
#include "groups/group_text.h"
#include "groups/group_times.h"
#include "tools.h"

namespace dohle::app {

using client::Admin;
using client::Answer;
using client::KafkaError;
using protocol::ErrorCode;
using runtime::Task;

namespace {

const std::vector<std::string_view> kActions = {"list", "describe", "delete", "reset-offsets", "delete-offsets"};

constexpr std::int64_t kTimesSeconds = 10;

OptionParser parser() {
  return {
      "This tool helps to list, describe, delete and manage the offsets of consumer groups.",
      {{"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED, except for --validate-regex."},
       {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."},
       {"group", Takes::kText, "group id", "The group. Can be repeated.", true},
       {"all-groups", Takes::kNothing, "", "All consumer groups."},
       {"topic", Takes::kText, "topic", "The topic, or topic:0,1 for some of its partitions. Can be repeated.", true},
       {"all-topics", Takes::kNothing, "", "All topics the group has offsets for."},
       {"list", Takes::kNothing, "", "List the groups."},
       {"describe", Takes::kNothing, "", "Describe a group: its offsets and lag."},
       {"delete", Takes::kNothing, "", "Delete groups that have no members."},
       {"timeout", Takes::kLong, "timeout (ms)", "The timeout in ms. (default: 30000)"},
       {"reset-offsets", Takes::kNothing, "",
        "Set offsets of a group without members: one of --to-datetime, --by-duration, --to-earliest, --to-latest, "
        "--shift-by, --from-file, --to-current, --to-offset, for --topic or --all-topics."},
       {"delete-offsets", Takes::kNothing, "", "Delete the offsets of a group for topics."},
       {"dry-run", Takes::kNothing, "", "With --reset-offsets: only show what would be set. The default."},
       {"execute", Takes::kNothing, "", "With --reset-offsets: commit the new offsets."},
       {"export", Takes::kNothing, "", "With --reset-offsets: show it as CSV for --from-file."},
       {"to-offset", Takes::kLong, "offset", "Reset to this offset."},
       {"from-file", Takes::kText, "path to CSV file", "Reset to the offsets in the file."},
       {"to-datetime", Takes::kText, "datetime", "Reset to a time, as YYYY-MM-DDThh:mm:ss.sss"},
       {"by-duration", Takes::kText, "duration", "Reset to this long ago, as PnDTnHnMnS"},
       {"to-earliest", Takes::kNothing, "", "Reset to the earliest offset."},
       {"to-latest", Takes::kNothing, "", "Reset to the latest offset."},
       {"to-current", Takes::kNothing, "", "Reset to the committed offset."},
       {"shift-by", Takes::kLong, "number-of-offsets", "Shift by this many offsets, backwards when negative."},
       {"members", Takes::kNothing, "", "With --describe: the members."},
       {"verbose", Takes::kNothing, "", "With --describe: more columns."},
       {"offsets", Takes::kNothing, "", "With --describe: offsets and lag. The default."},
       {"state", Takes::kOptionalText, "", "With --describe: the state. With --list: states, or groups in them."},
       {"times", Takes::kOptionalText, "seconds",
        "With --describe: the age of the first unread records and the time to catch up, sampled for this many seconds. "
        "(default: 10) Kafka's tool does not have it."},
       {"type", Takes::kOptionalText, "", "With --list: types, or groups of them."},
       {"validate-regex", Takes::kText, "regex", "Check that a regular expression is valid."}}};
}

Checked<> check_describe(const ParsedOptions& options) {
  if (options.count({"group", "all-groups"}) == 0) {
    return complain_with_usage("Option [describe] takes one of these options: [group], [all-groups]");
  }
  if (options.count({"members", "offsets", "state"}) > 1) {
    return complain_with_usage("Option [describe] takes at most one of these options: [members], [offsets], [state]");
  }
  if (options.text("state")) return complain_with_usage("Option [describe] does not take a value for [state]");
  const auto times = options.text("times");
  if (times && parse_number(*times).value_or(0) < 1) {
    return complain_with_usage("Option [times] takes a number of seconds, 1 or more");
  }
  return {};
}

Checked<> check_reset(const ParsedOptions& options) {
  if (options.count({"dry-run", "execute"}) == 2) {
    return complain_with_usage("Option [reset-offsets] only accepts one of [execute] and [dry-run]");
  }
  if (options.count({"dry-run", "execute"}) == 0) {
    std::fputs(
        "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will "
        "require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you "
        "are scripting this command and want to keep the current default behavior without prompting.\n",
        stderr);
  }
  if (options.count({"group", "all-groups"}) == 0) {
    return complain_with_usage("Option [reset-offsets] takes one of these options: [group], [all-groups]");
  }
  if (auto checked = group_tool::check_at_most_one_scenario(options); !checked) return checked;
  if (options.count({"all-topics", "topic", "from-file"}) == 0) {
    return complain_with_usage("One of the reset scopes should be defined: --all-topics, --topic.");
  }
  return group_tool::require_scenario(options);
}

Checked<> check(const ParsedOptions& options) {
  if (auto checked = require(options, {"bootstrap-server"}); !checked) return checked;
  if (options.has("describe")) {
    if (auto checked = check_describe(options); !checked) return checked;
  }
  if (options.has("delete")) {
    if (options.count({"group", "all-groups"}) == 0) {
      return complain_with_usage("Option [delete] takes one of these options: [group], [all-groups]");
    }
    if (options.has("topic")) {
      return complain_with_usage("The consumer does not support topic-specific offset deletion from a consumer group.");
    }
  }
  if (options.has("delete-offsets") && options.count({"group", "topic"}) != 2) {
    return complain_with_usage("Option [delete-offsets] takes the following options: [group], [topic]");
  }
  if (options.has("reset-offsets")) {
    if (auto checked = check_reset(options); !checked) return checked;
  }
  if (auto checked = forbid(options, "group", {"all-groups", "list"}); !checked) return checked;
  if (auto checked = forbid(options, "topic", {"list", "describe"}); !checked) return checked;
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

// As in Kafka's tool a failed command is told on standard output and exits with 0.
int fail_with(std::string_view why) {
  group_tool::print_error(fmt::format("Executing consumer group command failed due to {}", why));
  return 0;
}
int fail_with(const KafkaError& error) {
  // What the tool itself found out about partitions goes without the name of an exception.
  const bool own = error.code == ErrorCode::kUnknownTopicOrPartition;
  return fail_with(own ? error.message : exception_text(error));
}

Task<Answer<std::vector<std::string>>> groups_of(Admin& admin, const ParsedOptions& options) {
  if (!options.has("all-groups")) {
    auto names = options.all("group");
    std::ranges::sort(names);
    names.erase(std::ranges::unique(names).begin(), names.end());
    co_return names;
  }
  DOHLE_CO_ASSIGN(const auto rows, co_await list_consumer_groups(admin, {}, {}));
  std::vector<std::string> names;
  for (const ListRow& row : rows) names.push_back(row.group);
  co_return names;
}

Task<int> list(Admin& admin, const ParsedOptions& options, std::vector<std::string> states,
               std::vector<std::string> types) {
  const auto rows = co_await list_consumer_groups(admin, std::move(states), std::move(types));
  if (!rows) co_return fail_with(rows.error());
  if (options.count({"state", "type"}) > 0) {
    fmt::print("{}", list_text(*rows, options.has("type"), options.has("state")));
  } else {
    for (const ListRow& row : *rows) fmt::print("{}\n", row.group);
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
  std::map<TopicPartition, std::int64_t> wanted;
  for (const OffsetRow& row : rows) wanted[row.partition] = client::kLatestTimestamp;
  const auto ends = co_await admin.list_offsets(std::move(wanted));
  for (OffsetRow& row : rows) {
    if (const auto found = committed.find(row.partition); found != committed.end()) {
      row.offset = found->second.offset;
      if (found->second.leader_epoch >= 0) row.leader_epoch = found->second.leader_epoch;
    }
    if (const auto end = ends.find(row.partition); end != ends.end() && end->second) row.log_end = end->second->offset;
  }
  co_return rows;
}

Task<Answer<>> describe_one(Admin& admin, const DescribedGroup& group, const ParsedOptions& options) {
  const bool verbose = options.has("verbose");
  if (options.has("state")) {
    if (say_state(group, 1)) fmt::print("{}", state_text(group, verbose));
  } else if (options.has("members")) {
    static_cast<void>(say_state(group, group.members.size()));
    fmt::print("{}", members_text(group, verbose));
  } else {
    DOHLE_CO_ASSIGN(const auto rows, co_await offset_rows(admin, group));
    if (say_state(group, rows.size())) fmt::print("{}", offsets_text(rows, verbose));
  }
  co_return Answer<>{};
}

Task<int> describe_times(Admin& admin, std::vector<std::string> groups, std::int64_t seconds) {
  const auto rows = co_await group_times(admin, std::move(groups), seconds);
  if (!rows) co_return fail_with(rows.error());
  fmt::print("{}", times_text(*rows, seconds, admin.cluster().shard().clock().wall_ms()));
  co_return 0;
}

Task<int> describe(Admin& admin, const ParsedOptions& options) {
  const auto names = co_await groups_of(admin, options);
  if (!names) co_return fail_with(names.error());
  std::vector<DescribedGroup> groups;
  for (const std::string& name : *names) {
    auto group = co_await describe_group(admin, name);
    if (!group) co_return fail_with(group.error());
    groups.push_back(std::move(*group));
  }
  if (options.has("times")) {
    co_return co_await describe_times(admin, *names, parse_number(options.text("times", "")).value_or(kTimesSeconds));
  }
  for (const DescribedGroup& group : groups) {
    std::fflush(stdout);
    if (const auto described = co_await describe_one(admin, group, options); !described) {
      co_return fail_with(described.error());
    }
  }
  co_return 0;
}

Task<int> remove(Admin& admin, const ParsedOptions& options) {
  const auto names = co_await groups_of(admin, options);
  if (!names) co_return fail_with(names.error());
  std::vector<std::string> deleted;
  std::map<std::string, KafkaError> failed;
  for (const std::string& name : *names) {
    if (const auto done = co_await group_tool::delete_group(admin, name); !done) {
      failed[name] = done.error();
    } else {
      deleted.push_back(name);
    }
  }
  if (failed.empty()) {
    fmt::print("Deletion of requested consumer groups ({}) was successful.\n", group_tool::quoted_list(deleted));
    co_return 0;
  }
  group_tool::print_error("Deletion of some consumer groups failed:");
  for (const auto& [name, error] : failed) {
    fmt::print("* Group '{}' could not be deleted due to: {}\n", name, exception_text(error));
  }
  if (!deleted.empty()) {
    fmt::print("\nThese consumer groups were deleted successfully: {}\n", group_tool::quoted_list(deleted));
  }
  co_return 0;
}

Task<Answer<PartitionOffsets>> reset_group(Admin& admin, const ParsedOptions& options, std::string group,
                                           const ResetPlan& file_plan) {
  const auto described = co_await describe_group(admin, group);
  if (!described && described.error().code != ErrorCode::kGroupIdNotFound) {
    co_return std::unexpected(described.error());
  }
  if (described && described->state != "Empty" && described->state != "Dead") {
    group_tool::print_error(fmt::format("Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                            group, described->state));
    co_return PartitionOffsets{};
  }
  Partitions partitions;
  if (options.has("all-topics")) {
    DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group));
    for (const auto& [partition, offset] : committed) partitions.push_back(partition);
  } else {
    DOHLE_CO_ASSIGN(partitions, co_await partitions_of(admin, options.all("topic")));
  }
  co_return co_await group_tool::reset_offsets(admin, options, std::move(group), std::move(partitions), file_plan);
}

Task<int> reset(Admin& admin, const ParsedOptions& options, const ResetPlan& file_plan) {
  const auto names = co_await groups_of(admin, options);
  if (!names) co_return fail_with(names.error());
  ResetPlan plan;
  for (const std::string& name : *names) {
    const auto offsets = co_await reset_group(admin, options, name, file_plan);
    if (!offsets && offsets.error().code == ErrorCode::kInvalidRequest) {
      fmt::print(stderr, "{}\n{}", offsets.error().message, parser().usage());
      co_return 1;
    }
    if (!offsets) co_return fail_with(offsets.error());
    plan[name] = *offsets;
  }
  if (options.has("export")) {
    fmt::print("{}\n", reset_csv(plan, options.all("group").size() == 1));
  } else {
    fmt::print("{}", reset_text(plan));
  }
  co_return 0;
}

int validate_regex(const std::string& text) {
  if (const auto error = coordinator::subscription_pattern_error(text)) {
    fmt::print("The regular expression `{}` is invalid: {}.\n", text, *error);
  } else {
    fmt::print("The regular expression `{}` is valid.\n", text);
  }
  return 0;
}

struct Prepared {
  std::vector<std::string> states;
  std::vector<std::string> types;
  group_tool::ResetInput reset;
};

// What can be wrong before there is a connection.
Checked<Prepared> prepare(const ParsedOptions& options) {
  Prepared out;
  if (options.has("list")) {
    DOHLE_ASSIGN(auto states, group_tool::choose(options.text("state", ""), "state", "states",
                                                 {"Assigning", "CompletingRebalance", "Dead", "Empty",
                                                  "PreparingRebalance", "Reconciling", "Stable"}));
    DOHLE_ASSIGN(auto types, group_tool::choose(options.text("type", ""), "types", "types", {"Classic", "Consumer"}));
    out.states = std::move(states);
    out.types = std::move(types);
  }
  DOHLE_ASSIGN(out.reset, group_tool::read_reset_input(options));
  return out;
}

Checked<int> run(const ParsedOptions& options) {
  if (const auto regex = options.text("validate-regex")) return validate_regex(*regex);
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto prepared, prepare(options));
  if (prepared.reset.failure) return fail_with(*prepared.reset.failure);
  DOHLE_ASSIGN(auto properties, admin_properties(options));
  properties["default.api.timeout.ms"] = std::to_string(options.number("timeout", 30'000));
  return with_admin(properties, [&](Admin& admin) -> Task<int> {
    if (options.has("list")) return list(admin, options, prepared.states, prepared.types);
    if (options.has("describe")) return describe(admin, options);
    if (options.has("delete")) return remove(admin, options);
    if (options.has("delete-offsets")) {
      return group_tool::delete_offsets(admin, options.text("group", ""), options.all("topic"));
    }
    return reset(admin, options, prepared.reset.file_plan);
  });
}

}  // namespace

int run_consumer_groups(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
