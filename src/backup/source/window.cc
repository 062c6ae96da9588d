#include "source/window.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <variant>

#include <protocol/coordinator_record.h>
#include <protocol/messages/list_transactions_request.h>
#include <protocol/messages/metadata_request.h>
#include <records/control.h>
#include <records/reader.h>
#include <runtime/start_all.h>

#include "cluster/kafka_result.h"
#include "source/cut_finder.h"

namespace dohle::backup {
namespace {

using runtime::Task;
using TransactionListing = client::Answer<client::Reply<protocol::ListTransactionsResponse>>;

// What a CutFinder needs of a transactional batch.
struct TransactionalBatch {
  std::size_t range = 0;
  std::int64_t producer = 0;
  std::int16_t epoch = 0;
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::optional<records::ControlType> marker = {};
};

class WindowTaker {
 public:
  WindowTaker(BackupRun& run, LogRanges ranges, WindowHints& hints)
      : run_(run), ranges_(std::move(ranges)), hints_(hints) {
    for (std::size_t index = 0; index < ranges_.size(); ++index) indexes_[ranges_[index].partition] = index;
  }

  Task<Result<Window>> take() {
    Result<> taken = co_await observe_and_follow();
    if (taken) taken = co_await read_rest();
    DOHLE_CO_ASSIGN(window_.tail, co_await run_.writer.finish_packs());
    DOHLE_CO_TRY(taken);
    const Cut cut = finder_->finish();
    for (const std::size_t index : cut.ambiguous_partitions) hints_.watched.insert(ranges_[index].partition.topic);
    apply(cut);
    co_return std::move(window_);
  }

 private:
  // Reads `ranges`, which are `ranges_` or copies of some of them.
  Task<Result<>> read(client::Cluster& cluster, LogRanges& ranges, RangeReading reading) {
    reading.isolation = client::IsolationLevel::kReadUncommitted;
    reading.visit = [this, &ranges](FetchedPiece piece) {
      piece.range = indexes_.at(ranges[piece.range].partition);
      return store(std::move(piece));
    };
    return read_ranges(cluster, ranges, run_.meter, std::move(reading));
  }

  // Records that are deleted right after their processing would be gone after the rounds. So they are read as they
  // arrive, over connections of their own, on which a waiting fetch does not delay the rounds.
  Task<Result<>> observe_and_follow() {
    LogRanges followed;
    for (const LogRange& range : ranges_) {
      if (run_.is_repartition_topic(range.partition.topic) || hints_.purged.contains(range.partition.topic))
        followed.push_back(range);
    }
    if (followed.empty()) co_return co_await observe();
    client::Cluster follower(run_.cluster.shard(), run_.cluster.config());
    const Result<> observed = co_await observe_beside(follower, followed);
    co_await follower.close();
    // After an error, read_rest() continues.
    for (const LogRange& range : followed) ranges_[indexes_.at(range.partition)].from = range.from;
    co_return observed;
  }

  Task<Result<>> observe_beside(client::Cluster& follower, LogRanges& followed) {
    DOHLE_CO_TRY(
        result_of(co_await client::Admin(follower).refresh_metadata(std::vector<std::string>{}), "reach the source"));
    const auto ends =
        co_await list_offsets(follower, followed, client::kLatestTimestamp, client::IsolationLevel::kReadUncommitted);
    for (std::size_t index = 0; index < followed.size(); ++index) followed[index].to = ends[index];
    // What is deleted before the rounds is not part of the point, and the commit that allowed its deletion is.
    const auto skip = [&](std::size_t range, std::int64_t start) {
      run_.skip_deleted(followed[range].partition, start);
    };
    DOHLE_CO_TRY(co_await read(follower, followed, {.skip = skip}));
    runtime::StopSource stop;
    std::vector<Task<Result<>>> following;
    following.push_back(read(follower, followed, {.follows_until = &stop}));
    auto results = runtime::start_all(std::move(following));
    const Result<> observed = co_await observe();
    stop.stop();
    for (const auto outcomes = co_await results; const Result<>& result : outcomes) DOHLE_CO_TRY(result);
    co_return observed;
  }

  Task<Result<>> read_rest() {
    co_await check_metadata();
    for (std::size_t index = 0; index < ranges_.size(); ++index) ranges_[index].to = rounds_.ends.back()[index];
    finder_.emplace(std::move(rounds_));
    for (const TransactionalBatch& batch : std::exchange(early_batches_, {})) add_transactional(batch);
    run_.meter.begin("Copying", count_offsets(ranges_));
    const auto skip = [this](std::size_t range, std::int64_t start) {
      const TopicPartition& partition = ranges_[range].partition;
      add_sentence(window_.doubts,
                   fmt::format("The newest records of {} were deleted before they were read", partition.topic));
      if (run_.log_of(partition) == nullptr) return;
      run_.skip_deleted(partition, start);
      hints_.purged.insert(partition.topic);
      window_.was_overtaken = true;
    };
    DOHLE_CO_TRY(co_await read(run_.cluster, ranges_, {.skip = skip}));
    co_return check_ranges(ranges_, "read");
  }

  // Records which producers are idle before the next round, and returns those that are committing.
  Task<Result<std::set<std::int64_t>>> list_transactions() {
    std::vector<Task<TransactionListing>> requests;
    for (const auto& [id, node] : run_.cluster.metadata().nodes)
      requests.push_back(run_.cluster.send(id, protocol::ListTransactionsRequest{}));
    auto listings = co_await runtime::start_all(std::move(requests));
    std::set<std::int64_t> committing;
    for (TransactionListing& listing : listings) {
      if (listing && listing->body.error_code != 0) listing = client::failure(listing->body.error_code);
      if (!listing) co_return fail(error_of(listing.error(), "list the transactions"));
      for (const auto& listed : listing->body.transaction_states) {
        if (listed.transaction_state.get() == "PrepareCommit") committing.insert(listed.producer_id);
      }
    }
    // A deposed coordinator may list a producer too.
    for (const TransactionListing& listing : listings) {
      for (const auto& listed : listing->body.transaction_states) {
        const bool is_idle = !committing.contains(listed.producer_id);
        rounds_.idle[listed.producer_id] |= std::uint64_t{is_idle ? 1U : 0U} << rounds_.ends.size();
      }
    }
    co_return committing;
  }

  // Until the transactions that were committing have written their markers, so that they need no boundary.
  Task<Result<>> await_commits() {
    constexpr int kMaxListings = 30;
    for (int listings = 0; listings < kMaxListings; ++listings) {
      DOHLE_CO_ASSIGN(const auto committing, co_await list_transactions());
      if (std::ranges::all_of(committing, [this](std::int64_t producer) { return rounds_.idle[producer] != 0; })) break;
      co_await runtime::sleep_for(std::chrono::milliseconds(1 + listings));
    }
    co_return Result<>{};
  }

  Task<Result<>> observe() {
    constexpr std::size_t kUsualRounds = 12;
    constexpr std::size_t kRoundsPerPause = 4;
    DOHLE_CO_TRY(co_await await_commits());
    const std::set<std::string>& watched = hints_.watched;
    const std::size_t count = rounds_.idle.empty() ? kMinRounds : watched.empty() ? kUsualRounds : kMaxRounds;
    std::vector<bool> selected;
    for (const LogRange& range : ranges_) selected.push_back(watched.contains(range.partition.topic));
    for (std::size_t round = 0; round < count; ++round) {
      // A boundary needs two rounds in quick succession; the pauses let slow commits end.
      if (round > 0 && round % kRoundsPerPause == 0) co_await runtime::sleep_for(std::chrono::milliseconds(10));
      if (round > 0) DOHLE_CO_TRY(co_await list_transactions());
      const bool asks_all = watched.empty() || round < 2 || round + 2 >= count;
      auto ends = co_await list_offsets(run_.cluster, ranges_, client::kLatestTimestamp,
                                        client::IsolationLevel::kReadUncommitted, asks_all ? nullptr : &selected);
      rounds_.ends.push_back(std::move(ends));
      DOHLE_CO_TRY(check_ranges(ranges_, "list the end of"));
    }
    // After the last round, so that --at never restores a record that was written after its time.
    run_.manifest.summary.time_ms = run_.wall_ms();
    co_return Result<>{};
  }

  [[nodiscard]] bool has_changed(const client::TopicInfo& info) const {
    const auto copied = run_.manifest.topics.find(info.name);
    if (info.name == kConsumerOffsetsTopic) {
      if (run_.cluster.metadata().topic(info.name) == nullptr) return true;
    } else if (!run_.copies_topic(info.name)) {
      return false;
    } else if (copied == run_.manifest.topics.end() || copied->second.id != info.id ||
               copied->second.logs.size() < info.partitions.size()) {
      return true;
    }
    return std::ranges::any_of(info.partitions, [&](const client::PartitionInfo& partition) {
      const auto index = indexes_.find({info.name, partition.index});
      return index != indexes_.end() && partition.leader_epoch > ranges_[index->second].leader_epoch;
    });
  }

  // A transaction may have written to a new partition, or to a leader whose predecessor still responded to the rounds.
  // The broker that took the write knows that.
  Task<void> check_metadata() {
    protocol::MetadataRequest request;
    request.topics.reset();
    request.allow_auto_topic_creation = false;
    const auto nodes = run_.cluster.metadata().nodes;
    for (const auto& [id, node] : nodes) {
      const auto reply = co_await run_.cluster.send(id, request);
      client::ClusterMetadata view;
      if (reply) view.update(reply->body, true);
      if (!reply) add_sentence(window_.doubts, error_of(reply.error(), "check for new partitions").message);
      for (const auto& [name, info] : view.topics) {
        if (info.partitions.empty() || !has_changed(info)) continue;
        add_sentence(window_.doubts, fmt::format("The partitions or leaders of {} changed at that moment", name));
      }
    }
  }

  Result<> add_offset_commit(std::size_t range, const records::BatchView& batch, const records::RecordView& record) {
    const Bytes key_bytes = record.key.value_or(Bytes{});
    if (protocol::coordinator_record_type(key_bytes).value_or(-1) != protocol::OffsetCommitKey::kType) return {};
    DOHLE_ASSIGN(const auto any_key, protocol::decode_group_key(key_bytes));
    const auto& key = std::get<protocol::OffsetCommitKey>(any_key);
    const auto partition = indexes_.find({key.topic.str(), key.partition});
    if (partition == indexes_.end() || !run_.options.names.copies_group(key.group.get())) return {};
    OffsetCommit commit{{key.group.str(), partition->second}, {}, record.offset.value()};
    if (record.value) {
      DOHLE_ASSIGN(const auto value, protocol::decode_group_value(protocol::OffsetCommitKey::kType, *record.value));
      const auto& committed = std::get<protocol::OffsetCommitValue>(value);
      commit.value = {committed.offset, -1, committed.metadata.str()};
    }
    finder_->add_commit(range, batch.is_transactional() ? std::optional(batch.producer_id().value()) : std::nullopt,
                        std::move(commit));
    return {};
  }

  void add_transactional(const TransactionalBatch& batch) {
    if (!finder_) return early_batches_.push_back(batch);
    if (batch.first >= ranges_[batch.range].to) return;
    if (!batch.marker) return finder_->add_records(batch.range, batch.producer, batch.epoch, batch.first, batch.last);
    finder_->add_marker(batch.range, batch.producer, batch.epoch, batch.first,
                        batch.marker == records::ControlType::kCommit);
  }

  Result<> add_batch(std::size_t range, const records::BatchView& batch) {
    TransactionalBatch header{range, batch.producer_id().value(), batch.producer_epoch(), batch.base_offset().value(),
                              batch.last_offset().value()};
    if (batch.is_control()) {
      return records::for_each(batch, [&](const records::RecordView& record) -> Result<> {
        using enum records::ControlType;
        DOHLE_ASSIGN(header.marker, records::decode_control_key(record.key.value_or(Bytes{})));
        if (header.marker == kCommit || header.marker == kAbort) add_transactional(header);
        return {};
      });
    }
    if (batch.is_transactional()) add_transactional(header);
    if (ranges_[range].partition.topic != kConsumerOffsetsTopic) return {};
    return records::for_each(
        batch, [&](const records::RecordView& record) { return add_offset_commit(range, batch, record); });
  }

  Task<Result<>> store(FetchedPiece piece) {
    const TopicPartition& partition = ranges_[piece.range].partition;
    // The cleaner may have removed a record for one that is not included.
    if (piece.has_gap && run_.is_compacted(partition.topic))
      add_sentence(window_.doubts,
                   fmt::format("{} was compacted before its newest records were read", partition.topic));
    records::BatchCursor cursor(piece.batches);
    while (const auto batch = cursor.next().value_or(std::nullopt)) {
      const Result<> added = add_batch(piece.range, *batch);
      if (added) continue;
      add_sentence(window_.doubts, fmt::format("A record of {}-{} cannot be read: {}", partition.topic,
                                               partition.partition, added.error().message));
    }
    const Log* log = run_.log_of(partition);
    if (log == nullptr) co_return Result<>{};
    DOHLE_CO_TRY(run_.check_records(partition.topic, piece.batches));
    co_return co_await run_.writer.add("tail", {.log = log->id, .from = piece.from, .to = piece.to}, piece.batches);
  }

  void apply(const Cut& cut) {
    for (const LogRange& range : ranges_) {
      if (Log* const log = run_.log_of(range.partition)) log->end = std::max(log->stable, range.to);
    }
    std::map<std::int64_t, std::vector<HiddenRun>> hidden;  // by log id
    for (const HiddenRun& run : cut.hidden) {
      if (const Log* log = run_.log_of(ranges_[run.partition].partition)) hidden[log->id].push_back(run);
    }
    for (Pack& pack : window_.tail) {
      for (Chunk& chunk : pack.chunks) {
        for (const HiddenRun& run : hidden[chunk.log]) {
          if (run.first < chunk.to && run.marker >= chunk.from) chunk.hidden.push_back({run.producer, run.first});
        }
      }
    }
    for (const auto& [key, commit] : cut.offsets)
      run_.manifest.groups[key.first].offsets[ranges_[key.second].partition] = commit.value;
    for (const std::int64_t producer : cut.unresolved) {
      add_sentence(window_.doubts,
                   fmt::format("The transactions of producer id {} could not be separated, so one may be included in "
                               "part: it commits too often or too slowly, or the backup may not describe its "
                               "transactional id",
                               producer));
    }
  }

  BackupRun& run_;
  LogRanges ranges_;
  WindowHints& hints_;
  std::map<TopicPartition, std::size_t> indexes_;  // of `ranges_`
  Rounds rounds_;
  std::optional<CutFinder> finder_;                // after the rounds
  std::vector<TransactionalBatch> early_batches_;  // read before that
  Window window_;
};

}  // namespace

Task<Result<Window>> take_window(BackupRun& run, LogRanges ranges, WindowHints& hints) {
  WindowTaker taker(run, std::move(ranges), hints);
  co_return co_await taker.take();
}

}  // namespace dohle::backup
