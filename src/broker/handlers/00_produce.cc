// Produce (0): appends one batch to each named partition; answers when acks says so. See produce/append_call.h for what
// happens on a partition's shard.
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include <base/topic_name.h>
#include <metadata/error_responses.h>
#include <protocol/error_map.h>
#include <protocol/messages/produce_request.h>
#include <protocol/mirror_produce.h>
#include <records/batch.h>
#include <records/validator.h>
#include <runtime/turn.h>

#include "handlers/broker_address.h"
#include "handlers/client_counting.h"
#include "handlers/first_places.h"
#include "handlers/handlers.h"
#include "handlers/throttling.h"
#include "produce/append_call.h"
#include "produce/transactional_appends.h"
#include "shard/partition_calls.h"

namespace dohle::broker {
namespace {

using metadata::ApiError;
using protocol::ErrorCode;
using protocol::ProduceRequest;
using protocol::ProduceResponse;

constexpr std::int16_t kFirstVersionWithZstd = 7;
constexpr std::int16_t kFirstVersionWithCurrentLeader = 10;
constexpr std::int16_t kFirstVersionWithTopicIds = 13;
constexpr std::string_view kAdminClientId = "__admin_client";  // may write to internal topics

// A partition of the request, and where its answer goes.
struct Row {
  std::size_t topic = 0;
  std::size_t partition = 0;
  const ProduceRequest::TopicProduceData* asked = nullptr;
  const ProduceRequest::PartitionProduceData* data = nullptr;
};

using Rows = absl::InlinedVector<Row, 1>;  // as most requests have

struct Prepared {
  ProduceResponse response;
  Rows rows;
};

// Null unless a mirror sends these records.
std::unique_ptr<const MirrorAppend> mirror_append_of(const ProduceRequest& request, const Row& row) {
  const auto& tags = row.asked->unknown_tags;
  const auto source = std::ranges::find(tags, protocol::kMirrorSourceTag, &protocol::UnknownTag::tag);
  if (request.acks != protocol::kMirrorAcks || source == tags.end()) return nullptr;
  const bool moves_log_start =
      std::ranges::count(row.data->unknown_tags, protocol::kMovesLogStartTag, &protocol::UnknownTag::tag) > 0;
  return std::make_unique<const MirrorAppend>(MirrorAppend{std::string(as_text(source->data.get())), moves_log_start});
}

// Kafka looks at the first batch of every partition before anything else, and fails as a whole where it cannot read it,
// or when it belongs to a transaction and the request names no transactional id that the client may write to.
ApiError refuse_request(const ProduceRequest& request, const Access& access) {
  const auto may_transact = [&] {
    return request.transactional_id &&
           access.allows(AclOperation::kWrite, AclResource::kTransactionalId, *request.transactional_id);
  };
  // A mirror's batches lose their transactional flag. Other partitions of such a request fail for their acks.
  if (request.acks == protocol::kMirrorAcks && !request.transactional_id) return {};
  bool is_transactional = false;
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      if (!partition.records) continue;
      const Bytes bytes = partition.records->bytes();
      const auto prefix = records::peek(bytes);
      if (!prefix) return {ErrorCode::kCorruptMessage, prefix.error().message};
      if (!*prefix || (*prefix)->size_bytes > bytes.size() || (*prefix)->magic != records::kMagicV2) continue;
      // Too short for its producer id.
      if ((*prefix)->size_bytes < records::layout::kProducerEpoch)
        return ApiError::without_message(ErrorCode::kUnknownServerError);
      const auto batch = records::BatchView::parse(bytes);
      if (!batch || !batch->is_transactional() || std::exchange(is_transactional, true)) continue;
      if (!may_transact()) return ApiError::without_message(ErrorCode::kTransactionalIdAuthorizationFailed);
    }
  }
  return {};
}

void answer_all(ProduceResponse& out, const ApiError& refusal) {
  for (auto& topic : out.responses) {
    for (auto& partition : topic.partition_responses) metadata::set_error(partition, refusal);
  }
}

// Rows of the request by topic and partition: what is there twice counts once, with the later records.
Prepared prepare(const ProduceRequest& request) {
  Prepared out;
  FirstPlaces<std::pair<std::string_view, Uuid>> topics;
  FirstPlaces<std::pair<std::size_t, std::int32_t>> partitions;
  for (const auto& topic : request.topic_data) {
    if (topic.partition_data.empty()) continue;
    const auto [at, fresh] = topics.add({topic.name.get(), topic.topic_id}, out.response.responses.size());
    if (fresh) {
      auto& result = out.response.responses.emplace_back();
      result.name = topic.name;
      result.topic_id = topic.topic_id;
    }
    auto& rows = out.response.responses[at].partition_responses;
    for (const auto& partition : topic.partition_data) {
      const auto [row_at, first] = partitions.add({at, partition.index}, out.rows.size());
      if (!first) {
        out.rows[row_at].data = &partition;
        continue;
      }
      out.rows.push_back({.topic = at, .partition = rows.size(), .asked = &topic, .data = &partition});
      auto& row = rows.emplace_back();
      row.index = partition.index;
      row.base_offset = -1;
    }
  }
  return out;
}

// The topic, or why there is none. Whether it has the partition is for that one's shard to say.
std::expected<const metadata::TopicImage*, ErrorCode> resolve(const RequestContext& ctx, const Access& access,
                                                              const ProduceRequest::TopicProduceData& topic) {
  const metadata::MetadataImage& image = *ctx.here.image();
  const bool by_id = ctx.version() >= kFirstVersionWithTopicIds;
  const auto* known = by_id ? image.topics().find(TopicId{topic.topic_id}) : image.topics().find(topic.name.get());
  if (known == nullptr && by_id) return std::unexpected(ErrorCode::kUnknownTopicId);
  if (!access.allows_topic(AclOperation::kWrite, known == nullptr ? topic.name.get() : std::string_view(known->name))) {
    return std::unexpected(ErrorCode::kTopicAuthorizationFailed);
  }
  if (known == nullptr) return std::unexpected(ErrorCode::kUnknownTopicOrPartition);
  return known;
}

void fill(ProduceResponse::PartitionProduceResponse& row, AppendOutcome outcome) {
  row.error_code = number(outcome.error);
  row.base_offset = outcome.base_offset.value();
  row.log_append_time_ms = outcome.log_append_time_ms;
  row.log_start_offset = outcome.log_start.value();
  if (outcome.error_message) row.error_message = Text(std::move(*outcome.error_message));
  for (auto& error : outcome.record_errors) {
    auto& bad = row.record_errors.emplace_back();
    bad.batch_index = error.batch_index;
    bad.batch_index_error_message = Text(std::move(error.message));
  }
}

void add_current_leader(RequestContext& ctx, const Row& row, ProduceResponse& out) {
  if (ctx.version() < kFirstVersionWithCurrentLeader) return;
  const auto& topics = ctx.here.image()->topics();
  const bool by_id = ctx.version() >= kFirstVersionWithTopicIds;
  const auto* topic = by_id ? topics.find(TopicId{row.asked->topic_id}) : topics.find(row.asked->name.get());
  const auto* partition = topic == nullptr ? nullptr : topic->find(row.data->index);
  if (partition == nullptr) return;
  auto& current = out.responses[row.topic].partition_responses[row.partition].current_leader;
  current.leader_id = partition->leader;
  current.leader_epoch = partition->leader_epoch;
  add_leader_endpoint(ctx, partition->leader, out.node_endpoints);
}

// acks=0: no answer; an error can only be told by closing the connection.
void finish_unacknowledged(RequestContext& ctx, const ProduceResponse& out) {
  for (const auto& topic : out.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code == 0) continue;
      ctx.request.close_connection(fmt::format("a produce request with acks=0 failed on {}-{} with {}",
                                               topic.name.get(), partition.index,
                                               protocol::name(protocol::error_code_from(partition.error_code))));
      return;
    }
  }
  ctx.request.no_response(ctx.throttle);
}

void count_errors(RequestContext& ctx, const ProduceResponse& out) {
  for (const auto& topic : out.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code != 0) count_error(ctx, partition.error_code);
    }
  }
}

// Only a mirror sends more than one batch for a partition.
void add_accepted_batches(ClientEvent& event, Bytes rest) {
  namespace layout = records::layout;
  event.bytes += std::ssize(rest);
  while (rest.size() >= records::kBatchHeaderBytes && rest[layout::kMagic] == records::kMagicV2) {
    ++event.batches;
    event.records += load_be<std::uint32_t>(&rest[layout::kRecordCount]);
    event.compression = static_cast<std::int16_t>(rest[layout::kAttributes + 1] & records::attributes::kCompressionMask);
    rest = rest.subspan(std::min(rest.size(), layout::kLeaderEpoch + load_be<std::uint32_t>(&rest[layout::kLength])));
  }
}

// Records each topic in the client table.
[[gnu::noinline]] void count_writes(RequestContext& ctx, const ProduceRequest& request, const Prepared& prepared) {
  const Row* const end = prepared.rows.end();
  for (const Row* row = prepared.rows.begin(); row != end;) {
    const auto* topic = row->asked;
    ClientEvent event{.api_key = ProduceRequest::kApiKey,
                      .acks = request.acks,
                      .name = counted_topic_name(ctx, topic->name, topic->topic_id)};
    for (; row != end && row->asked == topic; ++row) {
      const std::int16_t error = prepared.response.responses[row->topic].partition_responses[row->partition].error_code;
      if (error != 0) [[unlikely]] {
        event.error = error;
      } else if (row->data->records) {
        add_accepted_batches(event, row->data->records->bytes());
      }
    }
    if (event.name.empty()) continue;
    // Unlike count_client_event(), this does not read the clock.
    ctx.clients.record(ctx.request.connection(), ctx.client_id(), event, ctx.request.received_at().ms());
  }
}

// Why a partition's records cannot be appended, as far as one can tell without the partition; in Kafka's order.
ErrorCode check_row(const RequestContext& ctx, const ProduceRequest& request, const Row& row, std::string_view topic) {
  const auto batch = records::single_batch(row.data->records ? row.data->records->bytes() : Bytes(),
                                           ctx.version() >= kFirstVersionWithZstd);
  if (!batch) return protocol::error_code_of(batch.error(), protocol::ErrorFamily::kPartition);
  if (request.acks < -1 || request.acks > 1) return ErrorCode::kInvalidRequiredAcks;
  if (is_internal_topic(topic) && ctx.client_id() != kAdminClientId) return ErrorCode::kInvalidTopicException;
  return ErrorCode::kNone;
}

ErrorCode check_mirror_row(const ProduceRequest& request, const Access& access, const Row& row,
                           std::string_view topic) {
  if (!access.allows_topic(AclOperation::kClusterAction, topic)) return ErrorCode::kTopicAuthorizationFailed;
  if (request.transactional_id || !row.data->records) return ErrorCode::kInvalidRequest;
  return is_internal_topic(topic) ? ErrorCode::kInvalidTopicException : ErrorCode::kNone;
}

struct Appends {
  absl::InlinedVector<AppendItem, 1> items;
  Rows rows;            // of each item
  bool failed = false;  // all of the request, at a codec that Kafka does not know
};

Appends collect_appends(RequestContext& ctx, const ProduceRequest& request, const Access& access, Prepared& prepared) {
  Appends out;
  const ProduceRequest::TopicProduceData* resolved = nullptr;  // the rows of a topic are adjacent, as a rule
  std::expected<const metadata::TopicImage*, ErrorCode> topic;
  for (const Row& row : prepared.rows) {
    auto& answer = prepared.response.responses[row.topic].partition_responses[row.partition];
    if (std::exchange(resolved, row.asked) != row.asked) topic = resolve(ctx, access, *row.asked);
    auto mirror = mirror_append_of(request, row);
    ErrorCode error = topic ? ErrorCode::kNone : topic.error();
    if (topic) {
      const std::string_view name = (*topic)->name;
      error = mirror ? check_mirror_row(request, access, row, name) : check_row(ctx, request, row, name);
    }
    if (error != ErrorCode::kNone) {
      // What is wrong with the records matters where there is a partition for them.
      if (topic && (*topic)->find(row.data->index) == nullptr) error = ErrorCode::kUnknownTopicOrPartition;
      answer.error_code = number(error);
      out.failed = out.failed || error == ErrorCode::kUnknownServerError;
      continue;
    }
    out.items.push_back({.id = {(*topic)->id, row.data->index},
                         .records = ctx.request.frame().sub(row.data->records->bytes()).share(),
                         .acks = request.acks,
                         .timeout_ms = request.timeout_ms,
                         .connection = &ctx.request.connection(),
                         .mirror = std::move(mirror)});
    out.rows.push_back(row);
  }
  return out;
}

// A large request does not vote: it costs more than a crossing, and its decryption is better spread over the shards.
void vote_for_shards(RequestContext& ctx, std::span<const AppendItem> items) {
  constexpr std::size_t kLargeRequestBytes = std::size_t{8} << 10U;
  if (ctx.broker.shard_count() == 1 || ctx.request.frame().size() >= kLargeRequestBytes) return;
  for (const AppendItem& item : items) ctx.request.connection().affinity.vote(ctx.broker.shard_of(item.id));
}

// The coordinator of the transaction is asked first; what it does not confirm is not appended.
runtime::Task<void> confirm(RequestContext& ctx, const ProduceRequest& request, Appends& appends,
                            ProduceResponse& response, AllShards<ShardTransactions> all_transactions) {
  auto refusals = co_await confirm_transaction(ctx.here, all_transactions.at(ctx.here.index()),
                                               request.transactional_id->get(), ctx.version(), appends.items);
  Appends confirmed;
  for (std::size_t i = 0; i < refusals.size(); ++i) {
    const Row& row = appends.rows[i];
    if (refusals[i].error == ErrorCode::kNone) {
      confirmed.items.push_back(std::move(appends.items[i]));
      confirmed.rows.push_back(row);
    } else {
      fill(response.responses[row.topic].partition_responses[row.partition], std::move(refusals[i]));
    }
  }
  appends = std::move(confirmed);
}

}  // namespace

Answer<ProduceResponse> handle_produce(RequestContext& ctx, const ProduceRequest& request, const Access& access,
                                       AllShards<ShardTransactions> all_transactions,
                                       AllShards<SlowAppends> slow_appends, AllShards<SchemaValidation> validations) {
  Prepared prepared = prepare(request);
  ProduceResponse& out = prepared.response;
  const ApiError refusal = refuse_request(request, access);
  Appends appends;
  if (refusal.code == ErrorCode::kNone) appends = collect_appends(ctx, request, access, prepared);
  if (refusal.code != ErrorCode::kNone || appends.failed) {
    answer_all(out, appends.failed ? ApiError::without_message(ErrorCode::kUnknownServerError) : refusal);
    appends.items.clear();
    appends.rows.clear();
  }
  if (request.transactional_id) co_await confirm(ctx, request, appends, out, all_transactions);

  vote_for_shards(ctx, appends.items);
  const std::span<AppendItem> items(appends.items);
  PendingCalls<AppendOutcome> pending(items.size());
  for (std::size_t next = 0; next < items.size();) {
    if (next > 0) co_await runtime::maybe_yield();
    next = start_some_calls(pending, next, ctx.here, items, &append_on_partition, slow_appends, validations);
  }
  ctx.request.enqueued();  // appends are in order at their shards: the next request may start
  auto outcomes = co_await pending;
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const Row& row = appends.rows[i];
    if (const ErrorCode error = outcomes[i].error; error != ErrorCode::kNone) [[unlikely]] {
      if (error == ErrorCode::kNotLeaderOrFollower) add_current_leader(ctx, row, out);
      ctx.here.metrics().partition_failed(appends.items[i].id.topic, error, &TopicTraffic::failed_appends);
    }
    fill(out.responses[row.topic].partition_responses[row.partition], std::move(outcomes[i]));
  }
  count_errors(ctx, out);
  count_writes(ctx, request, prepared);
  if (ctx.client_quotas.has(metadata::QuotaKind::kProduce)) {
    co_await charge_bytes(ctx, metadata::QuotaKind::kProduce, ctx.request.frame().size());
  }
  if (request.acks != 0) co_return std::move(out);
  finish_unacknowledged(ctx, out);
  co_return std::nullopt;
}

}  // namespace dohle::broker
