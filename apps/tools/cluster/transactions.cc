// kafka-transactions: what transactional producers do, and the end of transactions that nobody ends.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include <base/collections.h>
#include <base/log.h>
#include <client/requests.h>
#include <fmt/core.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/describe_transactions_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/list_transactions_request.h>
#include <protocol/messages/write_txn_markers_request.h>

#include "cli/admin_calls.h"
#include "cli/subcommands.h"
#include "cli/table.h"
#include "tools.h"

namespace dohle::app {

namespace {

using ProducerState = protocol::DescribeProducersResponse::ProducerState;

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

struct ActiveProducer {
  TopicPartition partition;
  ProducerState producer;
};
using Producers = std::vector<ActiveProducer>;

// Of their leaders, or of one broker's replicas. Sorted by partition.
Task<Answer<Producers>> producers_of(Admin& admin, std::optional<std::int32_t> broker,
                                     std::vector<TopicPartition> partitions) {
  std::map<std::int32_t, std::size_t> counts;
  std::map<std::pair<std::int32_t, std::size_t>, protocol::DescribeProducersRequest> requests;  // by node and number
  for (const auto& each : partitions) {
    DOHLE_CO_ASSIGN(const auto node, broker ? Answer<std::int32_t>(*broker) : co_await leader_of(admin, each));
    const auto batch = counts[node]++ / kPartitionsAtOnce;
    auto& request = requests[{node, batch}];
    client::topic_entry(request.topics, each.topic).partition_indexes.push_back(each.partition);
  }
  std::multimap<TopicPartition, ActiveProducer> sorted;
  for (const auto& [key, request] : requests) {
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.call_node(key.first, request));
    for (const auto& topic : answer->topics) {
      for (const auto& row : topic.partitions) {
        DOHLE_CO_TRY(outcome_of(row));
        const TopicPartition partition{topic.name.str(), row.partition_index};
        for (const auto& state : row.active_producers) sorted.emplace(partition, ActiveProducer{partition, state});
      }
    }
  }
  co_return map_values(sorted);
}

// The response has exactly one state.
Task<Answer<client::Reply<protocol::DescribeTransactionsResponse>>> describe_transaction(Admin& admin, std::string id) {
  protocol::DescribeTransactionsRequest request{.transactional_ids = {id}};
  auto answer = co_await admin.call_coordinator(
      client::CoordinatorType::kTransaction, id, std::move(request), [](const auto& body) {
        return body.transaction_states.empty() ? std::int16_t{0} : body.transaction_states.front().error_code;
      });
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->body.transaction_states.size() != 1) co_return client::failure(ErrorCode::kUnknownServerError);
  DOHLE_CO_TRY(check_items(answer->body.transaction_states));
  co_return answer;
}

using Listed = std::map<std::int32_t, client::Reply<protocol::ListTransactionsResponse>>;

Task<Answer<Listed>> list_transactions(Admin& admin, protocol::ListTransactionsRequest request,
                                       std::int16_t min_version = 0) {
  DOHLE_CO_ASSIGN(const auto brokers, co_await admin.brokers());
  Listed out;
  for (const std::int32_t broker : brokers) {
    DOHLE_CO_ASSIGN(out[broker], check_reply(co_await admin.call_node(broker, request, {.min_version = min_version})));
  }
  co_return out;
}

// ---- list, describe, describe-producers

Task<Checked<>> list(Admin& admin, std::optional<std::int64_t> duration_ms, std::optional<std::string> pattern) {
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
  DOHLE_CO_TRY(with_context(listed, "Failed to list transactions"));
  auto table = TextTable::tabbed({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"});
  for (const auto& [broker, answer] : *listed) {
    for (const auto& each : answer.body.transaction_states) {
      table.add(each.transactional_id.str(), broker, each.producer_id, each.transaction_state.str());
    }
  }
  fmt::print("{}", table.text());
  co_return Checked<>{};
}

Task<Checked<>> describe(Admin& admin, std::string id) {
  const auto found = co_await describe_transaction(admin, id);
  DOHLE_CO_TRY(with_context(found, fmt::format("Failed to describe transaction state of transactional-id `{}`", id)));
  const auto& state = found->body.transaction_states.front();
  const std::int32_t coordinator = client::Cluster::node_of(found->node);
  std::vector<std::string> partitions;
  for (const auto& topic : state.topics) {
    for (const std::int32_t each : topic.partitions) partitions.push_back(name_of({topic.topic.str(), each}));
  }
  const std::int64_t began_ms = state.transaction_start_time_ms;
  auto table = TextTable::tabbed({"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
                                  "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
                                  "TopicPartitions"});
  table.add(coordinator, id, state.producer_id, state.producer_epoch, state.transaction_state.str(),
            state.transaction_timeout_ms, offset_or_none(began_ms),
            began_ms < 0 ? "None" : std::to_string(now_ms(admin) - began_ms), join(partitions, ","));
  fmt::print("{}", table.text());
  co_return Checked<>{};
}

Task<Checked<>> describe_producers(Admin& admin, std::optional<std::int32_t> broker, TopicPartition partition) {
  const auto found = co_await producers_of(admin, broker, {partition});
  const std::string replica = name_of(partition) + (broker ? fmt::format(" on broker {}", *broker) : " on leader");
  DOHLE_CO_TRY(with_context(found, "Failed to describe producers for partition " + replica));
  auto table = TextTable::tabbed({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
                                  "LastTimestamp", "CurrentTransactionStartOffset"});
  for (const auto& [of, each] : *found) {
    table.add(each.producer_id, each.producer_epoch, each.coordinator_epoch, each.last_sequence, each.last_timestamp,
              offset_or_none(each.current_txn_start_offset));
  }
  fmt::print("{}", table.text());
  co_return Checked<>{};
}

// ---- abort, forceTerminateTransaction

// A marker by hand: the coordinator, if there is one, does not hear of it.
Task<Checked<>> abort(Admin& admin, TopicPartition partition, ProducerState producer) {
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = producer.producer_id;
  marker.producer_epoch = static_cast<std::int16_t>(producer.producer_epoch);
  // -1 is what a transaction has that no coordinator has ever ended; 0 is older than any.
  marker.coordinator_epoch = std::max(producer.coordinator_epoch, 0);
  marker.topics.push_back({.name = partition.topic, .partition_indexes = {partition.partition}});
  const auto timeout_ms = admin.cluster().config().default_api_timeout_ms;
  const auto done = co_await admin.cluster().retry(timeout_ms, [&]() -> Task<Answer<>> {
    DOHLE_CO_ASSIGN(const auto leader, co_await leader_of(admin, partition));
    DOHLE_CO_ASSIGN(const auto answer, co_await admin.cluster().send(leader, request));
    for (const auto& row : answer.body.markers) {
      for (const auto& answered : row.topics) {
        for (const auto& each : answered.partitions) {
          if (each.error_code == 0) co_return Answer<>{};
          admin.cluster().forget_topic(partition.topic);
          co_return client::failure(each.error_code);
        }
      }
    }
    co_return client::failure(ErrorCode::kUnknownServerError, "The response does not mention the partition");
  });
  co_return with_context(
      done, fmt::format("Failed to abort transaction AbortTransactionSpec(topicPartition={}, producerId={}, "
                        "producerEpoch={}, coordinatorEpoch={})",
                        name_of(partition), marker.producer_id, marker.producer_epoch, marker.coordinator_epoch));
}

Task<Checked<>> abort_at(Admin& admin, TopicPartition partition, std::int64_t start_offset) {
  const auto found = co_await producers_of(admin, std::nullopt, {partition});
  DOHLE_CO_TRY(with_context(found, "Failed to validate producer state for partition " + name_of(partition)));
  for (const auto& [of, each] : *found) {
    if (start_offset >= 0 && each.current_txn_start_offset == start_offset) co_return co_await abort(admin, of, each);
  }
  co_return complain(fmt::format("Could not find any open transactions starting at offset {} on partition {}",
                                 start_offset, name_of(partition)));
}

Checked<int> run_abort(const client::Properties& properties, const ParsedOptions& options,
                       const TopicPartition& partition) {
  if (const auto start = options.number("start-offset")) {
    return run_admin(properties, [&](Admin& admin) { return abort_at(admin, partition, *start); });
  }
  if (!options.has("producer-id")) {
    return complain(
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with "
        "--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)");
  }
  for (const std::string_view name : {"producer-epoch", "coordinator-epoch"}) {
    if (!options.has(name)) return complain(fmt::format("Missing required argument --{}", name));
  }
  const ProducerState producer{.producer_id = *options.number("producer-id"),
                               .producer_epoch = *options.int32("producer-epoch"),
                               .coordinator_epoch = *options.int32("coordinator-epoch")};
  return run_admin(properties, [&](Admin& admin) { return abort(admin, partition, producer); });
}

// A new producer for the id shuts the present one out, and its transaction is aborted.
Task<Checked<>> force_terminate(Admin& admin, std::string id) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = Text(id);
  request.transaction_timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  const auto timeout_ms = admin.cluster().config().default_api_timeout_ms;
  const auto done = co_await admin.cluster().retry(timeout_ms, [&]() -> Task<Answer<>> {
    const auto answer = co_await admin.call_coordinator(client::CoordinatorType::kTransaction, id, request,
                                                        [](const auto& body) { return body.error_code; });
    co_return answer ? outcome_of(answer->body) : std::unexpected(answer.error());
  });
  co_return with_context(done, fmt::format("Failed to force terminate transactionalId `{}`", id));
}

// ---- find-hanging

Task<Answer<std::vector<TopicPartition>>> partitions_to_search(Admin& admin, const ParsedOptions& options) {
  const auto only = options.text("topic");
  const auto broker = options.int32("broker-id");
  if (const auto index = options.int32("partition")) co_return std::vector<TopicPartition>{{*only, *index}};
  const auto topics = only ? std::optional(Names{*only}) : std::nullopt;
  DOHLE_CO_ASSIGN(const auto known, co_await admin.describe_topics(topics));
  std::vector<TopicPartition> out;
  for (const auto& topic : known.body.topics) {
    if (topic.error_code != 0) co_return client::failure(topic.error_code);
    for (const auto& partition : topic.partitions) {
      if (broker && std::ranges::count(partition.replica_nodes, *broker) == 0) continue;
      out.push_back({topic.name->str(), partition.partition_index});
    }
  }
  std::ranges::sort(out);
  co_return out;
}

// Whether the coordinator of this producer will still end its transaction in the partition. `ids` by producer id.
Task<Answer<bool>> has_coordinator(Admin& admin, const std::map<std::int64_t, std::string>& ids, ActiveProducer open) {
  const auto id = ids.find(open.producer.producer_id);
  if (id == ids.end()) co_return false;
  const auto state = co_await describe_transaction(admin, id->second);
  if (!state && state.error().code == ErrorCode::kTransactionalIdNotFound) co_return false;
  if (!state) co_return std::unexpected(state.error());
  co_return std::ranges::any_of(state->body.transaction_states.front().topics, [&](const auto& row) {
    return row.topic.get() == open.partition.topic && std::ranges::count(row.partitions, open.partition.partition) > 0;
  });
}

Task<Answer<Producers>> hanging(Admin& admin, Producers candidates) {
  if (candidates.empty()) co_return candidates;
  protocol::ListTransactionsRequest request;
  std::set<std::int64_t> producers;
  for (const ActiveProducer& each : candidates) producers.insert(each.producer.producer_id);
  request.producer_id_filters.assign(producers.begin(), producers.end());
  DOHLE_CO_ASSIGN(const auto listed, co_await list_transactions(admin, std::move(request)));
  std::map<std::int64_t, std::string> ids;
  for (const auto& [broker, answer] : listed) {
    for (const auto& each : answer.body.transaction_states) ids[each.producer_id] = each.transactional_id.str();
  }
  Producers out;
  for (ActiveProducer& each : candidates) {
    DOHLE_CO_ASSIGN(const auto will_end, co_await has_coordinator(admin, ids, each));
    if (!will_end) out.push_back(std::move(each));
  }
  co_return out;
}

Task<Checked<>> find_hanging(Admin& admin, const ParsedOptions& options) {
  const auto partitions = co_await partitions_to_search(admin, options);
  DOHLE_CO_TRY(with_context(partitions, "Failed to list topics"));
  auto open = co_await producers_of(admin, options.int32("broker-id"), *partitions);
  DOHLE_CO_TRY(with_context(open, fmt::format("Failed to describe producers for {} partitions", partitions->size())));
  const std::chrono::minutes timeout(options.number("max-transaction-timeout", 15));
  std::erase_if(*open, [&](const ActiveProducer& each) {
    const std::chrono::milliseconds age(now_ms(admin) - each.producer.last_timestamp);
    return each.producer.current_txn_start_offset < 0 || age <= timeout;
  });
  const auto found = co_await hanging(admin, std::move(*open));
  DOHLE_CO_TRY(with_context(found, "Failed to look up the transactions of producers"));
  auto table = TextTable::tabbed({"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
                                  "StartOffset", "LastTimestamp", "Duration(min)"});
  for (const auto& [partition, producer] : *found) {
    const std::chrono::milliseconds lasts(now_ms(admin) - producer.last_timestamp);
    table.add(partition.topic, partition.partition, producer.producer_id, producer.producer_epoch,
              producer.coordinator_epoch, producer.current_txn_start_offset, producer.last_timestamp,
              std::chrono::duration_cast<std::chrono::minutes>(lasts).count());
  }
  fmt::print("{}", table.text());
  co_return Checked<>{};
}

Checked<int> run_find_hanging(const client::Properties& properties, const ParsedOptions& options) {
  if (!options.has("topic") && !options.has("broker-id")) {
    return complain(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search");
  }
  if (options.has("partition") && !options.has("topic")) {
    return complain("The --partition argument requires --topic to be provided");
  }
  return run_admin(properties, [&](Admin& admin) { return find_hanging(admin, options); });
}

Checked<int> run(std::string_view command, const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto properties, admin_properties(options));
  if (command == "find-hanging") return run_find_hanging(properties, options);
  const TopicPartition partition{options.text("topic", ""), options.int32("partition").value_or(0)};
  if (command == "abort") return run_abort(properties, options, partition);
  return run_admin(properties, [&](Admin& admin) {
    if (command == "describe") return describe(admin, options.text("transactional-id", ""));
    if (command == "describe-producers") return describe_producers(admin, options.int32("broker-id"), partition);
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
