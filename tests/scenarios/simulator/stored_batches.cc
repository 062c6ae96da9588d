#include "stored_batches.h"

#include <fmt/format.h>

#include <records/reader.h>
#include <sim/history.h>

namespace dohle::scenarios {
namespace {

constexpr std::uint64_t kEpochAt = 12;
constexpr std::uint64_t kLastDeltaAt = 23;

std::int64_t big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8U | static_cast<std::uint8_t>(byte);
  return static_cast<std::int64_t>(value);
}

}  // namespace

std::vector<StoredBatch> batches_of(std::string_view log) {
  std::vector<StoredBatch> out;
  for (std::uint64_t at = 0; at + kLeastBatch <= log.size();) {
    const std::uint64_t next =
        at + kLengthAt + 4 + static_cast<std::uint64_t>(big_endian(log.substr(at + kLengthAt, 4)));
    if (next > log.size() || next < at + kLeastBatch) break;
    const std::int64_t first = big_endian(log.substr(at, 8));
    out.push_back({.at = at,
                   .next = next,
                   .first_offset = first,
                   .last_offset = first + big_endian(log.substr(at + kLastDeltaAt, 4)),
                   .leader_epoch = big_endian(log.substr(at + kEpochAt, 4)),
                   .checksum = big_endian(log.substr(at + kChecksumAt, 4))});
    at = next;
  }
  return out;
}

void list_records(std::string_view log, std::string& out) {
  records::BatchCursor cursor(as_bytes(log));
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) {
    if (!(*batch)->crc_ok() || (*batch)->is_control()) continue;
    static_cast<void>(records::for_each(**batch, [&out](const records::RecordView& record) -> Result<> {
      if (!record.value) return {};
      const std::string_view value = as_text(*record.value);
      out += fmt::format("{}[{},{}]", out.empty() ? "" : ",", record.offset.value(),
                         sim::json_text(value.substr(0, value.find(':'))));
      return {};
    }));
  }
}

}  // namespace dohle::scenarios
