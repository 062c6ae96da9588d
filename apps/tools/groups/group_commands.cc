#include "groups/group_commands.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <base/duration.h>
#include <base/property_lists.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <protocol/messages/offset_delete_request.h>
#include <runtime/clock.h>

#include "cli/admin_calls.h"
#include "cli/invocation.h"
#include "cli/table.h"
#include "groups/group_json.h"

namespace dohle::app::group_tool {

namespace {

std::vector<std::string_view> scenarios() {
  return {"to-offset", "shift-by", "to-datetime", "by-duration", "to-earliest", "to-latest", "to-current", "from-file"};
}

using Outcomes = client::PerPartition<void>;

void print_deleted_offsets(const Outcomes& outcomes) {
  TextTable table({growing("TOPIC"), {"PARTITION", 10}, {"STATUS", 15}});
  for (const auto& [partition, done] : outcomes) {
    table.add(partition.topic, number_or_dash(partition.partition),
              done ? "Successful" : "Error: " + exception_text(done.error()));
  }
  fmt::print("\n{}", table.text());
}

// The request's top-level error, or else the first partition error.
void say_outcome(const std::string& group, ErrorCode code) {
  switch (code) {
    case ErrorCode::kNone:
      fmt::print("Request succeeded for deleting offsets from group {}.\n", group);
      return;
    case ErrorCode::kInvalidGroupId:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kNonEmptyGroup:
      print_error(protocol::message(code));
      return;
    case ErrorCode::kGroupSubscribedToTopic:
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kUnknownTopicOrPartition:
      print_error("Encountered some partition-level error, see the follow-up details.");
      return;
    default:
      print_error(fmt::format("Encountered some unknown error: {}", protocol::name(code)));
  }
}

Task<int> exit_code_of(Task<Checked<int>> command, std::function<int(const Complaint&)> report) {
  const Checked<int> code = co_await std::move(command);
  co_return code ? *code : report(code.error());
}

}  // namespace

OptionParser parser_for(std::string_view type, const std::vector<Option>& own) {
  std::vector<Option> options = {
      {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."},
      {"timeout", Takes::kLong, "timeout (ms)", "The timeout in ms. (default: 30000)"},
      {"list", Takes::kNothing, "", "List the groups."},
      json_option(),
      {"state", Takes::kOptionalText, "", "With --describe: the state. With --list: states, or groups in them."},
      {"verbose", Takes::kNothing, "", "With --describe: more columns."},
      {"delete", Takes::kNothing, "", "Delete groups that have no members."},
      {"to-offset", Takes::kLong, "offset", "Reset to this offset."},
      {"from-file", Takes::kText, "path to CSV file", "Reset to the offsets in the file."},
      {"to-datetime", Takes::kText, "datetime", "Reset to a time, as YYYY-MM-DDThh:mm:ss.sss"},
      {"to-earliest", Takes::kNothing, "", "Reset to the earliest offset."},
      {"to-latest", Takes::kNothing, "", "Reset to the latest offset."}};
  return {fmt::format("This tool helps to list, describe, delete and manage the offsets of {} groups.", type), options,
          own};
}

Names named_groups(const ParsedOptions& options) {
  Names groups;
  for (const std::string& group : options.all("group")) {
    if (std::ranges::count(groups, group) == 0) groups.push_back(group);
  }
  return groups;
}

Checked<> demand(const ParsedOptions& options, std::string_view action, bool condition, std::string_view rule) {
  if (condition || !options.has(action)) return {};
  return complain_with_usage(fmt::format("Option [{}] {}", action, rule));
}

void DeletionReport::add(const std::string& group, const Checked<>& outcome) {
  if (outcome) return deleted.push_back(group);
  failures += fmt::format("* Group '{}' could not be deleted due to: {}\n", group, outcome.error().message);
}

int DeletionReport::print(std::string_view type) const {
  const std::string names = quoted_list(deleted);
  if (failures.empty()) {
    fmt::print("Deletion of requested {} groups ({}) was successful.\n", type, names);
    return 0;
  }
  fmt::print("\nError: Deletion of some {} groups failed:\n{}", type, failures);
  if (deleted.empty()) return 1;
  fmt::print("\nThese {} groups were deleted successfully: {}{}\n", type, names, type == "streams" ? "." : "");
  return 1;
}

void print_error(std::string_view message) { fmt::print("\nError: {}\n", message); }

Checked<> check_reset_time(const ParsedOptions& options) {
  // Kafka's tools accept a negative duration, which skips the whole backlog.
  if (const auto text = options.text("by-duration"); text && parse_duration_ms(*text).value_or(-1) < 0) {
    return complain(
        fmt::format("--by-duration {} is not a positive ISO 8601 duration, such as PT10M, PT1H or P1D.", *text));
  }
  if (const auto text = options.text("to-datetime"); text && !parse_datetime_ms(*text)) {
    return complain(fmt::format("--to-datetime {} is not a time such as 2027-01-31T09:30:00.000Z.", *text));
  }
  return {};
}

std::string quoted_list(const Names& names) {
  return join(names, ", ", [](const std::string& name) { return "'" + name + "'"; });
}

Checked<std::vector<std::string>> choose(std::string_view text, std::string_view one_list, std::string_view what,
                                         const std::vector<std::string>& valid) {
  std::vector<std::string> out;
  for (const std::string& one : split(text, ',')) {
    const auto found = std::ranges::find(valid, ascii_lower(trimmed_setting(one)), ascii_lower);
    if (found == valid.end()) {
      return complain_with_usage(
          fmt::format("Invalid {} list '{}'. Valid {} are: {}", one_list, text, what, join(valid, ", ")));
    }
    out.push_back(*found);
  }
  return out;
}

Checked<> check_at_most_one_scenario(const ParsedOptions& options) { return at_most_one(options, scenarios()); }

Checked<> require_scenario(const ParsedOptions& options) {
  if (options.count(scenarios()) > 0) return {};
  return complain_with_usage(fmt::format("Option '[reset-offsets]' requires one of the following scenarios: [[{}]]",
                                         fmt::join(scenarios(), "], [")),
                             scenarios());
}

Checked<int> run_group_command(const ParsedOptions& options, std::string_view type, int unknown_group_code,
                               const std::function<Task<Checked<int>>(Admin&, const ResetPlan&)>& execute) {
  DOHLE_TRY(check_json_option(options));
  DOHLE_TRY(forbid(options, "json", {"times", "topology"}));
  if (!invocation().has_kafka_name) DOHLE_TRY(check_reset_time(options));
  const auto fail_with = [&](const Complaint& failure) {
    if (options.has("json")) return exit_with(failure.message);
    print_error(fmt::format("Executing {} group command failed due to {}", type, failure.message));
    const bool is_unknown = failure.cause && failure.cause->code == ErrorCode::kGroupIdNotFound;
    return is_unknown && options.has("describe") ? unknown_group_code : 1;
  };
  const auto report = [&](std::string reason) { return fail_with(Complaint(std::move(reason))); };
  std::expected<ResetPlan, std::string> file_plan;
  if (const auto path = options.text("from-file")) {
    const auto text = load_text(*path);
    if (!text) return report("java.io.IOException: Unable to read file " + *path);
    file_plan = parse_reset_csv(*text, options.all("group").size() == 1 ? options.text("group") : std::nullopt);
    if (!file_plan) return complain(*path + ", " + file_plan.error());
  }
  if (const auto text = options.text("by-duration"); text && !parse_duration_ms(*text)) {
    return report("Text cannot be parsed to a Duration");
  }
  if (const auto text = options.text("to-datetime"); text && !has_datetime_syntax(*text)) {
    if (text->contains('T')) return report(fmt::format("java.text.ParseException: Unparseable date: \"{}\"", *text));
    return report(
        "java.text.ParseException: Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  }
  DOHLE_TRY(check_reset_time(options));
  DOHLE_ASSIGN(auto properties, admin_properties(options));
  properties["default.api.timeout.ms"] = std::to_string(options.number("timeout", 30'000));
  return with_admin(properties, [&](Admin& admin) { return exit_code_of(execute(admin, *file_plan), fail_with); });
}

// The state filter is applied here, because Kafka's brokers do not match "NotReady".
void print_groups(const std::vector<ListRow>& rows, const ParsedOptions& options,
                  const std::vector<std::string>& states) {
  TextTable table({growing("GROUP"), {"STATE"}});
  std::vector<ListRow> shown;
  std::string names;
  for (const ListRow& row : rows) {
    if (!states.empty() && std::ranges::count(states, row.state) == 0) continue;
    table.add(row.group, row.state);
    names += row.group + '\n';
    shown.push_back(row);
  }
  if (options.has("json")) return print_groups_as_json(shown);
  fmt::print("{}", options.has("state") ? table.text() : names);
}

Task<Answer<PartitionOffsets>> new_offsets(Admin& admin, const ParsedOptions& options, std::string group,
                                           Partitions partitions, const ResetPlan& file_plan) {
  if (options.has("from-file")) {
    const auto found = file_plan.find(group);
    if (found == file_plan.end()) {
      print_error("No reset plan for group " + group + " found.");
      co_return PartitionOffsets{};
    }
    for (const auto& [partition, offset] : found->second) partitions.push_back(partition);
    DOHLE_CO_TRY(co_await check_partitions(admin, partitions));
    co_return co_await into_range(admin, found->second);
  }
  DOHLE_CO_TRY(co_await check_partitions(admin, partitions));
  if (options.has("to-earliest")) co_return co_await offsets_at(admin, partitions, client::kEarliestTimestamp);
  if (options.has("to-latest")) co_return co_await offsets_at(admin, partitions, client::kLatestTimestamp);
  if (const auto text = options.text("to-datetime")) {
    co_return co_await offsets_at_time(admin, partitions, *parse_datetime_ms(*text));
  }
  if (const auto text = options.text("by-duration")) {
    const std::int64_t now_ms = admin.cluster().shard().clock().wall_ms();
    co_return co_await offsets_at_time(admin, partitions, now_ms - *parse_duration_ms(*text));
  }
  PartitionOffsets wanted;
  if (const auto offset = options.number("to-offset")) {
    for (const auto& partition : partitions) wanted[partition] = *offset;
    co_return co_await into_range(admin, std::move(wanted));
  }
  DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, group));
  Partitions without;
  const auto shift = options.number("shift-by");
  for (const auto& partition : partitions) {
    const auto found = committed.find(partition);
    if (found != committed.end()) {
      wanted[partition] = found->second.offset + shift.value_or(0);
    } else if (shift) {
      co_return client::failure(ErrorCode::kInvalidRequest, "Cannot shift offset for partition " + name_of(partition) +
                                                                " since there is no current committed offset");
    } else {
      without.push_back(partition);
    }
  }
  if (shift) co_return co_await into_range(admin, std::move(wanted));
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, std::move(without), client::kLatestTimestamp));
  wanted.insert(ends.begin(), ends.end());
  co_return wanted;
}

Task<Answer<PartitionOffsets>> reset_offsets(Admin& admin, const ParsedOptions& options, std::string group,
                                             Partitions partitions, const ResetPlan& file_plan) {
  auto offsets = co_await new_offsets(admin, options, group, std::move(partitions), file_plan);
  if (!offsets || !options.has("execute") || offsets->empty()) co_return offsets;
  DOHLE_CO_TRY(co_await commit_offsets(admin, group, *offsets));
  co_return offsets;
}

Task<int> delete_offsets(Admin& admin, std::string group, std::vector<std::string> topic_arguments) {
  Outcomes outcomes;
  Partitions partitions;
  for (const std::string& topic : topic_arguments) {
    if (const auto some = co_await partitions_of(admin, {topic})) {
      partitions.insert(partitions.end(), some->begin(), some->end());
    } else {
      outcomes[{topic, -1}] = std::unexpected(some.error());
    }
  }
  protocol::OffsetDeleteRequest request{.group_id = group};
  for (const auto& [topic, indexes] : client::by_topic(partitions)) {
    for (const std::int32_t index : indexes) client::topic_entry(request.topics, topic).partitions.push_back({index});
  }
  const auto answer = check_reply(co_await call_group(admin, group, std::move(request)));
  for (const auto& partition : partitions) outcomes[partition] = answer ? Answer<>() : std::unexpected(answer.error());
  ErrorCode code = answer ? ErrorCode::kNone : answer.error().code;
  if (answer) {
    for (const auto& topic : answer->body.topics) {
      for (const auto& partition : topic.partitions) {
        outcomes[{topic.name.str(), partition.partition_index}] = outcome_of(partition);
        if (code == ErrorCode::kNone) code = protocol::error_code_from(partition.error_code);
      }
    }
  }
  say_outcome(group, code);
  print_deleted_offsets(outcomes);
  const bool has_failure = std::ranges::any_of(outcomes, [](const auto& outcome) { return !outcome.second; });
  co_return code != ErrorCode::kNone || has_failure ? 1 : 0;
}

}  // namespace dohle::app::group_tool
