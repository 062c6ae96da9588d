// kafka-streams-groups: list, describe and delete streams groups (KIP-1071), and reset or delete their offsets.
#include <algorithm>
#include <map>
#include <utility>

#include <base/collections.h>
#include <client/group_deletion.h>
#include <fmt/core.h>

#include "cli/admin_calls.h"
#include "cli/table.h"
#include "groups/group_commands.h"
#include "groups/group_json.h"
#include "groups/group_members.h"
#include "groups/streams_group_view.h"
#include "tools.h"

namespace dohle::app::streams_tool {

using group_tool::demand;
using group_tool::print_error;
using group_tool::quoted_list;

namespace {

OptionParser parser() {
  std::vector<Option> own = {
      {"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED."},
      {"group", Takes::kText, "group id", "The group, which is the application id. Can be repeated.", true},
      {"all-groups", Takes::kNothing, "", "All streams groups."},
      {"input-topic", Takes::kText, "topic", "An input topic, or topic:0,1. Can be repeated.", true},
      {"all-input-topics", Takes::kNothing, "", "All source topics of the topology that have offsets."},
      {"describe", Takes::kNothing, "", "Show a group; by default its lag."},
      {"members", Takes::kNothing, "", "With --describe: the members and their tasks."},
      {"offsets", Takes::kNothing, "", "With --describe: offsets and lag."},
      {"topology", Takes::kNothing, "", "With --describe: report that no topology description is available."},
      {"delete-offsets", Takes::kNothing, "", "Delete the offsets of one group for input topics."},
      {"reset-offsets", Takes::kNothing, "", "Set the offsets of a group that has no members."},
      {"dry-run", Takes::kNothing, "", "With --reset-offsets: only show the new offsets."},
      {"execute", Takes::kNothing, "", "With --reset-offsets: commit them."},
      {"export", Takes::kNothing, "", "With --reset-offsets: print CSV for --from-file."},
      {"by-duration", Takes::kText, "duration", "Reset to this long ago, as PnDTnHnMnS"},
      {"to-current", Takes::kNothing, "", "Reset to the committed offset."},
      {"shift-by", Takes::kLong, "number-of-offsets", "Shift the offsets, backwards if negative."},
      {"delete-internal-topic", Takes::kText, "topic", "With --execute: delete this topic. Can be repeated.", true},
      {"delete-all-internal-topics", Takes::kNothing, "",
       "With --execute or --delete: delete the repartition and changelog topics."}};
  return group_tool::parser_for("streams", own);
}

Checked<> check_reset(const ParsedOptions& options) {
  const std::size_t modes = options.count({"dry-run", "execute"});
  DOHLE_TRY(demand(options, "reset-offsets", modes < 2, "only accepts one of [execute] and [dry-run]"));
  DOHLE_TRY(demand(options, "reset-offsets", modes > 0, "takes the option: [execute] or [dry-run]"));
  DOHLE_TRY(group_tool::check_at_most_one_scenario(options));
  DOHLE_TRY(demand(options, "delete-all-internal-topics", options.has("execute"),
                   "takes [execute] when [reset-offsets] is used."));
  if (options.count({"all-input-topics", "input-topic", "from-file"}) == 0) {
    return complain_with_usage("One of the reset scopes should be defined: --all-input-topics, --input-topic.");
  }
  return group_tool::require_scenario(options);
}

Checked<> check_deletions(const ParsedOptions& options) {
  const bool has_topics = options.count({"input-topic", "all-input-topics"}) > 0;
  if (options.has("delete") && has_topics) {
    return complain_with_usage("Kafka Streams does not support topic-specific offset deletion from a streams group.");
  }
  const Names groups = options.all("group");
  DOHLE_TRY(demand(options, "delete-offsets", has_topics && options.has("group"),
                   "takes the [group] and one of these options: [all-input-topics], [input-topic]"));
  DOHLE_TRY(demand(options, "delete-offsets", groups.size() < 2,
                   fmt::format("supports only one [group] at a time, but found: [{}]", join(groups, ", "))));
  DOHLE_TRY(demand(options, "delete-all-internal-topics", options.count({"reset-offsets", "delete"}) > 0,
                   "takes one of these options: [delete], [reset-offsets]"));
  DOHLE_TRY(demand(options, "delete-internal-topic", options.count({"reset-offsets", "execute"}) == 2,
                   "takes [reset-offsets] when [execute] is used."));
  return {};
}

Checked<> check(const ParsedOptions& options) {
  for (const std::string_view name : {"members", "offsets", "topology", "verbose"}) {
    if (!options.has(name) || options.has("describe")) continue;
    return complain_with_usage(
        fmt::format("Option(s) [{}] are unavailable given other options on the command line", name));
  }
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  for (const std::string_view action : {"describe", "delete", "reset-offsets"}) {
    if (!options.has(action) || options.count({"group", "all-groups"}) > 0) continue;
    return complain_with_usage(fmt::format("Option [{}] takes one of these options: [all-groups], [group]", action));
  }
  if (options.count({"members", "offsets", "state", "topology"}) > 1) {
    return complain_with_usage(
        "Option [describe] takes at most one of these options: [members], [offsets], [state], [topology]");
  }
  DOHLE_TRY(demand(options, "describe", !options.text("state"), "does not take a value for [state]"));
  DOHLE_TRY(check_deletions(options));
  if (options.has("reset-offsets")) {
    DOHLE_TRY(check_reset(options));
  } else if (options.count({"dry-run", "execute"}) > 0) {
    return complain_with_usage("Only Option [reset-offsets] accepts [execute] or [dry-run]");
  }
  DOHLE_TRY(forbid(options, "group", {"all-groups", "list"}));
  DOHLE_TRY(forbid(options, "input-topic", {"list", "describe"}));
  if (options.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) == 1) return {};
  return complain_with_usage(
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.");
}

Task<Checked<int>> describe(Admin& admin, const ParsedOptions& options, Names groups) {
  if (options.has("json")) {
    DOHLE_CO_TRY(co_await describe_groups_as_json(admin, "streams", groups));
    co_return 0;
  }
  const bool verbose = options.has("verbose");
  int status = 0;
  for (const std::string& group : groups) {
    DOHLE_CO_ASSIGN(const auto view, co_await describe_streams_group(admin, group));
    if (options.has("topology")) {
      print_error(fmt::format("No topology description is available for streams group '{}'.", group));
      status = 1;
    } else if (options.has("members")) {
      fmt::print("{}", streams_members_text(view, verbose));
    } else if (options.has("state")) {
      if (view.group().members.empty()) print_error(fmt::format("Streams group '{}' has no active members.", group));
      fmt::print("{}", streams_state_text(view, verbose));
    } else {
      DOHLE_CO_ASSIGN(const auto text, co_await streams_offsets_text(admin, view, verbose));
      fmt::print("{}", text);
    }
  }
  co_return status;
}

// A topology may use topics of any name; only those named like the application's own are deleted.
Names deletable_topics(const StreamsGroupView& view) {
  const std::string group = view.group().group_id.str();
  Names topics;
  for (const std::string& topic : view.internal_topics()) {
    if (has_internal_topic_name(topic, group)) {
      topics.push_back(topic);
      continue;
    }
    print_error(fmt::format(
        "The internal topic '{}' is not inferred as internal and thus will not be deleted with the group '{}'.", topic,
        group));
  }
  return topics;
}

// Fails with the error of the first topic that was not deleted.
Task<Answer<>> delete_topics(Admin& admin, Names topics) {
  if (topics.empty()) co_return Answer<>{};
  DOHLE_CO_ASSIGN(const auto reply, co_await admin.call(deletion_request(topics)));
  co_return check_items(reply.body.responses);
}

// Returns the exit code.
Task<int> delete_topics_of_groups(Admin& admin, std::map<std::string, Names> topics) {
  std::string failures;
  for (const auto& [group, names] : topics) {
    if (const auto done = co_await delete_topics(admin, names); !done) {
      failures += fmt::format("* Internal topics of the streams group '{}' could not be deleted due to: {}\n", group,
                              exception_text(done.error()));
    }
  }
  if (!failures.empty()) {
    fmt::print("Deletion of some associated internal topics failed:\n{}", failures);
  } else if (!topics.empty()) {
    fmt::print("Deletion of associated internal topics of the streams groups ({}) was successful.\n",
               quoted_list(map_keys(topics)));
  }
  co_return failures.empty() ? 0 : 1;
}

Task<Checked<int>> delete_groups(Admin& admin, const ParsedOptions& options, Names groups) {
  group_tool::DeletionReport report;
  std::map<std::string, Names> topics;
  for (const std::string& group : groups) {
    // DeleteGroups would also delete a group of another type.
    const auto view = co_await describe_streams_group(admin, group);
    Checked<> done;
    if (!view && view.error().code == ErrorCode::kGroupIdNotFound) {
      done = complain(fmt::format(
          "java.lang.IllegalArgumentException: Group '{}' does not exist or is not a streams group.", group));
    } else if (!view) {
      done = std::unexpected(view.error());
    } else if (!view->group().members.empty()) {
      done = client::failure(ErrorCode::kNonEmptyGroup, fmt::format("Streams group '{}' is not EMPTY.", group));
    } else {
      done = co_await client::delete_group(admin, group);
    }
    report.add(group, done);
    if (!done || !options.has("delete-all-internal-topics")) continue;
    if (Names names = deletable_topics(*view); !names.empty()) topics[group] = std::move(names);
  }
  const int exit_code = report.print("streams");
  co_return std::max(exit_code, co_await delete_topics_of_groups(admin, std::move(topics)));
}

// The partitions of the topology's source topics that have a committed offset.
Task<Answer<Partitions>> committed_inputs(Admin& admin, const StreamsGroupView& view) {
  DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, view.group().group_id.str()));
  const auto sources = view.source_topics();
  Partitions partitions = map_keys(committed);
  std::erase_if(partitions, [&](const TopicPartition& partition) { return !sources.contains(partition.topic); });
  co_return partitions;
}

Task<Checked<int>> delete_offsets(Admin& admin, const ParsedOptions& options, std::string group) {
  Names topics = options.all("input-topic");
  if (options.has("all-input-topics")) {
    DOHLE_CO_ASSIGN(const auto view, co_await describe_streams_group(admin, group));
    DOHLE_CO_ASSIGN(const auto partitions, co_await committed_inputs(admin, view));
    topics = to_vector(partitions, [](const auto& each) { return fmt::format("{}:{}", each.topic, each.partition); });
  }
  co_return co_await group_tool::delete_offsets(admin, std::move(group), std::move(topics));
}

// The partitions of --input-topic; none unless all of them have a committed offset.
Task<Answer<Partitions>> named_inputs(Admin& admin, const ParsedOptions& options, std::string group) {
  DOHLE_CO_ASSIGN(auto partitions, co_await partitions_of(admin, options.all("input-topic")));
  DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group));
  if (std::ranges::all_of(partitions, [&](const auto& each) { return committed.contains(each); })) co_return partitions;
  print_error(fmt::format("One or more topics are not part of the group '{}'.", group));
  co_return Partitions{};
}

// Returns nothing if the reset is rejected, after printing the reason.
Task<Answer<std::optional<PartitionOffsets>>> reset_group(Admin& admin, const ParsedOptions& options, std::string group,
                                                          const ResetPlan& file_plan) {
  const auto view = co_await describe_streams_group(admin, group);
  if (!view && (view.error().code != ErrorCode::kGroupIdNotFound || options.has("all-input-topics"))) {
    co_return std::unexpected(view.error());
  }
  if (!view) DOHLE_CO_TRY(co_await require_no_members(admin, group));
  if (view && !view->group().members.empty()) {
    print_error(fmt::format("Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                            group, view->group().group_state.get()));
    co_return std::nullopt;
  }
  auto inputs = options.has("all-input-topics") ? committed_inputs(admin, *view) : named_inputs(admin, options, group);
  DOHLE_CO_ASSIGN(const auto partitions, co_await std::move(inputs));
  DOHLE_CO_ASSIGN(auto offsets, co_await group_tool::reset_offsets(admin, options, group, partitions, file_plan));
  // A mistyped input topic must not cost the application its state.
  const bool has_wrong_input = partitions.empty() && options.has("input-topic");
  if (has_wrong_input && offsets.empty()) co_return std::nullopt;
  if (!view || has_wrong_input || !options.has("execute")) co_return offsets;
  Names topics =
      options.has("delete-all-internal-topics") ? deletable_topics(*view) : options.all("delete-internal-topic");
  if (const auto done = co_await delete_topics(admin, std::move(topics)); !done) {
    const bool unknown = done.error().code == ErrorCode::kUnknownTopicOrPartition;
    print_error(fmt::format("Deleting internal topics for group '{}' failed {}", group,
                            unknown ? "because the topics do not exist." : "due to " + exception_text(done.error())));
  }
  co_return offsets;
}

Task<Checked<int>> reset(Admin& admin, const ParsedOptions& options, Names groups, const ResetPlan& file_plan) {
  ResetPlan plan;
  int exit_code = 0;
  for (const std::string& group : groups) {
    DOHLE_CO_ASSIGN(const auto offsets, co_await reset_group(admin, options, group, file_plan));
    plan[group] = offsets.value_or(PartitionOffsets());
    if (!offsets) exit_code = 1;
  }
  if (options.has("export")) {
    fmt::print("{}\n", reset_csv(plan, options.all("group").size() == 1));
    co_return exit_code;
  }
  TextTable table({{"GROUP", 30}, {"TOPIC", 30}, {"PARTITION", 10}, {"NEW-OFFSET", 15}});
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) table.add(group, partition.topic, partition.partition, offset);
  }
  fmt::print("\n{}", plan.empty() ? "" : table.text());
  co_return exit_code;
}

Task<Checked<int>> execute(Admin& admin, const ParsedOptions& options, const Names& states,
                           const ResetPlan& file_plan) {
  Names groups = group_tool::named_groups(options);
  if (groups.empty()) {
    DOHLE_CO_ASSIGN(const auto rows, co_await list_groups(admin, {}, Names(1, "streams")));
    if (options.has("list")) {
      group_tool::print_groups(rows, options, states);
      co_return 0;
    }
    for (const ListRow& row : rows) groups.push_back(row.group);
  }
  if (options.has("describe")) co_return co_await describe(admin, options, std::move(groups));
  if (options.has("delete")) co_return co_await delete_groups(admin, options, std::move(groups));
  if (options.has("delete-offsets")) co_return co_await delete_offsets(admin, options, groups.front());
  co_return co_await reset(admin, options, std::move(groups), file_plan);
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto states,
               group_tool::choose(options.text("state", ""), "state", "states",
                                  {"Assigning", "Dead", "Empty", "NotReady", "Reconciling", "Stable"}));
  const auto command = [&](Admin& admin, const ResetPlan& plan) { return execute(admin, options, states, plan); };
  return group_tool::run_group_command(options, "streams", 1, command);
}

}  // namespace
}  // namespace dohle::app::streams_tool

int dohle::app::run_streams_groups(const Arguments& arguments) {
  return run_tool(streams_tool::parser(), arguments, streams_tool::run);
}
