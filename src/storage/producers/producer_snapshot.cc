#include "producers/producer_snapshot.h"

#include <algorithm>

#include <base/crc32c.h>
#include <base/reader.h>
#include <fmt/format.h>

namespace dohle::storage {

namespace {

constexpr std::int16_t kVersion = 1;
constexpr std::size_t kCrcAt = 2;
constexpr std::size_t kEntriesAt = 6;
constexpr std::size_t kEntryBytes = 8 + 2 + 4 + 8 + 4 + 8 + 4 + 8;

void append_snapshot_entry(std::vector<std::uint8_t>& out, ProducerId id, const ProducerEntry& entry,
                           const ProducerBatch& batch, std::int64_t timestamp) {
  append_be(out, id.value());
  append_be(out, entry.epoch);
  append_be(out, batch.last_sequence);
  append_be(out, batch.last_offset.value());
  append_be(out, batch.offset_delta);
  append_be(out, timestamp);
  append_be(out, entry.coordinator_epoch);
  append_be(out, entry.txn_first_offset.value_or(kNoOffset).value());
}

}  // namespace

Result<std::vector<std::pair<ProducerId, ProducerEntry>>> read_producer_snapshot(Bytes content) {
  Reader reader(content);
  const auto version = reader.read<std::int16_t>();
  const auto crc = reader.read<std::uint32_t>();
  if (!reader.ok()) return fail(Errc::kCorrupt, "producer snapshot: truncated");
  if (version != kVersion) {
    return fail(
        Errc::kCorrupt,
        fmt::format("Snapshot failed schema validation: Snapshot contained an unknown file version {}", version));
  }
  if (const auto computed = crc32c(reader.rest()); computed != crc) {
    return fail(
        Errc::kCorrupt,
        fmt::format("Snapshot is corrupt (CRC is no longer valid). Stored crc: {}. Computed crc: {}", crc, computed));
  }
  const auto count = reader.read<std::int32_t>();
  if (count < 0 || static_cast<std::size_t>(count) * kEntryBytes != reader.remaining()) {
    return fail(Errc::kCorrupt, fmt::format("producer snapshot: {} entries in {} bytes", count, reader.remaining()));
  }
  std::vector<std::pair<ProducerId, ProducerEntry>> out;
  for (std::int32_t i = 0; i < count; ++i) {
    const ProducerId id(reader.read<std::int64_t>());
    const auto epoch = reader.read<std::int16_t>();
    ProducerBatch last;
    last.last_sequence = reader.read<std::int32_t>();
    last.last_offset = Offset(reader.read<std::int64_t>());
    last.offset_delta = reader.read<std::int32_t>();
    last.timestamp = reader.read<std::int64_t>();
    ProducerEntry entry;
    entry.epoch = epoch;
    entry.coordinator_epoch = reader.read<std::int32_t>();
    entry.last_timestamp = last.timestamp;
    const Offset txn_first(reader.read<std::int64_t>());
    if (txn_first.value() >= 0) entry.txn_first_offset = txn_first;
    if (last.last_offset.value() >= 0) entry.add(epoch, last);
    out.emplace_back(id, entry);
  }
  return out;
}

Result<ProducerMap> parse_producer_snapshot(Bytes content) {
  DOHLE_ASSIGN(auto entries, read_producer_snapshot(content));
  ProducerMap out;
  for (const auto& [id, entry] : entries) {
    const auto [known, is_first] = out.try_emplace(id, entry);
    if (!is_first && entry.has_batches()) known->second.add(entry.epoch, entry.last());
  }
  return out;
}

std::vector<std::uint8_t> format_producer_snapshot(const ProducerMap& producers) {
  constexpr std::size_t kHeaderBytes = kEntriesAt + sizeof(std::int32_t);
  std::vector<std::uint8_t> out(kHeaderBytes);
  out.reserve(kHeaderBytes + producers.size() * kEntryBytes);
  for (const auto& [id, entry] : producers) {
    const auto batches = entry.batches();
    for (std::size_t i = 0; i + 1 < batches.size(); ++i) {
      // Kafka skips expired entries, so an earlier one must not outlive the last.
      append_snapshot_entry(out, id, entry, batches[i], std::min(batches[i].timestamp, entry.last_active_ms()));
    }
    append_snapshot_entry(out, id, entry, batches.empty() ? ProducerBatch{} : batches.back(), entry.last_active_ms());
  }
  store_be(out.data(), kVersion);
  store_be(out.data() + kEntriesAt, static_cast<std::int32_t>((out.size() - kHeaderBytes) / kEntryBytes));
  store_be(out.data() + kCrcAt, crc32c(Bytes(out).subspan(kEntriesAt)));
  return out;
}

}  // namespace dohle::storage
