#include <metadata/loader.h>

#include <utility>

#include <fmt/format.h>

#include <base/log.h>

namespace dohle::metadata {
namespace {

constexpr std::string_view kModule = "metadata";
// Less is replayed sooner than a snapshot is written.
constexpr std::int64_t kWorthASnapshotBytes = 64 << 10;
// How much log may follow the last snapshot while the listener needs it: days of NoOp records, or a few power cuts
// with 100,000 partitions.
constexpr std::int64_t kMaxPostponedBytes = 64 << 20;

}  // namespace

MetadataLoader::MetadataLoader(runtime::Shard& shard, raft::RaftNode& raft, runtime::IoThread& io, Publisher& publisher,
                               SnapshotPolicy policy, std::function<void(Error)> fault)
    : shard_(shard),
      raft_(raft),
      io_(io),
      publisher_(publisher),
      policy_(policy),
      fault_(std::move(fault)),
      last_snapshot_(shard.clock().now()) {}

runtime::Task<void> MetadataLoader::leave_snapshot() {
  co_await gate_.wait_empty();
  if (faulted_ || bytes_since_snapshot_ < kWorthASnapshotBytes) co_return;
  begin_snapshot();
  co_await gate_.wait_empty();
}

runtime::Task<void> MetadataLoader::close() { co_await gate_.wait_empty(); }

bool MetadataLoader::has_caught_up() {
  if (!caught_up_) {
    const auto high_watermark = raft_.high_watermark();
    caught_up_ = high_watermark && image()->features().metadata_version() > 0 &&
                 image()->last_offset().next() >= *high_watermark;
  }
  return caught_up_;
}

void MetadataLoader::report(Error error) {
  faulted_ = true;
  log::error(kModule, "{}", error.message);
  publisher_.close();  // nothing will be published any more
  fault_(std::move(error));
}

void MetadataLoader::on_commit(const raft::CommittedBatch& batch) {
  if (faulted_) return;
  const Provenance end{batch.last_offset, batch.epoch, batch.append_timestamp_ms, raft_.kraft_version()};
  auto update = replayer_.replay_batch(batch.base_offset, batch.records, end);
  if (!update) {
    report({update.error().code,
            fmt::format("The metadata log cannot be replayed at offsets {} to {}: {}", batch.base_offset.value(),
                        batch.last_offset.value(), update.error().message)});
    return;
  }
  bytes_since_snapshot_ += static_cast<std::int64_t>(batch.size_bytes);
  if (!*update) return;
  if (leadership_ != nullptr) leadership_->on_batch_committed(**update);
  publisher_.publish(std::move(**update));
  maybe_snapshot();
}

Result<> MetadataLoader::load_bootstrap(raft::SnapshotReader& snapshot) {
  DOHLE_ASSIGN(bootstrap_records_, snapshot.read_all());
  return {};
}

Result<> MetadataLoader::load_snapshot(raft::SnapshotReader& snapshot) {
  replayer_.begin_snapshot();
  DOHLE_TRY(snapshot.for_each([this](Bytes record) { return replayer_.add_to_snapshot({&record, 1}); }));
  const raft::SnapshotId id = snapshot.id();
  MetadataUpdate update = replayer_.finish_snapshot(
      {id.offset.prev(), id.epoch, snapshot.last_contained_log_timestamp_ms(), raft_.kraft_version()});
  if (leadership_ != nullptr) leadership_->on_snapshot_loaded();  // it reads the new image()
  publisher_.publish(std::move(update));
  bytes_since_snapshot_ = 0;
  last_snapshot_ = shard_.clock().now();
  return {};
}

void MetadataLoader::on_load_snapshot(raft::SnapshotReader& snapshot) {
  if (faulted_) return;
  const bool bootstrap = snapshot.id() == raft::kBootstrapSnapshotId;
  if (auto loaded = bootstrap ? load_bootstrap(snapshot) : load_snapshot(snapshot); !loaded) {
    report({loaded.error().code, fmt::format("The metadata snapshot {} cannot be loaded: {}",
                                             raft::snapshot_name(snapshot.id()), loaded.error().message)});
  }
}

void MetadataLoader::on_leader_change(const raft::LeaderAndEpoch& leader) {
  if (!faulted_ && leadership_ != nullptr) leadership_->on_leader_change(leader);
}

void MetadataLoader::maybe_snapshot() {
  const bool enough = bytes_since_snapshot_ >= policy_.max_new_bytes;
  const bool late = policy_.max_interval.count() > 0 && shard_.clock().now() - last_snapshot_ >= policy_.max_interval;
  if (enough || late) begin_snapshot();
}

void MetadataLoader::begin_snapshot() {
  if (leadership_ != nullptr && leadership_->needs_log() && bytes_since_snapshot_ < kMaxPostponedBytes) return;
  if (snapshotting_ || image()->features().metadata_version() == 0) return;
  snapshotting_ = true;
  bytes_since_snapshot_ = 0;
  last_snapshot_ = shard_.clock().now();
  runtime::spawn(write_snapshot(gate_.enter(), image()));
}

runtime::Task<void> MetadataLoader::write_snapshot([[maybe_unused]] runtime::Gate::Pass pass, ImageRef image) {
  const Provenance& end = image->provenance();
  auto writer = raft_.create_snapshot({end.last_offset.next(), end.last_epoch}, end.last_append_ms);
  if (!writer) {
    log::warn(kModule, "No snapshot at offset {}: {}", end.last_offset.value(), writer.error().message);
  } else if (*writer != nullptr) {
    raft::SnapshotWriter& target = **writer;
    const auto append = [&target](const EncodedRecord& record) { return target.append({&record, 1}); };
    // The image is immutable and the writer is ours alone. Named first: gcc and clang differ on temporaries inside
    // co_await.
    auto fill = runtime::run_on(io_, [append, image] { return write_image(*image, append); });
    Result<> finished = co_await std::move(fill);
    if (finished) finished = co_await raft_.finish_snapshot(std::move(*writer));
    if (finished) {
      log::info(kModule, "Wrote a metadata snapshot up to offset {}.", end.last_offset.value());
    } else {
      log::error(kModule, "The metadata snapshot up to offset {} failed: {}", end.last_offset.value(),
                 finished.error().message);
    }
  }
  snapshotting_ = false;
}

}  // namespace dohle::metadata
