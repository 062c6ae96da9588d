#include "remote/segment_upload.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <base/crc32c.h>
#include <base/mark.h>
#include <fmt/format.h>
#include <objects/part_cutter.h>
#include <storage/batch_scan.h>
#include <storage/tiered_log.h>
#include <tiering/segment_encoder.h>

#include "remote/segment_removal.h"

namespace dohle::broker {
namespace {

using runtime::Task;

class SegmentUpload {
 public:
  SegmentUpload(RemoteContext& context, PartitionRef partition, SegmentRef ref)
      : context_(context),
        store_(*context.resources.store),
        partition_(std::move(partition)),
        epoch_(partition_->leader_epoch()),
        log_(&partition_->log()),
        local_(*log_),
        ref_(std::move(ref)),
        stem_(context.stem(ref_)) {}

  Task<Result<>> run(bool* may_finish) {
    const Offset base = ref_.segment.start;
    DOHLE_CO_ASSIGN(const runtime::FileRange file, co_await local_.open_segment(base));
    DOHLE_CO_ASSIGN(const storage::LogState state, co_await local_.state_at(ref_.segment.end));
    DOHLE_CO_ASSIGN(const std::string aborted, local_.transaction_index(base));
    ref_.segment.size = static_cast<std::uint32_t>(file.length);
    ref_.segment.is_txn_index_empty = aborted.empty();
    DOHLE_CO_TRY(custom_metadata(file.length));  // so that an upload does not fail at its end, again and again
    DOHLE_CO_TRY(check_wanted());
    const tiering::SegmentEvent started = context_.event(ref_, tiering::SegmentState::kCopyStarted);
    DOHLE_CO_TRY(co_await context_.metadata.write(ref_.partition, {&started, 1}));

    DOHLE_CO_ASSIGN(encoder_, co_await off_shard([&] {
                      return tiering::SegmentEncoder::make(started, context_.tiered.config.encoding,
                                                           context_.tiered.keys);
                    }));
    DOHLE_CO_TRY(co_await write_log(file));
    if (encoder_->has_transactions() || !aborted.empty()) DOHLE_CO_TRY(co_await check_transaction_index(aborted));
    DOHLE_CO_ASSIGN(const auto trailer, co_await off_shard([&] { return encoder_->finish(state, aborted); }));
    DOHLE_CO_TRY(co_await write_whole(tiering::kIndexesObject, trailer.indexes));
    DOHLE_CO_TRY(co_await write_whole(tiering::kManifestObject, trailer.manifest));
    DOHLE_CO_TRY(co_await withdraw_if_deleted());

    DOHLE_CO_ASSIGN(ref_.segment.custom_metadata, custom_metadata(stored_bytes_));
    DOHLE_CO_TRY(check_wanted());
    *may_finish = true;
    const tiering::SegmentEvent finished = context_.event(ref_, tiering::SegmentState::kCopyFinished);
    co_return co_await context_.metadata.write(ref_.partition, {&finished, 1});
  }

 private:
  static constexpr std::size_t kPartBytes = std::size_t{8} << 20U;

  struct Digest {
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    void add(std::string_view bytes) {
      size += bytes.size();
      crc = crc32c(as_bytes(bytes), crc);
    }
    friend bool operator==(const Digest&, const Digest&) = default;
  };

  template <typename Work>
  Task<std::invoke_result_t<Work&>> off_shard(Work work) {
    return runtime::run_on(*context_.resources.encoder, std::move(work));
  }

  [[nodiscard]] Result<> check_wanted() const {
    DOHLE_TRY(context_.check_open(*partition_));
    DOHLE_TRY(partition_->check_leader(kNoLeaderEpoch));
    const bool is_current = partition_->leader_epoch() == epoch_ && &partition_->log() == log_ &&
                            log_->config().tiering.enabled && log_->log_start() < ref_.segment.end;
    return is_current ? Result<>{} : fail(Errc::kNotLeader, "the upload is no longer needed");
  }

  // A later leader may have deleted the segment before its objects existed, and the sweep keeps a complete one.
  Task<Result<>> withdraw_if_deleted() {
    DOHLE_CO_TRY(co_await context_.metadata.sync(context_.metadata.source_of(ref_.partition)));
    const tiering::RemoteSegment* recorded = context_.metadata.find(ref_.partition).find(ref_.segment.id);
    if (recorded != nullptr && recorded->state != tiering::SegmentState::kDeleteStarted) co_return Result<>{};
    DOHLE_CO_TRY(co_await remove_segment_objects(&store_, stem_));
    co_return fail(Errc::kNotLeader, "the segment was deleted during its upload");
  }

  // Off the shard. True after the last batch.
  Result<bool> encode_part(storage::BatchFileReader& reader) {
    while (encoder_->output().size() < kPartBytes) {
      DOHLE_ASSIGN(const auto batch, reader.next());
      if (!batch) {
        DOHLE_TRY(encoder_->finish_log());
        return true;
      }
      DOHLE_TRY(encoder_->add(*batch));
    }
    return false;
  }

  Task<Result<>> wait_for_quota(std::uint64_t bytes) {
    replication::ReplicationQuota& quota = context_.tiered.copy_quota;
    const runtime::Clock& clock = context_.here.shard().clock();
    // In steps, because the quota may be raised.
    while (quota.pause(clock.now()) > runtime::Duration(0)) {
      const auto pause = std::min<runtime::Duration>(quota.pause(clock.now()), std::chrono::seconds(1));
      context_.counts[ref_.topic].copies.throttled += pause;
      co_await runtime::sleep_for(pause, &context_.stop);
      DOHLE_CO_TRY(check_wanted());
    }
    quota.record(bytes, clock.now());
    co_return check_wanted();
  }

  Task<Result<>> write_parts(const runtime::FileRange& file, const std::string& key, Digest& digest,
                             objects::PartCutter& cutter) {
    storage::BatchFileReader reader(file.file, 0, file.length);
    for (bool is_last = false; !is_last;) {
      const std::uint64_t encoded_before = digest.size;
      const auto encoded = co_await off_shard([&] {
        const std::size_t unsent = encoder_->output().size();
        auto done = encode_part(reader);
        digest.add(encoder_->output().substr(unsent));
        return done;
      });
      DOHLE_CO_TRY(co_await wait_for_quota(digest.size - encoded_before));
      if (!encoded) log_->suspect_damage({ref_.segment.start, ref_.segment.start.next()});
      DOHLE_CO_ASSIGN(is_last, encoded);
      if (is_last && cutter.fits_one_request(encoder_->output())) {
        DOHLE_CO_TRY(co_await store_.put(key, encoder_->output(), {}));
        co_return Result<>{};
      }
      while (cutter.has_part(encoder_->output(), is_last)) {
        DOHLE_CO_ASSIGN(const std::size_t sent, co_await cutter.send_part(encoder_->output()));
        encoder_->discard_output(sent);
      }
    }
    DOHLE_CO_TRY(co_await cutter.complete({}));
    co_return Result<>{};
  }

  Task<Result<>> write_log(const runtime::FileRange& file) {
    const std::string key = stem_ + std::string(tiering::kLogObject);
    Digest digest;
    objects::PartCutter cutter(store_, key, kPartBytes);
    const auto written = co_await write_parts(file, key, digest, cutter);
    if (!written) co_await cutter.abort();
    DOHLE_CO_TRY(written);
    co_return co_await verify(key, digest);
  }

  Task<Result<>> write_whole(std::string_view suffix, const std::string& content) {
    const std::string key = stem_ + std::string(suffix);
    DOHLE_CO_TRY(check_wanted());
    DOHLE_CO_TRY(co_await store_.put(key, content, {}));
    Digest digest;
    digest.add(content);
    co_return co_await verify(key, digest);
  }

  // The store's confirmation does not show that the object can be read. The last range reaches beyond the expected end.
  Task<Result<>> verify(const std::string& key, Digest expected) {
    Digest found;
    while (found.size < expected.size) {
      const std::uint64_t left = expected.size - found.size;
      const objects::ByteRange range{found.size, left <= kPartBytes ? left + 1 : kPartBytes};
      const auto bytes = co_await store_.get(key, range);
      if (!bytes && bytes.error().code != Errc::kOffsetOutOfRange) co_return fail(bytes.error());
      if (!bytes || bytes->empty()) break;
      found = co_await off_shard([digest = found, &bytes]() mutable {
        digest.add(*bytes);
        return digest;
      });
      DOHLE_CO_TRY(check_wanted());
    }
    if (expected.size == 0) DOHLE_CO_TRY(co_await store_.head(key));
    if (found != expected) {
      DOHLE_MARK("tiering.upload_failed_verification");
      co_return fail(Errc::kCorrupt, fmt::format("{} does not have the content that was written", key));
    }
    stored_bytes_ += found.size;
    co_return Result<>{};
  }

  // The index has no checksum. A scan compares it with the segment's markers, and rebuilds it if they differ.
  Task<Result<>> check_transaction_index(const std::string& uploaded) {
    constexpr double kFullSpeed = 1e12;
    DOHLE_CO_TRY(check_wanted());
    DOHLE_CO_TRY(co_await log_->scan_segment(ref_.segment.start, kFullSpeed, context_.stop));
    DOHLE_CO_ASSIGN(const std::string checked, local_.transaction_index(ref_.segment.start));
    co_return checked == uploaded ? Result<>{} : fail(Errc::kCorrupt, "the local transaction index was damaged");
  }

  [[nodiscard]] Result<std::string> custom_metadata(std::uint64_t stored_bytes) const {
    std::string custom = context_.names(ref_.partition, ref_.topic)
                             .custom_metadata(ref_.segment, context_.tiered.config.custom_fields, stored_bytes);
    const auto limit = context_.settings().get_int("remote.log.metadata.custom.metadata.max.bytes");
    if (std::cmp_less_equal(custom.size(), limit)) return custom;
    return fail(Errc::kInvalidConfig,
                fmt::format("the custom metadata has {} bytes, and remote.log.metadata.custom.metadata.max.bytes is {}",
                            custom.size(), limit));
  }

  RemoteContext& context_;
  objects::ObjectStore& store_;
  const PartitionRef partition_;
  const LeaderEpoch epoch_;
  storage::Log* const log_;  // valid after check_wanted()
  const storage::TieredLog local_;
  SegmentRef ref_;
  const std::string stem_;
  std::optional<tiering::SegmentEncoder> encoder_;
  std::uint64_t stored_bytes_ = 0;
};

}  // namespace

Task<Result<>> upload_segment(RemoteContext* context, PartitionRef partition, SegmentRef ref, bool* may_finish) {
  SegmentUpload upload(*context, std::move(partition), std::move(ref));
  co_return co_await upload.run(may_finish);
}

}  // namespace dohle::broker
