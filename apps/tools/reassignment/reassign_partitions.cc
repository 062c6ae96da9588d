// kafka-reassign-partitions: moves partitions between brokers, and replicas between their directories.
#include <algorithm>
#include <chrono>

#include <base/collections.h>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <metadata/replica_placer.h>
#include <rebalance/cluster_reader.h>

#include "reassignment/reassign_partitions_actions.h"
#include "reassignment/reassign_partitions_text.h"
#include "tools.h"

namespace dohle::app {

using client::Replica;

namespace {

constexpr std::int64_t kStartDirectoriesMs = 10'000;
constexpr std::chrono::milliseconds kAskAgain{100};

OptionParser parser() {
  return {
      "This tool helps to move topic partitions between replicas.",
      {{"bootstrap-server", Takes::kOptionalText, "Server(s) to use for bootstrapping", "The brokers to connect to."},
       {"bootstrap-controller", Takes::kOptionalText, "bootstrap controller to connect to",
        "The controllers to connect to, for --cancel and --list."},
       {"command-config", Takes::kText, "Admin client property file", "Properties file for the admin client."},
       {"verify", Takes::kNothing, "",
        "Report the progress of the reassignment in --reassignment-json-file. Throttles are removed once it is "
        "complete."},
       {"generate", Takes::kNothing, "", "Propose a reassignment, without carrying it out."},
       {"execute", Takes::kNothing, "", "Begin the reassignment of --reassignment-json-file."},
       {"cancel", Takes::kNothing, "", "Cancel the reassignment of --reassignment-json-file."},
       {"list", Takes::kNothing, "", "List the active reassignments."},
       {"reassignment-json-file", Takes::kText, "manual assignment json file path",
        "{\"partitions\": [{\"topic\": \"foo\", \"partition\": 1, \"replicas\": [1,2,3], \"log_dirs\": "
        "[\"dir1\",\"any\",\"any\"]}], \"version\": 1}; log_dirs may be left out."},
       {"topics-to-move-json-file", Takes::kText, "topics to reassign json file path",
        "For --generate: {\"topics\": [{\"topic\": \"foo\"}], \"version\": 1}"},
       {"broker-list", Takes::kText, "brokerlist", "For --generate: the brokers to use, as 0,1,2."},
       {"disable-rack-aware", Takes::kNothing, "", "Disable rack-aware assignment."},
       {"throttle", Takes::kLong, "throttle", "The throttle for moves between brokers, in bytes per second."},
       {"replica-alter-log-dirs-throttle", Takes::kLong, "replicaAlterLogDirsThrottle",
        "The throttle for moves between directories of a broker, in bytes per second."},
       {"timeout", Takes::kLong, "timeout",
        "The time in ms to wait for moves between directories to start. (default: 10000)"},
       {"additional", Takes::kNothing, "",
        "Start even if another reassignment is active; also used to change its throttle."},
       {"preserve-throttles", Takes::kNothing, "", "Leave the throttles as they are."},
       {"disallow-replication-factor-change", Takes::kNothing, "",
        "Reject a plan that changes the replication factor."},
       {"set-replication-factor", Takes::kInt, "replicas",
        "Dohle only: set the replication factor, spreading replicas over brokers and racks without unnecessary moves. "
        "Without --topics it raises all topics that have fewer."},
       {"topics", Takes::kText, "topic,topic",
        "Dohle only, for --set-replication-factor: only these, and exactly that many."},
       {"all-topics", Takes::kNothing, "",
        "Dohle only, for --set-replication-factor: all topics, which is the default."},
       {"drain-broker", Takes::kInt, "broker id",
        "Dohle only: move every replica off this broker, those of internal topics too. The broker may be down."},
       {"dry-run", Takes::kNothing, "",
        "Dohle only, for --set-replication-factor and --drain-broker: print the plan only."},
       {"wait", Takes::kNothing, "",
        "Dohle only, for --set-replication-factor and --drain-broker: show progress until it is done."}}};
}

struct Action {
  std::string_view name;
  std::vector<std::string_view> required;
  std::vector<std::string_view> permitted;
};

const std::vector<Action>& actions() {
  static const std::vector<Action> kActions = {
      {"generate", {"topics-to-move-json-file", "broker-list"}, {"bootstrap-server", "disable-rack-aware"}},
      {"execute",
       {"reassignment-json-file"},
       {"bootstrap-server", "additional", "throttle", "replica-alter-log-dirs-throttle", "timeout",
        "disallow-replication-factor-change"}},
      {"verify", {"reassignment-json-file"}, {"bootstrap-server", "preserve-throttles"}},
      {"cancel",
       {"reassignment-json-file"},
       {"bootstrap-server", "bootstrap-controller", "preserve-throttles", "timeout"}},
      {"list", {}, {"bootstrap-server", "bootstrap-controller"}},
      {"drain-broker", {}, {"bootstrap-server", "disable-rack-aware", "dry-run", "throttle", "wait"}},
      {"set-replication-factor",
       {},
       {"bootstrap-server", "topics", "all-topics", "disable-rack-aware", "dry-run", "throttle", "wait"}}};
  return kActions;
}

// The one action that is asked for.
Checked<const Action*> check(const ParsedOptions& options) {
  const auto is_given = [&](const Action& one) { return options.has(one.name); };
  if (std::ranges::count_if(actions(), is_given) != 1) {
    return complain_with_usage(
        "Command must include exactly one action: --generate, --execute, --verify, --cancel, --list");
  }
  const Action* action = &*std::ranges::find_if(actions(), is_given);
  const std::size_t ways = options.count({"bootstrap-server", "bootstrap-controller"});
  if (ways == 2) return complain_with_usage("Please don't specify both --bootstrap-server and --bootstrap-controller");
  if (ways == 0) return complain_with_usage("Please specify either --bootstrap-server or --bootstrap-controller");
  DOHLE_TRY(require(options, action->required));
  for (const std::string& name : options.names()) {
    if (name == action->name || name == "command-config") continue;
    if (std::ranges::count(action->required, name) > 0 || std::ranges::count(action->permitted, name) > 0) continue;
    return complain_with_usage(fmt::format("Option \"[{}]\" can't be used with action \"[{}]\"", name, action->name));
  }
  return action;
}

// What `parse` makes of the file that an option names.
template <typename T>
Checked<T> parse_option(const ParsedOptions& options, std::string_view name, Checked<T> (*parse)(std::string_view)) {
  const std::string path = options.text(name, "");
  const auto text = load_text(path);
  if (!text) return failed("Unable to read file " + path);
  auto parsed = parse(*text);
  if (!parsed) return failed(parsed.error().message);
  return parsed;
}

// The partitions or replicas that are the keys of `map`.
std::string key_names(const auto& map) {
  return join(map, ",", [](const auto& entry) { return name_of(entry.first); });
}

// ---- --generate

Task<Checked<Directories>> directories_of(Admin& admin, const Assignment& assignment) {
  std::vector<Replica> replicas;
  for (const auto& [partition, brokers] : assignment) {
    for (const std::int32_t broker : brokers) {
      // Those of a broker that is down have no directory to speak of.
      if (admin.cluster().metadata().nodes.contains(broker)) replicas.push_back({broker, partition});
    }
  }
  DOHLE_CO_ASSIGN(const auto found, co_await admin.replica_directories(std::move(replicas)));
  Directories out;
  for (const auto& [replica, directory] : found) {
    if (!directory.current.empty()) out.emplace(replica, directory.current);
  }
  co_return out;
}

Checked<std::vector<std::int32_t>> broker_list(const ParsedOptions& options) {
  std::vector<std::int32_t> out;
  for (const std::string& text : split(options.text("broker-list", ""), ',')) {
    const auto id = parse_number(text);
    if (!id || !std::in_range<std::int32_t>(*id)) return failed(fmt::format("For input string: \"{}\"", text));
    if (std::ranges::find(out, *id) != out.end()) {
      return failed(fmt::format("Broker list contains duplicate entries: [{}]", *id));
    }
    out.push_back(static_cast<std::int32_t>(*id));
  }
  return out;
}

void apply_leader_racks(const placement::Partition* partition, const std::vector<metadata::UsableBroker>& brokers,
                        std::vector<placement::BrokerIds>& placed, runtime::Random& random) {
  if (partition == nullptr || (partition->leader_racks.empty() && !partition->has_unknown_leader_racks)) return;
  if (metadata::place_leaders_in_racks(brokers, partition->leader_racks, placed, random)) return;
  fmt::print(stderr, "The proposal ignores any {} of {}: {}.\n", placement::kLeaderRacksSetting, partition->id.topic,
             partition->has_unknown_leader_racks ? "reading it failed, or needs DescribeConfigs on the topic"
                                                 : "no listed broker is in those racks");
}

Task<Checked<>> generate(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto brokers, broker_list(options));
  DOHLE_CO_ASSIGN(const auto topics, parse_option(options, "topics-to-move-json-file", parse_topics));
  // First, so that a reassignment that ends in between still counts.
  DOHLE_CO_ASSIGN(const auto moving, co_await admin.list_reassignments());
  DOHLE_CO_ASSIGN(const auto current, co_await current_assignment(admin, {topics.begin(), topics.end()}));
  DOHLE_CO_ASSIGN(const auto directories, co_await directories_of(admin, current));
  DOHLE_CO_ASSIGN(const auto racks, co_await live_brokers(admin, !options.has("disable-rack-aware"), brokers));
  std::vector<metadata::UsableBroker> usable;
  for (const auto& [id, rack] : racks) usable.push_back({id, rack, false});
  std::map<std::string, std::vector<std::size_t>> factors;
  for (const auto& [partition, replicas] : current) {
    const auto move = moving.find(partition);
    factors[partition.topic].push_back(
        move == moving.end() ? replicas.size() : move->second.replicas.size() - move->second.removing.size());
  }
  placement::Cluster cluster;
  if (std::ranges::any_of(usable, [](const auto& broker) { return broker.rack.has_value(); })) {
    DOHLE_CO_ASSIGN(cluster, co_await rebalance::read_cluster(admin));
  }
  runtime::Random& random = admin.cluster().shard().random();
  Assignment proposed;
  for (const auto& [topic, sizes] : factors) {
    auto placed = metadata::place_replicas(usable, static_cast<std::int32_t>(sizes.size()),
                                           static_cast<std::int16_t>(sizes.front()), random);
    if (!placed) co_return failed(placed.error().message);
    apply_leader_racks(cluster.partition({topic, 0}), usable, *placed, random);
    for (std::size_t i = 0; i < placed->size(); ++i) proposed[{topic, static_cast<std::int32_t>(i)}] = (*placed)[i];
  }
  fmt::print("Current partition replica assignment\n{}\n\n", plan_json(current, directories));
  fmt::print("Proposed partition reassignment configuration\n{}\n", plan_json(proposed, {}));
  co_return Checked<>{};
}

// ---- --execute

// Begins a move; a broker that cannot move replicas may have them in the right place all the same.
Task<Checked<bool>> start_directory(Admin& admin, const Replica& replica, const std::string& directory,
                                    const client::Answer<>& result) {
  if (result) co_return true;
  if (result.error().code == ErrorCode::kReplicaNotAvailable) co_return false;
  if (result.error().code == ErrorCode::kUnsupportedVersion) {
    DOHLE_CO_ASSIGN(const auto found, co_await admin.replica_directories({replica}));
    const std::string& current = found.at(replica).current;
    if (current.empty() || current == directory) co_return current == directory;
    co_return failed(fmt::format(
        "Failed to alter dir for {}: it is in {}, and broker {} does not move replicas between directories",
        name_of(replica), current, replica.broker));
  }
  co_return failed(fmt::format("Failed to alter dir for {}: {}", name_of(replica), result.error().message));
}

// A replica that is still on its way to the broker is asked for until it is there.
Task<Checked<>> start_directories(Admin& admin, Directories wanted, std::int64_t timeout_ms) {
  const std::int64_t deadline_ms = runtime::deadline_ms(admin.cluster().now().ms(), timeout_ms);
  for (;;) {
    for (const auto answers = co_await admin.alter_replica_directories(wanted); const auto& [replica, result] : answers) {
      DOHLE_CO_ASSIGN(const auto started, co_await start_directory(admin, replica, wanted.at(replica), result));
      if (!started) continue;
      fmt::print("Successfully started moving log directory to {} for replica {} with broker {} \n", wanted.at(replica),
                 name_of(replica.partition), replica.broker);
      wanted.erase(replica);
    }
    if (wanted.empty()) co_return Checked<>{};
    if (admin.cluster().now().ms() >= deadline_ms) break;
    co_await runtime::sleep_for(kAskAgain, &admin.cluster().stop());
  }
  co_return complain(fmt::format("Timed out before log directory move{} could be started for: {}",
                                 plural_suffix(wanted.size()), key_names(wanted)));
}

// The current replicas of the partitions in `plan`, which must be there, as must its brokers.
Task<Checked<Assignment>> replaced_by(Admin& admin, const PlanFile& file, const Assignment& plan) {
  DOHLE_CO_ASSIGN(const auto there, co_await admin.brokers());
  for (const std::int32_t broker : file.brokers) {
    if (std::ranges::find(there, broker) == there.end()) co_return failed(fmt::format("Unknown broker id {}", broker));
  }
  DOHLE_CO_ASSIGN(auto current, co_await current_assignment(admin, file.topics));
  std::vector<std::string> missing;
  for (const auto& [partition, replicas] : plan) {
    if (!current.contains(partition)) missing.push_back(name_of(partition));
  }
  if (!missing.empty()) {
    co_return client::failure(ErrorCode::kUnknownTopicOrPartition, "Unable to find partition: " + join(missing, ", "));
  }
  std::erase_if(current, [&plan](const auto& entry) { return !plan.contains(entry.first); });
  co_return current;
}

Task<Checked<>> throttle(Admin& admin, const ParsedOptions& options, const Moves& moves, const Directories& wanted) {
  const std::int64_t rate = options.number("throttle", -1);
  const std::int64_t directories_rate = options.number("replica-alter-log-dirs-throttle", -1);
  if (rate < 0 && directories_rate < 0) co_return Checked<>{};
  fmt::print(
      "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is "
      "removed.\n");
  if (rate >= 0) {
    DOHLE_CO_TRY(co_await throttle_moves(admin, moves, rate));
  }
  if (directories_rate < 0) co_return Checked<>{};
  std::set<std::int32_t> brokers;
  for (const auto& [replica, directory] : wanted) brokers.insert(replica.broker);
  co_return co_await throttle_directories(admin, brokers, directories_rate);
}

Task<Checked<>> execute(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto file, parse_option(options, "reassignment-json-file", parse_plan));
  const auto plan = carry_out(file);
  if (!plan) co_return failed(plan.error().message);
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments());
  if (!ongoing.empty() && !options.has("additional")) {
    co_return complain(
        "Cannot execute because there is an existing partition assignment.  Use --additional to override this and "
        "create a new partition assignment in addition to the existing one. The --additional flag can also be used to "
        "change the throttle by resubmitting the current reassignment.");
  }
  DOHLE_CO_ASSIGN(const auto current, co_await replaced_by(admin, file, *plan));
  DOHLE_CO_ASSIGN(const auto directories, co_await directories_of(admin, current));
  print_rollback(current, directories);
  const Moves moves = moves_of(ongoing, *plan, current);
  DOHLE_CO_TRY(co_await throttle(admin, options, moves, file.directories));
  const bool may_change = !options.has("disallow-replication-factor-change");
  DOHLE_CO_TRY(co_await start_reassignment(admin, *plan, may_change));
  fmt::print("Successfully started partition reassignment{} for {}\n", plural_suffix(plan->size()), key_names(*plan));
  if (file.directories.empty()) co_return Checked<>{};
  co_return co_await start_directories(admin, file.directories, options.number("timeout", kStartDirectoriesMs));
}

// ---- --verify, --cancel, --list

Task<Checked<>> verify(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto file, parse_option(options, "reassignment-json-file", parse_plan));
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments());
  DOHLE_CO_TRY(co_await admin.refresh_metadata(to_vector(file.topics)));
  std::map<TopicPartition, Arrival> arrivals;
  for (const auto& [partition, target] : file.partitions) {
    const auto* there = admin.cluster().metadata().partition(partition.topic, partition.partition);
    arrivals[partition] = {there == nullptr ? std::vector<std::int32_t>{} : there->replicas, target,
                           ongoing.contains(partition)};
  }
  fmt::print("{}\n", arrivals_text(arrivals));
  DOHLE_CO_ASSIGN(const auto found, co_await admin.replica_directories(map_keys(file.directories)));
  fmt::print("{}\n", directories_text(file.directories, found));
  const bool settled = std::ranges::all_of(found, [](const auto& entry) { return has_settled(entry.second); });
  if (!ongoing.empty() || !settled || options.has("preserve-throttles")) co_return Checked<>{};
  co_return co_await clear_throttles(admin, file.brokers, file.topics);
}

Task<Checked<>> cancel_moves(Admin& admin, const std::vector<TopicPartition>& partitions) {
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments(partitions));
  if (ongoing.empty()) {
    fmt::print("None of the specified partition reassignments are active.\n");
    co_return Checked<>{};
  }
  std::map<TopicPartition, std::optional<std::vector<std::int32_t>>> nothing;
  for (const auto& [partition, reassignment] : ongoing) nothing.try_emplace(partition);
  DOHLE_CO_ASSIGN(const auto results, co_await admin.alter_reassignments(std::move(nothing)));
  const auto errors = error_lines(results);
  if (!errors.empty()) {
    co_return complain(fmt::format("Error cancelling partition reassignment{} for:\n{}", plural_suffix(errors.size()),
                                   join(errors, "\n")));
  }
  fmt::print("Successfully cancelled partition reassignment{} for: {}\n", plural_suffix(ongoing.size()),
             key_names(ongoing));
  co_return Checked<>{};
}

Task<Checked<>> cancel(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto file, parse_option(options, "reassignment-json-file", parse_plan));
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, replicas] : file.partitions) partitions.push_back(partition);
  DOHLE_CO_TRY(co_await cancel_moves(admin, partitions));
  DOHLE_CO_ASSIGN(const auto found, co_await admin.replica_directories(map_keys(file.directories)));
  Directories back;
  for (const auto& [replica, directory] : found) {
    if (!directory.future.empty()) back.emplace(replica, directory.current);
  }
  if (back.empty()) {
    fmt::print("None of the specified partition moves are active.");  // Kafka's line goes on behind it
  } else {
    const std::int64_t timeout_ms = options.number("timeout", kStartDirectoriesMs);
    DOHLE_CO_TRY(co_await start_directories(admin, std::move(back), timeout_ms));
  }
  if (options.has("preserve-throttles")) co_return Checked<>{};
  co_return co_await clear_throttles(admin, file.brokers, file.topics);
}

Task<Checked<>> list(Admin& admin) {
  DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments());
  fmt::print("{}\n", reassignments_text(ongoing));
  co_return Checked<>{};
}

Task<Checked<>> act(Admin& admin, const Action& action, const ParsedOptions& options) {
  if (action.name == "generate") return generate(admin, options);
  if (action.name == "execute") return execute(admin, options);
  if (action.name == "verify") return verify(admin, options);
  if (action.name == "cancel") return cancel(admin, options);
  if (action.name == "list") return list(admin);
  if (action.name == "drain-broker") return drain_broker(admin, options);
  return set_replication_factor(admin, options);
}

// What is wrong is told on standard output, as by Kafka's tool.
int report_failure(const Complaint& failure) {
  fmt::print("{}{}\n", failure.cause ? "Error: " : "", failure.message);
  return 1;
}

}  // namespace

int run_reassign_partitions(const Arguments& arguments) {
  return run_tool(parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_ASSIGN(const auto action, check(options));
    DOHLE_ASSIGN(auto properties, admin_properties(options));
    properties.try_emplace("client.id", "reassign-partitions-tool");
    return run_admin(properties, [&](Admin& admin) { return act(admin, *action, options); }, report_failure);
  });
}

}  // namespace dohle::app
