#include "target/record_writer.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/crc32c.h>
#include <mirror/forwarding/batch_forwarder.h>

#include "cluster/kafka_result.h"
#include "cluster/log_ranges.h"
#include "stored/chunk_reader.h"

namespace dohle::backup {
namespace {

using runtime::Task;

// Of the offsets, timestamps and records of the batches that have records. The target changes the rest.
std::uint32_t digest_batches(Bytes batches, std::uint32_t digest) {
  namespace layout = records::layout;
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) {
    if (batch->record_count().value_or(0) == 0) continue;
    const Bytes bytes = batch->bytes();
    const auto bits = static_cast<std::uint8_t>(batch->attribute_bits() & ~records::attributes::kTransactional);
    for (const Bytes part :
         {bytes.first(layout::kLength), Bytes(&bits, 1),
          bytes.first(layout::kProducerId).subspan(layout::kLastOffsetDelta), bytes.subspan(layout::kRecordCount)}) {
      digest = crc32c(part, digest);
    }
  }
  return digest;
}

// The packer rebuilds batches of old formats and the one in which a log starts, so its output is what counts.
Result<std::uint32_t> digest_as_written(client::FetchedBatches fetched, std::uint32_t digest) {
  const auto packer = mirror::BatchPacker::keeping_offsets(fetched.from, false);
  packer->add(std::move(fetched));
  while (!packer->empty()) {
    DOHLE_ASSIGN(const mirror::OutgoingBatch packed, packer->next({.merged_bytes = SIZE_MAX}));
    for (const Slice& part : packed.parts) digest = digest_batches(part.bytes(), digest);
  }
  return digest;
}

client::FetchedBatches starting_at(client::FetchedBatches fetched, std::int64_t from) {
  fetched.from = std::max(fetched.from, from);
  std::erase_if(fetched.batches, [from](const Slice& batch) {
    return records::BatchView::parse(batch.bytes())->last_offset().value() < from;
  });
  return fetched;
}

class RecordWriter {
 public:
  RecordWriter(client::Cluster& target, Archive& archive, Meter& meter, const Manifest& manifest,
               const RestorePlan& plan, Damage* damage)
      : cluster_(target),
        archive_(archive),
        meter_(meter),
        manifest_(manifest),
        damage_(damage),
        names_(map_keys(plan)) {
    for (const auto& [name, topic] : plan) {
      for (std::int32_t index = 0; const Log& log : topic.stored->logs) {
        by_log_[log.id] = partitions_.size();
        partitions_.push_back({.key = {name, index++}, .log = &log, .link = &topic.link, .digested = log.start});
      }
    }
  }

  Task<Result<>> run() {
    DOHLE_CO_TRY(co_await repeat_while_progressing(&RecordWriter::write_pass));
    DOHLE_CO_TRY(co_await repeat_while_progressing(&RecordWriter::verify_pass));
    for (const Partition& partition : partitions_) {
      if (partition.target_digest == partition.digest) continue;
      co_return fail(Errc::kCorrupt, fmt::format("The records of {}-{} on the target differ from the backup's",
                                                 partition.key.topic, partition.key.partition));
    }
    co_return Result<>{};
  }

 private:
  struct Partition {
    TopicPartition key;
    const Log* log = nullptr;
    const std::string* link = nullptr;
    std::int64_t digested = 0;  // `digest` covers the stored records before this offset
    std::uint32_t digest = 0;
    std::int64_t target_end = 0;  // at the start of this pass; INT64_MAX once the pass writes no more to it
    std::int64_t verified = 0;    // `target_digest` covers the target's records before this offset
    std::uint32_t target_digest = 0;
  };

  // Repeats a pass that fails for a temporary reason, unless nothing has advanced for default.api.timeout.ms.
  Task<Result<>> repeat_while_progressing(Task<Result<>> (RecordWriter::*pass)()) {
    for (progressed_ms_ = cluster_.now().ms();;) {
      Result<> passed = co_await (this->*pass)();
      if (passed || passed.error().code != kClusterChanged) co_return passed;
      if (cluster_.now().ms() - progressed_ms_ > cluster_.config().default_api_timeout_ms) co_return passed;
      if (!co_await runtime::sleep_for(std::chrono::milliseconds(200), &cluster_.stop())) co_return passed;
    }
  }

  Task<Result<LogRanges>> span_target() {
    DOHLE_CO_TRY(result_of(co_await cluster_.refresh_metadata(names_), "find the leaders"));
    LogRanges ranges;
    for (const Partition& partition : partitions_) ranges.push_back(range_at_leader(cluster_, partition.key));
    co_await span_logs(cluster_, ranges, client::IsolationLevel::kReadUncommitted);
    DOHLE_CO_TRY(check_ranges(ranges, "find the end of"));
    co_return ranges;
  }

  Task<Result<>> await_backlog(mirror::BatchForwarder& forwarder, bool until_idle) {
    constexpr std::size_t kMaxBacklogBytes = std::size_t{24} << 20U;
    forwarder.send_due();
    while (until_idle ? !forwarder.is_idle() : forwarder.bytes() > kMaxBacklogBytes) {
      if (const auto stall = forwarder.stall(cluster_.config().default_api_timeout_ms))
        co_return fail(Errc::kTimedOut, "Failed to write to the target: " + *stall);
      if (!co_await runtime::sleep_for(std::chrono::milliseconds(2), &cluster_.stop()))
        co_return fail(Errc::kCancelled, "Stopped");
    }
    co_return Result<>{};
  }

  Result<> write_chunk(mirror::BatchForwarder& forwarder, const Chunk& chunk, Bytes bytes) {
    Partition& partition = partitions_[by_log_.at(chunk.log)];
    const Slice frame = Slice::copy_of(bytes);
    // From the chunk's start, because an earlier abort marker ends a hidden transaction.
    client::FetchedRecords records(partition.key, frame, frame.bytes(), chunk.from, chunk.hidden,
                                   client::IsolationLevel::kReadCommitted, false);
    client::FetchedBatches fetched{.partition = partition.key, .from = chunk.from, .to = {chunk.to}, .batches = {}};
    if (const auto taken = records.take_batches(fetched.batches, fetched.marker_times); !taken)
      return fail(Errc::kCorrupt, taken.error().message);
    if (chunk.to > partition.digested) {
      DOHLE_ASSIGN(partition.digest, digest_as_written(starting_at(fetched, partition.digested), partition.digest));
      partition.digested = chunk.to;
    }
    if (chunk.to > partition.target_end) forwarder.add(starting_at(std::move(fetched), partition.target_end));
    return {};
  }

  Task<Result<>> send_pack(mirror::BatchForwarder& forwarder) {
    DOHLE_CO_TRY(co_await await_backlog(forwarder, false));
    co_return dropped_.has_value() || dropped_.error().code == kClusterChanged ? Result<>{} : dropped_;
  }

  WantedOffsets start_partitions(mirror::BatchForwarder& forwarder, const LogRanges& ranges) {
    WantedOffsets wanted;
    for (std::size_t index = 0; index < ranges.size(); ++index) {
      Partition& partition = partitions_[index];
      const LogRange& range = ranges[index];
      const Log& log = *partition.log;
      partition.target_end = std::max(range.to, log.start);
      wanted[log.id] = {std::min(partition.digested, partition.target_end), log.end};
      forwarder.start(partition.key, {partition.key, {}, *partition.link},
                      mirror::BatchPacker::keeping_offsets(range.to, range.from == range.to && range.to < log.start));
      if (range.to < log.start)
        forwarder.add({.partition = partition.key, .from = log.start, .to = {log.start}, .batches = {}});
    }
    return wanted;
  }

  // After a kill it also reads what the target already has, for the digest.
  Task<Result<>> write_pass() {
    DOHLE_CO_ASSIGN(const LogRanges ranges, co_await span_target());
    dropped_ = {};
    const auto stored = [this](const auto&... /*batch*/) { progressed_ms_ = cluster_.now().ms(); };
    const auto dropped = [this](const TopicPartition& key, const std::string& rejection, bool /*may_be_written*/) {
      std::ranges::lower_bound(partitions_, key, {}, &Partition::key)->target_end = INT64_MAX;
      const std::string what = fmt::format("Failed to write to {}-{}: ", key.topic, key.partition);
      if (!rejection.empty()) dropped_ = fail(Errc::kInvalidRequest, what + rejection);
      if (dropped_) dropped_ = fail(kClusterChanged, what + "its end has moved");
    };
    mirror::BatchForwarder forwarder(cluster_, {.max_request_size = std::size_t{4} << 20U}, {stored, dropped});
    const ChunkReading reading{
        .phase = "Writing",
        .visit = [&](const Chunk& chunk, Bytes batches) { return write_chunk(forwarder, chunk, batches); },
        .after_pack = [&] { return send_pack(forwarder); },
        .damage = damage_};
    Result<> written = co_await read_packs(archive_, manifest_, start_partitions(forwarder, ranges), meter_, reading);
    if (written) written = co_await await_backlog(forwarder, true);
    co_await forwarder.close();
    co_return written ? dropped_ : written;
  }

  Task<Result<>> digest_target(FetchedPiece piece) {
    Partition& partition = partitions_[piece.range];
    partition.target_digest = digest_batches(piece.batches, partition.target_digest);
    partition.verified = piece.to;
    progressed_ms_ = cluster_.now().ms();
    co_return Result<>{};
  }

  Task<Result<>> verify_pass() {
    DOHLE_CO_ASSIGN(LogRanges ranges, co_await span_target());
    for (std::size_t index = 0; index < ranges.size(); ++index) {
      LogRange& range = ranges[index];
      const Log& log = *partitions_[index].log;
      if (range.from > log.start || range.to != log.end) {
        co_return fail(
            Errc::kCorrupt,
            fmt::format("{}-{} has the offsets [{}, {}) on the target, and [{}, {}) in the backup",
                        range.partition.topic, range.partition.partition, range.from, range.to, log.start, log.end));
      }
      range.from = std::max(range.from, partitions_[index].verified);
    }
    meter_.begin("Verifying", count_offsets(ranges));
    const auto visit = [this](FetchedPiece piece) { return digest_target(std::move(piece)); };
    DOHLE_CO_TRY(co_await read_ranges(cluster_, ranges, meter_, {.visit = visit}));
    co_return check_ranges(ranges, "verify");
  }

  client::Cluster& cluster_;
  Archive& archive_;
  Meter& meter_;
  const Manifest& manifest_;
  Damage* damage_;
  std::vector<std::string> names_;
  std::vector<Partition> partitions_;           // ascending
  std::map<std::int64_t, std::size_t> by_log_;  // into `partitions_`
  std::int64_t progressed_ms_ = 0;
  Result<> dropped_;  // why this pass has stopped writing to a partition
};

}  // namespace

Task<Result<>> write_records(client::Cluster& target, Archive& archive, Meter& meter, const Manifest& manifest,
                             const RestorePlan& plan, Damage* damage) {
  RecordWriter writer(target, archive, meter, manifest, plan, damage);
  co_return co_await writer.run();
}

}  // namespace dohle::backup
