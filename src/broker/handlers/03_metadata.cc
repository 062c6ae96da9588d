// Metadata (3): brokers, and topics with their partitions' leaders. Creates absent topics where both sides allow it.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <base/topic_name.h>
#include <metadata/broker_watch.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/metadata_request.h>
#include <runtime/turn.h>

#include "handlers/broker_address.h"
#include "handlers/controller_forwarding.h"
#include "handlers/handlers.h"
#include "handlers/topic_description.h"
#include "shard/auto_topic_creator.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;
using ResponseTopic = MetadataResponse::MetadataResponseTopic;

constexpr std::int16_t kFirstVersionWithListenerError = 6;

ResponseTopic describe(const RequestContext& ctx, const metadata::TopicImage& topic) {
  ResponseTopic out;
  out.name = Text(topic.name);
  out.topic_id = topic.id.uuid;
  out.is_internal = is_internal_topic(topic.name);
  for (const auto& [index, registration] : topic.partitions) {
    auto& row = add_partition_row(ctx, index, *registration, out.partitions);
    if (ctx.version() == 0) {
      const auto unreachable = [&](std::int32_t id) { return ctx.endpoint_of(id) == nullptr; };
      const auto hidden = std::erase_if(row.replica_nodes, unreachable) + std::erase_if(row.isr_nodes, unreachable);
      if (hidden > 0) row.error_code = number(ErrorCode::kReplicaNotAvailable);
    }
    if (row.leader_id != -1) continue;
    const bool lacks_listener = ctx.version() >= kFirstVersionWithListenerError &&
                                ctx.here.image()->cluster().broker(registration->leader) != nullptr;
    row.error_code = number(lacks_listener ? ErrorCode::kListenerNotFound : ErrorCode::kLeaderNotAvailable);
  }
  return out;
}

ResponseTopic refuse(ErrorCode error, std::optional<std::string_view> name, Uuid topic_id = {}) {
  ResponseTopic out;
  out.error_code = number(error);
  out.name = name ? std::optional<Text>(Text(*name)) : std::nullopt;
  out.topic_id = topic_id;
  out.is_internal = name && is_internal_topic(*name);
  return out;
}

// The controller answers to a change when all that it decided before is committed and known to every shard: also to one
// of nothing.
runtime::Task<void> wait_for_controller(RequestContext& ctx) {
  protocol::CreateTopicsRequest nothing;
  nothing.timeout_ms = ctx.broker.settings().request_timeout_ms;
  static_cast<void>(co_await ctx.broker.controller().send(
      nothing, on_behalf_of_client(ctx, protocol::CreateTopicsRequest::kMaxVersion)));
  co_await settled_everywhere(ctx.here, kSettleLimit);
}

void add_brokers(RequestContext& ctx, const metadata::MetadataImage& image, MetadataResponse& out) {
  for (const auto& [id, broker] : image.cluster().brokers) {
    if (ctx.endpoint_of(id) == nullptr) continue;
    out.brokers.emplace_back().node_id = id;
    set_broker_address(ctx, id, out.brokers.back());
  }
  out.controller_id =
      out.brokers.empty() ? -1 : out.brokers[ctx.here.shard().random().below(out.brokers.size())].node_id;
}

// What was asked for by name and by id, each once.
struct Wanted {
  std::set<std::string, std::less<>> names;
  std::vector<Uuid> unknown_ids;
  bool by_id = false;
};

Wanted collect(const metadata::MetadataImage& image, const MetadataRequest& request) {
  Wanted wanted;
  std::set<Uuid> ids;
  for (const auto& topic : *request.topics) {
    if (!topic.topic_id.is_zero()) ids.insert(topic.topic_id);
  }
  if (ids.empty()) {
    for (const auto& topic : *request.topics) {
      if (topic.name) wanted.names.emplace(topic.name->get());
    }
    return wanted;
  }
  wanted.by_id = true;
  for (const Uuid& id : ids) {
    if (const auto* topic = image.topics().find(TopicId{id})) {
      wanted.names.insert(topic->name);
    } else {
      wanted.unknown_ids.push_back(id);
    }
  }
  return wanted;
}

// Returns whether any creation was started.
runtime::Task<bool> create_absent_topics(RequestContext& ctx, const MetadataRequest& request, const Access& access,
                                         AutoTopicCreator& topic_creator) {
  const auto image = ctx.here.image();
  const Wanted wanted = collect(*image, request);
  bool is_creating = false;
  for (const auto& name : wanted.names) {
    if (image->topics().find(name) == nullptr && access.allows_topic(AclOperation::kDescribe, name, Audit::kSilent) &&
        may_create_topic(access, name) && is_valid_topic_name(name)) {
      topic_creator.create(name, on_behalf_of_client(ctx, ctx.version()));
      is_creating = true;
    }
    co_await runtime::maybe_yield();
  }
  co_return is_creating;
}

// Why the topics cannot be what was meant. Ids are not taken before version 12; from there on rows with neither name
// nor id are passed over when another has an id, and are what Kafka fails at otherwise.
ErrorCode check_topics(const MetadataRequest& request, std::int16_t version) {
  const auto is_named = [](const auto& topic) { return topic.name.has_value(); };
  const auto has_id = [](const auto& topic) { return !topic.topic_id.is_zero(); };
  const auto& topics = *request.topics;
  const bool any_id = std::ranges::any_of(topics, has_id);
  const bool all_named = std::ranges::all_of(topics, is_named);
  if (version < 12) return any_id || !all_named ? ErrorCode::kInvalidRequest : ErrorCode::kNone;
  return any_id || all_named ? ErrorCode::kNone : ErrorCode::kUnknownServerError;
}

MetadataResponse refuse_all(const MetadataRequest& request, ErrorCode error) {
  MetadataResponse out;
  for (const auto& topic : *request.topics) {
    out.topics.push_back(refuse(error, topic.name ? topic.name->get() : std::string_view(), topic.topic_id));
  }
  out.error_code = number(error);
  return out;
}

// Repeats only what the client sent: the id of `by_id`, or else the name.
ResponseTopic hidden_topic(std::string_view name, const metadata::TopicImage* by_id) {
  if (by_id != nullptr) return refuse(ErrorCode::kTopicAuthorizationFailed, std::nullopt, by_id->id.uuid);
  ResponseTopic out = refuse(ErrorCode::kTopicAuthorizationFailed, name);
  out.is_internal = false;
  return out;
}

void add_authorized_operations(const MetadataRequest& request, const Access& access, MetadataResponse& out) {
  if (request.include_cluster_authorized_operations) out.cluster_authorized_operations = access.cluster_operations();
  if (!request.include_topic_authorized_operations) return;
  for (auto& topic : out.topics) {
    if (!topic.name || topic.error_code == number(ErrorCode::kTopicAuthorizationFailed)) continue;
    topic.topic_authorized_operations = access.operations(AclResource::kTopic, *topic.name);
  }
}

std::set<std::int32_t> leaders_of(const metadata::MetadataImage& image, const MetadataRequest& request, bool all) {
  std::set<std::int32_t> leaders;
  const auto add = [&](const metadata::TopicImage& topic) {
    for (const auto& [index, partition] : topic.partitions) leaders.insert(partition->leader);
  };
  if (all) {
    for (const auto& [name, topic] : image.topics().by_name()) add(*topic);
    return leaders;
  }
  const Wanted wanted = collect(image, request);
  for (const std::string& name : wanted.names) {
    if (const auto* topic = image.topics().find(name)) add(*topic);
  }
  return leaders;
}

// Of the response, before and after its encoding.
runtime::Task<std::uint64_t> estimate_memory(metadata::ImageRef image, const MetadataRequest& request, bool all) {
  constexpr std::uint64_t kRowBytes = 200;
  constexpr std::size_t kTopicsPerStep = 1024;
  std::uint64_t rows = 0;
  std::size_t topics = 0;
  if (all) {
    for (const auto& [name, topic] : image->topics().by_name()) {
      rows += 1 + topic->partitions.size();
      if (++topics % kTopicsPerStep == 0) co_await runtime::maybe_yield();
    }
    co_return rows * kRowBytes;
  }
  for (const auto& asked : *request.topics) {
    const auto* topic = asked.name && asked.topic_id.is_zero() ? image->topics().find(asked.name->get())
                                                               : image->topics().find(TopicId{asked.topic_id});
    rows += 1 + (topic == nullptr ? 0 : topic->partitions.size());
    if (++topics % kTopicsPerStep == 0) co_await runtime::maybe_yield();
  }
  co_return rows * kRowBytes;
}

}  // namespace

Answer<MetadataResponse> handle_metadata(RequestContext& ctx, const MetadataRequest& request, const Access& access,
                                         AutoTopicCreator& topic_creator) {
  const bool all = !request.topics || (ctx.version() == 0 && request.topics->empty());
  metadata::BrokerWatch* const watch = ctx.broker.broker_watch();
  if (watch != nullptr && watch->may_be_failing_over(ctx.here.shard().clock().now())) {
    std::set<std::int32_t> leaders = leaders_of(*ctx.here.image(), request, all);
    if (co_await watch->wait_for_failover(std::move(leaders))) co_await settled_everywhere(ctx.here, kSettleLimit);
  }
  if (!all) {
    const ErrorCode error = check_topics(request, ctx.version());
    if (error != ErrorCode::kNone) co_return refuse_all(request, error);
  }
  // Kafka responds with UNKNOWN_TOPIC_OR_PARTITION while it creates a topic, and some clients fail at that. The wait
  // precedes the reservation, so that an unreachable controller does not delay other large responses.
  const bool creates = !all && request.allow_auto_topic_creation && ctx.broker.settings().auto_create_topics;
  if (creates && co_await create_absent_topics(ctx, request, access, topic_creator)) co_await wait_for_controller(ctx);
  const std::uint64_t response_bytes = co_await estimate_memory(ctx.here.image(), request, all);
  if (!co_await ctx.request.reserve_response(response_bytes)) co_return std::nullopt;

  const auto image = ctx.here.image();
  MetadataResponse out;
  out.cluster_id = Text(ctx.broker.cluster_id());
  add_brokers(ctx, *image, out);
  if (all) {
    for (const auto& [name, topic] : image->topics().by_name()) {
      if (access.allows_topic(AclOperation::kDescribe, name, Audit::kSilent))
        out.topics.push_back(describe(ctx, *topic));
      co_await runtime::maybe_yield();
    }
    add_authorized_operations(request, access, out);
    co_return out;
  }

  const Wanted wanted = collect(*image, request);
  for (const Uuid& id : wanted.unknown_ids) out.topics.push_back(refuse(ErrorCode::kUnknownTopicId, std::nullopt, id));
  for (const auto& name : wanted.names) {
    const auto* topic = image->topics().find(name);
    if (!access.allows_topic(AclOperation::kDescribe, name)) {
      out.topics.push_back(hidden_topic(name, wanted.by_id ? topic : nullptr));
    } else if (topic != nullptr) {
      out.topics.push_back(describe(ctx, *topic));
    } else if (creates && !may_create_topic(access, name, Audit::kSilent)) {
      out.topics.push_back(refuse(ErrorCode::kTopicAuthorizationFailed, name));
    } else if (!is_valid_topic_name(name)) {
      out.topics.push_back(refuse(ErrorCode::kInvalidTopicException, name));
    } else {
      out.topics.push_back(refuse(ErrorCode::kUnknownTopicOrPartition, name));
    }
    co_await runtime::maybe_yield();
  }
  add_authorized_operations(request, access, out);
  co_return out;
}

}  // namespace dohle::broker
