// kafka-streams-application-reset: sets an application of Kafka Streams back to the beginning of its input, and deletes
// the topics that it made for itself.
#include <algorithm>
#include <map>
#include <set>

#include <base/collections.h>
#include <base/duration.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "cli/admin_calls.h"
#include "groups/group_commands.h"
#include "groups/group_members.h"
#include "groups/group_queries.h"
#include "groups/streams_group_view.h"
#include "tools.h"

namespace dohle::app {

namespace {

const std::vector<std::string_view> kScenarios = {"to-offset", "to-datetime", "by-duration", "to-earliest",
                                                  "to-latest", "from-file",   "shift-by"};

OptionParser parser() {
  return {
      "This tool helps to quickly reset an application in order to reprocess its data from scratch. Stop all its "
      "instances first, and call KafkaStreams#cleanUp() in each before it starts again. A reset cannot be undone; "
      "preview it with --dry-run.",
      {{"application-id", Takes::kText, "id", "REQUIRED: application.id of the application."},
       {"bootstrap-server", Takes::kText, "server to connect to", "(default: localhost:9092)"},
       {"input-topics", Takes::kText, "list",
        "Input topics: offsets are reset to the beginning, or as specified.", true},
       {"intermediate-topics", Takes::kText, "list",
        "[deprecated] Intermediate topics: offsets are reset to the end.", true},
       {"internal-topics", Takes::kText, "list", "Delete only these internal topics.", true},
       {"to-offset", Takes::kLong, "offset", "Reset input to this offset."},
       {"to-datetime", Takes::kText, "datetime", "Reset input to a time, as YYYY-MM-DDThh:mm:ss.sss"},
       {"by-duration", Takes::kText, "duration", "Reset input to this long ago, as PnDTnHnMnS"},
       {"to-earliest", Takes::kNothing, "", "Reset input to the earliest offset. The default."},
       {"to-latest", Takes::kNothing, "", "Reset input to the end."},
       {"from-file", Takes::kText, "path to CSV file",
        "Reset input to the offsets in the file: topic,partition,offset."},
       {"shift-by", Takes::kLong, "number-of-offsets", "Shift input by this many offsets, backwards when negative."},
       {"config-file", Takes::kText, "file name", "(DEPRECATED) The same as --command-config."},
       {"command-config", Takes::kText, "file name", "Properties file for the admin client."},
       {"force", Takes::kNothing, "", "Remove members that are still in the group, as after a kill."},
       {"dry-run", Takes::kNothing, "", "Only show what would be done."}}};
}

Names list_of(const ParsedOptions& options, std::string_view name) { return split(join(options.all(name), ","), ','); }

std::string shown(const std::vector<std::string>& names) { return fmt::format("[{}]", join(names, ", ")); }

struct Job {
  const ParsedOptions& options;
  std::string group = options.text("application-id", "");
  Names input = list_of(options, "input-topics");
  Names intermediate = list_of(options, "intermediate-topics");
  Names internal = list_of(options, "internal-topics");
  bool is_dry = options.has("dry-run");
  std::optional<std::int64_t> at_ms;  // --to-datetime, --by-duration
  std::optional<PartitionOffsets> from_file;
  std::set<std::string> topics;  // of the cluster
  Names neighbors;               // groups whose ids extend this one, as app-v2 does app
};

Checked<> check(const ParsedOptions& options) {
  if (!options.has("application-id"))
    return complain_with_usage("Missing required option(s) [application-id]", {"application-id"});
  DOHLE_TRY(at_most_one(options, kScenarios));
  return forbid(options, "config-file", {"command-config"});
}

Checked<Job> job_of(const ParsedOptions& options, std::int64_t now_ms) {
  DOHLE_TRY(group_tool::check_reset_time(options));
  Job job{options};
  if (const auto text = options.text("to-datetime")) {
    job.at_ms = parse_datetime_ms(*text);
    if (!job.at_ms) return complain(fmt::format("ERROR: java.text.ParseException: Unparseable date: \"{}\"", *text));
  }
  if (const auto text = options.text("by-duration")) {
    const auto ago_ms = parse_duration_ms(*text);
    if (!ago_ms) return complain("ERROR: java.time.format.DateTimeParseException: Text cannot be parsed to a Duration");
    job.at_ms = now_ms - *ago_ms;
  }
  if (const auto path = options.text("from-file")) {
    DOHLE_ASSIGN(const auto text, load_text(*path));
    auto plan = parse_reset_csv(text, job.group);
    if (!plan) return complain(fmt::format("ERROR: {}, {}", *path, plan.error()));
    job.from_file = (*plan)[job.group];
  }
  return job;
}

int fail_with(const std::string& why) { return exit_with("ERROR: " + why); }

// Nobody is in the group when this has gone well.
Task<Answer<>> empty_group(Admin& admin, const Job& job) {
  const auto described = co_await find_members(admin, job.group);
  if (!described) co_return std::unexpected(described.error());
  if (described->members.empty()) co_return Answer<>{};
  if (described->type == GroupMembers::Type::kShare) {
    co_return client::failure(ErrorCode::kNonEmptyGroup,
                              fmt::format("'{}' is an active share group, not a Streams application.", job.group));
  }
  if (!job.options.has("force")) {
    co_return client::failure(
        protocol::ErrorCode::kNonEmptyGroup,
        fmt::format(
            "java.lang.IllegalStateException: Consumer group '{}' is still active and has following members: {}. Make "
            "sure to stop all running "
            "application instances before running the reset tool. You can use option '--force' to remove active "
            "members from the group.",
            job.group, shown(to_vector(described->members, &DescribedMember::id))));
  }
  fmt::print("Force deleting all active members in the group: {}\n", job.group);
  if (job.is_dry) co_return Answer<>{};
  co_return co_await remove_members(admin, job.group, *described);
}

// Those of `names` that the cluster has; the others are told.
std::vector<std::string> known_topics(const Job& job, const std::vector<std::string>& names, std::string_view kind,
                                      std::string_view label) {
  std::vector<std::string> known;
  std::vector<std::string> missing;
  for (const std::string& name : names) (job.topics.contains(name) ? known : missing).push_back(name);
  if (!missing.empty()) fmt::print("Following {} topics are not found, skipping them\n", kind);
  for (const std::string& name : missing) fmt::print("{}{}\n", label, name);
  return known;
}

Task<Answer<PartitionOffsets>> offsets_within(Admin& admin, PartitionOffsets wanted) {
  const Partitions partitions = map_keys(wanted);
  DOHLE_CO_ASSIGN(const auto starts, co_await offsets_at(admin, partitions, client::kEarliestTimestamp));
  DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, partitions, client::kLatestTimestamp));
  for (auto& [partition, offset] : wanted) {
    const std::int64_t start = starts.at(partition);
    const std::int64_t end = ends.at(partition);
    if (offset > start && offset < end) continue;
    const bool is_high = offset >= end;
    fmt::print("New offset ({}) is {} offset. Value will be set to {}\n", offset,
               is_high ? "higher than latest" : "lower than earliest", is_high ? end : start);
    offset = is_high ? end : start;
  }
  co_return wanted;
}

Task<Answer<PartitionOffsets>> input_offsets(Admin& admin, const Job& job, Partitions partitions) {
  constexpr std::string_view kEmptyWarning =
      "Partition {} from topic {} is empty, without a committed record. Falling back to latest known offset.\n";
  if (job.at_ms) co_return co_await offsets_at_time(admin, partitions, *job.at_ms, kEmptyWarning);
  PartitionOffsets wanted;
  if (const auto by = job.options.number("shift-by")) {
    DOHLE_CO_ASSIGN(const auto committed, co_await committed_offsets(admin, job.group));
    DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, partitions, client::kLatestTimestamp));
    for (const auto& [partition, end] : ends) wanted[partition] = find_or(committed, partition, {end}).offset + *by;
  } else if (const auto to = job.options.number("to-offset")) {
    for (const auto& partition : partitions) wanted[partition] = *to;
  } else if (job.from_file) {
    for (const auto& partition : partitions) {
      if (!job.from_file->contains(partition)) {
        co_return client::failure(ErrorCode::kInvalidRequest, "the file does not name " + name_of(partition));
      }
      wanted[partition] = job.from_file->at(partition);
    }
  } else {
    const auto where = job.options.has("to-latest") ? client::kLatestTimestamp : client::kEarliestTimestamp;
    co_return co_await offsets_at(admin, partitions, where);
  }
  co_return co_await offsets_within(admin, std::move(wanted));
}

// The exit code.
Task<Answer<int>> reset_offsets(Admin& admin, const Job& job) {
  if (job.input.empty() && job.intermediate.empty()) {
    std::puts("No input or intermediate topics specified. Skipping seek.");
    co_return 0;
  }
  if (!job.input.empty()) fmt::print("Reset-offsets for input topics {}\n", shown(job.input));
  if (!job.intermediate.empty()) fmt::print("Seek-to-end for intermediate topics {}\n", shown(job.intermediate));
  const auto input = known_topics(job, job.input, "input", "Topic: ");
  const auto intermediate = known_topics(job, job.intermediate, "intermediate", "Topic:");
  const int code = input.size() == job.input.size() && intermediate.size() == job.intermediate.size() ? 0 : 1;
  if (input.empty() && intermediate.empty()) co_return code;
  PartitionOffsets all;
  if (!input.empty()) {
    fmt::print("Following input topics offsets will be reset to (for consumer group {})\n", job.group);
    DOHLE_CO_ASSIGN(auto partitions, co_await partitions_of(admin, input));
    DOHLE_CO_ASSIGN(all, co_await input_offsets(admin, job, std::move(partitions)));
    for (const auto& [partition, offset] : all) {
      fmt::print("Topic: {} Partition: {} Offset: {}\n", partition.topic, partition.partition, offset);
    }
  }
  if (!intermediate.empty()) {
    fmt::print("Following intermediate topics offsets will be reset to end (for consumer group {})\n", job.group);
    DOHLE_CO_ASSIGN(auto partitions, co_await partitions_of(admin, intermediate));
    for (const auto& partition : partitions) fmt::print("Topic: {}\n", partition.topic);
    DOHLE_CO_ASSIGN(const auto ends, co_await offsets_at(admin, std::move(partitions), client::kLatestTimestamp));
    all.insert(ends.begin(), ends.end());
  }
  if (!job.is_dry) DOHLE_CO_TRY(co_await commit_offsets(admin, job.group, std::move(all)));
  std::puts("Done.");
  co_return code;
}

struct InternalTopics {
  Names own;
  std::map<std::string, std::string> of_neighbors;  // the application id, by topic
};

InternalTopics infer_internal_topics(const Job& job) {
  InternalTopics out;
  for (const std::string& topic : job.topics) {
    const bool is_named = std::ranges::count(job.input, topic) > 0 || std::ranges::count(job.intermediate, topic) > 0;
    if (is_named || !has_internal_topic_name(topic, job.group)) continue;
    // A store's name lies between the application's id and the suffix.
    const auto owner = std::ranges::find_if(job.neighbors, [&](const std::string& other) {
      return has_internal_topic_name(topic, other) && topic.rfind('-') > other.size();
    });
    if (owner == job.neighbors.end()) {
      out.own.push_back(topic);
    } else {
      out.of_neighbors[topic] = *owner;
    }
  }
  return out;
}

// app-v2-counts-changelog fits a longer id than app. app-counts-changelog and generated names do not.
bool fits_longer_id(std::string_view topic, std::string_view application_id) {
  topic.remove_prefix(application_id.size() + 1);
  return std::ranges::count(topic, '-') > 1 && !topic.starts_with("KSTREAM-") && !topic.starts_with("KTABLE-") &&
         !topic.starts_with("COGROUPKSTREAM-");
}

// Another application's group may have expired, or be hidden by ACLs. So only this group's topology can show that a
// topic whose name fits a longer id is this application's.
Task<Answer<>> check_ownership(Admin& admin, const Job& job) {
  const Names inferred = infer_internal_topics(job).own;
  Names uncertain = inferred;
  std::erase_if(uncertain, [&](const std::string& topic) { return !fits_longer_id(topic, job.group); });
  if (uncertain.empty()) co_return Answer<>{};
  if (const auto view = co_await describe_streams_group(admin, job.group)) {
    for (const std::string& topic : view->internal_topics()) std::erase(uncertain, topic);
  }
  if (uncertain.empty()) co_return Answer<>{};
  co_return client::failure(
      ErrorCode::kInvalidRequest,
      fmt::format("The topics {} may belong to another application, whose id is longer. Nothing was reset. Pass those "
                  "of {} that belong to '{}' to --internal-topics.",
                  shown(uncertain), shown(inferred), job.group));
}

Task<Answer<int>> delete_internal_topics(Admin& admin, const Job& job) {
  const InternalTopics inferred = infer_internal_topics(job);
  const Names& found = inferred.own;
  for (const auto& [topic, owner] : inferred.of_neighbors) {
    fmt::print("Keeping topic {}, which may belong to application '{}'. --internal-topics deletes it.\n", topic, owner);
  }
  for (const std::string& topic : job.internal) {
    if (std::ranges::find(found, topic) != found.end()) continue;
    co_return client::failure(
        protocol::ErrorCode::kInvalidRequest,
        "java.lang.IllegalArgumentException: Invalid topic specified in the --internal-topics option. Ensure that the "
        "topics specified are all internal "
        "topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can be "
        "deleted.");
  }
  const auto& topics = job.internal.empty() ? found : job.internal;
  fmt::print("Deleting {} internal topics {}\n", job.internal.empty() ? "inferred" : "specified", shown(topics));
  if (!job.is_dry && !topics.empty()) {
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(deletion_request(topics)));
    for (const auto& result : answer.body.responses) {
      if (result.error_code == 0) continue;
      fmt::print(stderr, "ERROR: deleting topic {}\n{}\n", result.name ? result.name->str() : "",
                 exception_text(outcome_of(result).error()));
    }
    if (!check_items(answer.body.responses)) co_return 1;
  }
  std::puts("Done.");
  co_return 0;
}

Task<int> reset(Admin& admin, Job job) {
  if (const auto emptied = co_await empty_group(admin, job); !emptied) co_return fail_with(emptied.error().message);
  if (const auto known = co_await admin.refresh_metadata(); !known) co_return fail_with(exception_text(known.error()));
  for (const auto& [name, topic] : admin.cluster().metadata().topics) job.topics.insert(name);
  if (job.internal.empty()) {
    const auto groups = co_await list_groups(admin, {}, {});
    if (!groups) co_return fail_with(exception_text(groups.error()));
    for (const ListRow& row : *groups) {
      if (row.group.starts_with(job.group + "-")) job.neighbors.push_back(row.group);
    }
    if (const auto owned = co_await check_ownership(admin, job); !owned) co_return fail_with(owned.error().message);
  }
  if (job.is_dry) {
    std::puts("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
  }
  if (!job.intermediate.empty()) {
    std::puts("WARN: `--intermediate-topics` is deprecated and will be removed in a future release");
  }
  const auto moved = co_await reset_offsets(admin, job);
  if (!moved) co_return fail_with(exception_text(moved.error()));
  const auto deleted = co_await delete_internal_topics(admin, job);
  if (!deleted) co_return fail_with(deleted.error().message);
  co_return *moved | *deleted;
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto file_option, spelling(options, "command-config", "config-file"));
  DOHLE_ASSIGN(auto properties, admin_properties(options, file_option));
  properties["bootstrap.servers"] = options.text("bootstrap-server", "localhost:9092");
  const auto now_ms = runtime::make_system_clock()->wall_ms();
  DOHLE_ASSIGN(const auto job, job_of(options, now_ms));
  return with_admin(properties, [&](Admin& admin) { return reset(admin, job); });
}

}  // namespace

int run_streams_application_reset(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
