// The batches of a log file, as they lie on a simulated disk.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dohle::scenarios {

inline constexpr std::uint64_t kLengthAt = 8;
inline constexpr std::uint64_t kChecksumAt = 17;
inline constexpr std::uint64_t kLeastBatch = 61;

struct StoredBatch {
  std::uint64_t at = 0;
  std::uint64_t next = 0;
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int64_t leader_epoch = 0;
  std::int64_t checksum = 0;
};

// The whole batches of a log that nothing has happened to.
[[nodiscard]] std::vector<StoredBatch> batches_of(std::string_view log);
// Adds `[offset,name]` to the comma-separated `out` for each record with a value, in the batches that are valid.
void list_records(std::string_view log, std::string& out);

}  // namespace dohle::scenarios
