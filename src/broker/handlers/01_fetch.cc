// Fetch (1): records from the partitions of a session or of the request, waiting for fetch.min.bytes. Clients get what
// is replicated; followers all there is, and by asking they say what they hold.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <protocol/messages/fetch_request.h>
#include <replication/push_sender.h>
#include <replication/replica_repair.h>
#include <runtime/turn.h>

#include "fetch/fetch_round.h"
#include "fetch/fetch_session.h"
#include "fetch/near_replica.h"
#include "fetch/session_home.h"
#include "handlers/broker_address.h"
#include "handlers/client_counting.h"
#include "handlers/first_places.h"
#include "handlers/handlers.h"
#include "handlers/throttling.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr std::int16_t kFirstVersionWithRacks = 11;
constexpr std::int16_t kFirstVersionWithTopicIds = 13;
constexpr std::int16_t kFirstVersionWithStorageError = 6;
constexpr std::int16_t kFirstVersionWithLeaderHint = 16;
constexpr runtime::Duration kBetweenLooks = std::chrono::milliseconds(1);

bool is_read_committed(const FetchRequest& request) { return request.isolation_level == 1; }
// Below 0: a client.
std::int32_t replica_of(const FetchRequest& request) {
  return std::max(request.replica_id, request.replica_state.replica_id);
}

FetchTarget target_of(const FetchRequest::FetchTopic& topic, const FetchRequest::FetchPartition& partition) {
  return {.topic_id = {topic.topic_id},
          .topic = topic.topic.str(),
          .partition = partition.partition,
          .current_leader_epoch = partition.current_leader_epoch,
          .fetch_offset = Offset(partition.fetch_offset),
          .last_fetched_epoch = partition.last_fetched_epoch,
          .max_bytes = partition.partition_max_bytes,
          .log_start = Offset(partition.log_start_offset),
          .push_token = replication::find_push_token(partition.unknown_tags)};
}

FetchSessionRequest session_request(const RequestContext& ctx, const FetchRequest& request) {
  FetchSessionRequest out;
  out.session_id = request.session_id;
  out.epoch = request.session_epoch;
  out.uses_topic_ids = ctx.version() >= kFirstVersionWithTopicIds;
  out.from_follower = replica_of(request) >= 0;
  out.read_committed = is_read_committed(request);
  out.acl_version = ctx.here.image()->security().acls.version();
  out.is_immediate = !out.from_follower && (request.max_wait_ms <= 0 || request.min_bytes <= 0);
  // A partition named twice is one, and what is said last of it counts, as in Kafka. One of name and id is empty.
  FirstPlaces<std::tuple<std::string_view, Uuid, std::int32_t>> places;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const auto [place, first] =
          places.add({topic.topic.get(), topic.topic_id, partition.partition}, out.targets.size());
      if (first) out.targets.emplace_back();
      out.targets[place] = target_of(topic, partition);
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      out.forgotten.push_back({.topic_id = {topic.topic_id}, .topic = topic.topic.str(), .partition = partition});
    }
  }
  return out;
}

// Each shard of a follower fetches its own partitions over its own connection. If the leader has as many shards, they
// all live on one of them: the session is opened there, and the connection follows it.
SessionHome session_home(RequestContext& ctx, const FetchRequest& request, AllShards<FetchSessions> sessions) {
  if (replica_of(request) < 0) return {ctx.here, sessions, request.session_id};
  if (request.session_id > kNoFetchSession) {
    ctx.request.connection().affinity.vote(FetchSessions::shard_of(request.session_id, ctx.broker.shard_count()));
    return {ctx.here, sessions, request.session_id};
  }
  std::optional<std::size_t> common;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const std::size_t shard = ctx.broker.shard_of({{topic.topic_id}, partition.partition});
      if (std::exchange(common, shard).value_or(shard) != shard) return {ctx.here, sessions, kNoFetchSession};
    }
  }
  return {ctx.broker.at(common.value_or(ctx.here.index())), sessions, kNoFetchSession};
}

// What has become of a target: it was read, or why not.
struct Found {
  ErrorCode error = ErrorCode::kNone;
  ReadOutcome* read = nullptr;
};

// What of a plan can be read, and the errors of what cannot.
struct Resolved {
  std::vector<ReadItem> items;
  std::vector<Found> found;  // by target
};

void note_outcomes(FetchRound& round, Resolved& resolved) {
  for (std::size_t i = 0; i < round.outcomes.size(); ++i) {
    resolved.found[resolved.items[i].target] = {round.outcomes[i].error, &round.outcomes[i]};
  }
}

// Here, unlike in other requests, any number below 0 names no epoch.
LeaderEpoch epoch_or_none(std::int32_t epoch) { return epoch < 0 ? kNoLeaderEpoch : LeaderEpoch(epoch); }

// Who asks and how: the same for all partitions.
struct Asker {
  const Access& access;
  bool is_broker = false;  // a follower or a repair, with CLUSTER_ACTION
  bool by_id = false;
  bool leader_only = true;
  bool is_repair = false;
  replication::Isolation isolation = replication::Isolation::kReadUncommitted;
  std::optional<replication::FollowerFetch> follower;
  std::optional<replication::PushOffer> push;
  std::optional<NearReader> near;  // a client that may be sent to another replica
};

Asker asker_of(const RequestContext& ctx, const FetchRequest& request, const Access& access) {
  using replication::Isolation;
  Asker out{.access = access, .by_id = ctx.version() >= kFirstVersionWithTopicIds};
  if (const std::int32_t replica = replica_of(request); replica >= 0) {
    out.is_broker = access.allows_cluster(AclOperation::kClusterAction);
    out.isolation = Isolation::kLogEnd;
    out.follower = {.follower = BrokerId(replica), .broker_epoch = request.replica_state.replica_epoch};
    if (out.is_broker) out.push = replication::find_push_offer(request.unknown_tags);
    return out;
  }
  out.isolation = is_read_committed(request) ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  const bool wants_uncommitted = request.replica_id == replication::kUncommittedRepairReplicaId;
  out.is_repair = wants_uncommitted || request.replica_id == replication::kRepairReplicaId;
  out.is_broker = out.is_repair && access.allows_cluster(AclOperation::kClusterAction, Audit::kSilent);
  if (wants_uncommitted && out.is_broker) out.isolation = Isolation::kLogEnd;
  out.leader_only = ctx.version() < kFirstVersionWithRacks;
  if (ctx.broker.settings().prefer_near_replicas && !request.rack_id.empty()) {
    out.near = {.rack = request.rack_id.get(), .listener = ctx.listener()};
  }
  return out;
}

replication::ReadRequest read_request(const FetchTarget& target, const Asker& asker) {
  replication::ReadRequest out{.from = target.fetch_offset,
                               .max_bytes = static_cast<std::uint32_t>(std::max(target.max_bytes, 0)),
                               .leader_only = asker.leader_only,
                               .isolation = asker.isolation,
                               .current_leader_epoch = epoch_or_none(target.current_leader_epoch),
                               .last_fetched_epoch = epoch_or_none(target.last_fetched_epoch),
                               .follower = asker.follower,
                               .is_news = target.is_news};
  if (out.follower) out.follower->log_start = target.log_start;
  return out;
}

// Checked for every plan, so that a session does not outlive a revoked ACL. `topic` is null if it is unknown.
bool may_read(const Asker& asker, const FetchTarget& target, const metadata::TopicImage* topic) {
  if (asker.is_broker || asker.follower) return asker.is_broker;
  if (topic == nullptr && asker.by_id) return true;  // there is no name to check: the id is reported as unknown
  return asker.access.allows_topic(AclOperation::kRead, topic == nullptr ? target.topic : topic->name);
}

Resolved resolve(const metadata::MetadataImage& image, const FetchPlan& plan, std::int32_t max_bytes,
                 const Asker& asker) {
  Resolved out;
  out.items.reserve(plan.targets.size());
  out.found.resize(plan.targets.size());
  const metadata::TopicImage* topic = nullptr;
  bool is_allowed = false;
  for (std::size_t i = 0; i < plan.targets.size(); ++i) {
    const auto& target = plan.targets[i];
    const bool same_topic =
        i > 0 && plan.targets[i - 1].topic_id == target.topic_id && plan.targets[i - 1].topic == target.topic;
    if (!same_topic) {
      topic = asker.by_id ? image.topics().find(target.topic_id) : image.topics().find(target.topic);
      is_allowed = may_read(asker, target, topic);
    }
    if (!is_allowed) {
      out.found[i].error = ErrorCode::kTopicAuthorizationFailed;
      continue;
    }
    const auto* partition = topic == nullptr ? nullptr : topic->find(target.partition);
    if (partition == nullptr) {
      const bool no_such_id = topic == nullptr && asker.by_id;
      out.found[i].error = no_such_id ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition;
      continue;
    }
    out.items.push_back({.target = i,
                         .id = {topic->id, target.partition},
                         .negative_limit = std::min(target.max_bytes, max_bytes) < 0,
                         .is_repair = asker.is_repair,
                         .near = asker.near ? &*asker.near : nullptr,
                         .read = read_request(target, asker),
                         .push_token = target.push_token,
                         .stream = asker.push ? asker.push->stream : replication::kNoStream});
  }
  return out;
}

struct Reading {
  FetchPlan plan;  // the last one
  Resolved resolved;
  FetchRound round;  // the last one
};

// With readers at followers, these are to hear of a new high watermark without delay. So is a follower that reports an
// old log start offset: this fetch may add it to the ISR, and as the leader it would serve deleted records.
bool has_to_tell(const RequestContext& ctx, const Asker& asker, const Reading& reading) {
  if (!asker.follower) return false;
  if (reading.plan.session_id == kNoFetchSession) return false;  // nobody knows what it has heard
  const bool has_readers = ctx.broker.settings().prefer_near_replicas;
  for (std::size_t i = 0; i < reading.round.outcomes.size(); ++i) {
    const auto& target = reading.plan.targets[reading.resolved.items[i].target];
    const ReadOutcome& read = reading.round.outcomes[i];
    if (has_readers && read.high_watermark > target.told_high_watermark) return true;
    if (target.is_news && target.log_start != kNoOffset && target.log_start < read.log_start) return true;
  }
  return false;
}

// What a follower has said counts once, however often we look at its partitions.
void note_heard(Resolved& resolved) {
  for (auto& item : resolved.items) item.read.is_news = false;
}

// What a follower has said of a partition that this broker did not know is still news: it will not say it again.
// The places of a plan ascend.
void keep_unheard(const Reading& before, FetchPlan& renewed) {
  for (std::size_t i = 0; i < before.plan.targets.size(); ++i) {
    if (before.resolved.found[i].error == ErrorCode::kNone || !before.plan.targets[i].is_news) continue;
    const auto at = std::ranges::lower_bound(renewed.places, before.plan.places[i]);
    if (at == renewed.places.end() || *at != before.plan.places[i]) continue;
    renewed.targets[static_cast<std::size_t>(at - renewed.places.begin())].is_news = true;
  }
}

// Passes over the partitions until there is enough, an error, or no more time.
runtime::Task<Reading> read_until_enough(RequestContext& ctx, const FetchRequest& request, const Asker& asker,
                                         SessionHome& session, FetchPlan plan, AllShards<FetchSessions> sessions) {
  runtime::StopSource& closed = ctx.request.connection().closed();
  auto max_bytes = static_cast<std::uint32_t>(std::clamp(request.max_bytes, 0, ctx.broker.settings().fetch_max_bytes));
  const bool has_quota = !asker.follower && ctx.client_quotas.has(metadata::QuotaKind::kFetch);
  if (has_quota) max_bytes = static_cast<std::uint32_t>(std::min<std::uint64_t>(max_bytes, most_to_fetch(ctx)));
  const auto min_bytes = std::min<std::uint64_t>(static_cast<std::uint64_t>(std::max(request.min_bytes, 0)), max_bytes);
  Reading out{.plan = std::move(plan)};
  co_await runtime::maybe_yield();
  out.resolved = resolve(*ctx.here.image(), out.plan, request.max_bytes, asker);
  const bool may_wait = !out.resolved.items.empty() || out.plan.resting > 0;
  runtime::Clock& clock = ctx.here.shard().clock();
  std::optional<runtime::MonotonicTime> deadline;
  for (;;) {
    const ReadBudget budget{.bytes = max_bytes, .waits_for_flush = !asker.follower && !deadline, .waits_for_download = false};
    out.round = co_await read_round(ctx.here, out.resolved.items, budget);
    const bool has_enough = out.round.available >= min_bytes && !out.round.download_wait;
    if (!may_wait || out.round.answer_now || has_enough || has_to_tell(ctx, asker, out)) break;
    if (asker.follower) note_heard(out.resolved);
    const auto now = clock.now();
    // As in Kafka, remote.fetch.max.wait.ms replaces the request's own wait.
    if (!deadline) deadline = now + out.round.download_wait.value_or(std::chrono::milliseconds(std::max(request.max_wait_ms, 0)));
    if (asker.follower && std::ranges::any_of(out.round.outcomes, &ReadOutcome::is_throttled)) {
      deadline = std::min(*deadline, now + ctx.broker.quotas().leader.pause(now));
    }
    if (now >= *deadline || closed.stopped()) break;
    if (!co_await wait_for_news(ctx.here, sessions, out.resolved.items, out.round, out.plan, *deadline - now, closed)) {
      // The high watermark may have moved meanwhile, for which a follower is not woken.
      if (asker.follower || out.round.download_wait) {
        out.round = co_await read_round(ctx.here, out.resolved.items, {.bytes = max_bytes, .waits_for_download = false});
      }
      break;
    }
    // With some there already each look costs more than the one before: not one at each append.
    if (out.round.available > 0) co_await runtime::sleep_for(kBetweenLooks);
    if (out.plan.resting == 0 && !out.plan.from_follower) continue;
    if (auto news = co_await runtime::submit_to(session.shard, [&] { return session.sessions.renew(out.plan); })) {
      // A follower that was called is to come back, with whatever there is.
      if (news->calls != out.plan.calls) deadline = clock.now();
      if (asker.follower) keep_unheard(out, *news);
      out.plan = std::move(*news);
      out.resolved = resolve(*ctx.here.image(), out.plan, request.max_bytes, asker);
    }
  }
  co_return out;
}

FetchResponse::PartitionData make_row(const RequestContext& ctx, const FetchTarget& target, const Found& found,
                                      bool read_committed) {
  auto [error, read] = found;
  FetchResponse::PartitionData row;
  if (error == ErrorCode::kKafkaStorageError && ctx.version() < kFirstVersionWithStorageError)
    error = ErrorCode::kNotLeaderOrFollower;
  row.partition_index = target.partition;
  row.error_code = number(error);
  row.high_watermark = -1;
  row.records = protocol::Records();  // never null: librdkafka refuses a null record set
  if (read == nullptr) return row;
  const bool sent_on = read->better_replica != kNoBroker;
  if (!read_committed || error != ErrorCode::kNone || sent_on) row.aborted_transactions = std::nullopt;
  row.preferred_read_replica = read->better_replica.value();
  for (const auto& [producer_id, first_offset] : read->aborted) {
    row.aborted_transactions->push_back({.producer_id = producer_id.value(), .first_offset = first_offset.value()});
  }
  row.high_watermark = read->high_watermark.value();
  row.last_stable_offset = read->last_stable_offset.value();
  row.log_start_offset = read->log_start.value();
  if (read->diverging) {
    row.diverging_epoch.epoch = read->diverging->epoch.value();
    row.diverging_epoch.end_offset = read->diverging->end_offset.value();
  }
  if (read->bytes > 0) row.records = protocol::Records(std::move(read->records));
  return row;
}

// Clients learn where the leader is, too; brokers know.
void add_leader_hint(RequestContext& ctx, const FetchTarget& target, bool from_client,
                     FetchResponse::PartitionData& row, FetchResponse& out) {
  const auto error = static_cast<ErrorCode>(row.error_code);
  if (ctx.version() < kFirstVersionWithLeaderHint) return;
  if (error != ErrorCode::kNotLeaderOrFollower && error != ErrorCode::kFencedLeaderEpoch) return;
  const auto image = ctx.here.image();
  const auto* partition = image->topics().find(TopicIdPartition{target.topic_id, target.partition});
  if (partition == nullptr) return;
  row.current_leader.leader_id = partition->leader;
  row.current_leader.leader_epoch = partition->leader_epoch;
  if (from_client) add_leader_endpoint(ctx, partition->leader, out.node_endpoints);
}

// Kafka answers first what was read, then unknown ids, then what else is unknown.
constexpr int kRanks = 3;
int rank_of(const Found& found) {
  if (found.read != nullptr) return 0;
  return found.error == ErrorCode::kUnknownTopicId ? 1 : 2;
}

void add_row(RequestContext& ctx, const FetchRequest& request, const FetchTarget& target, const Found& found,
             FetchResponse& out) {
  const bool same_topic = !out.responses.empty() && out.responses.back().topic_id == target.topic_id.uuid &&
                          out.responses.back().topic.get() == target.topic;
  if (!same_topic) {
    auto& topic = out.responses.emplace_back();
    topic.topic = Text(target.topic);
    topic.topic_id = target.topic_id.uuid;
  }
  auto row = make_row(ctx, target, found, is_read_committed(request));
  add_leader_hint(ctx, target, replica_of(request) < 0, row, out);
  if (found.read != nullptr && found.read->is_pushed) replication::add_push_token(row.unknown_tags, target.push_token);
  if (row.error_code != 0) count_error(ctx, row.error_code);
  out.responses.back().partitions.push_back(std::move(row));
}

FetchedState state_of(const Found& found) {
  const auto [error, read] = found;
  FetchedState state;
  state.error = error;
  if (read == nullptr) return state;
  state.high_watermark = read->high_watermark;
  state.log_start_offset = read->log_start;
  state.has_records = read->bytes > 0;
  state.diverging = read->diverging.has_value();
  state.has_preferred_replica = read->better_replica != kNoBroker;
  state.is_pushed = read->is_pushed;
  return state;
}

std::vector<RestingPartition> read_to_end(const Reading& reading) {
  std::vector<RestingPartition> out;
  if (reading.plan.session_id == kNoFetchSession) return out;
  for (std::size_t i = 0; i < reading.round.outcomes.size(); ++i) {
    const auto& outcome = reading.round.outcomes[i];
    if (!outcome.at_end) continue;
    const auto& item = reading.resolved.items[i];
    out.push_back({.place = reading.plan.places[item.target],
                   .id = item.id,
                   .high_watermark = outcome.high_watermark,
                   .log_start = outcome.log_start,
                   .leader_epoch = item.read.current_leader_epoch,
                   .leader_only = item.read.leader_only,
                   .log_end = item.read.follower ? outcome.log_end : kNoOffset});
  }
  return out;
}

// What throttled replicas were given, in sync or not: together they are to stay within the rate.
void count_throttled(RequestContext& ctx, const Resolved& resolved, const FetchRound& round) {
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < resolved.items.size(); ++i) {
    if (round.outcomes[i].bytes > 0 && ctx.here.throttled().leads(resolved.items[i].id)) {
      bytes += round.outcomes[i].bytes;
    }
  }
  if (bytes > 0) ctx.broker.quotas().leader.record(bytes, ctx.here.shard().clock().now());
}

// For a client that is over its quota. It still receives errors and offsets.
void withhold_records(FetchRound& round) {
  round.bytes = 0;
  for (ReadOutcome& read : round.outcomes) {
    if (read.bytes == 0) continue;
    read.bytes = 0;
    read.records = runtime::Fragments();
    read.aborted.clear();
    read.at_end = false;
  }
}

// For the metrics.
void count_bytes(RequestContext& ctx, const Resolved& resolved, const FetchRound& round, bool for_follower) {
  ctx.request.connection().is_replica = for_follower;
  ctx.here.metrics().served_fetch(for_follower);
  if (for_follower) {
    count_throttled(ctx, resolved, round);
    ctx.here.traffic().bytes_out += round.bytes;
    return;
  }
  for (std::size_t i = 0; i < resolved.items.size(); ++i) {
    const TopicId& topic = resolved.items[i].id.topic;
    const ErrorCode error = round.outcomes[i].error;
    ctx.here.metrics().fetched(topic, round.outcomes[i].bytes);
    if (error != ErrorCode::kNone) ctx.here.metrics().partition_failed(topic, error, &TopicTraffic::failed_reads);
  }
}

}  // namespace

Answer<FetchResponse> handle_fetch(RequestContext& ctx, const FetchRequest& request, const Access& access,
                                   AllShards<FetchSessions> sessions) {
  FetchResponse out;
  SessionHome session = session_home(ctx, request, sessions);
  FetchSessionRequest update = session_request(ctx, request);
  const Asker asker = asker_of(ctx, request, access);
  if (asker.push) ctx.broker.push_senders().at(ctx.here.index()).open_stream(asker.follower->follower, asker.push->limits);
  co_await runtime::maybe_yield();
  FetchPlan begun = co_await runtime::submit_to(
      session.shard, [&] { return session.sessions.begin(std::move(update), session.shard.clock().now()); });
  if (begun.error != ErrorCode::kNone) co_return reject_request(request, begun.error);
  out.session_id = begun.session_id;

  Reading reading = co_await read_until_enough(ctx, request, asker, session, std::move(begun), sessions);
  auto& [plan, resolved, round] = reading;
  auto& found = resolved.found;
  note_outcomes(round, resolved);
  ctx.is_exempt = asker.is_broker;
  if (!ctx.is_exempt && ctx.client_quotas.has(metadata::QuotaKind::kFetch)) {
    if (!co_await admit_fetch(ctx, round.bytes)) withhold_records(round);
  }
  const auto states = to_vector(found, state_of);
  auto at_end = read_to_end(reading);
  std::vector<FetchTarget> session_topics;
  const auto carried = co_await runtime::submit_to(session.shard, [&] {
    if (!asker.is_broker) session_topics = session.sessions.topics_to_count(reading.plan.session_id);
    return session.sessions.finish(reading.plan, states, std::move(at_end));
  });
  for (const FetchTarget& each : session_topics) count_waiting_reader(ctx, each.topic, each.topic_id.uuid);

  co_await runtime::maybe_yield();
  count_bytes(ctx, resolved, round, asker.follower.has_value());
  for (int rank = 0; rank < kRanks; ++rank) {
    for (std::size_t i = 0; i < found.size(); ++i) {
      if (!carried[i] || rank_of(found[i]) != rank) continue;
      add_row(ctx, request, plan.targets[i], found[i], out);
      co_await runtime::maybe_yield();
    }
  }
  co_return out;
}

}  // namespace dohle::broker
