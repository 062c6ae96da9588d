#include <replication/replica_fetcher.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <base/backoff.h>
#include <base/log.h>
#include <protocol/messages/offset_for_leader_epoch_request.h>
#include <replication/cleaned_end_query.h>
#include <replication/peer_calls.h>
#include <replication/remote_tier.h>
#include <runtime/clock.h>
#include <transport/peer.h>

#include "fetcher_session.h"
#include "followed.h"

namespace dohle::replication {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using runtime::Duration;
using runtime::Task;
using std::chrono::milliseconds;

constexpr std::int16_t kFirstVersionWithTopicIds = 13;
constexpr std::int16_t kFirstVersionWithReplicaState = 15;
// All partitions of an answer share a sync, after which the leader is to know at once. Those of another, slower disk
// are not waited for much longer.
constexpr milliseconds kPatience{50};
constexpr milliseconds kFirstPause{20};

Task<void> open_connection(std::shared_ptr<transport::Peer> peer, Duration timeout, runtime::Gate::Pass /*pass*/) {
  static_cast<void>(co_await peer->ready(timeout));  // the first fetch tries again, and reports a failure
}

LeaderMarks marks_of(const FetchResponse::PartitionData& data) {
  return {.high_watermark = Offset(data.high_watermark), .log_start = Offset(data.log_start_offset)};
}

}  // namespace

// An answer, and what it was asked for.
struct ReplicaFetcher::Answer {
  transport::Reply<FetchRequest> reply;
  std::vector<FetcherSession::Given> given;
};

ReplicaFetcher::ReplicaFetcher(runtime::Shard& shard, ReplicaHost& host, BrokerId leader, FetcherConfig config)
    : shard_(shard),
      host_(host),
      leader_(leader),
      config_(std::move(config)),
      session_(std::make_unique<FetcherSession>(config_.partition_bytes)),
      last_token_(shard.random().below(INT64_MAX)) {}

ReplicaFetcher::~ReplicaFetcher() = default;

void ReplicaFetcher::reach(const std::optional<runtime::Endpoint>& endpoint) {
  if (peer_ != nullptr && endpoint && peer_->endpoint() == *endpoint) return;
  if (peer_ != nullptr) runtime::spawn(close_peer(std::exchange(peer_, nullptr), gate_.enter()));
  if (!endpoint || stop_.stopped()) return;
  transport::ClientOptions options;
  options.client_id = fmt::format("broker-{}-fetcher-{}", host_.self().value(), shard_.id());
  options.security = config_.security;
  peer_ = std::make_shared<transport::Peer>(shard_, *endpoint, std::move(options));
  news_.set();
}

void ReplicaFetcher::connect_early() {
  if (peer_ == nullptr || running_ || std::exchange(has_connected_early_, true)) return;
  runtime::spawn(open_connection(peer_, config_.timeout, gate_.enter()));
}

void ReplicaFetcher::follow(const std::shared_ptr<Partition>& partition) {
  forget(partition->id());
  add(std::make_shared<Followed>(Followed{.partition = partition}));
}

void ReplicaFetcher::add(std::shared_ptr<Followed> followed) {
  followed_[followed->partition->id()] = followed;
  runtime::spawn(resume(pause(std::move(followed)), {}));
  if (!std::exchange(running_, true)) runtime::spawn(run());
}

void ReplicaFetcher::forget(const TopicIdPartition& id) {
  session_->leave(id);
  if (const auto node = followed_.extract(id)) node.mapped()->state.end();
}

void ReplicaFetcher::move_to(ReplicaFetcher& other, const TopicIdPartition& id) {
  const auto node = followed_.extract(id);
  if (!node) return;
  session_->leave(id);
  if (is_request_in_flight_) moved_.push_back({id, other.weak_from_this()});
  other.add(std::move(node.mapped()));
}

// The leader keeps the position that arrives last, and an old one on this connection may have come after a newer one.
void ReplicaFetcher::repeat_moved_positions() {
  for (const auto& [id, to] : std::exchange(moved_, {})) {
    if (const auto other = to.lock()) other->session_->repeat(id);
  }
}

void ReplicaFetcher::stop() {
  stop_.stop();
  news_.set();
  reach(std::nullopt);
}

Task<void> ReplicaFetcher::close() {
  const auto self = shared_from_this();
  stop();
  co_await gate_.wait_empty();
  followed_.clear();
}

bool ReplicaFetcher::is_current(const Claim& claim) const {
  return claim.followed->state.is_valid(claim.ticket) && !stop_.stopped();
}

ReplicaFetcher::Claim ReplicaFetcher::pause(std::shared_ptr<Followed> followed) {
  session_->leave(followed->partition->id());
  const FetchState::Ticket ticket = followed->state.pause();
  return {std::move(followed), ticket};
}

// A log with a gap is truncated before its first fetch, and what follows the gap may be the last copy: so not until the
// leader has responded under this epoch.
Task<Result<>> ReplicaFetcher::verify(Claim claim) {
  Partition& partition = *claim.followed->partition;
  for (int failures = 0; partition.log().unverified_gap();) {
    const auto end = co_await ask_offset(partition, partition.position(), storage::kLatestTimestamp);
    if (!end) co_await runtime::sleep_for(pause_after(++failures), &stop_);
    if (!is_current(claim)) co_return Result<>{};
    if (end) break;
  }
  auto done = co_await partition.cut_without_epochs();
  if (is_current(claim)) claim.followed->state.on_verified();
  co_return done;
}

Task<void> ReplicaFetcher::resume(Claim claim, Result<> before) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  Followed& followed = *claim.followed;
  Partition& partition = *followed.partition;
  if (followed.state.phase() == FetchState::Phase::kVerifying && !partition.has_failed())
    before = co_await verify(claim);
  if (followed.appends != nullptr) static_cast<void>(co_await followed.appends->lock());  // abandoned rows
  // A failed partition stays paused until its host forgets it.
  while (is_current(claim) && !partition.has_failed()) {
    if (!before) {
      note_failure(followed, before.error());
      co_await stay_away(pause_after(followed.failures));
      before = {};
      continue;
    }
    const Offset end = partition.log().log_end();
    ++in_work_;
    before = co_await flush(followed);
    --in_work_;
    // An append of an earlier epoch may have ended meanwhile.
    if (!before || !is_current(claim) || partition.log().log_end() != end) continue;
    if (const Duration throttled = host_.fetch_pause(partition); throttled > Duration(0)) {
      co_await stay_away(throttled);
      continue;
    }
    followed.state.resume(PushToken{++last_token_});
    session_->want(partition.id(), partition.position(), host_.fetch_limit(partition));
    offer(followed);
    store_log_start_soon(partition);
    co_return news_.set();
  }
}

// Logs each reason once. A single failure is usual: a follower may learn of a new partition before its leader does.
void ReplicaFetcher::note_failure(Followed& followed, const Error& error) const {
  if (++followed.failures < 2 || followed.logged_reason == error.message) return;
  followed.logged_reason = error.message;
  Partition& partition = *followed.partition;
  const std::string line =
      fmt::format("{}-{}: fetch from broker {} at offset {} failed: {}; retrying", partition.topic(),
                  partition.id().partition, leader_.value(), partition.log().log_end().value(), error.message);
  if (error.code == Errc::kCorrupt || error.code == Errc::kNoSpace) return log::warn("replication", "{}", line);
  log::info("replication", "{}", line);
}

// What is asked for meanwhile is answered in time for who comes back.
Task<void> ReplicaFetcher::stay_away(Duration pause) {
  const auto back = back_at_.insert(host_.now() + pause);
  co_await runtime::sleep_for(pause, &stop_);
  back_at_.erase(back);
}

Task<void> ReplicaFetcher::run() {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  for (int failures = 0; !stop_.stopped();) {
    if (peer_ == nullptr || session_->wanted() == 0) {
      news_.reset();
      co_await news_.wait();
      continue;
    }
    const auto peer = peer_;
    const Result<> done = co_await exchange(peer);
    if (done || peer != peer_) {
      failures = 0;
      continue;
    }
    if (failures == 0) log::info("replication", "No response from broker {}: {}", leader_.value(), done.error().message);
    co_await runtime::sleep_for(pause_after(++failures), &stop_);
  }
}

Duration ReplicaFetcher::pause_after(int failures) const {
  return exponential_backoff<Duration>(kFirstPause, config_.backoff, failures - 1);
}

// Who comes back soon is not to wait for an answer that has nothing to tell.
std::int32_t ReplicaFetcher::longest_wait_ms() const {
  Duration wait = milliseconds(config_.wait_max_ms);
  const auto source = source_.lock();
  const bool expects_partitions = in_work_ > 0 || stream_ != kNoStream || (source != nullptr && !source->is_idle());
  if (expects_partitions) wait = std::min<Duration>(wait, kPatience);
  if (!back_at_.empty()) wait = std::min(wait, *back_at_.begin() - host_.now());
  return std::max(static_cast<std::int32_t>(std::chrono::duration_cast<milliseconds>(wait).count()), 1);
}

FetchRequest ReplicaFetcher::next_request(std::int16_t version) {
  FetchRequest request = session_->next_request();
  if (version < kFirstVersionWithReplicaState) {
    request.replica_id = host_.self().value();
  } else {
    request.replica_state.replica_id = host_.self().value();
    request.replica_state.replica_epoch = host_.broker_epoch();
  }
  request.max_wait_ms = longest_wait_ms();
  request.min_bytes = config_.min_bytes;
  request.max_bytes = config_.response_bytes;
  if (config_.push) add_push_offer(request.unknown_tags, {.stream = stream_, .limits = *config_.push});
  return request;
}

// One request, and the appends and flushes of its response.
Task<Result<>> ReplicaFetcher::exchange(std::shared_ptr<transport::Peer> peer) {
  DOHLE_CO_TRY(co_await peer->ready(config_.timeout));
  DOHLE_CO_ASSIGN(const std::int16_t version,
                  peer->versions().usable(FetchRequest::kApiKey, kFirstVersionWithTopicIds, FetchRequest::kMaxVersion));
  if (peer != peer_ || session_->wanted() == 0) co_return Result<>{};
  const FetchRequest request = next_request(version);
  is_request_in_flight_ = true;
  auto reply = co_await peer->call(request, config_.timeout, version);
  is_request_in_flight_ = false;
  repeat_moved_positions();
  if (!reply) {
    session_->lose();
    co_return fail(std::move(reply).error());
  }
  auto answer = std::make_shared<Answer>(std::move(*reply));
  answer->given = session_->take(answer->reply.message);
  const auto error = protocol::error_code_from(answer->reply.message.error_code);
  // A session that is gone is begun anew at once; a leader that refuses that as well has some other trouble.
  if (error != ErrorCode::kNone && request.session_epoch == 0) {
    co_return fail(Errc::kInvalidRequest, fmt::format("it responded to a fetch with {}", protocol::name(error)));
  }
  co_await accept(std::move(answer));
  co_return Result<>{};
}

Task<void> ReplicaFetcher::accept(std::shared_ptr<const Answer> answer) {
  const auto round = std::make_shared<Round>();
  for (std::size_t row = 0; row < answer->given.size() && !stop_.stopped(); ++row) {
    const auto& [id, asked, data] = answer->given[row];
    const auto at = followed_.find(id);
    if (at == followed_.end()) continue;  // an earlier row has failed its directory
    const std::shared_ptr<Followed>& followed = at->second;
    Partition& partition = *followed->partition;
    const bool has_only_offsets =
        data->error_code == 0 && data->diverging_epoch.epoch < 0 && (!data->records || data->records->empty());
    if (has_only_offsets && followed->state.token() != kNoPushToken && partition.stands_at(asked)) {
      followed->clear_failures();
      partition.take_marks(marks_of(*data));
      store_log_start_soon(partition);
      if (followed->state.has_token(find_push_token(data->unknown_tags))) on_pushed(*followed);
    } else {
      ++round->missing;
      runtime::spawn(work(answer, row, pause(followed), round));
    }
  }
  answer.reset();
  co_await round->wait(shard_.executor(), kPatience);
}

// Applies a row, and returns the partition to the session once its log is durable.
Task<void> ReplicaFetcher::work(std::shared_ptr<const Answer> answer, std::size_t row, Claim claim,
                                std::shared_ptr<Round> round) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  Followed& followed = *claim.followed;
  Result<> done;
  ++in_work_;
  {
    const auto hold = co_await followed.lock_appends();
    if (is_current(claim)) done = co_await carry_out(*answer, row, *followed.partition);
  }
  answer.reset();
  if (done) done = co_await flush(followed);
  --in_work_;
  if (is_current(claim)) {
    if (done) followed.clear_failures();
    runtime::spawn(resume(std::move(claim), std::move(done)));
  }
  round->finish_row();
}

void ReplicaFetcher::store_log_start_soon(const Partition& partition) {
  const storage::Log& log = partition.log();
  if (log.stored_log_start() == log.log_start() || !storing_log_start_.insert(partition.id()).second) return;
  runtime::spawn(store_log_start(partition.id()));
}

Task<void> ReplicaFetcher::store_log_start(TopicIdPartition id) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  for (bool is_stored = true; is_stored && !stop_.stopped();) {
    const auto at = followed_.find(id);
    if (at == followed_.end()) break;
    storage::Log& log = at->second->partition->log();
    session_->report_log_start(id, log.stored_log_start());
    if (log.stored_log_start() == log.log_start()) break;
    is_stored = (co_await log.store_log_start()).has_value();
  }
  storing_log_start_.erase(id);
}

bool ReplicaFetcher::is_throttled(const Partition& partition) const {
  return host_.fetch_pause(partition) > Duration(0) || host_.fetch_limit(partition) != UINT32_MAX;
}

Task<Result<>> ReplicaFetcher::carry_out(const Answer& answer, std::size_t row, Partition& partition) {
  const auto& [id, asked, data] = answer.given[row];
  const auto error = protocol::error_code_from(data->error_code);
  if (error == ErrorCode::kOffsetOutOfRange) co_return co_await fit_into_leader(partition, asked);
  if (error == ErrorCode::kOffsetMovedToTieredStorage) co_return co_await skip_tiered(partition, asked);
  if (error == ErrorCode::kCorruptMessage) co_return fail(Errc::kCorrupt, "the leader's log is damaged there");
  if (error != ErrorCode::kNone) co_return fail(Errc::kInvalidRequest, std::string(protocol::name(error)));
  if (data->diverging_epoch.epoch >= 0) {
    co_return co_await partition.cut_diverging(
        asked, {LeaderEpoch(data->diverging_epoch.epoch), Offset(data->diverging_epoch.end_offset)});
  }
  if (!data->records || data->records->empty()) co_return Result<>{};
  if (partition.needs_purged_end(marks_of(*data))) {
    DOHLE_CO_ASSIGN(const Offset end, co_await query_purged_end(peer_, partition.name()));
    DOHLE_CO_TRY(co_await partition.take_purged_end(asked, end));
    if (!partition.stands_at(asked)) co_return Result<>{};
  }
  co_return co_await append(partition, asked, answer.reply.bytes.sub(data->records->bytes()), marks_of(*data));
}

Task<Result<>> ReplicaFetcher::append(Partition& partition, FetchPosition asked, Slice records, LeaderMarks marks) {
  bytes_received_ += records.size();
  host_.count_fetched(partition, records.size());
  return partition.take_fetched(asked, std::move(records), marks);
}

// Our position is not in the leader's log: what is?
Task<Result<>> ReplicaFetcher::fit_into_leader(Partition& partition, FetchPosition asked) {
  DOHLE_CO_ASSIGN(const Offset end, co_await ask_offset(partition, asked, storage::kLatestTimestamp));
  DOHLE_CO_ASSIGN(const Offset start, co_await ask_offset(partition, asked, storage::kEarliestTimestamp));
  co_return co_await partition.fit_into(asked, start, end);
}

Task<Result<>> ReplicaFetcher::skip_tiered(Partition& partition, FetchPosition asked) {
  RemoteTier* const tier = host_.remote_tier();
  if (tier == nullptr) co_return fail(Errc::kInvalidConfig, "the records are in remote storage, which is not enabled");
  DOHLE_CO_ASSIGN(const Offset log_start, co_await ask_offset(partition, asked, storage::kEarliestTimestamp));
  DOHLE_CO_ASSIGN(Offset first, co_await ask_offset(partition, asked, storage::kEarliestLocalTimestamp));
  if (host_.starts_after_uploads() && asked.from == asked.log_start) {
    first = (co_await ask_offset(partition, asked, storage::kEarliestPendingUploadTimestamp)).value_or(first);
  }
  // The next fetch gets records, or OFFSET_OUT_OF_RANGE.
  if (first <= asked.from || log_start > asked.from) co_return Result<>{};
  const EpochEndQuery ask_leader = [&](LeaderEpoch epoch) { return ask_epoch_end(partition, asked, epoch); };
  DOHLE_CO_ASSIGN(auto start, co_await tier->find_start(partition.shared_from_this(), log_start, first, ask_leader));
  co_return co_await partition.skip_tiered(asked, std::move(start));
}

Task<Result<storage::EpochEndOffset>> ReplicaFetcher::ask_epoch_end(const Partition& partition, FetchPosition asked,
                                                                    LeaderEpoch epoch) {
  const auto peer = peer_;
  if (peer == nullptr) co_return fail(Errc::kClosed, "the leader's address is unknown");
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = host_.self().value();
  auto& topic = request.topics.emplace_back();
  topic.topic = Text(partition.topic());
  auto& row = topic.partitions.emplace_back();
  row.partition = partition.id().partition;
  row.current_leader_epoch = asked.leader_epoch.value();
  row.leader_epoch = epoch.value();
  DOHLE_CO_ASSIGN(const auto reply, co_await peer->call(request, config_.timeout));
  const auto& topics = reply.message.topics;
  if (topics.size() != 1 || topics[0].partitions.size() != 1) {
    co_return fail(Errc::kMalformed, "the leader's response does not match the request");
  }
  const auto& found = topics[0].partitions[0];
  const auto error = protocol::error_code_from(found.error_code);
  if (error != ErrorCode::kNone) co_return fail(Errc::kInvalidRequest, std::string(protocol::name(error)));
  co_return storage::EpochEndOffset{LeaderEpoch(found.leader_epoch), Offset(found.end_offset)};
}

Task<Result<Offset>> ReplicaFetcher::ask_offset(const Partition& partition, FetchPosition asked,
                                                std::int64_t timestamp) {
  const OffsetQuery query{partition.name(), timestamp, host_.self().value(), asked.leader_epoch};
  DOHLE_CO_ASSIGN(const auto found, co_await list_offset(peer_, query, config_.timeout));
  const auto error = protocol::error_code_from(found.error_code);
  if (error != ErrorCode::kNone) co_return fail(Errc::kInvalidRequest, std::string(protocol::name(error)));
  if (found.offset < 0) co_return fail(Errc::kInvalidRequest, "the leader returned no offset");
  co_return Offset(found.offset);
}

}  // namespace dohle::replication
