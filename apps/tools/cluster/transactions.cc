// kafka-transactions: what transactional producers do, and the end of transactions that nobody ends.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include <base/log.h>
#include <fmt/core.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/describe_transactions_request.h>
#include <protocol/messages/describe_transactions_response.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/init_producer_id_response.h>
#include <protocol/messages/list_transactions_request.h>
#include <protocol/messages/list_transactions_response.h>
#include <protocol/messages/write_txn_markers_request.h>
#include <protocol/messages/write_txn_markers_response.h>

#include "cli/admin_calls.h"
#include "cli/subcommands.h"
#include "cli/table.h"
#include "tools.h"

namespace dohle::app {

using client::Admin;
using client::Answer;
using client::KafkaError;
using protocol::ErrorCode;
using runtime::Task;

namespace {

using ProducerState = protocol::DescribeProducersResponse::ProducerState;
using Description = protocol::DescribeTransactionsResponse::TransactionState;

constexpr std::size_t kPartitionsAtOnce = 500;

SubcommandParser parser() {
  const Argument topic{"topic", 0, Takes::kText, "The topic's name.", false, true};
  const Argument partition{"partition", 0, Takes::kInt, "The partition's number.", false, true};
  const Argument broker{"broker-id", 0, Takes::kInt, "The broker to query. (default: the partition leader)"};
  return {"kafka-transactions.sh",
          "This tool shows the state of transactional producers, and finds and ends transactions that hang.",
          {"",
           "",
           {{"version", 'v', Takes::kNothing, "Show the version and exit."},
            {"command-config", 0, Takes::kText, "Properties file for the admin client."},
            {"bootstrap-server", 0, Takes::kText,
             "The brokers to connect to, host:port, separated by commas.", false, true}},
           {}},
          {{"list",
            "list transactions",
            {{"duration-filter", 0, Takes::kLong,
              "Only transactions that have run longer than this many milliseconds."},
             {"transactional-id-pattern", 0, Takes::kText, "Only transactional ids that match a regular expression."}},
            {}},
           {"describe",
            "describe the state of an active transactional-id",
            {{"transactional-id", 0, Takes::kText, "The transactional id.", false, true}},
            {}},
           {"describe-producers",
            "describe the states of active producers for a topic partition",
            {broker, topic, partition},
            {}},
           {"abort",
            "abort a hanging transaction (requires administrative privileges)",
            {topic,
             partition,
             {"start-offset", 0, Takes::kLong, "The start offset of the transaction."},
             {"producer-id", 0, Takes::kLong, "For brokers before 3.0, instead of the offset: the producer id."},
             {"producer-epoch", 0, Takes::kInt, "For brokers before 3.0: the producer epoch."},
             {"coordinator-epoch", 0, Takes::kInt, "For brokers before 3.0: the coordinator epoch."}},
            {}},
           {"find-hanging",
            "find hanging transactions",
            {broker,
             {"max-transaction-timeout", 0, Takes::kInt, "The maximum transaction timeout in minutes. (default: 15)"},
             {"topic", 0, Takes::kText, "Search only this topic."},
             {"partition", 0, Takes::kInt, "Search only this partition of the topic."}},
            {}},
           {"forceTerminateTransaction",
            "Force abort an ongoing transaction on transactionalId (requires administrative privileges)",
            {{"transactionalId", 0, Takes::kText, "The transactional id.", false, true}},
            {}}}};
}

int fail_with(std::string_view message, const KafkaError& error) {
  return exit_with(fmt::format("{}: {}", message, error.message));
}

std::string offset_or_none(std::int64_t offset) { return offset < 0 ? "None" : std::to_string(offset); }

std::int64_t now_ms(Admin& admin) { return admin.cluster().shard().clock().wall_ms(); }

// ---- what brokers know

Task<Answer<std::int32_t>> leader_of(Admin& admin, TopicPartition partition) {
  const auto timeout_ms = admin.cluster().config().default_api_timeout_ms;
  DOHLE_CO_TRY(co_await admin.cluster().topic(partition.topic, timeout_ms, false, partition.partition));
  const auto* info = admin.cluster().metadata().partition(partition.topic, partition.partition);
  if (info == nullptr || info->leader == client::kNoNode) co_return client::failure(ErrorCode::kLeaderNotAvailable);
  co_return info->leader;
}

using Producers = std::map<TopicPartition, std::vector<ProducerState>>;

// Of partitions that the node has; nobody else is asked when it says that it has not.
Task<Answer<Producers>> producers_on(Admin& admin, std::int32_t node, std::vector<TopicPartition> partitions) {
  protocol::DescribeProducersRequest request;
  for (const auto& each : partitions) {
    if (request.topics.empty() || request.topics.back().name.get() != each.topic) {
      request.topics.emplace_back().name = Text(each.topic);
    }
    request.topics.back().partition_indexes.push_back(each.partition);
  }
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call_node(node, std::move(request)));
  Producers out;
  for (const auto& topic : answer.body.topics) {
    for (const auto& partition : topic.partitions) {
      DOHLE_CO_TRY(check_item(partition));
      out[{topic.name.str(), partition.partition_index}] = partition.active_producers;
    }
  }
  co_return out;
}

// Of their leaders, or of one broker's replicas.
Task<Answer<Producers>> producers_of(Admin& admin, std::optional<std::int32_t> broker,
                                     std::vector<TopicPartition> partitions) {
  std::map<std::int32_t, std::vector<TopicPartition>> by_node;
  for (auto& each : partitions) {
    DOHLE_CO_ASSIGN(const auto node, broker ? Answer<std::int32_t>(*broker) : co_await leader_of(admin, each));
    by_node[node].push_back(std::move(each));
  }
  Producers all;
  for (const auto& [node, asked] : by_node) {
    for (std::size_t from = 0; from < asked.size(); from += kPartitionsAtOnce) {
      const auto until = std::min(asked.size(), from + kPartitionsAtOnce);
      auto some = co_await producers_on(
          admin, node,
          {asked.begin() + static_cast<std::ptrdiff_t>(from), asked.begin() + static_cast<std::ptrdiff_t>(until)});
      if (!some) co_return some;
      all.merge(*some);
    }
  }
  co_return all;
}

struct Described {
  std::int32_t coordinator = client::kNoNode;
  Description state;
  Slice frame;  // which the state views
};

Task<Answer<Described>> describe_transaction(Admin& admin, std::string id) {
  protocol::DescribeTransactionsRequest request;
  request.transactional_ids.emplace_back(id);
  auto answer = co_await admin.call_coordinator(
      client::CoordinatorType::kTransaction, id, std::move(request), [](const auto& body) {
        return body.transaction_states.empty() ? std::int16_t{0} : body.transaction_states.front().error_code;
      });
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->body.transaction_states.size() != 1) co_return client::failure(ErrorCode::kUnknownServerError);
  auto& state = answer->body.transaction_states.front();
  if (state.error_code != 0) co_return client::failure(state.error_code);
  co_return Described{client::Cluster::node_of(answer->node), std::move(state), std::move(answer->frame)};
}

using Listed = std::map<std::int32_t, client::Reply<protocol::ListTransactionsResponse>>;

Task<Answer<Listed>> list_transactions(Admin& admin, protocol::ListTransactionsRequest request,
                                       std::int16_t min_version = 0) {
  DOHLE_CO_ASSIGN(const auto brokers, co_await admin.brokers());
  Listed out;
  for (const std::int32_t broker : brokers) {
    DOHLE_CO_ASSIGN(auto answer, co_await admin.call_node(broker, request, {.min_version = min_version}));
    if (answer.body.error_code != 0) co_return client::failure(answer.body.error_code);
    out.emplace(broker, std::move(answer));
  }
  co_return out;
}

// ---- list, describe, describe-producers

Task<int> list(Admin& admin, std::optional<std::int64_t> duration_ms, std::optional<std::string> pattern) {
  protocol::ListTransactionsRequest request;
  std::int16_t min_version = 0;
  if (duration_ms && *duration_ms >= 0) {
    request.duration_filter = *duration_ms;
    min_version = 1;
  }
  if (pattern && !pattern->empty()) {
    request.transactional_id_pattern = Text(*pattern);
    min_version = 2;
  }
  const auto listed = co_await list_transactions(admin, std::move(request), min_version);
  if (!listed) co_return fail_with("Failed to list transactions", listed.error());
  auto table = TextTable::tabbed({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"});
  for (const auto& [broker, answer] : *listed) {
    for (const auto& each : answer.body.transaction_states) {
      table.add(each.transactional_id.str(), broker, each.producer_id, each.transaction_state.str());
    }
  }
  fmt::print("{}", table.text());
  co_return 0;
}

Task<int> describe(Admin& admin, std::string id) {
  const auto found = co_await describe_transaction(admin, id);
  if (!found) {
    co_return fail_with(fmt::format("Failed to describe transaction state of transactional-id `{}`", id),
                        found.error());
  }
  const Description& state = found->state;
  std::vector<std::string> partitions;
  for (const auto& topic : state.topics) {
    for (const std::int32_t each : topic.partitions) partitions.push_back(name_of({topic.topic.str(), each}));
  }
  const std::int64_t began_ms = state.transaction_start_time_ms;
  auto table = TextTable::tabbed({"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
                                  "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
                                  "TopicPartitions"});
  table.add(found->coordinator, id, state.producer_id, state.producer_epoch, state.transaction_state.str(),
            state.transaction_timeout_ms, offset_or_none(began_ms),
            began_ms < 0 ? "None" : std::to_string(now_ms(admin) - began_ms), join(partitions, ","));
  fmt::print("{}", table.text());
  co_return 0;
}

Task<int> describe_producers(Admin& admin, std::optional<std::int32_t> broker, TopicPartition partition) {
  const auto found = co_await producers_of(admin, broker, {partition});
  if (!found) {
    const std::string asked = broker ? fmt::format("broker {}", *broker) : "leader";
    co_return fail_with(fmt::format("Failed to describe producers for partition {} on {}", name_of(partition), asked),
                        found.error());
  }
  auto table = TextTable::tabbed({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
                                  "LastTimestamp", "CurrentTransactionStartOffset"});
  for (const auto& [of, producers] : *found) {
    for (const ProducerState& each : producers) {
      table.add(each.producer_id, each.producer_epoch, each.coordinator_epoch, each.last_sequence, each.last_timestamp,
                offset_or_none(each.current_txn_start_offset));
    }
  }
  fmt::print("{}", table.text());
  co_return 0;
}

// ---- abort, forceTerminateTransaction

struct Doomed {
  TopicPartition partition;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t coordinator_epoch = 0;
};

// A marker by hand: the coordinator, if there is one, does not hear of it.
Task<int> abort(Admin& admin, Doomed doomed) {
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = doomed.producer_id;
  marker.producer_epoch = doomed.producer_epoch;
  marker.coordinator_epoch = doomed.coordinator_epoch;
  auto& topic = marker.topics.emplace_back();
  topic.name = Text(doomed.partition.topic);
  topic.partition_indexes = {doomed.partition.partition};
  const auto timeout_ms = admin.cluster().config().default_api_timeout_ms;
  const auto done = co_await admin.cluster().retry(timeout_ms, [&]() -> Task<Answer<>> {
    DOHLE_CO_ASSIGN(const auto leader, co_await leader_of(admin, doomed.partition));
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.cluster().send(leader, request));
    for (const auto& row : answer.body.markers) {
      for (const auto& answered : row.topics) {
        for (const auto& each : answered.partitions) {
          if (each.error_code == 0) co_return Answer<>{};
          admin.cluster().forget_topic(doomed.partition.topic);
          co_return client::failure(each.error_code);
        }
      }
    }
    co_return client::failure(ErrorCode::kUnknownServerError, "The response does not mention the partition");
  });
  if (done) co_return 0;
  co_return fail_with(
      fmt::format("Failed to abort transaction AbortTransactionSpec(topicPartition={}, producerId={}, "
                  "producerEpoch={}, coordinatorEpoch={})",
                  name_of(doomed.partition), doomed.producer_id, doomed.producer_epoch, doomed.coordinator_epoch),
      done.error());
}

Task<int> abort_at(Admin& admin, TopicPartition partition, std::int64_t start_offset) {
  const auto found = co_await producers_of(admin, std::nullopt, {partition});
  if (!found) {
    co_return fail_with(fmt::format("Failed to validate producer state for partition {}", name_of(partition)),
                        found.error());
  }
  for (const auto& [of, producers] : *found) {
    for (const ProducerState& each : producers) {
      if (start_offset < 0 || each.current_txn_start_offset != start_offset) continue;
      co_return co_await abort(admin, {partition, each.producer_id, static_cast<std::int16_t>(each.producer_epoch),
                                       std::max(each.coordinator_epoch, 0)});
    }
  }
  co_return exit_with(fmt::format("Could not find any open transactions starting at offset {} on partition {}",
                                  start_offset, name_of(partition)));
}

Checked<int> run_abort(const client::Properties& properties, const ParsedOptions& options,
                       const TopicPartition& partition) {
  if (const auto start = options.number("start-offset")) {
    return with_admin(properties, [&](Admin& admin) { return abort_at(admin, partition, *start); });
  }
  if (!options.has("producer-id")) {
    return complain(
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with "
        "--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)");
  }
  for (const std::string_view name : {"producer-epoch", "coordinator-epoch"}) {
    if (!options.has(name)) return complain(fmt::format("Missing required argument --{}", name));
  }
  // -1 is what a transaction has that no coordinator has ever ended; 0 is older than any.
  const Doomed doomed{partition, *options.number("producer-id"),
                      static_cast<std::int16_t>(*options.number("producer-epoch")),
                      static_cast<std::int32_t>(std::max<std::int64_t>(*options.number("coordinator-epoch"), 0))};
  return with_admin(properties, [&](Admin& admin) { return abort(admin, doomed); });
}

// A new producer for the id shuts the present one out, and its transaction is aborted.
Task<int> force_terminate(Admin& admin, std::string id) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = Text(id);
  request.transaction_timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  const auto timeout_ms = admin.cluster().config().default_api_timeout_ms;
  const auto done = co_await admin.cluster().retry(timeout_ms, [&]() -> Task<Answer<>> {
    const auto answer = co_await admin.call_coordinator(client::CoordinatorType::kTransaction, id, request,
                                                        [](const auto& body) { return body.error_code; });
    co_return answer ? check_item(answer->body) : std::unexpected(answer.error());
  });
  if (done) co_return 0;
  co_return fail_with(fmt::format("Failed to force terminate transactionalId `{}`", id), done.error());
}

// ---- find-hanging

struct Search {
  std::optional<std::int32_t> broker;
  std::optional<std::string> topic;
  std::optional<std::int32_t> partition;
  std::int64_t longest_ms = 0;
};

struct Open {
  TopicPartition partition;
  ProducerState producer;
};

Task<Answer<std::vector<TopicPartition>>> partitions_to_search(Admin& admin, const Search& search) {
  if (search.partition) co_return std::vector<TopicPartition>{{*search.topic, *search.partition}};
  std::optional<std::vector<std::string>> topics;
  if (search.topic) topics = {*search.topic};
  DOHLE_CO_ASSIGN(const auto known, co_await admin.describe_topics(topics));
  std::vector<TopicPartition> out;
  for (const auto& topic : known.body.topics) {
    if (topic.error_code != 0) co_return client::failure(topic.error_code);
    for (const auto& partition : topic.partitions) {
      const auto& replicas = partition.replica_nodes;
      if (search.broker && std::ranges::find(replicas, *search.broker) == replicas.end()) continue;
      out.push_back({topic.name->str(), partition.partition_index});
    }
  }
  std::ranges::sort(out);
  co_return out;
}

// Whether the coordinator of this producer will still end its transaction in the partition. `ids` by producer id.
Task<Answer<bool>> has_coordinator(Admin& admin, const std::map<std::int64_t, std::string>& ids, const Open& open) {
  const auto id = ids.find(open.producer.producer_id);
  if (id == ids.end()) co_return false;
  const auto state = co_await describe_transaction(admin, id->second);
  if (!state && state.error().code == ErrorCode::kTransactionalIdNotFound) co_return false;
  if (!state) co_return std::unexpected(state.error());
  for (const auto& topic : state->state.topics) {
    if (topic.topic.get() == open.partition.topic &&
        std::ranges::find(topic.partitions, open.partition.partition) != topic.partitions.end()) {
      co_return true;
    }
  }
  co_return false;
}

Task<Answer<std::vector<Open>>> hanging(Admin& admin, std::vector<Open> candidates) {
  protocol::ListTransactionsRequest request;
  std::set<std::int64_t> producers;
  for (const Open& each : candidates) producers.insert(each.producer.producer_id);
  request.producer_id_filters.assign(producers.begin(), producers.end());
  DOHLE_CO_ASSIGN(const auto listed, co_await list_transactions(admin, std::move(request)));
  std::map<std::int64_t, std::string> ids;
  for (const auto& [broker, answer] : listed) {
    for (const auto& each : answer.body.transaction_states) ids[each.producer_id] = each.transactional_id.str();
  }
  std::vector<Open> out;
  for (Open& each : candidates) {
    DOHLE_CO_ASSIGN(const auto will_end, co_await has_coordinator(admin, ids, each));
    if (!will_end) out.push_back(std::move(each));
  }
  co_return out;
}

Task<int> find_hanging(Admin& admin, Search search) {
  const auto partitions = co_await partitions_to_search(admin, search);
  if (!partitions) co_return fail_with("Failed to list topics", partitions.error());
  const auto producers = co_await producers_of(admin, search.broker, *partitions);
  if (!producers) {
    co_return fail_with(fmt::format("Failed to describe producers for {} partitions", partitions->size()),
                        producers.error());
  }
  std::vector<Open> found;
  for (const auto& [partition, states] : *producers) {
    for (const ProducerState& each : states) {
      const bool is_old = now_ms(admin) - each.last_timestamp > search.longest_ms;
      if (each.current_txn_start_offset >= 0 && is_old) found.push_back({partition, each});
    }
  }
  if (!found.empty()) {
    auto left = co_await hanging(admin, std::move(found));
    if (!left) co_return fail_with("Failed to look up the transactions of producers", left.error());
    found = std::move(*left);
  }
  auto table = TextTable::tabbed({"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
                                  "StartOffset", "LastTimestamp", "Duration(min)"});
  for (const auto& [partition, producer] : found) {
    const std::chrono::milliseconds lasts(now_ms(admin) - producer.last_timestamp);
    table.add(partition.topic, partition.partition, producer.producer_id, producer.producer_epoch,
              producer.coordinator_epoch, producer.current_txn_start_offset, producer.last_timestamp,
              std::chrono::duration_cast<std::chrono::minutes>(lasts).count());
  }
  fmt::print("{}", table.text());
  co_return 0;
}

std::optional<std::int32_t> int_of(const ParsedOptions& options, std::string_view name) {
  const auto number = options.number(name);
  return number ? std::optional(static_cast<std::int32_t>(*number)) : std::nullopt;
}

Checked<int> run_find_hanging(const client::Properties& properties, const ParsedOptions& options) {
  if (!options.has("topic") && !options.has("broker-id")) {
    return complain(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search");
  }
  if (options.has("partition") && !options.has("topic")) {
    return complain("The --partition argument requires --topic to be provided");
  }
  const std::chrono::minutes longest(options.number("max-transaction-timeout", 15));
  const Search search{int_of(options, "broker-id"), options.text("topic"), int_of(options, "partition"),
                      std::chrono::milliseconds(longest).count()};
  return with_admin(properties, [&](Admin& admin) { return find_hanging(admin, search); });
}

Checked<int> run(std::string_view command, const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  if (command == "find-hanging") return run_find_hanging(properties, options);
  const TopicPartition partition{options.text("topic", ""), int_of(options, "partition").value_or(0)};
  if (command == "abort") return run_abort(properties, options, partition);
  return with_admin(properties, [&](Admin& admin) {
    if (command == "describe") return describe(admin, options.text("transactional-id", ""));
    if (command == "describe-producers") return describe_producers(admin, int_of(options, "broker-id"), partition);
    if (command == "forceTerminateTransaction") return force_terminate(admin, options.text("transactionalId", ""));
    return list(admin, options.number("duration-filter"), options.text("transactional-id-pattern"));
  });
}

}  // namespace

int run_transactions(const Arguments& arguments) {
  log::configure(log::Level::kError, log::Format::kText);
  if (!arguments.empty() && (arguments.front() == "-v" || arguments.front() == "--version")) {
    fmt::print("{}\n", kKafkaVersion);
    return 0;
  }
  return run_subcommand(parser(), arguments, run);
}

}  // namespace dohle::app
