#include "remote/metadata_topic.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <protocol/messages/fetch_request.h>
#include <protocol/messages/produce_request.h>
#include <records/builder.h>
#include <records/reader.h>
#include <replication/peer_calls.h>
#include <transport/peer.h>

namespace dohle::broker {
namespace {

using runtime::Task;

constexpr std::chrono::milliseconds kMetadataTopicTimeout{10'000};
constexpr std::int32_t kMetadataFetchBytes = 256 << 10;

Result<> check_topic_response(std::int16_t error_code) {
  if (error_code == 0) return {};
  return fail(Errc::kStorage, std::string(protocol::name(protocol::error_code_from(error_code))));
}

std::unexpected<Error> topic_unavailable(std::int32_t source, const Error& error) {
  return fail(Errc::kRemoteMetadata,
              fmt::format("{}-{} is unavailable: {}", tiering::kMetadataTopic, source, error.message));
}

// A new leader fails this request until it knows the high watermark, whereas a fetch would return too little.
Task<Result<Offset>> list_metadata_offset(std::shared_ptr<transport::Peer> peer, std::int32_t partition,
                                          std::int32_t epoch, std::int64_t timestamp) {
  const replication::OffsetQuery query{.partition = {std::string(tiering::kMetadataTopic), partition},
                                       .timestamp = timestamp,
                                       .current_leader_epoch = LeaderEpoch(epoch)};
  DOHLE_CO_ASSIGN(const auto row, co_await replication::list_offset(std::move(peer), query, kMetadataTopicTimeout));
  DOHLE_CO_TRY(check_topic_response(row.error_code));
  co_return Offset(row.offset);
}

Task<Result<>> produce_metadata(std::shared_ptr<transport::Peer> peer, TopicIdPartition partition, Slice batch) {
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(kMetadataTopicTimeout.count());
  auto& data = request.topic_data.emplace_back();
  data.name = Text::view(tiering::kMetadataTopic);
  data.topic_id = partition.topic.uuid;
  data.partition_data.push_back({.index = partition.partition, .records = protocol::Records::view(batch.bytes())});
  DOHLE_CO_ASSIGN(const auto reply, co_await peer->call(request, 2 * kMetadataTopicTimeout));
  const auto& topics = reply.message.responses;
  if (topics.size() != 1 || topics[0].partition_responses.size() != 1) {
    co_return fail(Errc::kMalformed, "invalid response");
  }
  co_return check_topic_response(topics[0].partition_responses[0].error_code);
}

}  // namespace

MetadataTopic::MetadataTopic(BrokerShard& here, runtime::IoThread& thread, objects::ObjectStore& store,
                             const std::string& prefix)
    : here_(here),
      thread_(thread),
      store_(store),
      prefix_(prefix),
      snapshot_path_(runtime::join_path(here.broker().replication_config().log_dirs.front(),
                                        fmt::format(".dohle-remote-segments-{}", here.index()))),
      readers_(here, "remote-metadata"),
      writers_(here, "remote-metadata-writer") {}

std::int32_t MetadataTopic::partition_count() const {
  const auto* const topic = here_.image()->topics().find(tiering::kMetadataTopic);
  return topic == nullptr ? 0 : static_cast<std::int32_t>(topic->partitions.size());
}

std::int32_t MetadataTopic::source_of(const TopicIdPartition& id) const {
  const std::int32_t count = partition_count();
  return count == 0 ? 0 : tiering::metadata_partition_of(id, count);
}

bool MetadataTopic::leads(std::int32_t source) const {
  const auto* const partition = here_.image()->topics().find(tiering::kMetadataTopic, source);
  return partition != nullptr && partition->leader == here_.broker().id().value();
}

bool MetadataTopic::is_loaded(const TopicIdPartition& id) const {
  const auto source = sources_.find(source_of(id));
  return source != sources_.end() && source->second.is_loaded;
}

const tiering::RemotePartition& MetadataTopic::find(const TopicIdPartition& id) const {
  const auto source = sources_.find(source_of(id));
  if (source == sources_.end()) return empty_;
  const auto found = source->second.cache.partitions.find(id);
  return found == source->second.cache.partitions.end() ? empty_ : found->second;
}

void MetadataTopic::remember(const TopicIdPartition& id, const std::string& topic) {
  sources_[source_of(id)].cache.partitions.try_emplace(id, topic);
}

void MetadataTopic::forget(const TopicIdPartition& id) {
  unsaved_changes_ += sources_[source_of(id)].cache.partitions.erase(id);
}

void MetadataTopic::on_topics_deleted(const std::vector<TopicId>& ids) {
  constexpr std::chrono::minutes kTimeToSync{10};
  const runtime::MonotonicTime now = here_.shard().clock().now();
  std::erase_if(deleted_topics_, [&](const auto& each) { return now - each.second > kTimeToSync; });
  for (const TopicId& id : ids) deleted_topics_[id] = now;
  for (auto& [index, source] : sources_) mark_deleted_topics(source.cache);
}

void MetadataTopic::mark_deleted_topics(tiering::MetadataCache& cache) {
  for (auto& [id, partition] : cache.partitions) {
    const bool is_deleted = deleted_topics_.contains(id.topic) ||
                            (partition.is_topic_deleted && here_.image()->topics().find(id.topic) == nullptr);
    if (std::exchange(partition.is_topic_deleted, is_deleted) != is_deleted) has_unsaved_topics_ = true;
  }
}

Result<MetadataTopic::Leader> MetadataTopic::find_leader(std::int32_t source, replication::BrokerPeers& peers) const {
  const auto* const topic = here_.image()->topics().find(tiering::kMetadataTopic);
  const auto* const partition = topic == nullptr ? nullptr : topic->find(source);
  if (partition == nullptr) return fail(Errc::kStorage, "the topic does not exist");
  auto peer = partition->has_leader() ? peers.to(partition->leader) : nullptr;
  if (peer == nullptr) return fail(Errc::kStorage, "it has no leader");
  return Leader{std::move(peer), {topic->id, source}, partition->leader_epoch};
}

Task<Result<>> MetadataTopic::sync(std::int32_t source) {
  co_await snapshot_loaded_.wait();
  Source& state = sources_[source];
  const std::uint64_t started_before = state.syncs_started;
  const auto turn = co_await state.reading.lock();
  if (state.syncs_started == started_before) {
    ++state.syncs_started;
    const auto read = co_await read_to_end(source, state);
    state.last_sync = read ? read : topic_unavailable(source, read.error());
  }
  co_return state.last_sync;
}

void MetadataTopic::restart(Source& source, const TopicIdPartition& partition) {
  if (source.cache.next_offset > Offset(0)) {
    DOHLE_MARK("tiering.metadata_read_again");
    log::warn("tiering", "{}-{} was re-created or truncated; reading it again", tiering::kMetadataTopic,
              partition.partition);
  }
  // No record says that a topic was deleted, so reading again would not bring that back.
  const tiering::MetadataCache old = std::exchange(source.cache, {.source = partition});
  for (const auto& [id, remote] : old.partitions) {
    if (!remote.is_topic_deleted) continue;
    source.cache.partitions.try_emplace(id, remote.topic()).first->second.is_topic_deleted = true;
  }
  source.is_loaded = false;
  source.shared_offset = Offset(0);
}

Task<Result<>> MetadataTopic::read_to_end(std::int32_t index, Source& source) {
  DOHLE_CO_ASSIGN(const Leader leader, find_leader(index, readers_));
  DOHLE_CO_ASSIGN(const Offset end,
                  co_await list_metadata_offset(leader.peer, index, leader.epoch, storage::kLatestTimestamp));
  if (source.cache.source != leader.partition) restart(source, leader.partition);
  co_await skip_history(source, end);
  // If the end is lower than what was read, a fetch shows whether the leader is outdated or the log was truncated.
  if (end < source.cache.next_offset) DOHLE_CO_TRY(co_await fetch(leader, source));
  while (source.cache.next_offset < end) DOHLE_CO_TRY(co_await fetch(leader, source));
  source.is_loaded = true;
  mark_deleted_topics(source.cache);
  co_return Result<>{};
}

Task<Result<>> MetadataTopic::fetch(const Leader& leader, Source& source) {
  constexpr std::int16_t kLastVersionWithNames = 12;
  const Offset from = source.cache.next_offset;
  protocol::FetchRequest request;
  request.max_wait_ms = 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = Text::view(tiering::kMetadataTopic);
  auto& asked = topic.partitions.emplace_back();
  asked.partition = leader.partition.partition;
  asked.current_leader_epoch = leader.epoch;
  asked.fetch_offset = from.value();
  asked.last_fetched_epoch = source.cache.last_epoch.value();
  asked.partition_max_bytes = kMetadataFetchBytes;
  DOHLE_CO_ASSIGN(const auto reply, co_await leader.peer->call(request, kMetadataTopicTimeout, kLastVersionWithNames));
  const auto& topics = reply.message.responses;
  if (topics.size() != 1 || topics[0].partitions.size() != 1) co_return fail(Errc::kMalformed, "invalid response");
  const auto& row = topics[0].partitions[0];
  if (protocol::error_code_from(row.error_code) == protocol::ErrorCode::kOffsetOutOfRange) {
    DOHLE_CO_ASSIGN(const Offset start, co_await list_metadata_offset(leader.peer, asked.partition, leader.epoch,
                                                                      storage::kEarliestTimestamp));
    if (start <= from && from > Offset(0)) restart(source, leader.partition);
    if (start > from) {
      log::warn("tiering",
                "{}-{} has lost its records below offset {}; leaders restore what is missing from the manifests",
                tiering::kMetadataTopic, asked.partition, start.value());
      source.cache.next_offset = start;
      source.cache.last_epoch = kNoLeaderEpoch;
    }
  } else if (row.diverging_epoch.epoch >= 0) {
    restart(source, leader.partition);
  } else {
    DOHLE_CO_TRY(check_topic_response(row.error_code));
    if (row.records && !row.records->empty()) DOHLE_CO_TRY(apply_batches(row.records->bytes(), source.cache));
  }
  if (source.cache.next_offset == from) co_return fail(Errc::kStorage, "its leader returned no records");
  co_return Result<>{};
}

Result<> MetadataTopic::apply_batches(Bytes batches, tiering::MetadataCache& cache) {
  const auto apply = [&](const records::RecordView& record) -> Result<> {
    if (record.offset < cache.next_offset) return {};
    const auto event = tiering::decode_event(record.value.value_or(Bytes()));
    if (!event) {
      log::warn("tiering", "Skipping offset {} of {}-{}: {}", record.offset.value(), tiering::kMetadataTopic,
                cache.source.partition, event.error().message);
    } else if (*event && here_.broker().shard_of((*event)->partition) == here_.index()) {
      cache.apply(**event);
    }
    ++unsaved_changes_;
    return {};
  };
  for (records::BatchCursor cursor(batches);;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch) return {};
    if (!batch->crc_ok()) return fail(Errc::kCorrupt, "a batch is corrupt");
    if (!batch->is_control()) DOHLE_TRY(records::for_each(*batch, apply));
    cache.next_offset = std::max(cache.next_offset, batch->next_offset());
    cache.last_epoch = batch->leader_epoch();
  }
}

Task<Result<>> MetadataTopic::write(TopicIdPartition id, std::span<const tiering::SegmentEvent> events) {
  const std::int32_t source = source_of(id);
  const auto leader = find_leader(source, writers_);
  if (!leader) co_return topic_unavailable(source, leader.error());
  records::BatchBuilder builder({});
  for (const tiering::SegmentEvent& event : events) {
    builder.append(event.time_ms, std::nullopt, Bytes(tiering::encode_event(event)));
  }
  const auto written = co_await produce_metadata(leader->peer, leader->partition, builder.build());
  if (!written) co_return topic_unavailable(source, written.error());
  co_return co_await sync(source);
}

Task<void> MetadataTopic::load_snapshot() {
  using Caches = std::vector<tiering::MetadataCache>;
  const auto scope = static_cast<std::uint32_t>(here_.broker().shard_count());
  auto caches = co_await runtime::run_on(thread_, [&files = here_.shard().files(), this, scope]() -> Result<Caches> {
    DOHLE_ASSIGN(const std::string content, runtime::read_file(files, snapshot_path_, UINT32_MAX));
    return tiering::CacheSnapshot::decode_all(as_bytes(content), scope);
  });
  if (caches) {
    for (auto& cache : *caches) sources_[cache.source.partition].cache = std::move(cache);
  } else if (caches.error().code != Errc::kNotFound) {
    log::info("tiering", "Ignoring {}: {}", snapshot_path_, caches.error().message);
  }
  snapshot_loaded_.set();
}

// One source at a time, so that neither the memory nor the shard's pause is that of the whole state.
Task<Result<>> MetadataTopic::write_snapshot() {
  runtime::FileSystem& files = here_.shard().files();
  const std::string partial = snapshot_path_ + ".tmp";
  DOHLE_CO_ASSIGN(const auto file,
                  co_await runtime::run_on(thread_, [&] { return files.open(partial, runtime::OpenMode::kTruncate); }));
  std::uint64_t size = 0;
  for (const auto& entry : sources_) {
    const auto bytes =
        tiering::CacheSnapshot::encode(entry.second.cache, static_cast<std::uint32_t>(here_.broker().shard_count()));
    if (entry.second.cache.next_offset == Offset(0)) continue;
    DOHLE_CO_TRY(co_await runtime::run_on(thread_, [&] { return file->write_at(size, Bytes(bytes)); }));
    size += bytes.size();
  }
  co_return co_await runtime::run_on(thread_, [&]() -> Result<> {
    DOHLE_TRY(file->sync());
    return files.rename(partial, snapshot_path_);
  });
}

Task<void> MetadataTopic::save_snapshot(bool always) {
  std::uint64_t segments = 0;
  for (const auto& [index, source] : sources_) {
    for (const auto& [id, partition] : source.cache.partitions) segments += partition.segments().size();
  }
  if (!has_unsaved_topics_ && unsaved_changes_ <= (always ? 0 : segments / 10)) co_return;
  unsaved_changes_ = 0;
  has_unsaved_topics_ = false;
  const auto written = co_await write_snapshot();
  if (written) co_return;
  log::warn("tiering", "Cannot write {}: {}", snapshot_path_, written.error().message);
  co_await runtime::run_on(thread_,
                           [this] { return here_.shard().files().remove_file(snapshot_path_ + ".tmp").has_value(); });
}

Task<void> MetadataTopic::close() {
  snapshot_loaded_.set();
  co_await readers_.close();
  co_await writers_.close();
  co_await downloads_.wait_empty();
}

}  // namespace dohle::broker
