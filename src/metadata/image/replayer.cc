#include <utility>

#include <image/record_codec.h>
#include <metadata/delta.h>

namespace dohle::metadata {

// Does nothing for other records than transaction markers.
Result<> MetadataReplayer::replay_marker(std::int64_t type, Offset offset, const Provenance& end) {
  if (type == protocol::BeginTransactionRecord::kType) {
    if (transaction_start_) return fail(Errc::kCorrupt, "A metadata transaction begins inside another one.");
    transaction_start_ = offset;
    static_cast<void>(delta_.apply(end));  // so that the copy shares nothing mutable
    before_transaction_ = delta_;
  } else if (type == protocol::EndTransactionRecord::kType || type == protocol::AbortTransactionRecord::kType) {
    if (!transaction_start_) return fail(Errc::kCorrupt, "A metadata transaction ends that did not begin.");
    transaction_start_.reset();
    if (type == protocol::AbortTransactionRecord::kType) delta_ = std::move(*before_transaction_);
  }
  return {};
}

MetadataUpdate MetadataReplayer::give_out(ImageRef next, MetadataChanges changes) {
  MetadataUpdate update{std::move(image_), next, std::make_shared<const MetadataChanges>(std::move(changes))};
  image_ = std::move(next);
  before_transaction_.reset();
  delta_ = MetadataDelta(image_);
  return update;
}

Result<std::optional<MetadataUpdate>> MetadataReplayer::replay_batch(Offset base_offset, std::span<const Bytes> records,
                                                                     const Provenance& end) {
  Offset offset = base_offset;
  for (const Bytes record : records) {
    DOHLE_TRY(delta_.replay(record));
    DOHLE_TRY(replay_marker(record_type(record), offset, end));
    offset = offset.next();
  }
  if (transaction_start_) return std::nullopt;
  return give_out(delta_.apply(end), delta_.changes());
}

void MetadataReplayer::begin_snapshot() {
  transaction_start_.reset();
  delta_ = MetadataDelta(MetadataImage::empty());
}

Result<> MetadataReplayer::add_to_snapshot(std::span<const Bytes> records) {
  for (const Bytes record : records) DOHLE_TRY(delta_.replay(record));
  return {};
}

MetadataUpdate MetadataReplayer::finish_snapshot(const Provenance& provenance) {
  ImageRef next = delta_.apply(provenance);
  MetadataChanges changes = compare(*image_, *next);
  return give_out(std::move(next), std::move(changes));
}

}  // namespace dohle::metadata
