#include "log/append.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <records/batch.h>

namespace dohle::storage {

namespace {

std::optional<records::Compression> target_compression(const LogConfig& config) {
  using records::CompressionType;
  switch (config.compression) {
    case BrokerCompression::kProducer:
      return std::nullopt;
    case BrokerCompression::kUncompressed:
      return records::Compression{CompressionType::kNone, std::nullopt};
    case BrokerCompression::kGzip:
      return records::Compression{CompressionType::kGzip, config.gzip_level};
    case BrokerCompression::kSnappy:
      return records::Compression{CompressionType::kSnappy, std::nullopt};
    case BrokerCompression::kLz4:
      return records::Compression{CompressionType::kLz4, config.lz4_level};
    case BrokerCompression::kZstd:
      return records::Compression{CompressionType::kZstd, config.zstd_level};
  }
  return std::nullopt;
}

}  // namespace

records::ValidationConfig validation_config(const LogConfig& config, const AppendOptions& options, std::int64_t now_ms,
                                            LeaderEpoch epoch, Offset next) {
  return {.target = target_compression(config),
          .timestamp_type = config.timestamp_type == TimestampType::kLogAppendTime
                                ? records::TimestampType::kLogAppendTime
                                : records::TimestampType::kCreateTime,
          .timestamp_before_max_ms = config.timestamp_before_max_ms,
          .timestamp_after_max_ms = config.timestamp_after_max_ms,
          .now_ms = now_ms,
          .max_message_bytes = config.max_message_bytes,
          .compacted = config.cleanup_compact,
          .origin = options.origin == AppendOrigin::kClient ? records::AppendOrigin::kClient
                                                            : records::AppendOrigin::kCoordinator,
          .leader_epoch = epoch,
          .next_offset = next,
          .max_compressed_record_bytes = config.max_decompressed_message_bytes};
}

Append append_of_validated(records::Validated&& validated, const AppendOptions& options, std::int64_t now_ms) {
  return Append{.bytes = std::move(validated.bytes),
                .origin = options.origin,
                .info = {.first_offset = validated.first_offset,
                         .last_offset = validated.last_offset,
                         .max_timestamp = validated.max_timestamp_ms,
                         .log_append_time = validated.log_append_time_ms,
                         .record_count = validated.record_count},
                .update = {},
                .transaction = options.transaction,
                .now_ms = now_ms,
                .is_recent = true,
                .awaits_commit = options.awaits_commit};
}

Result<Append> append_of_given(const Slice& records, LeaderEpoch epoch, AppendOrigin origin, std::int64_t now_ms) {
  AppendInfo info;
  records::BatchCursor cursor(records.bytes());
  std::size_t valid_bytes = 0;
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch) break;
    if (origin == AppendOrigin::kRaftLeader && batch->leader_epoch() != epoch) {
      return fail(Errc::kInvalidRecord,
                  fmt::format("the batch has leader epoch {}, not {}", batch->leader_epoch().value(), epoch.value()));
    }
    // A leader that lost its office meanwhile: only what belongs to the epoch that was fetched from is kept.
    if (origin == AppendOrigin::kReplication && batch->leader_epoch() > epoch) break;
    const Offset first = info.last_offset == kNoOffset ? batch->base_offset() : info.first_offset;
    if (info.last_offset != kNoOffset && batch->base_offset() <= info.last_offset) {
      return fail(Errc::kInvalidRecord,
                  fmt::format("offset {} comes after {}", batch->base_offset().value(), info.last_offset.value()));
    }
    if (batch->last_offset() < batch->base_offset()) return fail(Errc::kCorrupt, "a batch ends before it begins");
    // One append goes to one segment, whose indexes have 32-bit relative offsets.
    if (first < Offset(0) || batch->last_offset() - first > std::numeric_limits<std::int32_t>::max()) {
      return fail(Errc::kCorrupt, fmt::format("offsets {} to {} cannot be in one segment", first.value(),
                                              batch->last_offset().value()));
    }
    if (!batch->crc_ok())
      return fail(Errc::kCorrupt, fmt::format("the batch at offset {} is damaged", batch->base_offset().value()));
    info.first_offset = first;
    info.last_offset = batch->last_offset();
    info.max_timestamp = std::max(info.max_timestamp, batch->max_timestamp());
    info.record_count += batch->record_count().value_or(1);
    valid_bytes = cursor.consumed();
  }
  return Append{.bytes = records.sub(0, valid_bytes),
                .origin = origin,
                .info = info,
                .update = {},
                .transaction = {},
                .now_ms = now_ms};
}

Result<> describe_batches(Bytes bytes, BatchPlaces& into) {
  into.clear();
  std::uint64_t position = 0;
  records::BatchCursor cursor(bytes);
  for (;;) {
    DOHLE_ASSIGN(const auto batch, cursor.next());
    if (!batch) return {};
    into.push_back({.position = position,
                    .size = batch->size_bytes(),
                    .magic = batch->magic(),
                    .base_offset = batch->base_offset(),
                    .last_offset = batch->last_offset(),
                    .leader_epoch = batch->leader_epoch(),
                    .max_timestamp = batch->max_timestamp()});
    position += batch->size_bytes();
  }
}

}  // namespace dohle::storage
