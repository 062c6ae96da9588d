#include "storage/saved_records.h"

#include <array>

#include <fmt/format.h>
#include <records/control.h>
#include <records/reader.h>

namespace dohle::app {

Result<SavedRecords> SavedRecords::open(runtime::FileSystem& files, const std::string& path) {
  DOHLE_ASSIGN(const auto file, files.open(path, runtime::OpenMode::kRead));
  DOHLE_ASSIGN(const std::uint64_t size, file->size());
  std::array<std::uint8_t, storage::TruncatedHeader::kMaxBytes> start{};
  DOHLE_ASSIGN(const std::size_t read, file->read_at(0, start));
  DOHLE_ASSIGN(const auto header, storage::TruncatedHeader::parse(as_text(Bytes(start).first(read))));
  SavedRecords out(header, storage::BatchFileReader(file, header.format().size(), size));
  DOHLE_TRY(out.survey(size));
  return out;
}

Result<> SavedRecords::survey(std::uint64_t size) {
  storage::BatchFileReader reader = reader_;
  std::map<ProducerId, std::int64_t> pending;  // records since the producer's last marker
  while (reader.position() < size) {
    const std::uint64_t position = reader.position();
    DOHLE_ASSIGN(const auto batch, reader.next_sound());
    if (!batch) return fail(Errc::kCorrupt, fmt::format("the batch at position {} is damaged", position));
    end_ = batch->next_offset();
    std::int64_t& count = batch->is_transactional() ? pending[batch->producer_id()] : counts_.complete;
    DOHLE_TRY(records::for_each(*batch, [&](const records::RecordView& record) -> Result<> {
      if (!batch->is_control()) {
        count += record.offset >= header_.first ? 1 : 0;
        return {};
      }
      DOHLE_ASSIGN(const auto type, records::decode_control_key(record.key.value_or(Bytes())));
      const bool commits = type == records::ControlType::kCommit;
      if (!batch->is_transactional() || (!commits && type != records::ControlType::kAbort)) return {};
      markers_.insert_or_assign({batch->producer_id(), record.offset}, commits);
      (commits ? counts_.complete : counts_.aborted) += std::exchange(count, 0);
      return {};
    }));
  }
  for (const auto& [producer, count] : pending) counts_.open += count;
  return {};
}

Result<std::optional<records::BatchView>> SavedRecords::next(bool with_open_transactions) {
  for (;;) {
    DOHLE_ASSIGN(const auto batch, reader_.next_sound());
    if (!batch) return std::nullopt;
    if (batch->is_control()) continue;
    if (!batch->is_transactional()) return batch;
    const auto marker = markers_.lower_bound({batch->producer_id(), batch->base_offset()});
    const bool is_open = marker == markers_.end() || marker->first.first != batch->producer_id();
    if (is_open ? with_open_transactions : marker->second) return batch;
  }
}

}  // namespace dohle::app
